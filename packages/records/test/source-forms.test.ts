/*
 * Sources of an import as people have them: each is kept as it is written, or refused with its line and cause. What is read is
 * the same however the source comes in pieces.
 */
import { describe, expect, test } from "vitest";
import { BY_ID, EXPORTED, NUMBERED, read, type ReadOptions } from "./read-source.ts";

describe("values are kept as they are written:", () => {
  test.each([
    { what: "a number beyond 2^53", json: "9007199254740993" },
    { what: "a zero at the end", json: "1.10" },
    { what: "a number beyond doubles", json: "1e400" },
    { what: "minus zero", json: "-0" },
    { what: "numbers deep inside", json: '{"a":[{"b":[1.0,12345678901234567890]}]}' },
    { what: "a field that stands twice", json: '{"a":1,"a":2}' },
    { what: "a field named __proto__", json: '{"__proto__":{"a":1},"constructor":2}' },
    { what: "half a character within a record", json: '{"a":"\\ud800"}' },
    { what: "escapes, quotes and brackets in text", json: '{"a":"\\u00e4 \\"]}, [{\\\\"}' },
    { what: "deep nesting", json: `${"[".repeat(30_000)}${"]".repeat(30_000)}` },
  ])("$what", async ({ json }) => {
    const lines = `{"key":"a","value":${json}}\n{"key":"b","value":0}\n`;
    const array = `[{"key":"a","value":${json}},\n{"key":"b","value":0}]`;

    expect(await read(lines, EXPORTED)).toEqual({ items: [`a=${json}`, "b=0"] });
    expect(await read(array, EXPORTED)).toEqual({ items: [`a=${json}`, "b=0"] });
    expect(await read(`[${json},${json}]`, NUMBERED)).toEqual({
      items: [`n00000000=${json}`, `n00000001=${json}`],
    });
    expect(await read(`{"a":${json}}`, NUMBERED)).toEqual({ items: [`n00000000={"a":${json}}`] });
  });

  test("elements of a pretty-printed array lose the white space between their parts, and no other", async () => {
    const json = JSON.stringify(
      [
        { id: "a b", list: [1, " x\ty "] },
        { id: "c", list: [] },
      ],
      null,
      2,
    );

    expect(await read(json, BY_ID)).toEqual({
      items: ['a b={"id":"a b","list":[1," x\\ty "]}', 'c={"id":"c","list":[]}'],
    });
  });

  test("numbers are keys as they are written: two that are equal as doubles are two", async () => {
    const { items } = await read('{"id":9007199254740993}\n{"id":9007199254740992}\n{"id":1.1}\n', BY_ID);

    expect(items.map((item) => item.split("=")[0])).toEqual(["9007199254740993", "9007199254740992", "1.1"]);
  });
});

test.each(["\n", "\r\n", "\r"])("lines end with %j", async (end) => {
  const lines = ['{"id":1}', "", '{"id":2}', '{"id":true}'].join(end);
  const error = 'UsageError: line 4 has no text or number in its field "id"';

  expect(await read(lines, BY_ID)).toEqual({ items: ['1={"id":1}', '2={"id":2}'], error });
  expect(await read(`[${end}{"id":1}${end},${end}{"id":2},{"id":true}]`, BY_ID)).toEqual({
    items: ['1={"id":1}', '2={"id":2}'],
    error: error.replace("line 4", "element 2 (line 4)"),
  });
});

describe("a source is read in what it is written in:", () => {
  const TEXT = '{"id":"grün","city":"東京"}\n{"id":"😀"}\n';
  const ITEMS = ['grün={"id":"grün","city":"東京"}', '😀={"id":"😀"}'];
  const utf16le = Buffer.from(TEXT, "utf16le");

  test.each([
    { what: "UTF-8 with a byte order mark", bytes: Buffer.from(`\uFEFF${TEXT}`) },
    { what: "UTF-16, little-endian, by its name", bytes: utf16le, encoding: "utf-16le" },
    { what: "UTF-16, little-endian, with its mark", bytes: Buffer.from(`\uFEFF${TEXT}`, "utf16le") },
    { what: "UTF-8 whose mark contradicts --encoding", bytes: Buffer.from(`\uFEFF${TEXT}`), encoding: "gbk" },
    { what: "UTF-16, big-endian, with its mark", bytes: Buffer.from(`\uFEFF${TEXT}`, "utf16le").swap16() },
  ])("$what", async ({ bytes, encoding }) => {
    expect(await read(bytes, BY_ID, { encoding })).toEqual({ items: ITEMS });
  });

  test("a byte order mark within a value is a character", async () => {
    const spaces = " ".repeat(5);

    expect(await read(`{"key":"a","value":"${spaces}\uFEFFx"}`, EXPORTED)).toEqual({
      items: [`a=${spaces}\uFEFFx`],
    });
  });

  test.each([
    { encoding: "windows-1252", bytes: [0x80, 0x20, 0xe9, 0x92], text: "€ é’" },
    { encoding: "latin1", bytes: [0x80], text: "€" },
    { encoding: "gbk", bytes: [0xd6, 0xd0, 0xce, 0xc4], text: "中文" },
    { encoding: "gb18030", bytes: [0x81, 0x30, 0x81, 0x30], text: "\u0080" },
    { encoding: "Shift_JIS", bytes: [0x95, 0x5c, 0x93, 0xfa], text: "表日" },
    { encoding: "iso-2022-jp", bytes: [0x1b, 0x24, 0x42, 0x46, 0x7c, 0x1b, 0x28, 0x42], text: "日" },
  ])("$encoding, when --encoding says so", async ({ encoding, bytes, text }) => {
    const source = Buffer.concat([
      Buffer.from('{"key":"a","value":"'),
      Buffer.from(bytes),
      Buffer.from('"}\n{"key":"b","value":1}\n'),
    ]);

    expect(await read(source, EXPORTED, { encoding })).toEqual({ items: [`a=${text}`, "b=1"] });
  });
});

describe("what cannot be kept or read is refused by its line and cause:", () => {
  const latin1 = Buffer.from('{"id":1}\n{"id":"caf\xe9"}\n{"id":2}\n', "latin1");
  const HINT =
    "name its encoding with --encoding, for instance windows-1252, shift_jis or utf-16le. If it is an archive, a spreadsheet or a database, unpack it, or export it as CSV or JSON";

  test.each([
    {
      what: "another encoding than UTF-8",
      source: latin1,
      error: `line 2 is not text in UTF-8: ${HINT}`,
    },
    {
      what: "another encoding than the one that was named",
      source: Buffer.concat([latin1.subarray(0, 19), Buffer.of(0xff, 0x22)]),
      encoding: "gbk",
      error: `line 2 is not text in GBK: ${HINT}`,
    },
    {
      what: "UTF-8 that is cut off",
      source: Buffer.from('{"id":1}\n"é').subarray(0, -1),
      error: `line 2 is not text in UTF-8: ${HINT}`,
    },
    {
      what: "an encoding that nobody knows",
      source: latin1,
      encoding: "latin-9000",
      items: 0,
      error:
        'there is no encoding "latin-9000": name it as browsers do, for instance windows-1252, gbk or shift_jis',
    },
    {
      what: "half a character in UTF-16",
      source: Buffer.from('\uFEFF{"id":1}\n"\uD800"\n', "utf16le"),
      error: `line 2 is not text in UTF-16LE: ${HINT}`,
    },
    {
      what: "half a character in a key",
      source: '{"id":1}\n{"id":"a\\ud800"}\n',
      error:
        "line 2 has half a character (\\ud800 without its other half), which UTF-8 cannot encode: correct it",
    },
    {
      what: "a key that stands twice",
      source: '{"id":1}\n{"id":2,"id":3}\n',
      error: 'line 2 has the field "id" more than once: keep only one',
    },
    {
      what: "a comma at the end of an array",
      source: '[{"id":1},\n]',
      error: "element 1 (line 2) is missing: there is one comma too many before it",
    },
    {
      what: "two commas in an array",
      source: '[{"id":1},,{"id":2}]',
      error: "element 1 (line 1) is missing: there is one comma too many before it",
    },
    {
      what: "an array without a comma",
      source: '[{"id":1}\n{"id":2}]',
      error: "a comma is missing before element 1 (line 2)",
    },
    {
      what: "an array that is cut off",
      source: '[{"id":1},\n{"id":',
      error: "the array ends in the middle, in element 1 (line 2): the source is cut off",
    },
    {
      what: "a record behind an array",
      source: '[{"id":1}]\n{"id":2}',
      error: 'line 2 comes after the end of the array: "--format jsonl" takes each array as one record',
    },
    {
      what: "a comment",
      source: '{"id":1}\n// two\n',
      error: expect.stringMatching(/^line 2 is not JSON: Unexpected token/),
    },
    {
      what: "a comment in an array",
      source: '[{"id":1}, /* two */ {"id":2}]',
      error: expect.stringMatching(/^element 1 \(line 1\) is not JSON: Unexpected token/),
    },
    {
      what: "a number that JSON does not have, among lines that the message quotes",
      source: '[{"id":1},\n{"id":2,\n"x":NaN\n}]',
      error: expect.stringMatching(/^element 1 \(line 2\) is not JSON: .*$/),
    },
    {
      what: "a comma at the end of an object",
      source: '{"id":1}\n{"id":2,}\n',
      error: expect.stringMatching(/^line 2 is not JSON: /),
    },
    {
      what: "text behind a record",
      source: '{"id":1}\n{"id":2} three\n',
      error: expect.stringMatching(/^line 2 is not JSON: Unexpected non-whitespace character/),
    },
    {
      what: "a number that JSON does not have",
      source: '{"id":1}\n{"id":NaN}\n',
      error: expect.stringMatching(/^line 2 is not JSON: /),
    },
    {
      what: "a mistake deep in a record over several lines",
      source: '{\n"id":1\n}\n{\n "id":2\n "a":3\n}',
      error: expect.stringMatching(/^line 4 is not JSON: .* in line 6$/),
    },
    {
      what: "a line without end",
      source: `{"id":1}\n"${"x".repeat(8_400_000)}`,
      error: "line 2 has more than 8388608 characters, the limit for a record",
    },
    {
      what: "an element without end",
      source: `[{"id":1}\n,"${"x ".repeat(4_200_000)}`,
      error: "element 1 (line 2) has more than 8388608 characters, the limit for a record",
    },
  ])("$what", async ({ source, encoding, items = 1, error }) => {
    const reading = await read(source, BY_ID, { encoding });

    expect(reading.items).toHaveLength(items);
    expect(reading.error?.replace("UsageError: ", "")).toEqual(error);
  });

  test.each(["", "\n \r\n", "\uFEFF", "[]", " [ \n] \n"])(
    "an empty source has no records: %j",
    async (source) => {
      expect(await read(source, BY_ID)).toEqual({ items: [] });
    },
  );
});

describe("JSON in other forms:", () => {
  const RECORDS = [{ id: 1, tags: [{ id: "}" }] }, { id: 2 }];
  const ITEMS = RECORDS.map((record) => `${record.id}=${JSON.stringify(record)}`);
  const [a = "", b = ""] = RECORDS.map((record) => JSON.stringify(record));
  const pretty = RECORDS.map((record) => JSON.stringify(record, null, 2)).join("\n");

  test.each<[string, string, ReadOptions?]>([
    ["two values on a line", `${a}${b}`],
    ["records over several lines", pretty],
    ["the same without indentation, from Windows", pretty.replaceAll(/\n */g, "\r\n")],
    ["record separators and marks of joined files", `\u001E${a}\n\uFEFF${b}\n`],
    ["a second array", `[${a}]\n[${b}]`],
    ["JSON in a file that is called a table", `${a}\n${b}`, { path: "x.csv" }],
    ["an array below a field", `{"x":{"cities":[7]},"cities":[${a},${b}],"n":2}`, { at: "cities" }],
    ["a path with an index and a dotted name", `[0,{"a.b":{"c":[${a},${b}]}}]`, { at: "1.a.b.c" }],
    ["pages with a record each", `{"data":${a}}\n{"data":[${b}]}`, { at: "data" }],
    ["the values of an object", `{"x":${a},"y":${b}}`, { format: "object" }],
  ])("%s", async (_, source, options = {}) => {
    expect(await read(source, BY_ID, options)).toEqual({ items: ITEMS });
  });

  test("stray quotes in an array do not skip the sound elements between them", async () => {
    const source = '[{"id":1,"t":"5" disk"},\n{"id":2},\n{"id":3,"t":"7" disk"},\n{"id":4}]';

    expect(await read(source, BY_ID, { skips: true })).toEqual({
      items: [],
      error: expect.stringContaining("its quotes do not pair"),
    });
  });

  test("one object holds keys and values", async () => {
    const object = '{\n "a": "text",\n "\\u00e4": [1.10, 2],\n "value": null\n}';
    const items = ["a=text", "ä=[1.10,2]", "value=null"];

    expect(await read(object, EXPORTED)).toEqual({ items });
    expect(await read(`{"x":${object}}`, EXPORTED, { at: "x" })).toEqual({ items });
    expect(await read('{"key":1,"value":2}', EXPORTED, { format: "object" })).toEqual({
      items: ["key=1", "value=2"],
    });
  });

  test("an object, and a field that is passed over, may be longer than any record", async () => {
    const object = `{${Array.from({ length: 20 }, (_, index) => `"${index}":"${"x ".repeat(280_000)}"`).join()}}`;

    expect((await read(object, EXPORTED)).items).toHaveLength(20);
    expect(await read(`{"x":${object},"y":[${a},${b}]}`, BY_ID, { at: "y" })).toEqual({ items: ITEMS });
  });

  test("records whose key is not named are not taken for keys and values", async () => {
    for (const source of [pretty, `${a}\n${b}`, '{"Key":"a","Value":1}'])
      expect(await read(source, EXPORTED)).toEqual({
        items: [],
        error: expect.stringContaining("with --key"),
      });
  });

  test("a forgotten or misspelt --at is pointed out", async () => {
    const source = `{"cities":[${a}]}`;

    expect((await read(source, BY_ID)).error).toContain('--at "cities"');
    expect((await read(source, EXPORTED)).warnings).toEqual([expect.stringContaining('--at "cities"')]);
    expect((await read(source, BY_ID, { at: "citys" })).error).toContain(
      'nothing at "citys"; it has "cities"',
    );
    expect((await read(source.slice(0, -1), BY_ID, { at: "cities" })).error).toContain(
      "the source is cut off",
    );
  });

  test.each([
    '  {"id":1}\n  {"id":2,x}\n  {"id":3}\n  {"id":4}\n',
    '{ "id": 1 }\n{ "id": 2,\n{ "id": 3 }\n{ "id": 4 }\n',
  ])("a broken record does not swallow indented or spaced records behind it: %j", async (source) => {
    expect(await read(source, { type: "field", fields: ["id"], value: "id" }, { skips: true })).toEqual({
      items: ["1=1", "3=3", "4=4"],
      skipped: [2],
    });
  });

  test("lines that are arrays are not poured together", async () => {
    expect((await read("[1]\n[2]", NUMBERED)).error).toContain("--format jsonl");
    expect(await read("[1]\n[2]", NUMBERED, { format: "jsonl" })).toEqual({
      items: ["n00000000=[1]", "n00000001=[2]"],
    });
  });

  test.each([
    '{"id":',
    '{"id":"cut',
    '{"id":9,',
    '{"id":9,"a":[',
    "12 apples",
    '{\n "a": NaN,\n "b": [\n  {"id":9}\n ]\n}',
  ])("the broken record %j takes no other with it, and gives none", async (broken) => {
    expect(await read(`${a}\n${broken}\n${b}\n`, BY_ID, { skips: true })).toEqual({
      items: ITEMS,
      skipped: [2],
    });
  });
});

test.each([
  ["UTF-16 without a mark", "i\0d\0\r\0\n\0a\0"],
  ["UTF-32", "\xff\xfe\0\0{\0\0\0"],
  ["a database of SQLite", "SQLite format 3\0\x10\0\x01\n"],
  ["a file of Redis", "REDIS0011\xfa\tredis-ver"],
  ["a spreadsheet", "PK\x03\x04\x14\0\x06\0"],
  ["gzip within gzip", "\x1f\x8b\x08\0\0"],
])("%s is refused with the ways to import it, and gives no record", async (_, head) => {
  expect(await read(Buffer.from(head, "latin1"), NUMBERED)).toEqual({
    items: [],
    error: expect.stringMatching(/line 1 is not text in .*--encoding.*utf-16le.*export it as CSV or JSON/),
  });
});
