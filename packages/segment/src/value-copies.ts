/*
 * Copies of short values, packed into shared buffers: a buffer for each would cost as much as finding the value.
 */
import { copyBytes } from "@holdfast/environment/stable";
import { valueAt } from "./item-cursor.ts";
import type { ItemPosition } from "./item-position.ts";

const BUFFER_BYTES = 8192;

const PACKED_BYTES_MAX = 512;

/** Makes copies that are never overwritten. */
export class ValueCopies {
  #buffer: Uint8Array = new Uint8Array(BUFFER_BYTES);
  #end = 0;

  /** A copy of the value at a position; undefined for a tombstone. */
  of(position: ItemPosition): Uint8Array | undefined {
    const value = valueAt(position);
    if (value === undefined || value.length > PACKED_BYTES_MAX) return value && copyBytes(value);
    if (this.#end + value.length > BUFFER_BYTES) {
      this.#buffer = new Uint8Array(BUFFER_BYTES);
      this.#end = 0;
    }
    const start = this.#end;
    this.#buffer.set(value, start);
    this.#end += value.length;
    return this.#buffer.subarray(start, this.#end);
  }
}
