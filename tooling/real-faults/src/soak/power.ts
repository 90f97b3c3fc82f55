/* `npm run soak -- power`: a folder on ext4 loses power `--count` times. It exits with 0 if the judge finds no fault. A run that fails keeps its files. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { canMountDisks, losePower, type PowerResult } from "../index.ts";

/** The promise is "about the last second". */
const LOSS_MS_MAX = 1500;

const FAULTS_SHOWN_MAX = 20;

const { values } = parseArgs({
  options: {
    count: { type: "string", default: "100" },
    seed: { type: "string", default: "1" },
    plant: { type: "boolean", default: false },
  },
});
const [count, seed] = [Number(values.count), Number(values.seed)];
if (!Number.isInteger(count) || count < 1) throw new RangeError("--count must be a positive number");
if (!Number.isInteger(seed)) throw new RangeError("--seed must be a whole number");
if (!canMountDisks())
  throw new Error("this run needs root, FUSE, loop devices, nbdkit, nbdfuse and mkfs.ext4");

// An abrupt end would leave the file system mounted.
const stopping = new AbortController();
for (const name of ["SIGINT", "SIGTERM"]) process.once(name, () => stopping.abort());

const directory = await mkdtemp(join(tmpdir(), "holdfast-power-"));
process.exitCode = 1;
try {
  const { faults } = await losePower(directory, {
    count,
    seed,
    lossMsMax: LOSS_MS_MAX,
    isPlanted: values.plant,
    signal: stopping.signal,
    onLoss: say,
  });
  for (const fault of faults.slice(0, FAULTS_SHOWN_MAX)) process.stderr.write(`wrong: ${fault}\n`);
  if (faults.length === 0) process.exitCode = 0;
} finally {
  if (process.exitCode === 0) await rm(directory, { recursive: true });
  else process.stderr.write(`the disk and the notes stay in ${directory}\n`);
}

function say({ losses, gaps, strict, relaxed, lost, oldestLostMs, tokensAndIds, faults }: PowerResult): void {
  const writes = `${strict} strict and ${relaxed} relaxed writes, ${tokensAndIds} tokens and ids`;
  const lostWrites = `${lost} relaxed writes lost, the oldest after ${oldestLostMs} ms`;
  process.stdout.write(`${losses} losses, ${gaps} gaps; ${writes}; ${lostWrites}; ${faults.length} faults\n`);
}
