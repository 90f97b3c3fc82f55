/*
 * One large dataset: what reading its changes costs beside reading all of it, and what taking snapshots costs its writers.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { MIB } from "@holdfast/environment";
import { type Dataset, makeVolume, openVolume } from "holdfast";
import { type Child, startChild } from "../child.ts";
import { median, type Row } from "../contest.ts";
import type { Item } from "../items/workload.ts";
import { itemOf } from "../large/work.ts";
import { withDirectory } from "../scratch.ts";
import { seededNumbers } from "../seeded.ts";

/** Work of the snapshots suite. */
export interface SnapshotsSizes {
  /** A multiple of `writers`. */
  readonly count: number;
  readonly writers: number;
  /** Length of one run of the writers. */
  readonly windowMs: number;
  /** Room on the volume beside the imported items. */
  readonly spareMiB: number;
}

/** Room on the volume for one item, generously. */
const ITEM_BYTES = 200;
const BATCH_ITEMS = 1000;
const CHANGED_SHARE = 0.001;
const SNAPSHOTS_PER_RUN = 3;

/** Linux counts here the bytes that a process has read, also from the page cache. Elsewhere the rows of bytes are left out. */
const IO_COUNTS = "/proc/self/io";

interface Setting extends SnapshotsSizes {
  readonly url: string;
  readonly runs: number;
  readonly changedCount: number;
}

/** The figures of each run. */
type Runs = (readonly number[])[];

/** Measures all rows. */
export function measureSnapshots(sizes: SnapshotsSizes, runs: number): Promise<readonly Row[]> {
  return withDirectory(async (directory) => {
    const url = join(directory, "volume.hf");
    const setting = { ...sizes, url, runs, changedCount: Math.ceil(sizes.count * CHANGED_SHARE) };
    await makeVolume(url, {
      sizeBytes: BigInt((Math.ceil((sizes.count * ITEM_BYTES) / MIB) + sizes.spareMiB) * MIB),
    });
    await withDataset(url, (dataset) => prepare(dataset, setting));
    return [
      ...(await readRows(setting, "")),
      ...(await withDataset(url, (dataset) => writeRows(dataset, setting))),
      ...(await readRows(setting, ", after the writers")),
    ];
  });
}

async function prepare(dataset: Dataset, { count, writers, changedCount }: Setting): Promise<void> {
  const share = count / writers;
  const itemAt = (index: number): Item => itemOf(index % share, prefixOf(Math.floor(index / share)));
  for (let start = 0; start < count; start += BATCH_ITEMS)
    await dataset.batch(
      Array.from({ length: Math.min(BATCH_ITEMS, count - start) }, (_, index) => itemAt(start + index)),
    );
  await dataset.snapshot("before");
  const [next, changed] = [seededNumbers(1), new Set<number>()];
  while (changed.size < changedCount) changed.add(next() % count);
  for (const left = [...changed]; left.length > 0;)
    await dataset.batch(left.splice(0, BATCH_ITEMS).map(itemAt));
  await dataset.snapshot("after");
}

async function readRows({ url, runs, count, changedCount }: Setting, when: string): Promise<readonly Row[]> {
  const [live, full, changes]: [Runs, Runs, Runs] = [[], [], []];
  for (let run = 0; run < runs; run += 1) {
    live.push(await withDataset(url, (dataset) => costOf(dataset.pages(), count)));
    full.push(await withDataset(url, (dataset) => costOf(dataset.at("after").pages(), count)));
    changes.push(
      await withDataset(url, (dataset) =>
        costOf(dataset.changePages({ from: "before", to: "after" }), changedCount),
      ),
    );
  }
  const changesRow = (what: string, unit: string, figure: number): Row => ({
    ...rowOf({ row: `${changedCount} changes${when}: ${what}`, unit, figure }, changes, {
      "full scan": full,
    }),
    goals: { "full scan": 10 },
  });
  return [
    rowOf({ row: `scan of a snapshot of ${count} items${when}`, unit: "ms", figure: 0 }, full, {
      "live scan": live,
    }),
    changesRow("time", "ms", 0),
    ...(existsSync(IO_COUNTS) ? [changesRow("read", "MiB", 1)] : []),
  ];
}

/** Milliseconds and MiB that it takes to read all pages. */
async function costOf(
  pages: AsyncIterable<readonly unknown[]>,
  expectedCount: number,
): Promise<readonly number[]> {
  const [startBytes, startMs] = [bytesRead(), performance.now()];
  let count = 0;
  for await (const page of pages) count += page.length;
  if (count !== expectedCount) throw new Error(`${count} items were listed instead of ${expectedCount}`);
  return [performance.now() - startMs, (bytesRead() - startBytes) / MIB];
}

function bytesRead(): number {
  return existsSync(IO_COUNTS)
    ? Number(/rchar: (\d+)/.exec(readFileSync(IO_COUNTS, "latin1"))?.[1])
    : Number.NaN;
}

async function writeRows(
  dataset: Dataset,
  { url, runs, count, writers, windowMs }: Setting,
): Promise<readonly Row[]> {
  const children: Child[] = [];
  const [calm, cut, calls]: [Runs, Runs, Runs] = [[], [], []];
  try {
    for (let writer = 0; writer < writers; writer += 1)
      children.push(
        (await startChild("snapshots/writer-process.js", [url, prefixOf(writer), String(count / writers)]))
          .child,
      );
    await write(children, windowMs);
    for (let run = 0; run < runs; run += 1) {
      calm.push(await write(children, windowMs));
      const [figures, times] = await Promise.all([
        write(children, windowMs),
        takeSnapshots(dataset, `run-${run}`, windowMs),
      ]);
      cut.push(figures);
      calls.push(times);
    }
  } finally {
    await Promise.all(children.map((child) => child.stop()));
  }
  const worst = (all: Runs): Runs => [[Math.max(...column(all, 0))]];
  return [
    rowOf({ row: `longest wait of a put, ${writers} writers`, unit: "ms", figure: 0 }, worst(cut), {
      "no snapshots": worst(calm),
    }),
    rowOf({ row: "p99 of a put", unit: "ms", figure: 1 }, cut, { "no snapshots": calm }),
    rowOf({ row: "puts of all writers", unit: "puts/s", figure: 2 }, cut, { "no snapshots": calm }),
    rowOf({ row: "taking a snapshot", unit: "ms", figure: 0 }, calls, {}),
    rowOf({ row: "first get at a new snapshot", unit: "ms", figure: 1 }, calls, {}),
  ];
}

/** The longest wait, the worst writer's 99th percentile, and the rate of all. */
async function write(children: readonly Child[], windowMs: number): Promise<readonly number[]> {
  const lines = await Promise.all(children.map((child) => child.ask(String(windowMs))));
  const each = lines.map((line) => line.split(" ").map(Number));
  return [
    Math.max(...column(each, 0)),
    Math.max(...column(each, 1)),
    column(each, 2).reduce((sum, rate) => sum + rate),
  ];
}

/** The median times of taking a snapshot, and of its first read, which makes the writers write their tables out. */
async function takeSnapshots(dataset: Dataset, name: string, windowMs: number): Promise<readonly number[]> {
  const times: Runs = [];
  for (let index = 0; index < SNAPSHOTS_PER_RUN; index += 1) {
    await sleep(windowMs / (SNAPSHOTS_PER_RUN + 2));
    const startMs = performance.now();
    const snapshot = await dataset.snapshot(`${name}-${index}`);
    const takenMs = performance.now();
    await dataset.at(snapshot.name).get(itemOf(0, prefixOf(0)).key);
    times.push([takenMs - startMs, performance.now() - takenMs]);
  }
  return [median(column(times, 0)), median(column(times, 1))];
}

/** A new opening has empty caches. */
async function withDataset<T>(url: string, work: (dataset: Dataset) => Promise<T>): Promise<T> {
  const volume = await openVolume(url);
  try {
    return await work(await volume.dataset());
  } finally {
    await volume.close();
  }
}

/** The first byte of a key names its lock. */
function prefixOf(writer: number): string {
  return `${writer}key/`;
}

function column(runs: Runs, figure: number): readonly number[] {
  return runs.map((figures) => figures[figure] ?? Number.NaN);
}

/** The row of one figure. A run gives several figures here, so `measureRow` would repeat it for each. */
function rowOf(
  { row, unit, figure }: { readonly row: string; readonly unit: string; readonly figure: number },
  runs: Runs,
  beside: Readonly<Record<string, Runs>>,
): Row {
  const values = column(runs, figure);
  const ours = median(values);
  const alone = {
    row,
    unit,
    ours,
    peers: {},
    ratios: {},
    goals: {},
    runs: runs.length,
    spread: Math.max(...values) / Math.min(...values),
  };
  const [peer] = Object.entries(beside);
  if (peer === undefined) return alone;
  const [name, theirs] = [peer[0], median(column(peer[1], figure))];
  const ratio = unit.endsWith("/s") ? ours / theirs : theirs / ours;
  return { ...alone, peers: { [name]: theirs }, ratios: { [name]: ratio }, ratio };
}
