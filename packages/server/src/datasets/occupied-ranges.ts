/*
 * Finds where the segments hold items of a dataset, without locks. The caller knows that no member has unflushed items.
 */
import {
  datasetRange,
  itemLockOf,
  ItemsAtRest,
  LOCK_PREFIX_BYTES,
  ManifestDamagedError,
} from "@holdfast/item-store/internal";
import type { ServiceContext } from "../service.ts";

type Context = Pick<ServiceContext, "committer" | "compactor" | "device" | "fsid" | "clock">;

/** The first bytes that user keys of the dataset have, at most `countMax` of them. Each costs one seek. */
export async function occupiedRanges(
  context: Context,
  dataset: bigint,
  countMax: number = Infinity,
): Promise<readonly number[]> {
  const { committer, compactor, device, fsid, clock } = context;
  await compactor.loadManifest();
  const found: number[] = [];
  for (;;) {
    const manifest = await committer.read(async (trees) => ({
      version: trees.state.manifestVersion,
      view: await compactor.viewOf(trees),
    }));
    const items = new ItemsAtRest({ device, fsid, clock, manifest, confirm: () => Promise.resolve() });
    try {
      for await (const byte of firstBytes(items, dataset, found.at(-1)))
        if (found.push(byte) >= countMax) break;
      return found;
    } catch (error) {
      // Compaction may have replaced a segment meanwhile.
      if (!(error instanceof ManifestDamagedError) || committer.committed.manifestVersion <= manifest.version)
        throw error;
    }
  }
}

async function* firstBytes(items: ItemsAtRest, dataset: bigint, after = -1): AsyncGenerator<number> {
  const { end } = datasetRange(dataset);
  for (let next = after + 1; next <= 0xff;) {
    const { start } = itemLockOf(dataset, next);
    let byte: number | undefined;
    for await (const [item] of items.scan({ start, end }, { limit: 1 }))
      byte = item?.key[LOCK_PREFIX_BYTES - 1];
    if (byte === undefined) return;
    yield byte;
    next = byte + 1;
  }
}
