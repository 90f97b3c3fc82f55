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

  for (const [source, code] of [
    ["key,value\na,1.10\n", 2],
    [`key\tvalue\na\t${LONG_ID}\n`, 2],
    [`{"a":{"id":${LONG_ID}}}`, 0],
    ['{"key":"a","value":"1.10"}', 0],
  ] as const)
    expect(await load(source, "--dry-run")).toMatchObject({
      code,
      stderr: expect.stringContaining("programs that read JSON get 1"),
    });
  expect(await load("key,value\na,12\n", "--dry-run")).toMatchObject({ code: 0, stderr: "" });
});

test("structured values are readable, and their JSON keeps its fields and imports", async () => {
  const { printed, load } = await folderWith(
    { a: { at: new Date(0), ids: new Set([1n]) }, b: true },
    { encoding: "structured" },
  );
  const lines = "a\t{ at: 1970-01-01T00:00:00.000Z, ids: Set(1) { 1n } }\nb\ttrue\n";
  const json = await printed("get", "b", "--json");

  expect(await printed("scan")).toBe(lines);
  expect(await printed("get", "a", "b")).toBe(lines);
  expect(JSON.parse(json)).toEqual({
    key: "Yg==",
    value: "wcM=",
    encoding: "base64",
    readable: { key: "b", value: "true" },
  });
  expect(await printed("scan", "--keys-only", "--json")).toBe('{"key":"a"}\n{"key":"b"}\n');
  expect(await load(json)).toMatchObject({ code: 0, stderr: "" });
  expect(await load('{"key":"Yg==","value":"wcE=","encoding":"base64"}')).toMatchObject({ code: 2 });
  expect((await (await folderWith({ plain: 1 })).load(json)).stderr).toContain(
    'only with the encoding "structured"',
  );
});

test("watch shows a structured value readably", async () => {
  const { run, reopen } = await folderWith({ a: 1 }, { encoding: "structured" });
  const db = await reopen();
  const position = await db.watch().ready;
  await db.put("b", [2n]);

  expect((await run("watch", "--from", position, "--limit", "1")).stdout).toBe("+\tb\t[ 2n ]\n");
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
  const call = ["id,n\n1,a\n2,b\n1,c\n2,d\n", "--key", "id", "--prefix", "user/", "--batch", "1"] as const;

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
