/* The only database that is left owns the address, and no other one confirms a write. */
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { listMoments, openBucket } from "@holdfast/backup/internal";
import { newFolder } from "@holdfast/workplace";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { Database } from "../../src/index.ts";
import { openHere } from "../stage.ts";
import { CONFLICT, DAY_MINUTES, send, sendLater } from "./later.ts";
import { backedUp } from "./stage.ts";

/** Moves the wall clock of this thread on, and leaves the monotonic one, as a suspend does. */
function suspend(minutes: number): void {
  const { now } = Date;
  const spy = vi.spyOn(Date, "now").mockImplementation(() => now() + minutes * 60_000);
  onTestFinished(() => spy.mockRestore());
}

/** What a start does before it serves a request. */
async function prepare(db: Database): Promise<void> {
  const worker = (await db.queue("reminders")).work(() => {});
  await db.dataset("drafts", { limitBytes: 1_000_000 });
  await db.collection("users", { indexes: { name: { fields: ["name"] } } });
  await db.allocateIds(5);
  await db.put("present", true, { ephemeral: true });
  await db.flushBackup();
  await worker.close();
}

test("a failed deploy that has opened queues and built indexes does not cost the writes of the service that runs on", async () => {
  const { db, address, reopen, restored, warnings } = await backedUp();
  await (await db.collection("users")).put("ada", { name: "Ada" });
  await db.flushBackup();
  const failed = await reopen(await newFolder());
  await prepare(failed);
  await failed.close();
  expect(await (await restored()).datasets()).toContain("drafts");

  await expect(send(db, "order")).rejects.toMatchObject(CONFLICT);

  for (const choice of [{}, { atMs: Date.now() }])
    expect(await (await restored(choice)).get("order")).toBe(true);
  expect(warnings).not.toContain("backup.copy-left-out");
  const histories = await listMoments({
    bucket: await openBucket(address),
    signal: new AbortController().signal,
  });
  expect(histories.flatMap(({ problems }) => problems)).toEqual([]);
});

test(
  "items that end in a failed deploy do not supersede the service that runs on",
  { tags: "long" },
  async () => {
    const { db, reopen, restored } = await backedUp();
    await db.put("session", true, { expiresMs: 120_000 });
    await db.flushBackup();
    const failed = await reopen(await newFolder());
    await failed.put("present", true, { ephemeral: true });
    await failed.flushBackup();
    const watcher = failed.watch({ prefix: "session" });
    await watcher.ready;

    suspend(3);
    // A write makes the reaper look at the clock.
    await failed.put("present", true, { ephemeral: true, expiresMs: 1 });
    expect((await watcher.next()).value).toMatchObject({ key: "session", value: undefined });
    await failed.close();

    await expect(send(db, "order")).rejects.toMatchObject(CONFLICT);
    expect(await (await restored()).get("order")).toBe(true);
  },
);

test.each<[string, (db: Database) => Promise<unknown>]>([
  ["a record", async (db) => await (await db.collection("users")).put("bob", {})],
  ["a job", async (db) => await (await db.queue("mail")).add({})],
  ["an object", async (db) => await (await db.objects("files")).put("note", "text")],
  ["a deletion", (db) => db.delete("first")],
  ["the end of a dataset", (db) => db.destroyDataset("notes")],
])("a successor that has stored %s supersedes the old database", async (_, store) => {
  const { db, reopen, restored, warnings } = await backedUp();
  await db.dataset("notes");
  await send(db, "first");
  const fresh = await reopen(await newFolder());
  await prepare(fresh);
  await expect(send(db, "visit")).rejects.toMatchObject(CONFLICT);

  await store(fresh);
  await fresh.flushBackup();

  const next = await restored();
  expect([await next.get("visit"), await next.datasets()]).toEqual([undefined, await fresh.datasets()]);
  expect(warnings).toContain("backup.copy-left-out");
});

test("a restore names the branches of all deploys, also if old moments are not kept", async () => {
  const { db, address, reopen } = await backedUp({ keepMs: 0, closeTimeoutMs: Infinity });
  let old = db;
  for (const deploy of [1, 2, 3]) {
    const fresh = await reopen(await newFolder());
    await expect(send(old, `visit ${deploy}`)).rejects.toMatchObject(CONFLICT);
    await old.close();
    for (const order of [1, 2]) await send(fresh, `order ${deploy} ${order}`);
    old = fresh;
  }
  await old.close();
  const named: string[] = [];
  const warn = (facts: object) => void named.push(Reflect.get(facts, "history"));
  const log = { debug() {}, info() {}, error() {}, warn };

  await openHere(await newFolder(), { backup: { address, restoreOnly: true }, volume: { log } });

  const histories = await listMoments({
    bucket: await openBucket(address),
    signal: new AbortController().signal,
  });
  const branches = histories.filter(
    ({ role, ranges }) => role === "other" && ranges.every(({ isRestorable }) => isRestorable),
  );
  expect(branches).toHaveLength(3);
  expect(named.filter(Boolean).toSorted()).toEqual(branches.map(({ id }) => id).toSorted());
});

test("a superseded database is not healthy between its runs", async () => {
  const { db, folder, reopen } = await backedUp();
  await send(await reopen(await newFolder()), "test");
  await expect(send(db, "order")).rejects.toMatchObject(CONFLICT);
  await db.close();

  const status = await (await openHere(folder, { readOnly: true })).status();

  expect(status).toMatchObject({ isHealthy: false, backup: { problem: { code: CONFLICT.code } } });
});

test("a flush does not resolve in a folder that hides the end of its claim", async () => {
  const { db, address, reopen } = await backedUp();
  await send(db, "first");
  await send(await reopen(await newFolder()), "visit");
  await rm(join(address, "ended"), { recursive: true });

  await expect(send(db, "order")).rejects.toMatchObject(CONFLICT);
});

describe("with a moved clock", { tags: "long" }, () => {
  test("a quiet successor keeps the address, also after both machines have slept", async () => {
    const { db: old, files, reopen, restored } = await backedUp();
    const fresh = await reopen(await newFolder());
    await expect(send(old, "visit")).rejects.toMatchObject(CONFLICT);

    suspend(6);
    await expect.poll(() => files("signs")).toHaveLength(1);
    await expect(send(old, "session")).rejects.toMatchObject(CONFLICT);
    await send(fresh, "order");

    expect(await (await restored()).get("order")).toBe(true);
    expect(await readFile((await files("signs"))[0] ?? "", "utf8")).toContain("Holdfast");
  });

  test("a failed deploy that has opened a queue does not keep the address", async () => {
    const stage = await backedUp();
    const failed = await stage.reopen(await newFolder());
    await prepare(failed);
    await failed.close();
    await stage.db.close();

    expect(await sendLater(stage, 6, "order")).toBe("sent");
    expect(await (await stage.restored()).get("order")).toBe(true);
  });

  test("one boot of an old disk does not stop later deploys, and a rival stops them for a week", async () => {
    const stage = await backedUp();
    const folder = await newFolder();
    await sendLater({ ...stage, folder }, 0, "order");
    await expect(send(stage.db, "session")).rejects.toMatchObject(CONFLICT);
    await stage.db.close();

    expect(await sendLater(stage, 3 * DAY_MINUTES, "booted")).toBe(CONFLICT.code);
    expect(await (await stage.restored()).getMany(["order", "booted"])).toEqual([true, undefined]);

    await sendLater(stage, 4 * DAY_MINUTES, "again");
    await expect(stage.restored()).rejects.toThrow(/holdfast restore .* --history \w+ --take-over/);
    await sendLater({ ...stage, folder }, 12 * DAY_MINUTES, "later");
    expect(await (await stage.restored()).get("later")).toBe(true);
  });
});
