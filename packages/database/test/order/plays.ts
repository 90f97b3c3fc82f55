/* The parts of the rule that random programs do not show: what must not wait, and the backup. Each play tells if its part holds. */
import { createReadStream } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { newFolder } from "@holdfast/workplace";
import { onTestFinished } from "vitest";
import type { Database, Transaction } from "../../src/index.ts";
import type { Subject } from "./world.ts";

/** @param patienceMs - After this time a call counts as stuck. */
export type Play = (holdfast: Subject, patienceMs: number) => Promise<boolean>;

/** The call of the adapters, which the published types leave out. Unlike a transaction, it has a place in the line. */
interface Updating {
  update(key: string, update: (item: Transaction) => Promise<void>): Promise<void>;
}

async function openIn({ open }: Subject, location: string = ":memory:"): Promise<Database> {
  const db = await open(location, { independent: true });
  // A stuck call would hold up an orderly end.
  onTestFinished(async () => void (await Promise.allSettled([db.close({ signal: AbortSignal.abort() })])));
  return db;
}

/** Begins a write of "new" that lasts until the result is called. */
function slowWrite(db: Database, key: string): () => Promise<void> {
  const gate = new AbortController();
  const opened = new Promise((resolve) => gate.signal.addEventListener("abort", resolve));
  const written = (db as Database & Updating).update(key, async (item) => {
    await opened;
    item.put(key, "new");
  });
  return () => {
    gate.abort();
    return written;
  };
}

async function ends(call: Promise<unknown>, patienceMs: number): Promise<boolean> {
  const ended = call.then(() => true);
  return await Promise.race([ended, sleep(patienceMs, false, { ref: false })]);
}

export const backupSeesEarlierWrite: Play = async (holdfast) => {
  const folder = await newFolder();
  const [db, file] = [await openIn(holdfast, folder), join(folder, "..", "backup")];
  const finish = slowWrite(db, "key");
  const backup = db.backup(file);
  await ends(backup, 1000);
  await Promise.all([finish(), backup]);
  const copy = join(folder, "..", "copy.hf");
  await holdfast.restoreVolume(createReadStream(file), copy);
  return await (await openIn(holdfast, copy)).has("key");
};

export const bodyMayAwaitLaterCall: Play = async (holdfast, patienceMs) => {
  const db = await openIn(holdfast);
  await db.put("key", 1);
  const body = async (): Promise<void> => await db.put("log", await db.getMany(["key"]));
  return await ends(db.transaction(body), patienceMs);
};

export const bodyPassesHeldWrite: Play = async (holdfast, patienceMs) => {
  const db = await openIn(holdfast);
  const [secondRun, held] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const finish = secondRun.promise.then(() => (held.resolve(), slowWrite(db, "log")));
  let runCount = 0;
  const body = async (own: Transaction): Promise<void> => {
    own.put("copy", (await own.get("key")) ?? 0);
    if ((runCount += 1) === 1) return await db.put("key", 1);
    secondRun.resolve();
    await held.promise;
    await db.get("log");
  };
  return await ends(db.transaction(body), patienceMs).finally(async () => await (await finish)());
};

export const readPassesOtherKeys: Play = async (holdfast, patienceMs) => {
  const db = await openIn(holdfast);
  const finish = slowWrite(db, "b");
  const reads = Promise.all([db.get("a"), db.getMany(["a", "c"]), db.count({ from: "c" })]);
  return await ends(reads, patienceMs).finally(finish);
};

export const cancelledWriteHoldsNoneUp: Play = async (holdfast, patienceMs) => {
  const db = await openIn(holdfast);
  const finish = slowWrite(db, "a");
  const aborter = new AbortController();
  const changes = ["a", "b"].map((key) => ({ key, value: 1 }));
  const batch = Promise.allSettled([db.batch(changes, { signal: aborter.signal })]);
  const read = db.get("b");
  aborter.abort();
  await batch;
  return await ends(read, patienceMs).finally(finish);
};
