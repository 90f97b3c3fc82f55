/*
 * Many clients without the disk on one member, alone and beside an unknown or greedy neighbour.
 *
 * The member, the crowd and its neighbour are three processes. The suite fails if a client of the crowd meets an error, or loses its
 * session or its lock.
 */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, makeVolume, type RemoteDataset, type RemoteVolume } from "holdfast";
import { type Row, rowOf } from "../contest.ts";
import { type Program, startProgram } from "../programs.ts";
import { withDirectory } from "../scratch.ts";
import type { Memory } from "./idle-costs.ts";
import { pace, percentile, saturate } from "./loads.ts";
import { HABITS, type Meeting } from "./orders.ts";

/** Work of the clients suite. */
export interface ClientsSizes {
  readonly count: number;
  /** The length of each phase. */
  readonly durationMs: number;
}

interface Stage extends ClientsSizes {
  readonly meeting: Meeting;
  readonly member: Program;
  readonly neighbour: Program;
}

const MIB = 2 ** 20;

/** Measures each row once. */
export function measureClients(sizes: ClientsSizes): Promise<readonly Row[]> {
  return withDirectory(async (directory) => {
    const url = join(directory, "volume.hf");
    await makeVolume(url, { sizeBytes: 512n << 20n });
    const { child: member, greeting } = await startProgram("clients/member-process.js", [url]);
    const { child: neighbour } = await startProgram("clients/neighbour-process.js", []);
    try {
      const meeting = JSON.parse(greeting) as Meeting;
      const rows: Row[] = [];
      for await (const row of crowdRows({ ...sizes, meeting, member, neighbour })) rows.push(row);
      return rows;
    } finally {
      await neighbour.stop("disconnect");
      await member.stop("disconnect");
    }
  });
}

async function* crowdRows(stage: Stage): AsyncGenerator<Row> {
  const { count, durationMs, meeting, member } = stage;
  const memory = async (): Promise<Memory> => JSON.parse(await member.ask("memory")) as Memory;
  const processor = async (when: string): Promise<Row> =>
    single(`${when}: processor time`, "% of a core", Number(await member.ask(`processor ${durationMs}`)));
  let lostCount = 0;
  const options = { key: meeting.keys.crowd, connectTimeoutMs: 60_000, onNewSession: () => (lostCount += 1) };
  const before = await memory();
  const crowd = yield* timed(`${count} clients connect at once`, () =>
    Array.from({ length: count }, () => connect(meeting.address, options)),
  );
  const datasets = await Promise.all(crowd.map((client) => client.dataset()));
  await Promise.all(datasets.map((dataset) => dataset.get("item/1")));
  yield await processor("idle");
  const after = await memory();
  const eachKiB = (field: keyof Memory): number => (after[field] - before[field]) / count / 1024;
  yield single("idle: resident memory for a client", "KiB", eachKiB("residentBytes"));
  yield single("idle: heap and buffers for a client", "KiB", eachKiB("heapBytes"));
  yield* fullLoadRows(datasets, durationMs);
  yield* neighbourRows(datasets, stage);
  yield single("peak memory of the member", "MiB", Number(await member.ask("peak")) / MIB);
  yield* watchRows(crowd);
  const locks = yield* timed("all take a lock of their own", () =>
    crowd.map((client, index) => client.lock(`own/${index}`)),
  );
  yield await processor("all hold a lock");
  yield* timed("all take one lock in turn", () =>
    crowd.map(async (client) => await (await client.lock("one")).release()),
  );
  lostCount += locks.filter(({ isHeld }) => !isHeld).length;
  yield* timed("all close", () => crowd.map((client) => client.close()));
  yield single("heap and buffers of the member afterwards", "MiB", (await memory()).heapBytes / MIB);
  if (lostCount > 0) throw new Error(`the clients have lost ${lostCount} sessions and locks`);
}

async function* fullLoadRows(datasets: readonly RemoteDataset[], durationMs: number): AsyncGenerator<Row> {
  for (const kind of ["get", "put"] as const) {
    const { rate, timesMs, fairness } = await saturate(datasets, kind, durationMs);
    const title = `all ${kind} without a pause`;
    yield single(title, "calls/s", rate);
    yield* latencyRows(title, kind, timesMs);
    yield single(`${title}: calls of the fastest client to the slowest`, "times", fairness);
  }
}

async function* neighbourRows(
  datasets: readonly RemoteDataset[],
  { durationMs, meeting, neighbour }: Stage,
): AsyncGenerator<Row> {
  const paced = async (title: string): Promise<readonly Row[]> =>
    Object.entries(await pace(datasets, durationMs)).flatMap(([kind, timesMs]) =>
      latencyRows(title, kind, timesMs),
    );
  yield* await paced("without a neighbour");
  for (const [habit, text] of Object.entries(HABITS)) {
    const title = `a neighbour ${text}`;
    const order = JSON.stringify({ ...meeting, habit, durationMs });
    const [outcomes, rows] = await Promise.all([neighbour.ask(order), paced(title)]);
    yield* rows;
    for (const [outcome, callsCount] of Object.entries(JSON.parse(outcomes) as Record<string, number>))
      yield single(`${title}: its own calls, ${outcome}`, "calls/s", (1000 * callsCount) / durationMs);
  }
}

async function* watchRows(crowd: readonly RemoteVolume[]): AsyncGenerator<Row> {
  const news = await crowd[0]?.createDataset("news");
  const watchers = await Promise.all(crowd.map(async (client) => (await client.dataset("news")).watch()));
  await Promise.all(watchers.map(({ ready }) => ready));
  const events = watchers.map((watcher) => watcher[Symbol.asyncIterator]().next());
  await sleep(500);
  yield* timed<unknown>("one put reaches the watches of all", () => [
    Promise.resolve(news?.put("a", "b")),
    ...events,
  ]);
}

/** Yields the time until all calls have ended, and returns their results. */
async function* timed<T>(row: string, begin: () => readonly Promise<T>[]): AsyncGenerator<Row, T[]> {
  const startMs = performance.now();
  const results = await Promise.all(begin());
  yield single(row, "ms", performance.now() - startMs);
  return results;
}

function latencyRows(title: string, kind: string, timesMs: readonly number[]): readonly Row[] {
  return [
    single(`${title}: median ${kind}`, "ms", percentile(timesMs, 0.5)),
    single(`${title}: p99 of a ${kind}`, "ms", percentile(timesMs, 0.99)),
  ];
}

function single(row: string, unit: string, figure: number): Row {
  return rowOf({ row, unit, isLowerBetter: unit !== "calls/s" }, [figure], {});
}
