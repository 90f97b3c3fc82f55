/* Cells with the types that the user has named. */
import { expect, test } from "vitest";
import { ColumnTypes, type TypeOptions } from "../src/column-types.ts";
import type { KeyRule } from "../src/source-record.ts";
import { recordsOf } from "../src/source-records.ts";
import { toChange } from "../src/to-change.ts";
import { BY_ID } from "./read-source.ts";

type Options = Partial<TypeOptions> & { readonly rule?: KeyRule };

/** The values of a source, or the messages of its invalid records; then the warnings. */
async function typed(
  source: string,
  list: string,
  { rule = BY_ID, ...options }: Options = {},
): Promise<unknown[]> {
  const types = new ColumnTypes({ lists: [list], ...options });
  const results: unknown[] = [];
  async function* pieces(): AsyncGenerator<string> {
    yield source;
  }
  for await (const record of recordsOf(pieces(), { rule, typedColumns: types.names }, { warnings: [] }))
    try {
      const { exact, value } = toChange(record, 0, { ...rule, types, keepsStrings: true });
      results.push(exact ?? JSON.parse(value.toString()));
    } catch (error) {
      results.push(String(error));
    }
  return [...results, ...types.warnings];
}

async function cell(text: string, type: string, options?: Options): Promise<unknown> {
  const [result] = await typed(`id,x\n1,"${text.replaceAll('"', '""')}"\n`, `x=${type}`, options);
  return typeof result === "string" ? result : Reflect.get(Object(result), "x");
}

const BERLIN = { timeZone: "Europe/Berlin" };

test.for<[string, string, unknown, Options?]>([
  ["number", " +009.50 ", 9.5],
  ["number", "−.5e3", -500],
  ["number", "１２．５", 12.5],
  ["number", "0.125", 0.125],
  ["number", "1.234", 1234, { decimal: "," }],
  ["number", "1.234", 1.234, { decimal: "." }],
  ["number", "1,234", 1.234, { decimal: "," }],
  ["number", "-1.234.567,8", -1_234_567.8, { decimal: "," }],
  ["number", "1\u202F234,5", 1234.5, { decimal: "," }],
  ["number", "12,34,567.5", 1_234_567.5, { decimal: "." }],
  ["number", " ", null],
  ["real", "19.989999999999998436", 19.99],
  ["integer", "12.00", 12],
  ["bigint", "9007199254740993", 9_007_199_254_740_993n],
  ["boolean", "TRUE", true],
  ["boolean", "Falsch", false],
  ["boolean", "0", false],
  ["boolean", "1.0", true],
  ["boolean", "0.0", false],
  ["text", " 007", " 007"],
  ["json", '{"a": [1]}', { a: [1] }],
  ["date", "", null],
  ["date", "2024-02-29", new Date("2024-02-29T00:00Z")],
  ["date", "0099-01-02", new Date("0099-01-02T00:00Z")],
  ["date", "2026-03-02 10:00:01.5+01", new Date("2026-03-02T09:00:01.500Z")],
  ["date", "2026-03-02T10:00-0330", new Date("2026-03-02T13:30Z"), BERLIN],
  ["date", "2026-07-02", new Date("2026-07-01T22:00Z"), BERLIN],
  ["date", "2026-03-29 03:00", new Date("2026-03-29T01:00Z"), BERLIN],
  ["date", "2018-11-04", new Date("2018-11-04T03:00Z"), { timeZone: "America/Sao_Paulo" }],
  ["date", "01.02.2026", new Date("2026-02-01T00:00Z"), { dateOrder: "dmy" }],
  ["date", "1/2/2026 12:05 AM", new Date("2026-01-02T05:05Z"), { dateOrder: "mdy", timeZone: "-05:00" }],
  ["date", "2-Mar-2026", new Date("2026-03-02T00:00Z"), { dateOrder: "mdy" }],
  ["date", "March 2, 2026 1:00 pm UTC", new Date("2026-03-02T13:00Z")],
  ["unix-seconds", "1767225600", new Date("2026-01-01T00:00Z"), BERLIN],
  ["unix-seconds", "1767225600,5", new Date("2026-01-01T00:00:00.5Z"), { decimal: "," }],
  ["unix-seconds", "-86400", new Date("1969-12-31T00:00Z")],
  ["unix-seconds", "", null],
  ["unix-milliseconds", "1767225600123.0", new Date("2026-01-01T00:00:00.123Z")],
])("as %s, the cell %j is read right", async ([type, text, value, options]) => {
  expect(await cell(text, type, options)).toStrictEqual(value);
});

test.for<[string, string, string, Options?]>([
  ["number", "1,5", "--decimal ,"],
  ["number", "1.234", "may be 1.234 or 1234"],
  ["number", "1,5", 'with the decimal mark "."', { decimal: "." }],
  ["number", "0,500", 'with the decimal mark "."', { decimal: "." }],
  ["number", "1.5", 'with the decimal mark ","', { decimal: "," }],
  ["number", "12 %", "percent sign"],
  ["number", "10²", "is not a number"],
  ["number", "0x10", "is not a number"],
  ["number", "9007199254740993", "more digits"],
  ["number", "1e400", "more digits"],
  ["integer", "9007199254740993", "more digits"],
  ["number", "19.989999999999998436", "the type real"],
  ["real", "1e400", "beyond the range"],
  ["real", "1e-400", "beyond the range"],
  ["integer", "1.5", "not a whole number"],
  ["bigint", "1.23457E+18", "may have lost digits"],
  ["bigint", "1".repeat(1001), "more than 1000 characters"],
  ["boolean", "maybe", "is not a boolean"],
  ["boolean", "1.000", "is not a boolean"],
  ["number", "n/a", "if null is meant, add --null 'n/a'"],
  ["date", "NULL", `--null '"NULL"' for a cell in quotes`],
  ["json", "{a}", "is not JSON"],
  ["date", "2026-02-29", "does not exist"],
  ["date", "13/01/2026", "does not exist with --date-order mdy", { dateOrder: "mdy" }],
  ["date", "01/02/2026", "--date-order"],
  ["date", "01/02/26", "no century", { dateOrder: "dmy" }],
  ["date", "46083", "is not a date"],
  ["date", "1767225600", "unix-seconds or unix-milliseconds"],
  ["unix-seconds", "1767225600123", "outside the years 0 to 9999: did you mean the type unix-milliseconds?"],
  ["unix-milliseconds", "1767225600123456", "outside the years 0 to 9999"],
  ["unix-milliseconds", "1.76723E+12", "may have lost digits"],
  ["unix-seconds", "2026-01-01", "give it the type date"],
  ["date", "2026-03-02 10:00", "--time-zone"],
  ["date", "2026-03-02 10:00 EST", "time zone other than"],
  ["date", "2026-03-02T10:60Z", "time that does not exist"],
  ["date", "2026-03-29 02:30", "does not occur", BERLIN],
  ["date", "2026-10-25 02:30", "occurs twice", BERLIN],
])("as %s, the cell %j is refused with its line, column and cause", async ([type, text, cause, options]) => {
  const message = await cell(text, type, options);

  expect(message).toContain('line 2, column "x": ');
  expect(message).toContain(cause);
});

test("an earlier cell of the same column settles that a point is decimal", async () => {
  expect(await typed("id,a,b\n1,9.5,1\n2,1.234,2\n3,1,1.234\n", "a=number,b=number")).toEqual([
    { id: "1", a: 9.5, b: 1 },
    { id: "2", a: 1.234, b: 2 },
    expect.stringContaining('line 4, column "b"'),
  ]);
});

test("a typed column is found in another letter case, and must exist", async () => {
  expect(await typed("id;Net, EUR\n007;5\n", "net, eur=number, id=integer")).toEqual([
    { id: 7, "Net, EUR": 5 },
  ]);
  expect(await typed("id,N\n1,5\n", "n=text", { rule: { ...BY_ID, value: "N" } as KeyRule })).toEqual(["5"]);
  await expect(typed("id,a\n1,2\n", "b=number")).rejects.toThrow('has no column "b", only "id", "a"');
});

test("fields of JSON get their types, also nested ones", async () => {
  const source =
    '{"id":1,"big":9007199254740993,"n":1.234,"a":{"at":"2026-03-02T00:00:00.0001Z","zip":1.10},"x":null}';

  expect(
    await typed(source, "big=bigint,n=number,a.at=date,a.zip=text,x=date,y=date", { decimal: "," }),
  ).toEqual([
    { id: 1, big: 9_007_199_254_740_993n, n: 1.234, a: { at: new Date("2026-03-02"), zip: "1.10" }, x: null },
    'no record has the field "y" that --types names',
    expect.stringContaining("cut to milliseconds"),
  ]);
});

const binary = (subType: string): object => ({ $binary: { base64: "AAECAwQFBgcICQoLDA0ODw==", subType } });
const EARLY = { $date: { $numberLong: "-86400000" } };

test.for<[object, string, unknown]>([
  [binary("04"), "text", "00010203-0405-0607-0809-0a0b0c0d0e0f"],
  [binary("00"), "text", "AAECAwQFBgcICQoLDA0ODw=="],
  [{ $uuid: "00010203-0405-0607-0809-0a0b0c0d0e0f" }, "text", "00010203-0405-0607-0809-0a0b0c0d0e0f"],
  [{ $symbol: "a" }, "text", "a"],
  [{ $numberDecimal: "1.10" }, "text", "1.10"],
  [EARLY, "text", "1969-12-31T00:00:00Z"],
  [{ $date: { $numberLong: "-500" } }, "text", "1969-12-31T23:59:59.5Z"],
  [{ $date: { $numberLong: "-86400000" } }, "unix-seconds", new Date("1969-12-31")],
  [binary("03"), "json", binary("03")],
])("%j of mongoexport with the type %s does not become its wrapper or a count", async ([x, type, value]) => {
  expect(await typed(JSON.stringify({ id: 1, x }), `x=${type}`)).toEqual([{ id: 1, x: value }]);
});

test("a UUID of mongoexport becomes the key as its text", () => {
  const record = { text: JSON.stringify({ id: binary("4") }), line: 1, where: "line 1" };
  const types = new ColumnTypes({ lists: ["id=text"] });

  expect(() => toChange(record, 0, BY_ID)).toThrow("--types id=text");
  expect(toChange(record, 0, { ...BY_ID, types }).key.toString()).toBe(
    "00010203-0405-0607-0809-0a0b0c0d0e0f",
  );
});

test.each([
  binary("03"),
  { $binary: "AA==", $type: "00" },
  { $timestamp: { t: 1, i: 2 } },
  { $regularExpression: { pattern: "a", options: "" } },
  { $code: "a", $scope: {} },
  { $ref: "a", $id: 1 },
  { $minKey: 1 },
  { $undefined: true },
])("%j of mongoexport has no text, and is refused", async (x) => {
  expect(await typed(JSON.stringify({ id: 1, x }), "x=text")).toEqual([
    expect.stringMatching(/field "x".*of MongoDB.*the type json/),
  ]);
});

test("a time that sqlite3 prints with the noise of a double keeps its millisecond", async () => {
  expect(await typed('{"id":1,"at":1767225600.1229999065}', "at=unix-seconds,id=integer")).toEqual([
    { id: 1, at: new Date("2026-01-01T00:00:00.123Z") },
  ]);
  expect(await typed('{"id":1,"at":1767225600.1239}', "at=unix-seconds")).toEqual([
    { id: 1, at: new Date("2026-01-01T00:00:00.123Z") },
    expect.stringContaining("cut to milliseconds"),
  ]);
});

test("seconds that are read as milliseconds do not become January 1970 without a word", async () => {
  const table = "id,a,b,c\n1,1767225600,1767225600123,0\n2,,5,0\n";

  const results = await typed(table, "a=unix-milliseconds,b=unix-milliseconds,c=unix-milliseconds");

  expect(results.slice(2)).toEqual([expect.stringMatching(/"a".*within a year of 1970.*a=unix-seconds/)]);
});

test("seconds among milliseconds do not become 1970 without a word", async () => {
  expect((await typed("id,a\n1,1767225600000\n2,1767225600\n3,0\n", "a=unix-milliseconds")).at(-1)).toMatch(
    /the number 1767225600,.*count seconds/,
  );
});

test("the day numbers of a spreadsheet do not become 1 January 1970 without a word", async () => {
  expect((await typed("id,a\n1,46083\n", "a=unix-seconds"))[1]).toMatch(/within a year of 1970.*spreadsheet/);
});

test("a mistake in the options is refused before the source is read", () => {
  expect(() => new ColumnTypes({ lists: ["a=float"] })).toThrow("with the types text, number");
  expect(() => new ColumnTypes({ lists: ["a=date", "a=text"] })).toThrow("twice");
  expect(() => new ColumnTypes({ lists: ["a=date"], timeZone: "Mars" })).toThrow("--time-zone takes");
});

test.each(["BST", "est", "Etc/GMT+1"])(
  "the zone %s is refused, and not taken for another one",
  (timeZone) => {
    expect(() => new ColumnTypes({ lists: ["a=date"], timeZone })).toThrow("the name of a place");
  },
);
