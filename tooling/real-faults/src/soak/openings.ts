/*
 * `npm run soak -- openings`: a 16 MiB volume is opened thousands of times, each time for one write, and each time without a server: every
 * opening is an election. Some of the processes are killed, some stand still for as long as others need for several laps of the term
 * slots. Nobody renews the terms. At the end everything acknowledged must be there.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { type Child, startModule } from "@holdfast/processes";
import { makeVolume, openVolume } from "holdfast";

const PROGRAM = fileURLToPath(new URL("opener.js", import.meta.url));
const VOLUME_BYTES = 16n << 20n;
const KEYS = 500;
/** One opening in so many is killed, or stopped, at a moment of its own. */
const KILLED = 50;
const STOPPED = 100;
/** Openings for which a process stands still at most: several laps of 63 slots. */
const STOPPED_FOR = 300;
const MOMENT_MS = 60;
const REPORT = 1000;

const { values } = parseArgs({ options: { count: { type: "string", default: "10000" } } });
const count = Number(values.count);
if (!Number.isInteger(count) || count < 1)
  throw new Error(`--count takes a number of openings, not ${values.count}`);

type Opener = Child<{ readonly key: string; readonly value: string }, Outcome>;

interface Sleeper {
  readonly child: Opener;
  /** The opening before which it goes on. */
  readonly until: number;
}

/** What an opening came to; the term is missing where its process was killed or stopped. */
interface Outcome {
  readonly term?: number;
  readonly error?: string;
}

const directory = await mkdtemp(join(tmpdir(), "holdfast-openings-"));
const url = join(directory, "volume.hf");
const possible = new Map<string, string[]>();
const sleepers: Sleeper[] = [];
const counts = { kills: 0, stops: 0, refusals: 0, failures: 0, term: 0 };
const wrong: string[] = [];
let child: Opener | undefined;
try {
  await makeVolume(url, { sizeBytes: VOLUME_BYTES, label: "openings" });
  const sinceMs = performance.now();
  for (let number = 1; number <= count; number += 1) {
    await wake(number);
    await write(`key-${number % KEYS}`, `${number}`, number);
    if (number % REPORT === 0 || number === count) await report(number, performance.now() - sinceMs);
  }
  await wake(Number.POSITIVE_INFINITY);
  wrong.push(...(await judge()));
  for (const line of wrong) process.stderr.write(`wrong: ${line}\n`);
  process.exitCode = wrong.length === 0 ? 0 : 1;
} finally {
  for (const one of [child, ...sleepers.map((sleeper) => sleeper.child)]) one?.signal("SIGKILL");
  await rm(directory, { recursive: true, force: true });
}

async function write(key: string, value: string, number: number): Promise<void> {
  child ??= await start();
  const one = child;
  const fate = fateOf();
  const outcome = one.ask({ key, value });
  // A process that is killed or stopped owes no answer.
  outcome.catch(() => {});
  if (fate !== "none") await sleep(Math.random() * MOMENT_MS);
  if (fate === "killed") {
    counts.kills += 1;
    child = undefined;
    await one.stop("SIGKILL");
  } else if (fate === "stopped") {
    counts.stops += 1;
    child = undefined;
    one.signal("SIGSTOP");
    sleepers.push({ child: one, until: number + 1 + Math.floor(Math.random() * STOPPED_FOR) });
  }
  const { term, error } = fate === "none" ? await outcome : {};
  if (term !== undefined) {
    possible.set(key, [value]);
    counts.term = term;
    return;
  }
  possible.set(key, [...(possible.get(key) ?? [""]), value]);
  if (error === undefined) return;
  if (sleepers.length > 0 && error.includes("dead members may still write")) {
    counts.refusals += 1;
    return;
  }
  counts.failures += 1;
  wrong.push(`opening ${number}: ${error}`);
  process.stderr.write(`${wrong.at(-1)}\n`);
}

function fateOf(): "none" | "killed" | "stopped" {
  if (Math.random() * KILLED < 1) return "killed";
  // Who stands still may go on writing: its blocks wait for its end, and a small volume has few.
  return sleepers.length === 0 && Math.random() * STOPPED < 1 ? "stopped" : "none";
}

/** Lets those go on whose time has come, and end: what they had under way lands now. */
async function wake(number: number): Promise<void> {
  for (const sleeper of sleepers.filter(({ until }) => until <= number)) {
    sleepers.splice(sleepers.indexOf(sleeper), 1);
    sleeper.child.signal("SIGCONT");
    // Time to do what it was about to do.
    await sleep(50);
    await sleeper.child.stop("disconnect");
  }
}

async function start(): Promise<Opener> {
  const started: Opener = startModule(PROGRAM, [url], { stdio: ["ignore", "ignore", "inherit", "ipc"] });
  await started.next();
  return started;
}

async function report(number: number, tookMs: number): Promise<void> {
  await using volume = await openVolume(url, { openTimeoutMs: 60_000 });
  const { freeBlocks, quarantinedBlocks, term, termsUsed, termsMax } = await volume.status();
  process.stdout.write(
    `${number} openings, ${(tookMs / number).toFixed(0)} ms each; ${counts.kills} killed, ${counts.stops} stopped, ${counts.failures} failed, ${counts.refusals} refused for blocks of who stands still; ` +
      `term ${term} (${termsUsed} of ${termsMax}); ${freeBlocks} blocks free, ${quarantinedBlocks} in quarantine\n`,
  );
}

/** What is not there as it must be. */
async function judge(): Promise<readonly string[]> {
  await using volume = await openVolume(url, { openTimeoutMs: 60_000 });
  const main = await volume.dataset();
  const lines: string[] = [];
  for (const [key, expected] of possible) {
    const bytes = await main.get(key);
    const found = bytes === undefined ? "" : Buffer.from(bytes).toString();
    if (!expected.includes(found)) lines.push(`${key} is "${found}", not one of ${expected.join(", ")}`);
  }
  process.stdout.write(`${possible.size} keys read back: ${lines.length} wrong\n`);
  return lines;
}
