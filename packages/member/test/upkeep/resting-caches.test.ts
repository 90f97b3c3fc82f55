import { MIB } from "@holdfast/environment/internal";
import { ReadCachePool } from "@holdfast/item-store/internal";
import { readSuper, VOLUME_FORMAT_HASH } from "@holdfast/volume";
import { expect, test } from "vitest";
import { openReadOnly } from "../../src/internal.ts";
import { MemberWorld } from "../world/member-world.ts";

test("readers at rest share one budget for their caches, and give their shares back", async () => {
  const world = await MemberWorld.format({ sizeBytes: 16 * MIB });
  const { superBlock } = await readSuper(world.device, VOLUME_FORMAT_HASH);
  let isDivided = false;
  const cachePool = new ReadCachePool({ cacheBytes: 8 * MIB, textHeapBytesMax: MIB }, () => {
    isDivided = true;
    return () => (isDivided = false);
  });
  const ports = { device: world.device, clock: world.clock, cacheLimits: { cachePool } };
  const readers = await world.finish(Promise.all([1, 2].map(() => openReadOnly(superBlock, ports))));

  for (const reader of readers) await world.finish((await world.finish(reader.dataset())).get("key"));
  expect(isDivided).toBe(true);
  await world.finish(Promise.all(readers.map((reader) => reader.close())));

  expect(isDivided).toBe(false);
});
