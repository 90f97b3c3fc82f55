/*
 * Maps keys to locks. All keys with the same first 11 bytes share one lock; for user keys that means the same dataset
 * and the same first byte. This is fine enough that members with different keys do not contend, and coarse enough that
 * a member can cache all locks of a dataset. Scans take many locks at once (spans).
 */
import { LockRange } from "@holdfast/lock-protocol";
import { KEY_BYTES, type Key, type KeyRange, compareBytes } from "@holdfast/wire-format/internal";

/** Bytes that the keys of one lock range have in common. */
export const LOCK_PREFIX_BYTES = 11;

/** Lock ranges in one family: keys that share all of the lock prefix but its last byte. */
export const LOCK_RANGES_PER_FAMILY = 256;

/**
 * The number of families (groups of 256 adjacent lock ranges) kept in memory, in addition to those that a cached lock
 * or a running call refers to.
 */
export const LOCK_FAMILIES_MAX = 1024;

/**
 * The length of the key prefix that the lock ranges of one family share. A family is the lock ranges whose starts
 * differ only in their last byte.
 */
export const FAMILY_BYTES: number = LOCK_PREFIX_BYTES - 1;

/**
 * A run of adjacent lock ranges whose prefixes differ only in their last byte, which goes from `first` to `last`. It is
 * empty if `last` is less than `first`.
 */
export interface LockRun {
  readonly first: number;
  readonly last: number;
}

/**
 * Returns the key prefix that all lock ranges of a key's family share, as a string. A family is the lock ranges whose
 * starts differ only in their last byte.
 */
export function familyNameOf(key: Key): string {
  // Copies byte by byte, because `subarray` would move a short array out of V8's heap, which is slow.
  const codes: number[] = [];
  for (let index = 0; index < FAMILY_BYTES; index += 1) codes.push(key[index] ?? 0);
  return String.fromCharCode.apply(undefined, codes);
}

/**
 * The lock ranges that share a key with `range`; none when it ends before it starts.
 *
 * @throws RangeError when the range leaves one dataset: it would need more locks than anybody can hold.
 */
export function runOf({ start, end }: KeyRange): LockRun {
  if (compareBytes(start, end) > 0) return { first: 0, last: -1 };
  if (!hasPrefix(end, start)) throw new RangeError("a scan must stay within one dataset");
  return { first: start[FAMILY_BYTES] ?? 0, last: end[FAMILY_BYTES] ?? 0 };
}

/**
 * The key range that the adjacent lock ranges `first` to `last` cover. They are counted within the 256 ranges that
 * share a prefix with `key`.
 */
export function keysOfRun(key: Key, { first, last }: LockRun): KeyRange {
  const start = new Uint8Array(KEY_BYTES);
  const end = new Uint8Array(KEY_BYTES).fill(0xff);
  for (let index = 0; index < FAMILY_BYTES; index += 1) {
    const value = key[index] ?? 0;
    start[index] = value;
    end[index] = value;
  }
  start[FAMILY_BYTES] = first;
  end[FAMILY_BYTES] = last;
  return { start, end };
}

/**
 * The part of a scan's range that lies in the first `lockCount` lock ranges that the scan meets, or in the first one if
 * that is 0.
 * @throws as {@link runOf}.
 */
export function leadingKeys(
  { range, isReverse }: { readonly range: KeyRange; readonly isReverse: boolean },
  lockCount: number,
): KeyRange {
  const { first, last } = runOf(range);
  const furtherCount = Math.max(0, lockCount - 1);
  if (furtherCount >= last - first) return range;
  const byte = isReverse ? last - furtherCount : first + furtherCount;
  const { start, end } = keysOfRun(range.start, { first: byte, last: byte });
  return isReverse ? { start, end: range.end } : { start: range.start, end };
}

/** The range of the lock that covers `key`. */
export function lockRangeOf(key: Key): LockRange {
  const byte = key[FAMILY_BYTES] ?? 0;
  return new LockRange(keysOfRun(key, { first: byte, last: byte }));
}

/** The key prefix of a lock range's family: 256 adjacent ranges, which for user keys cover one dataset. */
export function familyOf({ id }: LockRange): string {
  return id.slice(0, FAMILY_BYTES);
}

/** One lock range and its state in the read cache. */
export interface CachedRange {
  readonly range: LockRange;
  /**
   * Cached items of the range are valid only if their stamp (the cache's logical time when they were cached) is at
   * least this.
   */
  validFrom: number;
  /** The read cache has every item of the range from this generation on. Infinity means that the cache does not have them all. */
  completeFrom: number;
  /** The read cache's index of this range's items by text key. Undefined until the first get with a string key. */
  texts?: Map<string, number> | undefined;
  /** A hint: the member has taken the READ lock although it follows the range (D50), so reads should use its own cache and not the feed. */
  isReadLocked?: boolean;
}

type Family = (CachedRange | undefined)[];

/**
 * Interns lock ranges, so that a warm read need not allocate one.
 *
 * Each lock range is represented by exactly one object while it is referenced. With two objects, a transaction could validate its reads against the
 * one that was not marked when the lock was lost.
 */
export class LockRanges {
  readonly #nextStamp: () => number;
  readonly #ready: Map<string, Family> = new Map();
  /** Families evicted from {@link #ready}. They are held weakly, and reused while anything still refers to them. */
  readonly #retired: Map<string, WeakRef<Family>> = new Map();
  /**
   * Maps each lock range to its family (256 adjacent ranges). It keeps the family from being garbage-collected while
   * any of its ranges is in use, for example by a cached lock.
   */
  readonly #familyOfRange: WeakMap<LockRange, Family> = new WeakMap();
  #retiredMax = LOCK_FAMILIES_MAX;
  readonly #lastPrefix: Uint8Array = new Uint8Array(FAMILY_BYTES);
  #last: Family | undefined;

  /** @param nextStamp - Returns a stamp greater than all earlier ones, so that no cached item is valid for a newly created range. */
  constructor(nextStamp: () => number) {
    this.#nextStamp = nextStamp;
  }

  /** The lock range that covers `key`. */
  of(key: Key): CachedRange {
    return this.at(key, key[FAMILY_BYTES] ?? 0);
  }

  /** The lock range whose prefix equals that of `key`, except that its last byte is `byte`. */
  at(key: Key, byte: number): CachedRange {
    const family =
      this.#last !== undefined && hasPrefix(key, this.#lastPrefix) ? this.#last : this.#family(key);
    return family[byte] ?? this.#make(family, key, byte);
  }

  /** Every lock range that shares a key with `range`, in order. @throws as {@link runOf}. */
  within(range: KeyRange): readonly CachedRange[] {
    const { first, last } = runOf(range);
    return Array.from({ length: last - first + 1 }, (_, index) => this.at(range.start, first + index));
  }

  /** Like {@link within}, but only the ranges that are already interned. */
  knownWithin(range: KeyRange): readonly CachedRange[] {
    const [{ first, last }, family] = [runOf(range), this.#family(range.start)];
    const known: CachedRange[] = [];
    for (let byte = first; byte <= last; byte += 1) {
      const found = family[byte];
      if (found !== undefined) known.push(found);
    }
    return known;
  }

  #make(family: Family, key: Key, byte: number): CachedRange {
    const range = new LockRange(keysOfRun(key, { first: byte, last: byte }));
    const made = {
      range,
      validFrom: this.#nextStamp(),
      completeFrom: Infinity,
      texts: undefined,
      isReadLocked: false,
    };
    family[byte] = made;
    this.#familyOfRange.set(range, family);
    return made;
  }

  #family(key: Key): Family {
    const name = familyNameOf(key);
    let family = this.#ready.get(name);
    if (family === undefined) {
      if (this.#ready.size >= LOCK_FAMILIES_MAX) this.#retire();
      family = this.#retired.get(name)?.deref() ?? [...EMPTY_FAMILY];
      this.#ready.set(name, family);
    }
    this.#last = family;
    for (let index = 0; index < FAMILY_BYTES; index += 1) this.#lastPrefix[index] = key[index] ?? 0;
    return family;
  }

  #retire(): void {
    for (const [name, family] of this.#ready)
      if (this.#retired.get(name)?.deref() !== family) this.#retired.set(name, new WeakRef(family));
    this.#ready.clear();
    if (this.#retired.size <= this.#retiredMax) return;
    for (const [name, family] of this.#retired) if (family.deref() === undefined) this.#retired.delete(name);
    this.#retiredMax = 2 * this.#retired.size;
  }
}

const EMPTY_FAMILY: Readonly<Family> = Array.from({ length: LOCK_RANGES_PER_FAMILY }, () => undefined);

function hasPrefix(key: Key, prefix: Key): boolean {
  for (let index = FAMILY_BYTES - 1; index >= 0; index -= 1) if (key[index] !== prefix[index]) return false;
  return true;
}
