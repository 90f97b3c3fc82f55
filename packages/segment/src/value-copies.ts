/*
 * Copies of short values, packed into shared buffers: a buffer for each would cost as much as finding the value.
 */
import { copyBytes } from "@holdfast/environment/stable";
import { valueAt } from "./cursor.ts";
import type { ItemPosition } from "./item-position.ts";
import { copyWords } from "./key-probe.ts";

const BUFFER_BYTES = 8192;

const PACKED_BYTES_MAX = 512;

/** Makes copies that are never overwritten. */
export class ValueCopies {
  #buffer: ArrayBuffer = new ArrayBuffer(BUFFER_BYTES);
  #view: DataView = new DataView(this.#buffer);
  #end = 0;

  /** A copy of the value at a position; undefined for a tombstone. */
  of(position: ItemPosition): Uint8Array | undefined {
    const { values, valueOffset, valueLength } = position;
    if (valueLength < 0 || valueLength > PACKED_BYTES_MAX) {
      const value = valueAt(position);
      return value && copyBytes(value);
    }
    if (this.#end + valueLength > BUFFER_BYTES) {
      this.#buffer = new ArrayBuffer(BUFFER_BYTES);
      this.#view = new DataView(this.#buffer);
      this.#end = 0;
    }
    const start = this.#end;
    this.#end += valueLength;
    copyWords(values, valueOffset, this.#view, start, valueLength);
    return new Uint8Array(this.#buffer, start, valueLength);
  }
}
