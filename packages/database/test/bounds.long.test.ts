/* Memory, disk and the event loop are used in proportion to the job, and input far beyond a limit is refused before the work. */
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { stat } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { promisify } from "node:util";
import { HOLDFAST, newFolder } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { openHere } from "./stage.ts";

const MIB = 1024 * 1024;

/** Runs calls on `db` in a process with a heap of 256 MiB, and resolves with the code of their error. */
async function refusalOf(calls: string): Promise<string> {
  const program = `
    const { open } = await import(${JSON.stringify(HOLDFAST)});
    const db = await open(":memory:");
    console.log(await (async () => { ${calls} })().then(() => "no error", (error) => error.code));
    process.exit();`;
  const words = ["--max-old-space-size=256", "--input-type=module", "--eval", program];
  return (await promisify(execFile)(process.execPath, words)).stdout.trim();
}

/** The turns that the event loop makes during some work. */
async function turnsDuring(work: () => Promise<unknown>): Promise<number> {
  let turnsCount = 0;
  const count = (): void => {
    turnsCount += 1;
    next = setImmediate(count);
  };
  let next = setImmediate(count);
  await work().finally(() => clearImmediate(next));
  return turnsCount;
}

test.each(["ignoreCase", "descending"])(
  "a huge text in an index with %s does not end the process",
  async (option) => {
    expect(
      await refusalOf(`
      const users = await db.collection("users", { indexes: { name: { fields: [{ path: "name", ${option}: true }] } } });
      const name = "Ä".repeat(7_000_000);
      await users.put("bo", { name: "Bo" });
      if ((await users.by("name").count({ startsWith: name })) > 0) return;
      await users.put("ada", { name });`),
    ).toBe("ERR_HOLDFAST_NOT_INDEXABLE");
  },
);

test("a batch with millions of index entries does not end the process", async () => {
  expect(
    await refusalOf(`
      const posts = await db.collection("posts", { indexes: { tag: { fields: [{ path: "tags", each: true }] } } });
      const tags = Array.from({ length: 300 }, (_, at) => "tag" + at);
      await posts.batch(Array.from({ length: 10_000 }, (_, at) => ({ key: "post" + at, value: { tags } })));`),
  ).toBe("ERR_HOLDFAST_TRANSACTION_TOO_LARGE");
});

test("reads behind deleted items do not block the event loop", async () => {
  const db = await openHere(await newFolder());
  const numberedKey = (number: number): string => `log/${String(number).padStart(9, "0")}`;
  for (let from = 0; from < 41_000; from += 1000)
    await db.batch(Array.from({ length: 1000 }, (_, at) => ({ key: numberedKey(from + at), value: at })));
  // The snapshot keeps merges from dropping the deletions.
  await db.snapshot("before");
  await db.deleteRange({ prefix: "log/", before: numberedKey(40_000) });
  const oldest = async (): Promise<unknown> => (await db.page({ prefix: "log/", limit: 1 }))[0]?.key;
  // From here on all blocks are cached, so no read waits for the disk.
  await oldest();
  let turnsCount = 0;

  for (let round = 0; round < 10; round += 1) {
    // An item among the deletions makes the next read pass all of them again.
    await db.put(numberedKey(0), 0);
    await db.delete(numberedKey(0));
    turnsCount += await turnsDuring(async () => expect(await oldest()).toBe(numberedKey(40_000)));
  }

  expect(turnsCount).toBeGreaterThan(10);
});

test("a count of cached items does not block the event loop", async () => {
  const db = await openHere(":memory:");
  for (let from = 0; from < 40_000; from += 1000)
    await db.batch(Array.from({ length: 1000 }, (_, at) => ({ key: `k${from + at}`, value: at })));
  await db.count();

  expect(await turnsDuring(async () => expect(await db.count()).toBe(40_000))).toBeGreaterThan(2);
});

test("a log that deleteRange trims does not grow the folder to six times its size", async () => {
  const folder = await newFolder();
  const db = await openHere(folder, { encoding: "bytes", durability: "relaxed" });
  const value = randomBytes(4000);
  const numberedKey = (number: number): string => String(number).padStart(9, "0");

  for (let end = 125; end <= 33_000; end += 125) {
    await db.batch(Array.from({ length: 125 }, (_, at) => ({ key: numberedKey(end - 125 + at), value })));
    if (end > 7500 && end % 750 === 0) await db.deleteRange({ before: numberedKey(end - 7500) });
  }

  expect(await db.count()).toBe(7500);
  expect((await stat(join(folder, "volume.hf"))).size).toBeLessThanOrEqual(128 * MIB);
});

test("many short streams at once do not grow the folder to a hundred times their size", async () => {
  const folder = await newFolder();
  const uploads = await (await openHere(folder)).objects("uploads");
  const thumbnail = Buffer.alloc(20 * 1024, 1);

  await Promise.all(
    Array.from({ length: 300 }, (_, at) => uploads.put(`t${at}`, Readable.from([thumbnail]))),
  );

  expect(await uploads.stat("t299")).toMatchObject({ size: thumbnail.length });
  expect((await stat(join(folder, "volume.hf"))).size).toBeLessThanOrEqual(64 * MIB);
});
