/* Random text and values for seeded tests. `SEED=7` gives others, and `PROGRAMS=10000` more of them. */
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
  fc.bigUint64Array(),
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
    fc.array(tie("value"), { maxLength: 4 }),
    objectOf(tie("value")),
    fc.array(tie("value"), { maxLength: 3 }).map((members) => new Set(members)),
    fc.array(fc.tuple(tie("value"), tie("value")), { maxLength: 3 }).map((entries) => new Map(entries)),
  ),
})).value;

/** A value that a write in "structured" takes and returns exactly. */
export const definedValue: fc.Arbitrary<unknown> = structuredValue.filter((value) => value !== undefined);
