/*
 * `npm run soak -- openings`: a 16 MiB volume is opened thousands of times, each time for one write, and each time without a server: every
 * opening is an election. Some of the processes are killed, some stand still for as long as others need for several laps of the term
 * slots. Nobody renews the terms. At the end everything acknowledged must be there.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { Child } from "@holdfast/processes";
import { countOf } from "./driver/flags.ts";
import { runSoak, type Soak } from "./driver/soak.ts";
import { Written } from "./driver/written.ts";

const PROGRAM = new URL("opener.js", import.meta.url);
const KEYS = 500;
/** One opening in so many is killed, or stopped, at a moment of its own. */
const KILLED = 50;
const STOPPED = 100;
/** Openings for which a process stands still at most: several laps of 63 slots. */
const STOPPED_FOR = 300;
const MOMENT_MS = 60;
const REPORT = 1000;

const { values } = parseArgs({ options: { count: { type: "string", default: "10000" } } });
const count = countOf("count", values.count);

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

const written = new Written();
const sleepers: Sleeper[] = [];
const counts = { kills: 0, stops: 0, refusals: 0, failures: 0 };
let child: Opener | undefined;

process.exitCode = await runSoak({ label: "openings", sizeMib: 16 }, async (soak) => {
  const sinceMs = performance.now();
  for (let number = 1; number <= count; number += 1) {
    await wake(number);
    await write(soak, number);
    if (number % REPORT === 0 || number === count) await report(soak, number, performance.now() - sinceMs);
  }
  await wake(Number.POSITIVE_INFINITY);
  await using volume = await soak.open();
  const lost = written.lostIn(await written.readFrom(volume));
  console.log(`${written.size} keys read back: ${lost.length} wrong`);
  soak.verdict.add(lost);
});

async function write(soak: Soak, number: number): Promise<void> {
  const [key, value] = [`key-${number % KEYS}`, `${number}`];
  if (child === undefined) {
    child = soak.start(PROGRAM);
    await child.next();
  }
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
  if (term === undefined) written.doubt(key, value);
  else written.acknowledge(key, value);
  if (error === undefined) return;
  const isExcused = soak.verdict.excusesOpening(`opening ${number}: ${error}`, sleepers.length);
  counts[isExcused ? "refusals" : "failures"] += 1;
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

async function report(soak: Soak, number: number, tookMs: number): Promise<void> {
  await using volume = await soak.open();
  const { freeBlocks, quarantinedBlocks, term, termsUsed, termsMax } = await volume.status();
  process.stdout.write(
    `${number} openings, ${(tookMs / number).toFixed(0)} ms each; ${counts.kills} killed, ${counts.stops} stopped, ${counts.failures} failed, ${counts.refusals} refused for blocks of who stands still; ` +
      `term ${term} (${termsUsed} of ${termsMax}); ${freeBlocks} blocks free, ${quarantinedBlocks} in quarantine\n`,
  );
}
