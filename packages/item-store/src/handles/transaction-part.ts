/* The facade of a transaction in one dataset, with keys and values in bytes. */
import { invariant, keepOutcome } from "@holdfast/environment/internal";
import { checkStep } from "./counters.ts";
import { copyOf, type DatasetPort } from "./dataset-port.ts";
import { deletedRangeOf, itemRangeOf } from "./ranges.ts";
import { scanOptionsOf } from "./scan-options.ts";
import { itemsOfCursor, runAttempts, TransactionPort } from "./transaction-port.ts";
import { putOptionsOf, writeOptionsOf } from "../lifetimes/lifetime-arguments.ts";
import { ownEntryOf } from "../scans/scan-steps.ts";
import type { TransactionCursor } from "../transactions/range-cursor.ts";
import type { Entry, ScanOptions } from "../types/items.ts";
import type { TransactionPart } from "../types/transaction-part.ts";
import { partSignalOf } from "./part-options.ts";

const PORT: unique symbol = Symbol("port");

interface OwnPart extends TransactionPart {
  readonly [PORT]: TransactionPort;
}

/**
 * A scan of a member's own transaction by pages, for a body that runs in a remote client. The caller must not write to
 * the entries.
 */
export function openCursor(part: TransactionPart, options: ScanOptions): TransactionCursor<Entry> {
  invariant(PORT in part, "cursors are opened in a member's own transaction");
  // The cast is safe: only `partOf` makes objects that have the symbol `PORT`.
  return (part as OwnPart)[PORT].cursor(scanOptionsOf(options));
}

/** Calls `run` in a transaction over one dataset. */
export function transactIn<T>(
  port: DatasetPort,
  run: (part: TransactionPart) => Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  return runAttempts(port.store, (attempt) => run(partOf(new TransactionPort(attempt, port))), signal);
}

/** Creates a transaction's calls for one dataset. They do not depend on `this`, so a body may destructure them. */
export function partOf(port: TransactionPort): TransactionPart {
  const part: OwnPart = {
    get: async (key, options) => port.view(key, copyOf, partSignalOf(options)),
    getMany: async (keys, options) => port.getMany(keys, partSignalOf(options)),
    lifetime: async (key, options) => port.lifetime(key, partSignalOf(options)),
    put: (key, value, options) => port.put(key, value, putOptionsOf(options)),
    delete(key, options) {
      partSignalOf(options);
      port.delete(key);
    },
    async increment(key, by = 1, options) {
      const given = writeOptionsOf(options);
      checkStep("by", by);
      return await port.increment(key, by, given);
    },
    scan: (options) =>
      itemsOfCursor(
        keepOutcome(() => port.cursor(scanOptionsOf(options))),
        ownEntryOf,
      ),
    count: async (options) => await port.count(itemRangeOf(options)),
    deleteRange: async (options) => (await port.deleteRange(deletedRangeOf(options))).length,
    [PORT]: port,
  };
  return part;
}
