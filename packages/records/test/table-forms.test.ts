/* Tables as people have them: each is read right, or refused with its line and cause. */
import { expect, test } from "vitest";
import { BY_ID, EXPORTED, NUMBERED, read, type ReadOptions } from "./read-source.ts";

const VALUES = ['{"id":"007","price":"1,10"}', '{"id":"é","price":"2,5"}'];
const ITEMS = [`007=${VALUES[0]}`, `é=${VALUES[1]}`];
const NUMBERED_ITEMS = VALUES.map((value, index) => `n0000000${index}=${value}`);
const ROWS = "007;1,10\né;2,5\n";
const TABLE = `id;price\n${ROWS}`;
const RULE = "+-----+-------+\n";
const TEXTS = { ...BY_ID, value: "text" };

test.each<[string, string | Buffer, ReadOptions?]>([
  ["commas and quotes", '"id","price"\n007,"1,10"\né,"2,5"'],
  ["semicolons beside decimal commas", TABLE],
  ["tabs in UTF-16", Buffer.from(`\uFEFF${TABLE.replaceAll(";", "\t")}`, "utf16le")],
  ["bars in a code page", Buffer.from(TABLE.replaceAll(";", "|"), "latin1"), { encoding: "windows-1252" }],
  ["a sep= line", `sep=:\r\n${TABLE.replaceAll(";", ":")}`],
  ["spaces behind the separators", 'id, price\n007, "1,10"\né, "2,5"\n '],
  ["mixed line ends and empty rows", "\nid;price\r007;1,10\r\n;\n  \né;2,5\n;\n"],
  ["a separator at the end of each line", TABLE.replaceAll("\n", ";\n")],
  ["a separator at the end of the data only", `id;price\n${ROWS.replaceAll("\n", ";\n")}`],
  ["single quotes", "id,price\n007,'1,10'\né,'2,5'", { quote: "'" }],
  ["no header", ROWS, { columns: ["id", "price"], separator: ";" }],
  ["other names", `"odd\na;a\n${ROWS}`, { columns: ["id", "price"], headerLine: 2, separator: ";" }],
  ["bars around its rows", "| id  | price |\n|-----|------:|\n| 007 |  1,10 |\n| é   |   2,5 |\n"],
  ["bars and no ruled line", "| id | price |\r\n| 007 | 1,10 |\r\n| é | 2,5 |"],
  ["bars and no padding", "|id|price|\n|-|-|\n|007|1,10|\n|é|2,5|\n"],
  ["Markdown without outer bars", "id | price\n:-- | --:\n007 | 1,10\né | 2,5\n"],
  ["the lines of psql", " id  | price \n-----+-------\n 007 |  1,10\n é   |   2,5\n(2 rows)\n\n"],
  [
    "the lines of mysql",
    `${RULE}| id  | price |\n${RULE}| 007 |  1,10 |\n| é   |   2,5 |\n${RULE}2 rows in set (0.00 sec)\n`,
  ],
  [
    "a grid",
    `${RULE}| id | price |\n${RULE.replaceAll("-", "=")}| 007 | 1,10 |\n${RULE}| é | 2,5 |\n${RULE}`,
  ],
  [
    "a box",
    "┌─────┬───────┐\n│ id  │ price │\n├─────┼───────┤\n│ 007 │ 1,10  │\n│ é   │ 2,5   │\n└─────┴───────┘\n",
  ],
  [
    "bars and other names",
    `${RULE}| a | b |\n${RULE}| 007 | 1,10 |\n| é | 2,5 |\n`,
    { columns: ["id", "price"], headerLine: 2 },
  ],
  ["bars and no header", `${RULE}| 007 | 1,10 |\n| é | 2,5 |\n${RULE}`, { columns: ["id", "price"] }],
])("a table with %s", async (_, source, options = {}) => {
  expect(await read(source, BY_ID, options)).toEqual({ items: ITEMS });
  expect(await read(source, NUMBERED, options)).toEqual({ items: NUMBERED_ITEMS });
});

test.each(["Prices\n", "Prices, 2024\n", "Prices;\n;\n", "# made today\n# by a program\n"])(
  "the title %j is left out, with a warning",
  async (title) => {
    const warnings = [expect.stringContaining(`line ${title.split("\n").length} is taken as the header`)];

    expect(await read(title + TABLE, BY_ID)).toEqual({ items: ITEMS, warnings });
  },
);

test.each(["Prices;\n;\n", "# made today\n"])(
  "with numbered rows, the title %j is left out too",
  async (title) => {
    expect(await read(title + TABLE, NUMBERED)).toEqual({
      items: NUMBERED_ITEMS,
      warnings: [expect.stringContaining("is taken as the header")],
    });
  },
);

test.each([
  [`Prices\n${TABLE}`, NUMBERED],
  ["note\nwater\nrake;sweep\nprune;tie\nsow;cover\n", NUMBERED],
  ["id,tree\n1,alder\n\nid,tree,plot\n3,cedar,north\n4,elm,north\n5,fir,west\n6,oak,west\n", BY_ID],
])("the first rows of %j are not dropped as a title", async (source, rule) => {
  expect(await read(source, rule)).toEqual({ items: [], error: expect.stringContaining("may be data") });
});

test.each([
  [
    "Labels,Labels,Labels_2,Labels\na,b,c,d\n",
    [{ Labels: "a", Labels_3: "b", Labels_2: "c", Labels_4: "d" }],
  ],
  [
    "who,,column2,\na,b,c,\nw,,y,z\n",
    [
      { who: "a", column2_2: "b", column2: "c" },
      { who: "w", column2: "y", column4: "z" },
    ],
  ],
])("each value of %j gets a name of its own", async (source, records) => {
  expect(await read(source, NUMBERED)).toEqual({
    items: records.map((record, at) => `n0000000${at}=${JSON.stringify(record)}`),
  });
});

test("cells keep their spaces, quotes and line ends, and lines are counted through them", async () => {
  const source = `id,text\r\n${"0,\r\n".repeat(100)}1," a\r\n""b"" "\r\n2,5" disk\r\n3, x \r\n4\r\n`;

  const { items, error } = await read(source, TEXTS);

  expect(items.slice(100)).toEqual(['1= a\r\n"b" ', '2=5" disk', "3= x "]);
  expect(error).toContain("line 106 has 1 cell");
});

test("quotes may be text, or be escaped with a backslash", async () => {
  expect(await read('id\ttext\n1\t"a" b', TEXTS, { quote: false })).toEqual({ items: ['1="a" b'] });
  expect(await read('id,text\n1,"\\"a\\" b"', TEXTS, { escape: "\\" })).toEqual({ items: ['1="a" b'] });
});

test("--escape does not drop the backslashes of a path", async () => {
  const source = ["id,text", String.raw`1,"C:\dir \"a\" \\"`, String.raw`2,C:\dir`].join("\n");

  expect(await read(source, TEXTS, { escape: "\\" })).toEqual({ items: ['1=C:\\dir "a" \\', "2=C:\\dir"] });
});

test("columns are found in any case, and may have any name", async () => {
  expect(await read("Value ,KEY\n1,a", EXPORTED)).toEqual({ items: ["a=1"] });
  expect(await read(",ID,__proto__\n0,a,b", BY_ID)).toEqual({
    items: ['a={"column1":"0","ID":"a","__proto__":"b"}'],
  });
  expect(await read("id\na;b", BY_ID)).toEqual({ items: ['a;b={"id":"a;b"}'] });
});

test("a header is no record beside --columns, or behind the mark of a joined file", async () => {
  const file = '\uFEFF"id","text"\r\n"1","a"\r\n';

  expect((await read(TABLE, BY_ID, { columns: ["id", "price"] })).error).toContain("so it is a header");
  expect((await read(file + file, BY_ID)).error).toContain("line 3 repeats the header");
});

test("in a table with bars, quotes and dashes are text, and only Markdown escapes a bar", async () => {
  const rows = '| 1 | "a" b |\n| - | - |\n| 2 | c\\|d |\n| 3 | |\n';

  expect(await read(`| id | text |\n| - | - |\n${rows}`, TEXTS)).toEqual({
    items: ['1="a" b', "-=-", "2=c|d", "3="],
  });
  expect(await read(`${RULE}| id | text |\n${RULE}${rows}`, TEXTS)).toEqual({
    items: ['1="a" b', "-=-"],
    error: expect.stringContaining("line 6 has 3 cells"),
  });
});

test("a row of dashes in Markdown is not dropped", async () => {
  const head = "| id | text |\n| --- | --- |\n";

  expect(await read(`${head}| 1 | a |\n| --- | ---- |\n| 2 | b |\n`, TEXTS)).toEqual({
    items: ["1=a", "---=----", "2=b"],
  });
  expect(await read(`${head}| 1 | a |\n\n${head}| 2 | b |\n`, TEXTS, { skips: true })).toEqual({
    items: ["1=a", "2=b"],
    skipped: [5],
  });
});

test("text around a table with bars is no record", async () => {
  expect(await read("# People\n\n| id | text |\n|---|---|\n| 1 | a |\n\nThat is all.\n", TEXTS)).toEqual({
    items: ["1=a"],
    warnings: [expect.stringContaining("line 3 is taken as the header")],
    error: expect.stringContaining(
      "line 7 is not a row of the table from line 3 on: remove the text, or add --skip-invalid",
    ),
  });
  expect(await read("+----+\n| id |\n+----+\n|  1 |\n+----+\nBye\n", NUMBERED, { skips: true })).toEqual({
    items: ['n00000000={"id":"1"}'],
    skipped: [6],
  });
});

test("bars within the cells of a plain table stay", async () => {
  const cell = "| id | text |\n|---|---|\n| 2 | b |";

  expect(await read(`id,text\n1,"${cell}"\n`, TEXTS)).toEqual({ items: [`1=${cell}`] });
  expect(await read("id\n| a |\n", { type: "field", fields: ["id"], value: "id" })).toEqual({
    items: ["| a |=| a |"],
  });
  expect(await read('id|text\n-|-\n1|" a|b"\n', TEXTS)).toEqual({ items: ["-=-", "1= a|b"] });
});

test("a row of totals is pointed out", async () => {
  expect((await read(`${TABLE}Total;3,6\n`, BY_ID)).warnings).toEqual([
    expect.stringContaining("line 4 looks like a row of totals"),
  ]);
});

test.each([
  ["a,b\nx,1,234\n", "line 2 has 3 cells"],
  ['a,b\nx,"open\ny,2\n', "line 2 has a quote that is never closed"],
  ['a,b\nx,"open\ny,"2"\n', "line 2 has a quote that does not end with its cell"],
  ["a,b;c\nx,y;z\n", 'line 1 can be split at "," or at ";"'],
  ["ada,1815\nalan,1912\n", 'line 1 has "1815", so it may be data'],
  ["ada,ada@example.org\nbo,bo@example.org\n", 'line 1 has "ada@example.org", so it may be data'],
  ["ada,2027-01-31T12:00Z\nbo,2027-02-01T12:00Z\n", "so it may be data"],
  ["a,b\na,b\n", "line 2 repeats the header"],
  ["Not Found\n", "neither with JSON nor with the header of a table"],
  ['// note\n{"a":1,"b":2}\n{"a":3,"b":4}\n', "neither with JSON nor with the header of a table"],
  ["```csv\na,b\nx,y\n```\n", "code fence"],
])("%j is refused: %s", async (source, message) => {
  expect(await read(source, NUMBERED)).toEqual({ items: [], error: expect.stringContaining(message) });
});

test("a row of data is not taken for the header because it has the name of the key", async () => {
  expect(await read("code,land\nde,Germany\nid,Indonesia\nit,Italy\n", BY_ID)).toEqual({
    items: [],
    error: expect.stringContaining('line 1 has no column "id", only "code", "land"'),
  });
});

test("a stray quote takes no other row with it", async () => {
  expect(await read('id,text\n1,"a\n2,b\n3,"c"\n4,"d\n5,e\n', TEXTS, { skips: true })).toEqual({
    items: ["2=b", "3=c", "5=e"],
    skipped: [2, 5],
  });
});

test("rows that two stray quotes join into one are refused, until the user says what quotes mean", async () => {
  const source = 'id\ttext\n1\t"Heroes\n2\tb\n3\tsingle 12"\n4\td\n';

  expect(await read(source, TEXTS)).toEqual({
    items: [],
    error: expect.stringMatching(/line 2 .* quotes join/),
  });
  expect((await read(source, TEXTS, { quote: false })).items).toHaveLength(4);
  expect(await read(source, TEXTS, { quote: '"' })).toEqual({
    items: ["1=Heroes\n2\tb\n3\tsingle 12", "4=d"],
  });
  expect(await read('id\ttext\n1\t"a\nb"\n', TEXTS)).toEqual({ items: ["1=a\nb"] });
});

test.each([
  ["commas", "id,text\n--,----\n1,a\n"],
  ["quotes", 'id|price\n"---"|"--:"\n007|1\n'],
  ["another column", "id|price|note\n---|---|x\n007|1|y\n"],
])("a ruled line with %s is taken as a record only if the user says so", async (_, source) => {
  expect((await read(source, BY_ID)).error).toMatch(/looks like a ruled line.*--cells plain/);
  expect((await read(source, BY_ID, { cells: "plain" })).items).toHaveLength(2);
});

test("a row of units is pointed out", async () => {
  expect((await read(`id;price\n;EUR\n${ROWS}`, NUMBERED)).warnings).toEqual([
    expect.stringContaining("looks like units"),
  ]);
});

test("a row that is too long is not taken for the header", async () => {
  expect(await read("id,text\nde,a\nid,b,c\nit,d\n", BY_ID, { skips: true })).toEqual({
    items: ['de={"id":"de","text":"a"}', 'it={"id":"it","text":"d"}'],
    skipped: [3],
  });
});

test("a table of 130,000 columns does not overflow the stack", { tags: "long" }, async () => {
  const others = Array.from({ length: 130_000 }, (_, index) => `c${index}`);
  const options = { columns: ["key", "value", ...others], separator: "," };

  const { items, error } = await read(`a,1${",".repeat(others.length)}\n`, EXPORTED, options);

  expect({ items, error }).toEqual({ items: ["a=1"] });
});

test.each<[string, string, ReadOptions, unknown[]]>([
  ["sqlite3 -csv", '1,"x,\r\n,""",,""\r\n', { nullCells: [""] }, ['x,\r\n,"', null, ""]],
  ["quotes around all cells", '"1","",,"x"', { nullCells: ["", '""'] }, [null, null, "x"]],
  ["a word for null", '1,"NULL",,NULL\n', { nullCells: ["NULL"] }, ["NULL", "", null]],
  ["a backslash and N", '1,\\N,5" disk,\\N\n', { nullCells: ["\\N"] }, [null, '5" disk', null]],
  ["no word on null", '1,,NULL,""\n', {}, ["", "NULL", ""]],
])("in a table with %s, null and text stay apart", async (_, row, options, [a, b, c]) => {
  expect(await read(`id,a,b,c\n${row}`, BY_ID, options)).toEqual({
    items: [`1=${JSON.stringify({ id: "1", a, b, c })}`],
  });
});

test.each(['id, a, b\n1,  , "x"\n', "| id | a | b |\n|----|---|---|\n| 1  |   | x |\n"])(
  "padding does not hide a null cell in %j",
  async (table) => {
    expect((await read(table, BY_ID, { nullCells: [""] })).items).toEqual(['1={"id":"1","a":null,"b":"x"}']);
  },
);

test("a null cell is no key, and --null is not ignored for JSON", async () => {
  const options = { nullCells: ["NULL"] };

  expect((await read("id,a\nNULL,1\n", BY_ID, options)).error).toContain("line 2 has no text or number");
  expect((await read('{"id":"1"}', BY_ID, options)).error).toContain("--null is for tables");
});
