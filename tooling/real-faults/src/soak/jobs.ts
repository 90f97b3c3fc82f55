/* `npm run soak -- jobs`: queues under kills and pauses for `--minutes`. It exits with 0 if the judge finds no fault. A run that fails keeps its files. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { shakeQueues } from "../index.ts";
import { CONCURRENCY, RATE_LIMIT } from "../jobs/awaited-queues.ts";

const MINUTES_MAX = 1440;

const minutes = Number(parseArgs({ options: { minutes: { type: "string", default: "10" } } }).values.minutes);
if (!(minutes > 0 && minutes <= MINUTES_MAX))
  throw new RangeError(`--minutes must be more than 0, at most ${MINUTES_MAX}`);

const directory = await mkdtemp(join(tmpdir(), "holdfast-jobs-"));
process.exitCode = 1;
try {
  const { faults, ...counts } = await shakeQueues(directory, 60_000 * minutes);
  const lines = [
    `${counts.disturbancesCount} kills and stops; ${counts.jobsCount} jobs, ${counts.startsCount} starts, ${counts.removedCount} removed`,
    `${counts.ticksCount} ticks, ${counts.changesCount} changes that must run again`,
    `${counts.answersCount} waiters got the outcomes of ${counts.outcomesCount} jobs`,
    `at most ${counts.activeMax} jobs at once (limit ${CONCURRENCY}), and ${counts.windowStartsMax} starts in a window (limit ${RATE_LIMIT.max})`,
    `first and second half: a queue with kept jobs takes up to ${mibOf(counts.storedBytes)}, the volume ${mibOf(counts.volumeBytes)}`,
    ...(faults.length === 0 ? ["no fault"] : faults.map((fault) => `wrong: ${fault}`)),
  ];
  process.stdout.write(`${lines.join("\n")}\n`);
  if (faults.length === 0) process.exitCode = 0;
} finally {
  if (process.exitCode === 0) await rm(directory, { recursive: true });
  else process.stderr.write(`the database and the notes stay in ${directory}\n`);
}

function mibOf(sizesBytes: readonly number[]): string {
  return `${sizesBytes.map((sizeBytes) => (sizeBytes / 2 ** 20).toFixed(2)).join(" and ")} MiB`;
}
