import { encode } from "@msgpack/msgpack";
import { expect, test } from "vitest";
import { copyOf, encodeRecord, MARK, STRUCTURED } from "../src/index.ts";

const TEXT = 'a "long" text, ä'.repeat(1000);

test("a long record is decoded as it was encoded, whatever happens to the original and to earlier copies", () => {
  const tags = ["a"];
  const bytes = encodeRecord(copyOf({ text: TEXT, tags, same: tags, nothing: null })) as Uint8Array;
  const expected = { text: TEXT, tags: ["a"], same: ["a"], nothing: null };

  tags.push("b");
  const first = STRUCTURED.decode(bytes) as typeof expected;
  first.tags.push("c");

  expect(first.same).toEqual(["a"]);
  expect(STRUCTURED.decode(bytes)).toStrictEqual(expected);
  expect(STRUCTURED.decode(bytes.slice())).toStrictEqual(expected);
});

const fieldsOf = (count: number): object =>
  Object.fromEntries(Array.from({ length: count }, (_, n) => [`f${n}`, n]));

test.each([
  ["alone", TEXT],
  ["just below 64 KiB", { text: "x".repeat(65_535) }],
  ["of 64 KiB", { text: "ä".repeat(32_768) }],
  ["with a byte order mark and pairs of surrogates", [`\ufeff${"😀".repeat(5000)}`]],
  ["beside 14 fields", { ...fieldsOf(14), TEXT }],
  ["beside 15 fields", { ...fieldsOf(15), TEXT }],
  ["in lists of 15 and 16", [[...Array(14).keys(), TEXT], ...Array(15).keys()]],
  [
    "beside other types",
    { TEXT, at: new Date(5), bytes: Uint8Array.of(1), none: null, empty: [{}], x: -1.5 },
  ],
])("a long text %s has the bytes that earlier releases compare with, and comes back", (_, value) => {
  const bytes = Uint8Array.from([MARK, ...encode(value)]);
  expect(Uint8Array.from(encodeRecord(copyOf(value)) as Uint8Array)).toEqual(bytes);
  expect(STRUCTURED.decode(bytes)).toStrictEqual(value);
  expect(STRUCTURED.decode(encodeRecord(copyOf(value)) as Uint8Array)).toStrictEqual(value);
});

test("a record with a long text keeps what JSON would lose", () => {
  const record = { TEXT, sets: new Set([1n]), holes: [undefined], broken: `${TEXT}\ud800` };
  for (const value of [record, { ...record, broken: -0 }])
    expect(STRUCTURED.decode(encodeRecord(copyOf(value)) as Uint8Array)).toStrictEqual(value);
});
