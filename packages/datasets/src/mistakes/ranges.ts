/* Finds ranges that cannot be meant. Bounds often come from cursors and optional filters, so an empty or open range alone is no mistake. */
import { described, isBytes, utf8 } from "@holdfast/environment/internal";
import { compareBytes, equalBytes } from "@holdfast/wire-format/internal";
import type { Bytes } from "@holdfast/item-store/internal";
import type { Mistake } from "./mistake.ts";

const BOUNDS = ["from", "to", "after", "before"] as const;
const KEYS = ["prefix", "from", "to", "after", "before"] as const;

/** A range as a caller has given it. Its keys are text or bytes, but it need not be validated yet. */
export type GivenRange = { readonly [Name in (typeof KEYS)[number] | "limit" | "reverse"]?: unknown };

/** The usual ways to write "above all keys". */
const HIGHEST = /^[~\u00FF\uFFFF\u{10FFFF}]+$/u;

/** What a template makes of a missing value, or of a promise that was not awaited. */
const WORDS = String.raw`(?:undefined|null|NaN|Invalid Date)`;

/** Such a word must begin or end a part of the key, because a random id may have its letters anywhere. */
const MISSING = new RegExp(
  String.raw`(?<![a-z])${WORDS}(?![A-Za-z\d])|(?<![A-Za-z\d])${WORDS}(?![a-z])|\[object (?:Object|Promise)\]`,
  "g",
);

/** The mistake in a range. @param mark - Stands before the name of an option in the message: "--" for a command. */
export function mistakeInRange(
  range: GivenRange,
  use: "read" | "delete",
  mark: string = "",
): Mistake | undefined {
  const text =
    (use === "delete" ? missingBound(range, mark) : undefined) ??
    outsidePrefix(range, mark) ??
    swapped(range, { lower: "from", upper: "to", mark }) ??
    swapped(range, { lower: "from", upper: "before", mark }) ??
    swapped(range, { lower: "after", upper: "to", mark }) ??
    swapped(range, { lower: "after", upper: "before", mark });
  return text === undefined ? undefined : { code: "mistake.range", text };
}

/** The text of the mistake if a bound of a deletion has a missing value. One within the prefix cannot widen the deletion. */
export function missingValueIn(name: string, bound: unknown, prefix?: unknown): string | undefined {
  if (!isKey(bound)) return undefined;
  const fixedLength = isKey(prefix) && startsWith(bound, prefix) ? textOf(prefix).length : 0;
  return textOf(bound)
    .matchAll(MISSING)
    .some(({ 0: word, index }) => index + word.length > fixedLength)
    ? `has ${name}: ${shown(bound)}, which was made from a missing value: check that value first, or if such a key is meant, scan the range and delete its keys`
    : undefined;
}

function missingBound(range: GivenRange, mark: string): string | undefined {
  // The store refuses a deletion without any bound.
  if (KEYS.every((name) => range[name] === undefined)) return undefined;
  for (const name of [...KEYS, "limit"] as const) {
    const bound = range[name];
    const isFirstPage = name === "after" && range.to !== undefined;
    if (bound === undefined && Object.hasOwn(range, name) && !isFirstPage)
      return `has ${name}: undefined, which does not limit the deletion: pass a value, or leave the field out`;
    const text = name === "prefix" ? undefined : missingValueIn(mark + name, bound, range.prefix);
    if (text !== undefined) return text;
  }
  return undefined;
}

function outsidePrefix(range: GivenRange, mark: string): string | undefined {
  const { prefix } = range;
  if (!isKey(prefix)) return undefined;
  for (const name of BOUNDS) {
    const bound = range[name];
    if (!isKey(bound) || bound.length === 0 || startsWith(bound, prefix)) continue;
    if (name === "from" || name === "after" ? startsWith(prefix, bound) : isAboveAll(bound, prefix)) continue;
    return `has ${mark}${name}: ${shown(bound)} outside its prefix, which selects all of the prefix or nothing: a bound is a whole key, such as ${described(textOf(prefix) + textOf(bound))}`;
  }
  return undefined;
}

/** True for the first key after those with the prefix, and for a key that is meant to be higher than any. */
function isAboveAll(bound: Bytes, prefix: Bytes): boolean {
  if (HIGHEST.test(textOf(bound))) return true;
  if (typeof prefix === "string" && typeof bound === "string")
    return bound === prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
  const bytes = encodeKey(prefix);
  const last = bytes.findLastIndex((byte) => byte !== 0xff);
  return equalBytes(
    encodeKey(bound),
    bytes.subarray(0, last + 1).map((byte, at) => byte + Number(at === last)),
  );
}

function swapped(
  range: GivenRange,
  {
    lower,
    upper,
    mark,
  }: { readonly lower: "from" | "after"; readonly upper: "to" | "before"; readonly mark: string },
): string | undefined {
  const { [lower]: low, [upper]: high } = range;
  if (!isKey(low) || !isKey(high)) return undefined;
  // A reader that has caught up asks for an empty range, such as from "log/08" to "log/07".
  if ((range.reverse !== true && low.length >= high.length) || !isBelow(high, low)) return undefined;
  const empty = `selects nothing, because ${mark}${lower}: ${shown(low)} sorts above ${mark}${upper}: ${shown(high)}`;
  if (isBelow(textOf(high), textOf(low)) && isBelow(padded(low), padded(high)))
    return `${empty}: keys sort as text, so pad their numbers with zeros`;
  return range.reverse === true
    ? `${empty}: swap them, since ${mark}${lower} is the low end also with ${mark}reverse`
    : undefined;
}

function padded(key: Bytes): string {
  return textOf(key).replaceAll(/\d+/g, (digits) => digits.padStart(20, "0"));
}

function isKey(given: unknown): given is Bytes {
  return typeof given === "string" || isBytes(given);
}

function startsWith(key: Bytes, prefix: Bytes): boolean {
  if (typeof key === "string" && typeof prefix === "string") return key.startsWith(prefix);
  const start = encodeKey(prefix);
  return equalBytes(encodeKey(key).subarray(0, start.length), start);
}

function isBelow(one: Bytes, other: Bytes): boolean {
  return compareBytes(encodeKey(one), encodeKey(other)) < 0;
}

function encodeKey(key: Bytes): Uint8Array {
  return typeof key === "string" ? utf8.encode(key) : key;
}

/** Bytes that are no UTF-8 become one character each. */
function textOf(key: Bytes): string {
  if (typeof key === "string") return key;
  try {
    return utf8.decode(key);
  } catch {
    return Array.from(key, (byte) => String.fromCharCode(byte)).join("");
  }
}

function shown(key: Bytes): string {
  return described(textOf(key));
}
