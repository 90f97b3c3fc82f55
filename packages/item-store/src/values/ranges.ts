/*
 * Counts and deletes the items of a range, a page at a time.
 */
import { checkFunction, checkOptions, checkSignal, type OptionChecks, ownBytes } from "@holdfast/environment";
import { KEY_BYTES } from "@holdfast/wire-format";
import type { Change, Dataset, Entry, ScanOptions } from "../datasets/dataset.ts";
import { refuseForeignBounds } from "../datasets/misnamed-fields.ts";
import { BATCH_KEY_BYTES } from "../datasets/remains.ts";

/** The items that a call counts or deletes. */
export interface ItemRangeOptions extends Pick<ScanOptions, "from" | "to" | "prefix" | "signal"> {
  /** Called after each page, with the number of items so far. */
  readonly onProgress?: ((count: number) => void) | undefined;
}

const checkBound = (name: string, value: unknown): void => void ownBytes(name, value);

const RANGE_OPTIONS: OptionChecks<ItemRangeOptions> = {
  from: checkBound,
  to: checkBound,
  prefix: checkBound,
  signal: checkSignal,
  onProgress: checkFunction,
};

/** Checks the options of `count`. */
export function checkItemRange(options: ItemRangeOptions): void {
  checkOptions<ItemRangeOptions>("options", options, RANGE_OPTIONS);
  refuseForeignBounds(options);
}

/** Checks the options of `deleteRange`. A variable that is undefined by mistake must not empty a dataset. */
export function checkDeletedRange(options: ItemRangeOptions): void {
  checkItemRange(options);
  if ((options.from ?? options.to ?? options.prefix) === undefined)
    throw new TypeError('options needs from, to or prefix; { prefix: "" } deletes all items');
}

/** See `Dataset.count`. */
export async function countRange(items: Pick<Dataset, "pages">, options: ItemRangeOptions): Promise<number> {
  checkItemRange(options);
  let count = 0;
  for await (const page of items.pages(options)) {
    count += page.length;
    options.onProgress?.(count);
  }
  return count;
}

/** See `Dataset.deleteRange`. */
export async function deleteRange(
  items: Pick<Dataset, "pages" | "batch">,
  options: ItemRangeOptions,
): Promise<number> {
  checkDeletedRange(options);
  const { signal, onProgress } = options;
  let count = 0;
  for await (const page of items.pages(options)) {
    await Promise.all(Array.from(deletionsOf(page), (changes) => items.batch(changes, signal)));
    count += page.length;
    onProgress?.(count);
  }
  return count;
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
