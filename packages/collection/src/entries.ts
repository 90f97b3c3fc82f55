/* The entries that a record has in an index. */
import { Buffer } from "node:buffer";
import { described } from "@holdfast/environment/internal";
import type { FieldPath } from "@holdfast/datasets/internal";
import { USER_KEY_BYTES_MAX } from "@holdfast/item-store/internal";
import { type Declared, isNotes } from "./declared.ts";
import type { Index } from "./definitions.ts";
import { arrayOn, elementsAt, isList, isOnPath, valueAt } from "./field-paths.ts";
import { ENTRIES, VALUES_END } from "./layout.ts";
import { noteEntriesOf } from "./left-out.ts";
import { encoded, INDEXABLE } from "./sortable.ts";
import type { FieldOptions, KeyedRecord } from "./types.ts";

/** A record as it is stored. */
export interface StoredRecord extends KeyedRecord {
  readonly expiresAtMs: number | undefined;
  /** For a record that is being written: the paths at which it had an instance with `toJSON`. */
  readonly converted?: readonly FieldPath[] | undefined;
}

/** Why a record cannot be indexed. */
export interface Misfit {
  readonly field: string;
  readonly reason: string;
}

/** Limit of the entries of one record in one index with `each`. A write of the record changes up to twice as many items. */
const ELEMENTS_MAX = 1000;

/** The keys of a record's entries; none if the record is not in the index. */
export function entriesOf(index: Index, { key, value }: KeyedRecord): string[] | Misfit {
  const isWanted = index.where === undefined || meetsConditions(index, value);
  if (isNotes(index)) return isWanted === true ? noteEntriesOf(index, key, value) : [];
  if (isWanted !== true) return isWanted === false ? [] : isWanted;
  let entries = [ENTRIES + index.id];
  for (let at = 0; at < index.fields.length; at += 1) {
    const field = index.fields[at] as string;
    const options = index.fieldOptions?.[at];
    if (options?.each === true) {
      const [[head], elements] = [entries, encodedElements(value, field, options)];
      if (!Array.isArray(elements)) return elements;
      entries = head === undefined ? [] : elements.map((element) => head + element);
      continue;
    }
    const part = valueAt(value, field) ?? null;
    const text = encoded(part, options);
    if (text === undefined && part !== null) return misfitOf(field, part);
    if (text === undefined) entries = [];
    else for (let own = 0; own < entries.length; own += 1) entries[own] += text;
  }
  for (let at = 0; at < entries.length; at += 1) {
    // `join` makes one flat string, which V8 sorts, hashes and encodes faster than the rope that `+` makes.
    const entry = (entries[at] = [entries[at], VALUES_END, index.unique ? "" : key].join(""));
    // The entry's key must fit the limit in UTF-8. Its bytes are counted only if it could be too long, at three bytes
    // for each UTF-16 unit.
    const excessBytes =
      3 * entry.length > USER_KEY_BYTES_MAX ? Buffer.byteLength(entry) - USER_KEY_BYTES_MAX : 0;
    if (excessBytes <= 0) continue;
    const reason = `${index.unique ? "" : "together with the key "}is at least ${excessBytes} bytes too long: index a hash or the beginning of a long text`;
    return { field: index.fields.join(", "), reason };
  }
  return entries;
}

/** The first field of an index whose value `toJSON` has made. The text of a decimal or of a local time does not sort as the instance does. */
export function convertedMisfitOf(
  index: Declared,
  { value, converted = [] }: StoredRecord,
): Misfit | undefined {
  if (converted.length === 0 || isNotes(index) || meetsConditions(index, value) !== true) return undefined;
  const field = index.fields.find((path, at) =>
    converted.some((steps) => isOnPath(steps, path, index.fieldOptions?.[at]?.each === true)),
  );
  const reason =
    "is an instance with toJSON, whose result need not sort as it does: convert it before the write, to a number, a bigint, a Date or a string";
  return field === undefined ? undefined : { field, reason };
}

/** True if the record, as it is now, has this entry. */
export function hasEntry(index: Index, record: KeyedRecord, entry: string): boolean {
  const entries = entriesOf(index, record);
  return Array.isArray(entries) && entries.includes(entry);
}

/** False if the option `where` leaves the record out. As in an index, a bigint equals its number. */
export function meetsConditions({ where = {} }: Declared, record: unknown): boolean | Misfit {
  let misfit: Misfit | undefined;
  for (const [path, wanted] of Object.entries(where)) {
    const value = valueAt(record, path) ?? null;
    const isArray =
      value === null
        ? path.includes(".") && arrayOn(record, path) !== undefined
        : wanted !== null && isList(value);
    if (isArray)
      misfit = { field: path, reason: "is an array or lies in one, but where compares a single value" };
    else if (value !== wanted && (typeof value !== "bigint" || encoded(value, {}) !== encoded(wanted, {})))
      return false;
  }
  return misfit ?? true;
}

/** The distinct encoded elements of a field with the option `each`. An empty array counts as a missing field. */
function encodedElements(record: unknown, field: string, options: FieldOptions): string[] | Misfit {
  const elements = elementsAt(record, field);
  const texts = new Set<string>();
  for (const element of elements.length === 0 ? [null] : elements) {
    const text = encoded(element ?? null, options);
    if (text !== undefined) texts.add(text);
    else if (element !== undefined && element !== null) return misfitOf(field, element, true);
    if (texts.size > ELEMENTS_MAX)
      return {
        field,
        reason: `has more than ${ELEMENTS_MAX} distinct elements: give them a collection of their own`,
      };
  }
  return [...texts];
}

function misfitOf(field: string, value: unknown, isElement: boolean = false): Misfit {
  const advice =
    Array.isArray(value) && !isElement ? ": to index its elements, declare { path, each: true }" : "";
  return {
    field,
    reason: `must ${isElement ? "have only elements that are" : "be"} ${INDEXABLE}, not ${described(value)}${advice}`,
  };
}
