/* The ports of a collection, built on `CommandAccess`, so that they work however the command reaches the volume. */
import type { BodyRunner, CollectionStore, ReadAccess, Reads } from "@holdfast/collection";
import { type ByteReads, readsOver, storeOver, subjectOf } from "@holdfast/database";
import type { DatasetInfo, DatasetScanOptions } from "@holdfast/item-store/internal";
import { nodeClock } from "@holdfast/platform-node";
import { transactThrough } from "@holdfast/remote";
import { PRESENT_FORMAT } from "@holdfast/values";
import type { CommandAccess } from "@holdfast/volume-node";

/** A collection as commands reach it. */
export type CommandStore = CollectionStore & ReadAccess;

/** @param source - The name of the collection, or of one of its snapshots. */
export function commandStore(
  access: CommandAccess,
  { name, id }: DatasetInfo,
  source: string = name,
): CommandStore {
  const store = storeOver(subjectOf(name, PRESENT_FORMAT), (body) =>
    transactThrough(access, nodeClock, (partOf) => body(partOf({ name, id }))),
  );
  const direct: BodyRunner<Reads> = async (body) => await body(readsOver(singleReads(access, source)));
  const isFixed = (): boolean => source !== name || access.via === "volume at rest";
  const read: BodyRunner<Reads> = async (body) => {
    if (isFixed()) {
      const reading = direct(body);
      await Promise.allSettled([reading]);
      // If a process has opened the volume meanwhile, the direct reads may be inconsistent, so they are repeated in a
      // transaction.
      if (isFixed()) return await reading;
    }
    return await store.read(body);
  };
  return { ...store, call: async (_name, _options, work) => await work(), direct, loosely: direct, read };
}

/** A collection in a volume that does not change. */
export function restingStore(name: string, dataset: ByteReads): Omit<CollectionStore, "transact"> {
  return { ...subjectOf(name, PRESENT_FORMAT), read: async (body) => await body(readsOver(dataset)) };
}

function singleReads(access: CommandAccess, source: string): ByteReads {
  return {
    get: (key) => access.get(source, key),
    getMany: (keys) => Promise.all(keys.map((key) => access.get(source, key))),
    count: (scan: DatasetScanOptions) => access.count(source, scan, () => {}),
    async *scan(scan: DatasetScanOptions) {
      for await (const page of access.pages(source, scan)) yield* page;
    },
  };
}
