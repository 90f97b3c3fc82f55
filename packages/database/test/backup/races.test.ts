/* Restores beside late PUTs, pruning and writes. */
import { randomBytes } from "node:crypto";
import { copyFile, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { buffer } from "node:stream/consumers";
import { type Bucket, openBucket, verifyMoments, withMoment } from "@holdfast/backup";
import { SILENT_LOGGER } from "@holdfast/environment";
import { BackupError } from "@holdfast/member";
import { newFolder } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import type { Database } from "../../src/index.ts";
import { openHere } from "../stage.ts";
import { answering, backedUp, unbind } from "./stage.ts";

const PRUNING = { keepMs: 0, closeTimeoutMs: Infinity };

const MISSING = { code: "ERR_HOLDFAST_BACKUP_MISSING" };

/** Sends one step, and lets its upkeep end. */
async function finishWith(db: Database, value: string): Promise<void> {
  await db.flushBackup();
  await db.put("who", value);
  await db.flushBackup();
  await db.close();
}

/** Takes a file out of the bucket. The result lets it land. */
async function delay(path = ""): Promise<() => Promise<void>> {
  const bytes = await readFile(path);
  await rm(path);
  return async () => {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, bytes);
  };
}

function timeOf(path = ""): number {
  return Number(basename(path).split("-")[1]);
}

test("the last step of a lost machine lands late, and does not displace the restored database", async () => {
  const { db, files, reopen, restored } = await backedUp();
  await finishWith(db, "lost");
  const land = await delay((await files("0")).at(-1));
  await finishWith(await reopen(await newFolder()), "restored");

  await land();

  expect(await (await restored()).get("who")).toBe("restored");
});

test("the first base of a lost machine lands late, and a restore does not silently prefer it", async () => {
  const { db, files, reopen, restored } = await backedUp();
  await db.close();
  const land = await delay((await files("base"))[0]);
  // An empty disk is refused at such an address. A database that exists goes on.
  const next = await newFolder();
  await (await openHere(next)).close();
  await finishWith(await reopen(next), "next");

  await land();

  const history = await restored().then(
    () => undefined,
    ({ message }) => /.*--history (\w+)/.exec(message)?.[1],
  );
  expect(await (await restored({ history })).get("who")).toBe("next");
});

test("an original that restarts after its successor has written is refused, and does not take the address back", async () => {
  const { db, files, reopen, restored } = await backedUp();
  await db.close();
  await finishWith(await reopen(await newFolder()), "successor");
  const before = await files();

  await expect(reopen()).rejects.toMatchObject({ code: "ERR_HOLDFAST_BACKUP_CONFLICT" });

  expect([await files(), await (await restored()).get("who")]).toEqual([before, "successor"]);
});

test.each([
  [1, "restored"],
  [Infinity, expect.stringContaining("raise its keepMs")],
])(
  "a restore whose moment is pruned %d times reports no damage",
  { tags: "long" },
  async (count, outcome) => {
    const { db, address, reopen } = await backedUp(PRUNING);
    await db.close();
    const access = {
      bucket: await openBucket(address),
      signal: new AbortController().signal,
      log: SILENT_LOGGER,
    };
    let attempt = 0;

    const result = withMoment(access, {}, async ({ read }) => {
      if ((attempt += 1) <= count) await finishWith(await reopen(), `attempt ${attempt}`);
      await buffer(read());
      return "restored";
    });

    expect(await result.catch(String)).toEqual(outcome);
  },
);

test("steps that an interrupted pruning has left are not taken for damage", async () => {
  const { db, address, files, restored } = await backedUp({ closeTimeoutMs: Infinity });
  await db.put("who", "early");
  await db.flushBackup();
  // These outweigh the first base.
  await Promise.all(
    [1, 2, 3, 4, 5, 6].map((key) => db.put(`${key}`, randomBytes(200_000).toString("base64"))),
  );
  await db.close();
  const [first = "", second] = await files("base");

  await rm(first);

  const access = { bucket: await openBucket(address), signal: new AbortController().signal };
  expect(await verifyMoments(access)).toMatchObject([{ problems: [] }]);
  await expect(restored({ atMs: timeOf(second) - 1 })).rejects.toThrow(
    `the next one is ${new Date(timeOf(second)).toISOString()}`,
  );
});

test("a pruned time of a restored database does not give the last moment of its parent", async () => {
  const { db, files, reopen, restored } = await backedUp(PRUNING);
  await db.close();
  const folder = await newFolder();
  await (await reopen(folder)).close();

  await finishWith(await reopen(folder), "child");

  await expect(restored({ atMs: timeOf((await files("base")).at(-1)) - 1 })).rejects.toMatchObject(MISSING);
});

test("a restore of a time has no write that began after it", async () => {
  const { db, files, restored } = await backedUp({}, { durability: "relaxed" });
  const sent = new AbortController();
  await db.put("beganMs", Date.now());

  const flushed = db.flushBackup().finally(() => sent.abort());
  while (!sent.signal.aborted) await db.put("beganMs", Date.now());
  await flushed;

  const atMs = timeOf((await files("0"))[0]);
  expect(await (await restored({ atMs })).get("beganMs")).toBeLessThanOrEqual(atMs);
});

test("a restore of an earlier time does not undo a longer keepMs that an idle database was given", async () => {
  const { db, folder, address, files } = await backedUp({ keepMs: 1e6 });
  await db.close();
  const idle = await openHere(folder, { backup: { address, keepMs: 9e9 } });
  await idle.flushBackup();
  await idle.close();

  const access = {
    bucket: await openBucket(address),
    signal: new AbortController().signal,
    log: SILENT_LOGGER,
  };
  const atMs = timeOf((await files("base"))[0]);
  const state = await withMoment(access, { atMs }, async ({ senderState }) => JSON.parse(senderState));

  expect(state).toMatchObject({ keepMs: 9e9 });
});

test("an idle database keeps trying to get its address back after an outage", async () => {
  const { db, address, seized, restored } = await answering();
  const failed = await seized();
  await expect.poll(async () => (await db.status()).backup?.stop).toBe("lost");
  const bucket = await openBucket(address);
  const list: Bucket["list"] = bucket.list.bind(bucket);
  const lists = vi.spyOn<Bucket, "list">(Object.getPrototypeOf(bucket), "list");
  onTestFinished(() => lists.mockRestore());
  lists.mockImplementation((folder, options) => {
    if (folder !== "claims/") return list(folder, options);
    throw new BackupError("ERR_HOLDFAST_BACKUP_UNAVAILABLE", "down");
  });
  await failed.close();
  lists.mockClear();
  await expect.poll(() => lists.mock.calls.length).toBeGreaterThan(3);

  lists.mockRestore();

  await expect.poll(() => db.put("who", "survivor")).toBeUndefined();
  await db.flushBackup();
  expect(await (await restored()).get("who")).toBe("survivor");
});

test("a failed deploy with another keepMs sends no step, which would make the former folder outdated", async () => {
  const { db, address, files } = await backedUp({ keepMs: 1e6 });
  await db.close();
  await unbind(address);
  const failed = await openHere(await newFolder(), { backup: { address, keepMs: 9e9 } });

  await failed.flushBackup();
  await failed.close();

  expect(await files("0")).toEqual([]);
});

test("a copy of a restored database that has only read does not take the address while that one runs", async () => {
  const { db, reopen } = await answering();
  await db.close();
  const [original, folder] = [await newFolder(), await newFolder()];
  await (await reopen(original)).close();
  await mkdir(folder, { recursive: true });
  await copyFile(`${original}/volume.hf`, `${folder}/volume.hf`);
  const owner = await reopen(original);

  await expect(reopen(folder)).rejects.toThrow("is running");

  await finishWith(owner, "original");
});
