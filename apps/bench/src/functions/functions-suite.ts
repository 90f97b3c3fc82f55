/*
 * Functions: how many different ones a call passes. A young process runs each of them cold, so their number explains its speed, and it
 * depends far less on the machine than a time does.
 */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { startModule } from "@holdfast/processes";
import { type Row, rowOf } from "../contest.ts";
import { measuredEnvironment, type Program, programPath, startProgram } from "../programs.ts";
import { withDirectory } from "../scratch.ts";
import { countRegular, type Coverage, readCoverage } from "./coverage.ts";
import { type ReaderSetting, type CountedCall, CALLS } from "./orders.ts";

/** Work of the suite. */
export interface FunctionsSizes {
  /** The calls of each process in the two runs. */
  readonly shortTurns: number;
  readonly longTurns: number;
  /** The stored keys for the first gets. */
  readonly keysCount: number;
  /** Until the server has moved to its thread, and merges have ended. */
  readonly settleMs: number;
  /** By default all. */
  readonly calls?: readonly CountedCall[];
}

const CALLERS_COUNT = 2;

/** Measures the rows. */
export async function measureFunctions(sizes: FunctionsSizes): Promise<readonly Row[]> {
  const counts = new Map<string, number>();
  for (const call of sizes.calls ?? CALLS) counts.set(call, await countCall(call, sizes));
  counts.set("first get of a key", await countFirstGet(sizes));
  return Array.from(counts, ([row, count]) =>
    rowOf({ row, unit: "functions", isLowerBetter: true }, [count], {}),
  );
}

/** The functions of one call, in its process and in the server's thread. Opening and closing are in both runs, and cancel out. */
export async function countCall(call: CountedCall, sizes: FunctionsSizes): Promise<number> {
  const short = await coverCalls(call, sizes.shortTurns, sizes);
  const long = await coverCalls(call, sizes.longTurns, sizes);
  const count = countRegular({ short, long }, CALLERS_COUNT * (sizes.longTurns - sizes.shortTurns));
  if (count === 0) throw new Error(`no function was counted for "${call}"`);
  return count;
}

function coverCalls(call: CountedCall, turns: number, { settleMs }: FunctionsSizes): Promise<Coverage> {
  return withDirectory(async (directory) => {
    const env = { ...measuredEnvironment(), NODE_V8_COVERAGE: join(directory, "coverage") };
    const words = [join(directory, "data"), call];
    const callers: Program[] = [];
    try {
      while (callers.length < CALLERS_COUNT) {
        const caller: Program = startModule(programPath("functions/caller-process.js"), words, { env });
        callers.push(caller);
        await caller.next();
      }
      await sleep(settleMs);
      for (let turn = 0; turn < turns; turn += 1) for (const caller of callers) await caller.ask("call");
    } finally {
      // The server's process ends last, so that no fail-over is counted.
      for (const caller of callers.toReversed()) await caller.stop("disconnect");
    }
    const failed = callers.find(({ ending }) => ending !== 0);
    if (failed !== undefined) throw new Error(`a caller has ended with ${failed.ending}`);
    return await readCoverage(env.NODE_V8_COVERAGE);
  });
}

function countFirstGet({ keysCount, settleMs }: FunctionsSizes): Promise<number> {
  return withDirectory(async (directory) => {
    const setting = { folder: join(directory, "data"), keysCount, settleMs };
    await runReader({ ...setting, task: "load" });
    return Number(await runReader({ ...setting, task: "read" }));
  });
}

async function runReader(setting: ReaderSetting): Promise<string> {
  const { child, greeting } = await startProgram("functions/reader-process.js", [JSON.stringify(setting)]);
  await child.stop("disconnect");
  return greeting;
}
