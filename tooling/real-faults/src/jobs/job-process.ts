/* One of the processes of `shakeQueues`. It uses every call of a queue until it is told to stop, and works until its parent goes. Any error ends it. */
import { appendFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { type Job, open, UnrecoverableError } from "holdfast";
import { AwaitedLoad } from "./awaited-load.ts";
import { AWAITED_QUEUES } from "./awaited-queues.ts";
import { type JobNote, TICK_MS } from "./job-judge.ts";
import type { OutcomeNote } from "./outcome-judge.ts";

type Kind = "plain" | "throws" | "hangs" | "fatal" | "once";

const KINDS: readonly Kind[] = ["plain", "plain", "plain", "throws", "hangs", "fatal", "once"];

const LEASE_MS = 2000;

const [folder = "", notes = "", outcomeNotes = ""] = process.argv.slice(2);
const { pid } = process;
const db = await open(folder);
const [jobs, versions] = [
  await db.queue<Kind | null>("jobs", { backoffMs: 10 }),
  await db.queue<number>("versions"),
];
const stopping = new AbortController();
process.on("message", () => stopping.abort());
process.on("disconnect", () => process.exit());

const loads = await Promise.all(
  AWAITED_QUEUES.map((name) => AwaitedLoad.open({ db, name, note: noteOutcome })),
);
for (const load of loads) load.work({ concurrency: 3, leaseMs: LEASE_MS, onError: fail }).catch(fail);
// Without a listener, each failure that is meant would be a warning.
jobs.work(handle, { concurrency: 4, leaseMs: LEASE_MS, onError: fail }).on("failed", () => {});
versions.work(
  async ({ id, data }) => {
    note({ type: "saw", id, version: data });
    await sleep(30 * Math.random());
  },
  { concurrency: 2, leaseMs: LEASE_MS, onError: fail },
);
await jobs.schedule("tick", { everyMs: TICK_MS, attempts: 100 });
// A process that was killed may have left the queue paused.
await jobs.resume();
process.send?.("working");
await Promise.all([repeat(useQueues), ...[...loads, ...loads].map((load) => repeat(() => load.call()))]);
process.send?.("stopped");

async function repeat(use: (count: number) => Promise<void>): Promise<void> {
  for (let count = 1; !stopping.signal.aborted; count += 1) await use(count);
}

async function useQueues(count: number): Promise<void> {
  const [id, kind] = [`${pid}-${count}`, KINDS[count % KINDS.length] ?? "plain"];
  const attempts = kind === "once" ? 1 : 100;
  const delayMs = Math.random() < 0.3 ? 200 * Math.random() : 0;
  const options = {
    id,
    attempts,
    delayMs,
    priority: count % 3,
    timeoutMs: kind === "hangs" ? 50 : undefined,
  };
  note({ type: "adding", id, attempts });
  const { isNew } = await (count % 5 === 0
    ? db.transaction((own) => own.in(jobs).add(kind, options))
    : jobs.add(kind, options));
  if (!isNew) fail(new Error(`the new id ${id} was taken`));
  note({ type: "added", id });
  if (Math.random() < 0.2) {
    note({ type: "removing", id });
    note({ type: (await jobs.remove(id)) ? "removed" : "not-removed", id });
  }
  const changed = `${pid}-${count % 2}`;
  await versions.add(count, { id: changed, replace: true, runAgain: true, attempts: 100 });
  note({ type: "changed", id: changed, version: count });
  if (count % 20 === 0) await operate(`${pid}-${count - 10}`);
  await sleep(40 * Math.random());
}

async function operate(id: string): Promise<void> {
  if ((await jobs.get(id))?.state === "failed") {
    note({ type: "retrying", id });
    await jobs.retry(id);
  }
  await jobs.pause();
  await jobs.list("waiting", { limit: 5 });
  await jobs.resume();
}

async function handle({ id, data, attempt }: Job<Kind | null>): Promise<void> {
  note({ type: "start", id, attempt, pid });
  if (data === "fatal") throw new UnrecoverableError();
  if (data === "throws" && attempt === 1) throw new Error("not yet");
  if (data === "hangs" && attempt === 1) await new Promise(() => {});
  // No later attempt may time out after its end.
  if (data !== "hangs") await sleep(20 * Math.random());
  note({ type: "end", id, pid });
}

function note(line: JobNote): void {
  appendFileSync(notes, `${JSON.stringify(line)}\n`);
}

function noteOutcome(line: OutcomeNote): void {
  appendFileSync(outcomeNotes, `${JSON.stringify(line)}\n`);
}

function fail(error: Error): never {
  process.stderr.write(`${error.stack}\n`);
  process.exit(1);
}
