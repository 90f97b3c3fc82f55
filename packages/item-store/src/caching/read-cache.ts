/*
 * A member's cache of committed items: values, keys known to be absent, and lock ranges of which it has every item.
 *
 * The cache is a list of generations, newest first, each an item table. Items that are read go into the newest one. When the cache
 * exceeds its limit, the oldest generation is dropped; an item that is found there before that moves to the newest (second chance).
 * Absent keys and replaced values leave only in that way, so the limit follows the size of the data, however large the budget is.
 *
 * Writes alone do not fill the cache. A flushed row is wanted if it was read, or if the cached value that it replaces was. A memtable with
 * many wanted rows is taken whole, and a large one becomes a generation without being copied. Of any other, only the wanted rows are taken.
 * The cached values of its other keys are marked as outdated, and the ranges that it touches are no longer complete.
 *
 * Items are never removed individually. Instead each lock range has a stamp, `validFrom`, and rows with a lower stamp are ignored. A row
 * stores its stamp in place of the `seq`, which a clean item does not need. The rows of an adopted memtable share the stamp of their
 * adoption. Dropping a range and ending a flush raise the current stamp.
 *
 * A reader takes a stamp ({@link ReadCache.stamp}) before it reads a segment, and passes it in with the result. The result is not cached if
 * a flush has ended or the range was dropped since. Otherwise a slow reader could bring back an item whose deletion had been flushed and
 * had left the cache.
 *
 * In ranges that are read by string keys, an item is in a generation's text table instead of its item table, and is found before the
 * memtables are searched. So it has no stamp: it is cached synchronously by the code that reads it, and removed synchronously by the code
 * that writes its key or drops its range.
 */
import { STORED_VALUE_BYTES_MAX } from "@holdfast/segment/internal";
import { compareBytes, type Key, type KeyRange } from "@holdfast/wire-format/internal";
import { ItemTable, hashKey, ROW_BYTES } from "../memtable/item-table.ts";
import { RowMark } from "../memtable/row-mark.ts";
import type { CachedRange, LockRanges } from "../keys/lock-ranges.ts";
import { textIn } from "../keys/text-key.ts";
import {
  heapBytesOf,
  TEXT_TABLE_SLOTS,
  TEXT_VALUE_BYTES_MAX,
  type TextIndex,
  TextTable,
} from "./text-table.ts";

/** Default limit of the cache, 64 MiB. */
export const READ_CACHE_BYTES_MAX: number = 64 * 1024 * 1024;

/** The number of generations searched before a read goes to the segments. Searching more would cost more than it saves. */
export const CACHE_GENERATIONS_MAX = 6;

/** The limit of a cache over no segments. It has room for the items of two memtables. */
const BASE_BYTES = 16 * 1024 * 1024;

/**
 * The limit rises by this much with each byte of the segments. A cached row takes at most 1.25 times its stored bytes,
 * so all items fit before the cache is crowded.
 */
const BYTES_PER_STORED_BYTE = 2;

/** The share of the budget that one scan may fill. The rest is left to the items of point reads. */
const SCAN_SHARE = 1 / 4;

/**
 * Until the cache has this size, it also takes flushed rows that nobody has read, so that a small database is read from
 * memory from the start.
 */
const UNREAD_BYTES_MAX = 8 * 1024 * 1024;

/**
 * Until the cache has this size, it also takes flushed rows that are unread but expected to be read, such as the
 * waiting jobs of a queue. {@link UNREAD_BYTES_MAX} is the limit for other unread rows.
 */
const EXPECTED_BYTES_MAX = 64 * 1024 * 1024;

/**
 * The cache adopts a flushed memtable whole if this share of its bytes is worth caching. Copying so many rows would
 * cost more than it saves.
 */
const WANTED_SHARE = 1 / 8;

/** The number of rows sampled to estimate the wanted share. */
const SAMPLE_ROWS = 256;

/**
 * The stride, as a fraction, for sampling the rows of a memtable. The golden ratio spreads the sample evenly, and does
 * not alias with periodic patterns in the writes.
 */
const SAMPLE_STEP = (Math.sqrt(5) - 1) / 2;

/**
 * A flushed memtable with fewer rows than this is copied into the cache row by row. It is too small to be adopted
 * whole, as one of the cache's tables.
 */
const ADOPT_ROWS_MIN = 4096;

/**
 * A flushed memtable with up to this many rows is copied into the cache, not adopted whole, if adopting it would evict
 * much more than its size. The copy takes some milliseconds.
 */
const COPY_ROWS_MAX = 32_768;

/**
 * A flushed memtable of moderate size is copied into the cache, not adopted as a cache generation, if there were more
 * than this many lookups per row since the last flush. Adopting adds two generations, which would slow lookups by more
 * than the copy costs.
 */
const FINDS_PER_COPY = 3;

/** Rows of a flushed memtable that are copied in one step, which takes about a millisecond. */
const ROWS_PER_STEP = 1024;

/** While the cache is filled to less than this share, new items evict nothing. */
const ROOMY_SHARE = 1 / 2;

/** Once the cache is filled beyond this share, the oldest generation will soon be dropped. */
const CROWDED_SHARE = 2 / 3;

/** Default limit of the JavaScript heap that text keys take. */
const TEXT_HEAP_BYTES_MAX = 1024 * 1024;

interface Cohort {
  /**
   * The sequence number of this generation of the cache. The cache consists of several tables, its generations, and
   * evicts the oldest first.
   */
  readonly number: number;
  readonly table: ItemTable;
  readonly textTable: TextTable;
  /**
   * The stamp (a logical time that decides whether a cached row is still valid) of all rows of this cache generation;
   * undefined if each row has its own.
   */
  readonly stamp: number | undefined;
}

interface CachedRow {
  readonly table: ItemTable;
  readonly row: number;
}

/** The result of a lookup that has no information about the key. In contrast, undefined means that the key is known to be absent. */
export const UNKNOWN: unique symbol = Symbol("unknown");

/** The result of a lookup in memory: the value, undefined if the key is absent, or {@link UNKNOWN}. */
export type Lookup = Uint8Array | undefined | typeof UNKNOWN;

/** The read cache of one member. */
export class ReadCache {
  /** The number of lookups so far. */
  findsTotal = 0;
  /**
   * The most bytes of the JavaScript heap that keys cached as strings may take. Beyond that, new items are cached by
   * their binary keys.
   */
  textHeapBytesMax: number;
  /** The most bytes of items that one scan may add to the cache. */
  scanBytesMax: number;
  #bytesMax: number;
  #generations: Cohort[] = [];
  /** A superset of the ranges whose items are all in the cache. */
  readonly #completed: Set<CachedRange> = new Set();
  #generationCount = 0;
  #stamp = 1;
  /** The cache's current stamp (its logical time) as a bigint, the form in which rows store it. */
  #rowStamp = 1n;
  /** The value of `findsTotal` at the last flush. */
  #flushedFinds = 0;
  /** The number of upcoming flushes whose rows will probably be read. */
  #expectedFlushes = 0;
  /** The result of a read is not cached if the read began before this stamp (the cache's logical time). */
  #keptFrom = 0;
  /**
   * Cached rows from before this stamp (the cache's logical time) are ignored. It is raised when keys are dropped that
   * do not form one lock range.
   */
  #floor = 0;
  #textHeapBytes = 0;

  /** @param bytesMax - The size limit of the cache in bytes. With 0, nothing is cached. */
  constructor(bytesMax: number, textHeapBytesMax: number = TEXT_HEAP_BYTES_MAX) {
    this.textHeapBytesMax = textHeapBytesMax;
    this.scanBytesMax = bytesMax * SCAN_SHARE;
    this.#bytesMax = bytesMax;
    this.#begin();
  }

  /**
   * Changes the size limit, and evicts any excess immediately. The budget must not change to or from 0.
   * @param storedBytes - The size of the segments whose items are cached.
   */
  resize(budgetBytes: number, storedBytes: number = Infinity): void {
    this.scanBytesMax = budgetBytes * SCAN_SHARE;
    this.#bytesMax = Math.min(budgetBytes, BASE_BYTES + BYTES_PER_STORED_BYTE * storedBytes);
    if (sizeOf(this.#newest()) > this.#bytesMax) this.#begin();
    else this.#trim();
  }

  /**
   * The cache's logical time, which later decides whether a read's result may be cached. A reader takes it directly
   * before it takes the manifest, with no await in between.
   */
  get stamp(): number {
    return this.#stamp;
  }

  /**
   * Advances the cache's stamp (its logical time) and returns it. All cached items and all reads in progress are older
   * than the result.
   */
  nextStamp(): number {
    this.#stamp += 1;
    this.#rowStamp += 1n;
    return this.#stamp;
  }

  /** Bytes of the JavaScript heap that text keys take. */
  get textHeapBytes(): number {
    return this.#textHeapBytes;
  }

  /** Bytes in the cache. */
  get sizeBytes(): number {
    let sizeBytes = 0;
    for (const generation of this.#generations) sizeBytes += sizeOf(generation);
    return sizeBytes;
  }

  /** Looks up `key`, which lies in `range`. @param hash - Its {@link hashKey}. */
  find(key: Key, range: CachedRange, hash: number = hashKey(key)): Lookup {
    const validFrom = Math.max(range.validFrom, this.#floor);
    this.findsTotal += 1;
    for (let index = 0; index < this.#generations.length; index += 1) {
      const { table, stamp } = this.#generations[index] as Cohort;
      const row = table.find(key, hash);
      if (row < 0 || (stamp ?? table.smallSeqAt(row)) < validFrom) continue;
      if (table.markAt(row) === RowMark.outdated) return UNKNOWN;
      const value = table.read(row);
      if (index > 1 && this.#isLeaving(index)) this.#insertRead(key, value, hash);
      return value;
    }
    return this.isComplete(range) ? undefined : UNKNOWN;
  }

  /**
   * Looks up a key by its text. A hit is always current, so the memtables need not be searched. From now on the items
   * of `range` are cached by their text.
   */
  findText(text: string, range: CachedRange): Lookup {
    const texts = (range.texts ??= new Map());
    const entry = texts.get(text);
    if (entry === undefined) return UNKNOWN;
    this.findsTotal += 1;
    const index = (this.#generationCount - (entry % TEXT_TABLE_SLOTS)) % TEXT_TABLE_SLOTS;
    const value = (this.#generations[index] as Cohort).textTable.valueAt(entry);
    if (index > 1 && this.#isLeaving(index)) this.#addByText(texts, text, value);
    return value;
  }

  /**
   * Caches a key's value for {@link findText}; false if it is not kept. The caller must not have awaited since it read
   * the value, so that it is still the newest.
   * @param text - The key as a string, from {@link textIn}.
   */
  addText(text: string | undefined, value: Uint8Array | undefined, { texts }: CachedRange): boolean {
    if (text === undefined || texts === undefined || (value?.length ?? 0) > TEXT_VALUE_BYTES_MAX)
      return false;
    if (this.#bytesMax === 0 || this.#textHeapBytes >= this.textHeapBytesMax) return false;
    this.#addByText(texts, text, value);
    return true;
  }

  /** True if any item is cached by its text. Otherwise writes need not call {@link forgetText}. */
  get hasTexts(): boolean {
    return this.#textHeapBytes > 0;
  }

  /**
   * Invalidates the text entry of `key`. Call it synchronously with the write.
   * @param memtable - The table whose newest row is that write.
   */
  forgetText(key: Key, range: CachedRange, memtable?: ItemTable): void {
    const text = textIn(range, key);
    if (text === undefined || range.texts?.delete(text) !== true) return;
    this.#textHeapBytes -= heapBytesOf(text);
    memtable?.mark(RowMark.read);
  }

  /** Invalidates all text entries of `range`, because other members may now write it. */
  forgetTexts(range: CachedRange): void {
    for (const text of range.texts?.keys() ?? []) this.#textHeapBytes -= heapBytesOf(text);
    range.texts?.clear();
  }

  /** True if the result of a read that began at `stamp` may be cached. */
  accepts(range: CachedRange, stamp: number): boolean {
    return stamp >= range.validFrom && stamp >= this.#floor && stamp >= this.#keptFrom;
  }

  /** Caches the value read for `key`; undefined records that the key is absent. @param stamp - Taken before the read began. */
  add(key: Key, value: Uint8Array | undefined, range: CachedRange, stamp: number): void {
    if (this.accepts(range, stamp)) this.#insertRead(key, value);
  }

  /** True if the cache has every item of the lock range. */
  isComplete(range: CachedRange): boolean {
    return (
      range.completeFrom !== Infinity && range.completeFrom >= (this.#generations.at(-1)?.number ?? Infinity)
    );
  }

  /** Caches all items of a lock range, read as of `stamp`. Other keys of the range are then known to be absent. */
  addRange(
    items: readonly { readonly key: Key; readonly value: Uint8Array }[],
    range: CachedRange,
    stamp: number,
  ): void {
    // A disabled cache must not mark a range as complete, or all its keys would seem absent.
    if (this.#bytesMax === 0 || this.isComplete(range) || !this.accepts(range, stamp)) return;
    const from = this.#newest().number;
    for (const { key, value } of items) this.#insertRead(key, value);
    range.completeFrom = from;
    this.#completed.add(range);
  }

  /** Prevents the results of all reads that have already begun from being cached. */
  refuseRunningReads(): void {
    this.#keptFrom = this.nextStamp();
  }

  /**
   * Hints that the rows being written will probably be read, so that the cache keeps more of them at a flush. The hint
   * lasts for two flushes, because a frozen memtable may be flushed first.
   */
  expectReads(): void {
    this.#expectedFlushes = 2;
  }

  /** Brings the cache up to date with a memtable that has just been committed to the manifest. The table then belongs to the cache. */
  adopt(table: ItemTable): void {
    const steps = this.adoptInSteps(table);
    while (steps.next().done !== true);
  }

  /**
   * Like {@link adopt}, but in steps between which the caller can yield. Until the last step has ended, readers must
   * look in `table` before they ask the cache.
   */
  *adoptInSteps(table: ItemTable): Generator<void, void, void> {
    this.refuseRunningReads();
    const isCopied = this.#isBetterCopied(table);
    this.#flushedFinds = this.findsTotal;
    const unreadBytesMax = this.#expectedFlushes > 0 ? EXPECTED_BYTES_MAX : UNREAD_BYTES_MAX;
    this.#expectedFlushes = Math.max(0, this.#expectedFlushes - 1);
    const takesWhole = this.#takesWhole(table, unreadBytesMax);
    if (takesWhole && !isCopied) {
      this.#add(table, this.#stamp);
      this.#begin();
      return;
    }
    let hasLeftOut = false;
    for (let from = 0; from < table.rowCount; from += ROWS_PER_STEP) {
      if (from > 0) yield;
      const to = Math.min(from + ROWS_PER_STEP, table.rowCount);
      if (takesWhole) this.#copy(table, from, to);
      else if (!this.#copyWanted(table, from, to)) hasLeftOut = true;
    }
    if (hasLeftOut)
      for (const known of this.#completed) if (table.hasIn(known.range)) this.#endComplete(known);
    table.release();
  }

  /** Drops a lock range from the cache. Any other range empties the whole cache. */
  drop(range: KeyRange, ranges: LockRanges): void {
    const known = ranges.of(range.start);
    const isLockRange =
      compareBytes(known.range.start, range.start) === 0 && compareBytes(known.range.end, range.end) === 0;
    if (isLockRange) {
      known.validFrom = this.nextStamp();
      this.#endComplete(known);
      this.forgetTexts(known);
    } else {
      this.#floor = this.nextStamp();
      while (this.#generations.length > 0) this.#dropOldest();
      this.#begin();
    }
  }

  /** True if the cache's generation at `index` is the oldest, and will soon be evicted. */
  #isLeaving(index: number): boolean {
    return index === this.#generations.length - 1 && this.#isCrowded;
  }

  get #isCrowded(): boolean {
    return (
      this.#generations.length >= CACHE_GENERATIONS_MAX - 1 || this.sizeBytes > this.#bytesMax * CROWDED_SHARE
    );
  }

  #takesWhole(table: ItemTable, unreadBytesMax: number): boolean {
    if (this.sizeBytes + table.sizeBytes <= Math.min(unreadBytesMax, this.#bytesMax * ROOMY_SHARE))
      return true;
    if (table.rowCount < SAMPLE_ROWS) return false;
    let [wantedBytes, sampledBytes] = [0, 0];
    for (let step = 0; step < SAMPLE_ROWS; step += 1) {
      const row = Math.floor(((step * SAMPLE_STEP) % 1) * table.rowCount);
      const sizeBytes = ROW_BYTES + (table.valueAt(row)?.length ?? 0);
      sampledBytes += sizeBytes;
      if (isWanted(table, row, this.#replacedBy(table, row))) wantedBytes += sizeBytes;
    }
    return wantedBytes >= sampledBytes * WANTED_SHARE;
  }

  #copy(table: ItemTable, from: number, to: number): void {
    for (let row = from; row < to; row += 1) {
      const key = table.keyAt(row);
      const hash = table.hashAt(row);
      if (table.find(key, hash) === row) this.#insert(key, table.valueAt(row), hash);
    }
  }

  /**
   * Copies those of a flushed memtable's rows `from` … `to` into the cache that were read, or that replace a cached row
   * that was read. Returns true if it left none out.
   */
  #copyWanted(table: ItemTable, from: number, to: number): boolean {
    let hasLeftOut = false;
    for (let row = from; row < to; row += 1) {
      const replaced = this.#replacedBy(table, row);
      if (isWanted(table, row, replaced)) {
        const [key, hash] = [table.keyAt(row), table.hashAt(row)];
        const newest = table.find(key, hash);
        if (newest === row) this.#insert(key, table.valueAt(row), hash);
        else table.mark(RowMark.read, newest);
      } else {
        // The flushed row is not cached, so the key's cached value is marked as outdated. Marking its newest cached row
        // suffices, because older rows are evicted first.
        replaced?.table.mark(RowMark.outdated, replaced.row);
        hasLeftOut = true;
      }
    }
    return !hasLeftOut;
  }

  /** The newest cached row with the key of a flushed row. */
  #replacedBy(flushed: ItemTable, flushedRow: number): CachedRow | undefined {
    const hash = flushed.hashAt(flushedRow);
    for (const { table } of this.#generations) {
      const row = table.mayHave(hash) ? table.find(flushed.keyAt(flushedRow), hash) : -1;
      if (row >= 0) return { table, row };
    }
    return undefined;
  }

  #endComplete(range: CachedRange): void {
    range.completeFrom = Infinity;
    this.#completed.delete(range);
  }

  /**
   * True if copying a table's rows is cheaper than adopting it. Adoption adds two generations, however small the table,
   * and each lookup must search them.
   */
  #isBetterCopied({ rowCount, sizeBytes }: ItemTable): boolean {
    const pushedOut = this.#generations.slice(CACHE_GENERATIONS_MAX - 2);
    const lostBytes = pushedOut.reduce((sum, generation) => sum + sizeOf(generation), 0);
    const isWorthIt =
      lostBytes > 2 * sizeBytes || this.findsTotal - this.#flushedFinds > FINDS_PER_COPY * rowCount;
    return rowCount < ADOPT_ROWS_MIN || (rowCount <= COPY_ROWS_MAX && isWorthIt);
  }

  /**
   * Caches the result of a read and marks the row as read, unless the key was absent: many workloads check each key
   * before they write it.
   */
  #insertRead(key: Key, value: Uint8Array | undefined, hash?: number): void {
    this.#insert(key, value, hash, value === undefined ? RowMark.none : RowMark.read);
  }

  #insert(key: Key, value: Uint8Array | undefined, hash?: number, mark: number = RowMark.none): void {
    if (this.#bytesMax === 0) return;
    const { table } = this.#newest();
    table.put(key, this.#rowStamp, value, hash);
    table.mark(mark);
    this.#grown();
  }

  #addByText(texts: TextIndex, text: string, value: Uint8Array | undefined): void {
    const { size } = texts;
    this.#newest().textTable.put(texts, text, value);
    if (texts.size > size) this.#textHeapBytes += heapBytesOf(text);
    this.#grown();
  }

  #grown(): void {
    if (sizeOf(this.#newest()) * CACHE_GENERATIONS_MAX > this.#bytesMax) this.#begin();
    else if (this.#generations.length > 1) this.#trim();
  }

  #newest(): Cohort {
    return this.#generations[0] ?? this.#begin();
  }

  #begin(): Cohort {
    const generation = this.#add(new ItemTable(STORED_VALUE_BYTES_MAX), undefined);
    this.#trim();
    return generation;
  }

  #add(table: ItemTable, stamp: number | undefined): Cohort {
    const number = (this.#generationCount += 1);
    const generation = { number, table, textTable: new TextTable(number % TEXT_TABLE_SLOTS), stamp };
    this.#generations.unshift(generation);
    return generation;
  }

  #trim(): void {
    while (
      this.#generations.length > 1 &&
      (this.#generations.length > CACHE_GENERATIONS_MAX || this.sizeBytes > this.#bytesMax)
    ) {
      this.#dropOldest();
    }
  }

  #dropOldest(): void {
    const { table, textTable } = this.#generations.pop() as Cohort;
    table.release();
    this.#textHeapBytes -= textTable.clear();
    for (const range of this.#completed) if (!this.isComplete(range)) this.#endComplete(range);
  }
}

function isWanted(flushed: ItemTable, row: number, replaced: CachedRow | undefined): boolean {
  return flushed.markAt(row) === RowMark.read || replaced?.table.markAt(replaced.row) === RowMark.read;
}

function sizeOf({ table, textTable }: Cohort): number {
  return table.sizeBytes + textTable.sizeBytes;
}
