/*
 * Members that share a network disk: what they cost at rest, and what more hosts add to reads and writes.
 */
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { makeVolume, openVolume } from "holdfast";
import { type Program, startProgram } from "../programs.ts";
import { type Row, rowOf } from "../contest.ts";
import { processorUs } from "../processor-time.ts";
import { withDirectory } from "../scratch.ts";
import { type Load, type Order, type Progress, STORED_BYTES, storedKey } from "./orders.ts";
import { type DiskSpeed, SlowDisk } from "./slow-disk.ts";

/** Work of the hosts suite. */
export interface HostsSizes {
  /** Idle members of one volume, rising. */
  readonly idleCounts: readonly number[];
  /** Until members that have joined are at rest. */
  readonly settleMs: number;
  readonly hostCounts: readonly number[];
  readonly itemsCount: number;
  readonly warmUpMs: number;
  /** Length of one measurement. */
  readonly windowMs: number;
  /** The file is sparse. */
  readonly volumeMiB: number;
}

/** The baseline of a general-purpose disk in a cloud. */
const CLOUD_DISK: DiskSpeed = { latencyMs: 1, requestsPerSecond: 3000 };

/** So many items fit the cache of each host. */
const CACHED_COUNT = 100;

/** Puts that are under way while the items are stored. */
const STORED_AT_ONCE = 1000;

interface Arena {
  readonly disk: SlowDisk;
  /** Starts a process without a member. */
  readonly startHost: () => Promise<Program>;
}

/** Rates in a window of time. Shares of a core are in percent. */
interface Rates {
  readonly calls: number;
  readonly requests: number;
  readonly requestMs: number;
  readonly hostShares: readonly number[];
  readonly diskShare: number;
}

/** Measures the hosts rows. */
export async function measureHosts(sizes: HostsSizes): Promise<readonly Row[]> {
  const rows = await withArena(sizes, (arena) => restRows(arena, sizes));
  for (const count of sizes.hostCounts)
    rows.push(...(await withArena(sizes, (arena) => loadRows(arena, sizes, count))));
  return rows;
}

/** The server has a process of its own. All other members share a second one. */
async function restRows({ disk, startHost }: Arena, sizes: HostsSizes): Promise<Row[]> {
  const [server, crowd] = [await startHost(), await startHost()];
  await ask(server, { type: "join", count: 1 });
  const rows: Row[] = [];
  for (const count of sizes.idleCounts) {
    await ask(crowd, { type: "join", count: count - 1 });
    await sleep(sizes.settleMs);
    const { requests, hostShares } = await watch(disk, [server, crowd], { ...sizes, callsMin: 0 });
    rows.push(
      single(`${count} at rest, disk`, "requests/s", requests),
      single(`${count} at rest, server`, "% of a core", hostShares[0] ?? Number.NaN),
    );
  }
  return rows;
}

async function loadRows({ disk, startHost }: Arena, sizes: HostsSizes, count: number): Promise<Row[]> {
  const { itemsCount, warmUpMs, windowMs } = sizes;
  await store(disk.url, itemsCount);
  const hosts = await Promise.all(Array.from({ length: count }, startHost));
  for (const host of hosts) await ask(host, { type: "join", count: 1 });
  disk.speed = CLOUD_DISK;
  const loads: Readonly<Record<string, Load>> = {
    "gets from the cache": { call: "get", concurrency: 1, itemsCount: Math.min(CACHED_COUNT, itemsCount) },
    "gets from the disk, 16 at a time": { call: "get", concurrency: 16, itemsCount },
    "puts, 1 at a time": { call: "put", concurrency: 1, itemsCount },
    "puts, 64 at a time": { call: "put", concurrency: 64, itemsCount },
  };
  const rows: Row[] = [];
  for (const [name, load] of Object.entries(loads)) {
    await askAll(hosts, { type: "start", ...load });
    await sleep(warmUpMs);
    const { calls, requests, requestMs, hostShares, diskShare } = await watch(disk, hosts, {
      windowMs,
      callsMin: 1,
    });
    await askAll(hosts, { type: "stop" });
    const row = `${count} × ${name}`;
    rows.push(
      single(row, "calls/s", calls),
      single(`${row}, disk`, "requests/s", requests),
      single(`${row}, one request`, "ms", requestMs),
      single(`${row}, all processes`, "% of a core", sum([...hostShares, diskShare])),
    );
  }
  return rows;
}

function withArena<T>({ volumeMiB }: HostsSizes, work: (arena: Arena) => Promise<T>): Promise<T> {
  return withDirectory(async (directory) => {
    const disk = await SlowDisk.start(directory, volumeMiB * 2 ** 20);
    const hosts: Program[] = [];
    let startedCount = 0;
    const startHost = async (): Promise<Program> => {
      startedCount += 1;
      const { child } = await startProgram("hosts/host-process.js", [disk.url, String(startedCount)]);
      hosts.push(child);
      return child;
    };
    try {
      await makeVolume(disk.url, { label: "hosts" });
      return await work({ disk, startHost });
    } finally {
      await Promise.all(hosts.map((host) => host.stop("disconnect")));
      await disk.stop();
    }
  });
}

/** Closing writes the items out, so no host has them in its memory. */
async function store(url: string, itemsCount: number): Promise<void> {
  await using volume = await openVolume(url);
  const data = await volume.dataset();
  for (let from = 0; from < itemsCount; from += STORED_AT_ONCE) {
    const length = Math.min(STORED_AT_ONCE, itemsCount - from);
    await Promise.all(
      Array.from({ length }, (_, index) => data.put(storedKey(from + index), randomBytes(STORED_BYTES))),
    );
  }
}

/** The window is repeated until the disk has had a request, and `callsMin` calls have ended. */
async function watch(
  disk: SlowDisk,
  hosts: readonly Program[],
  { windowMs, callsMin }: { readonly windowMs: number; readonly callsMin: number },
): Promise<Rates> {
  const read = async () => ({
    hosts: await askAll(hosts, { type: "tell" }),
    atMs: performance.now(),
    diskUs: processorUs(),
    ...disk.counts,
  });
  const first = await read();
  const callsOf = (reading: typeof first): number => sum(reading.hosts.map(({ callsCount }) => callsCount));
  let final = first;
  while (final.requestsCount === first.requestsCount || callsOf(final) - callsOf(first) < callsMin) {
    await sleep(windowMs);
    final = await read();
  }
  const seconds = (final.atMs - first.atMs) / 1000;
  const ratesOf = (field: keyof Progress): number[] =>
    final.hosts.map((host, index) => (host[field] - (first.hosts[index]?.[field] ?? Number.NaN)) / seconds);
  const requestsCount = final.requestsCount - first.requestsCount;
  return {
    calls: sum(ratesOf("callsCount")),
    requests: requestsCount / seconds,
    requestMs: (final.waitedMs - first.waitedMs) / requestsCount,
    hostShares: ratesOf("processorUs").map((us) => us / 10_000),
    diskShare: (final.diskUs - first.diskUs) / seconds / 10_000,
  };
}

async function ask(host: Program, order: Order): Promise<Progress> {
  return JSON.parse(await host.ask(JSON.stringify(order))) as Progress;
}

function askAll(hosts: readonly Program[], order: Order): Promise<readonly Progress[]> {
  return Promise.all(hosts.map((host) => ask(host, order)));
}

function single(row: string, unit: string, figure: number): Row {
  return rowOf({ row, unit, isLowerBetter: unit !== "calls/s" }, [figure], {});
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
