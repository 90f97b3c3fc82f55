/*
 * Cursors over sorted items.
 *
 * A loop that wants speed calls `nextSync` and awaits `next` only when that says undefined, and reads the item where
 * it stands through `position`; `key`, `seq` and `value` make an object each time they are read.
 */
import type { Key } from "@holdfast/wire-format";
import { KEY_BYTES, KEY_BYTES_MAX } from "@holdfast/wire-format/stable";
import { ROW_SEQ } from "./format.ts";
import { compareKeysAt, compareTailsAt, copyWords } from "./key-probe.ts";
import type { ItemPosition } from "./item-position.ts";

/** A walk over items in key order. Views are valid until the next step. */
export interface ItemCursor {
  /**
   * Advances to the next item; the first call goes to the first item. Resolves with false if no item is left.
   *
   * @throws {@link StaleSegmentError} `ERR_HOLDFAST_SEGMENT_STALE` the manifest is out of date; start over.
   */
  next(): Promise<boolean>;
  /** Like {@link next}, if the step needs no I/O. Otherwise returns undefined, and the caller must await {@link next}. */
  nextSync?(): boolean | undefined;
  readonly key: Key;
  readonly seq: bigint;
  /** Undefined for a tombstone. */
  readonly value: Uint8Array | undefined;
  /** The location of the item in memory; absent in cursors that store items in another form. */
  readonly position?: ItemPosition;
}

/** A cursor that always has the fast path: `nextSync` and `position`. */
export interface PositionedCursor extends ItemCursor {
  nextSync(): boolean | undefined;
  readonly position: ItemPosition;
}

/** Gives a cursor the key, the seq and the value that stand at its position. */
export abstract class CursorAtPosition {
  abstract readonly position: ItemPosition;

  get key(): Key {
    return keyAt(this.position);
  }

  get seq(): bigint {
    return seqAt(this.position);
  }

  get value(): Uint8Array | undefined {
    return valueAt(this.position);
  }
}

/** A position that points at no item yet. */
export function noPosition(): ItemPosition {
  return {
    row: EMPTY,
    rowOffset: 0,
    values: EMPTY,
    valueOffset: 0,
    valueLength: -1,
    tails: EMPTY,
    tailOffset: 0,
    tailLength: 0,
    isLasting: false,
  };
}

/** The key at a position: a view, or a copy if it is long. */
export function keyAt(position: ItemPosition): Key {
  const { row, rowOffset, tailLength = 0 } = position;
  return tailLength === 0
    ? new Uint8Array(row.buffer, row.byteOffset + rowOffset, KEY_BYTES)
    : copyKeyAt(position);
}

/** A copy of the key at a position. */
export function copyKeyAt(position: ItemPosition): Key {
  const { row, rowOffset, tails = EMPTY, tailOffset = 0, tailLength = 0 } = position;
  const key = new Uint8Array(KEY_BYTES + tailLength);
  for (let at = 0; at < KEY_BYTES; at += 1) key[at] = row.getUint8(rowOffset + at);
  for (let at = 0; at < tailLength; at += 1) key[KEY_BYTES + at] = tails.getUint8(tailOffset + at);
  return key;
}

/** Order of the keys at two positions: negative, zero or positive. */
export function comparePositions(a: ItemPosition, b: ItemPosition): number {
  const order = compareKeysAt(a.row, a.rowOffset, b.row, b.rowOffset, 0);
  if (order !== 0) return order;
  return compareTailsAt(
    a.tails ?? EMPTY,
    a.tailOffset ?? 0,
    a.tailLength ?? 0,
    b.tails ?? EMPTY,
    b.tailOffset ?? 0,
    b.tailLength ?? 0,
  );
}

/** A position with memory of its own for one key and seq. */
export class HeldKey {
  readonly position: ItemPosition = noPosition();
  #memory: Memory;
  #tailBytesMax = PIECE_BYTES - HELD_TAIL;

  constructor() {
    if (slabLeftBytes === 0) {
      slab = memoryOf(SLAB_BYTES);
      slabLeftBytes = SLAB_BYTES;
    }
    slabLeftBytes -= PIECE_BYTES;
    this.#memory = slab;
    this.#pointAt(slabLeftBytes);
  }

  /** Copies a key and a seq. */
  set(key: Key, seq: bigint): ItemPosition {
    if (key.length - KEY_BYTES > this.#tailBytesMax) this.#grow();
    const [{ bytes, view }, { rowOffset }] = [this.#memory, this.position];
    bytes.set(key, rowOffset);
    if (key.length > KEY_BYTES)
      bytes.copyWithin(rowOffset + HELD_TAIL, rowOffset + KEY_BYTES, rowOffset + key.length);
    view.setBigUint64(rowOffset + ROW_SEQ, seq, true);
    this.position.tailLength = key.length - KEY_BYTES;
    return this.position;
  }

  /** Copies the key at another position. */
  copy({ row, rowOffset, tails = EMPTY, tailOffset = 0, tailLength = 0 }: ItemPosition): void {
    const { position } = this;
    if (tailLength > this.#tailBytesMax) this.#grow();
    copyWords(row, rowOffset, position.row, position.rowOffset, KEY_BYTES);
    if (tailLength > 0)
      copyWords(tails, tailOffset, position.row, position.rowOffset + HELD_TAIL, tailLength);
    position.tailLength = tailLength;
  }

  #grow(): void {
    this.#tailBytesMax = KEY_BYTES_MAX - KEY_BYTES;
    this.#memory = memoryOf(HELD_TAIL + this.#tailBytesMax);
    this.#pointAt(0);
  }

  #pointAt(offset: number): void {
    const { position } = this;
    position.row = this.#memory.view;
    position.rowOffset = offset;
    position.tails = this.#memory.view;
    position.tailOffset = offset + HELD_TAIL;
  }
}

/** The seq at a position. */
export function seqAt(position: ItemPosition): bigint {
  return position.row.getBigUint64(position.rowOffset + ROW_SEQ, true);
}

/** The value at a position, a view; undefined for a tombstone. */
export function valueAt(position: ItemPosition): Uint8Array | undefined {
  const { values, valueOffset, valueLength } = position;
  if (valueLength < 0) return undefined;
  return new Uint8Array(values.buffer, values.byteOffset + valueOffset, valueLength);
}

/** The cursor itself if it has a fast path, else one around it. */
export function positioned(cursor: ItemCursor): PositionedCursor {
  const hasFastPath = cursor.position !== undefined && cursor.nextSync !== undefined;
  return hasFastPath ? (cursor as PositionedCursor) : new CopyingCursor(cursor);
}

/** The offset of a long key's tail in the memory of a {@link HeldKey}: after the key's head and the seq. */
const HELD_TAIL = ROW_SEQ + 8;

const EMPTY = new DataView(new ArrayBuffer(0));

/**
 * The size of the slices in which cursors keep their copies of keys. The slices share larger buffers, because one
 * buffer for each key would cost a short scan a tenth of its time.
 */
const PIECE_BYTES = 128;
const SLAB_BYTES = 64 * PIECE_BYTES;

interface Memory {
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

let slab = memoryOf(0);
let slabLeftBytes = 0;

function memoryOf(sizeBytes: number): Memory {
  const bytes = new Uint8Array(sizeBytes);
  return { bytes, view: new DataView(bytes.buffer) };
}

/** Gives any cursor a position by copying key and seq of each item. */
class CopyingCursor extends CursorAtPosition implements PositionedCursor {
  readonly #held: HeldKey = new HeldKey();
  readonly position: ItemPosition = this.#held.position;
  readonly #cursor: ItemCursor;

  constructor(cursor: ItemCursor) {
    super();
    this.#cursor = cursor;
  }

  async next(): Promise<boolean> {
    return this.#arrive(await this.#cursor.next());
  }

  nextSync(): boolean | undefined {
    const hasItem = this.#cursor.nextSync?.();
    return hasItem === undefined ? undefined : this.#arrive(hasItem);
  }

  #arrive(hasItem: boolean): boolean {
    if (!hasItem) return false;
    const { position } = this;
    const value = this.#cursor.value;
    this.#held.set(this.#cursor.key, this.#cursor.seq);
    position.valueLength = value === undefined ? -1 : value.length;
    if (value !== undefined) position.values = new DataView(value.buffer, value.byteOffset, value.length);
    return true;
  }
}
