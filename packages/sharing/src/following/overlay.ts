/*
 * A follower's copy of the server's memtables, and the ranges for which that copy is valid. There is one table for each epoch of the
 * server's journal. A table moves to the cache once the manifest includes its epoch. A range becomes valid once the manifest is as new as
 * the server's was when the range entered the feed. Both happen in feed order. So if a range leaves the feed and returns, its earlier rows
 * have left the tables by then, and the cache ignores them as too old.
 *
 * The cache is separate from the one for the member's own locks: nothing that was read under the server's locks outlasts them.
 */
import { LockRange } from "@holdfast/lock-protocol";
import { hasLifetime, readLifetime, STORED_VALUE_BYTES_MAX } from "@holdfast/segment/internal";
import type { Key } from "@holdfast/wire-format";
import {
  type CachedRange,
  familyNameOf,
  familyOf,
  type FeedStart,
  ItemTable,
  keysOfSpan,
  type LockRanges,
  type Lookup,
  type ReadCache,
  UNKNOWN,
} from "@holdfast/item-store/internal";
import { type FeedSink, type FeedState, RecordKind } from "./feed-format.ts";

/** An action that is deferred until the manifest has reached a version. */
interface Due {
  readonly version: bigint;
  readonly step: () => void;
}

/** A follower's copy of the server's memtables, built from the entries of one feed. */
export class Overlay implements FeedSink {
  /** The follower's copies of the server's memtables: one for each journal epoch, newest first. */
  tables: readonly ItemTable[] = [];
  /** The earliest deadline of a commit in flight at the server. */
  dueMs: number;
  /** True once the feed has delivered an ephemeral item. */
  hasOwnedRows = false;
  itemCount = 0;
  /** The number of reads of each followed range since its last write. A write deletes the range's entry. */
  readonly quietReads: Map<CachedRange, number> = new Map();
  readonly #ranges: LockRanges;
  readonly #cache: ReadCache;
  /** The ranges in the feed, by lock name. `validFrom` is `Infinity` until a range may be read. */
  readonly #begun: Map<string, CachedRange> = new Map();
  /**
   * The datasets that the feed covers whole, by the key prefix of their lock ranges. Each of these ranges enters
   * `#begun` at its first use.
   */
  readonly #whole: Map<string, CachedRange & { readonly used: Key[] }> = new Map();
  /** The follower's copies of those memtables that the server has not yet flushed into its manifest, oldest first. */
  readonly #unrecorded: { readonly epoch: number; readonly table: ItemTable }[] = [];
  readonly #due: Due[] = [];
  #epoch = 0;
  #version = 0n;

  /**
   * @param start - The server's description of where the feed starts. The member must have refreshed its manifest since
   * it got this.
   */
  constructor(start: FeedStart, ranges: LockRanges, cache: ReadCache) {
    this.#ranges = ranges;
    this.#cache = cache;
    this.dueMs = start.dueMs ?? Infinity;
    for (const key of start.ranges) this.#begin(key);
  }

  /**
   * True if a step of the feed, such as making a range readable, waits for this member to get a newer manifest; see
   * {@link reach}.
   */
  get isBehind(): boolean {
    return this.#due.length > 0;
  }

  /**
   * The follower's cache state of a range; undefined unless the range may be read from the feed. A range gets a new
   * state each time that it enters the feed.
   */
  followed({ range }: CachedRange): CachedRange | undefined {
    const begun = this.#begun.get(range.id) ?? this.#beginWithin(range);
    return begun?.validFrom === Infinity ? undefined : begun;
  }

  /** A range that covers the whole dataset of `key`, if all of that dataset may be read from the feed. */
  wholeOf(key: Key): CachedRange | undefined {
    const whole = this.#whole.size === 0 ? undefined : this.#whole.get(familyNameOf(key));
    return whole?.validFrom === Infinity ? undefined : whole;
  }

  /** True if a lock range, or a result of {@link wholeOf}, may be read. */
  covers(range: CachedRange): boolean {
    return "used" in range
      ? this.#whole.get(familyOf(range.range)) === range
      : this.followed(range) !== undefined;
  }

  /** Looks up the newest row of `key` in this follower's copy of the server's memtables. `hash` is the key's hash. */
  find(key: Key, hash: number): Lookup {
    for (const table of this.tables) {
      const row = table.find(key, hash);
      if (row >= 0) return table.read(row);
    }
    return UNKNOWN;
  }

  enter({ epoch, recordedEpoch, version, dueMs }: FeedState): void {
    this.#epoch = epoch;
    this.#version = version;
    this.dueMs = dueMs;
    for (let oldest = this.#unrecorded[0]; oldest !== undefined && oldest.epoch <= recordedEpoch;) {
      const { table } = oldest;
      this.#due.push({ version, step: () => this.#retire(table) });
      this.#unrecorded.shift();
      oldest = this.#unrecorded[0];
    }
  }

  take(kind: number, key: Key, value: Uint8Array): void {
    if (kind === RecordKind.begin) return this.#begin(key);
    if (kind === RecordKind.end) return this.#end(key);
    this.itemCount += 1;
    this.hasOwnedRows ||= hasLifetime(value) && readLifetime(value).owner !== undefined;
    const table = this.#activeTable();
    table.put(key, 0n, kind === RecordKind.value ? value : undefined);
    if (this.quietReads.size > 0) this.quietReads.delete(this.#ranges.of(key));
    const begun = this.#cache.hasTexts ? this.followed(this.#ranges.of(key)) : undefined;
    if (begun !== undefined) this.#cache.forgetText(key, begun, table);
  }

  /** Runs the actions that waited for the member's manifest to reach `version`. */
  reach(version: bigint): void {
    while (this.#due[0] !== undefined && this.#due[0].version <= version) this.#due.shift()?.step();
  }

  #activeTable(): ItemTable {
    const newest = this.#unrecorded.at(-1);
    if (newest?.epoch === this.#epoch) return newest.table;
    const table = new ItemTable(STORED_VALUE_BYTES_MAX);
    this.#unrecorded.push({ epoch: this.#epoch, table });
    this.tables = [table, ...this.tables];
    return table;
  }

  #retire(table: ItemTable): void {
    this.#cache.adopt(table);
    this.tables = this.tables.filter((other) => other !== table);
  }

  #begin(key: Key): void {
    this.#end(key);
    const spanned = keysOfSpan({ start: key, end: key });
    if (spanned !== undefined) return this.#beginWhole(new LockRange(spanned));
    const { range } = this.#ranges.of(key);
    const begun = stateOf(range, Infinity);
    this.#begun.set(range.id, begun);
    const step = (): void => {
      if (this.#begun.get(range.id) === begun) begun.validFrom = this.#cache.nextStamp();
    };
    this.#due.push({ version: this.#version, step });
  }

  #beginWhole(range: LockRange): void {
    const whole = { ...stateOf(range, Infinity), used: [] };
    this.#whole.set(familyOf(range), whole);
    this.#due.push({ version: this.#version, step: () => (whole.validFrom = this.#cache.nextStamp()) });
  }

  #beginWithin(asked: LockRange): CachedRange | undefined {
    const whole = this.#whole.get(familyOf(asked));
    if (whole === undefined || whole.validFrom === Infinity) return undefined;
    const begun = stateOf(asked, whole.validFrom);
    whole.used.push(asked.start);
    this.#begun.set(asked.id, begun);
    return begun;
  }

  #endWhole(family: string): void {
    for (const key of this.#whole.get(family)?.used ?? []) this.#end(key);
    this.#whole.delete(family);
  }

  /**
   * Stops following the range that starts at `key`. Its cached rows become invalid, and reads in flight do not cache
   * their results.
   */
  #end(key: Key): void {
    const spanned = keysOfSpan({ start: key, end: key });
    if (spanned !== undefined) return this.#endWhole(familyNameOf(spanned.start));
    const { id } = this.#ranges.of(key).range;
    const begun = this.#begun.get(id);
    if (begun === undefined) return;
    begun.validFrom = Infinity;
    this.#cache.forgetTexts(begun);
    this.#begun.delete(id);
  }
}

function stateOf(range: LockRange, validFrom: number): CachedRange {
  return { range, validFrom, completeFrom: Infinity, texts: undefined, isReadLocked: false };
}
