import * as fc from "fast-check";
import { expect, test } from "vitest";
import { encoded, encodedBeginning, endOfValue, sortable, typeAt } from "../src/sortable.ts";
import type { IndexValue } from "../src/types.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const RUNS = { seed: SEED, numRuns: 3000 };

const UNITS = [
  "\0",
  "\u0001",
  "\u0002",
  "0",
  "1",
  "/",
  ":",
  "~",
  "d",
  "\uD7FE",
  "\uD7FF",
  "\uD800",
  "\uDFFF",
  "\uE000",
  "\uFFFF",
  "😀",
];
const text = fc.string({ unit: fc.constantFrom(...UNITS), maxLength: 3 });

/** Neighbours that one double stands for, and bigints beyond all doubles. */
const crowded = fc
  .tuple(
    fc.constantFrom(0n, 2n ** 53n, 2n ** 70n, 2n ** 1024n),
    fc.bigInt(-300n, 300n),
    fc.constantFrom(1n, -1n),
  )
  .map(([base, step, sign]) => sign * (base + step));
const number = fc.oneof(
  fc.double({ noNaN: true }),
  fc.bigInt(),
  crowded,
  crowded.map(Number),
  fc.constantFrom(0, -0),
);
const date = fc.date({ noInvalidDate: true });
const value: fc.Arbitrary<IndexValue> = fc.oneof(text, number, date, fc.boolean());

const TIMES = [
  new Temporal.ZonedDateTime(1_000_000n, "Asia/Tokyo"),
  new Temporal.Instant(1_000_001n),
  Temporal.PlainDate.from("2027-04-02"),
  Temporal.PlainDateTime.from("2027-04-02T10:30"),
  Temporal.PlainTime.from("10:30"),
  Temporal.PlainYearMonth.from("-000001-04"),
];

const RANKS: Record<string, number> = { boolean: 0, object: 1, number: 2, bigint: 2, string: 3 };

function compare(one: IndexValue, other: IndexValue): number {
  if (typeof one === "string" && typeof other === "string")
    return compareLists(codePoints(one), codePoints(other));
  return (
    Math.sign(Number(RANKS[typeof one]) - Number(RANKS[typeof other])) ||
    Number((one as Date) > (other as Date)) - Number((one as Date) < (other as Date))
  );
}

function codePoints(string: string): number[] {
  return Array.from(string, (character) => character.codePointAt(0) ?? 0);
}

function compareLists(one: readonly IndexValue[], other: readonly IndexValue[]): number {
  const orders = one.slice(0, other.length).map((each, at) => compare(each, other[at] ?? each));
  return orders.find((order) => order !== 0) ?? Math.sign(one.length - other.length);
}

function encodeValues(values: readonly IndexValue[]): Buffer {
  return Buffer.from(values.map(sortable).join(""));
}

test.each<[string, fc.Arbitrary<IndexValue[]>]>([
  ["text", fc.tuple(text)],
  ["numbers and bigints", fc.tuple(number)],
  ["large bigints", fc.tuple(crowded)],
  ["dates", fc.tuple(date)],
  ["text before other fields", fc.tuple(text, value)],
  ["mixed types", fc.array(value, { maxLength: 3 })],
])(`encoded keys sort as their values do: %s (seed ${SEED})`, async (_, values) => {
  await fc.assert(
    fc.property(values, values, (one, other) => {
      expect(Buffer.compare(encodeValues(one), encodeValues(other))).toBe(compareLists(one, other));
    }),
    RUNS,
  );
});

test.each<[string, fc.Arbitrary<IndexValue | null>]>([
  ["text, of which one often begins another", text],
  ["any text", fc.string({ unit: "binary", maxLength: 2 })],
  ["numbers", number],
  ["all types and null", fc.option(value)],
])(`each field sorts in its declared direction: %s (seed ${SEED})`, async (_, field) => {
  const columns = fc.array(fc.tuple(fc.boolean(), field, field, fc.boolean()), {
    minLength: 1,
    maxLength: 3,
  });
  await fc.assert(
    fc.property(columns, (drawn) => {
      const fields = drawn.map(([descending, one, other, isEqual]) => ({
        descending,
        one,
        other: isEqual ? one : other,
      }));
      const sideKey = (side: "one" | "other"): string =>
        fields.map((each) => encoded(each[side], { descending: each.descending, nulls: true })).join("");
      const orders = fields.map(
        ({ descending, one, other }) =>
          (descending ? -1 : 1) *
          (one === null || other === null
            ? Number(other === null) - Number(one === null)
            : compare(one, other)),
      );

      expect(Buffer.compare(Buffer.from(sideKey("one")), Buffer.from(sideKey("other")))).toBe(
        orders.find((order) => order !== 0) ?? 0,
      );
      expect(Buffer.from(sideKey("one")).toString()).toBe(sideKey("one"));
    }),
    RUNS,
  );
});

test(`the beginning of a text finds exactly the texts with these first characters (seed ${SEED})`, async () => {
  await fc.assert(
    fc.property(text, text, (whole, first) => {
      const begins = codePoints(first).every((point, at) => codePoints(whole)[at] === point);

      for (const options of [{}, { descending: true }])
        expect(encoded(whole, options)?.startsWith(encodedBeginning(first, options))).toBe(begins);
    }),
    RUNS,
  );
});

test(`each value of an entry is found again, in either direction (seed ${SEED})`, async () => {
  const field = fc.option(fc.oneof(value, fc.constantFrom(...TIMES)));
  const property = fc.property(fc.array(fc.tuple(field, fc.boolean())), (fields) => {
    const parts = fields.map(([each, descending]) => String(encoded(each, { descending, nulls: true })));
    const entry = `${parts.join("")}:.key`;

    let start = 0;
    for (const [at, [each]] of fields.entries()) {
      expect(typeAt(entry, start)).toBe(encoded(each, { nulls: true })?.[0]);
      expect(entry.slice(start, (start = endOfValue(entry, start)))).toBe(parts[at]);
    }
  });

  await fc.assert(property, { ...RUNS, numRuns: 500 });
});

test("the stored form of values never changes", () => {
  expect([true, new Date(1), -1, 2n ** 53n + 1n, 2n ** 60n - 1n, "a\0\uD800"].map(sortable)).toEqual([
    "b1",
    "dbff0000000000000",
    "n400fffffffffffff=",
    "nc340000000000000>0011",
    "nc3b0000000000000<ffff",
    "ta\u00010\uD7FFd800\0",
  ]);
  expect(TIMES.map(sortable)).toEqual([
    "dbff0000000000000",
    "dbff8000000000000.00001",
    "e5020270402",
    "f5020270402103000000000000",
    "g103000000000000",
    "h4999990401",
  ]);
  expect(
    [null, true, "Aé"].map((each) => encoded(each, { nulls: true, descending: true, ignoreCase: true })),
  ).toEqual([">", "=n", "+>\u0010\u000F<\u0016\u009F"]);
});

test("values without an order cannot be indexed", () => {
  expect(
    [NaN, new Date(NaN), [], {}, null, Uint8Array.of(1)].filter((each) => encoded(each, undefined)),
  ).toEqual([]);
});
