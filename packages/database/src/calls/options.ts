/*
 * The options of `open` and of its calls. Unknown ones are refused. Options that are passed on to the store are
 * validated there.
 */
import { types } from "node:util";
import type { IndependenceOptions } from "@holdfast/datasets";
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
  type SignalOptions,
} from "@holdfast/environment/internal";
import { type Durability } from "@holdfast/item-store/internal";
import { encodingOf, type ValueEncoding } from "@holdfast/values";
import { FIRST_SIZE_BYTES, type OpenVolumeOptions } from "@holdfast/volume-node";
import type { ContinuousBackupOptions } from "../backup/backup-option.ts";
import { type ItemStoreRange, storeRangeOf } from "../items/key-bounds.ts";

/** The action for a write that does not fit the limit of its dataset. */
export type WhenFull = "refuse" | "drop-oldest";

/** When the writes of a handle resolve. */
export interface DurabilityOptions {
  /**
   * "strict": a write resolves when it is on the disk. "relaxed": it resolves when the kernel has it, so it survives the end of all
   * processes, but a loss of power may take about the last second. The default is that of the database's handle, and "strict" for `open`.
   */
  readonly durability?: Durability | undefined;
}

/** How to open a dataset. */
export interface ItemsOptions<T = unknown> extends DurabilityOptions, IndependenceOptions, SignalOptions {
  /** By default the encoding that the dataset has recorded, or "structured", which keeps `Date`, `Map`, `Set`, `bigint` and bytes. */
  readonly encoding?: ValueEncoding<T> | undefined;
  /** If false, a missing database or dataset is not created. By default it is, but a database in the output of a build needs `true`. */
  readonly create?: boolean | undefined;
  /**
   * The maximum total size of keys and values, plus 128 bytes for each item; at least 1,024.
   * The limit is stored and applies to all processes. `Infinity` removes it.
   */
  readonly limitBytes?: number | undefined;
  /** "refuse" (default): a write fails with `ERR_HOLDFAST_DATASET_FULL`. "drop-oldest": the items that were written longest ago are deleted. */
  readonly whenFull?: WhenFull | undefined;
}

/** The options of `openVolume` that `open` does not set itself. */
export type MemberOptions = Omit<OpenVolumeOptions, (typeof OWN_NAMES)[number]>;

/** How to open a database. */
export interface OpenOptions<T = unknown> extends ItemsOptions<T> {
  /**
   * The maximum size of the database, at least 16 MiB. This process and the commands never grow a folder's volume beyond it.
   * It also limits the size of ":memory:".
   */
  readonly maxSizeBytes?: number | undefined;
  /**
   * If true, the handle refuses writes, locks, transactions and queues.
   * It needs no write permission while no other process has the database open.
   */
  readonly readOnly?: boolean | undefined;
  /** Has no effect: every handle refuses mistakes. */
  readonly strict?: boolean | undefined;
  /** Returns the time in milliseconds since 1970; only for tests on ":memory:". The default is `Date.now`, so fake timers work. */
  readonly clock?: (() => number) | undefined;
  /**
   * Sends all writes to `s3://BUCKET/PREFIX` or to a folder, once a second. If the database is missing, `open` first restores it from there.
   */
  readonly backup?: string | URL | ContinuousBackupOptions | undefined;
  /** Options for several hosts, logging and timeouts. All handles that a process opens on one location share these options. */
  readonly volume?: MemberOptions | undefined;
}

/** How long an item lives. Without these options the item is permanent, even if it had a lifetime before. */
export interface ItemLifetimeOptions {
  /** The item expires this many milliseconds after the call; at least 1. */
  readonly expiresMs?: number | undefined;
  /** The item expires at this time. */
  readonly expiresAtMs?: number | Date | undefined;
  /** If true, the item is deleted when this handle closes, or when its process dies or is evicted. */
  readonly ephemeral?: boolean | undefined;
}

/** Options of `increment` and `setLifetime`. */
export interface CountOptions extends ItemLifetimeOptions, SignalOptions {}

/** Options of an `increment` that also returns the counter's remaining lifetime. */
export interface TimedCountOptions extends CountOptions {
  readonly withLifetime: true;
}

/** Options of an `increment` that gives a new counter a lifetime, and returns what remains of it. */
export type ExpiringCountOptions = TimedCountOptions &
  ({ readonly expiresMs: number } | { readonly expiresAtMs: number | Date });

/** Options of `put` and `compareAndSet`. */
export interface SetOptions extends CountOptions {
  /** If true, an existing item keeps its lifetime, and the other lifetime options apply only to a new key. */
  readonly keepLifetime?: boolean | undefined;
}

/** Which items a call visits. */
export interface KeyRangeOptions extends SignalOptions {
  /** The lowest key, included, also with `reverse`. Each bound is a whole key, also with `prefix`. */
  readonly from?: string | undefined;
  /** The highest key, included. */
  readonly to?: string | undefined;
  /** Only greater keys. For the next page, pass the last key of the page before. */
  readonly after?: string | undefined;
  /** Only smaller keys. For the next page with `reverse`, pass the last key of the page before. */
  readonly before?: string | undefined;
  /** Selects only the keys that begin with this prefix. */
  readonly prefix?: string | undefined;
  /** The maximum number of items. */
  readonly limit?: number | undefined;
  /** If true, the items are returned in descending key order. */
  readonly reverse?: boolean | undefined;
}

/** Which items a page has. */
export interface PageOptions extends KeyRangeOptions {
  /** The maximum number of items. A shorter page is the last one. */
  readonly limit: number;
}

const OWN_NAMES = ["signal", "onLost", "keepsAlive", "readOnly"] as const;

/** For a value that a lower layer checks. */
export const checkedLater: Check = () => {};

/** The least size limit of a dataset, in bytes. A smaller number was probably meant in another unit. */
const LIMIT_BYTES_MIN = 1024;

/** Checks the limit of a dataset. */
export const checkLimit: Check = (name, value) => {
  if (value !== Infinity) integerIn(LIMIT_BYTES_MIN, Number.MAX_SAFE_INTEGER)(name, value);
};

/** The checks of {@link DurabilityOptions}. */
export const DURABILITY_OPTIONS: OptionChecks<DurabilityOptions> = { durability: oneOf("strict", "relaxed") };

/** The checks of {@link ItemsOptions}. */
export const ITEMS_OPTIONS: OptionChecks<ItemsOptions> = {
  encoding: (_name, value) => void encodingOf(value as ValueEncoding<unknown>),
  create: checkBoolean,
  independent: checkBoolean,
  limitBytes: checkLimit,
  whenFull: oneOf("refuse", "drop-oldest"),
  ...DURABILITY_OPTIONS,
  signal: checkSignal,
};

/** The checks of {@link OpenOptions}. */
export const OPEN_OPTIONS: OptionChecks<OpenOptions> = {
  ...ITEMS_OPTIONS,
  maxSizeBytes: numberIn(FIRST_SIZE_BYTES, Infinity),
  readOnly: checkBoolean,
  strict: checkBoolean,
  clock: checkFunction,
  backup: checkedLater,
  volume(name, value) {
    objectWith()(name, value);
    const own = OWN_NAMES.find((field) => Reflect.get(Object(value), field) !== undefined);
    if (own === undefined) return;
    const place = own === "onLost" || own === "keepsAlive" ? "openVolume" : "the options of open itself";
    throw new TypeError(`${name} has no "${own}": it belongs to ${place}`);
  },
};

/** The checks of {@link ItemLifetimeOptions}. */
export const ITEM_LIFETIME_OPTIONS: OptionChecks<ItemLifetimeOptions> = {
  expiresMs: checkedLater,
  expiresAtMs: checkedLater,
  ephemeral: checkBoolean,
};

/** The checks of {@link CountOptions}. */
export const COUNT_OPTIONS: OptionChecks<CountOptions> = { ...ITEM_LIFETIME_OPTIONS, signal: checkSignal };

/** The checks of {@link SetOptions}. */
export const SET_OPTIONS: OptionChecks<SetOptions> = { ...COUNT_OPTIONS, keepLifetime: checkBoolean };

const RANGE_OPTIONS: OptionChecks<KeyRangeOptions> = {
  from: checkText,
  to: checkText,
  after: checkBound,
  before: checkBound,
  prefix: checkText,
  limit: integerIn(0, Infinity),
  reverse: checkBoolean,
  signal: checkSignal,
};

/** For a page, `after` and `before` are cursors: they take the last key of the previous page. */
const PAGE_OPTIONS: OptionChecks<KeyRangeOptions> = {
  ...RANGE_OPTIONS,
  after: asCursor(checkBound),
  before: asCursor(checkBound),
};

/** Rejects an empty bound. As a cursor with `reverse`, it would silently give an empty page instead of the first one. */
function checkBound(name: string, key: unknown): void {
  checkText(name, key);
  if (key === "") throw new RangeError(`${name} is empty: leave it out to get the first page`);
}

/** Validates a program's range options, and converts them to the range that the item store takes. */
export function rangeOf(
  given: KeyRangeOptions | undefined,
  checks: OptionChecks<KeyRangeOptions> = RANGE_OPTIONS,
): ItemStoreRange {
  return storeRangeOf(optionsOf(given, checks));
}

/**
 * Validates the options of `page`, and converts them to the item store's range. The limit is required, because a
 * default would silently leave items out.
 */
export function pageRangeOf(given: KeyRangeOptions): ItemStoreRange {
  const range = rangeOf(given, PAGE_OPTIONS);
  if (range.limit === undefined) throw new TypeError("options needs a limit, such as { limit: 20 }");
  return range;
}

/** A time in milliseconds since 1970. */
export function timeMsOf(time: number | Date | undefined): number | undefined {
  return typeof time === "object" && types.isDate(time) ? time.getTime() : time;
}
