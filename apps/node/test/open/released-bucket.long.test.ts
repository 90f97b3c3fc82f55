/* The continuous backups of a release are restored and continued. `make-bucket.mjs` and `make-histories.mjs` say what they hold. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { brotliDecompressSync } from "node:zlib";
import { all, openHere } from "@holdfast/database/test/stage";
import { SILENT_LOGGER } from "@holdfast/environment";
import { newFolder } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import { runHere } from "../run-here.ts";

function fixture(name: string): Buffer {
  return brotliDecompressSync(readFileSync(new URL(`../fixtures/0.3.0/${name}.br`, import.meta.url)));
}

function write(path: string, bytes: Buffer): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, bytes);
}

async function bucketWithout(pattern: RegExp, name = "bucket.json"): Promise<string> {
  const folder = await newFolder();
  for (const [key, bytes] of Object.entries<string>(JSON.parse(fixture(name).toString())))
    if (!pattern.test(key)) write(join(folder, key), Buffer.from(bytes, "base64"));
  return folder;
}

async function folderOf(name: string): Promise<string> {
  const folder = await newFolder();
  write(join(folder, "volume.hf"), fixture(name));
  return folder;
}

test.each([
  ["all files", /^$/, 34],
  ["the first history", /follows/, 33],
  ["its steps without the merged one", /follows|\/1\//, 33],
])("a backup of format 6 is restored from %s", async (_, leftOut, count) => {
  const db = await openHere(await newFolder(), { backup: await bucketWithout(leftOut) });

  expect(await db.getMany(["count", "deleted", "expiring"])).toEqual([count, undefined, 1]);
  expect(await db.datasets()).not.toContain("destroyed");
  expect(await (await db.queue("mail")).get("first")).toMatchObject({ data: "hello" });
  expect(await text((await db.objects("files")).stream("log"))).toBe(`${"x".repeat(100_000)}end`);
});

test("a database of format 6 goes on with its backup", async () => {
  const [folder, backup] = [await folderOf("backed-up.hf"), await bucketWithout(/^$/)];
  const db = await openHere(folder, { backup });

  await db.increment("count");
  await db.flushBackup();
  await db.close();

  expect(await (await openHere(await newFolder(), { backup })).get("count")).toBe(35);
});

test("a restored database continues a chain of format 6, without the items of its destroyed dataset", async () => {
  const backup = await bucketWithout(/follows/);
  const bases = () =>
    readdirSync(backup, { recursive: true, encoding: "utf8" }).filter((key) => key.includes("/base/"));
  const before = bases();
  const db = await openHere(await newFolder(), { backup: { address: backup, keepMs: Infinity } });

  await (await db.dataset("new")).put("only", 1);
  await (await db.objects("files")).append("log", " today");
  await (await db.objects("files")).put("new", "bytes");
  await db.flushBackup();
  await db.close();

  expect(bases()).toEqual(before);
  const heir = await openHere(await newFolder(), { backup });
  expect(await all((await heir.dataset("new")).scan())).toMatchObject([{ key: "only" }]);
  expect(await text((await heir.objects("files")).stream("log"))).toMatch(/xend today$/);
  expect(await text((await heir.objects("files")).stream("new"))).toBe("bytes");
});

describe("in a backup of format 6 with a history of each kind", () => {
  const LOG = `${"x".repeat(100_000)} original`;
  const RESTORED = { writer: "restored", late: true, log: `${LOG} restored` };
  const HEIR = { writer: "heir", log: `${LOG} restored heir` };

  test.each([
    ["the original", "36ca9fff4132", { writer: "original", log: LOG }],
    ["the restored database", "a04a7bf77613", RESTORED],
    ["its copy", "539dceb55325", { writer: "copy", log: `${LOG} restored copy` }],
    ["the copy that took over", "63d86809de8f", HEIR],
  ])("--history restores %s", async (_, id, contents) => {
    expect(await restore(await bucketWithout(/^$/, "histories.json"), "--history", id)).toEqual(contents);
  });

  test.each([
    ["the database that took over", /^$/, HEIR],
    ["the restored database and not its copy, before the take-over", /63d86809de8f/, RESTORED],
  ])("a restore chooses %s", async (_, leftOut, contents) => {
    expect(await restore(await bucketWithout(leftOut, "histories.json"))).toEqual(contents);
  });

  test("the last sender goes on, and also sends what the release had left unsent", async () => {
    const backup = await bucketWithout(/^$/, "histories.json");
    const db = await openHere(await folderOf("heir.hf"), { backup });

    await (await db.objects("files")).append("log", " today");
    await db.flushBackup();
    await db.close();

    expect(await restore(backup)).toEqual({ ...HEIR, unsent: true, log: `${HEIR.log} today` });
  });

  test("the replaced database does not get the address back", async () => {
    const backup = await bucketWithout(/^$/, "histories.json");
    const db = await openHere(await folderOf("replaced.hf"), { backup, volume: { log: SILENT_LOGGER } });

    await db.put("writer", "replaced");

    await expect(db.flushBackup()).rejects.toMatchObject({ code: "ERR_HOLDFAST_BACKUP_CONFLICT" });
  });
});

async function restore(bucket: string, ...flags: string[]): Promise<unknown> {
  const folder = await newFolder();
  expect(await runHere(["restore", `${bucket}/`, `${folder}/`, ...flags])).toMatchObject({ code: 0 });
  const db = await openHere(folder);
  const [writer, late, unsent] = await db.getMany(["writer", "late", "unsent"]);
  return { writer, late, unsent, log: await text((await db.objects("files")).stream("log")) };
}
