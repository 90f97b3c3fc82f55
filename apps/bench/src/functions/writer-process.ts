/*
 * A process that makes one write for each message. It uses no other module of the bench, because its functions would be counted.
 */
import { open } from "holdfast";
import type { Write } from "./orders.ts";

const KEYS_COUNT = 200;
const LIFETIME_MS = 3_600_000;

const [folder, kind] = process.argv.slice(2) as [string, Write];
const db = await open(folder);
const write = await prepare();
process.on("message", () => {
  void write(`key/${Math.floor(Math.random() * KEYS_COUNT)}`).then(() => process.send?.("written"));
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
