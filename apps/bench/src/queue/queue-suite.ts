/*
 * Jobs a second beside BullMQ. A job is added, taken and ended, and its handler does nothing but add the next one.
 *
 * A figure counts only if as many jobs wait afterwards as before.
 */
import { Queue } from "bullmq";
import { type Database, open } from "holdfast";
import { type Child, startChild } from "../child.ts";
import { type Measure, measureRow, type Row } from "../contest.ts";
import { withRedis } from "../peers/redis.ts";
import { withDirectory } from "../scratch.ts";
import type { QueueSizes } from "../sizes.ts";
import { DATA, type Order, type Outcome } from "./orders.ts";

const BULLMQ = "BullMQ, fsync always";

/** Jobs that are added at once while a queue is filled. */
const FILL_COUNT = 1000;

/** A filled queue. */
interface Backlog {
  readonly store: Order["store"];
  readonly name: string;
  readonly waitingCount: number;
  count(): Promise<number>;
}

/** Who works, and how. */
interface Crew extends Pick<Order, "concurrency" | "durationMs"> {
  readonly children: readonly Child[];
}

interface Arena {
  readonly db: Database;
  readonly children: readonly Child[];
  readonly redisSocket: string | undefined;
}

/** Measures the queue rows. */
export function measureQueue(sizes: QueueSizes, runs: number): Promise<readonly Row[]> {
  return withRedis("fsync-always", (_url, redisSocket) =>
    withDirectory(async (folder) => {
      const children: Child[] = [];
      try {
        // The first one serves.
        while (children.length < sizes.processes)
          children.push((await startChild("queue/worker-process.js", [folder, redisSocket ?? ""])).child);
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
        for (const child of children.toReversed()) await child.stop();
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
      const commits = (): Promise<number> => commitsPerJob(db, ours, crew);
      rows.push(
        await measureRow({
          row,
          unit: "jobs/s",
          isLowerBetter: false,
          runs,
          ours: () => rate(ours, crew),
          peers,
        }),
        await measureRow({
          row,
          unit: "commits/job",
          isLowerBetter: true,
          runs: 1,
          ours: commits,
          peers: {},
        }),
      );
    }
    return rows;
  } finally {
    await peer?.close();
  }
}

async function fillOurs(db: Database, name: string, waitingCount: number): Promise<Backlog> {
  const queue = await db.queue(name);
  for (const length of portions(waitingCount))
    await Promise.all(Array.from({ length }, () => queue.add(DATA)));
  return { store: "holdfast", name, waitingCount, count: async () => (await queue.counts()).waiting };
}

async function fillTheirs(queue: Queue, waitingCount: number): Promise<Backlog> {
  const job = { name: "job", data: DATA, opts: { removeOnComplete: true } };
  for (const length of portions(waitingCount)) await queue.addBulk(Array.from({ length }, () => job));
  return { store: "bullmq", name: queue.name, waitingCount, count: () => queue.getWaitingCount() };
}

function* portions(count: number): Generator<number> {
  for (let leftCount = count; leftCount > 0; leftCount -= FILL_COUNT) yield Math.min(leftCount, FILL_COUNT);
}

async function work(backlog: Backlog, { children, ...how }: Crew): Promise<Outcome> {
  const order: Order = { store: backlog.store, queue: backlog.name, ...how };
  const answers = await Promise.all(children.map((child) => child.ask(JSON.stringify(order))));
  const outcomes = answers.map((answer) => JSON.parse(answer) as Outcome);
  const leftCount = await backlog.count();
  if (leftCount !== backlog.waitingCount)
    throw new Error(`${backlog.waitingCount} jobs should wait in ${backlog.store}, and ${leftCount} do`);
  return {
    count: outcomes.reduce((sum, { count }) => sum + count, 0),
    // One span for all: processes that work one after the other must not count as concurrent.
    firstMs: Math.min(...outcomes.map(({ firstMs }) => firstMs)),
    lastMs: Math.max(...outcomes.map(({ lastMs }) => lastMs)),
  };
}

async function rate(backlog: Backlog, crew: Crew): Promise<number> {
  const { count, firstMs, lastMs } = await work(backlog, crew);
  // The first jobs of a worker end together, at the start of the span.
  return (1000 * (count - crew.concurrency)) / (lastMs - firstMs);
}

/** Each commit of these jobs writes one state of the queue: the tail when it adds, the head when it takes or ends. */
async function commitsPerJob(db: Database, backlog: Backlog, crew: Crew): Promise<number> {
  const dataset = await db.dataset(`queues/${backlog.name}`, { encoding: "text" });
  const watcher = dataset.watch({ prefix: "q/state/" });
  await watcher.ready;
  const countCommits = async (): Promise<number> => {
    let commitsCount = 0;
    for await (const { value } of watcher) {
      if (value === undefined) break;
      commitsCount += 1;
    }
    return commitsCount;
  };
  const [commitsCount, { count }] = await Promise.all([
    countCommits(),
    work(backlog, crew).finally(() => dataset.delete("q/state/end-of-count")),
  ]);
  return commitsCount / count;
}
