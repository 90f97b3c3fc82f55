/*
 * The value of an entry: the fields that its index includes, and the key of its record (docs/internals/formats/collections.md).
 *
 * An included value has the text that it would have in the key. It never refuses a write: what has no short text is left to the record.
 */
import { Buffer } from "node:buffer";
import { utf8 } from "@holdfast/environment";
import type { Bytes } from "@holdfast/item-store/internal";
import { Cell } from "./cell.ts";
import { cellAt } from "./field-paths.ts";
import { sortableOf } from "./sortable.ts";

/** Stands for a value that only the record has. */
export const NOT_HELD = "?";

/** Precedes a bigint, which an index takes for its number. */
export const BIGINT = "#";

/** Parts the included values from the key. UTF-8 never has this byte. */
export const INCLUDED_END = 0xff;

/** A longer text would make entries as slow as records. */
const TEXT_LENGTH_MAX = 200;

const cell = new Cell();

/** The included values of a record; undefined if the index has none. */
export function includedOf(
  { include }: { readonly include?: readonly string[] },
  record: unknown,
): string | undefined {
  if (include === undefined) return undefined;
  let included = "";
  for (const path of include) {
    const { value, isBigint } = cellAt(cell, record, path);
    const text = typeof value === "string" && value.length > TEXT_LENGTH_MAX ? undefined : sortableOf(cell);
    included +=
      text === undefined || text.length > 2 * TEXT_LENGTH_MAX
        ? NOT_HELD
        : isBigint === true
          ? BIGINT + text
          : text;
  }
  return included;
}

/** What is stored under the key of an entry. */
export function entryValueOf(key: string, included: string | undefined): Bytes {
  if (included === undefined) return key;
  const bytes = Buffer.from(`${included}\0${key}`);
  bytes[bytes.length - Buffer.byteLength(key) - 1] = INCLUDED_END;
  return bytes;
}

/** The key of the record that an entry's value names. */
export function ownerOf(value: Uint8Array): string {
  const end = value.lastIndexOf(INCLUDED_END);
  return utf8.decode(end < 0 ? value : value.subarray(end + 1));
}

/** The inverse of {@link entryValueOf} for the included values. */
export function includedIn(value: Uint8Array): string | undefined {
  const end = value.lastIndexOf(INCLUDED_END);
  return end < 0 ? undefined : utf8.decode(value.subarray(0, end));
}
