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
import { compareBytes, type KeyRange } from "@holdfast/wire-format/internal";
import { KeyTooLongError } from "../errors/store-errors.ts";
import type { Bytes, ScanItem, ScanOptions } from "../types/items.ts";
import type { Scan } from "../scans/scan.ts";
import { type DatasetKeys, prefixRange, USER_KEY_BYTES_MAX } from "../keys/user-key.ts";

/** A key of up to this length always fits, because a UTF-16 unit takes at most three bytes in UTF-8. */
const SURELY_SHORT_LENGTH = Math.floor(USER_KEY_BYTES_MAX / 3);

function checkBound(name: string, value: unknown): asserts value is Bytes {
  if (typeof value === "string") checkText(name, value);
  else checkBytes(name, value, "a string or a Uint8Array");
}

function checkKey(name: string, value: unknown): void {
  checkBound(name, value);
  if (value.length > 0 && value.length <= SURELY_SHORT_LENGTH) return;
  const { length } = ownBytes(name, value);
  if (length === 0 || length > USER_KEY_BYTES_MAX)
    throw new KeyTooLongError(length, USER_KEY_BYTES_MAX, name);
}

export const SCAN_OPTIONS: OptionChecks<ScanOptions> = {
  from: checkKey,
  to: checkKey,
  prefix: checkBound,
  limit: integerIn(0, Infinity),
  expectedItems: integerIn(1, Infinity),
  reverse: checkBoolean,
  isReverse: checkBoolean,
  signal: checkSignal,
};

/** The checked options of a scan, in the argument `name`. The direction is in `isReverse`. */
export function scanOptionsOf(
  given: ScanOptions | AbortSignal | undefined,
  name: string = "options",
): ScanOptions {
  return optionsOf(given, SCAN_OPTIONS, name);
}

/** The request for a scan, in keys of the store. */
export interface ScanPlan extends Pick<Scan, "moment" | "onMoment" | "values"> {
  /** Undefined if the bounds select no key. */
  readonly range: KeyRange | undefined;
  readonly limit: number;
  readonly expectedItems: number | undefined;
  readonly isReverse: boolean;
  readonly signal: AbortSignal | undefined;
  /** Called with each page just before the caller gets it. */
  readonly onPage?: (page: readonly ScanItem[]) => void;
}

/** False if the scan's bounds select no key. */
export function hasRange(plan: ScanPlan): plan is ScanPlan & { readonly range: KeyRange } {
  return plan.range !== undefined;
}

/** The checked request for a scan of a dataset. */
export function scanPlanOf(
  { id, keys }: { readonly id: bigint; readonly keys: DatasetKeys },
  given: ScanOptions | AbortSignal | undefined,
  values: ScanPlan["values"] = "copied",
): ScanPlan {
  const {
    from,
    to,
    prefix,
    limit = Infinity,
    expectedItems,
    isReverse = false,
    signal,
  } = scanOptionsOf(given);
  let { start, end } = prefix === undefined ? keys.all : prefixRange(id, ownBytes("prefix", prefix));
  const first = from === undefined ? start : keys.key(from, "from");
  const last = to === undefined ? end : keys.key(to, "to");
  if (compareBytes(first, start) > 0) start = first;
  if (compareBytes(last, end) < 0) end = last;
  return {
    range: compareBytes(start, end) <= 0 ? { start, end } : undefined,
    limit,
    expectedItems,
    isReverse,
    signal,
    values,
  };
}
