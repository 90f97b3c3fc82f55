/* Kills and stops the processes that use two queues, and judges their notes. */
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { type Child, startModule } from "@holdfast/processes";
import { open } from "holdfast";
import { until } from "../until.ts";
import { JobJudge, type JobNote, type JobVerdict } from "./job-judge.ts";

const PROGRAM = fileURLToPath(new URL("../../dist/jobs/job-process.js", import.meta.url));

const PROCESSES_COUNT = 4;
const CALM_MS = 2000;

/** Longer than a lease, and than the time after which a member is evicted. */
const STOP_MS = 3500;

/** The database and the notes are made in `directory`. */
export async function shakeQueues(directory: string, durationMs: number): Promise<JobVerdict> {
  const [folder, notes] = [join(directory, "data"), join(directory, "notes")];
  const children: Child[] = [];
  const start = async (): Promise<void> => {
    const child = startModule(PROGRAM, [folder, notes]);
    children.push(child);
    await child.next();
  };
  try {
    while (children.length < PROCESSES_COUNT) await start();
    // The oldest process is often the server.
    for (let [endMs, count] = [performance.now() + durationMs, 0]; performance.now() < endMs; count += 1) {
      await sleep(CALM_MS);
      const [victim] = children.splice(count % 3 === 0 ? 0 : Math.floor(PROCESSES_COUNT * Math.random()), 1);
      if (victim !== undefined) children.push(victim);
      if (victim === undefined || !(await disturb(victim, notes, count % 4 === 1 ? "SIGSTOP" : "SIGKILL")))
        continue;
      children.pop();
      await start();
    }
    await Promise.all(children.map((child) => child.ask("stop")));
    return await judge(folder, notes);
  } finally {
    for (const child of children) child.signal("SIGKILL");
  }
}

/** It is noted before and after, so that a job that starts in between counts as disturbed. True if the process has ended. */
async function disturb(child: Child, notes: string, signal: "SIGSTOP" | "SIGKILL"): Promise<boolean> {
  if (!child.isRunning) throw new Error(`a process has ended by itself, with ${child.ending}`);
  const line = `${JSON.stringify({ type: "disturbed", pid: child.process.pid ?? 0 } satisfies JobNote)}\n`;
  appendFileSync(notes, line);
  child.signal(signal);
  await (signal === "SIGKILL" ? child.ended : sleep(STOP_MS));
  appendFileSync(notes, line);
  child.signal("SIGCONT");
  return signal === "SIGKILL";
}

async function judge(folder: string, notes: string): Promise<JobVerdict> {
  await using db = await open(folder);
  const [jobs, versions] = [await db.queue("jobs"), await db.queue("versions")];
  await jobs.unschedule("tick");
  await jobs.resume();
  for (const queue of [jobs, versions])
    await until(`the end of all jobs in ${queue.name}`, async () => {
      const { waiting, delayed, active } = await queue.counts();
      return waiting + delayed + active === 0;
    });
  const all = new JobJudge();
  for (const line of readFileSync(notes, "utf8").trimEnd().split("\n")) all.take(JSON.parse(line) as JobNote);
  return all.verdict(await jobs.counts(), new Set((await jobs.failed()).map(({ id }) => id)));
}
