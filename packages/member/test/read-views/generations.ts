/* Items that are all written again as one generation, so that a scan shows whether it keeps its moment. */
import { MIB } from "@holdfast/environment/internal";
import type { Dataset, Entry } from "../../src/index.ts";
import { MemberWorld, textOf } from "../world/member-world.ts";
import { numbered } from "./ranges.ts";

export const KEYS: readonly string[] = ["a", "m", "z"].flatMap((prefix) => numbered(prefix, 700));

/** Without caches, each page of a scan is read from the device. */
export const UNCACHED: { readonly storeLimits: { readCacheBytesMax: number; blockCacheBytesMax: number } } = {
  storeLimits: { readCacheBytesMax: 0, blockCacheBytesMax: 0 },
};

export function rewrite(items: Dataset, generation: number, keys: readonly string[] = KEYS): Promise<void> {
  return items.batch(keys.map((key) => ({ key, value: `${generation} `.padEnd(500, "x") })));
}

export async function generationsOf(entries: AsyncIterable<Entry>): Promise<Record<string, number>> {
  const counts: Record<string, number> = {};
  for await (const { value } of entries) {
    const [generation = ""] = textOf(value)?.split(" ") ?? [];
    counts[generation] = (counts[generation] ?? 0) + 1;
  }
  return counts;
}

/** The generations that a scan finds behind its first item, after three servers have died among rewrites. */
export async function scanThroughFailOvers(): Promise<Record<string, number>> {
  const world = await MemberWorld.format({ sizeBytes: 128 * MIB });
  let writer = await world.open();
  const reader = await world.open({ ...UNCACHED, listenAddress: undefined });
  const rewriteOften = async (): Promise<void> => {
    const items = await writer.member.dataset();
    for (let round = 0; round < 8; round += 1)
      await rewrite(items, 1).then(() => writer.member.store.flush());
    await rewrite(items, 2);
  };
  await world.finish(writer.member.dataset().then((items) => rewrite(items, 0)));
  const scan = (await reader.member.dataset()).scan();
  await world.finish(scan.next());

  for (let count = 0; count < 3; count += 1) {
    await world.finish(rewriteOften());
    const next = await world.open();
    writer.host.kill();
    writer = next;
  }
  await world.finish(rewriteOften());

  return await world.finish(generationsOf(scan));
}
