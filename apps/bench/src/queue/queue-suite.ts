/*
 * Jobs a second beside BullMQ. A job is added, taken and ended, and its handler does nothing but add the next one.
 */
import { Queue } from "bullmq";
import { type Database, open } from "holdfast";
import { type Program, startProgram } from "../programs.ts";
import { type Measure, measureRow, type Row } from "../contest.ts";
import { withRedis } from "../peers/redis.ts";
import { withDirectory } from "../scratch.ts";
import type { QueueSizes } from "../sizes.ts";
import { type Backlog, fillOurs, portions, rate } from "./backlog.ts";
import { DATA } from "./orders.ts";

const BULLMQ = "BullMQ, fsync always";

interface Arena {
  readonly db: Database;
  readonly children: readonly Program[];
  readonly redisSocket: string | undefined;
}

/** Measures the queue rows. */
export function measureQueue(sizes: QueueSizes, runs: number): Promise<readonly Row[]> {
  return withRedis("fsync-always", (_url, redisSocket) =>
    withDirectory(async (folder) => {
      const children: Program[] = [];
      try {
        // The first one serves.
        while (children.length < sizes.processes)
          children.push((await startProgram("queue/worker-process.js", [folder, redisSocket ?? ""])).child);
        const db = await open(folder);
        try {
          const rows: Row[] = [];
          for (const waitingCount of sizes.waitingCounts)
            rows.push(...(await rowsOf({ db, children, redisSocket }, { ...sizes, waitingCount, runs })));
          return rows;
        } finally {
          await db.close();
        }
      } finally {
        for (const child of children.toReversed()) await child.stop("disconnect");
      }
    }),
  );
}

async function rowsOf(
  { db, children, redisSocket }: Arena,
  { waitingCount, durationMs, runs, ...sizes }: QueueSizes & { waitingCount: number; runs: number },
): Promise<readonly Row[]> {
  const name = `waiting-${waitingCount}`;
  const ours = await fillOurs(db, name, waitingCount);
  const peer = redisSocket === undefined ? undefined : new Queue(name, { connection: { path: redisSocket } });
  try {
    const theirs = peer && (await fillTheirs(peer, waitingCount));
    const rows: Row[] = [];
    for (const [processes, concurrency] of [
      [1, 1],
      [1, sizes.concurrency],
      [sizes.processes, sizes.concurrency],
    ] as const) {
      const crew = { children: children.slice(0, processes), concurrency, durationMs };
      const row = `${waitingCount} waiting, ${processes} × concurrency ${concurrency}`;
      const peers: Record<string, Measure> =
        theirs === undefined ? {} : { [BULLMQ]: () => rate(theirs, crew) };
      rows.push(
        await measureRow({
          row,
          unit: "jobs/s",
          isLowerBetter: false,
          runs,
          ours: () => rate(ours, crew),
          peers,
        }),
      );
    }
    return rows;
  } finally {
    await peer?.close();
  }
}

async function fillTheirs(queue: Queue, waitingCount: number): Promise<Backlog> {
  const job = { name: "job", data: DATA, opts: { removeOnComplete: true } };
  for (const length of portions(waitingCount)) await queue.addBulk(Array.from({ length }, () => job));
  return { store: "bullmq", name: queue.name, waitingCount, count: () => queue.getWaitingCount() };
}
