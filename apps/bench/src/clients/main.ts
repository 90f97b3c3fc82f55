/*
 * Many clients without the disk on one member: `npm run soak -- clients --count 1000 --seconds 5`.
 *
 * The member, the crowd and its neighbour are three processes. The crowd calls at a fixed rate, whether answers come or not. The run fails
 * if a client of the crowd meets an error, or loses its session or its lock.
 */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { connect, makeVolume, type RemoteDataset, type RemoteVolume } from "holdfast";
import { type Program, startProgram } from "../programs.ts";
import { withDirectory } from "../scratch.ts";
import type { Memory } from "../sessions/idle-costs.ts";
import { HABITS, ITEMS_COUNT, type Meeting } from "./orders.ts";

/** Calls of the crowd in a second; a tenth are puts. */
const RATE = 1000;

const { values } = parseArgs({
  options: { count: { type: "string", default: "1000" }, seconds: { type: "string", default: "5" } },
});
const count = Number(values.count);
const durationMs = 1000 * Number(values.seconds);
if (!Number.isInteger(count) || count < 1 || !(durationMs > 0))
  throw new RangeError("--count and --seconds take positive numbers");

await withDirectory(async (directory) => {
  const url = join(directory, "volume.hf");
  await makeVolume(url, { sizeBytes: 512n << 20n });
  const member = await startProgram("clients/member-process.js", [url]);
  const neighbour = await startProgram("clients/neighbour-process.js", []);
  try {
    // Our own child says it.
    await measure(JSON.parse(member.greeting) as Meeting, {
      member: member.child,
      neighbour: neighbour.child,
    });
  } finally {
    await neighbour.child.stop("disconnect");
    await member.child.stop("disconnect");
  }
});

async function measure(
  meeting: Meeting,
  { member, neighbour }: Record<"member" | "neighbour", Program>,
): Promise<void> {
  const memory = async (): Promise<Memory> => JSON.parse(await member.ask("memory")) as Memory;
  const processor = async (): Promise<string> =>
    `${Number(await member.ask(`processor ${durationMs}`)).toFixed(0)} % of a core`;
  let lostCount = 0;
  const options = { key: meeting.keys.crowd, connectTimeoutMs: 60_000, onNewSession: () => (lostCount += 1) };
  const before = await memory();
  const crowd = await timed(`${count} clients connect at once`, () =>
    Array.from({ length: count }, () => connect(meeting.address, options)),
  );
  const datasets = await Promise.all(crowd.map((client) => client.dataset()));
  await Promise.all(datasets.map((dataset) => dataset.get("item/1")));
  tell(`idle: the member takes ${await processor()}`);
  const after = await memory();
  const each = (field: keyof Memory): string =>
    `${mib(before[field])} → ${mib(after[field])}, ${((after[field] - before[field]) / count / 1024).toFixed(0)} KiB a client`;
  tell(`member: resident ${each("residentBytes")}; heap and buffers ${each("heapBytes")}`);
  tell(
    `all get without a pause: ${await saturate(datasets, (dataset, index) => dataset.get(`item/${index}`))}`,
  );
  tell(
    `all put without a pause: ${await saturate(datasets, (dataset, index) => dataset.put(`own/${index}`, "v"))}`,
  );
  tell(`${RATE} calls a second, alone\n  crowd: ${await pace(datasets)}`);
  for (const [habit, text] of Object.entries(HABITS)) {
    const [outcomes, felt] = await Promise.all([
      neighbour.ask(JSON.stringify({ ...meeting, habit, durationMs })),
      pace(datasets),
    ]);
    tell(
      `beside one that ${text}\n  crowd: ${felt}\n  it gets ${outcomes}; the member's peak so far is ${mib(Number(await member.ask("peak")))}`,
    );
  }
  await fanOut(crowd);
  const locks = await timed("all take a lock of their own", () =>
    crowd.map((client, index) => client.lock(`own/${index}`)),
  );
  tell(`while they hold it, the member takes ${await processor()}`);
  await timed("all take one lock in turn", () =>
    crowd.map(async (client) => await (await client.lock("one")).release()),
  );
  lostCount += locks.filter(({ isHeld }) => !isHeld).length;
  await timed("all close", () => crowd.map((client) => client.close()));
  tell(
    `member afterwards: heap and buffers ${mib((await memory()).heapBytes)}; sessions and locks lost: ${lostCount}`,
  );
  if (lostCount > 0) process.exitCode = 1;
}

async function fanOut(crowd: readonly RemoteVolume[]): Promise<void> {
  const news = await crowd[0]?.createDataset("news");
  const watchers = await Promise.all(crowd.map(async (client) => (await client.dataset("news")).watch()));
  await Promise.all(watchers.map(({ ready }) => ready));
  const events = watchers.map((watcher) => watcher[Symbol.asyncIterator]().next());
  await sleep(500);
  await timed<unknown>("one put reaches all their watches", () => [
    Promise.resolve(news?.put("a", "b")),
    ...events,
  ]);
}

async function saturate(
  datasets: readonly RemoteDataset[],
  call: (dataset: RemoteDataset, index: number) => Promise<unknown>,
): Promise<string> {
  const times: number[] = [];
  const startMs = performance.now();
  const shares = await Promise.all(
    datasets.map(async (dataset, index) => {
      let callCount = 0;
      for (; performance.now() < startMs + durationMs; callCount += 1)
        await note(times, () => call(dataset, index));
      return callCount;
    }),
  );
  const rate = (1000 * times.length) / (performance.now() - startMs);
  return `${rate.toFixed(0)} a second, ${spread(times)}; ${Math.min(...shares)} to ${Math.max(...shares)} calls a client`;
}

async function pace(datasets: readonly RemoteDataset[]): Promise<string> {
  const gets: number[] = [];
  const puts: number[] = [];
  const calls: Promise<void>[] = [];
  for (const startMs = performance.now(); performance.now() < startMs + durationMs; await sleep(1)) {
    while (calls.length < ((performance.now() - startMs) * RATE) / 1000) {
      const index = calls.length;
      const dataset = datasets[index % count];
      calls.push(
        index % 10 === 0
          ? note(puts, () => dataset?.put(`own/${index % count}`, "v"))
          : note(gets, () => dataset?.get(`item/${index % ITEMS_COUNT}`)),
      );
    }
  }
  await Promise.all(calls);
  return `get ${spread(gets)}; put ${spread(puts)}`;
}

async function note(times: number[], call: () => Promise<unknown> | undefined): Promise<void> {
  const startMs = performance.now();
  await call();
  times.push(performance.now() - startMs);
}

async function timed<T>(what: string, begin: () => readonly Promise<T>[]): Promise<T[]> {
  const startMs = performance.now();
  const results = await Promise.all(begin());
  tell(`${what}: ${(performance.now() - startMs).toFixed(0)} ms`);
  return results;
}

function spread(times: readonly number[]): string {
  const sorted = times.toSorted((a, b) => a - b);
  const at = (part: number): string => (sorted[Math.floor(part * sorted.length)] ?? Number.NaN).toFixed(2);
  return `median ${at(0.5)} ms, p99 ${at(0.99)} ms`;
}

function mib(bytes: number): string {
  return `${(bytes / 2 ** 20).toFixed(0)} MiB`;
}

function tell(line: string): void {
  process.stdout.write(`${line}\n`);
}
