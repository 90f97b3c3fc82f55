/*
 * `npm run soak -- deploy CHECKOUT [--nbd]`: the rolling restart of docs/programs/upgrading.md, from the bundle of an earlier release to ours.
 * Three members with a collection, a queue and a continuous backup are replaced one by one, and so is a client. This process is the load
 * balancer. It sends requests at a fixed rate, and repeats none.
 */
import { deepEqual, equal } from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { type Child, startModule } from "@holdfast/processes";
import { type Database, makeClientKey, open } from "holdfast";
import { PATIENCE_MS, until } from "../until.ts";
import type { Settings } from "./deploy-process.ts";
import { makeUpgradedSite } from "./upgraded-site.ts";

interface Worker {
  readonly child: Child<never, number>;
  readonly port: number;
  readonly requests: Promise<void>[];
}

const MEMBERS_COUNT = 3;
/** The client has the last place, and is replaced second. */
const ORDER_OF_PLACES = [0, MEMBERS_COUNT, 1, 2];
const REQUEST_EVERY_MS = 15;
const STEADY_MS = 10_000;
const MIXED_MS = 3000;
const BUNDLE = "dist/module/index.js";
const INDEXES = { code: { fields: ["code"], unique: true }, digit: { fields: ["digit"] } };

const site = await makeUpgradedSite();
const backup = join(site.directory, "backup/");
const key = makeClientKey("shop");
/** A new member starts before the old one has ended, so each has its own address. */
const addresses = await freeAddresses(2 * MEMBERS_COUNT);
const unused = [...addresses];
const started: Worker[] = [];
const failures: string[] = [];
/** The value of the shared counter in each answer. */
const numbers = { orders: new Set<number>(), visits: new Set<number>() };
const counts = { orders: 0, visits: 0 };
let worstMs = 0;

try {
  await deploy(pathToFileURL(join(site.earlier, BUNDLE)), pathToFileURL(join(site.ours, BUNDLE)));
  console.log(`${counts.orders} orders and ${counts.visits} visits, ${failures.length} failed`);
  deepEqual(failures, []);
  const db = await open(site.location, { backup });
  await judge(db)
    .then(() => db.flushBackup())
    .finally(() => db.close());
  const restored = await open(join(site.directory, "restored"), {
    backup: { address: backup, restoreOnly: true },
  });
  await judge(restored).finally(() => restored.close());
  console.log("each order is stored, indexed and counted, and its job has run once; a restore has the same");
} finally {
  await Promise.all(started.map(({ child }) => child.stop("SIGKILL")));
  await site.remove();
}

async function deploy(earlier: URL, ours: URL): Promise<void> {
  const workers: Worker[] = [];
  for (const place of ORDER_OF_PLACES.keys()) {
    const worker = await startWorker(earlier, place);
    workers.push(worker);
    await request(worker, place);
  }
  showSlowest("at the start");
  let sentCount = 0;
  const load = setInterval(() => {
    const place = (sentCount += 1) % workers.length;
    const worker = workers[place];
    worker?.requests.push(request(worker, place));
  }, REQUEST_EVERY_MS);
  try {
    await sleep(STEADY_MS);
    showSlowest("before the deploy");
    for (const place of ORDER_OF_PLACES) {
      const [old] = workers.splice(place, 1, await startWorker(ours, place));
      await Promise.all(old?.requests ?? []);
      equal(await old?.child.stop("SIGINT"), 0);
      await sleep(MIXED_MS);
      showSlowest(`while ${place < MEMBERS_COUNT ? `member ${place + 1}` : "the client"} was replaced`);
    }
    await sleep(STEADY_MS);
  } finally {
    clearInterval(load);
  }
  await Promise.all(workers.flatMap(({ requests }) => requests));
  showSlowest("after the deploy");
}

function showSlowest(when: string): void {
  console.log(`the slowest request ${when} took ${worstMs.toFixed(0)} ms`);
  worstMs = 0;
}

async function freeAddresses(count: number): Promise<readonly string[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, "127.0.0.1"));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  return ports.map((port) => `tls://127.0.0.1:${port}`);
}

async function startWorker(bundle: URL, place: number): Promise<Worker> {
  const settings: Settings = {
    module: bundle.href,
    location: site.location,
    backup,
    key,
    listen: place < MEMBERS_COUNT ? unused.shift() : undefined,
    addresses: addresses.join(),
    indexes: INDEXES,
  };
  const program = new URL("deploy-process.js", import.meta.url);
  const child = startModule<never, number>(program, [JSON.stringify(settings)]);
  const worker = { child, port: await child.next(), requests: [] };
  started.push(worker);
  return worker;
}

async function request({ port }: Worker, place: number): Promise<void> {
  const kind = place < MEMBERS_COUNT ? "orders" : "visits";
  const [name, startMs] = [counts[kind], performance.now()];
  counts[kind] += 1;
  try {
    const signal = AbortSignal.timeout(PATIENCE_MS);
    const response = await fetch(`http://127.0.0.1:${port}/${name}`, { method: "POST", signal });
    const body = await response.text();
    if (response.ok) numbers[kind].add(Number(body));
    else failures.push(`${kind} ${name}: ${body}`);
  } catch (error) {
    failures.push(`${kind} ${name}: ${String(error)}`);
  }
  worstMs = Math.max(worstMs, performance.now() - startMs);
}

async function judge(db: Database): Promise<void> {
  const [orders, mail] = [await db.collection("orders"), await db.queue("mail")];
  await until("all jobs have run", async () => (await mail.counts()).done === counts.orders);
  const names = Array.from({ length: counts.orders }, (_, name) => String(name));
  deepEqual(
    await orders.getMany(names),
    names.map((name) => ({ code: `code-${name}`, digit: name.at(-1) })),
  );
  const { entriesCount, problems } = await orders.check();
  deepEqual([entriesCount, problems], [2 * counts.orders, []]);
  deepEqual(new Set(await db.getMany(names.map((name) => `mailed/${name}`))), new Set([1]));
  for (const kind of ["orders", "visits"] as const)
    deepEqual([await db.get(kind), numbers[kind].size], [counts[kind], counts[kind]]);
}
