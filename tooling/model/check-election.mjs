// Runs the election's models under Spin: docs/internals/protocols/election.pml, and turns.pml beside it, where the slots of terms are used again
// and again. The protocol must hold, every mutant must be caught.
//
//     node tooling/model/check-election.mjs
//
// Needs `spin` and a C compiler (Debian: apt-get install spin gcc). Without them it says so and succeeds, so that the checks
// that need only Node.js are not held up. Exits 1 when the model fails, a mutant survives, or a search was not complete.
import { execFile, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

const MODEL = fileURLToPath(new URL("../../docs/internals/protocols/election.pml", import.meta.url));
const TURNS = fileURLToPath(new URL("../../docs/internals/protocols/turns.pml", import.meta.url));
const SEARCH_DEPTH_MAX = 1_000_000;
const MEMORY_MIB_MAX = 3072;
// At a time. Each may take that much memory.
const SEARCHES_MAX = 2;
// A search reads its table of states at random. Huge pages save a fifth of its time.
const env = { GLIBC_TUNABLES: "glibc.malloc.hugetlb=1", ...process.env };

// Each takes seconds. The larger searches that were run once are listed in docs/internals/protocols/election.md and at the top of turns.pml.
const HOLDS = [
  { name: "3 voters, 3 terms, 1 commit each", defines: ["COMMITS=1"] },
  { name: "3 voters, 3 terms, 2 commits each", defines: ["COMMITS=2"] },
  { name: "3 voters, 3 terms, 1 commit each, 1 unreadable term", defines: ["COMMITS=1", "UNREADABLE=1"] },
];
const MUTANTS = [
  { name: "no check after the record", defines: ["NO_CHECK"] },
  { name: "the check stops at the next term", defines: ["CHECK_NEXT_ONLY"] },
  { name: "no splitter", defines: ["NO_SPLITTER"] },
  { name: "an unreadable term is passed unmarked", defines: ["UNREADABLE=1", "NO_VOID"] },
  { name: "one half only, and a torn write", defines: ["COMMITS=2", "ONE_HALF"] },
  { name: "adopts the wrong half", defines: ["COMMITS=2", "WRONG_HALF"] },
  { name: "reads before it announces", defines: ["READ_FIRST"] },
];

// Two slots in each bank, the first two terms over: two servers of one use, and a candidate that goes on into the next one.
const SEAM = ["T=2", "START=2", "TERMS=5"];
// A slot that was left out, because its winner of the lap before lives.
const HELD = ["HELD", "VOTERS=2"];
// Three banks: a server stands still while it prepares slots, the next one skips that use.
const SKIPPED = ["BANKS=3", "T=2", "START=4", "DEATHS=0"];
// The same with a bank that is held from the beginning, by a server that may write at any time.
const SLEEPER = ["BANKS=3", "START=2", "SLEEPER=0", "DEATHS=0", "COMMITS=1"];
const SLEEPER_OF_FOUR = ["BANKS=4", "START=3", "SLEEPER=1", "DEATHS=0", "COMMITS=1"];
// Each of the two servers of the first lap's last bank may move the terms to an extent of its own.
const MOVED = [...SKIPPED, "EXTENTS", "TERMS=25", "COMMITS=1"];
const TURNS_HOLDS = [
  { name: "3 voters, 4 terms in 2 slots", defines: ["TERMS=4"] },
  { name: "3 voters, 5 terms in 4 slots", defines: SEAM },
  { name: "a late first record of an older lap", defines: ["LATE_NAMES=1"] },
  { name: "a slot left out, and late writes", defines: [...HELD, "LATE_MARKS=1", "LATE_NAMES=1"] },
  { name: "a slot left out, and a damaged block", defines: [...HELD, "DAMAGE=1"] },
  { name: "a damaged block", defines: ["DAMAGE=1", "DEATHS=0"] },
  { name: "a use is skipped", defines: [...SKIPPED, "TERMS=9", "COMMITS=5"] },
  { name: "a held bank is used again", defines: [...SLEEPER, "TERMS=6"] },
  { name: "a held bank of four", defines: [...SLEEPER_OF_FOUR, "TERMS=7"] },
  {
    name: "a held bank, and late writes",
    defines: [...SLEEPER, "TERMS=5", "VOTERS=2", "LATE_MARKS=1", "LATE_NAMES=1"],
  },
  { name: "a held bank, and a damaged block", defines: [...SLEEPER, "TERMS=5", "VOTERS=2", "DAMAGE=1"] },
  { name: "the terms move to an extent", defines: MOVED },
];
const TURNS_MUTANTS = [
  { name: "no look before the first record", defines: ["NO_LOOK"] },
  { name: "both copies before the look", defines: ["BOTH_FIRST"] },
  { name: "signs out in both copies when the look fails", defines: ["OUT_TWICE"] },
  { name: "prepares slots of living winners", defines: ["NO_NAMES"] },
  { name: "reads the names before its election", defines: ["NAMES_FIRST"] },
  { name: "records of older laps name nobody", defines: [...HELD, "OLD_IS_NOBODY"] },
  { name: "an overwritten first copy hides no name", defines: ["LATE_NAMES=2", "NOTHING_HIDDEN"] },
  { name: "one copy is enough to sign out", defines: ["LATE_NAMES=1", "OUT_AT_ONCE"] },
  { name: "signs out with a write under way", defines: [...SEAM, "COMMITS=5", "OUT_EARLY"] },
  { name: "does not say that it prepares", defines: [...SEAM, "NO_INTENT"] },
  { name: "takes over from a living server", defines: [...SEAM, "NO_HEIR"] },
  { name: "candidates go on while a use is prepared", defines: [...SEAM, "EARLY"] },
  { name: "candidates go on when it is ready", defines: [...SEAM, "ONE_STEP"] },
  { name: "the check ends with the use", defines: [...SEAM, "NO_SEAM"] },
  { name: "pristine in any lap", defines: ["NO_LAP"] },
  { name: "a check passes at a newer lap", defines: ["TERMS=4", "NEWER_IS_PRISTINE"] },
  { name: "only a void X tells that a slot was left out", defines: [...HELD, "LATE_MARKS=1", "VOID_TELLS"] },
  { name: "half-prepared slots are damaged", defines: [...SLEEPER, "TERMS=5", "HALF_IS_DAMAGED"] },
  {
    name: "only a pristine Y tells that a slot is half-prepared",
    defines: [...SLEEPER, "TERMS=5", "VOTERS=2", "LATE_MARKS=1", "Y_TELLS"],
  },
  {
    name: "damaged slots are empty",
    defines: [...SLEEPER, "TERMS=5", "VOTERS=2", "LATE_NAMES=1", "DAMAGED_IS_EMPTY"],
  },
  { name: "prepares what a living server may write to", defines: [...SKIPPED, "TERMS=9", "NO_HEIR"] },
  { name: "forgets who holds a bank", defines: [...SLEEPER_OF_FOUR, "TERMS=6", "FORGOTTEN"] },
  { name: "candidates enter a skipped use", defines: [...SKIPPED, "TERMS=9", "COMMITS=5", "NO_SKIP"] },
  { name: "checks enter a skipped use", defines: [...SKIPPED, "TERMS=9", "COMMITS=5", "CHECK_SKIPPED"] },
  {
    name: "prepares no use before a skipped one",
    defines: [...SKIPPED, "TERMS=13", "COMMITS=1", "SLEEPER=0", "ONWARD"],
  },
  { name: "writes an extent that no commit has granted", defines: [...MOVED, "NO_GRANT"] },
  { name: "an extent is ready before it is written", defines: [...MOVED, "READY_UNWRITTEN"] },
  { name: "prepares the bank that leads to the extent", defines: [...MOVED, "WAY_REUSED"] },
  { name: "checks do not cross into an extent", defines: [...MOVED, "CHECK_STAYS"] },
  { name: "candidates enter an extent when it is ready", defines: [...MOVED, "ENTER_READY"] },
  { name: "no splitter", defines: ["NO_SPLITTER"] },
  { name: "no check", defines: ["NO_CHECK"] },
];
const RUNS = [
  ...HOLDS.map((run) => ({ ...run, model: MODEL, wanted: "holds" })),
  ...MUTANTS.map((run) => ({ ...run, model: MODEL, wanted: "caught" })),
  ...TURNS_HOLDS.map((run) => ({ ...run, name: `turns: ${run.name}`, model: TURNS, wanted: "holds" })),
  ...TURNS_MUTANTS.map((run) => ({ ...run, name: `turns: ${run.name}`, model: TURNS, wanted: "caught" })),
];

if (isMissing("spin") || isMissing("gcc")) {
  console.log(
    `SKIP ${RUNS.length} the model # it needs spin and gcc\n0 passed, 0 failed, ${RUNS.length} skipped`,
  );
  process.exit(0);
}

const waiting = RUNS.values();
let failedCount = 0;
await Promise.all(Array.from({ length: Math.min(SEARCHES_MAX, availableParallelism()) }, searchInTurn));
console.log(`${RUNS.length - failedCount} passed, ${failedCount} failed`);
process.exit(failedCount === 0 ? 0 : 1);

async function searchInTurn() {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-model-"));
  try {
    for (const run of waiting) report(run, await search(run, folder));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Searches every interleaving of one configuration, as far as the first error. */
async function search({ model, defines, wanted }, cwd) {
  const execute = async (command, args) => (await promisify(execFile)(command, args, { cwd, env })).stdout;
  const startedAt = Date.now();
  const flags = defines.map((define) => `-D${define}`);
  await execute("spin", [...flags, "-a", model]);
  const limits = ["-DSAFETY", "-DNOFAIR", `-DMEMLIM=${MEMORY_MIB_MAX}`];
  // The compiler takes much of the time, and most of it for a mutant, which is caught early.
  await execute("gcc", [wanted === "caught" ? "-O0" : "-O1", ...limits, "-o", "pan", "pan.c"]);
  // In turns.pml a process that is dead, or finds no term, stops where it is: -E allows that.
  const output = await execute("./pan", [`-m${SEARCH_DEPTH_MAX}`, ...(model === TURNS ? ["-E"] : [])]);
  const errors = /errors: (\d+)/.exec(output)?.[1];
  const isComplete = !/max search depth too small|search not completed/i.test(output);
  if (errors === undefined) throw new Error(`the search said nothing of errors:\n${output}`);
  const states = /([\d.e+]+) states, stored/.exec(output)?.[1] ?? "?";
  const end = errors === "0" ? (isComplete ? "holds" : "was cut off") : "caught";
  return { end, states: Number(states), seconds: (Date.now() - startedAt) / 1000 };
}

function report({ name, wanted }, { end, states, seconds }) {
  const isRight = end === wanted;
  if (!isRight) failedCount += 1;
  const verdict = isRight ? "ok  " : "FAIL";
  console.log(`${verdict} ${name}: ${end} (${states.toLocaleString("en")} states, ${seconds.toFixed(1)} s)`);
}

function isMissing(command) {
  return spawnSync(command, [command === "spin" ? "-V" : "--version"]).error !== undefined;
}
