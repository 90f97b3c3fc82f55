/* Checks the options of counts and deletions, and deletes the items of a range, a page at a time. */
import { checkFunction, HoldfastError, type OptionChecks, optionsOf } from "@holdfast/environment/internal";
import { KEY_BYTES } from "@holdfast/wire-format/internal";
import type { Change, Entry, ItemRangeOptions, ScanOptions } from "../types/items.ts";
import { SCAN_OPTIONS } from "./scan-options.ts";
import { ScanExpiredError } from "../errors/store-errors.ts";
import { BATCH_KEY_BYTES } from "../types/operation.ts";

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

/** Deletes a checked range in many writes. Its pages need no values. */
export async function deleteRange(
  { onProgress, ...scan }: ItemRangeOptions,
  pagesOf: (scan: ScanOptions) => AsyncIterable<readonly Entry[]>,
  write: (changes: readonly Change[]) => Promise<void>,
): Promise<number> {
  let count = 0;
  for (;;) {
    try {
      for await (const page of pagesOf({ ...scan, limit: (scan.limit ?? Infinity) - count })) {
        const outcomes = await Promise.allSettled(
          Array.from(deletionsOf(page), async (changes) => {
            await write(changes);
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
