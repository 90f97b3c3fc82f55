/* Checks the options of a scan, for every kind of handle, and turns them into keys of the store. */
import {
  checkBoolean,
  checkBytes,
  checkSignal,
  checkText,
  integerIn,
  type OptionChecks,
  optionsOf,
  ownBytes,
} from "@holdfast/environment/internal";
import { compareBytes, type Key, type KeyRange } from "@holdfast/wire-format/internal";
import { KeyTooLongError } from "../errors/store-errors.ts";
import type { Bytes, ScanOptions } from "../types/items.ts";
import type { Scan } from "../scans/scan.ts";
import { type DatasetKeys, USER_KEY_BYTES_MAX } from "../keys/user-key.ts";

/** A key of up to this length always fits, because a UTF-16 unit takes at most three bytes in UTF-8. */
const SURELY_SHORT_LENGTH = Math.floor(USER_KEY_BYTES_MAX / 3);

/** Accepts a key or a value of any length. */
export function checkTextOrBytes(name: string, value: unknown): asserts value is Bytes {
  if (typeof value === "string") checkText(name, value);
  else checkBytes(name, value, "a string or a Uint8Array");
}

function checkKey(name: string, value: unknown): void {
  checkTextOrBytes(name, value);
  if (value.length > 0 && value.length <= SURELY_SHORT_LENGTH) return;
  const { length } = ownBytes(name, value);
  if (length === 0 || length > USER_KEY_BYTES_MAX)
    throw new KeyTooLongError(length, USER_KEY_BYTES_MAX, name);
}

export const SCAN_OPTIONS: OptionChecks<ScanOptions> = {
  from: checkKey,
  to: checkKey,
  prefix: checkTextOrBytes,
  limit: integerIn(0, Infinity),
  expectedItems: integerIn(1, Infinity),
  reverse: checkBoolean,
  signal: checkSignal,
};

/** The checked options of a scan, in the argument `name`. */
export function scanOptionsOf(given: ScanOptions | undefined, name: string = "options"): ScanOptions {
  return optionsOf(given, SCAN_OPTIONS, name);
}

/** The part of a scan that is still to be read, in keys of the store. */
export interface ScanPlan extends Pick<Scan, "values" | "expectedItems" | "isReverse" | "signal"> {
  /** Undefined if the bounds select no key. */
  range: KeyRange | undefined;
  limit: number;
  /** The read view from which the scan continues. Undefined until the first page was delivered. */
  readView: Scan["readView"];
  callerLine?: Scan["callerLine"];
}

/** False if the scan's bounds select no key. */
export function hasRange(plan: ScanPlan): plan is ScanPlan & { readonly range: KeyRange } {
  return plan.range !== undefined;
}

/**
 * Encodes checked options.
 *
 * @param values - With "lent", the values are views of caches. The caller must copy a value to change it or to pass it
 * on. @throws {@link KeyTooLongError}
 */
export function planOf(keys: DatasetKeys, options: ScanOptions, values: ScanPlan["values"]): ScanPlan {
  const { from, to, prefix = "", limit = Infinity, expectedItems, reverse = false, signal } = options;
  let { start, end } = prefix.length === 0 ? keys.all : keys.withPrefix(prefix);
  const first = from === undefined ? start : boundOf(keys, "options.from", from);
  const last = to === undefined ? end : boundOf(keys, "options.to", to);
  if (first !== start && compareBytes(first, start) > 0) start = first;
  if (last !== end && compareBytes(last, end) < 0) end = last;
  const range = compareBytes(start, end) <= 0 ? { start, end } : undefined;
  return { range, limit, expectedItems, isReverse: reverse, signal, values, readView: undefined };
}

function boundOf(keys: DatasetKeys, name: string, bound: Bytes): Key {
  if (bound.length === 0 || bound.length > SURELY_SHORT_LENGTH) checkKey(name, bound);
  return keys.key(bound);
}
