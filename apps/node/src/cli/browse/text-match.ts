/* Finds a text in a record, and shows where it is. */
import { inspect, types } from "node:util";
import { folded } from "@holdfast/collection";
import { type Content, markup, shownName } from "@holdfast/http";
import { shortened } from "@holdfast/monitoring";
import { textOfTemporal } from "../output/inspected.ts";
import { shownText } from "./stored-text.ts";
import { IN_CELL, isIterable } from "./values.ts";

/** The first value of a record that contains the text. */
export interface Match {
  /**
   * The field names that lead to the matching value, without array positions. Empty if the match is in the record's
   * key.
   */
  readonly names: readonly string[];
  readonly value: string;
}

/** The characters that are shown on each side of the found text. */
const CONTEXT_LENGTH = 20;

/** A long value is searched in pieces, so that it is not folded many times. */
const PIECE_LENGTH = 1024;

/**
 * The values at a path. A name is that of a field, a key of a map or a position in an array, and may itself have dots. An array, a set or
 * a map that has no such name passes the path on to its elements.
 */
export function valuesAt(value: unknown, path: string): unknown[] {
  const parts = partsOf(value);
  const named = parts.filter(([name]) => name !== undefined && `${path}.`.startsWith(`${name}.`));
  if (named.length === 0) return isIterable(value) ? parts.flatMap(([, part]) => valuesAt(part, path)) : [];
  return named.flatMap(([name = "", part]) =>
    name === path ? [part] : valuesAt(part, path.slice(name.length + 1)),
  );
}

/** Looks at values of any depth and at the keys of maps, but not at the names of fields, and not into bytes. */
export function matchOf(value: unknown, text: string): Match | undefined {
  const own = textOf(value);
  if (own !== undefined) return folded(own).includes(text) ? { names: [], value: own } : undefined;
  for (const [name, part] of partsOf(value)) {
    const match = matchOf(part, text);
    if (match === undefined) continue;
    return name === undefined || Array.isArray(value) ? match : { ...match, names: [name, ...match.names] };
  }
  return types.isMap(value) ? matchOf([...value.keys()], text) : undefined;
}

/** True if the value has bytes at any depth. */
export function hasBytes(value: unknown): boolean {
  return isBytes(value) ? value.byteLength > 0 : partsOf(value).some(([, part]) => hasBytes(part));
}

/**
 * The HTML for a match of a text search: the path of the field, and the found text with some characters on each side.
 */
export function shownMatch({ names, value }: Match, text: string): Content {
  const [start, end] = rangeOf(value, text);
  const before = value.slice(Math.max(0, start - CONTEXT_LENGTH), start).replace(/^\p{Cs}/u, "");
  const found = shortened(value.slice(start, end), IN_CELL.lengthMax);
  const path =
    names.length === 0
      ? markup`<em>key</em>`
      : shownName(shortened(names.join(".") || '""', IN_CELL.lengthMax));
  return markup`<span class="match"><small>${path}:</small> <bdi>${before.length < start && "…"}${shownText(before)}<b>${shownText(found)}</b>${shownText(shortened(value.slice(end), CONTEXT_LENGTH))}</bdi></span>`;
}

/** The text of a value that has no parts. */
function textOf(value: unknown): string | undefined {
  if (value === undefined || typeof value === "string") return value;
  if (types.isDate(value)) return value.toJSON() ?? inspect(value);
  return typeof value !== "object" || value === null || types.isRegExp(value)
    ? inspect(value)
    : textOfTemporal(value);
}

/** The fields or elements of a value, each with the name by which a path reaches it. */
function partsOf(value: unknown): (readonly [name: string | undefined, part: unknown])[] {
  if (typeof value !== "object" || value === null || isBytes(value)) return [];
  if (types.isMap(value)) return Array.from(value, ([key, part]) => [textOf(key), part]);
  return types.isSet(value) ? Array.from(value, (part) => [undefined, part]) : Object.entries(value);
}

function isBytes(value: unknown): value is ArrayBufferView | ArrayBufferLike {
  return ArrayBuffer.isView(value) || types.isAnyArrayBuffer(value);
}

/**
 * The start and end in `value` of a match of the case-folded `text`. They are found by bisection, because folding
 * changes lengths, as from "ß" to "ss", so positions in the folded value do not apply to the original.
 */
function rangeOf(value: string, text: string): readonly [start: number, end: number] {
  const has = (start: number, end: number): boolean => folded(value.slice(start, end)).includes(text);
  // The long value is searched in pieces, which overlap by the greatest length of a match. Each character of the
  // case-folded search text comes from at most four code points of the value, of two UTF-16 units each.
  const length = PIECE_LENGTH + 8 * text.length;
  let first = 0;
  while (first + length < value.length && !has(first, first + length)) first += PIECE_LENGTH;
  const end = lastWhere((at) => has(first, at), { yes: first + length, no: first });
  return [lastWhere((at) => has(at, end), { yes: first, no: end }), end];
}

/**
 * Binary search between `yes`, where `holds` is true, and `no`, where it is false. Returns the position nearest to `no`
 * at which it is true.
 */
function lastWhere(
  holds: (at: number) => boolean,
  { yes, no }: { readonly yes: number; readonly no: number },
): number {
  const middle = Math.floor((yes + no) / 2);
  if (middle === yes || middle === no) return yes;
  return lastWhere(holds, holds(middle) ? { yes: middle, no } : { yes, no: middle });
}
