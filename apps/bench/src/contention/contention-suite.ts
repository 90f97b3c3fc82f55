/*
 * Four processes that want the same keys, or neighbouring ones. Each has one call outstanding; the first one serves.
 *
 * Every run has a new dataset, so its figure includes the time that the volume takes to notice the contention. A figure counts only if
 * the store holds exactly what the processes say they have written.
 */
import { join } from "node:path";
import { type Dataset, makeVolume, openVolume, type Volume } from "holdfast";
import { type Program, startProgram } from "../programs.ts";
import { measureRow, type Row } from "../contest.ts";
import { connectRedis, withRedis } from "../peers/redis.ts";
import { withDirectory } from "../scratch.ts";
import type { ContentionSizes } from "../sizes.ts";
import type { Order, Outcome } from "./orders.ts";

const PROCESSES = 4;
const APART = "separate prefixes";
const REDIS = "Redis WATCH, fsync always";

/** Gives each process its work in a new dataset, and waits for all. */
type Run = (
  workOf: (process: number) => Pick<Order, "work" | "key">,
) => Promise<{ readonly dataset: Dataset; readonly outcomes: readonly Outcome[] }>;

/** Measures the contention rows. */
export function measureContention(sizes: ContentionSizes, runs: number): Promise<readonly Row[]> {
  return withRedis("fsync-always", (redisUrl) =>
    withDirectory(async (directory) => {
      const url = join(directory, "volume.hf");
      await makeVolume(url, { sizeBytes: sizes.volumeBytes });
      const words = redisUrl === undefined ? [url] : [url, redisUrl];
      const children: Program[] = [];
      try {
        while (children.length < PROCESSES)
          children.push((await startProgram("contention/worker-process.js", words)).child);
        const volume = await openVolume(url);
        try {
          return await rowsOf(runner(volume, children, sizes.durationMs), redisUrl, runs);
        } finally {
          await volume.close();
        }
      } finally {
        for (const child of children.toReversed()) await child.stop("disconnect");
      }
    }),
  );
}

function runner(volume: Volume, children: readonly Program[], durationMs: number): Run {
  let runCount = 0;
  return async (workOf) => {
    runCount += 1;
    const dataset = await volume.createDataset(`run-${runCount}`);
    const answers = children.map(async (child, index) => {
      const order: Order = { ...workOf(index), dataset: dataset.name, durationMs };
      return JSON.parse(await child.ask(JSON.stringify(order))) as Outcome;
    });
    return { dataset, outcomes: await Promise.all(answers) };
  };
}

async function rowsOf(run: Run, redisUrl: string | undefined, runs: number): Promise<readonly Row[]> {
  return [
    await measureRow({
      row: "four processes, own keys under one prefix",
      unit: "puts/s",
      isLowerBetter: false,
      runs,
      ours: () => putRate(run, (process) => `user:${process}:`),
      peers: { [APART]: () => putRate(run, (process) => `${process}:user:`) },
      goals: { [APART]: 0.8 },
    }),
    await measureRow({
      row: "four processes, one counter",
      unit: "transactions/s",
      isLowerBetter: false,
      runs,
      ours: () => countRate(run),
      peers: redisUrl === undefined ? {} : { [REDIS]: () => redisCountRate(run, redisUrl) },
      goals: redisUrl === undefined ? {} : { [REDIS]: 1 },
    }),
    await measureRow({
      row: "reading transaction of 5 keys beside 3 writers, worst",
      unit: "ms",
      isLowerBetter: true,
      runs,
      ours: () => worstReadMs(run),
      peers: {},
    }),
  ];
}

async function putRate(run: Run, prefixOf: (process: number) => string): Promise<number> {
  const { dataset, outcomes } = await run((process) => ({ work: "put", key: prefixOf(process) }));
  let storedCount = 0;
  for await (const page of dataset.pages()) storedCount += page.length;
  return verifiedRate(outcomes, storedCount);
}

async function countRate(run: Run): Promise<number> {
  const { dataset, outcomes } = await run(() => ({ work: "count", key: "counter" }));
  return verifiedRate(outcomes, Number(new TextDecoder().decode(await dataset.get("counter"))));
}

async function redisCountRate(run: Run, url: string): Promise<number> {
  const redis = await connectRedis(url);
  try {
    await redis.del("counter");
    const { outcomes } = await run(() => ({ work: "count-in-redis", key: "counter" }));
    return verifiedRate(outcomes, Number(await redis.get("counter")));
  } finally {
    await redis.close();
  }
}

/** The reader is the last process: it does not serve. */
async function worstReadMs(run: Run): Promise<number> {
  const { outcomes } = await run((process) => ({
    work: process === PROCESSES - 1 ? "read-five" : "write-five",
    key: "",
  }));
  return outcomes.at(-1)?.worstMs ?? Number.NaN;
}

function verifiedRate(outcomes: readonly Outcome[], storedCount: number): number {
  const doneCount = outcomes.reduce((sum, { count }) => sum + count, 0);
  if (storedCount !== doneCount)
    throw new Error(`${doneCount} writes were acknowledged, the store shows ${storedCount}`);
  return (1000 * doneCount) / Math.max(...outcomes.map(({ tookMs }) => tookMs));
}
