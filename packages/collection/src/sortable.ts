/*
 * Values as text whose UTF-8 bytes sort as the values do (docs/internals/formats/collections.md).
 *
 * No encoded value is the beginning of another one. So the values of several fields can simply be joined.
 */
import { Buffer } from "node:buffer";
import { BOOLEAN, Cell, DATE, NULL, NUMBER, TEXT, UNORDERED } from "./cell.ts";
import { folded } from "./folding.ts";
import type { FieldOptions } from "./types.ts";

/** The values that {@link sortable} takes, for messages. */
export const INDEXABLE = "a string, a number, a bigint, a boolean, a valid Date, or a Temporal date or time";

/**
 * The characters to escape: the terminator U+0000 and its escape U+0001; and lone surrogates, which UTF-8 cannot encode,
 * with their escape U+D7FF.
 */
// oxlint-disable-next-line no-control-regex -- these two are the ones to escape
const ESCAPED = /[\u0000\u0001\u{D7FF}-\u{DFFF}]/gu;
// oxlint-disable-next-line no-control-regex -- the same, in a form that is several times as quick
const MAY_NEED_ESCAPES = /[\u0000\u0001\uD7FF-\uDFFF]/;
// oxlint-disable-next-line no-control-regex -- what stands for one of them
const ESCAPE = /\u0001.|\uD7FF.{4}/g;

/** The letter of a type and a double have this length. */
const DOUBLE_END = 17;

/** The length of each type whose values have only one, or else that of the part which all its values have. */
const LENGTHS: Readonly<Record<string, number>> = { a: 1, b: 2, d: 17, e: 11, f: 26, g: 16, h: 11, n: 18 };

/** The nanoseconds of an instant follow this sign. Neither it nor its mirror image begins a value. */
export const FRACTION = ".";
const FRACTION_DIGITS = 5;

/** The mirror image of an ASCII character has this code minus its own. */
export const MIRROR = 0x9f;

/**
 * Only this many UTF-16 units of a text are encoded, so that a huge one costs nothing. They are too long for an entry even if folding
 * composes every four of them, and as a bound they sort as the whole text does.
 */
const TEXT_UNITS_MAX = 8192;

const MIRRORED_MAX = 4096;
const SIGN = 0x80;
const BITS = Buffer.alloc(8);

const given = new Cell();

/**
 * Encodes a value; undefined for null, and if no index can hold it. The first letter sorts the types: booleans, dates together with
 * instants, plain dates and times, numbers together with bigints, and text.
 */
export function sortable(value: unknown): string | undefined {
  if (typeof value === "string") return `${textBeginning(value)}\0`;
  return given.read(value).type === NULL ? undefined : sortableOf(given);
}

/** Encodes a cell; undefined if no index can hold it. Null sorts below all types. */
export function sortableOf({ type, value, nanoseconds }: Cell): string | undefined {
  if (type === NULL || type === UNORDERED) return type === NULL ? NULL : undefined;
  if (typeof value === "string") return type === TEXT ? `${textBeginning(value)}\0` : type + value;
  if (typeof value === "boolean") return BOOLEAN + Number(value);
  if (typeof value === "bigint") {
    const nearest = Math.max(-Number.MAX_VALUE, Math.min(Number.MAX_VALUE, Number(value)));
    return `${NUMBER}${double(nearest)}${remainder(value - BigInt(nearest))}`;
  }
  if (type === NUMBER) return `${NUMBER}${double(value)}=`;
  if (nanoseconds === 0) return DATE + double(value);
  // The half puts it between two dates. Beyond the year 140,000 a double has no halves.
  if (Number.isInteger(value + 0.5)) return undefined;
  return `${DATE}${double(value + 0.5)}${FRACTION}${nanoseconds.toString(16).padStart(FRACTION_DIGITS, "0")}`;
}

/** The inverse of {@link sortableOf}, also for a value of a descending field. */
export function readSortable(cell: Cell, stored: string): Cell {
  const text = stored < NULL ? restored(stored) : stored;
  const [type, rest] = [text.charAt(0), text.slice(DOUBLE_END + 1)];
  if (type === TEXT) return cell.set(TEXT, text.slice(1, -1).replaceAll(ESCAPE, unescaped));
  if (type === NULL || type === BOOLEAN) return cell.set(type, type === BOOLEAN ? text.endsWith("1") : 0);
  if (type !== DATE && type !== NUMBER) return cell.set(type, text.slice(1));
  BITS.write(text.slice(1, DOUBLE_END), "hex");
  if (((BITS[0] ?? 0) & SIGN) === 0) BITS.forEach((byte, at) => (BITS[at] = ~byte));
  else BITS[0] = (BITS[0] ?? 0) ^ SIGN;
  const nearest = BITS.readDoubleBE();
  if (rest === "") return cell.set(type, nearest);
  if (type === DATE)
    return Object.assign(cell.set(DATE, nearest - 0.5), { nanoseconds: Number.parseInt(rest, 16) });
  const digits = rest.slice(3);
  const borrowed = text[DOUBLE_END] === "<" ? 16n ** BigInt(digits.length) : 0n;
  return cell.set(NUMBER, BigInt(nearest) + BigInt(`0x${digits}`) - borrowed, true);
}

/** Encodes a value for a field with these options; undefined if the field cannot hold it. */
export function encoded(value: unknown, options: FieldOptions | undefined): string | undefined {
  const own = typeof value === "string" ? compared(value, options?.ignoreCase) : value;
  const text = own === null && options?.nulls === true ? NULL : sortable(own);
  return options?.descending === true && text !== undefined ? mirrored(text) : text;
}

/** The common prefix of the encodings of all strings that begin with `text`, in a field with these options. */
export function encodedBeginning(text: string, { ignoreCase, descending }: FieldOptions = {}): string {
  const beginning = textBeginning(compared(text, ignoreCase));
  return descending === true ? mirrored(beginning) : beginning;
}

/** The letter of the type of the value that begins at this place of an entry. */
export function typeAt(entry: string, start: number): string {
  const letter = entry.charAt(start);
  return letter < NULL ? String.fromCharCode(MIRROR - entry.charCodeAt(start)) : letter;
}

/** Where the value ends that begins at this place of an entry. */
export function endOfValue(entry: string, start: number): number {
  const type = typeAt(entry, start);
  const stored = (text: string): string => (type === entry.charAt(start) ? text : mirrored(text));
  if (type === TEXT) return entry.indexOf(stored("\0"), start) + 1;
  const end = start + (LENGTHS[type] ?? 1);
  if (type === "d" && entry.startsWith(stored(FRACTION), end)) return end + 1 + FRACTION_DIGITS;
  if (type !== "n" || entry.startsWith(stored("="), end - 1)) return end;
  return end + 3 + Math.abs(Number(BigInt.asIntN(12, BigInt(`0x${unmirrored(entry, start, end, 3)}`))));
}

/** Some ASCII characters of the value that begins at `start`, as they are in an ascending field. */
function unmirrored(entry: string, start: number, from: number, length: number): string {
  const part = entry.slice(from, from + length);
  return entry.charAt(start) < NULL ? mirrored(part) : part;
}

/**
 * Maps an encoded value to one that sorts in the opposite order, for a descending field. That works because no encoded
 * value is a prefix of another. ASCII keeps about its length.
 */
export function mirrored(text: string): string {
  const codes: number[] = [];
  for (let at = 0; at < text.length; at += 1) {
    const code = text.codePointAt(at) ?? 0;
    const rest = 0x10_ffff - code;
    if (code < 0x80) codes.push(MIRROR - code);
    else codes.push(rest >> 16, (rest >> 12) & 0x0f, (rest >> 6) & 0x3f, rest & 0x3f);
    if (code > 0xffff) at += 1;
  }
  // The result is truncated to `MIRRORED_MAX` characters. A longer one would not fit an index entry anyway, and so many
  // arguments would overflow the stack.
  return String.fromCharCode(...(codes.length > MIRRORED_MAX ? codes.slice(0, MIRRORED_MAX) : codes));
}

/** The inverse of {@link mirrored}. */
function restored(text: string): string {
  let own = "";
  for (let at = 0; at < text.length; at += 1) {
    const next = (): number => text.charCodeAt((at += 1));
    const code = text.charCodeAt(at);
    own += String.fromCodePoint(
      code > 0x10 ? MIRROR - code : 0x10_ffff - ((code << 16) | (next() << 12) | (next() << 6) | next()),
    );
  }
  return own;
}

function unescaped(escape: string): string {
  return String.fromCharCode(Number.parseInt(escape.slice(1), 16));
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
