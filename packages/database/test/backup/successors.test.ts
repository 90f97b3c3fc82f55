/* The only database that is left owns the address, and no other one confirms a write. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { ContinuousBackup, listMoments, openBucket } from "@holdfast/backup";
import { SILENT_LOGGER } from "@holdfast/environment";
import { openByPlan } from "@holdfast/volume-node";
import { newFolder } from "@holdfast/workplace";
import { timeOptions } from "@holdfast/workplace/times";
import { expect, onTestFinished, test } from "vitest";
import type { Database } from "../../src/index.ts";
import { openHere } from "../stage.ts";
import { CONFLICT, moveClock, send } from "./later.ts";
import { backedUp } from "./stage.ts";

test.each<[string, (db: Database) => Promise<unknown>]>([
  ["a record", async (db) => await (await db.collection("users")).put("bob", {})],
  ["a job", async (db) => await (await db.queue("mail")).add({})],
  ["an object", async (db) => await (await db.objects("files")).put("note", "text")],
  ["a deletion", (db) => db.delete("first")],
  ["the end of a dataset", (db) => db.destroyDataset("notes")],
])("a successor that has stored %s supersedes the old database", async (_, store) => {
  const { db, reopen, seized, restored, warnings } = await backedUp();
  await db.dataset("notes");
  await send(db, "first");
  const fresh = await seized();
  await expect(send(db, "visit")).rejects.toMatchObject(CONFLICT);

  await store(fresh);
  await fresh.flushBackup();

  const next = await restored();
  expect([await next.get("visit"), await next.datasets()]).toEqual([undefined, await fresh.datasets()]);
  expect(warnings).toContain("backup.copy-left-out");
  await Promise.all([db.close(), fresh.close()]);
  await expect(reopen()).rejects.toThrow("lacks changes");
});

test("a restore names the branches of all deploys, also if old moments are not kept", async () => {
  const { db, address, seized } = await backedUp({ keepMs: 0, closeTimeoutMs: Infinity });
  let old = db;
  for (const deploy of [1, 2, 3]) {
    const fresh = await seized();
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
  const { db, folder, seized } = await backedUp();
  await send(await seized(), "test");
  await expect(send(db, "order")).rejects.toMatchObject(CONFLICT);
  await db.close();

  const status = await (await openHere(folder, { readOnly: true })).status();

  expect(status).toMatchObject({ isHealthy: false, backup: { problem: { code: CONFLICT.code } } });
});

test("a flush does not resolve in a folder that hides the end of its claim", async () => {
  const { db, address, seized } = await backedUp();
  await send(db, "first");
  await send(await seized(), "visit");
  await rm(join(address, "ended"), { recursive: true });

  await expect(send(db, "order")).rejects.toMatchObject(CONFLICT);
});

test("a flush does not resolve on files that were deleted from a folder, and the sender warns of them", async () => {
  const { db, address, restored, warnings } = await backedUp();
  await send(db, "first");
  for (const folder of ["claims", "histories"]) await rm(join(address, folder), { recursive: true });

  await send(db, "order");

  expect(await (await restored()).getMany(["first", "order"])).toEqual([true, true]);
  expect(warnings).toEqual(["backup.files-missing"]);
});

test(
  "a resumed machine does not confirm a write, although release 0.4 has pruned the end of its claim",
  { tags: "long" },
  async () => {
    const { db, folder, address, seized } = await backedUp();
    await db.close();
    // In a folder, each look is a listing anyway.
    const bucket = Object.assign(await openBucket(address), { remembersMissing: false });
    const [old, url] = [await openHere(folder), join(folder, "volume.hf")];
    const volume = await openByPlan(url, timeOptions());
    onTestFinished(() => volume.close());
    await new ContinuousBackup(bucket, { url, everyMs: 86_400_000, log: SILENT_LOGGER }).start(volume);
    await send(old, "first");
    await send(await seized(), "visit");
    await rm(join(address, "ended"), { recursive: true });

    moveClock(2);

    await expect(send(old, "order")).rejects.toMatchObject(CONFLICT);
    expect((await old.status()).isHealthy).toBe(false);
  },
);
