/*
 * What a job costs among very many kept ones, in turns with a queue that keeps few. Each has a folder and a serving process of its own.
 * Both are at their limit, so each job that completes makes the oldest one leave.
 */
import { type Database, open } from "holdfast";
import { measureRow, type Row, rowOf } from "../contest.ts";
import { type Program, startProgram } from "../programs.ts";
import { withDirectory } from "../scratch.ts";
import type { BacklogSizes } from "../sizes.ts";
import { type Caller, ourCaller, resultRate } from "./awaited.ts";
import { memoryOf, portions } from "./backlog.ts";
import { DATA, KEPT_COUNT } from "./orders.ts";

const NAME = "jobs";

/** The greatest that a worker takes. */
const FILL_CONCURRENCY = 1000;

/** Measures the rows of kept jobs. */
export function measureKept(
  { jobsCount, durationMs, ...sizes }: BacklogSizes,
  runs: number,
): Promise<readonly Row[]> {
  const fewCount = Math.min(KEPT_COUNT, jobsCount);
  const peer = `${fewCount} kept`;
  return withKept(fewCount, (few, fewChild) =>
    withKept(jobsCount, async (many, child) => {
      const rows: Row[] = [];
      for (const concurrency of [sizes.concurrency, 1]) {
        const row = `${jobsCount} kept, ${concurrency} awaited at a time`;
        const how = { concurrency, durationMs };
        const ours = (): Promise<number> => resultRate(many, { ...how, children: [child] });
        const peers = { [peer]: () => resultRate(few, { ...how, children: [fewChild] }) };
        rows.push(await measureRow({ row, unit: "jobs/s", isLowerBetter: false, runs, ours, peers }));
      }
      const memory = { row: `${jobsCount} kept, memory of the server`, unit: "MiB", isLowerBetter: true };
      return [...rows, rowOf(memory, [await memoryOf(child)], { [peer]: [await memoryOf(fewChild)] })];
    }),
  );
}

function withKept<T>(keptCount: number, use: (caller: Caller, child: Program) => Promise<T>): Promise<T> {
  return withDirectory(async (folder) => {
    // The server starts afterwards. Otherwise the longer filling would give it the better compiled code.
    const oldest = await fill(folder, keptCount);
    const { child } = await startProgram("queue/worker-process.js", [folder]);
    try {
      await using db = await open(folder);
      await expectState(db, oldest, "completed");
      const result = await use(await ourCaller(db, NAME, keptCount), child);
      await expectState(db, oldest, undefined);
      return result;
    } finally {
      await child.stop("disconnect");
    }
  });
}

/** Completes so many jobs, and resolves with the id of the first. */
async function fill(folder: string, count: number): Promise<string> {
  await using db = await open(folder);
  const queue = await db.queue(NAME, { keepCompleted: { count } });
  const { id } = await queue.add(DATA);
  let startsCount = 0;
  const started = new Promise<void>((resolve, onError) => {
    queue.work(
      ({ data }) => {
        startsCount += 1;
        if (startsCount === count) resolve();
        return data;
      },
      { concurrency: FILL_CONCURRENCY, onError },
    );
  });
  await queue.waitUntilFinished(id);
  for (const length of portions(count - 1)) await Promise.all(Array.from({ length }, () => queue.add(DATA)));
  await started;
  return id;
}

async function expectState(db: Database, id: string, state: "completed" | undefined): Promise<void> {
  const job = await (await db.queue(NAME)).get(id);
  if (job?.state !== state)
    throw new Error(`the oldest job is ${job?.state ?? "gone"}, not ${state ?? "gone"}`);
}
