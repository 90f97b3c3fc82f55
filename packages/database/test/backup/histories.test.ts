/* Which moment a restore gives, beside damage, copies and pruning. */
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { copyFile, mkdir, rm, truncate } from "node:fs/promises";
import { basename, join } from "node:path";
import { newFolder, Program } from "@holdfast/workplace";
import { expect, test } from "vitest";
import type { Database } from "../../src/index.ts";
import { openHere } from "../stage.ts";
import { backedUp, contentOf, unbind } from "./stage.ts";

async function sendCounts(db: Database, last: number): Promise<void> {
  for (let count = 1; count <= last; count += 1) {
    await db.put("count", count);
    await db.flushBackup();
  }
}

function timeOf(path = ""): number {
  return Number(basename(path).split("-")[1]);
}

test("a time gives the last moment before it, also from before a restore", async () => {
  const { db, folder, files, reopen, restored } = await backedUp();
  await sendCounts(db, 3);
  await db.close();
  const [, second, third] = await files("0");
  await rm(folder, { recursive: true });
  await sendCounts(await reopen(), 1);

  expect(await (await restored()).get("count")).toBe(1);
  expect(await (await restored({ atMs: timeOf(third) - 1 })).get("count")).toBe(2);
  expect(await (await restored({ atMs: timeOf(second) })).get("count")).toBe(2);
  await expect(restored({ atMs: 1 })).rejects.toMatchObject({ code: "ERR_HOLDFAST_BACKUP_MISSING" });
});

test.each([
  ["missing", (path: string) => rm(path)],
  ["cut off", (path: string) => truncate(path, 100)],
])("a step that is %s is an error that names the moment before it", async (_, harm) => {
  const { db, files, reopen, restored } = await backedUp();
  await sendCounts(db, 3);
  await db.close();
  const [first, second = ""] = await files("0");
  await harm(second);
  const [advice, target] = [`--at ${new Date(timeOf(first)).toISOString()}`, await newFolder()];

  await expect(reopen(target)).rejects.toThrow(advice);
  await expect(restored({ atMs: timeOf(second) })).rejects.toThrow(advice);
  expect(existsSync(join(target, "volume.hf"))).toBe(false);
  expect(await (await restored({ atMs: timeOf(first) })).get("count")).toBe(1);
});

test("a lost blob is an error that names the moment before its object", async () => {
  const { db, files, restored } = await backedUp();
  await sendCounts(db, 1);
  await (await db.objects("files")).put("large", randomBytes(100_000));
  await sendCounts(db, 2);
  await rm((await files("objects"))[0] ?? "");

  await expect(restored()).rejects.toThrow(`--at ${new Date(timeOf((await files("0"))[0])).toISOString()}`);
});

test("steps are merged, and a damaged merged piece is passed by", async () => {
  const { db, files, reopen, warnings } = await backedUp({ closeTimeoutMs: Infinity });
  await sendCounts(db, 33);
  await db.close();
  const [merged = "", ...others] = await files("1");
  await truncate(merged, 100);

  expect(await (await reopen(await newFolder())).get("count")).toBe(33);
  expect([others, warnings.includes("backup.file-bypassed")]).toEqual([[], true]);
});

test("old moments and the blobs of replaced objects leave behind a new base", async () => {
  const { db, files, reopen, restored } = await backedUp({ keepMs: 0, closeTimeoutMs: Infinity });
  const store = await db.objects("files");
  for (const name of ["stays", "replaced", "replaced"]) {
    await store.put(name, randomBytes(100_000));
    await db.flushBackup();
  }
  await db.close();
  const again = await reopen();
  await again.flushBackup();
  await again.put("last", 1);
  const content = await contentOf(again);
  await again.close();

  expect([(await files("histories")).length, (await files("objects")).length]).toEqual([1, 2]);
  expect(await contentOf(await restored())).toEqual(content);
});

test("a sender without keepMs does not replace that of the others by the default", async () => {
  const { db, folder, address, files } = await backedUp({ keepMs: 0 });
  await db.close();

  const other = await openHere(folder, {
    backup: { address, everyMs: 86_400_000, closeTimeoutMs: Infinity },
  });
  // The round at the opening could split the put into two steps, and a step starts no upkeep while one runs.
  await other.flushBackup();
  await other.put("last", 1);
  await other.close();

  expect(await files("histories")).toHaveLength(1);
});

test("a restored database does not forget how long its moments are kept", async () => {
  const { db, address, files } = await backedUp({ keepMs: 0 });
  await db.close();
  const folder = await newFolder();
  const options = { backup: { address, everyMs: 86_400_000, closeTimeoutMs: Infinity } };
  await unbind(address);

  const restored = await openHere(folder, options);
  await restored.flushBackup();
  await restored.put("last", 1);
  await restored.close();

  expect(await files("histories")).toHaveLength(1);
});

test("an unreachable bucket is not taken for an empty one", async () => {
  const folder = await newFolder();

  await expect(openHere(folder, { backup: `${folder}-disk/copies` })).rejects.toThrow("is its disk mounted?");
  expect(existsSync(join(folder, "volume.hf"))).toBe(false);
});

test("another database is refused, and changes nothing", async () => {
  const { files, reopen } = await backedUp({ keepMs: 0 });
  const [other, before] = [await newFolder(), await files()];
  await (await openHere(other)).close();

  await expect(reopen(other)).rejects.toMatchObject({ code: "ERR_HOLDFAST_BACKUP_CONFLICT" });
  expect(await files()).toEqual(before);
});

test.each(["stays", "is deleted"])(
  "a copy of the file goes on with the history of a closed original that %s, and deletes none of it",
  async (fate) => {
    const { db, folder, files, reopen, restored } = await backedUp({ closeTimeoutMs: Infinity });
    await db.put("who", "original");
    await db.close();
    const [copy, before] = [await newFolder(), await files()];
    await mkdir(copy);
    await copyFile(join(folder, "volume.hf"), join(copy, "volume.hf"));
    if (fate !== "stays") await rm(folder, { recursive: true });

    const other = await reopen(copy);
    await other.put("who", "copy");
    await other.close();

    expect(await (await restored()).get("who")).toBe("copy");
    expect(await files()).toEqual(expect.arrayContaining(before));
    expect(await reopen().then((again) => again.get("who"), String)).toMatch(
      fate === "stays" ? "lacks changes" : "copy",
    );
  },
);

test("a database with restoreOnly does not displace an original that goes on", async () => {
  const { db, address, files, restored } = await backedUp();
  await sendCounts(db, 1);
  const before = await files();
  const other = await openHere(await newFolder(), { backup: { address, restoreOnly: true } });
  expect(await other.increment("count", 10)).toBe(11);
  expect(await other.status()).not.toHaveProperty("backup");
  await other.close();
  expect(await files()).toEqual(before);

  await sendCounts(db, 2);

  expect(await (await restored()).get("count")).toBe(2);
});

test("processes that start together restore a missing folder once", { tags: "long" }, async () => {
  const { db, folder, address } = await backedUp();
  await db.put("count", 10);
  await db.close();
  await rm(folder, { recursive: true });
  const text = `let count = 0;
    const log = { debug() {}, info() {}, error() {}, warn: ({ event }) => (count += event === "backup.restored") };
    await (await open(folder, { backup: ${JSON.stringify(address)}, volume: { log } })).increment("count");
    console.log(count);`;

  const counts = await Promise.all([1, 2, 3, 4].map(() => new Program(folder, text).line()));

  expect(counts.map(Number).toSorted((a, b) => a - b)).toEqual([0, 0, 0, 1]);
  expect(await (await openHere(folder)).get("count")).toBe(14);
});
