/* One of the {@link Writers}. It notes each call before it begins and after its answer, until it is killed. */
import { once } from "node:events";
import { appendFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type * as Holdfast from "holdfast";
import { sharedNow } from "../crew.ts";
import { CHAIN_KEY, LINKS_COUNT, type PowerNote } from "./power-judge.ts";
import type { Stored, Work } from "./writers.ts";

interface Handles {
  readonly db: Holdfast.Database<Stored>;
  readonly links: Holdfast.Items<number>;
  readonly jobs: Holdfast.Queue<number>;
}

const KEYS_COUNT = 64;
const PUT_PAUSE_MS = 3;

/** More than a process makes calls in a round. */
const VALUES_PER_ROUND = 1e7;

/** Some entries of the journal take several pages, so that they can be torn. */
const PADDING_BYTES_MAX = 10_000;

const [name = "", notes = "", json = ""] = process.argv.slice(2);
const work = JSON.parse(json) as Work;
const { open, isHoldfastError } = (await import(work.module)) as typeof Holdfast;
let count = work.round * VALUES_PER_ROUND;
let isSprinting = false;
process.on("disconnect", () => process.exit());

const strict = await handlesOf("strict");
const usual = await handlesOf(work.durability);
const isStrict = work.durability === "strict";
const DURABLE_CALLS: readonly (() => Promise<void>)[] = [
  () => noted(true, (call) => put(strict, call, "durable")),
  () => noted(true, (call) => transact(strict, call)),
  () => noted(true, () => usual.db.flush()),
  () => noted(true, async () => await (await open(work.folder, { durability: work.durability })).close()),
  () => noted(false, takeToken),
  () => noted(false, takeId),
];

usual.jobs.work(() => {}, { onError: (error) => noteFailure(`${name}#worker`, error) });
for (const call of DURABLE_CALLS) await call();
process.send?.("ready");
await once(process, "message");
process.once("message", () => void sprint());
await Promise.all([
  repeat(PUT_PAUSE_MS, () => noted(isStrict, (call) => put(usual, call, "usual"))),
  repeat(work.transactionPauseMs, () => noted(isStrict, (call) => transact(usual, call))),
  repeat(work.durablePauseMs, () => DURABLE_CALLS[Math.floor(DURABLE_CALLS.length * Math.random())]?.()),
]);

async function handlesOf(durability: Work["durability"]): Promise<Handles> {
  const db = await open<Stored>(work.folder, { durability });
  return { db, links: await db.dataset<number>("links"), jobs: await db.queue<number>("jobs") };
}

async function repeat(meanPauseMs: number, call: () => Promise<void> | undefined): Promise<void> {
  for (;;) {
    await sleep(2 * meanPauseMs * Math.random());
    if (isSprinting) return;
    await call();
  }
}

async function sprint(): Promise<never> {
  isSprinting = true;
  for (;;) await noted(isStrict, (call) => put(usual, call, "sprint"));
}

/** Each loop has its own `keys`, so that the values of a key are written in order. */
function put({ db }: Handles, call: string, keys: string): Promise<void> {
  const [key, value] = [`${name}/${keys}/${count % KEYS_COUNT}`, count];
  note({ type: "writes", call, key, value });
  return db.put(key, { value, padding: "p".repeat(PADDING_BYTES_MAX * Math.random() ** 8) });
}

function transact({ db, links, jobs }: Handles, call: string): Promise<void> {
  return db.transaction(async (transaction) => {
    const value = ((await transaction.get(CHAIN_KEY))?.value ?? 0) + 1;
    note({ type: "writes", call, key: CHAIN_KEY, value });
    transaction.put(CHAIN_KEY, { value });
    transaction.in(links).put(String(value % LINKS_COUNT), value);
    await transaction.in(jobs).add(value);
  });
}

async function takeToken(): Promise<void> {
  await using lock = await usual.db.lock("lock");
  note({ type: "got", name: `token ${lock.token}` });
}

async function takeId(): Promise<void> {
  note({ type: "got", name: `id ${await usual.db.allocateIds(1, { pooled: Math.random() < 0.5 })}` });
}

async function noted(isDurable: boolean, run: (call: string) => Promise<void>): Promise<void> {
  count += 1;
  const call = `${name}#${count}`;
  note({ type: "began", call });
  await run(call).then(
    () => note({ type: "ended", call, isDurable, atMs: sharedNow() }),
    (error: unknown) => noteFailure(call, error),
  );
}

function noteFailure(call: string, error: unknown): void {
  note({ type: "failed", call, code: isHoldfastError(error) ? error.code : String(error) });
}

function note(line: PowerNote): void {
  appendFileSync(notes, `${JSON.stringify(line)}\n`);
}
