/*
 * A process that makes one call for each message. It uses no other module of the bench, because its functions would be counted.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { open } from "holdfast";
import type { CountedCall } from "./orders.ts";

const KEYS_COUNT = 200;
const LIFETIME_MS = 3_600_000;
const RECORDS_COUNT = 5000;

/** The reads of a service come after pauses, in which its lease ends. */
const PAUSE_MS = 5;

const [folder, kind] = process.argv.slice(2) as [string, CountedCall];
const db = await open(folder);
const call = await prepare();
process.on("message", () => {
  void call(`key/${Math.floor(Math.random() * KEYS_COUNT)}`).then(() => process.send?.("done"));
});
process.once("disconnect", () => void db.close());
process.send?.("open");

async function prepare(): Promise<(key: string) => Promise<unknown>> {
  switch (kind) {
    case "put":
      return (key) => db.put(key, { atMs: Date.now() });
    case "put with an expiry":
      return (key) => db.put(key, { atMs: Date.now() }, { expiresMs: LIFETIME_MS });
    case "increment":
      return (key) => db.increment(key);
    case "transaction":
      return (key) => db.transaction(async (tx) => tx.put(key, Number((await tx.get(key)) ?? 0) + 1));
    case "job":
      return await prepareJobs();
    case "index page":
      return await preparePages();
  }
}

/** Each process works on its own queue, so that it knows when its job has run. */
async function prepareJobs(): Promise<(key: string) => Promise<unknown>> {
  const queue = await db.queue(`jobs-${process.pid}`);
  let onRun: (() => void) | undefined;
  queue.work(() => onRun?.());
  return (key) =>
    Promise.all([
      new Promise<void>((resolve) => {
        onRun = resolve;
      }),
      queue.add({ key }),
    ]);
}

/** A page of ten records, of the team that has the name of the key. */
async function preparePages(): Promise<(key: string) => Promise<unknown>> {
  const users = await db.collection("users", { indexes: { rank: { fields: ["team", "points"] } } });
  const values = Array.from({ length: RECORDS_COUNT }, (_, points) => ({
    team: `key/${points % KEYS_COUNT}`,
    points,
  }));
  await users.batch(values.map((value) => ({ key: `user/${value.points}`, value })));
  return async (team) => {
    await sleep(PAUSE_MS);
    const { items } = await users.by("rank").page({ prefix: [team], limit: 10 });
    if (items.length !== 10) throw new Error(`${team} lacks records`);
  };
}
