/*
 * A process of a container in main.ts: `worker MODULE FOLDER [ADDRESS]`. It writes, adds and runs jobs, takes a lock and stands for leader.
 * It prints a note of each event for ledger.ts, and stops as docs/guide/upgrading.md shows.
 */
import { randomInt, randomUUID } from "node:crypto";
import { writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type * as holdfast from "holdfast";
import type { Happening } from "./ledger.ts";

/** The answer is the reason for which the database takes no calls, or "none". */
export type Order = "look" | "serve";

const PAUSES_MS = { put: 40, job: 500, lock: 250, refusal: 100 } as const;

/** One job in so many is long, so that each hand-over meets running ones. */
const [LONG_JOB_EVERY, LONG_JOB_MS, JOB_MS] = [4, 3000, 50];

const [module = "", folder = "", address] = process.argv.slice(2);
const { HoldfastError, open }: typeof holdfast = await import(module);
const opening = open(
  folder,
  address === undefined ? { create: false } : { backup: { address, handOver: true } },
);
const stopping = new AbortController();
let service: Promise<void> | undefined;

process.on("message", (order: Order) => void obey(order).then((answer) => process.send?.(answer)));
process.on("SIGTERM", () => void stop());
await opening;
process.send?.("open");

async function obey(order: Order): Promise<string> {
  const db = await opening;
  if (order === "serve") service ??= serve();
  return (await db.status()).backup?.stop ?? "none";
}

async function stop(): Promise<void> {
  stopping.abort();
  await service;
  await (await opening).close();
  // The process must then end by itself.
  process.disconnect?.();
}

async function serve(): Promise<void> {
  const db = await opening;
  const jobs = await db.queue<string>("jobs");
  const put = (key: string): Promise<void> => db.put(key, key).then(() => note({ type: "put", key }));
  const worker = jobs.work(
    ({ data, signal }) =>
      holding(`job ${data}`, signal, async () => {
        await sleep(randomInt(LONG_JOB_EVERY) === 0 ? LONG_JOB_MS : JOB_MS, undefined, { signal });
        await put(data);
      }),
    { concurrency: 4 },
  );
  await Promise.all([
    repeat(PAUSES_MS.put, () => put(randomUUID())),
    repeat(PAUSES_MS.job, async () => {
      const key = randomUUID();
      await jobs.add(key);
      note({ type: "added", key });
    }),
    repeat(PAUSES_MS.lock, async () => {
      await using lock = await db.lock("counter");
      await holding("lock", lock.signal, async () => {
        const count = Number((await db.get("count")) ?? 0) + 1;
        await db.put("count", count);
        note({ type: "counted", count });
      });
    }),
    db.leader("leader", ({ signal }) => holding("leader", signal, () => untilAborted(signal)), {
      signal: stopping.signal,
    }),
  ]);
  await worker.close({ signal: AbortSignal.timeout(5000) });
}

async function repeat(pauseMs: number, work: () => Promise<void>): Promise<void> {
  for (; !stopping.signal.aborted; await sleep(pauseMs))
    await work().catch((error: unknown) => {
      if (!(error instanceof HoldfastError) || error.code !== "ERR_HOLDFAST_SUPERSEDED") throw error;
      note({ type: "refused" });
      return sleep(PAUSES_MS.refusal);
    });
}

/** Notes the time in which `work` runs with a live signal. */
async function holding(thing: string, signal: AbortSignal, work: () => Promise<unknown>): Promise<void> {
  if (signal.aborted) return;
  const end = (): void => note({ type: "ended", thing, isAborted: signal.aborted });
  note({ type: "began", thing });
  signal.addEventListener("abort", end);
  try {
    await work();
  } finally {
    signal.removeEventListener("abort", end);
    if (!signal.aborted) end();
  }
}

function untilAborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => signal.addEventListener("abort", () => resolve()));
}

function note(happening: Happening): void {
  writeSync(1, `${JSON.stringify({ ...happening, pid: process.pid, atMs: Date.now() })}\n`);
}
