/*
 * One large dataset: what reading its changes costs beside reading all of it, and what taking snapshots costs its writers.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { MIB } from "@holdfast/environment/internal";
import { SeededRandom } from "@holdfast/memory-ports/seeded-random";
import { type Dataset, makeVolume, openVolume } from "holdfast";
import { type Program, startProgram } from "../programs.ts";
import { median, type Row } from "../contest.ts";
import type { Item } from "../items/workload.ts";
import { itemOf } from "../large/work.ts";
import { withDirectory } from "../scratch.ts";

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

/** So many later writes that merges spread the changed items among older and newer ones. */
const LATER_SHARE = 0.2;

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
    const fresh = await readRows(setting, "");
    const writes = await withDataset(url, (dataset) => writeRows(dataset, setting));
    await withDataset(url, (dataset) => overwrite(dataset, setting, { share: LATER_SHARE, seed: 2 }));
    return [...fresh, ...writes, ...(await readRows(setting, ", after later writes"))];
  });
}

async function prepare(dataset: Dataset, setting: Setting): Promise<void> {
  const { count } = setting;
  for (let start = 0; start < count; start += BATCH_ITEMS)
    await dataset.batch(
      Array.from({ length: Math.min(BATCH_ITEMS, count - start) }, (_, index) =>
        itemAt(start + index, setting),
      ),
    );
  await dataset.snapshot("before");
  await overwrite(dataset, setting, { share: CHANGED_SHARE, seed: 1 });
  await dataset.snapshot("after");
}

/** Writes a share of the items again, in random order. */
async function overwrite(
  dataset: Dataset,
  setting: Setting,
  { share, seed }: { readonly share: number; readonly seed: number },
): Promise<void> {
  const [random, chosen] = [new SeededRandom(seed), new Set<number>()];
  while (chosen.size < share * setting.count) chosen.add(random.u32() % setting.count);
  for (const left = [...chosen]; left.length > 0;)
    await dataset.batch(left.splice(-BATCH_ITEMS).map((index) => itemAt(index, setting)));
}

function itemAt(index: number, { count, writers }: Setting): Item {
  const ownCount = count / writers;
  return itemOf(index % ownCount, prefixOf(Math.floor(index / ownCount)));
}

async function readRows(
  { url, runs, count, changedCount, windowMs }: Setting,
  when: string,
): Promise<readonly Row[]> {
  await finishMerges(url, windowMs);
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

/** Merges in the background would count as time and bytes of the reads. Each changes the free space when it begins and when it ends. */
async function finishMerges(url: string, quietMs: number): Promise<void> {
  const volume = await openVolume(url);
  try {
    for (let before: bigint | undefined; ; await sleep(quietMs)) {
      const { freeBlocks } = await volume.status();
      if (freeBlocks === before) return;
      before = freeBlocks;
    }
  } finally {
    await volume.close();
  }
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
  const children: Program[] = [];
  const [calm, cut, read, calls]: [Runs, Runs, Runs, Runs] = [[], [], [], []];
  try {
    for (let writer = 0; writer < writers; writer += 1)
      children.push(
        (await startProgram("snapshots/writer-process.js", [url, prefixOf(writer), String(count / writers)]))
          .child,
      );
    await write(children, windowMs);
    for (let run = 0; run < runs; run += 1) {
      calm.push(await write(children, windowMs));
      const names = Array.from({ length: SNAPSHOTS_PER_RUN }, (_, index) => `run-${run}-${index}`);
      const [whileTaken, takeMs] = await Promise.all([
        write(children, windowMs),
        timeEach(names, windowMs, (name) => dataset.snapshot(name)),
      ]);
      // The first read of a snapshot makes the writers write their tables out.
      const [whileRead, getMs] = await Promise.all([
        write(children, windowMs),
        timeEach(names.slice(-1), windowMs, (name) => dataset.at(name).get(itemOf(0, prefixOf(0)).key)),
      ]);
      cut.push(whileTaken);
      read.push(whileRead);
      calls.push([takeMs, getMs]);
    }
  } finally {
    await Promise.all(children.map((child) => child.stop("disconnect")));
  }
  const worst = (all: Runs): Runs => [[Math.max(...column(all, 0))]];
  return [
    rowOf({ row: `longest wait of a put, ${writers} writers`, unit: "ms", figure: 0 }, worst(cut), {
      "no snapshots": worst(calm),
    }),
    rowOf({ row: "longest wait of a put during the first get", unit: "ms", figure: 0 }, worst(read), {
      "no snapshots": worst(calm),
    }),
    rowOf({ row: "p99 of a put", unit: "ms", figure: 1 }, cut, { "no snapshots": calm }),
    rowOf({ row: "puts of all writers", unit: "puts/s", figure: 2 }, cut, { "no snapshots": calm }),
    rowOf({ row: "taking a snapshot", unit: "ms", figure: 0 }, calls, {}),
    rowOf({ row: "first get at a new snapshot", unit: "ms", figure: 1 }, calls, {}),
  ];
}

/** The longest wait, the worst writer's 99th percentile, and the rate of all. */
async function write(children: readonly Program[], windowMs: number): Promise<readonly number[]> {
  const lines = await Promise.all(children.map((child) => child.ask(String(windowMs))));
  const each = lines.map((line) => line.split(" ").map(Number));
  return [
    Math.max(...column(each, 0)),
    Math.max(...column(each, 1)),
    column(each, 2).reduce((sum, rate) => sum + rate),
  ];
}

/** The median time of calls that are spread over one run of the writers. */
async function timeEach(
  names: readonly string[],
  windowMs: number,
  call: (name: string) => Promise<unknown>,
): Promise<number> {
  const timesMs: number[] = [];
  for (const name of names) {
    await sleep(windowMs / (SNAPSHOTS_PER_RUN + 2));
    const startMs = performance.now();
    await call(name);
    timesMs.push(performance.now() - startMs);
  }
  return median(timesMs);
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
