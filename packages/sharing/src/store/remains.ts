/*
 * Deletes the items that a destroyed dataset has in the segments that it shares with its neighbours (docs/internals/protocols/datasets.md). This
 * needs no free space beyond the reserve for deletions.
 */
import type { KeyRange } from "@holdfast/wire-format";
import { BATCH_KEY_BYTES } from "@holdfast/item-store/internal";
import type { ItemStore } from "./item-store.ts";

/** Deletes all items in the ranges. */
export async function deleteRemains(
  store: ItemStore,
  ranges: readonly KeyRange[],
  signal: AbortSignal,
): Promise<void> {
  let [batch, keyBytes] = [[] as { key: Uint8Array }[], 0];
  for (const range of ranges)
    for await (const page of store.scanStepwise(range, signal)) {
      for (const { key } of page) {
        batch.push({ key });
        keyBytes += key.length;
        if (keyBytes < BATCH_KEY_BYTES) continue;
        await store.transact(batch, signal);
        [batch, keyBytes] = [[], 0];
      }
    }
  await store.transact(batch, signal);
}
