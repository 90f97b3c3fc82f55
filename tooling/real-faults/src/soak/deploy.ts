/*
 * `npm run soak -- deploy CHECKOUT [--nbd]`: the rolling restart of docs/programs/upgrading.md, from the bundle of an earlier release to ours.
 * This process is the load balancer. It sends orders at a fixed rate, and repeats none.
 */
import { deepEqual, equal } from "node:assert/strict";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { type Child, startModule } from "@holdfast/processes";
import { type Database, open } from "holdfast";
import { PATIENCE_MS, until } from "../until.ts";
import { makeUpgradedSite } from "./upgraded-site.ts";

interface Worker {
  readonly child: Child<never, number>;
  readonly port: number;
  readonly requests: Promise<void>[];
}

const WORKERS_COUNT = 3;
const ORDER_EVERY_MS = 20;
const STEADY_MS = 10_000;
const BUNDLE = "dist/module/index.js";

const site = await makeUpgradedSite();
const started: Worker[] = [];
const failures: string[] = [];
/** The value of the shared counter in each answer. */
const numbers = new Set<number>();
let ordersCount = 0;
let worstMs = 0;

try {
  await deploy(pathToFileURL(join(site.earlier, BUNDLE)), pathToFileURL(join(site.ours, BUNDLE)));
  console.log(
    `${ordersCount} requests, ${failures.length} failed, the slowest took ${worstMs.toFixed(0)} ms`,
  );
  deepEqual(failures, []);
  const db = await open(site.location);
  await judge(db).finally(() => db.close());
  console.log("each order is stored and counted, and its job has run once");
} finally {
  await Promise.all(started.map(({ child }) => child.stop("SIGKILL")));
  await site.remove();
}

async function deploy(earlier: URL, ours: URL): Promise<void> {
  const workers = await Promise.all(Array.from({ length: WORKERS_COUNT }, () => startWorker(earlier)));
  const load = setInterval(() => {
    const worker = workers[ordersCount % WORKERS_COUNT];
    worker?.requests.push(order(worker.port, ordersCount));
    ordersCount += 1;
  }, ORDER_EVERY_MS);
  try {
    await sleep(STEADY_MS);
    for (const [index, old] of workers.entries()) {
      workers[index] = await startWorker(ours);
      await Promise.all(old.requests);
      equal(await old.child.stop("SIGINT"), 0);
    }
    await sleep(STEADY_MS);
  } finally {
    clearInterval(load);
  }
  await Promise.all(workers.flatMap(({ requests }) => requests));
}

async function startWorker(bundle: URL): Promise<Worker> {
  const program = new URL("deploy-process.js", import.meta.url);
  const child = startModule<never, number>(program, [bundle.href, site.location]);
  const worker = { child, port: await child.next(), requests: [] };
  started.push(worker);
  return worker;
}

async function order(port: number, name: number): Promise<void> {
  const startMs = performance.now();
  try {
    const signal = AbortSignal.timeout(PATIENCE_MS);
    const response = await fetch(`http://127.0.0.1:${port}/${name}`, { method: "POST", signal });
    const body = await response.text();
    if (response.ok) numbers.add(Number(body));
    else failures.push(`order ${name}: ${body}`);
  } catch (error) {
    failures.push(`order ${name}: ${String(error)}`);
  }
  worstMs = Math.max(worstMs, performance.now() - startMs);
}

async function judge(db: Database): Promise<void> {
  const mail = await db.queue("mail");
  await until("all jobs have run", async () => (await mail.counts()).done === ordersCount);
  const names = Array.from({ length: ordersCount }, (_, name) => String(name));
  deepEqual(await db.getMany(names.map((name) => `order/${name}`)), names);
  deepEqual(new Set(await db.getMany(names.map((name) => `mailed/${name}`))), new Set([1]));
  deepEqual([await db.get("orders"), numbers.size], [ordersCount, ordersCount]);
}
