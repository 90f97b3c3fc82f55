/*
 * `npm run history`: three processes write at a steady rate while snapshots, bookmarks and holds come and go. Contents must be right,
 * latencies must stay level, and the space must add up at each report. At the end everything is destroyed, and the space must return.
 */
import { equal, ok } from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { makeVolume, openVolume, type VolumeSpace } from "holdfast";
import { slowerTiming } from "../slower-timing.ts";
import { Keeper } from "./keeper.ts";
import { DATASETS, TOP } from "./script.ts";
import { Writers } from "./writers.ts";

const REPORTS = 12;

/** Latencies are level if those of the last third of the reports are within this factor of the first third. */
const LEVEL_FACTOR = 3;

const RETURN_MS = 120_000;

/** What may be missing at the end: the server's metadata grant and its member's blocks vary. */
const SLACK_SHARE = 0.03;

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "60" },
    rate: { type: "string", default: "20" },
    every: { type: "string", default: "5" },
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
const latencies: Record<"p50" | "p99", number[]> = { p50: [], p99: [] };
const startCpuMs = await cpuMs();
const startMs = performance.now();
for (let interval = 1; interval <= REPORTS; interval += 1) {
  do await Promise.all([keeper.turn(writers), sleep(everyMs)]);
  while (performance.now() < startMs + (runMs * interval) / REPORTS);
  await report();
}
say(
  `all processes together used ${(((await cpuMs()) - startCpuMs) / (performance.now() - startMs)).toFixed(2)} cores`,
);
await writers.stop();

await keeper.clear();
const { snapshots, bookmarks, holds, items, changes } = keeper.counts;
say(
  `${snapshots} snapshots, ${bookmarks} bookmarks, ${holds} holds; ${items} items and ${changes} changes were as written`,
);
await awaitSpace("without snapshots", ({ freeingBytes }) => freeingBytes === 0);
await volume.destroyDataset(TOP, { recursive: true });
await awaitSpace(
  "without datasets",
  (space) =>
    space.datasetBytes + space.freeingBytes === 0 &&
    space.freeBytes >= empty.freeBytes - SLACK_SHARE * empty.totalBytes,
);
await volume.close();
for (const [name, figures] of Object.entries(latencies)) {
  const [early, late] = [
    quantile(figures.slice(0, REPORTS / 3), 0.5),
    quantile(figures.slice(-REPORTS / 3), 0.5),
  ];
  say(`${name} of writes: ${early.toFixed(1)} ms in the first third, ${late.toFixed(1)} ms in the last`);
  ok(late <= LEVEL_FACTOR * early, "the latencies are not level");
}
say("passed");

async function report(): Promise<void> {
  const reports = await writers.reports();
  const [writes, cuts] = [writers.latenciesMs.splice(0), keeper.latenciesMs.splice(0)];
  latencies.p50.push(quantile(writes, 0.5));
  latencies.p99.push(quantile(writes, 0.99));
  const [p50, p99, most] = [0.5, 0.99, 1].map((share) => quantile(writes, share).toFixed(1));
  const largestBytes = Math.max(...reports.map(({ residentBytes }) => residentBytes));
  say(
    `${((performance.now() - startMs) / 60_000).toFixed(1)} min: ${writes.length} writes, p50 ${p50}, p99 ${p99}, max ${most} ms; ` +
      `snapshot p50 ${quantile(cuts, 0.5).toFixed(1)} ms; ${spaceText(await checkedSpace())}; ` +
      `memory ${mib(process.memoryUsage.rss())} server, ${mib(largestBytes)} writer`,
  );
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
    metadata: space.metadataBytes,
    free: space.freeBytes,
  };
}

function spaceText(space: VolumeSpace): string {
  return `MiB ${Object.entries(partsOf(space))
    .map(([name, bytes]) => `${mib(bytes)} ${name}`)
    .join(", ")}`;
}

async function cpuMs(): Promise<number> {
  const reports = await writers.reports();
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000 + sum(reports.map((writer) => writer.cpuMs));
}

function quantile(figures: readonly number[], share: number): number {
  return figures.toSorted((a, b) => a - b)[Math.ceil(share * figures.length) - 1] ?? NaN;
}

function sum(figures: readonly number[]): number {
  return figures.reduce((total, figure) => total + figure, 0);
}

function mib(bytes: number): string {
  return (bytes / 2 ** 20).toFixed(1);
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

function positive(name: keyof typeof values): number {
  const number = Number(values[name]);
  if (!(number > 0 && number < Infinity)) throw new RangeError(`--${name} must be a number above 0`);
  return number;
}
