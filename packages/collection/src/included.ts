/*
 * The value of an entry: the fields that its index includes, and the key of its record (docs/internals/formats/collections.md).
 *
 * The usual values are binary, so a query reads them where they lie. An included value never refuses a write: what has no short form is left
 * to the record.
 */
import { Buffer } from "node:buffer";
import { utf8 } from "@holdfast/environment";
import type { Bytes, Row } from "@holdfast/item-store/internal";
import { nameAt, textAt } from "@holdfast/values";
import { Cell, DATE, NULL, NUMBER, TEXT } from "./cell.ts";
import { cellAt } from "./field-paths.ts";
import { readSortable, sortableOf } from "./sortable.ts";

/** Begins a value with included fields, before the two bytes of their length. UTF-8 never has this byte. */
const MARK = 0xff;
const HEADER_BYTES = 3;

/** The first byte of each included value. From `text` on, a length of one byte and so many bytes follow. */
const Tag = { notHeld: 0, null: 1, int32: 2, float64: 3, date: 4, text: 5, sortable: 6, bigint: 7 } as const;

/** A longer text would make entries as slow as records. */
const TEXT_BYTES_MAX = 255;

/** Shorter texts are often the same in many entries, so their strings are used again. */
const SHARED_BYTES_MAX = 24;

const cell = new Cell();
const scratch = Buffer.alloc(2 + TEXT_BYTES_MAX);

/** The included values of a record, with one character for each byte. Undefined if the index has none. */
export function includedOf(
  { include }: { readonly include?: readonly string[] },
  record: unknown,
): string | undefined {
  if (include === undefined) return undefined;
  let included = "";
  for (const path of include) included += scratch.toString("latin1", 0, write(cellAt(cell, record, path)));
  return included;
}

/** What is stored under the key of an entry. */
export function entryValueOf(key: string, included: string | undefined): Bytes {
  if (included === undefined) return key;
  const bytes = Buffer.allocUnsafe(HEADER_BYTES + included.length + Buffer.byteLength(key));
  bytes[0] = MARK;
  bytes.write(key, HEADER_BYTES + bytes.write(included, bytes.writeUInt16BE(included.length, 1), "latin1"));
  return bytes;
}

/** The key of the record that an entry's value names. The value may be a part of `bytes`. */
export function ownerOf(bytes: Uint8Array, start: number = 0, end: number = bytes.length): string {
  return textAt(bytes, endOfIncluded(bytes, start), end);
}

/** The inverse of {@link entryValueOf} for the included values. */
export function includedIn(value: Uint8Array): string | undefined {
  return value[0] === MARK
    ? Buffer.from(value.subarray(HEADER_BYTES, endOfIncluded(value, 0))).toString("latin1")
    : undefined;
}

/**
 * Fills cells with the first included values of an entry. False if only the record has one of them.
 *
 * @param slots - For each value, the place of its cell, or -1 to pass it.
 */
export function readIncluded(
  { values: bytes, valuesView: view, valueStart: start }: Row,
  slots: Int32Array,
  cells: readonly Cell[],
): boolean {
  let at = start + HEADER_BYTES;
  for (let count = 0; count < slots.length; count += 1) {
    const slot = slots[count] as number;
    const own = slot < 0 ? undefined : cells[slot];
    const tag = bytes[at++] ?? Tag.notHeld;
    if (tag === Tag.int32) {
      own?.set(NUMBER, view.getInt32(at), false);
      at += 4;
    } else if (tag >= Tag.text) {
      const end = at + 1 + (bytes[at] ?? 0);
      if (tag === Tag.text)
        own?.set(TEXT, (end - at > SHARED_BYTES_MAX ? textAt : nameAt)(bytes, at + 1, end));
      else if (own !== undefined)
        readSortable(own, utf8.decode(bytes.subarray(at + 1, end))).isBigint = tag === Tag.bigint;
      at = end;
    } else if (tag >= Tag.float64) {
      own?.set(tag === Tag.date ? DATE : NUMBER, view.getFloat64(at), false);
      at += 8;
    } else if (tag === Tag.null) own?.set(NULL, 0);
    else if (own !== undefined) return false;
  }
  return true;
}

function endOfIncluded(bytes: Uint8Array, start: number): number {
  return bytes[start] === MARK
    ? start + HEADER_BYTES + 0x1_00 * (bytes[start + 1] ?? 0) + (bytes[start + 2] ?? 0)
    : start;
}

/** Writes one value into {@link scratch}, and returns its length. */
function write(own: Cell): number {
  const { type, value, isBigint } = own;
  if (type === NULL) return scratch.writeUInt8(Tag.null);
  if (
    typeof value === "number" &&
    (type === NUMBER ? isBigint !== true : type === DATE && own.nanoseconds === 0)
  ) {
    const isInt32 = type === NUMBER && (value | 0) === value;
    scratch[0] = isInt32 ? Tag.int32 : type === DATE ? Tag.date : Tag.float64;
    return isInt32 ? scratch.writeInt32BE(value, 1) : scratch.writeDoubleBE(value, 1);
  }
  const isLong = typeof value === "string" && value.length > TEXT_BYTES_MAX;
  const isText = !isLong && type === TEXT && String(value).isWellFormed();
  const text = isText ? String(value) : isLong ? undefined : sortableOf(own);
  if (text === undefined || Buffer.byteLength(text) > TEXT_BYTES_MAX) return scratch.writeUInt8(Tag.notHeld);
  scratch[0] = isText ? Tag.text : isBigint === true ? Tag.bigint : Tag.sortable;
  return 2 + (scratch[1] = scratch.write(text, 2));
}
