/*
 * The `crashes` command: crashes the writer, the server and the power at each device write of each operation on objects and snapshots.
 */
import { parseArgs } from "node:util";
import {
  CRASH_MOMENTS,
  CRASH_VICTIMS,
  sweepCrashes,
  SWEPT_OPERATIONS,
  type SweptOperation,
} from "./sweep/crash-sweep.ts";

// The keys of that record are exactly the operations.
const OPERATIONS = Object.keys(SWEPT_OPERATIONS) as SweptOperation[];
const CHOICES: readonly (readonly string[])[] = [OPERATIONS, CRASH_VICTIMS, CRASH_MOMENTS];

process.exitCode = await main();

async function main(): Promise<number> {
  const { values, positionals: words } = parseArgs({ strict: false, options: { seed: { type: "string" } } });
  const { seed = "1", ...unknown } = values;
  if (
    Object.keys(unknown).length > 0 ||
    !/^\d{1,19}$/.test(String(seed)) ||
    words.some((word) => !CHOICES.flat().includes(word))
  ) {
    process.stderr.write(
      `usage: crashes [--seed N] ${CHOICES.map((all) => `[${all.join("|")}]`).join(" ")}\n`,
    );
    return 2;
  }
  const sweeps = chosen(OPERATIONS, words).flatMap((operation) =>
    chosen(CRASH_VICTIMS, words).flatMap((victim) =>
      chosen(CRASH_MOMENTS, words).map((moment) => ({ operation, victim, moment })),
    ),
  );
  let total = 0;
  for (const sweep of sweeps) {
    const { crashCount, last } = await sweepCrashes({ ...sweep, seed: BigInt(seed) });
    total += crashCount;
    process.stdout.write(`${Object.values(sweep).join(" ")}: ${crashCount} crashes\n`);
    if (last.violations.length === 0) continue;
    for (const line of last.tail)
      process.stdout.write(`${line.timeMs.toFixed(1)} ${line.process} ${line.what}\n`);
    for (const { type, message } of last.violations) process.stdout.write(`${type}: ${message}\n`);
    return 1;
  }
  process.stdout.write(`${total} crashes, no violation\n`);
  return 0;
}

/** The choices that the words name, or all if they name none. */
function chosen<Choice extends string>(all: readonly Choice[], words: readonly string[]): readonly Choice[] {
  const named = all.filter((choice) => words.includes(choice));
  return named.length > 0 ? named : all;
}
