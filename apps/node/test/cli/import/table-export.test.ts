/* `holdfast export` as CSV and TSV. */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { openHere } from "@holdfast/database/test/stage";
import { newFolder, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import type { OpenOptions } from "../../../src/index.ts";
import { writeTable } from "../../../src/cli/output/table-export.ts";
import { JSON_READER } from "../../../src/cli/output/structured-text.ts";

const place = useWorkplace();

async function folderWith(items: Record<string, unknown>, options?: OpenOptions): Promise<string> {
  const folder = await newFolder();
  const db = await openHere(folder, options);
  await db.batch(Object.entries(items).map(([key, value]) => ({ key, value })));
  await db.close();
  return folder;
}

async function linesOf(folder: string, ...words: string[]): Promise<string[]> {
  return (await place.succeed(["export", folder, "-", "--format", "csv", ...words]))
    .split("\r\n")
    .slice(0, -1);
}

/** A pass over one item with this value. */
async function* passOf(json: string) {
  yield [{ key: Buffer.from("a"), value: Buffer.from(json) }];
}

test("a table has a column for each field, also for one that only the last item has", async () => {
  const folder = await folderWith({
    a: { name: 'Ada "A", L.', at: new Date(0), id: 2n ** 63n },
    b: { name: "", at: null, tags: new Set(["x"]), key: true },
    c: -1.5,
  });
  await place.succeed(["put", folder, "d", '{"id":1234567890123456789,"late":0.30000000000000004}', "--raw"]);

  expect(await linesOf(folder)).toEqual([
    '"_key","name","at","id","tags","key","value","late"',
    '"a","Ada ""A"", L.","1970-01-01T00:00:00.000Z","9223372036854775808",,,,',
    '"b","",,,"[""x""]",true,,',
    '"c",,,,,,-1.5,',
    '"d",,,"1234567890123456789",,,,0.30000000000000004',
  ]);
  expect(await linesOf(folder, "--skip-damage")).toEqual(await linesOf(folder));
});

test("a formula stays text in a cell, a key and a heading, and a negative number gets no apostrophe", async () => {
  const cells = ["=1+1", '=A("a,b")', "+1", "-1+1", "@A1", " =1", "\t1", "\0=1", "＝1", "-5", -5, -5n, "a=1"];
  const folder = await folderWith({ "=k": Object.fromEntries(cells.map((cell, at) => [`=${at}`, cell])) });

  expect(await linesOf(folder)).toEqual([
    `"key",${cells.map((_, at) => `"'=${at}"`).join(",")}`,
    `"'=k","'=1+1","'=A(""a,b"")","'+1","'-1+1","'@A1","' =1","'\t1","'\0=1","'＝1","-5",-5,"-5","a=1"`,
  ]);
});

test("a CSV export has no live formula where the spreadsheet splits at semicolons", async () => {
  const folder = await folderWith({ u: { name: 'x;=1+1;"=2', note: "hello\n=2+2,@a\t+b|-c" } });

  expect((await linesOf(folder))[1]).toBe(`"u","x;'=1+1;'""=2","hello\n'=2+2,'@a\t'+b|'-c"`);
  expect((await linesOf(folder, "--cells", "plain"))[1]).toBe(`"u","x;=1+1;""=2","hello\n=2+2,@a\t+b|-c"`);
});

test("a table has the chosen separator, decimal mark and fields", async () => {
  const folder = await folderWith({ a: { n: -1.5, t: "1.5", at: { zip: "007" }, secret: 1 }, b: 2.5 });
  const words = ["--separator", ";", "--decimal", ",", "--fields", "key,at.zip,t,n,value,typo"];

  const { stdout, stderr } = await place.run(["export", folder, "-", "--format", "csv", ...words]);

  expect(stdout).toBe('"key";"at.zip";"t";"n";"value";"typo"\r\n"a";"007";"1.5";-1,5;;\r\n"b";;;;2,5;\r\n');
  expect(stderr).toMatch(/^[^\n]*no item has the field "typo"[^\n]*\n$/);
});

test("an export takes the ranges of scan, and that of a collection keeps its indexes", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const items = ["a1", "b1", "b2", "b3", "c1"].map((key, at) => ({ key, value: { n: -at } }));
  await db.batch(items);
  await (await db.collection("c", { indexes: { n: { fields: ["n"] } } })).batch(items);
  const keysOf = async (...words: string[]): Promise<string> =>
    (await linesOf(folder, ...words))
      .slice(1)
      .map((line) => line.slice(1, 3))
      .join();

  for (const source of [[], ["--collection", "c"]]) {
    expect(await keysOf(...source, "--from", "b2", "--to", "c1")).toBe("b2,b3,c1");
    expect(await keysOf(...source, "--prefix", "b", "--reverse", "--limit", "2")).toBe("b3,b2");
  }
  expect(await keysOf("--collection", "c", "--index", "n", "--from", "-3", "--to", "-2")).toBe("b3,b2");
  await place.succeed(["export", folder, "part.jsonl", "--collection", "c", "--prefix", "b"]);
  await place.succeed(["import", folder, "part.jsonl", "--collection", "part"]);
  expect(await keysOf("--collection", "part", "--index", "n")).toBe("b3,b2,b1");
});

test.each([
  ["people.xlsx", "", "end the name with .csv"],
  ["people.ODS", "--format csv", "end the name with .csv"],
  ["people.csv.gz", "", "use a pipe"],
  ["people.txt", "--fields a", "add --format csv"],
  ["people.jsonl", "--index a", "add --format csv"],
  ["people.csv", "--decimal ,", "--separator ';'"],
  ["people.csv", "--fields a,,b", "different names"],
  ["people.csv", "--prefix a --skip-damage", "takes no range"],
])("an export to %s %s writes nothing else than was asked for", async (file, flags, advice) => {
  const result = await place.run(["export", await folderWith({}), file, ...flags.split(" ").filter(Boolean)]);

  expect(result).toMatchObject({ code: 2, stderr: expect.stringContaining(advice) });
  expect(existsSync(place.path(file))).toBe(false);
});

test("the values of a dataset of text or bytes are not read as JSON", async () => {
  const texts = await folderWith({ a: "1.10", b: '{"c":1}' }, { encoding: "text" });
  const bytes = await folderWith({ a: Uint8Array.of(0xc1, 0xc3) }, { encoding: "bytes" });

  expect(await linesOf(texts)).toEqual(['"key","value"', '"a","1.10"', '"b","{""c"":1}"']);
  expect(await linesOf(bytes)).toEqual(['"key","value"', '"a","base64:wcM="']);
});

test("the name of the file chooses the format, and import reads the table of a collection", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  await (await db.collection("people")).put("007", { name: "Zoë\nB.", at: new Date(0) });
  const exported = async (file: string, ...words: string[]): Promise<string> => {
    await place.succeed(["export", folder, file, "--collection", "people", ...words]);
    return await readFile(place.path(file), "utf8");
  };

  expect(await exported("p.TSV")).toBe(
    '\uFEFF"key"\t"name"\t"at"\r\n"007"\t"Zoë\nB."\t"1970-01-01T00:00:00.000Z"\r\n',
  );
  expect(await exported("lines.csv", "--format", "jsonl")).toMatch(/^\{"key":"007"/);
  await exported("p.csv");
  await place.succeed([
    "import",
    folder,
    "p.csv",
    "--collection",
    "copy",
    "--key",
    "key",
    "--types",
    "at=date",
  ]);
  expect(await (await db.collection("copy")).get("007")).toEqual({
    key: "007",
    name: "Zoë\nB.",
    at: new Date(0),
  });
});

test.each([
  ["a field that appears after the header", "{}", '{"new":1}', "got a new field during the export"],
  ["half a character", '{"t":""}', String.raw`{"t":"\ud800"}`, 'the item "a", in the column "t", has half'],
  ["a name that is too long", `{"${"n".repeat(2 ** 20 + 1)}":1}`, "{}", "too much for a table"],
  [
    "too many fields",
    JSON.stringify(Object.fromEntries(new Uint8Array(16_384).entries())),
    "{}",
    "too much for a table",
  ],
])("a table is refused for %s", async (_, header, rows, cause) => {
  const output = {
    table: { separator: "," },
    read: JSON_READER,
    isFile: false,
    write: async () => true,
    warn: () => {},
  };

  await expect(writeTable({ header: passOf(header), rows: passOf(rows) }, output)).rejects.toThrow(cause);
});
