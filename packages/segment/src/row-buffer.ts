/*
 * Copies of rows in one growing buffer, to be read once in the order in which they came.
 */
import { noPosition, valueAt } from "./item-cursor.ts";
import type { ItemPosition } from "./item-position.ts";
import { ROW_BYTES, ROW_SEQ, ROW_TAIL_LENGTH, ROW_VALUE_LENGTH } from "./format.ts";
import { copyWords } from "./key-probe.ts";

const FIRST_BYTES = 1024;

/** Rows, each followed by its tail and its value. */
export class RowBuffer {
  /** The row that {@link nextSync} went to. */
  readonly position: ItemPosition = noPosition();
  #bytes: Uint8Array = new Uint8Array(FIRST_BYTES);
  #view: DataView = new DataView(this.#bytes.buffer);
  #end = 0;
  #next = 0;

  /** Bytes of all rows: as many as they take in data blocks. */
  get sizeBytes(): number {
    return this.#end;
  }

  /** Copies a row and returns its bytes. */
  add(position: ItemPosition): number {
    const { row, rowOffset, tails, tailOffset = 0, tailLength = 0, valueLength } = position;
    const start = this.#end;
    this.#end += ROW_BYTES + tailLength + Math.max(0, valueLength);
    if (this.#end > this.#bytes.length) this.#grow();
    copyWords(row, rowOffset, this.#view, start, ROW_SEQ + 8);
    this.#view.setUint16(start + ROW_TAIL_LENGTH, tailLength, true);
    this.#view.setInt32(start + ROW_VALUE_LENGTH, valueLength, true);
    if (tails !== undefined) copyWords(tails, tailOffset, this.#view, start + ROW_BYTES, tailLength);
    const value = valueAt(position);
    if (value !== undefined) this.#bytes.set(value, start + ROW_BYTES + tailLength);
    return this.#end - start;
  }

  /** Goes to the next row; false if there is none. */
  nextSync(): boolean {
    const { position } = this;
    const view = this.#view;
    const start = this.#next;
    if (start === this.#end) return false;
    position.row = view;
    position.rowOffset = start;
    position.tails = view;
    position.tailOffset = start + ROW_BYTES;
    position.tailLength = view.getUint16(start + ROW_TAIL_LENGTH, true);
    position.values = view;
    position.valueOffset = position.tailOffset + position.tailLength;
    position.valueLength = view.getInt32(start + ROW_VALUE_LENGTH, true);
    this.#next = position.valueOffset + Math.max(0, position.valueLength);
    return true;
  }

  #grow(): void {
    const grown = new Uint8Array(Math.ceil(1.5 * this.#end));
    grown.set(this.#bytes);
    this.#bytes = grown;
    this.#view = new DataView(grown.buffer);
  }
}
