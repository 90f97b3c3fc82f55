/*
 * `npm run soak -- starved`: a small service on Holdfast and on SQLite, while processor time is short. It exits with 1 if Holdfast misses a floor.
 */
import { execFileSync } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { sqliteModule } from "../../sqlite-module.ts";
import { installPackage, moduleBeside } from "../../install-package.ts";
import { areCountersExact, missedFloors, titleOf } from "./floors.ts";
import { STORE_NAMES } from "./orders.ts";
import { type Phase, quotaRefusal, runPhase, type Shortage } from "./phase.ts";
import type { Calls, Outcome } from "./tally.ts";

/** Holdfast's p99 should be at most so many times SQLite's. */
const GOAL_RATIO = 3;

const { values } = parseArgs({
  options: {
    seconds: { type: "string", default: "300" },
    "warm-up": { type: "string", default: "10" },
    loops: { type: "string", default: "0,4,16,40,quota" },
    processor: { type: "string" },
    module: { type: "string" },
    json: { type: "boolean", default: false },
  },
});
const durationMs = 1000 * Number(values.seconds);
if (!(durationMs > 0 && Number.isFinite(durationMs)))
  throw new RangeError("--seconds takes a positive number");
const warmUpMs = 1000 * Number(values["warm-up"]);
if (!(warmUpMs >= 0 && Number.isFinite(warmUpMs)))
  throw new RangeError("--warm-up takes a number of seconds");
const shortages = values.loops.split(",").map(shortageOf);

// A signal must not leave control groups behind.
const interruption = new AbortController();
for (const name of ["SIGINT", "SIGTERM"]) process.once(name, () => interruption.abort());

const directory = await mkdtemp(join(tmpdir(), "holdfast-starved-"));
try {
  const modules = { holdfast: await bundle(), sqlite: sqliteModule() };
  // All later processes inherit it.
  if (values.processor !== undefined)
    execFileSync("taskset", ["--all-tasks", "--cpu-list", "--pid", values.processor, String(process.pid)]);
  const phases: Phase[] = [];
  const skipped: string[] = [];
  for (const shortage of shortages) {
    const refusal = shortage === "quota" ? quotaRefusal() : undefined;
    if (refusal !== undefined) {
      skipped.push(`the quota, because no control group can be made: ${refusal}`);
      continue;
    }
    const phase = await runPhase(shortage, {
      warmUpMs,
      durationMs,
      modules,
      directory,
      signal: interruption.signal,
    });
    phases.push(phase);
    (values.json ? process.stderr : process.stdout).write(`${linesOf(phase).join("\n  ")}\n`);
  }
  const missed = missedFloors(phases);
  const lines = [
    ...skipped.map((text) => `skipped: ${text}`),
    ...missed.map((text) => `missed: ${text}`),
    `${phases.length} phases ran, and ${missed.length} floors were missed`,
  ];
  process.stdout.write(`${values.json ? JSON.stringify({ phases, skipped, missed }) : lines.join("\n")}\n`);
  if (missed.length > 0) process.exitCode = 1;
} finally {
  await rm(directory, { recursive: true });
}

function shortageOf(word: string): Shortage {
  if (word === "quota") return word;
  if (!/^\d{1,3}$/.test(word))
    throw new RangeError(`--loops takes numbers below 1,000 and "quota", not "${word}"`);
  return Number(word);
}

async function bundle(): Promise<string> {
  if (values.module !== undefined) return resolve(values.module);
  return moduleBeside(await installPackage(directory));
}

function linesOf(phase: Phase): readonly string[] {
  const { evictions, elections, requests } = phase.holdfast;
  const ratio = (requests.p99Ms ?? Infinity) / (phase.sqlite.requests.p99Ms ?? Infinity);
  return [
    titleOf(phase),
    ...STORE_NAMES.flatMap((store) => outcomeLines(phase[store]).map((line) => `${store.padEnd(8)} ${line}`)),
    `evictions: ${evictions.workers} of workers, ${evictions.scripts} of scripts; servers logged ${evictions.logged}`,
    `elections after the start: ${elections.handOvers} by a hand-over to the server's thread, ${elections.others} others`,
    `the p99 is ${ratio.toFixed(1)} times SQLite's; the goal is at most ${GOAL_RATIO}`,
  ];
}

function outcomeLines(outcome: Outcome): readonly string[] {
  const { requests, scripts, counters, jobs, errors } = outcome;
  return [
    callsText("requests", requests),
    callsText("scripts", scripts),
    `counters ${counters?.requests ?? "?"} and ${counters?.scripts ?? "?"}, ${areCountersExact(outcome) ? "exact" : "WRONG"}; ` +
      `${jobs.ran} jobs ran, ${jobs.repeated} again, ${jobs.missing} not in time, ${counters?.waiting ?? "?"} still wait`,
    ...errors,
  ];
}

function callsText(what: string, { count, failed, unanswered, medianMs, p99Ms, worstMs }: Calls): string {
  const [median, p99, worst] = [medianMs, p99Ms, worstMs].map((ms) => ms?.toFixed(0) ?? "-");
  return `${count} ${what}, ${failed} failed, ${unanswered} unanswered; median ${median} ms, p99 ${p99} ms, worst ${worst} ms`;
}
