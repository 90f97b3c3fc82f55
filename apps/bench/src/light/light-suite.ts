/*
 * Light: four new processes with a few hundred calls a second, beside better-sqlite3 and Redis. Most services never have more.
 * Relaxed: the same load, and single puts at full speed, where no store waits for the disk.
 */
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { builtSqlite, installPackage, moduleBeside } from "@holdfast/real-faults";
import { type Program, startProgram } from "../programs.ts";
import { type Row, rowOf } from "../contest.ts";
import { quantileOf } from "../mixes/histogram.ts";
import { connectRedis, hasRedis, withRedis } from "../peers/redis.ts";
import { withDirectory } from "../scratch.ts";
import type { Look, Order, Setting } from "./orders.ts";

/** Work of the suite. */
export interface LightSizes {
  readonly rounds: number;
  readonly keysCount: number;
  /** When each measured period begins, from the first call. */
  readonly fromsMs: readonly number[];
  readonly durationMs: number;
  /** False leaves out better-sqlite3, which has to be compiled. */
  readonly hasSqlite: boolean;
  /** The command as it is installed, beside the module; by default both are bundled first. */
  readonly command?: string | undefined;
}

/** The sizes, and what the processes do. */
type Trial = LightSizes & Pick<Setting, "isRelaxed" | "calls">;

/** What all processes of a store have done in one period. */
interface Period {
  readonly looks: readonly Look[];
  /** In percent of a core. */
  readonly processorShare: number;
  readonly residentBytes: number;
}

/** The totals of a server since its start. */
type ServerUse = Pick<Look, "processorUs" | "residentBytes">;

interface Figure {
  readonly name: string;
  readonly unit: string;
  readonly isLowerBetter?: false;
  /** `timersShare` is the processor share of processes without a store. */
  readonly of: (period: Period, timersShare: number) => number;
}

const PROCESSES_COUNT = 4;
const MIB = 1 << 20;

const LIGHT_FIGURES: readonly Figure[] = [
  {
    name: "processor time",
    unit: "% of a core",
    of: (period, timersShare) => period.processorShare - timersShare,
  },
  waitOf("median get", "gets", 0.5),
  waitOf("p99 of a get", "gets", 0.99),
  waitOf("median put", "puts", 0.5),
  waitOf("p99 of a put", "puts", 0.99),
  { name: "memory", unit: "MiB", of: ({ residentBytes }) => residentBytes / MIB },
];

const SINGLE_PUTS_FIGURES: readonly Figure[] = [
  { name: "single puts", unit: "calls/s", isLowerBetter: false, of: putsPerSecond },
  waitOf("p99 of a single put", "puts", 0.99),
];

/** Measures the rows of the suite `light`. */
export function measureLight(sizes: LightSizes): Promise<readonly Row[]> {
  return measureTrial({ ...sizes, isRelaxed: false, calls: "light" });
}

/** Measures the rows of the suite `relaxed`. */
export async function measureRelaxed(sizes: LightSizes): Promise<readonly Row[]> {
  return [
    ...(await measureTrial({ ...sizes, isRelaxed: true, calls: "light" })),
    ...(await measureTrial({ ...sizes, isRelaxed: true, calls: "single puts" })),
  ];
}

function measureTrial(sizes: Trial): Promise<readonly Row[]> {
  const isLight = sizes.calls === "light";
  const [sqlite, redis] = sizes.isRelaxed
    ? ["better-sqlite3, NORMAL", "Redis, fsync everysec"]
    : ["better-sqlite3", "Redis, fsync always"];
  return withDirectory(async (directory) => {
    const command = sizes.command ?? (await installPackage(directory));
    const sides = new Map<string, () => Promise<readonly Period[]>>();
    sides.set("ours", () => inFolder("holdfast", moduleBeside(command), sizes));
    if (sizes.hasSqlite) sides.set(sqlite, () => inFolder("better-sqlite3", builtSqlite(), sizes));
    if (hasRedis()) sides.set(redis, () => onRedis(sizes));
    else process.stderr.write("redis-server is not installed: Redis is left out\n");
    const runs: { side: string; periods: readonly Period[]; timers: readonly Period[] }[] = [];
    for (let round = 0; round < sizes.rounds; round += 1) {
      const timers = isLight ? await inFolder("timers", "", sizes) : [];
      for (const [side, measure] of sides) runs.push({ side, periods: await measure(), timers });
    }
    return sizes.fromsMs.flatMap((fromMs, index) =>
      (isLight ? LIGHT_FIGURES : SINGLE_PUTS_FIGURES).map(({ name, unit, isLowerBetter = true, of }) => {
        const figures: Record<string, number[]> = {};
        for (const { side, periods, timers } of runs) {
          const [period, timersShare = 0] = [periods[index], timers[index]?.processorShare];
          if (period !== undefined) (figures[side] ??= []).push(of(period, timersShare));
        }
        const { ours = [], ...peers } = figures;
        const row = `seconds ${fromMs / 1000} to ${(fromMs + sizes.durationMs) / 1000}: ${name}`;
        return rowOf({ row, unit, isLowerBetter }, ours, peers);
      }),
    );
  });
}

function putsPerSecond({ looks }: Period): number {
  const rates = looks.flatMap(({ puts, elapsedMs }) =>
    puts.counts.map((count) => (1000 * count) / elapsedMs),
  );
  return rates.reduce((sum, rate) => sum + rate, 0);
}

function waitOf(name: string, calls: "gets" | "puts", share: number): Figure {
  const of = ({ looks }: Period): number =>
    quantileOf(
      looks.map((look) => look[calls]),
      share,
    );
  return { name, unit: "ms", of };
}

function inFolder(store: Setting["store"], module: string, sizes: Trial): Promise<readonly Period[]> {
  return withDirectory((directory) =>
    run({ store, module, location: join(directory, "data") }, sizes, noServer),
  );
}

function noServer(): Promise<ServerUse> {
  return Promise.resolve({ processorUs: 0, residentBytes: 0 });
}

function onRedis(sizes: Trial): Promise<readonly Period[]> {
  return withRedis(sizes.isRelaxed ? "fsync-everysec" : "fsync-always", async (url = "", location = "") => {
    const redis = await connectRedis(url);
    const serverUse = async (): Promise<ServerUse> => {
      const info = await redis.info();
      const field = (name: string): number => Number(new RegExp(`^${name}:(.+)$`, "m").exec(info)?.[1]);
      const seconds = field("used_cpu_user") + field("used_cpu_sys");
      return { processorUs: 1e6 * seconds, residentBytes: field("used_memory_rss") };
    };
    const setting = { store: "redis", module: "", location } as const;
    return await run(setting, sizes, serverUse).finally(() => redis.close());
  });
}

/** Another process loads the store, so that the measured ones are new. */
async function run(
  where: Pick<Setting, "store" | "module" | "location">,
  { fromsMs, durationMs, keysCount, isRelaxed, calls }: Trial,
  serverUse: () => Promise<ServerUse>,
): Promise<readonly Period[]> {
  const setting = { ...where, keysCount, isRelaxed, calls };
  const loader = await startService(setting);
  await ask([loader], "load").finally(() => loader.stop("disconnect"));
  const children: Program[] = [];
  try {
    while (children.length < PROCESSES_COUNT) children.push(await startService(setting));
    await ask(children, "begin");
    const beganMs = performance.now();
    const periods: Period[] = [];
    for (const fromMs of fromsMs) {
      await sleep(Math.max(0, beganMs + fromMs - performance.now()));
      const [before] = await Promise.all([serverUse(), ask(children, "look")]);
      await sleep(durationMs);
      const [after, looks] = await Promise.all([serverUse(), ask<Look>(children, "look")]);
      let processorShare = (after.processorUs - before.processorUs) / durationMs / 10;
      let { residentBytes } = after;
      for (const look of looks) {
        processorShare += look.processorUs / look.elapsedMs / 10;
        residentBytes += look.residentBytes;
      }
      periods.push({ looks, processorShare, residentBytes });
    }
    return periods;
  } finally {
    await Promise.all(children.map((child) => child.stop("disconnect")));
  }
}

async function startService(setting: Setting): Promise<Program> {
  return (await startProgram("light/service-process.js", [JSON.stringify(setting)])).child;
}

function ask<T>(children: readonly Program[], order: Order): Promise<T[]> {
  return Promise.all(children.map(async (child) => JSON.parse(await child.ask(order)) as T));
}
