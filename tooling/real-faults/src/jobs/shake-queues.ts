/* Kills and stops the processes that use four queues, and judges their notes. */
import { appendFileSync, createReadStream, statSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { type Child, startModule } from "@holdfast/processes";
import { type Database, open } from "holdfast";
import { PATIENCE_MS, until } from "../until.ts";
import { AWAITED_QUEUES, KEEP_RULES } from "./awaited-queues.ts";
import { JobJudge, type JobNote, type JobVerdict } from "./job-judge.ts";
import { OutcomeJudge, type OutcomeNote, type OutcomeVerdict } from "./outcome-judge.ts";

const PROGRAM = fileURLToPath(new URL("../../dist/jobs/job-process.js", import.meta.url));

const PROCESSES_COUNT = 4;
const CALM_MS = 2000;

/** Longer than a lease, and than the time after which a member is evicted. */
const STOP_MS = 3500;

interface QueuesVerdict extends JobVerdict, OutcomeVerdict {
  /** The size of the volume at half time, and at the end. */
  readonly volumeBytes: readonly number[];
}

/** The database and the notes are made in `directory`. */
export async function shakeQueues(directory: string, durationMs: number): Promise<QueuesVerdict> {
  const folder = join(directory, "data");
  const notes = [join(directory, "notes"), join(directory, "outcomes")] as const;
  const sizeBytes = (): number => statSync(join(folder, "volume.hf")).size;
  let halfBytes = 0;
  const children: Child[] = [];
  const start = async (): Promise<void> => {
    const child = startModule(PROGRAM, [folder, ...notes]);
    children.push(child);
    await child.next();
  };
  try {
    while (children.length < PROCESSES_COUNT) await start();
    // The oldest process is often the server.
    for (let [endMs, count] = [performance.now() + durationMs, 0]; performance.now() < endMs; count += 1) {
      if (performance.now() < endMs - durationMs / 2) halfBytes = sizeBytes();
      await sleep(CALM_MS);
      const [victim] = children.splice(count % 3 === 0 ? 0 : Math.floor(PROCESSES_COUNT * Math.random()), 1);
      if (victim !== undefined) children.push(victim);
      if (victim === undefined || !(await disturb(victim, notes, count % 4 === 1 ? "SIGSTOP" : "SIGKILL")))
        continue;
      children.pop();
      await start();
    }
    // A process does not stop while one of its waiters hangs. The judge names that waiter.
    const stopped = Promise.all(children.map((child) => child.ask("stop"))).then(() => []);
    const late = await Promise.race([
      stopped,
      sleep(PATIENCE_MS, ["a process did not stop"], { ref: false }),
    ]);
    await using db = await open(folder);
    await drain(db);
    const [jobs, outcomes] = [await judgeJobs(db, notes[0]), await judgeOutcomes(children, notes[1])];
    const faults = [...late, ...jobs.faults, ...outcomes.faults];
    return { ...jobs, ...outcomes, volumeBytes: [halfBytes, sizeBytes()], faults };
  } finally {
    for (const child of children) child.signal("SIGKILL");
  }
}

/** It is noted before and after, so that a job that starts in between counts as disturbed. True if the process has ended. */
async function disturb(
  child: Child,
  notes: readonly string[],
  signal: "SIGSTOP" | "SIGKILL",
): Promise<boolean> {
  if (!child.isRunning) throw new Error(`a process has ended by itself, with ${child.ending}`);
  const line = `${JSON.stringify({ type: "disturbed", pid: child.process.pid ?? 0 } satisfies JobNote)}\n`;
  for (const path of notes) appendFileSync(path, line);
  child.signal(signal);
  await (signal === "SIGKILL" ? child.ended : sleep(STOP_MS));
  for (const path of notes) appendFileSync(path, line);
  child.signal("SIGCONT");
  return signal === "SIGKILL";
}

async function drain(db: Database): Promise<void> {
  const jobs = await db.queue("jobs");
  await jobs.unschedule("tick");
  await jobs.resume();
  for (const name of ["jobs", "versions", ...AWAITED_QUEUES]) {
    const queue = await db.queue(name);
    await until(`the end of all jobs in ${name}`, async () => {
      const { waiting, delayed, active } = await queue.counts();
      return waiting + delayed + active === 0;
    });
  }
  for (const [name, rule] of Object.entries(KEEP_RULES)) {
    const [queue, count] = [await db.queue(name), "count" in rule ? rule.count : 0];
    await until(`${count} kept jobs in the idle queue ${name}`, async () => {
      const { done, completed, failed } = await queue.counts();
      return completed === Math.min(done, count) && failed <= count;
    });
  }
}

async function judgeJobs(db: Database, notes: string): Promise<JobVerdict> {
  const [jobs, judge] = [await db.queue("jobs"), new JobJudge()];
  for await (const line of createInterface(createReadStream(notes))) judge.take(JSON.parse(line) as JobNote);
  return judge.verdict(await jobs.counts(), new Set((await jobs.failed()).map(({ id }) => id)));
}

async function judgeOutcomes(children: readonly Child[], notes: string): Promise<OutcomeVerdict> {
  const judge = new OutcomeJudge();
  for await (const line of createInterface(createReadStream(notes)))
    judge.take(JSON.parse(line) as OutcomeNote);
  return judge.verdict(children.map((child) => child.process.pid ?? 0));
}
