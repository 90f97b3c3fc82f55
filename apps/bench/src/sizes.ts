/*
 * How much each suite does.
 */
import type { ClientsSizes } from "./clients/clients-suite.ts";
import type { FunctionsSizes } from "./functions/functions-suite.ts";
import type { LargeSizes } from "./large/large-suite.ts";
import type { LevelSizes } from "./level/level-suite.ts";
import type { LightSizes } from "./light/light-suite.ts";
import type { MixesSizes } from "./mixes/mixes-suite.ts";
import type { OpenSizes } from "./open/open-suite.ts";
import type { FeaturesSizes } from "./features/features-suite.ts";
import type { ReleaseSizes } from "./release/release-suite.ts";
import type { ReportsSizes } from "./reports/reports-suite.ts";
import type { ShopSizes } from "./shop/shop-suite.ts";

/** Work of the queue suite. */
export interface QueueSizes {
  /** Length of one run. */
  readonly durationMs: number;
  /** The lengths of the queues; each is above `processes` × `concurrency`. */
  readonly waitingCounts: readonly number[];
  readonly processes: number;
  readonly concurrency: number;
}

/** Work of the fail-over suite. */
export interface FailoverSizes {
  /** Faults of each kind. */
  readonly runs: number;
  /** How long a member writes before each fault. */
  readonly loadMs: number;
  readonly volumeBytes: bigint;
}

/** Work of all suites. */
export interface Sizes {
  /** Counted runs of each side of a row. */
  readonly runs: number;
  readonly level: LevelSizes;
  readonly failover: FailoverSizes;
  readonly queue: QueueSizes;
  readonly large: LargeSizes;
  readonly clients: ClientsSizes;
  readonly open: OpenSizes;
  readonly reports: ReportsSizes;
  readonly release: ReleaseSizes;
  readonly features: FeaturesSizes;
  readonly mixes: MixesSizes;
  readonly functions: FunctionsSizes;
  readonly shop: ShopSizes;
  readonly light: LightSizes;
  readonly relaxed: LightSizes;
}

const MIB = 1024n * 1024n;

/** Figures worth quoting. */
export const FULL_SIZES: Sizes = {
  runs: 5,
  level: { items: 40_000, singlePuts: 200, processes: 4, volumeBytes: 256n * MIB },
  failover: { runs: 30, loadMs: 400, volumeBytes: 1024n * MIB },
  queue: { durationMs: 800, waitingCounts: [300, 30_000], processes: 4, concurrency: 16 },
  large: {
    count: 5_000_000,
    isShuffled: false,
    gets: 50_000,
    watchMs: 15_000,
    spareMiB: 4096,
    manifestGiB: 100,
    versions: 1000,
  },
  clients: { count: 1000, durationMs: 5000 },
  reports: { count: 100_000, tenantsCount: 10, rounds: 3, callsCount: 20 },
  release: { count: 100_000, rounds: 3, hasSqlite: true },
  features: { count: 100_000, rounds: 3, quietMs: 1300, hasSqlite: true },
  open: { rounds: 11, settleMs: 10_000, idleMs: 20_000, hasSqlite: true },
  mixes: {
    rounds: 3,
    keysCount: 100_000,
    young: { fromMs: 1500, durationMs: 3000 },
    warmUpMs: 16_000,
    durationMs: 4000,
  },
  functions: { shortTurns: 100, longTurns: 500, keysCount: 100_000, settleMs: 5000 },
  shop: {
    rounds: 3,
    customersCount: 2000,
    datasetsCount: 4,
    warmUpCount: 150,
    requestsCount: 1000,
    hasSqlite: true,
  },
  light: {
    rounds: 3,
    keysCount: 20_000,
    fromsMs: [3000, 120_000],
    durationMs: 8000,
    hasSqlite: true,
    rare: { fromsMs: [75_000], durationMs: 20_000 },
  },
  relaxed: { rounds: 3, keysCount: 20_000, fromsMs: [3000, 20_000], durationMs: 8000, hasSqlite: true },
};

/** Enough to see a row move by half. */
export const QUICK_SIZES: Sizes = {
  runs: 3,
  level: { items: 20_000, singlePuts: 100, processes: 4, volumeBytes: 256n * MIB },
  failover: { runs: 3, loadMs: 400, volumeBytes: 1024n * MIB },
  queue: { durationMs: 500, waitingCounts: [300], processes: 4, concurrency: 16 },
  large: {
    count: 1_000_000,
    isShuffled: false,
    gets: 10_000,
    watchMs: 4000,
    spareMiB: 2048,
    manifestGiB: 10,
    versions: 300,
  },
  clients: { count: 200, durationMs: 1000 },
  reports: { count: 20_000, tenantsCount: 2, rounds: 1, callsCount: 10 },
  release: { count: 100_000, rounds: 1, hasSqlite: true },
  features: { count: 10_000, rounds: 3, quietMs: 1300, hasSqlite: true },
  open: { rounds: 5, settleMs: 10_000, idleMs: 5000, hasSqlite: true },
  mixes: {
    rounds: 1,
    keysCount: 10_000,
    young: { fromMs: 500, durationMs: 1000 },
    warmUpMs: 2000,
    durationMs: 1000,
  },
  functions: { ...FULL_SIZES.functions, calls: ["put"] },
  shop: { ...FULL_SIZES.shop, requestsCount: 300 },
  light: {
    rounds: 1,
    keysCount: 20_000,
    fromsMs: [3000],
    durationMs: 8000,
    hasSqlite: true,
    rare: { fromsMs: [75_000], durationMs: 20_000 },
  },
  relaxed: { rounds: 1, keysCount: 20_000, fromsMs: [3000], durationMs: 8000, hasSqlite: true },
};
