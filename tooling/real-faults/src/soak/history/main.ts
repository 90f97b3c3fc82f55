/*
 * `npm run soak -- history`: three processes write at a steady rate while snapshots, bookmarks and holds come and go. Contents must be right,
 * latencies and costs must stay level, and the space must add up at each report. At the end everything is destroyed, and the space must return.
 */
import { equal, ok } from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { makeVolume, openVolume, type VolumeSpace } from "holdfast";
import { slowerTiming } from "../slower-timing.ts";
import { type Figures, linesOf, ownUsage, quantile, sum, trendsOf, type Usage } from "./figures.ts";
import { Keeper } from "./keeper.ts";
import { DATASETS, TOP } from "./script.ts";
import { Writers } from "./writers.ts";

const REPORTS = 12;

/** In a shorter run the datasets still fill during the first third, so its figures rise. */
const JUDGED_FROM_MS = 30 * 60_000;

const MIB = 2 ** 20;

const RETURN_MS = 120_000;

/** What may be missing at the end: the server's metadata grant and its member's blocks vary. */
const SLACK_SHARE = 0.03;

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "60" },
    rate: { type: "string", default: "20" },
    every: { type: "string", default: "10" },
    size: { type: "string", default: "1024" },
    slower: { type: "string", default: "1" },
  },
});
const [runMs, everyMs] = [60_000 * positive("minutes"), 1000 * positive("every")];
const [rate, slower, sizeMib] = [positive("rate"), positive("slower"), positive("size")];

const directory = mkdtempSync(join(tmpdir(), "holdfast-history-"));
process.on("exit", () => rmSync(directory, { recursive: true, force: true }));
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
const url = join(directory, "volume.hf");
await makeVolume(url, { sizeBytes: BigInt(sizeMib) << 20n, label: "history" });
const volume = await openVolume(url, { name: "keeper", timing: slowerTiming(slower), pollMaxUs: 0 });
for (const name of DATASETS) await volume.createDataset(name, { parents: true });
const empty = await checkedSpace();
say(`empty: ${spaceText(empty)}`);

const writers = new Writers(url, { rate, slower });
process.on("exit", () => writers.kill());
const keeper = new Keeper(volume);
const intervals: Figures[] = [];
let last = await totals();
const startMs = last.atMs;
say(
  "A write is a batch of 11 keys. In a turn the server takes, compares and destroys a snapshot. Space and memory are in MiB.",
);
for (let interval = 1; interval <= REPORTS; interval += 1) {
  do await Promise.all([keeper.turn(writers), sleep(everyMs)]);
  while (performance.now() < startMs + (runMs * interval) / REPORTS);
  const figures = await measure();
  const { head, row } = linesOf(figures);
  say(intervals.push(figures) === 1 ? `${head}\n${row}` : row);
}
const trends = trendsOf(intervals);
for (const { text } of trends) say(text);
await writers.stop();

await keeper.clear();
const { snapshots, bookmarks, holds, items, changes } = keeper.counts;
say(
  `${snapshots} snapshots, ${bookmarks} bookmarks, ${holds} holds; ${items} items and ${changes} changes were as written`,
);
await awaitSpace("without snapshots", ({ freeingBytes }) => freeingBytes === 0);
equal((await volume.status()).snapshotBlocks, 0n, "old versions have outlasted their snapshots");
await volume.destroyDataset(TOP, { recursive: true });
await awaitSpace(
  "without datasets",
  (space) =>
    space.datasetBytes + space.freeingBytes === 0 &&
    space.freeBytes >= empty.freeBytes - SLACK_SHARE * empty.totalBytes,
);
await volume.close();
if (runMs < JUDGED_FROM_MS) say("the run is too short to judge whether its figures are level");
else for (const { text, isLevel } of trends) ok(isLevel, `not level: ${text}`);
say("passed");

async function totals(): Promise<{ atMs: number; server: Usage; others: readonly Usage[] }> {
  const others = await writers.reports();
  return { atMs: performance.now(), server: ownUsage(), others };
}

async function measure(): Promise<Figures> {
  const [before, now] = [last, await totals()];
  last = now;
  const ofServer = (name: keyof Usage): number => now.server[name] - before.server[name];
  const ofWriters = (name: keyof Usage): number =>
    sum(now.others.map((usage) => usage[name])) - sum(before.others.map((usage) => usage[name]));
  const [writes, cuts] = [writers.latenciesMs.splice(0), keeper.latenciesMs.splice(0)];
  const { levels, snapshotSegments } = await volume.status();
  const parts = Object.entries(partsOf(await checkedSpace()));
  return {
    minute: (now.atMs - startMs) / 60_000,
    writes: writes.length,
    "p50-ms": quantile(writes, 0.5),
    "p99-ms": quantile(writes, 0.99),
    "max-ms": quantile(writes, 1),
    "snapshot-ms": quantile(cuts, 0.5),
    cores: (ofServer("cpuMs") + ofWriters("cpuMs")) / (now.atMs - before.atMs),
    "cpu-ms/write": ofWriters("cpuMs") / writes.length,
    "cpu-ms/turn": ofServer("cpuMs") / cuts.length,
    "KiB/write": (ofServer("writtenBytes") + ofWriters("writtenBytes")) / 1024 / writes.length,
    segments: sum(levels),
    aside: snapshotSegments,
    ...Object.fromEntries(parts.map(([name, bytes]) => [name, bytes / MIB])),
    "server-rss": now.server.residentBytes / MIB,
    "writer-rss": Math.max(...now.others.map(({ residentBytes }) => residentBytes)) / MIB,
  };
}

async function awaitSpace(what: string, hasReturned: (space: VolumeSpace) => boolean): Promise<void> {
  for (const sinceMs = performance.now(); ; await sleep(250)) {
    const space = await checkedSpace();
    const waitedMs = performance.now() - sinceMs;
    const text = `${what}, after ${(waitedMs / 1000).toFixed(1)} s: ${spaceText(space)}`;
    if (hasReturned(space)) return say(text);
    ok(waitedMs < RETURN_MS, `the space has not returned ${text}`);
  }
}

async function checkedSpace(): Promise<VolumeSpace> {
  const space = await volume.space();
  equal(
    sum(Object.values(partsOf(space))),
    space.totalBytes,
    `the space does not add up: ${JSON.stringify(space)}`,
  );
  return space;
}

function partsOf(space: VolumeSpace): Readonly<Record<string, number>> {
  return {
    live: sum(space.datasets.map(({ aloneBytes, sharedBytes }) => aloneBytes + sharedBytes)),
    snapshots: sum(space.datasets.map(({ snapshotBytes }) => snapshotBytes)),
    freeing: space.freeingBytes + space.quarantinedBytes,
    members: space.journalBytes + space.grantedBytes,
    metadata: space.metadataBytes + space.otherBytes,
    free: space.freeBytes,
  };
}

function spaceText(space: VolumeSpace): string {
  return `MiB ${Object.entries(partsOf(space))
    .map(([name, bytes]) => `${(bytes / MIB).toFixed(1)} ${name}`)
    .join(", ")}`;
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

function positive(name: keyof typeof values): number {
  const number = Number(values[name]);
  if (!(number > 0 && number < Infinity)) throw new RangeError(`--${name} must be a number above 0`);
  return number;
}
