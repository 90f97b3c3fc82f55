/*
 * `npm run soak -- going-back CHECKOUT [--nbd]`: the way back of docs/programs/upgrading.md. An earlier release writes a database,
 * this one upgrades it and goes on, and the earlier release restores a backup that this one has made.
 */
import { deepEqual, equal } from "node:assert/strict";
import { rename } from "node:fs/promises";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { type Database, open, type Queue } from "holdfast";
import { makeUpgradedSite } from "./upgraded-site.ts";

const ORDERS_COUNT = 100;
const CENTURY_MS = 100 * 365 * 86_400_000;
const LONG_TEXT = "x".repeat(2_000_000);
const USERS = { indexes: { email: { fields: ["email"], unique: true } } } as const;
const ADA = { email: "ada@example.org" };

const site = await makeUpgradedSite();
const { location, command } = site;
try {
  const earlier: { open: typeof open } = await import(
    pathToFileURL(join(site.earlier, "apps/node/dist/index.js")).href
  );
  await use(earlier.open, (db) => takeOrders(db, 0));
  await use(open, goOn);
  command(site.ours, ["backup", location, "last.backup"]);
  command(site.earlier, ["restore", "last.backup", "--dry-run"]);
  if (!site.isDisk) await rename(location, `${location}.upgraded`);
  command(site.earlier, [
    "restore",
    "last.backup",
    ...(site.isDisk ? [location, "--force"] : [`${location}/`]),
  ]);
  await use(earlier.open, judge);
  command(site.earlier, ["check", location]);
  console.log(`the earlier release has all ${2 * ORDERS_COUNT} orders, and has run their jobs`);
  await use(open, async (db) => {
    const users = await db.collection("users", USERS);
    equal((await users.by("email").get(ADA.email))?.key, "ada");
  });
  command(site.ours, ["check", location]);
  console.log("the collection has its index after the next upgrade");
} finally {
  await site.remove();
}

async function use(opener: typeof open, work: (db: Database) => Promise<void>): Promise<void> {
  const db = await opener(location);
  await work(db).finally(() => db.close());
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
  await (await db.collection("users", USERS)).put("ada", ADA);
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
  if (!Reflect.has(db, "collection"))
    deepEqual(await (await db.dataset("users", { encoding: "structured" })).get("rada"), ADA);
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
