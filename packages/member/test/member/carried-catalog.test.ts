/*
 * The datasets of volumes that release 0.1.0 wrote (fixtures/make-catalog.mjs).
 */
import type { WriteOptions } from "@holdfast/environment";
import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { expect, test } from "vitest";
import { readSuper, VOLUME_FORMAT_HASH } from "@holdfast/volume/internal";
import { VolumeAtRest } from "../../src/internal.ts";
import { MemberWorld, textOf } from "../world/member-world.ts";

const NAMES = [
  "0",
  "Main",
  "a..",
  "A0._-",
  "z".repeat(21),
  ...Array.from({ length: 35 }, (_, index) => `set-${index}`),
].sort();

function worldOf(fixture: "closed" | "killed"): MemberWorld {
  return MemberWorld.of(
    brotliDecompressSync(readFileSync(new URL(`../fixtures/catalog-${fixture}.br`, import.meta.url))),
  );
}

/** The listed datasets that hold their own name. */
async function namesIn(volume: Pick<VolumeAtRest, "dataset" | "datasets">): Promise<readonly string[]> {
  const names = await volume.datasets();
  const held = await Promise.all(names.map(async (name) => (await volume.dataset(name)).get("name")));
  return names.filter((name, index) => textOf(held[index]) === name);
}

async function namesAtRest(world: MemberWorld): Promise<readonly string[] | undefined> {
  const { superBlock } = await readSuper(world.device, VOLUME_FORMAT_HASH);
  return await world.finish(VolumeAtRest.find(superBlock, world).then((rest) => rest && namesIn(rest)));
}

test("a dataset that only the journal of a dead member knows is carried over, and keeps its number (X6)", async () => {
  const world = worldOf("killed");
  const { opening } = world.begin();

  const fresh = await world.finish(opening.then((member) => member.createDataset("fresh")));

  expect(await world.finish(fresh.get("name"))).toBeUndefined();
  expect(await world.finish(opening.then(namesIn))).toEqual([...NAMES, "journalled"].sort());
});

test("datasets are read at rest before the upgrade, after the shortest opening, and after a destruction (X6)", async () => {
  const world = worldOf("closed");
  expect(await namesAtRest(world)).toEqual(NAMES);

  await world.finish(world.begin().opening.then((member) => member.close()));
  expect(await namesAtRest(world)).toEqual(NAMES);

  const only = await world.open();
  await world.finish(only.member.destroyDataset("0"));
  await world.close(only);
  expect(await namesAtRest(world)).toEqual(NAMES.slice(1));
});

test("a server that dies in the middle of the carry-over loses no dataset (X6)", async () => {
  const world = worldOf("closed");
  const { host } = world.begin();
  const write = host.device.write.bind(host.device);
  Object.assign(host.device, {
    write: (offsetBytes: bigint, bytes: Uint8Array, options: WriteOptions) => {
      // The dataset with the greatest number comes in the last of three parts. A6 begins its name in MessagePack.
      if (!Buffer.from(bytes).includes("\u00A6set-34", "latin1")) return write(offsetBytes, bytes, options);
      host.kill();
      return new Promise<void>(() => {});
    },
  });
  await world.until(() => host.isDead);

  expect(await world.finish(namesIn((await world.open()).member))).toEqual(NAMES);
});
