/*
 * `npm run soak -- going-back CHECKOUT`: the way back of docs/programs/upgrading.md. An earlier release writes a folder, this one upgrades it
 * and goes on, and the earlier release restores a backup that this one has made.
 */
import { deepEqual, equal } from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtemp, rename, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { type Database, open, type Queue } from "holdfast";

const ORDERS_COUNT = 100;
const CENTURY_MS = 100 * 365 * 86_400_000;
const LONG_TEXT = "x".repeat(2_000_000);

const [checkout] = process.argv.slice(2);
if (checkout === undefined) throw new Error("name the folder of a built checkout of the earlier release");
const earlierModule = pathToFileURL(resolve(checkout, "apps/node/dist/index.js")).href;
const earlier: { open: typeof open } = await import(earlierModule);

const directory = await mkdtemp(join(tmpdir(), "holdfast-going-back-"));
const folder = join(directory, "data");
try {
  await use(earlier.open, (db) => takeOrders(db, 0));
  await use(open, goOn);
  command(import.meta.resolve("holdfast"), ["backup", "data", "last.backup"]);
  await rename(folder, join(directory, "data.upgraded"));
  command(earlierModule, ["restore", "last.backup", "data/"]);
  await use(earlier.open, judge);
  command(earlierModule, ["check", "data"]);
  console.log(`the earlier release has all ${2 * ORDERS_COUNT} orders, and has run their jobs`);
} finally {
  await rm(directory, { recursive: true });
}

async function use(opener: typeof open, work: (db: Database) => Promise<void>): Promise<void> {
  const db = await opener(folder);
  await work(db).finally(() => db.close());
}

function command(module: string, words: readonly string[]): void {
  const main = fileURLToPath(new URL("main.js", module));
  execFileSync(process.execPath, [main, ...words], { cwd: directory, stdio: "inherit" });
}

async function takeOrders(db: Database, first: number): Promise<void> {
  const mail = await db.queue("mail");
  for (let number = first; number < first + ORDERS_COUNT; number += 1) {
    await db.transaction(async (transaction) => {
      transaction.put(`order/${number}`, number);
      await transaction.in(mail).add(number);
    });
  }
}

async function goOn(db: Database): Promise<void> {
  await takeOrders(db, ORDERS_COUNT);
  await db.put("long", LONG_TEXT, { expiresMs: CENTURY_MS });
  await (await db.objects("files")).put("terms", LONG_TEXT);
  const reports = await db.queue("reports");
  await reports.setGlobalRateLimit({ max: 1, durationMs: CENTURY_MS });
  await reports.add("first", { id: "kept", keepCompleted: { count: 1 } });
  await runJobs(reports, 1);
  await reports.add("second");
}

async function judge(db: Database): Promise<void> {
  const numbers = Array.from({ length: 2 * ORDERS_COUNT }, (_, number) => number);
  deepEqual(await db.getMany(numbers.map((number) => `order/${number}`)), numbers);
  deepEqual(await runJobs(await db.queue("mail"), numbers.length), numbers);
  equal(await db.get("long"), LONG_TEXT);
  equal(typeof (await db.lifetime("long"))?.expiresAtMs, "number");
  equal(Buffer.from(await (await db.objects("files")).read("terms")).toString(), LONG_TEXT);
  const reports = await db.queue("reports");
  equal((await reports.add("again", { id: "kept" })).isNew, false);
  if (Reflect.has(reports, "limits")) equal((await reports.get("kept"))?.state, "completed");
  else deepEqual(await runJobs(reports, 1), ["second"], "a release without limits ignores them");
}

/** Resolves with the data of the next jobs. */
function runJobs(queue: Queue, count: number): Promise<readonly unknown[]> {
  const seen: unknown[] = [];
  return new Promise((ended) => {
    const worker = queue.work(({ data }) => {
      if (seen.push(data) === count) ended(worker.close().then(() => seen));
    });
  });
}
