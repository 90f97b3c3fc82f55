/*
 * A process that stores keys, or counts the functions of first gets. It says its result and ends.
 */
import { Session } from "node:inspector/promises";
import { setTimeout as sleep } from "node:timers/promises";
import type * as Holdfast from "holdfast";
import { median } from "../contest.ts";
import { say } from "../parent.ts";
import type { ReaderSetting } from "./orders.ts";

const BATCH_ITEMS = 5000;
const VALUE = "v".repeat(200);

/** The first gets take the lock and read the indexes. */
const UNCOUNTED_GETS = 30;
const COUNTED_GETS = 31;

/** A prime, so that no key is read twice. */
const KEYS_APART = 7919;

/** Timers that are due run in this pause before a get, and are not counted. */
const PAUSE_MS = 5;

const { task, folder, keysCount, settleMs } = JSON.parse(process.argv[2] ?? "") as ReaderSetting;
const inspector = new Session();
if (task === "read") {
  inspector.connect();
  await inspector.post("Profiler.enable");
  await inspector.post("Profiler.startPreciseCoverage", { callCount: true });
}
// V8 may miss functions that it compiled before the counting began. The URL keeps the bundler of the tests from following the import.
const { open } = (await import(import.meta.resolve("holdfast"))) as typeof Holdfast;
const db = await open(folder);
if (task === "load") await load();
await sleep(settleMs);
const answer = task === "read" ? String(await countGets()) : "loaded";
await db.close();
say(answer);

async function load(): Promise<void> {
  const items = Array.from({ length: keysCount }, (_, index) => ({ key: `key/${index}`, value: VALUE }));
  while (items.length > 0) await db.batch(items.splice(0, BATCH_ITEMS));
}

async function countGets(): Promise<number> {
  const counts: number[] = [];
  while (counts.length < UNCOUNTED_GETS + COUNTED_GETS) {
    const key = `key/${(counts.length * KEYS_APART) % keysCount}`;
    await sleep(PAUSE_MS);
    // Taking the counts resets them.
    await inspector.post("Profiler.takePreciseCoverage");
    const value = await db.get(key);
    const { result } = await inspector.post("Profiler.takePreciseCoverage");
    if (value !== VALUE) throw new Error(`${key} does not have its value`);
    const functions = result
      .filter(({ url }) => !url.startsWith("node:inspector"))
      .flatMap((script) => script.functions);
    counts.push(functions.filter(({ ranges }) => (ranges[0]?.count ?? 0) > 0).length);
  }
  return median(counts.slice(UNCOUNTED_GETS));
}
