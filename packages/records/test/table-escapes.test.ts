/* Tables whose cells have escapes or several lines: each is read by its format's rules, or refused until the user has named the format. */
import { expect, test } from "vitest";
import { guarded, unguarded } from "../src/cell-guard.ts";
import { BY_ID, NUMBERED, read, type ReadOptions } from "./read-source.ts";

const TEXTS = { ...BY_ID, value: "text" };
const [POSTGRES, PLAIN] = [{ cells: "postgres" }, { cells: "plain" }] as const;
const RULE = "+----+------+\n";

const lines = (...texts: string[]): string => `${texts.join("\n")}\n`;

/** The records of a table without their keys, or its error. */
async function recordsIn(source: string, options?: ReadOptions): Promise<unknown> {
  const { items, error } = await read(source, NUMBERED, options);
  return error ?? items.map((item): unknown => JSON.parse(item.slice("n00000000=".length)));
}

test.each([
  [String.raw`one\ntwo`, "one\ntwo"],
  [String.raw`C:\\tmp`, String.raw`C:\tmp`],
  [String.raw`\b\f\r\t\vé`, "\b\f\r\t\vé"],
  [String.raw`\\N`, String.raw`\N`],
  [String.raw`\N`, null],
  ['"Heroes"', '"Heroes"'],
])("the cell %s of Postgres COPY is not stored as other text", async (cell, text) => {
  const source = lines("id\ttext", `a\t${cell}`);

  expect(await recordsIn(source)).toMatch(/line 2 .*"--cells postgres"/);
  expect(await recordsIn(source, POSTGRES)).toEqual([{ id: "a", text }]);
  expect(await recordsIn(source, { ...PLAIN, quote: false })).toEqual([{ id: "a", text: cell }]);
});

test("COPY has escapes of bytes, of separators and of line ends, and empty rows", async () => {
  const source = lines("id|text", String.raw`\303\xa9\q|a\|b`, "c|d\\", "e", "|", "", "\\.");

  expect(await recordsIn(source, POSTGRES)).toEqual([
    { id: "éq", text: "a|b" },
    { id: "c", text: "d\ne" },
    { id: "", text: "" },
  ]);
  expect(await recordsIn("a,b\n\nc", { ...POSTGRES, columns: ["t"] })).toEqual([
    { t: "a,b" },
    { t: "" },
    { t: "c" },
  ]);
  expect(await recordsIn(lines("id\ttext", "a\t\\xff"), POSTGRES)).toContain("not UTF-8");
  expect(await recordsIn(lines("id", "a", "\\.", "b"), POSTGRES)).toContain("line 4 comes after");
});

test.each<[string, string, ReadOptions?]>([
  ["id\ttext\n1\tC:\\dir\\new", String.raw`C:\dir\new`],
  ["id,text\n1,C:\\new", String.raw`C:\new`],
  ['"id"\t"text"\n1\t"C:\\new"', String.raw`C:\new`],
  ['id\ttext\n1\t"a, b"', "a, b"],
  ['id\ttext\n1\t"a"', "a", { quote: '"' }],
  ["id\ttext\n1\t\\N", "null", { nullCells: [String.raw`\N`] }],
  ["id,text\n1,'tis '=", "'tis '="],
])("%j has one reading, and needs no --cells", async (source, text, options = {}) => {
  expect(await read(source, TEXTS, options)).toEqual({ items: [`1=${text}`] });
});

test("the null of a database is not stored as text in CSV either", async () => {
  expect(await recordsIn("id,text\na,\\N\n")).toContain(String.raw`--null '\N'`);
});

test.each([
  [
    "no frame",
    lines(" a  |  b   ", "----+------", " x +| C++", " y  | ", " z  | 東京+", "    |  w", "(2 rows)"),
  ],
  [
    "a frame",
    lines(
      "+----+------+",
      "| a  |  b   |",
      RULE.trim(),
      "| x +| C++  |",
      "| y  |      |",
      "| z  | 東京+|",
      "|    |  w   |",
      RULE.trim(),
    ),
  ],
  ["box lines", lines(" a  │  b   ", "────┼──────", " x ↵│ C++", " y  │ ", " z  │ 東京↵", "    │  w")],
])("a row of psql with a line break is not split, in a table with %s", async (_, source) => {
  expect(await recordsIn(source)).toEqual([
    { a: "x\ny", b: "C++" },
    { a: "z", b: "東京\n w" },
  ]);
});

test("psql without a header leaves no padding in keys", async () => {
  expect(await read("  1 | a\n 22 | b\n\n", TEXTS, { columns: ["id", "text"] })).toEqual({
    items: ["1=a", "22=b"],
  });
});

test.each([
  ["sqlite3", `| 1  | a    |\n|    | b    |\n${RULE}`],
  ["sqlite3, in the first column", `| 1  | a    |\n| 2  |      |\n${RULE}`],
  ["mysql", "| 1  | a\nb |\n"],
  ["psql with a lost line", "| 1  | a   +|\n| 2  | b    |\n"],
])("no part of a row of %s over two lines is stored", async (_, rows) => {
  const source = `${RULE}| id | text |\n${RULE}${rows}| 3  | c    |\n${RULE}`;

  expect(await read(source, TEXTS)).toEqual({
    items: [],
    error: expect.stringMatching(/line 4 .*several lines/),
  });
  expect(await read(source, TEXTS, { skips: true })).toEqual({ items: ["3=c"], skipped: [4] });
});

test.each(["psql", "plain"] as const)(
  "with --cells %s, a line with an empty first cell is a row",
  async (cells) => {
    const source = lines(" a | b ", "---+---", " x | y", "   | z");

    expect(await recordsIn(source)).toContain(`"--cells ${cells}"`);
    expect(await recordsIn(source, { cells })).toEqual([
      { a: "x", b: "y" },
      { a: "", b: "z" },
    ]);
  },
);

test.each([
  ["wrapped", lines(" id | text ", "----+------", "  1 | abcd.", "    |.ef")],
  ["a line for each field", lines("-[ RECORD 1 ]", "id   | 1", "text | a")],
  ["a line for each field", lines("*************************** 1. row ***************************", "id: 1")],
  ["ruled line", lines(" id ", "----", "  1", "(1 row)")],
])("another layout of a database's client is refused: %s", async (cause, source) => {
  expect(await read(source, BY_ID)).toEqual({ items: [], error: expect.stringContaining(cause) });
});

test("each text of up to five characters that matter gets its apostrophes, and loses them again", () => {
  const letters = ["'", "=", "-", "1", ",", ";", "\n", '"', " "];
  let texts = [""];
  for (let length = 0; length < 5; length += 1) {
    texts = texts.flatMap((text) => letters.map((letter) => text + letter));
    const runs = (text: string): boolean =>
      [",", ";"].some((separator) =>
        guarded(text)
          .split(/\n/)
          .flatMap((line) => line.split(separator))
          .some((cell) => /^[" ]*[=-]/.test(cell) && !/^ *-1+$/.test(cell)),
      );

    expect(texts.filter((text) => unguarded(guarded(text)) !== text || runs(text))).toEqual([]);
  }
});

test.each(["-5", "[1,-2.5,-3]", "51.5, -0.12", "a=1", "it's", "'-5"])("%s gets no apostrophe", (text) => {
  expect(guarded(text)).toBe(text);
});
