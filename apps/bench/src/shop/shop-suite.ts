/*
 * Shop: the whole requests of a small web service, beside better-sqlite3 and Redis.
 *
 * Five requests a second leave the machine nearly idle, so all stores run side by side and meet the same noise.
 */
import { installPackage, moduleBeside, sqliteModule } from "@holdfast/real-faults";
import { type Row, rowOf } from "../contest.ts";
import { connectRedis, processorUsOfRedis, withRedis } from "../peers/redis.ts";
import { withDirectory } from "../scratch.ts";
import { countCommits } from "./commits.ts";
import type { Setting, Use } from "./orders.ts";
import { type Shop, withShop } from "./shop.ts";

/** Work of the suite. */
export interface ShopSizes extends Pick<Setting, "customersCount" | "datasetsCount"> {
  /** Each round has new processes and new stores. */
  readonly rounds: number;
  /** The requests before those that are measured. */
  readonly warmUpCount: number;
  readonly requestsCount: number;
  /** False leaves out better-sqlite3. */
  readonly hasSqlite: boolean;
  /** The command as it is installed, beside the module; by default both are bundled first. */
  readonly command?: string | undefined;
  /** The command of another build, which runs as one more peer. */
  readonly otherCommand?: string | undefined;
}

interface Side extends Pick<Setting, "store" | "module"> {
  readonly name: string;
  /** Only Holdfast has one. */
  readonly command?: string;
  /** Only Redis has one. */
  readonly server?: { readonly socket: string; use(): Promise<Use> };
}

interface OpenSide extends Side {
  readonly location: string;
  readonly shop: Shop;
}

interface Outcome {
  readonly name: string;
  readonly sortedWaitsMs: readonly number[];
  readonly processorMs: number;
  readonly residentBytes: number;
  readonly commitsPerMinute: number | undefined;
}

const FIGURES: readonly (readonly [
  row: string,
  unit: string,
  of: (outcome: Outcome) => number | undefined,
])[] = [
  ["median wait of a request", "ms", (outcome) => waitAt(outcome, 0.5)],
  ["90th percentile", "ms", (outcome) => waitAt(outcome, 0.9)],
  ["99th percentile", "ms", (outcome) => waitAt(outcome, 0.99)],
  [
    "processor time of a request",
    "ms",
    ({ processorMs, sortedWaitsMs }) => processorMs / sortedWaitsMs.length,
  ],
  ["memory of all processes", "MiB", ({ residentBytes }) => residentBytes / 2 ** 20],
  ["commits of metadata", "commits/min", ({ commitsPerMinute }) => commitsPerMinute],
];

/** Measures the rows. */
export async function measureShop(sizes: ShopSizes): Promise<readonly Row[]> {
  const outcomes = await withDirectory(async (directory) => {
    const sides = [holdfastSide("ours", sizes.command ?? (await installPackage(directory)))];
    if (sizes.otherCommand !== undefined) sides.push(holdfastSide("the other checkout", sizes.otherCommand));
    if (sizes.hasSqlite)
      sides.push({ name: "better-sqlite3", store: "better-sqlite3", module: sqliteModule() });
    const all: Outcome[] = [];
    for (let round = 0; round < sizes.rounds; round += 1) all.push(...(await playRound(sides, sizes)));
    return all;
  });
  return FIGURES.map(([row, unit, of]) => {
    const figures: Record<string, number[]> = {};
    for (const outcome of outcomes) {
      const figure = of(outcome);
      if (figure !== undefined) (figures[outcome.name] ??= []).push(figure);
    }
    const { ours = [], ...peers } = figures;
    return rowOf({ row, unit, isLowerBetter: true }, ours, peers);
  });
}

function playRound(sides: readonly Side[], sizes: ShopSizes): Promise<readonly Outcome[]> {
  return withRedis("fsync-always", async (url, socket = "") => {
    if (url === undefined) return await openAndPlay(sides, [], sizes);
    const redis = await connectRedis(url);
    const use = async (): Promise<Use> => {
      const info = await redis.info();
      const residentBytes = Number(/^used_memory_rss:(\d+)/m.exec(info)?.[1]);
      return { processorUs: processorUsOfRedis(info), residentBytes };
    };
    const side: Side = { name: "Redis, fsync always", store: "redis", module: "", server: { socket, use } };
    return await openAndPlay([...sides, side], [], sizes).finally(() => redis.close());
  });
}

function holdfastSide(name: string, command: string): Side {
  return { name, store: "holdfast", module: moduleBeside(command), command };
}

function openAndPlay(
  [side, ...later]: readonly Side[],
  opened: readonly OpenSide[],
  sizes: ShopSizes,
): Promise<readonly Outcome[]> {
  if (side === undefined) return play(opened, sizes);
  return withDirectory((folder) => {
    const location = side.server?.socket ?? folder;
    return withShop({ ...sizes, store: side.store, module: side.module, location }, (shop) =>
      openAndPlay(later, [...opened, { ...side, location, shop }], sizes),
    );
  });
}

/** All sides end a phase together, so that no request is measured while a command asks for the status. */
async function play(sides: readonly OpenSide[], sizes: ShopSizes): Promise<readonly Outcome[]> {
  await Promise.all(sides.map(({ shop }) => shop.play(sizes.warmUpCount)));
  const counters = await Promise.all(
    sides.map(async ({ command, location }) =>
      command === undefined ? undefined : await countCommits(command, location),
    ),
  );
  const beganMs = performance.now();
  const periods = await Promise.all(
    sides.map(async (side) => {
      const before = await useOf(side);
      const sortedWaitsMs = (await side.shop.play(sizes.requestsCount)).toSorted((a, b) => a - b);
      const { processorUs, residentBytes } = await useOf(side);
      const processorMs = (processorUs - before.processorUs) / 1000;
      return { name: side.name, sortedWaitsMs, processorMs, residentBytes };
    }),
  );
  const minutes = (performance.now() - beganMs) / 60_000;
  return await Promise.all(
    periods.map(async (period, index) => {
      const counter = counters[index];
      return { ...period, commitsPerMinute: counter && ((await counter()) ?? Number.NaN) / minutes };
    }),
  );
}

async function useOf({ shop, server }: OpenSide): Promise<Use> {
  const uses = [...(await shop.uses()), ...(server === undefined ? [] : [await server.use()])];
  const total = (field: keyof Use): number => uses.reduce((sum, use) => sum + use[field], 0);
  return { processorUs: total("processorUs"), residentBytes: total("residentBytes") };
}

function waitAt({ sortedWaitsMs }: Outcome, share: number): number | undefined {
  return sortedWaitsMs[Math.ceil(share * sortedWaitsMs.length) - 1];
}
