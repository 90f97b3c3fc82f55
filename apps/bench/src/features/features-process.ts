/* Runs all steps on one store at one size, checks their results, and says what each has cost. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import type { Side } from "../side.ts";
import { parentGone, say } from "../parent.ts";
import { processorUs } from "../processor-time.ts";
import { openHoldfast } from "./holdfast-store.ts";
import { openSqlite } from "./sqlite-store.ts";
import { type KeyedPlayer, playerOf, TEAMS_COUNT } from "./store.ts";

/** The milliseconds of each step, by its title. */
export type Costs = Readonly<Record<string, number>>;

/** The work of one process. */
export interface FeatureRun extends Side {
  /** A step has ended once the process has been idle for this time. */
  readonly quietMs: number;
}

const BATCH_COUNT = 1000;

/** About nine tenths of the keys lie before this one. */
const LATE_KEY = "e6";

/** A process that uses less than a twentieth of a processor between two looks is idle. */
const LOOK_MS = 100;
const IDLE_US = 5000;

const { kind, module, folder, count, quietMs }: FeatureRun = JSON.parse(process.argv[2] ?? "");
const loaded = await import(pathToFileURL(module).href);
const store = kind === "holdfast" ? await openHoldfast(loaded, folder) : openSqlite(loaded.default, folder);
const players = Array.from({ length: count }, (_, number) => playerOf(number));
const costs: Record<string, number> = {};

await measureOpening();
await measureIds();
await measureJobs();
await measureRecords();
await measureItems();
await store.close();
say(JSON.stringify(costs));
await parentGone();

async function measureOpening(): Promise<void> {
  const visitsCount = Math.ceil(count / 5000);
  for (const [title, location] of [
    ["in memory", ":memory:"],
    ["on disk", join(folder, "other")],
  ] as const) {
    await store.visit(location);
    const startMs = performance.now();
    await repeat(visitsCount, () => store.visit(location));
    costs[`open, put and close ${title}, elapsed`] = performance.now() - startMs;
  }
}

async function measureIds(): Promise<void> {
  let last = await store.nextId();
  await step("ids, one at a time", () =>
    repeat(count / 50, async () => {
      const id = await store.nextId();
      assert(id > last);
      last = id;
    }),
  );
}

async function measureJobs(): Promise<void> {
  const jobsCount = count / 20;
  await step("adding jobs at once", () => store.addJobs(jobsCount));
  await store.completeJobs(jobsCount);
  await rest();
  await step("cleaning jobs", async () => assert.equal(await store.cleanJobs(), jobsCount));
}

async function measureRecords(): Promise<void> {
  await load((batch) => store.putRecords(batch));
  await step("counts of an index's ranges", () =>
    repeat(TEAMS_COUNT, async (team) => assert.equal(await store.countTeam(`t${team}`), count / TEAMS_COUNT)),
  );
}

async function measureItems(): Promise<void> {
  const loadMs = await load((batch) => store.putItems(batch));
  await step("5 counts of all items", () =>
    repeat(5, async () => assert.equal(await store.countItems(), count)),
  );
  const kept = players.flatMap(({ key }) => (key < LATE_KEY ? [] : [key])).sort();
  await step("deleting nine tenths, and 100 reads of the first item", async () => {
    assert.equal(await store.deleteItemsBefore(LATE_KEY), count - kept.length);
    await repeat(100, async () => assert.equal(await store.firstKey(), kept[0]));
  });
  await measureExpiry(2 * loadMs);
}

async function measureExpiry(leadMs: number): Promise<void> {
  const endMs = Date.now() + Math.ceil(leadMs);
  await load((batch) => store.putEnding(batch, endMs));
  // Items that have ended during the load would leave the step too little to do.
  if (Date.now() >= endMs) return await measureExpiry(2 * leadMs);
  while (Date.now() <= endMs) await sleep(endMs - Date.now());
  await step("expiry", async () => assert.equal(await store.sweep(), 0));
}

/** Stores all players, and resolves with the time until the store was idle again. */
async function load(put: (batch: readonly KeyedPlayer[]) => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  for (let first = 0; first < count; first += BATCH_COUNT)
    await put(players.slice(first, first + BATCH_COUNT));
  await rest();
  return performance.now() - startMs;
}

/** Notes the processor time of the work, and of the background work that it causes. */
async function step(title: string, work: () => Promise<unknown>): Promise<void> {
  const startUs = processorUs();
  await work();
  costs[title] = ((await rest()) - startUs) / 1000;
}

/** Waits until the process is idle, and resolves with its processor time when it became so. */
async function rest(): Promise<number> {
  let busyUs = processorUs();
  for (let idleMs = 0; idleMs < quietMs; idleMs += LOOK_MS) {
    const beforeUs = processorUs();
    await sleep(LOOK_MS);
    if (processorUs() - beforeUs > IDLE_US) [busyUs, idleMs] = [processorUs(), -LOOK_MS];
  }
  return busyUs;
}

async function repeat(times: number, work: (turn: number) => Promise<void>): Promise<void> {
  for (let turn = 0; turn < times; turn += 1) await work(turn);
}
