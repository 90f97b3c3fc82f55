/*
 * What a job costs among very many others, and beside very many queues. Each case has a folder and a serving process of its own, and is
 * measured in turns with a short queue.
 */
import { open } from "holdfast";
import { type Program, startProgram } from "../programs.ts";
import { measureRow, type Row, rowOf } from "../contest.ts";
import { withDirectory } from "../scratch.ts";
import type { BacklogSizes } from "../sizes.ts";
import { type Backlog, fillOurs, memoryOf, portions, rate } from "./backlog.ts";
import { DATA } from "./orders.ts";

const SHORT = "a short queue";

const SHORT_COUNT = 300;

const DAY_MS = 86_400_000;

/** What a folder holds. */
interface Case {
  readonly waitingCount: number;
  readonly delayedCount: number;
  /** Further queues, each with an idle worker. */
  readonly idleCount: number;
}

/** Measures the rows of long queues. */
export function measureBacklog(
  { jobsCount, queuesCount, ...how }: BacklogSizes,
  runs: number,
): Promise<readonly Row[]> {
  const usual = { waitingCount: SHORT_COUNT, delayedCount: 0, idleCount: 0 };
  const cases: readonly (readonly [string, Case])[] = [
    [
      `${jobsCount} waiting and as many delayed`,
      { ...usual, waitingCount: jobsCount, delayedCount: jobsCount },
    ],
    [`${queuesCount} queues with idle workers`, { ...usual, idleCount: queuesCount }],
  ];
  return withCase(usual, async (short, shortChild) => {
    const rows: Row[] = [];
    for (const [row, given] of cases)
      await withCase(given, async (backlog, child) => {
        const ours = (): Promise<number> => rate(backlog, { ...how, children: [child] });
        const peers = { [SHORT]: () => rate(short, { ...how, children: [shortChild] }) };
        rows.push(await measureRow({ row, unit: "jobs/s", isLowerBetter: false, runs, ours, peers }));
        const memory = { row: `${row}, memory of the server`, unit: "MiB", isLowerBetter: true };
        rows.push(rowOf(memory, [await memoryOf(child)], { [SHORT]: [await memoryOf(shortChild)] }));
      });
    return rows;
  });
}

function withCase<T>(
  { waitingCount, delayedCount, idleCount }: Case,
  use: (backlog: Backlog, child: Program) => Promise<T>,
): Promise<T> {
  return withDirectory(async (folder) => {
    const { child } = await startProgram("queue/worker-process.js", [folder, "", String(idleCount)]);
    try {
      await using db = await open(folder);
      const queue = await db.queue("jobs");
      for (const length of portions(delayedCount))
        await Promise.all(Array.from({ length }, () => queue.add(DATA, { delayMs: DAY_MS })));
      return await use(await fillOurs(db, "jobs", waitingCount), child);
    } finally {
      await child.stop("disconnect");
    }
  });
}
