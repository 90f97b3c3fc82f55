/*
 * Jobs a second beside BullMQ. A job is added, taken and ended, and its handler does nothing but add the next one. In later rows the
 * handler returns a result instead, which is kept, and which another process awaits. The last rows are those of outbox.ts.
 */
import { Queue } from "bullmq";
import { type Database, open } from "holdfast";
import { type Program, startProgram } from "../programs.ts";
import { measureRow, type Row } from "../contest.ts";
import { withRedis } from "../peers/redis.ts";
import { withDirectory } from "../scratch.ts";
import type { QueueSizes } from "../sizes.ts";
import { ourCaller, resultRate, theirCaller } from "./awaited.ts";
import { type Backlog, type Crew, fillOurs, portions, rate } from "./backlog.ts";
import { DATA, KEPT_COUNT } from "./orders.ts";
import { outboxRows } from "./outbox.ts";

const BULLMQ = "BullMQ, fsync always";

interface Arena {
  readonly db: Database;
  readonly children: readonly Program[];
  readonly redisSocket: string | undefined;
}

interface Sides<Side> {
  readonly title: string;
  readonly ours: Side;
  readonly theirs: Side | undefined;
  readonly measure: (side: Side, crew: Crew) => Promise<number>;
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
          rows.push(...(await awaitedRows({ db, children, redisSocket }, { ...sizes, runs })));
          return [...rows, ...(await outboxRows(db, children, { ...sizes, runs }))];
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
  { waitingCount, ...sizes }: QueueSizes & { waitingCount: number; runs: number },
): Promise<readonly Row[]> {
  const name = `waiting-${waitingCount}`;
  const ours = await fillOurs(db, name, waitingCount);
  const peer = redisSocket === undefined ? undefined : new Queue(name, { connection: { path: redisSocket } });
  try {
    const theirs = peer && (await fillTheirs(peer, waitingCount));
    return await crewRows({ title: `${waitingCount} waiting`, ours, theirs, measure: rate }, children, sizes);
  } finally {
    await peer?.close();
  }
}

async function awaitedRows(
  { db, children, redisSocket }: Arena,
  sizes: QueueSizes & { runs: number },
): Promise<readonly Row[]> {
  const ours = await ourCaller(db, "awaited", KEPT_COUNT);
  await using theirs =
    redisSocket === undefined ? undefined : await theirCaller(redisSocket, "awaited", KEPT_COUNT);
  return await crewRows(
    { title: "results kept and awaited", ours, theirs, measure: resultRate },
    children,
    sizes,
  );
}

/** One row for each size of the crew. */
async function crewRows<Side>(
  { title, ours, theirs, measure }: Sides<Side>,
  children: readonly Program[],
  { durationMs, runs, ...sizes }: QueueSizes & { runs: number },
): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (const [processes, concurrency] of [
    [1, 1],
    [1, sizes.concurrency],
    [sizes.processes, sizes.concurrency],
  ] as const) {
    const crew = { children: children.slice(0, processes), concurrency, durationMs };
    rows.push(
      await measureRow({
        row: `${title}, ${processes} × concurrency ${concurrency}`,
        unit: "jobs/s",
        isLowerBetter: false,
        runs,
        ours: () => measure(ours, crew),
        peers: theirs === undefined ? {} : { [BULLMQ]: () => measure(theirs, crew) },
      }),
    );
  }
  return rows;
}

async function fillTheirs(queue: Queue, waitingCount: number): Promise<Backlog> {
  const job = { name: "job", data: DATA, opts: { removeOnComplete: true } };
  for (const length of portions(waitingCount)) await queue.addBulk(Array.from({ length }, () => job));
  return { store: "bullmq", name: queue.name, waitingCount, count: () => queue.getWaitingCount() };
}
