/*
 * Scans, counts and deletes the items of a range, a page at a time.
 */
import {
  checkFunction,
  HoldfastError,
  keepOutcome,
  type OptionChecks,
  optionsOf,
} from "@holdfast/environment/internal";
import { KEY_BYTES } from "@holdfast/wire-format/internal";
import { beginningAgain } from "../scans/begin-again.ts";
import { pagesOf } from "../scans/scan-steps.ts";
import type { Change, Entry, ItemRangeOptions, ScanOptions } from "../types/items.ts";
import type { DatasetPort } from "./dataset-port.ts";
import { planOf, SCAN_OPTIONS, scanOptionsOf, type ScanPlan } from "./scan-options.ts";
import { ScanExpiredError } from "../errors/store-errors.ts";
import { BATCH_KEY_BYTES } from "../types/operation.ts";
import type { ByteCalls } from "../values/item-calls.ts";

const RANGE_OPTIONS: OptionChecks<ItemRangeOptions> = { ...SCAN_OPTIONS, onProgress: checkFunction };

/** The checked options of `count`. */
export function itemRangeOf(given: ItemRangeOptions | undefined): ItemRangeOptions {
  return optionsOf(given, RANGE_OPTIONS);
}

/**
 * Checks the options of `deleteRange`. They must have `from`, `to` or `prefix`, so that a variable that is undefined by
 * mistake does not empty a dataset.
 */
export function deletedRangeOf(given: ItemRangeOptions): ItemRangeOptions {
  const options = optionsOf(given, RANGE_OPTIONS);
  if ((options.from ?? options.to ?? options.prefix) === undefined)
    throw new TypeError('options needs from, to or prefix; { prefix: "" } deletes all items');
  return options;
}

/** See `Dataset.pages`. The options are read at once, and a wrong one is reported at the first step. */
export function scanPagesOf(
  port: DatasetPort,
  options: ScanOptions | undefined,
  values: ScanPlan["values"],
): AsyncGenerator<readonly Entry[], void, void> {
  const plan = keepOutcome(() => planOf(port.keys, scanOptionsOf(options), values));
  return pagesOf({ tryAll: () => port.tryScan(plan()), pages: () => port.pages(plan()) });
}

/** See `Dataset.count`. */
export async function countRange(port: DatasetPort, options: ItemRangeOptions | undefined): Promise<number> {
  const { onProgress, ...scan } = itemRangeOf(options);
  return await beginningAgain(async () => {
    let count = 0;
    for await (const page of scanPagesOf(port, scan, "counted")) {
      count += page.length;
      onProgress?.(count);
    }
    return count;
  });
}

/** See `Dataset.deleteRange`. The pages need no values. */
export async function deleteRange(
  items: Pick<ByteCalls, "pages" | "batch">,
  options: ItemRangeOptions,
): Promise<number> {
  const { onProgress, ...scan } = deletedRangeOf(options);
  let count = 0;
  for (;;) {
    try {
      for await (const page of items.pages({ ...scan, limit: (scan.limit ?? Infinity) - count })) {
        const outcomes = await Promise.allSettled(
          Array.from(deletionsOf(page), async (changes) => {
            await items.batch(changes, { signal: scan.signal });
            count += changes.length;
          }),
        );
        for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
        onProgress?.(count);
      }
      return count;
    } catch (error) {
      // An expired scan is restarted. On a full volume the deletions themselves reuse the blocks that the scan reads.
      if (!(error instanceof ScanExpiredError)) throw afterDeletions(error, count);
    }
  }
}

/**
 * Adds the number of deleted items to an error, which would otherwise suggest that nothing happened. It returns a copy
 * with the same class and code, because other calls may share the original.
 */
function afterDeletions(error: unknown, deletedCount: number): unknown {
  if (deletedCount === 0 || !(error instanceof HoldfastError)) return error;
  const message = `${error.message}; at least ${deletedCount} items of the range were deleted before that`;
  const told = new Error(message, "cause" in error ? { cause: error.cause } : {});
  Object.setPrototypeOf(told, Reflect.getPrototypeOf(error));
  return Object.assign(told, error, { facts: { ...error.facts, deletedCount } });
}

function* deletionsOf(page: readonly Entry[]): Generator<readonly Change[]> {
  let changes: Change[] = [];
  let keyBytes = 0;
  for (const { key } of page) {
    changes.push({ key });
    keyBytes += KEY_BYTES + key.length;
    if (keyBytes < BATCH_KEY_BYTES) continue;
    yield changes;
    [changes, keyBytes] = [[], 0];
  }
  if (changes.length > 0) yield changes;
}
