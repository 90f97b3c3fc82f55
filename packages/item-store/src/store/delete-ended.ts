/*
 * Deletes items that have expired, or whose owner has ended.
 *
 * A deletion commits in one transaction with a read that finds the item ended (Z3). An expired row is only a hint, because its key
 * may have been written again since.
 */
import { hasLifetime, readLifetime } from "@holdfast/segment/internal";
import type { Key } from "@holdfast/wire-format";
import { READS_AT_ONCE_MAX } from "../handles/get-many.ts";
import type { DatasetExistence } from "../handles/existence.ts";
import { SHIPPED_BYTES_MAX } from "../ports/served-messages.ts";
import type { Transaction } from "../transactions/transaction.ts";
import { type Ends, hasEnded } from "../lifetimes/lifetimes.ts";
import { BATCH_KEY_BYTES } from "../types/operation.ts";
import type { LiveItemStore } from "../handles/stores.ts";

/** The maximum bytes of values that one transaction reads, so that it is small enough to send to the server. */
const BATCH_VALUE_BYTES = SHIPPED_BYTES_MAX / 4;

/** The number of concurrent transactions, which share journal writes. */
const BATCHES_AT_ONCE = 8;

/** The store and the dataset in which expired items are deleted. */
export interface Deleting {
  readonly store: Pick<LiveItemStore, "view" | "transaction">;
  readonly life: DatasetExistence | undefined;
  readonly ends: Ends;
  readonly signal: AbortSignal;
}

/** Deletes those of `keys` that have ended. They are distinct, in order and of one dataset. */
export async function deleteEnded(keys: readonly Key[], deleting: Deleting): Promise<void> {
  const { store, life, ends, signal } = deleting;
  const batches = batchesOf(keys, deleting);
  const worker = async (): Promise<void> => {
    for await (const batch of batches) {
      const body = async (transaction: Transaction): Promise<void> => {
        for (const key of batch) if (endedBytes(await transaction.get(key), ends) > 0) transaction.del(key);
      };
      const commit = (): Promise<void> => store.transaction(body, signal);
      await (life?.during(commit, signal) ?? commit());
    }
  };
  await Promise.all(Array.from({ length: BATCHES_AT_ONCE }, worker));
}

/** Batches the expired keys. Live keys are left out, because their writers would keep causing conflicts. */
async function* batchesOf(
  keys: readonly Key[],
  { store, ends, signal }: Deleting,
): AsyncGenerator<readonly Key[]> {
  let batch: Key[] = [];
  let [keyBytes, valueBytes] = [0, 0];
  const sizeOf = (key: Key): Promise<number> => store.view(key, (stored) => endedBytes(stored, ends), signal);
  let sizes: number[] = [];
  for (const [index, key] of keys.entries()) {
    if (sizes.length === 0)
      sizes = await Promise.all(keys.slice(index, index + READS_AT_ONCE_MAX).map(sizeOf));
    const sizeBytes = sizes.shift() ?? 0;
    if (sizeBytes === 0) continue;
    batch.push(key);
    keyBytes += key.length;
    valueBytes += sizeBytes;
    if (keyBytes < BATCH_KEY_BYTES && valueBytes < BATCH_VALUE_BYTES) continue;
    yield batch;
    [batch, keyBytes, valueBytes] = [[], 0, 0];
  }
  if (batch.length > 0) yield batch;
}

/** The size of a value that has ended; otherwise 0. */
function endedBytes(stored: Uint8Array | undefined, ends: Ends): number {
  return hasLifetime(stored) && hasEnded(readLifetime(stored), ends) ? stored.length : 0;
}
