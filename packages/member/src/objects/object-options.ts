/* The checks of the options of object stores. */
import {
  asCursor,
  type Check,
  checkBoolean,
  checkFunction,
  checkSignal,
  checkText,
  integerIn,
  numberIn,
  objectWith,
  oneOf,
  type OptionChecks,
  optionsOf,
  outOfRange,
  sizeUpTo,
} from "@holdfast/environment/internal";
import {
  type AppendOptions,
  checkLabel,
  checkNamePrefix,
  type DeleteOptions,
  type FetchOptions,
  type FillOptions,
  type ListFolderOptions,
  type ListObjectsOptions,
  type ObjectStoreOptions,
  type OpenObjectOptions,
  type PutOptions,
  type RangeOptions,
  type ReadOptions,
  type WaitOptions,
  type WarmOptions,
} from "@holdfast/object-store/internal";

/** Accepts a size or an offset. */
export const checkOffset: Check = sizeUpTo(BigInt(Number.MAX_SAFE_INTEGER));

const checkBound: Check = (name, value) => {
  if (value !== Infinity) checkOffset(name, value);
};

export const WAIT: OptionChecks<WaitOptions> = { signal: checkSignal };
export const FETCH: OptionChecks<FetchOptions> = { ...WAIT, onWait: checkFunction };
export const OPEN: OptionChecks<OpenObjectOptions> = {
  ...FETCH,
  version: checkLabel,
  maxAgeMs: numberIn(0, Infinity),
  allowStale: checkBoolean,
};
export const RANGE: OptionChecks<RangeOptions> = {
  ...FETCH,
  start: checkOffset,
  end: checkBound,
  allocate: checkFunction,
};
export const READ: OptionChecks<ReadOptions> = { ...OPEN, ...RANGE };
export const WARM: OptionChecks<WarmOptions> = { ...RANGE, onProgress: checkFunction };
export const FILL: OptionChecks<FillOptions> = { ...WAIT, onFetched: checkFunction };
export const DELETE: OptionChecks<DeleteOptions> = { ...WAIT, ifVersion: checkLabel };
export const FOLDER: OptionChecks<ListFolderOptions> = {
  ...FETCH,
  after: asCursor(checkNamePrefix),
  limit: integerIn(0, Infinity),
  cached: checkBoolean,
  onPartial: checkFunction,
  onLeftOut: checkFunction,
};
export const LIST: OptionChecks<ListObjectsOptions> = { ...FOLDER, prefix: checkNamePrefix };

export const APPEND: OptionChecks<AppendOptions> = {
  ...DELETE,
  size: checkOffset,
  onCommit: checkFunction,
  onProgress: checkFunction,
  contentType: (name, value) => {
    checkLabel(name, value);
    if (/[^ -~]/.test(String(value))) throw outOfRange(name, "printable ASCII", value);
  },
};

export const PUT: OptionChecks<PutOptions> = {
  ...APPEND,
  ifAbsent: checkBoolean,
  sha256: (name, value) => {
    if (typeof value === "boolean") return;
    checkText(name, value);
    if (!/^[0-9a-f]{64}$/i.test(value)) throw outOfRange(name, "64 hexadecimal digits, or true", value);
  },
};

export const STORE: OptionChecks<ObjectStoreOptions> = {
  ...WAIT,
  create: checkBoolean,
  limitBytes: checkBound,
  origin: (name, value) =>
    typeof value === "string" ? checkText(name, value) : objectWith("describe", "read")(name, value),
  maxAgeMs: numberIn(0, Infinity),
  verify: oneOf("at-end", "first"),
  fetch: checkBoolean,
};

/** Like {@link optionsOf}, and refuses a range that ends before its start. */
export function ownRange<T extends RangeOptions>(given: T | undefined, checks: OptionChecks<T>): T {
  const own = optionsOf(given, checks);
  const { start = 0, end = Infinity }: RangeOptions = own;
  if (end < start) throw outOfRange("end", `at least start (${start})`, end);
  return own;
}
