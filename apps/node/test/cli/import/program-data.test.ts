/* Commands show and move what programs store. */
import { writeFile } from "node:fs/promises";
import { openHere } from "@holdfast/database/test/stage";
import { newFolder, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import type { OpenOptions } from "../../../src/index.ts";

const LONG_ID = "1234567890123456789";

const place = useWorkplace();

/** A closed database with these items, and commands on it. */
async function folderWith(items: Record<string, unknown>, options?: OpenOptions) {
  const folder = await newFolder();
  const db = await openHere(folder, options);
  for (const [key, value] of Object.entries(items)) await db.put(key, value);
  await db.close();
  const run = (command: string, ...words: string[]) => place.run([command, folder, ...words]);
  return {
    folder,
    run,
    printed: (command: string, ...words: string[]) => place.succeed([command, folder, ...words]),
    load: (input: string, ...words: string[]) => place.run(["import", folder, "-", ...words], { input }),
    reopen: () => openHere(folder, options),
  };
}

test.each([{}, { used: true }])(
  "imported strings do not become numbers in a folder with %j",
  async (items) => {
    const { load, reopen } = await folderWith(items);

    await load('{"a":"1.10","b":"dark","c":3}');
    await load(`[{"id":"d","n":"${LONG_ID}"}]`, "--key", "id", "--value", "n");
    await load('{"e":"[1]"}', "--raw");
    await load("key,value\nf,1.10\n", "--string");

    expect(await (await reopen()).getMany(["a", "b", "c", "d", "e", "f"])).toEqual([
      "1.10",
      "dark",
      3,
      LONG_ID,
      [1],
      "1.10",
    ]);
  },
);

test("programs that read text get no quotes", async () => {
  const { load, reopen } = await folderWith({ used: "yes" }, { encoding: "text" });

  await load('{"a":"1.10"}');

  expect(await (await reopen()).get("a")).toBe("1.10");
});

test("no format changes a number in silence", async () => {
  const { load } = await folderWith({ used: true });

  for (const source of [
    "key,value\na,1.10\n",
    `key\tvalue\na\t${LONG_ID}\n`,
    `{"a":{"id":${LONG_ID}}}`,
    '{"key":"a","value":"1.10"}',
  ])
    expect(await load(source, "--dry-run")).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("programs would get 1"),
    });
  expect(await load("key,value\na,12\n", "--dry-run")).toMatchObject({ code: 0, stderr: "" });
});

test("a date leaves the command line as JSON, and an import restores it", async () => {
  const value = { at: new Date(0), ids: new Set([1n]) };
  const { printed, load } = await folderWith({ a: value, b: true });
  const json = '{"at":"1970-01-01T00:00:00.000Z","ids":["1"]}';
  const line = await printed("get", "a", "--json");
  const copy = await folderWith({ plain: 1 });

  expect(await printed("get", "a")).toBe(json);
  expect(await printed("scan")).toBe(`a\t${json}\nb\ttrue\n`);
  expect(await printed("get", "a", "b")).toBe(`a\t${json}\nb\ttrue\n`);
  expect(JSON.parse(line)).toEqual({
    key: "a",
    value: json,
    "holdfast:types": { "/at": "Date", "/ids": "Set", "/ids/0": "bigint" },
  });
  expect(await printed("scan", "--json")).toBe(`${line}{"key":"b","value":"true"}\n`);
  const exported = (await printed("scan", "--json")).replace("}\n", ',"holdfast:values":"json"}\n');
  expect(await printed("export", "-")).toBe(exported);
  expect(await printed("export", "-", "--skip-damage")).toBe(exported);
  expect(await printed("scan", "--keys-only", "--json")).toBe('{"key":"a"}\n{"key":"b"}\n');
  expect(await copy.load(line)).toMatchObject({ code: 0, stderr: "" });
  expect(await (await copy.reopen()).get("a")).toEqual(value);
  expect(await load('{"key":"Yg==","value":"wcE=","encoding":"base64"}')).toMatchObject({ code: 2 });
});

test("get gives an imported date as JSON before any program has opened the copy", async () => {
  const [source, copy] = [await folderWith({ a: new Date(0) }), await folderWith({})];

  await copy.load(await source.printed("export", "-"));

  expect(await copy.printed("get", "a")).toBe('"1970-01-01T00:00:00.000Z"');
});

test("a structured value that an earlier release has written in base64 still imports", async () => {
  const { load, reopen } = await folderWith({ plain: 1 });
  const line = '{"key":"Yg==","value":"wdb/AAAAAA==","encoding":"base64","readable":{"key":"b","value":"…"}}';

  expect(await load(line)).toMatchObject({ code: 0, stderr: "" });
  expect(await (await reopen()).get("b")).toEqual(new Date(0));
});

test.each([
  ['{"at":"tomorrow"}', { "/at": "Date" }, 'the type "Date" for "/at", but its value there has another form'],
  ['{"when":1}', { "/at": "Date" }, 'a type for "/at", but its value has nothing there'],
  ['"1.5"', { "": "bigint" }, "has another form"],
  ["[300]", { "": "Int8Array" }, "has another form"],
  ["[[1]]", { "": "Map" }, "has another form"],
  ['"/(/"', { "": "RegExp" }, "has another form"],
  ["1", { "": "constructor" }, "knows no such type"],
  ["null", { "": "undefined" }, "its value is undefined"],
  ["{", {}, "its value is not JSON"],
  ["1", [], "not an object of paths and types"],
  ["[".repeat(300) + "]".repeat(300), {}, "more than 256 levels"],
])("types that do not fit their value are refused: case %#", async (value, types, cause) => {
  const { load } = await folderWith({});

  expect(await load(JSON.stringify({ key: "a", value, "holdfast:types": types }))).toMatchObject({
    code: 2,
    stderr: expect.stringContaining(cause),
  });
});

test("a value whose paths would exceed the longest line still comes through an export", async () => {
  const value = { ["n".repeat(10_000)]: Array.from({ length: 1000 }, () => 1n) };
  const [source, copy] = [await folderWith({ a: value }), await folderWith({})];
  const line = await source.printed("export", "-");

  await copy.load(line);

  expect(JSON.parse(line)).toMatchObject({ encoding: "base64" });
  expect(await (await copy.reopen()).get("a")).toEqual(value);
});

test("watch shows a value with types as JSON", async () => {
  const { run, reopen } = await folderWith({ a: 1 });
  const db = await reopen();
  const position = await db.watch().ready;
  await db.put("b", [2n]);
  const watch = ["--from", position, "--limit", "1"];

  expect((await run("watch", ...watch)).stdout).toBe('+\tb\t["2"]\n');
  expect(JSON.parse((await run("watch", ...watch, "--json")).stdout)).toMatchObject({
    value: '["2"]',
    "holdfast:types": { "/0": "bigint" },
  });
});

test("imported text is not read as a number", async () => {
  const exported = await (await folderWith({ a: "1.10" }, { encoding: "text" })).printed("export", "-");
  const [empty, used] = [await folderWith({}), await folderWith({ b: 1 })];

  expect(await empty.load(exported, "--dry-run")).toMatchObject({ code: 0, stderr: "" });
  expect(await place.succeed(["dataset", "info", empty.folder, "main"])).not.toContain("holdfast:values");
  expect(await empty.load(exported)).toMatchObject({ code: 0, stderr: "" });
  expect(await (await empty.reopen()).get("a")).toBe("1.10");
  expect(await used.load(exported)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('the export has the encoding "text", but "main" has the encoding "json"'),
  });
  expect(await used.load(exported, "--string")).toMatchObject({ code: 0 });
  expect(await (await used.reopen()).get("a")).toBe("1.10");
});

test("bytes that look like a value with types stay bytes", async () => {
  // A date, and a text in a longer form than the codec writes.
  const items = {
    a: Buffer.from("c1d7ff0000000400000001", "hex"),
    b: Buffer.from("c1d9086162636465666768", "hex"),
  };
  const exported = await (await folderWith(items, { encoding: "bytes" })).printed("export", "-");
  const [recorded, unrecorded, last] = [await folderWith({}), await folderWith({}), await folderWith({})];

  await recorded.load(exported);
  await unrecorded.load(exported.replace(',"holdfast:values":"bytes"', ""), "--raw");
  await last.load(await unrecorded.printed("export", "-"), "--raw");

  expect(exported).not.toContain("holdfast:types");
  expect(await recorded.printed("export", "-")).toBe(exported);
  expect(await (await openHere(last.folder, { encoding: "bytes" })).getMany(["a", "b"])).toEqual(
    Object.values(items).map((bytes) => new Uint8Array(bytes)),
  );
});

test("a binary number is not taken for a structured value", async () => {
  const { printed } = await folderWith({ a: Uint8Array.of(0xc1, 0xa2, 0, 0) }, { encoding: "bytes" });

  expect(await printed("scan")).toBe("a\tbase64:waIAAA==\n");
});

test("an import follows ids that have jumped, and never sets them back", async () => {
  const { load, printed, reopen } = await folderWith({});
  const record = (nextId: bigint): string => `{"key":"a","value":"1","nextId":"${nextId}"}\n`;

  await load(record(2n ** 60n), "--dry-run");
  await load(record(2n ** 54n + 1n) + record(5n));

  expect(await printed("export", "-", "--skip-damage")).toBe(record(2n ** 54n + 1n));
  expect(await (await reopen()).allocateIds(1)).toBe(2n ** 54n + 1n);
});

test("an import puts its prefix before the keys, and counts each replaced item once", async () => {
  const { load, printed } = await folderWith({ "2": 0, "user/1": 0 });
  const call = [
    "id,n\n1,a\n2,b\n1,c\n2,d\n",
    "--key",
    "id",
    "--prefix",
    "user/",
    "--batch",
    "1",
    "--replace",
  ] as const;

  expect((await load(...call, "--dry-run")).stdout).toContain("would replace 1 existing item\n");
  const many = `id,n\n${Array.from({ length: 5000 }, (_, index) => `${5000 - index},a\n`).join("")}`;
  expect((await load(many, ...call.slice(1), "--dry-run")).stdout).toContain(
    "would replace 1 existing item\n",
  );
  expect((await load(...call)).stdout).toContain("replaced 1 existing item\n");
  expect(await printed("scan", "--keys-only")).toBe("2\nuser/1\nuser/2\n");
});

test("a dry run deletes nothing, and a bound outside the prefix does not pass in silence", async () => {
  const { printed } = await folderWith({ "order/2026-01": 1, "order/2026-04": 2, z: 3 });

  expect(await printed("del", "--prefix", "order/", "--dry-run")).toBe(
    'would delete 2 items from "order/2026-01" to "order/2026-04"\n',
  );
  expect(await printed("del", "z", "z", "y", "--dry-run")).toBe("would delete 1 item\n");
});

test("an empty export names the datasets that have items, and keeps the next id", async () => {
  const { run, reopen } = await folderWith({});
  const db = await reopen();
  await db.dataset("blank");
  await (await db.dataset("users")).put("a", 1);
  await db.allocateIds(4);
  await db.close();

  const exported = await run("export", "-");
  const copy = await folderWith({});
  const file = `${await newFolder()}.jsonl`;
  await writeFile(file, exported.stdout);

  expect(exported).toMatchObject({ code: 0, stderr: expect.stringMatching(/add --dataset users\n$/) });
  expect(await run("export", "-", "--dataset", "blank")).toMatchObject({ code: 0, stdout: "" });
  expect(await copy.run("import", file)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining("imported 0 records"),
  });
  const imported = await copy.reopen();
  expect([await imported.count(), await imported.allocateIds(1)]).toEqual([0, 5n]);
});
