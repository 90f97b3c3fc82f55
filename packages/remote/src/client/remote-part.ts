/* The calls of a client's transaction on one dataset. */
import { cancellable, checkLive } from "@holdfast/environment/internal";
import type { PartPort } from "@holdfast/item-store/internal";
import {
  countInTransaction,
  deleteInTransaction,
  incrementInTransaction,
  lifetimeInTransaction,
} from "../calls/transaction-calls.ts";
import type { DatasetName } from "../messages/item-messages.ts";
import { firstRange } from "../messages/page-range.ts";
import { lifetimeOf, ownChange, ownKey, ownKeys, ownLifetime } from "./item-arguments.ts";
import type { RunScan, TransactionRun } from "./transaction-run.ts";

/**
 * The reading and writing methods of a client's transaction on one dataset. A signal can cancel a writing call only
 * until it is sent, because the transaction's body must know whether the write has become part of the transaction. A read
 * that is cancelled in flight may still count among the transaction's reads.
 */
export function remotePart(run: TransactionRun, dataset: DatasetName, valueBytesMax?: number): PartPort {
  return {
    view: async (key, read, signal) =>
      read((await cancelledBy(signal, "the read")(() => run.getMany(dataset, [ownKey(key)])))[0]),
    getMany: (keys, signal) => cancelledBy(signal, "the read")(() => run.getMany(dataset, ownKeys(keys))),
    put: (key, value, options) => run.write(dataset, ownChange({ ...options, key, value }, valueBytesMax)),
    delete: (key) => run.write(dataset, ownChange({ key })),
    async lifetime(key, signal) {
      const request = { dataset, key: ownKey(key) };
      return lifetimeOf(
        await cancelledBy(signal, "the read")(() => run.read(lifetimeInTransaction, request)),
      );
    },
    async increment(key, by, options) {
      const request = { dataset, key: ownKey(key), by, lifetime: ownLifetime(options) };
      checkLive(options.signal, "the increment");
      return (await run.change(incrementInTransaction, request)).sum;
    },
    scan: (range, itemOf) =>
      run.scan(
        { dataset, range: firstRange(range), unlessCancelled: cancelledBy(range.signal, "the scan") },
        itemOf,
      ),
    async count(range) {
      const request = { dataset, range: firstRange(range) };
      const { count } = await cancelledBy(
        range.signal,
        "the scan",
      )(() => run.read(countInTransaction, request));
      if (count > 0) range.onProgress?.(count);
      return count;
    },
    async deleteRange(range) {
      const request = { dataset, range: firstRange(range) };
      checkLive(range.signal, "the deletion");
      const { count } = await run.change(deleteInTransaction, request);
      if (count > 0) range.onProgress?.(count);
      return count;
    },
  };
}

function cancelledBy(signal: AbortSignal | undefined, what: string): RunScan["unlessCancelled"] {
  return (read) => {
    checkLive(signal, what);
    return cancellable(read(), signal, what);
  };
}
