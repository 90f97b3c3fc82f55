/*
 * `npm run soak -- contend`: four processes count, transfer and lock for `--minutes`, and one of them is killed every `--pause-seconds`. It exits
 * with 0 if all sums are right, the tokens rose, and no call took longer than `--wait-seconds`. A run that fails keeps its files.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { contend, type Verdict } from "../index.ts";

/** For each option; in minutes it is a day. */
const NUMBER_MAX = 1440;

const KILLS_PER_LINE = 10;

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "10" },
    "pause-seconds": { type: "string", default: "3" },
    "wait-seconds": { type: "string", default: "2" },
    json: { type: "boolean", default: false },
  },
});
const times = {
  durationMs: 60_000 * numberOf("minutes"),
  pauseMs: 1000 * numberOf("pause-seconds"),
  waitMsMax: 1000 * numberOf("wait-seconds"),
};

const directory = await mkdtemp(join(tmpdir(), "holdfast-contend-"));
process.exitCode = 1;
try {
  const verdict = await contend({ ...times, directory, onKill });
  process.stdout.write(`${values.json ? JSON.stringify(verdict) : textOf(verdict)}\n`);
  if (verdict.faults.length === 0) process.exitCode = 0;
} finally {
  if (process.exitCode === 0) await rm(directory, { recursive: true });
  else process.stderr.write(`the volume and the notes stay in ${directory}\n`);
}

function numberOf(name: "minutes" | "pause-seconds" | "wait-seconds"): number {
  const number = Number(values[name]);
  if (!(number > 0 && number <= NUMBER_MAX))
    throw new RangeError(`--${name} must be more than 0, at most ${NUMBER_MAX}`);
  return number;
}

function onKill(killCount: number): void {
  if (killCount % KILLS_PER_LINE === 0) process.stderr.write(`${killCount} kills\n`);
}

function textOf(verdict: Verdict): string {
  const { kills, serverKills, followings, interrupted, interruptedApplied, activities, faults } = verdict;
  return [
    `${kills} kills, ${serverKills} of them of the server; ${followings} times a process began to follow it`,
    `${interrupted} transactions were interrupted, ${interruptedApplied} of them took effect`,
    ...Object.entries(activities).map(
      ([activity, { calls, longestMs }]) => `${activity}: ${calls} calls, the longest ${longestMs} ms`,
    ),
    ...(faults.length === 0
      ? ["all sums are right, and the tokens rose"]
      : faults.map((fault) => `wrong: ${fault}`)),
  ].join("\n");
}
