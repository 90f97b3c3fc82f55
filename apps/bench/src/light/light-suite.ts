/*
 * Light: four new processes with 800 or 20 calls a second, beside better-sqlite3 and Redis. Most services never have more.
 * Relaxed: the same load, and single puts at full speed, where no store waits for the disk.
 */
import { installPackage, moduleBeside, sqliteModule } from "@holdfast/real-faults";
import { type Row, rowOf } from "../contest.ts";
import { quantileOf } from "../mixes/histogram.ts";
import { hasRedis } from "../peers/redis.ts";
import { withDirectory } from "../scratch.ts";
import type { Setting } from "./orders.ts";
import { type Period, RARE_LOAD, type Service, withFolderService, withRedisService } from "./service.ts";

interface Periods {
  /** When each measured period begins, from the first call. */
  readonly fromsMs: readonly number[];
  readonly durationMs: number;
}

/** Work of the suite. */
export interface LightSizes extends Periods {
  readonly rounds: number;
  readonly keysCount: number;
  /** The periods at 20 calls a second, if that rate is measured. */
  readonly rare?: Periods;
  /** False leaves out better-sqlite3. */
  readonly hasSqlite: boolean;
  /** The command as it is installed, beside the module; by default both are bundled first. */
  readonly command?: string | undefined;
}

/** The sizes, and what the processes do. */
type Trial = LightSizes & Pick<Setting, "isRelaxed" | "calls">;

interface Figure {
  readonly name: string;
  readonly unit: string;
  readonly isLowerBetter?: false;
  /** `timersShare` is the processor share of processes without a store. */
  readonly of: (period: Period, timersShare: number) => number;
}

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

const RARE_FIGURES: readonly Figure[] = [
  { name: "processor time", unit: "% of a core", of: ({ processorShare }) => processorShare },
  { name: "wakes", unit: "wakes/s", of: ({ wakesPerSecond }) => wakesPerSecond },
];

const FIGURES = { light: LIGHT_FIGURES, rare: RARE_FIGURES, "single puts": SINGLE_PUTS_FIGURES };

/** Measures the rows of the suite `light`. */
export async function measureLight(sizes: LightSizes): Promise<readonly Row[]> {
  return [
    ...(await measureTrial({ ...sizes, isRelaxed: false, calls: "light" })),
    ...(sizes.rare === undefined ? [] : await measureTrial({ ...sizes, ...sizes.rare, ...RARE_LOAD })),
  ];
}

/** Measures the rows of the suite `relaxed`. */
export async function measureRelaxed(sizes: LightSizes): Promise<readonly Row[]> {
  return [
    ...(await measureTrial({ ...sizes, isRelaxed: true, calls: "light" })),
    ...(await measureTrial({ ...sizes, isRelaxed: true, calls: "single puts" })),
  ];
}

function measureTrial(sizes: Trial): Promise<readonly Row[]> {
  const isRare = sizes.calls === "rare";
  const [sqlite, redis] = sizes.isRelaxed
    ? ["better-sqlite3, NORMAL", "Redis, fsync everysec"]
    : ["better-sqlite3", "Redis, fsync always"];
  return withDirectory(async (directory) => {
    const command = sizes.command ?? (await installPackage(directory));
    const sides = new Map<string, () => Promise<readonly Period[]>>();
    sides.set("ours", () => inFolder("holdfast", moduleBeside(command), sizes));
    if (sizes.hasSqlite) sides.set(sqlite, () => inFolder("better-sqlite3", sqliteModule(), sizes));
    if (hasRedis()) sides.set(redis, () => withRedisService(sizes, (service) => periodsOf(service, sizes)));
    else process.stderr.write("redis-server is not installed: Redis is left out\n");
    const runs: { side: string; periods: readonly Period[]; timers: readonly Period[] }[] = [];
    for (let round = 0; round < sizes.rounds; round += 1) {
      const timers = sizes.calls === "light" ? await inFolder("timers", "", sizes) : [];
      const turns = [...sides].map(([side, measure]) => async () => ({
        side,
        periods: await measure(),
        timers,
      }));
      // Rare calls leave the machine nearly idle, so all stores can wait for their periods together.
      if (isRare) runs.push(...(await Promise.all(turns.map((turn) => turn()))));
      else for (const turn of turns) runs.push(await turn());
    }
    return sizes.fromsMs.flatMap((fromMs, index) =>
      FIGURES[sizes.calls].map(({ name, unit, isLowerBetter = true, of }) => {
        const figures: Record<string, number[]> = {};
        for (const { side, periods, timers } of runs) {
          const [period, timersShare = 0] = [periods[index], timers[index]?.processorShare];
          if (period !== undefined) (figures[side] ??= []).push(of(period, timersShare));
        }
        const { ours = [], ...peers } = figures;
        const row = `${isRare ? "20 calls a second, " : ""}seconds ${fromMs / 1000} to ${(fromMs + sizes.durationMs) / 1000}: ${name}`;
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
  return withFolderService({ ...sizes, store, module }, (service) => periodsOf(service, sizes));
}

async function periodsOf(service: Service, { fromsMs, durationMs }: Periods): Promise<readonly Period[]> {
  const periods: Period[] = [];
  for (const fromMs of fromsMs) periods.push(await service.measure({ fromMs, durationMs }));
  return periods;
}
