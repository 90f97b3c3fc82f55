/*
 * A table of items in memory: the memtable, and each generation of the read cache.
 *
 * Rows are stored in typed arrays, values in an arena of chunks, both only ever appended to: writing a key again makes
 * a new row and the old one is unchanged. That makes a snapshot of the table one number (its row count) and keeps
 * views valid: those of `read` and `snapshot` for ever, and the others until `release`. An open-addressing hash (linear probing, at most half full) finds the newest row of a
 * key. About 60 bytes per row beside the value; nothing is allocated per item except when an array grows.
 *
 * A row holds the head of its key. A long key is also stored in full in the arena, directly before its value.
 */
import { integerIn } from "@holdfast/environment/internal";
import { compareKeysAt, type ItemPosition, seqOfCuts } from "@holdfast/segment/internal";
import { checkKey, KEY_BYTES, type Key, type KeyRange } from "@holdfast/wire-format/internal";
import { Arena, offsetOf } from "./arena.ts";
import { LONG_VALUE, NO_VALUE, packLengths, tailLengthOf, valueLengthOf } from "../keys/item-lengths.ts";
import { RowMark } from "./row-mark.ts";
import { ROW_STRIDE_BYTES, RowOrder } from "./row-order.ts";
import { TableCursor } from "./table-cursor.ts";
import { inOrderOf, type Layer, TableLayers } from "./table-layers.ts";
import { ITEM_VALUE_BYTES_MAX } from "../types/operation.ts";

/** Bytes that a row takes beside its value: key, seq, place and length of the value, hash, two slots. */
export const ROW_BYTES: number = KEY_BYTES + 8 + 4 + 4 + 4 + 8;

const ROWS_FIRST = 16;

/**
 * After the key and the seq, a row holds the value's place in the arena, the lengths and the hash, so that a lookup
 * finds them in one cache line or two.
 */
const ROW_PLACE = KEY_BYTES + 8;
const ROW_LENGTHS = ROW_PLACE + 8;
const ROW_HASH = ROW_LENGTHS + 4;

let tablesCount = 0;

/** An in-memory table of items. It finds the newest version of a key by hash, and sorts the items on demand. */
export class ItemTable {
  /** Names the table without keeping it in memory. */
  readonly id: number = (tablesCount += 1);
  /** Rows written, older versions of a key included. */
  rowCount = 0;
  /** Rows without a value. */
  tombstoneCount = 0;
  /** The bytes of values in all rows, not counting unused space in the arena. */
  valueBytes = 0;
  /** The length in bytes of the longest value in the table. */
  longestValueBytes = 0;
  /** The total bytes by which the keys of all rows exceed the fixed-size head of a key. */
  tailBytes = 0;
  /** True once {@link release} was called. */
  isReleased = false;
  /** True once {@link snapshot} was called. Its cursors may outlive {@link release}, so the memory must not be reused. */
  #isShared = false;
  #rows: Uint8Array = new Uint8Array(ROWS_FIRST * ROW_STRIDE_BYTES);
  #rowsView: DataView = new DataView(this.#rows.buffer);
  /**
   * The hash table. In each slot, the low bits hold the key's newest row + 1, and the high bits part of its hash. 0
   * means empty.
   */
  #slots: Int32Array = new Int32Array(2 * ROWS_FIRST);
  #marks: Uint8Array = new Uint8Array(ROWS_FIRST);
  readonly #arena: Arena = new Arena();
  readonly #order: RowOrder = new RowOrder();
  readonly #layers: TableLayers = new TableLayers();
  #firstCut = 0;
  #cut = 0;
  /** The encoded cut that new rows store instead of their seq; undefined while the cut is 0. */
  #cutSeq: bigint | undefined;

  readonly #valueBytesMax: number;

  /** @param valueBytesMax - Bytes of the longest value. */
  constructor(valueBytesMax: number = ITEM_VALUE_BYTES_MAX) {
    this.#valueBytesMax = valueBytesMax;
  }

  /**
   * The cut (snapshot epoch) under which new rows are written. Unless it is 0, each row stores its cut in its `seq`
   * field.
   */
  get cut(): number {
    return this.#cut;
  }

  /** The rows that were overwritten under a later cut, and that snapshots may need. The oldest layer is first. */
  get layers(): readonly Layer[] {
    return this.#layers.list;
  }

  /** True if a row was written under a lower cut. */
  hasRowsBefore(cut: number): boolean {
    return this.rowCount > 0 && this.#firstCut < cut;
  }

  /** Gives later rows this cut. @throws RangeError when it is lower than the present one. */
  enterCut(cut: number): void {
    if (cut === this.#cut) return;
    integerIn(this.#cut, 0xffff_ffff)("cut", cut);
    if (this.rowCount === 0) this.#firstCut = cut;
    if (this.#cut === 0)
      for (let row = 0; row < this.rowCount; row += 1)
        this.#rowsView.setBigUint64(row * ROW_STRIDE_BYTES + KEY_BYTES, 0n);
    this.#cut = cut;
    this.#cutSeq = seqOfCuts({ cut, since: cut });
    this.#layers.beginCut(this.rowCount);
  }

  /** Bytes that rows and values take. */
  get sizeBytes(): number {
    return this.rowCount * ROW_BYTES + this.#arena.sizeBytes;
  }

  /**
   * Writes an item: a new row, newest of its key.
   *
   * @param value - Within the table's limit, copied; undefined for a tombstone.
   * @param hash - The key's {@link hashKey}, if the caller has it.
   * @throws RangeError when the value is longer.
   */
  put(key: Key, seq: bigint, value: Uint8Array | undefined, hash: number = hashKey(key)): void {
    if (value !== undefined && value.length > this.#valueBytesMax)
      throw new RangeError(`a value has at most ${this.#valueBytesMax} bytes, not ${value.length}`);
    if (key.length !== KEY_BYTES) checkKey("key", key);
    if (2 * this.rowCount === this.#slots.length) this.#grow();
    const row = this.rowCount;
    const rows = this.#rows;
    const offset = row * ROW_STRIDE_BYTES;
    if (key.length === KEY_BYTES) rows.set(key, offset);
    else for (let index = 0; index < KEY_BYTES; index += 1) rows[offset + index] = key[index] as number;
    this.#rowsView.setBigUint64(offset + KEY_BYTES, this.#cutSeq ?? seq, true);
    this.#rowsView.setInt32(offset + ROW_HASH, hash, true);
    const lengths = packLengths(key, value);
    this.#rowsView.setUint32(offset + ROW_LENGTHS, lengths, true);
    if (lengths !== NO_VALUE) this.#rowsView.setFloat64(offset + ROW_PLACE, this.#store(key, value), true);
    if (value === undefined) this.tombstoneCount += 1;
    const slot = this.#slotOf(key, hash);
    if (this.#cut > this.#firstCut) this.#keepReplaced(this.#rowIn(slot), row);
    this.#slots[slot] = (hash & -this.#slots.length) | (row + 1);
    this.rowCount = row + 1;
  }

  /**
   * The newest row of `key`, −1 if there is none.
   *
   * @param hash - Its {@link hashKey}, so that a lookup in several tables computes it once.
   */
  find(key: Key, hash: number = hashKey(key)): number {
    return this.rowCount === 0 ? -1 : this.#rowIn(this.#slotOf(key, hash));
  }

  /** False if no key has this hash. It is much cheaper than making a key for {@link find}. */
  mayHave(hash: number): boolean {
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let slot = hash & mask; slots[slot] !== 0; slot = (slot + 1) & mask)
      if ((((slots[slot] as number) ^ hash) & ~mask) === 0) return true;
    return false;
  }

  /** The {@link hashKey} of a row's key. */
  hashAt(row: number): number {
    return this.#rowsView.getInt32(row * ROW_STRIDE_BYTES + ROW_HASH, true);
  }

  /** The {@link RowMark} of a row. */
  markAt(row: number): number {
    return this.#marks[row] as number;
  }

  /** Gives a row a {@link RowMark}; by default the newest row. */
  mark(mark: number, row: number = this.rowCount - 1): void {
    this.#marks[row] = mark;
  }

  /** The value of a row, as a view that stays valid for ever. A row that has a value is marked as read. */
  read(row: number): Uint8Array | undefined {
    const value = this.valueAt(row, true);
    if (value !== undefined) this.#marks[row] = RowMark.read;
    return value;
  }

  /** The key of a row, as a view. @param isLent - True if it must stay valid after {@link release}. */
  keyAt(row: number, isLent: boolean = false): Key {
    const length = this.lengthAt(row);
    if (length > KEY_BYTES) {
      const place = this.#placeAt(row);
      return this.#arena.chunkOf(place, isLent).subarray(offsetOf(place) - length, offsetOf(place));
    }
    return this.#rows.subarray(row * ROW_STRIDE_BYTES, row * ROW_STRIDE_BYTES + KEY_BYTES);
  }

  /** The `seq` of a row. */
  seqAt(row: number): bigint {
    return this.#rowsView.getBigUint64(row * ROW_STRIDE_BYTES + KEY_BYTES, true);
  }

  /** Like {@link seqAt}, but returns a number and allocates nothing. The `seq` must be below 2^53. */
  smallSeqAt(row: number): number {
    const offset = row * ROW_STRIDE_BYTES + KEY_BYTES;
    return this.#rowsView.getUint32(offset, true) + this.#rowsView.getUint32(offset + 4, true) * 2 ** 32;
  }

  /** The value of a row, as a view like that of {@link keyAt}; undefined for a tombstone. */
  valueAt(row: number, isLent: boolean = false): Uint8Array | undefined {
    const length = this.#valueLengthAt(row);
    if (length < 0) return undefined;
    const place = this.#placeAt(row);
    return this.#arena.chunkOf(place, isLent).subarray(offsetOf(place), offsetOf(place) + length);
  }

  /** Points `position` at a row. */
  locate(row: number, position: ItemPosition): void {
    position.isLasting = true;
    position.row = this.#rowsView;
    position.rowOffset = row * ROW_STRIDE_BYTES;
    const lengths = this.#lengthsAt(row);
    position.valueLength = this.#valueLengthAt(row);
    position.tailLength = tailLengthOf(lengths);
    if (lengths === NO_VALUE) return;
    const place = this.#placeAt(row);
    position.values = this.#arena.viewOf(place);
    position.valueOffset = offsetOf(place);
    position.tails = position.values;
    position.tailOffset = position.valueOffset - position.tailLength;
  }

  /** Bytes in the key of a row. */
  lengthAt(row: number): number {
    return KEY_BYTES + tailLengthOf(this.#lengthsAt(row));
  }

  /** Returns four bytes of a row's key, big-endian, padded with zeros after the end of the key. `offset` must be a multiple of 4. */
  wordAt(row: number, offset: number): number {
    if (offset < KEY_BYTES) return this.#rowsView.getUint32(row * ROW_STRIDE_BYTES + offset);
    const leftBytes = this.lengthAt(row) - offset;
    if (leftBytes <= 0) return 0;
    const place = this.#placeAt(row);
    const view = this.#arena.viewOf(place);
    if (leftBytes >= 4) return view.getUint32(offsetOf(place) - leftBytes);
    return (view.getUint32(offsetOf(place) - 4) << (8 * (4 - leftBytes))) >>> 0;
  }

  /** Compares two rows by key. For equal keys, the newer row comes first. */
  compare(a: number, b: number): number {
    const rows = this.#rowsView;
    return (
      compareKeysAt(rows, a * ROW_STRIDE_BYTES, rows, b * ROW_STRIDE_BYTES, 0) ||
      this.compareTails(a, b) ||
      b - a
    );
  }

  /** Compares the keys of two rows whose first `KEY_BYTES` bytes (the fixed-size head) are equal. */
  compareTails(a: number, b: number): number {
    const sharedBytes = Math.min(this.lengthAt(a), this.lengthAt(b));
    for (let offset = KEY_BYTES; offset < sharedBytes; offset += 4) {
      const order = this.wordAt(a, offset) - this.wordAt(b, offset);
      if (order !== 0) return order;
    }
    return this.lengthAt(a) - this.lengthAt(b);
  }

  /** True if a row's key lies in `range`. */
  hasIn(range: KeyRange): boolean {
    return new TableCursor(
      this,
      this.#order.runs(this, this.rowCount),
      this.#rowsView,
      range,
      false,
    ).nextSync();
  }

  /**
   * Returns a function that creates cursors over the items as they are now, even when it is called later. It sorts the
   * rows that were written since the last call.
   */
  snapshot(): (range: KeyRange, isReverse: boolean) => TableCursor {
    this.#isShared = true;
    const [runs, rows] = [this.#order.runs(this, this.rowCount), this.#rowsView];
    return (range, isReverse) => new TableCursor(this, runs, rows, range, isReverse);
  }

  /**
   * A cursor for a flush: it reads the whole table, or one of its {@link layers}, as a single sorted
   * run.
   */
  wholeCursor(range: KeyRange, layer?: Layer): TableCursor {
    const run = this.#order.settle(this, this.rowCount);
    return new TableCursor(
      this,
      [layer === undefined ? run : inOrderOf(run, layer)],
      this.#rowsView,
      range,
      false,
    );
  }

  /** Sorts the rows in short steps with `pause` between them. A cursor that is made afterwards costs no sorting. */
  sort(pause: () => Promise<void>): Promise<void> {
    return this.#order.prepare(this, this.rowCount, pause);
  }

  /** Ends the use of the table, so that others can use its memory. */
  release(): void {
    this.isReleased = true;
    if (!this.#isShared) this.#arena.release();
  }

  #keepReplaced(older: number, newer: number): void {
    if (older < 0) return;
    const lengths = this.#lengthsAt(older);
    this.#layers.replaced(older, newer, tailLengthOf(lengths) + Math.max(0, this.#valueLengthAt(older)));
  }

  /**
   * The length of a row's value; −1 for a tombstone. A value that is too long for the row's length field has an arena
   * chunk to itself, and ends where that chunk ends.
   */
  #valueLengthAt(row: number): number {
    const length = valueLengthOf(row < 0 ? NO_VALUE : this.#lengthsAt(row));
    if (length !== LONG_VALUE) return length;
    const place = this.#placeAt(row);
    return this.#arena.chunkOf(place).length - offsetOf(place);
  }

  #placeAt(row: number): number {
    return this.#rowsView.getFloat64(row * ROW_STRIDE_BYTES + ROW_PLACE, true);
  }

  #lengthsAt(row: number): number {
    return this.#rowsView.getUint32(row * ROW_STRIDE_BYTES + ROW_LENGTHS, true);
  }

  /** The row that a hash slot points to; −1 for an empty slot. */
  #rowIn(slot: number): number {
    return ((this.#slots[slot] as number) & (this.#slots.length - 1)) - 1;
  }

  #slotOf(key: Key, hash: number): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let slot = hash & mask;
    for (;;) {
      const entry = slots[slot] as number;
      if (entry === 0 || (((entry ^ hash) & ~mask) === 0 && this.#isKeyOf((entry & mask) - 1, key)))
        return slot;
      slot = (slot + 1) & mask;
    }
  }

  #isKeyOf(row: number, key: Key): boolean {
    const { length } = key;
    if (this.lengthAt(row) !== length) return false;
    const place = length === KEY_BYTES ? undefined : this.#placeAt(row);
    const bytes = place === undefined ? this.#rows : this.#arena.chunkOf(place);
    const start = place === undefined ? row * ROW_STRIDE_BYTES : offsetOf(place) - length;
    for (let index = length - 1; index >= 0; index -= 1)
      if (bytes[start + index] !== key[index]) return false;
    return true;
  }

  /** Copies a long key and the value into the arena, and returns the place of the value. */
  #store(key: Key, value: Uint8Array | undefined): number {
    const keyBytes = key.length === KEY_BYTES ? 0 : key.length;
    const valueBytes = value?.length ?? 0;
    const place = this.#arena.reserve(keyBytes + valueBytes);
    const chunk = this.#arena.chunkOf(place);
    if (keyBytes > 0) chunk.set(key, offsetOf(place));
    if (value !== undefined) chunk.set(value, offsetOf(place) + keyBytes);
    this.tailBytes += key.length - KEY_BYTES;
    this.valueBytes += valueBytes;
    if (valueBytes > this.longestValueBytes) this.longestValueBytes = valueBytes;
    return place + keyBytes;
  }

  #grow(): void {
    const capacity = this.#slots.length;
    const rows = new Uint8Array(capacity * ROW_STRIDE_BYTES);
    rows.set(this.#rows);
    this.#rows = rows;
    this.#rowsView = new DataView(rows.buffer);
    const marks = new Uint8Array(capacity);
    marks.set(this.#marks);
    this.#marks = marks;
    const slots = new Int32Array(2 * capacity);
    const mask = slots.length - 1;
    for (let former = 0; former < capacity; former += 1) {
      const row = this.#rowIn(former);
      if (row < 0) continue;
      const hash = this.hashAt(row);
      let slot = hash & mask;
      while (slots[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = (hash & ~mask) | (row + 1);
    }
    this.#slots = slots;
  }
}

/** Hash of a key in every table: four bytes a step, mixed as MurmurHash3 (Appleby, public domain) does. */
export function hashKey(key: Key): number {
  let hash = 0;
  const { length } = key;
  for (let next = 0; next < length; next += 4) {
    // If the key's length is no multiple of four, its last four bytes are hashed as a word, overlapping the word
    // before.
    const index = Math.min(next, length - 4);
    const word =
      (key[index] as number) |
      ((key[index + 1] as number) << 8) |
      ((key[index + 2] as number) << 16) |
      ((key[index + 3] as number) << 24);
    const mixed = Math.imul(word, 0xcc9e2d51);
    hash ^= Math.imul((mixed << 15) | (mixed >>> 17), 0x1b873593);
    hash = (Math.imul((hash << 13) | (hash >>> 19), 5) + 0xe6546b64) | 0;
  }
  hash ^= length;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}

/** Makes cursors over the rows that a table had at a moment. */
export type ReadViewTable = ReturnType<ItemTable["snapshot"]>;
