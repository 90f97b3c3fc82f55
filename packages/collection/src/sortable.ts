/*
 * Values as text whose UTF-8 bytes sort as the values do (docs/internals/formats/collections.md).
 *
 * No encoded value is the beginning of another one. So the values of several fields can simply be joined.
 */
import { Buffer } from "node:buffer";
import { types } from "node:util";
import { folded } from "./folding.ts";
import type { FieldOptions, IndexValue } from "./types.ts";

/** The values that {@link sortable} takes, for messages. */
export const INDEXABLE = "a string, a number, a bigint, a boolean or a valid Date";

/**
 * The characters to escape: the terminator U+0000 and its escape U+0001; and lone surrogates, which UTF-8 cannot encode,
 * with their escape U+D7FF.
 */
// oxlint-disable-next-line no-control-regex -- these two are the ones to escape
const ESCAPED = /[\u0000\u0001\u{D7FF}-\u{DFFF}]/gu;
// oxlint-disable-next-line no-control-regex -- the same, in a form that is several times as quick
const MAY_NEED_ESCAPES = /[\u0000\u0001\uD7FF-\uDFFF]/;

/** The encoding of null, which sorts below all types. */
const NULL = "a";

const TYPE_NAMES = { [NULL]: "null", b: "a boolean", d: "a Date", n: "a number", t: "text" };

/**
 * Only this many UTF-16 units of a text are encoded, so that a huge one costs nothing. They are too long for an entry even if folding
 * composes every four of them, and as a bound they sort as the whole text does.
 */
const TEXT_UNITS_MAX = 8192;

const MIRRORED_MAX = 4096;
const SIGN = 0x80;
const BITS = Buffer.alloc(8);

/** True for a value that an index can hold. */
function isIndexable(value: unknown): value is IndexValue {
  if (typeof value === "string" || typeof value === "bigint" || typeof value === "boolean") return true;
  return (typeof value === "number" || types.isDate(value)) && !Number.isNaN(Number(value));
}

/** Encodes a value. The first letter sorts the types: booleans, dates, numbers together with bigints, and text. */
export function sortable(value: IndexValue): string {
  if (typeof value === "string") return `${textBeginning(value)}\0`;
  if (typeof value === "boolean") return `b${Number(value)}`;
  if (typeof value === "object") return `d${double(value.getTime())}`;
  if (typeof value === "number") return `n${double(value)}=`;
  const nearest = Math.max(-Number.MAX_VALUE, Math.min(Number.MAX_VALUE, Number(value)));
  return `n${double(nearest)}${remainder(value - BigInt(nearest))}`;
}

/** Encodes a value for a field with these options; undefined if the field cannot hold it. */
export function encoded(value: unknown, options: FieldOptions | undefined): string | undefined {
  const own = typeof value === "string" ? compared(value, options?.ignoreCase) : value;
  if (options === undefined) return isIndexable(own) ? sortable(own) : undefined;
  const text = own === null && options.nulls === true ? NULL : isIndexable(own) ? sortable(own) : undefined;
  return options.descending === true && text !== undefined ? mirrored(text) : text;
}

/** The common prefix of the encodings of all strings that begin with `text`, in a field with these options. */
export function encodedBeginning(text: string, { ignoreCase, descending }: FieldOptions = {}): string {
  const beginning = textBeginning(compared(text, ignoreCase));
  return descending === true ? mirrored(beginning) : beginning;
}

/** The type of an encoded value, for messages. */
export function typeNameOf(text: string): string {
  const isOwn = (letter: string): boolean => text.startsWith(letter) || text.startsWith(mirrored(letter));
  return Object.entries(TYPE_NAMES).find(([letter]) => isOwn(letter))?.[1] ?? "text";
}

/**
 * Maps an encoded value to one that sorts in the opposite order, for a descending field. That works because no encoded
 * value is a prefix of another. ASCII keeps about its length.
 */
function mirrored(text: string): string {
  const codes: number[] = [];
  for (let at = 0; at < text.length; at += 1) {
    const code = text.codePointAt(at) ?? 0;
    const rest = 0x10_ffff - code;
    if (code < 0x80) codes.push(0x9f - code);
    else codes.push(rest >> 16, (rest >> 12) & 0x0f, (rest >> 6) & 0x3f, rest & 0x3f);
    if (code > 0xffff) at += 1;
  }
  // The result is truncated to `MIRRORED_MAX` characters. A longer one would not fit an index entry anyway, and so many
  // arguments would overflow the stack.
  return String.fromCharCode(...(codes.length > MIRRORED_MAX ? codes.slice(0, MIRRORED_MAX) : codes));
}

function compared(text: string, ignoreCase: boolean | undefined): string {
  const kept = text.length > TEXT_UNITS_MAX ? text.slice(0, TEXT_UNITS_MAX) : text;
  return ignoreCase === true ? folded(kept) : kept;
}

function textBeginning(text: string): string {
  if (!MAY_NEED_ESCAPES.test(text)) return `t${text}`;
  return `t${text.replaceAll(ESCAPED, (unit) => `${unit < " " ? "\u0001" : "\uD7FF"}${unit.charCodeAt(0).toString(16)}`)}`;
}

/**
 * Encodes a number as hexadecimal text that sorts as the numbers do. A positive double gets its sign bit set; a
 * negative one has all bits inverted, because its bits sort backwards.
 */
function double(value: number): string {
  BITS.writeDoubleBE(value === 0 ? 0 : value);
  if (value >= 0) BITS[0] = (BITS[0] ?? 0) | SIGN;
  else BITS.forEach((byte, at) => (BITS[at] = ~byte));
  return BITS.toString("hex");
}

/** The distance of a bigint from the nearest double: a sign, the number of digits, and the digits. */
function remainder(rest: bigint): string {
  if (rest === 0n) return "=";
  const { length } = (rest < 0n ? -rest : rest).toString(16);
  return `${rest < 0n ? "<" : ">"}${hex(BigInt(rest < 0n ? -length : length), 3)}${hex(rest, length)}`;
}

/** Formats a number as `digitsCount` hexadecimal digits. A negative one gives its two's complement. */
function hex(value: bigint, digitsCount: number): string {
  return BigInt.asUintN(4 * digitsCount, value)
    .toString(16)
    .padStart(digitsCount, "0");
}
