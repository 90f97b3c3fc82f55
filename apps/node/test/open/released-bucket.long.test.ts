/* The continuous backup of a release is restored and continued. `fixtures/make-bucket.mjs` says what it holds. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { brotliDecompressSync } from "node:zlib";
import { openHere } from "@holdfast/database/test/stage";
import { newFolder } from "@holdfast/workplace";
import { expect, test } from "vitest";

function fixture(name: string): Buffer {
  return brotliDecompressSync(readFileSync(new URL(`../fixtures/0.3.0/${name}.br`, import.meta.url)));
}

function write(path: string, bytes: Buffer): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, bytes);
}

async function bucketWithout(pattern: RegExp): Promise<string> {
  const folder = await newFolder();
  for (const [key, bytes] of Object.entries<string>(JSON.parse(fixture("bucket.json").toString())))
    if (!pattern.test(key)) write(join(folder, key), Buffer.from(bytes, "base64"));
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
  const [folder, backup] = [await newFolder(), await bucketWithout(/^$/)];
  write(join(folder, "volume.hf"), fixture("backed-up.hf"));
  const db = await openHere(folder, { backup });

  await db.increment("count");
  await db.flushBackup();
  await db.close();

  expect(await (await openHere(await newFolder(), { backup })).get("count")).toBe(35);
});
