/*
 * Reads the values of an entry from its bytes into cells. The usual ones need no string and no object. The others are left to the
 * decoder of `sortable.ts`.
 */
import { Buffer } from "node:buffer";
import { utf8 } from "@holdfast/environment";
import { textAt } from "@holdfast/values";
import { BOOLEAN, type Cell, DATE, NULL, NUMBER, TEXT } from "../cell.ts";
import { BIGINT, INCLUDED_END, NOT_HELD } from "../included.ts";
import { endOfValue, FRACTION, MIRROR, readSortable } from "../sortable.ts";

const [NULL_CODE, BOOLEAN_CODE, DATE_CODE, NUMBER_CODE, TEXT_CODE] = [NULL, BOOLEAN, DATE, NUMBER, TEXT].map(
  (type) => type.charCodeAt(0),
);
const [EXACT_CODE, FRACTION_CODE, TRUE_CODE, BIGINT_CODE, NOT_HELD_CODE] = [
  "=",
  FRACTION,
  "1",
  BIGINT,
  NOT_HELD,
].map((sign) => sign.charCodeAt(0));

/** The bytes of a type's letter and a double. */
const DOUBLE_BYTES = 17;

const BITS = new DataView(new ArrayBuffer(8));

/** The values of an entry's key, or of its included fields, one after another. */
export class EntryCells {
  #bytes: Uint8Array = new Uint8Array(0);
  #at = 0;
  #end = 0;

  begin(bytes: Uint8Array, start: number, end: number): void {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
  }

  /** Reads the next value of the key. Without a cell it only passes it. */
  field(cell: Cell | undefined, isDescending: boolean): void {
    const bytes = this.#bytes;
    const start = this.#at;
    // A character of a descending field is this number minus its byte.
    const base = isDescending ? MIRROR : 0;
    const type = Math.abs(base - (bytes[start] ?? 0));
    const next = Math.abs(base - (bytes[start + DOUBLE_BYTES] ?? 0));
    if (
      type === NUMBER_CODE
        ? next === EXACT_CODE
        : type === DATE_CODE && (next !== FRACTION_CODE || start + DOUBLE_BYTES === this.#end)
    ) {
      cell?.set(type === DATE_CODE ? DATE : NUMBER, doubleAt(bytes, start + 1, base));
      this.#at += type === DATE_CODE ? DOUBLE_BYTES : DOUBLE_BYTES + 1;
    } else if (type === NULL_CODE) {
      cell?.set(NULL, 0);
      this.#at += 1;
    } else if (type === BOOLEAN_CODE) {
      cell?.set(BOOLEAN, Math.abs(base - (bytes[start + 1] ?? 0)) === TRUE_CODE);
      this.#at += 2;
    } else if (type !== TEXT_CODE || isDescending || !this.#plainText(cell)) this.#any(cell);
  }

  /** Reads the next included value. False if only the record has it. */
  included(cell: Cell | undefined): boolean {
    const first = this.#bytes[this.#at];
    if (first === NOT_HELD_CODE || first === BIGINT_CODE) this.#at += 1;
    if (first === NOT_HELD_CODE) return cell === undefined;
    this.field(cell, false);
    if (cell !== undefined) cell.isBigint = first === BIGINT_CODE;
    return true;
  }

  /** False for a text that may have an escape. */
  #plainText(cell: Cell | undefined): boolean {
    const bytes = this.#bytes;
    let end = this.#at + 1;
    for (let byte = bytes[end] ?? 0; byte !== 0; byte = bytes[(end += 1)] ?? 0)
      if (byte === 1 || byte === 0xed) return false;
    cell?.set(TEXT, textAt(bytes, this.#at + 1, end));
    this.#at = end + 1;
    return true;
  }

  #any(cell: Cell | undefined): void {
    const bytes = this.#bytes.subarray(this.#at, this.#end);
    const rest = utf8.decode(
      bytes.includes(INCLUDED_END) ? bytes.subarray(0, bytes.indexOf(INCLUDED_END)) : bytes,
    );
    const text = rest.slice(0, endOfValue(rest, 0));
    if (cell !== undefined) readSortable(cell, text);
    this.#at += Buffer.byteLength(text);
  }
}

/** The inverse of the hexadecimal text of a double in `sortable.ts`. */
function doubleAt(bytes: Uint8Array, start: number, base: number): number {
  const high = wordAt(bytes, start, base);
  const low = wordAt(bytes, start + 8, base);
  BITS.setInt32(0, high < 0 ? high & 0x7f_ff_ff_ff : ~high);
  BITS.setInt32(4, high < 0 ? low : ~low);
  return BITS.getFloat64(0);
}

function wordAt(bytes: Uint8Array, start: number, base: number): number {
  let word = 0;
  for (let at = start; at < start + 8; at += 1) {
    const code = base === 0 ? (bytes[at] ?? 0) : base - (bytes[at] ?? 0);
    // The letters have the bit 64, and their low bits are the digit minus 9.
    word = (word << 4) | ((code & 15) + 9 * (code >> 6));
  }
  return word;
}
