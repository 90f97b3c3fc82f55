// Runs one call of the command line after the other, as reused-process.ts sends them.
import { readdirSync, statSync } from "node:fs";
import { Readable } from "node:stream";
import { setImmediate, setTimeout } from "node:timers/promises";
import { completeTiming, DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { endProcess } from "../dist/cli/output/output.js";
import { runCommandLine } from "../dist/cli/program.js";

/** What a pipe delivers at a time. */
const PIECE_BYTES = 65_536;

/** A connection that a command has ended is open until its peer has ended it too. */
const CLOSING_MS = 50;

const PRODUCT_TIMING = { ...DEFAULT_MEMBER_TIMING };

const outputs = [process.stdout, process.stderr];

process.on("message", (call) => void answer(call));
process.on("disconnect", () => process.exit());

async function answer({ args, cwd, env, input, timing, endMark }) {
  setDefaultTimes(timing);
  process.chdir(cwd);
  for (const name of Object.keys(process.env)) delete process.env[name];
  for (const [name, value] of Object.entries(env)) if (value !== undefined) process.env[name] = value;
  Object.defineProperty(process, "stdin", { value: Readable.from(piecesOf(Buffer.from(input))) });
  // The writes of the former end mark are over after this turn.
  await setImmediate();
  const before = resources();
  const code = await runCommandLine(args);
  // What a command leaves open or running must end with its process, as it does for users.
  if (!(await comesBackTo(before))) return endProcess(code);
  for (const output of outputs) output.write(`${endMark}${code}\n`);
}

/** Short commands have no option for their times. The times of the former call are undone first, because they would fill the gaps of these. */
function setDefaultTimes(timing) {
  Object.assign(DEFAULT_MEMBER_TIMING, PRODUCT_TIMING);
  Object.assign(DEFAULT_MEMBER_TIMING, completeTiming(timing));
}

function* piecesOf(bytes) {
  for (let start = 0; start < bytes.length; start += PIECE_BYTES)
    yield bytes.subarray(start, start + PIECE_BYTES);
}

async function comesBackTo(before) {
  for (let waitedMs = 0; waitedMs < CLOSING_MS; waitedMs += 1) {
    // The timer of the pause is listed until its turn is over.
    await setImmediate();
    if (resources() === before) return true;
    await setTimeout(1);
  }
  return false;
}

function resources() {
  const files = readdirSync("/dev/fd").filter((descriptor) => {
    const facts = statSync(`/dev/fd/${descriptor}`, { throwIfNoEntry: false });
    return facts?.isFile() || facts?.isBlockDevice();
  });
  return [...files, ...process.getActiveResourcesInfo()].join();
}
