/*
 * Values as text whose UTF-8 bytes sort as the values do (docs/internals/formats/collections.md).
 *
 * No encoded value is the beginning of another one. So the values of several fields can simply be joined.
 */
import { Buffer } from "node:buffer";
import { types } from "node:util";
import type { IndexValue } from "./types.ts";

/** The values that {@link sortable} takes, for messages. */
export const INDEXABLE = "a string, a number, a bigint, a boolean or a valid Date";

/** The end mark and its escape; and surrogates, which UTF-8 lacks, with the character below them as their escape. */
// oxlint-disable-next-line no-control-regex -- these two are the ones to escape
const ESCAPED = /[\u0000\u0001\u{D7FF}-\u{DFFF}]/gu;
// oxlint-disable-next-line no-control-regex -- the same, in a form that is several times as quick
const MAY_NEED_ESCAPES = /[\u0000\u0001\uD7FF-\uDFFF]/;

const SIGN = 0x80;
const BITS = Buffer.alloc(8);

/** True for a value that has a place in the order. */
export function isIndexable(value: unknown): value is IndexValue {
  if (typeof value === "number" || types.isDate(value)) return !Number.isNaN(Number(value));
  return typeof value === "string" || typeof value === "bigint" || typeof value === "boolean";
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

/** The type of an encoded value, for messages. */
export function typeNameOf(encoded: string): string {
  return { b: "a boolean", d: "a Date", n: "a number" }[encoded.charAt(0)] ?? "text";
}

/** What the encodings of all strings that begin with `text` begin with. */
export function textBeginning(text: string): string {
  if (!MAY_NEED_ESCAPES.test(text)) return `t${text}`;
  return `t${text.replaceAll(ESCAPED, (unit) => `${unit < " " ? "\u0001" : "\uD7FF"}${unit.charCodeAt(0).toString(16)}`)}`;
}

/** The bits of positive doubles already sort as their values. Those of negative ones sort backwards. */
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

/** A negative number gives its two's complement. */
function hex(value: bigint, digitsCount: number): string {
  return BigInt.asUintN(4 * digitsCount, value)
    .toString(16)
    .padStart(digitsCount, "0");
}
