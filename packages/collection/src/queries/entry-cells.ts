/*
 * Reads the values of an entry's key from its bytes into cells. The usual ones need no string and no object. The others are left to the
 * decoder of `sortable.ts`.
 */
import { Buffer } from "node:buffer";
import { utf8 } from "@holdfast/environment";
import type { Row } from "@holdfast/item-store/internal";
import { textAt } from "@holdfast/values";
import { type Cell, DATE, NUMBER, TEXT } from "../cell.ts";
import { endOfValue, FRACTION, MIRROR, readSortable } from "../sortable.ts";

const [DATE_CODE, NUMBER_CODE, TEXT_CODE, EXACT_CODE, FRACTION_CODE] = [
  DATE,
  NUMBER,
  TEXT,
  "=",
  FRACTION,
].map((sign) => sign.charCodeAt(0));

/** The bytes of a type's letter and a double. */
const DOUBLE_BYTES = 17;

const BITS = new DataView(new ArrayBuffer(8));

/** Reads the value that begins at `start` in a loaded key, and returns where it ends. Without a cell it only passes it. */
export function readField(row: Row, start: number, cell: Cell | undefined, isDescending: boolean): number {
  const { key } = row;
  // A character of a descending field is this number minus its byte.
  const base = isDescending ? MIRROR : 0;
  const type = Math.abs(base - (key[start] ?? 0));
  const next = Math.abs(base - (key[start + DOUBLE_BYTES] ?? 0));
  if (type === NUMBER_CODE ? next === EXACT_CODE : type === DATE_CODE && next !== FRACTION_CODE) {
    cell?.set(type === DATE_CODE ? DATE : NUMBER, doubleAt(row.keyView, start + 1, isDescending));
    return start + (type === DATE_CODE ? DOUBLE_BYTES : DOUBLE_BYTES + 1);
  }
  const end = type === TEXT_CODE && !isDescending ? endOfPlainText(key, start) : undefined;
  if (end !== undefined) {
    cell?.set(TEXT, textAt(key, start + 1, end));
    return end + 1;
  }
  const rest = utf8.decode(key.subarray(start, row.loadKey()));
  const text = rest.slice(0, endOfValue(rest, 0));
  if (cell !== undefined) readSortable(cell, text);
  return start + Buffer.byteLength(text);
}

/** Undefined for a text that may have an escape. */
function endOfPlainText(key: Uint8Array, start: number): number | undefined {
  let end = start;
  for (let byte = key[end] ?? 0; byte !== 0; byte = key[(end += 1)] ?? 0)
    if (byte === 1 || byte === 0xed) return undefined;
  return end;
}

/** The inverse of the hexadecimal text of a double in `sortable.ts`. */
function doubleAt(view: DataView, start: number, isDescending: boolean): number {
  const high = (digitsAt(view, start, isDescending) << 16) | digitsAt(view, start + 4, isDescending);
  const low = (digitsAt(view, start + 8, isDescending) << 16) | digitsAt(view, start + 12, isDescending);
  BITS.setInt32(0, high < 0 ? high & 0x7f_ff_ff_ff : ~high);
  BITS.setInt32(4, high < 0 ? low : ~low);
  return BITS.getFloat64(0);
}

/** The value of four hexadecimal digits, which are decoded together. */
function digitsAt(view: DataView, start: number, isDescending: boolean): number {
  const codes = isDescending ? (0x1_01_01_01 * MIRROR - view.getInt32(start)) | 0 : view.getInt32(start);
  // The letters have the bit 64, and their low bits are the digit minus 9.
  const digits = (codes & 0x0f_0f_0f_0f) + 9 * ((codes >> 6) & 0x1_01_01_01);
  const pairs = (digits | (digits >> 4)) & 0xff_00_ff;
  return (pairs | (pairs >> 8)) & 0xff_ff;
}
