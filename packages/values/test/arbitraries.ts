/* Random text and values for seeded tests. `SEED=7` gives others, and `PROGRAMS=10000` more of them. */
import { inspect } from "node:util";
import * as fc from "fast-check";

export const SEED: number = Number(process.env["SEED"] ?? 1);

const PROGRAMS = process.env["PROGRAMS"];

/** A long run needs more than the usual limit. */
export const PATIENT: { readonly timeout: number } = {
  timeout: Math.max(300_000, Number(PROGRAMS ?? 0) * 500),
};

/** The parameters of `fc.assert`. */
export function runs(usualCount: number): { readonly seed: number; readonly numRuns: number } {
  return { seed: SEED, numRuns: Number(PROGRAMS ?? usualCount) };
}

/** Characters that decoders, parsers and patterns treat specially. */
const MARKS = ["\ufeff", "\ufffe", "\ufffd", "\uffff", "\0", "\u2028", "\r\n", '"', "\\", "😀", "\u{10ffff}"];

/** Codecs switch their method, or the size of a header, at some length. */
const LENGTHS = [0, 0, 0, 14, 30, 49, 198, 254, 300];

/** Text that has a form in UTF-8. */
export const wellFormedText: fc.Arbitrary<string> = fc
  .tuple(
    fc.constantFrom("", "\ufeff", ...MARKS),
    fc.constantFrom(...LENGTHS),
    fc.string({ unit: "binary", maxLength: 6 }),
    fc.constantFrom("", ...MARKS),
  )
  .map(([start, length, middle, end]) => start + "x".repeat(length) + middle + end);

/** Any string, also with lone surrogates. */
export const anyText: fc.Arbitrary<string> = fc.oneof(
  { weight: 5, arbitrary: wellFormedText },
  fc
    .tuple(wellFormedText, fc.constantFrom("\ud800", "\udfff"), wellFormedText)
    .map((parts) => parts.join("")),
);

const fieldName = fc.oneof(
  anyText,
  fc.constantFrom("__proto__", "constructor", "toJSON", "then", "0", "length"),
);

function objectOf(part: fc.Arbitrary<unknown>): fc.Arbitrary<object> {
  return fc
    .array(fc.tuple(fieldName, part), { maxLength: 4 })
    .map((fields) => Object.fromEntries(fields.filter(([, value]) => value !== undefined)));
}

/** A value that JSON holds exactly. */
export const jsonValue: fc.Arbitrary<unknown> = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    anyText,
    fc.constantFrom(null, true, false),
    fc.maxSafeInteger(),
    fc.double({ noNaN: true, noDefaultInfinity: true }).map((number) => number + 0),
    fc.array(tie("value"), { maxLength: 4 }),
    objectOf(tie("value")),
  ),
})).value;

const binary = fc.oneof(
  fc.uint8Array(),
  wellFormedText.map((text) => new TextEncoder().encode(text)),
  fc.uint8Array().map((bytes) => Buffer.from(bytes)),
  fc.uint8Array().map(({ buffer }) => buffer),
  fc.uint8Array({ minLength: 1 }).map(({ buffer }) => new DataView(buffer, 1)),
  fc.int16Array().map((numbers) => numbers.subarray(1)),
  fc.uint8ClampedArray(),
  fc.float64Array(),
  fc.array(fc.float()).map((numbers) => Float16Array.from(numbers)),
  fc.bigUint64Array(),
);

const NANOSECONDS_MAX = 86n * 10n ** 20n;

/** Instants over the whole range, around the years with offsets of odd seconds, and so close that only nanoseconds tell them apart. */
export const instant: fc.Arbitrary<Temporal.Instant> = fc
  .oneof(
    fc.bigInt(-NANOSECONDS_MAX, NANOSECONDS_MAX).map((count) => count / 2n),
    fc.bigInt(-(4n * 10n ** 18n), 4n * 10n ** 18n),
    fc.tuple(fc.bigInt(-3n, 3n), fc.bigInt(-2n, 2n)).map(([ms, rest]) => ms * 10n ** 6n + rest),
  )
  .map((count) => new Temporal.Instant(count));

export const zonedTime: fc.Arbitrary<Temporal.ZonedDateTime> = fc
  .tuple(
    instant,
    fc.constantFrom("UTC", "+05:45", "Europe/Berlin", "Africa/Monrovia", "Pacific/Niue", "Asia/Tokyo"),
    fc.constantFrom("iso8601", "iso8601", "gregory", "buddhist"),
  )
  .map(([at, zone, calendar]) => at.toZonedDateTimeISO(zone).withCalendar(calendar));

const DURATION_UNITS = ["years", "months", "weeks", "days", "hours", "minutes", "seconds"];
const FRACTION_UNITS = ["milliseconds", "microseconds", "nanoseconds"];

const duration = fc
  .tuple(fc.dictionary(fc.constantFrom(...DURATION_UNITS, ...FRACTION_UNITS), fc.nat(5000)), fc.boolean())
  .map(([parts, isNegative]) =>
    Temporal.Duration.from({ days: 0, ...parts })[isNegative ? "negated" : "abs"](),
  );

/** A value of any type of Temporal. */
export const temporalValue: fc.Arbitrary<object> = fc.oneof(
  instant,
  zonedTime,
  duration,
  zonedTime.map((at) => at.toPlainDateTime()),
  zonedTime.map((at) => at.toPlainDate()),
  zonedTime.map((at) => at.toPlainTime()),
  zonedTime.map((at) => at.toPlainDate().toPlainYearMonth()),
  zonedTime.map((at) => at.toPlainDate().toPlainMonthDay()),
);

/** A value that "structured" holds exactly. It may be undefined, but none of its fields. */
export const structuredValue: fc.Arbitrary<unknown> = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    anyText,
    fc.constantFrom(undefined, null, true, -0, Number.NaN, -Infinity),
    fc.oneof(fc.maxSafeInteger(), fc.double(), fc.bigInt()),
    fc.date({ noInvalidDate: true }),
    anyText.map((text) => new RegExp(text.replaceAll(/[!-~]/g, "x"), "gi")),
    binary,
    temporalValue,
    fc.array(tie("value"), { maxLength: 4 }),
    objectOf(tie("value")),
    fc.array(tie("value"), { maxLength: 3 }).map((members) => new Set(members)),
    fc.array(fc.tuple(tie("value"), tie("value")), { maxLength: 3 }).map((entries) => new Map(entries)),
  ),
})).value;

/** A value that a write in "structured" takes and returns exactly. */
export const definedValue: fc.Arbitrary<unknown> = structuredValue.filter((value) => value !== undefined);

/** Seeded values, for a door that is too slow for a write of each. */
export function someValues(count: number): Promise<unknown[]> {
  return fc.sample(definedValue, runs(count));
}

/** A text that differs for any two values that a program can tell apart. Deep comparisons take all values of one type of Temporal for equal. */
export function shown(value: unknown): string {
  if (typeof value !== "object" || value === null) return inspect(value, { maxStringLength: Infinity });
  const kind = Buffer.isBuffer(value) ? "Buffer" : Object.prototype.toString.call(value).slice(8, -1);
  return `${kind}(${partsOf(value, kind).map(shown).join()})`;
}

function partsOf(value: object, kind: string): unknown[] {
  if (value instanceof Temporal.Duration)
    return [...DURATION_UNITS, ...FRACTION_UNITS].map((unit) => Reflect.get(value, unit));
  if (value instanceof Temporal.ZonedDateTime)
    return [value.epochNanoseconds, value.timeZoneId, value.calendarId];
  if (value instanceof Date) return [value.getTime()];
  if (kind.startsWith("Temporal.") || value instanceof RegExp) return [(value as RegExp).toString()];
  if (value instanceof ArrayBuffer) return [...new Uint8Array(value)];
  if (value instanceof DataView) return [...new Uint8Array(value.buffer, value.byteOffset, value.byteLength)];
  return Symbol.iterator in value ? [...(value as Iterable<unknown>)] : Object.entries(value);
}
