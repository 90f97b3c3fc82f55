/*
 * How much each suite does.
 */
import type { BackupSizes } from "./backup/backup-suite.ts";
import type { BatchesSizes } from "./batches/batches-suite.ts";
import type { CacheSizes } from "./cache/cache-suite.ts";
import type { ClientsSizes } from "./clients/clients-suite.ts";
import type { CollectionsSizes } from "./collections/collections-suite.ts";
import type { FunctionsSizes } from "./functions/functions-suite.ts";
import type { HostsSizes } from "./hosts/hosts-suite.ts";
import type { LargeSizes } from "./large/large-suite.ts";
import type { LevelSizes } from "./level/level-suite.ts";
import type { LightSizes } from "./light/light-suite.ts";
import type { LoadSizes } from "./load/load-suite.ts";
import type { MixesSizes } from "./mixes/mixes-suite.ts";
import type { ObjectsSizes } from "./objects/objects-suite.ts";
import type { OpenSizes } from "./open/open-suite.ts";
import type { FeaturesSizes } from "./features/features-suite.ts";
import type { ReleaseSizes } from "./release/release-suite.ts";
import type { ReportsSizes } from "./reports/reports-suite.ts";
import type { ShopSizes } from "./shop/shop-suite.ts";
import type { SnapshotsSizes } from "./snapshots/snapshots-suite.ts";
import type { StartSizes } from "./start/start-suite.ts";

/** Work of the messaging suite. */
export interface MessagingSizes {
  /** Length of one contestant's run. */
  readonly durationMs: number;
  /**
   * How long requests go before a rate counts them. Linux wakes a process where the one runs that wakes it: after a pause
   * both share one processor until it moves one of them, which takes it 20 to 60 ms.
   */
  readonly rampMs: number;
  /** Counted runs of each contestant: short and many, because a noisy machine changes its pace within seconds. */
  readonly rounds: number;
  /** Resets of the connection in a run of their own. */
  readonly resets: number;
}

/** Work of the streams suite. */
export interface StreamsSizes {
  /** Bytes of one run. */
  readonly totalBytes: number;
  /** Counted runs of each contestant. */
  readonly rounds: number;
}

/** Work of the items suite. */
export interface ItemsSizes {
  readonly items: number;
  readonly batchItems: number;
  /** Reads of a run. */
  readonly gets: number;
  /** Durable puts of a run, one item each. */
  readonly singlePuts: number;
  readonly volumeBytes: bigint;
}

/** Work of the reads suite. */
export interface ReadsSizes {
  readonly items: number;
  /** Items of the row with URLs as keys. */
  readonly urls: number;
  /** Cache of each store. */
  readonly cacheBytes: number;
  /** Reads of a run; a run of ranges has a twentieth as many. */
  readonly gets: number;
  readonly volumeBytes: bigint;
}

/** Work of the locks suite. */
export interface LocksSizes {
  /** Uses of a cached lock in a run. */
  readonly cachedUses: number;
  /** Locks asked of the server in a run, at most 256. */
  readonly firstUses: number;
  /** Writes of each of the two members that take the lock from each other. */
  readonly handovers: number;
  /** False leaves out PostgreSQL and Redis, which take seconds to start. */
  readonly hasPeers: boolean;
  readonly volumeBytes: bigint;
}

/** Work of the segments suite. */
export interface SegmentsSizes {
  /** Items of one run, four of which are merged; they must fit one segment. */
  readonly itemsPerSegment: number;
  readonly gets: number;
}

/** Work of the contention suite. */
export interface ContentionSizes {
  /** Length of one run. */
  readonly durationMs: number;
  readonly volumeBytes: bigint;
}

/** Work of the queue suite. */
export interface QueueSizes {
  /** Length of one run. */
  readonly durationMs: number;
  /** The lengths of the queues; each is above `processes` × `concurrency`. */
  readonly waitingCounts: readonly number[];
  readonly processes: number;
  readonly concurrency: number;
}

/** Work of the suites backlog and kept. */
export interface BacklogSizes extends Pick<QueueSizes, "durationMs" | "concurrency"> {
  /** The waiting jobs of the long queue, and its delayed ones; or the kept ones. */
  readonly jobsCount: number;
  readonly queuesCount: number;
}

/** Work of the sessions suite. */
export interface SessionsSizes {
  /** Sessions of one server, in turn. */
  readonly counts: readonly number[];
  /** Stretches of time in which processors are watched, and the length of each. */
  readonly windows: number;
  readonly windowMs: number;
  /** Until a process has forgotten the work of its start. */
  readonly settleMs: number;
  readonly volumeBytes: bigint;
}

/** Work of the fail-over suite. */
export interface FailoverSizes {
  /** Faults of each kind. */
  readonly runs: number;
  /** How long a member writes before each fault. */
  readonly loadMs: number;
  readonly volumeBytes: bigint;
}

/** Work of the replication suite. */
export interface ReplicationSizes {
  /** Those that are measured, where the machine has them. */
  readonly fileSystems: readonly ("zfs" | "btrfs")[];
  /** Small datasets, each of which gets a new snapshot in each round. */
  readonly datasets: number;
  /** Counted runs of each side. */
  readonly rounds: number;
  /** Bytes of the one large stream. */
  readonly largeBytes: number;
}

/** Work of all suites. */
export interface Sizes {
  /** Counted runs of each side of a row. */
  readonly runs: number;
  readonly messaging: MessagingSizes;
  readonly streams: StreamsSizes;
  readonly items: ItemsSizes;
  readonly reads: ReadsSizes;
  readonly level: LevelSizes;
  readonly locks: LocksSizes;
  readonly segments: SegmentsSizes;
  readonly objects: ObjectsSizes;
  readonly failover: FailoverSizes;
  readonly cache: CacheSizes;
  readonly contention: ContentionSizes;
  readonly queue: QueueSizes;
  readonly backlog: BacklogSizes;
  readonly large: LargeSizes;
  readonly snapshots: SnapshotsSizes;
  readonly sessions: SessionsSizes;
  readonly clients: ClientsSizes;
  readonly hosts: HostsSizes;
  readonly start: StartSizes;
  readonly open: OpenSizes;
  readonly load: LoadSizes;
  readonly batches: BatchesSizes;
  readonly collections: CollectionsSizes;
  readonly reports: ReportsSizes;
  readonly release: ReleaseSizes;
  readonly features: FeaturesSizes;
  readonly mixes: MixesSizes;
  readonly functions: FunctionsSizes;
  readonly shop: ShopSizes;
  readonly light: LightSizes;
  readonly backup: BackupSizes;
  readonly relaxed: LightSizes;
  readonly replication: ReplicationSizes;
}

const MIB = 1024n * 1024n;

/** Figures worth quoting. */
export const FULL_SIZES: Sizes = {
  runs: 5,
  messaging: { durationMs: 300, rampMs: 100, rounds: 15, resets: 15 },
  streams: { totalBytes: 512 << 20, rounds: 31 },
  items: { items: 200_000, batchItems: 1000, gets: 200_000, singlePuts: 2000, volumeBytes: 512n * MIB },
  reads: { items: 1_000_000, urls: 2_000_000, cacheBytes: 16 << 20, gets: 100_000, volumeBytes: 1536n * MIB },
  level: { items: 40_000, singlePuts: 200, processes: 4, volumeBytes: 256n * MIB },
  locks: { cachedUses: 1_000_000, firstUses: 256, handovers: 200, hasPeers: true, volumeBytes: 256n * MIB },
  segments: { itemsPerSegment: 25_000, gets: 200_000 },
  objects: { largeMiB: 4096, randomReads: 30_000, smallObjects: 2000 },
  cache: { objectMiB: 1024, readers: 50, processes: 4, rounds: 3 },
  failover: { runs: 30, loadMs: 400, volumeBytes: 1024n * MIB },
  contention: { durationMs: 4000, volumeBytes: 512n * MIB },
  queue: { durationMs: 800, waitingCounts: [300, 30_000], processes: 4, concurrency: 16 },
  backlog: { durationMs: 2000, concurrency: 16, jobsCount: 1_000_000, queuesCount: 2000 },
  large: {
    count: 5_000_000,
    isShuffled: false,
    gets: 50_000,
    watchMs: 15_000,
    spareMiB: 4096,
    manifestGiB: 100,
    versions: 1000,
  },
  snapshots: { count: 10_000_000, writers: 4, windowMs: 3000, spareMiB: 2048 },
  sessions: { counts: [100, 1000], windows: 5, windowMs: 4000, settleMs: 1000, volumeBytes: 160n * MIB },
  replication: { fileSystems: ["zfs", "btrfs"], datasets: 20, rounds: 5, largeBytes: 512 << 20 },
  hosts: {
    idleCounts: [1, 3, 20, 200, 1000],
    settleMs: 3000,
    hostCounts: [1, 2, 4, 8],
    itemsCount: 20_000,
    warmUpMs: 700,
    windowMs: 2000,
    volumeMiB: 32_768,
  },
  clients: { count: 1000, durationMs: 5000 },
  start: { rounds: 41 },
  load: {
    loads: [
      { megabytes: 100, rounds: 3 },
      { megabytes: 1000, rounds: 3 },
    ],
  },
  batches: { batchesCount: 100, rounds: 3, hasSqlite: true },
  collections: { counts: [100_000, 1_000_000], buildRounds: 3, rounds: 9, callsCount: 300, hasSqlite: true },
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
  backup: {
    contents: [
      { keysCount: 100_000 },
      { keysCount: 1_000_000 },
      { keysCount: 100_000, datasetsCount: 200, objectsCount: 5000 },
    ],
    earlierStepsCount: 20,
    warmUpMs: 2000,
    durationMs: 16_000,
    idleMs: 8000,
    // A day, and the most steps that can wait for a merge.
    day: { keysCount: 100_000, stepsCount: 86_400 + 31, changesCount: 10, runs: 3 },
  },
  relaxed: { rounds: 3, keysCount: 20_000, fromsMs: [3000, 20_000], durationMs: 8000, hasSqlite: true },
};

/** Enough to see a row move by half. */
export const QUICK_SIZES: Sizes = {
  runs: 3,
  messaging: { durationMs: 100, rampMs: 100, rounds: 5, resets: 5 },
  streams: { totalBytes: 256 << 20, rounds: 5 },
  items: { items: 50_000, batchItems: 1000, gets: 50_000, singlePuts: 500, volumeBytes: 256n * MIB },
  reads: { items: 200_000, urls: 200_000, cacheBytes: 4 << 20, gets: 20_000, volumeBytes: 512n * MIB },
  level: { items: 20_000, singlePuts: 100, processes: 4, volumeBytes: 256n * MIB },
  locks: { cachedUses: 300_000, firstUses: 256, handovers: 50, hasPeers: true, volumeBytes: 256n * MIB },
  segments: { itemsPerSegment: 25_000, gets: 50_000 },
  objects: { largeMiB: 512, randomReads: 8000, smallObjects: 500 },
  cache: { objectMiB: 64, readers: 50, processes: 4, rounds: 1 },
  failover: { runs: 3, loadMs: 400, volumeBytes: 1024n * MIB },
  contention: { durationMs: 1000, volumeBytes: 256n * MIB },
  queue: { durationMs: 500, waitingCounts: [300], processes: 4, concurrency: 16 },
  backlog: { durationMs: 500, concurrency: 16, jobsCount: 50_000, queuesCount: 200 },
  large: {
    count: 1_000_000,
    isShuffled: false,
    gets: 10_000,
    watchMs: 4000,
    spareMiB: 2048,
    manifestGiB: 10,
    versions: 300,
  },
  snapshots: { count: 1_000_000, writers: 4, windowMs: 1000, spareMiB: 1024 },
  sessions: { counts: [100, 1000], windows: 1, windowMs: 2000, settleMs: 1000, volumeBytes: 160n * MIB },
  replication: { fileSystems: ["zfs", "btrfs"], datasets: 20, rounds: 3, largeBytes: 128 << 20 },
  hosts: {
    idleCounts: [1, 3, 20, 200],
    settleMs: 2000,
    hostCounts: [1, 4],
    itemsCount: 20_000,
    warmUpMs: 500,
    windowMs: 1000,
    volumeMiB: 8192,
  },
  clients: { count: 200, durationMs: 1000 },
  start: { rounds: 11 },
  load: { loads: [{ megabytes: 100, rounds: 1 }] },
  batches: { batchesCount: 20, rounds: 1, hasSqlite: true },
  collections: { counts: [5000, 50_000], buildRounds: 1, rounds: 3, callsCount: 200, hasSqlite: true },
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
  backup: {
    contents: [{ keysCount: 20_000 }, { keysCount: 20_000, datasetsCount: 50, objectsCount: 500 }],
    earlierStepsCount: 1,
    warmUpMs: 1000,
    durationMs: 5000,
    idleMs: 4000,
    day: { keysCount: 20_000, stepsCount: 3600, changesCount: 10, runs: 1 },
  },
  relaxed: { rounds: 1, keysCount: 20_000, fromsMs: [3000], durationMs: 8000, hasSqlite: true },
};
