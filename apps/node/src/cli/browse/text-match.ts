/* Finds a text in a record, and shows where it is. */
import { inspect } from "node:util";
import { elementsAt, folded } from "@holdfast/collection/internal";
import { type Content, markup } from "@holdfast/http/internal";
import { shortened } from "@holdfast/volume-node/light";
import { textOfTemporal } from "../output/inspected.ts";
import { shownText } from "./stored-text.ts";
import { IN_CELL, isIterable } from "./values.ts";

/** What a person looks for. */
export interface TextSearch {
  /** The text to find, case-folded. */
  readonly text: string;
  readonly path: string | undefined;
}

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

/** A match in a field is preferred to one in the key, which is shown anyway. */
export function matchOf(
  { key, value }: { readonly key: string; readonly value: unknown },
  { text, path }: TextSearch,
): Match | undefined {
  if (path === undefined) return matchIn(value, text) ?? matchIn(key, text);
  // The search is limited to one field. A name such as "a.b" may be a nested path or the literal name of one field, so
  // both are searched.
  return matchIn(
    { [path]: [elementsAt(value, path), Object.getOwnPropertyDescriptor(value, path)?.value] },
    text,
  );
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
      : shownText(shortened(names.join(".") || '""', IN_CELL.lengthMax));
  return markup`<span class="match"><small><bdi>${path}</bdi>:</small> <bdi>${before.length < start && "…"}${shownText(before)}<b>${shownText(found)}</b>${shownText(shortened(value.slice(end), CONTEXT_LENGTH))}</bdi></span>`;
}

/** Looks at values of any depth, but not at the names of fields, and not into bytes. */
function matchIn(value: unknown, text: string): Match | undefined {
  if (value === undefined || ArrayBuffer.isView(value)) return undefined;
  if (value instanceof Date) return matchIn(value.toJSON(), text);
  const temporal = textOfTemporal(value);
  if (temporal !== undefined) return matchIn(temporal, text);
  if (typeof value === "string") return folded(value).includes(text) ? { names: [], value } : undefined;
  if (typeof value !== "object" || value === null) return matchIn(inspect(value), text);
  const parts = isIterable(value)
    ? Array.from(value, (part) => [undefined, part] as const)
    : Object.entries(value);
  for (const [name, part] of parts) {
    const match = matchIn(part, text);
    if (match !== undefined) return name === undefined ? match : { ...match, names: [name, ...match.names] };
  }
  return undefined;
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
