import { obstacleToBtrfs } from "@holdfast/file-systems";
import { beforeAll, expect, inject, test } from "vitest";
import { hasEtcd } from "../src/failover/etcd.ts";
import { hasNginx } from "../src/peers/nginx.ts";
import { hasRedis } from "../src/peers/redis.ts";
import { isInstalled } from "../src/replication/arena.ts";
import { type Row, type Sizes, SUITE_NAMES, SUITES, type SuiteName } from "../src/index.ts";
import { bundlePrograms } from "./bundle-programs.ts";

declare module "vitest" {
  interface ProvidedContext {
    /** The bundled command, if these tests run together with its own. */
    readonly command?: string;
    /** Likewise a `node_modules` that has `holdfast`. */
    readonly packages?: string;
  }
}

beforeAll(() => bundlePrograms(inject("packages")));

const MIB = 1024n * 1024n;

const TINY_SERVICE = {
  rounds: 1,
  keysCount: 30,
  fromsMs: [0],
  durationMs: 500,
  hasSqlite: false,
  command: inject("command"),
};

/** Enough to go through every line, too little to say anything. */
const TINY: Sizes = {
  runs: 1,
  messaging: { durationMs: 5, rampMs: 5, rounds: 1, resets: 1 },
  streams: { totalBytes: 8 << 20, rounds: 1 },
  items: { items: 300, batchItems: 100, gets: 300, singlePuts: 10, volumeBytes: 64n * MIB },
  reads: { items: 200, urls: 100, cacheBytes: 1 << 20, gets: 40, volumeBytes: 16n * MIB },
  level: { items: 200, singlePuts: 3, processes: 1, volumeBytes: 32n * MIB },
  locks: { cachedUses: 1000, firstUses: 4, handovers: 2, hasPeers: false, volumeBytes: 64n * MIB },
  segments: { itemsPerSegment: 500, gets: 500 },
  objects: { largeMiB: 4, randomReads: 16, smallObjects: 4 },
  cache: { objectMiB: 1, readers: 2, processes: 1, rounds: 1, command: inject("command") },
  failover: { runs: 1, loadMs: 50, volumeBytes: 64n * MIB },
  contention: { durationMs: 5, volumeBytes: 64n * MIB },
  queue: { durationMs: 5, waitingCounts: [10], processes: 2, concurrency: 2 },
  backlog: { durationMs: 5, concurrency: 2, jobsCount: 10, queuesCount: 3 },
  large: {
    count: 300,
    isShuffled: true,
    gets: 50,
    watchMs: 20,
    spareMiB: 64,
    manifestGiB: 0.25,
    versions: 3,
  },
  snapshots: { count: 300, writers: 1, windowMs: 15, spareMiB: 160 },
  sessions: { counts: [20], windows: 1, windowMs: 50, settleMs: 10, volumeBytes: 64n * MIB },
  clients: { count: 3, durationMs: 50 },
  hosts: {
    idleCounts: [2],
    settleMs: 0,
    hostCounts: [1],
    itemsCount: 20,
    warmUpMs: 0,
    windowMs: 20,
    volumeMiB: 64,
  },
  start: { rounds: 1, command: inject("command") },
  open: {
    rounds: 1,
    settleMs: 0,
    idleMs: 20,
    hasSqlite: false,
    command: inject("command"),
  },
  load: { loads: [{ megabytes: 1, rounds: 1 }], command: inject("command") },
  batches: { batchesCount: 1, rounds: 1, hasSqlite: false, command: inject("command") },
  collections: {
    counts: [20, 40],
    buildRounds: 1,
    rounds: 1,
    callsCount: 2,
    hasSqlite: false,
    command: inject("command"),
  },
  // Page 100 has records only if a tenant has more than 1,980.
  reports: { count: 4000, tenantsCount: 2, rounds: 1, callsCount: 2, command: inject("command") },
  features: { count: 200, rounds: 1, quietMs: 100, hasSqlite: false, command: inject("command") },
  release: { count: 200, rounds: 1, hasSqlite: false, command: inject("command") },
  mixes: {
    rounds: 1,
    keysCount: 30,
    young: { fromMs: 0, durationMs: 5 },
    warmUpMs: 0,
    durationMs: 5,
    mixes: ["scans", "uuid-transactions", "blocker"],
    stores: ["holdfast", "lmdb"],
    processesCount: 2,
    command: inject("command"),
  },
  functions: {
    shortTurns: 1,
    longTurns: 5,
    keysCount: 100,
    settleMs: 0,
    calls: ["put", "job", "index page"],
  },
  shop: {
    rounds: 1,
    customersCount: 20,
    datasetsCount: 8,
    warmUpCount: 5,
    requestsCount: 5,
    hasSqlite: false,
    command: inject("command"),
  },
  light: { ...TINY_SERVICE, rare: { fromsMs: [0], durationMs: 500 } },
  backup: {
    contents: [{ keysCount: 30, datasetsCount: 1, objectsCount: 1 }],
    earlierStepsCount: 1,
    warmUpMs: 0,
    durationMs: 500,
    idleMs: 100,
    day: { keysCount: 30, stepsCount: 34, changesCount: 2, runs: 1 },
    command: inject("command"),
  },
  relaxed: TINY_SERVICE,
  // ZFS takes its time here, and its rows come about in the same way.
  replication: { fileSystems: ["btrfs"], datasets: 2, rounds: 1, largeBytes: 4 << 20 },
};

const PEERS: Readonly<Record<SuiteName, readonly string[]>> = {
  messaging: ["bare echo", "ws", "grpc-js", "session, sleeps"],
  streams: ["bare pipe", "bare pipe, CRC-32"],
  locks: [],
  items: ["classic-level"],
  reads: ["classic-level", "keys of 16 bytes"],
  level: ["classic-level", "lmdb"],
  segments: ["plain merge in memory"],
  objects: [
    "dd, direct",
    "dd, direct and durable",
    "direct reads of a file",
    "files, synced and renamed",
    "files in the page cache",
  ],
  large: ["at rest", "at rest, two processors busy"],
  snapshots: ["live scan", "full scan", "no snapshots"],
  sessions: ["bare echo"],
  clients: [],
  hosts: [],
  start: ["node -e 0"],
  open: ["lmdb"],
  load: ["classic-level"],
  batches: [],
  collections: ["the limit"],
  reports: ["SQLite", "SQLite, covering"],
  release: [],
  features: ["the limit"],
  mixes: ["lmdb"],
  functions: [],
  backup: ["no backup", "a backup file"],
  shop: hasRedis() ? ["Redis, fsync always"] : [],
  light: hasRedis() ? ["Redis, fsync always"] : [],
  relaxed: hasRedis() ? ["Redis, fsync everysec"] : [],
  contention: ["separate prefixes", ...(hasRedis() ? ["Redis WATCH, fsync always"] : [])],
  queue: [
    ...(hasRedis() ? ["BullMQ, fsync always"] : []),
    "SQLite with an outbox table",
    "a put in place of the job",
  ],
  backlog: ["a short queue"],
  kept: ["10 kept"],
  cache: hasNginx() ? ["nginx"] : [],
  failover: hasEtcd() ? ["etcd, leader killed"] : [],
  replication:
    obstacleToBtrfs() === undefined
      ? [...(isInstalled("btrbk") ? ["btrbk"] : []), "btrfs send | receive", "for 0.5 MiB"]
      : [],
};

/** A suite runs without a peer that is not installed, but then it does not count as passed. */
const MISSING_PEERS: Readonly<Partial<Record<SuiteName, string>>> = {
  ...(!hasRedis() && {
    shop: "Redis",
    light: "Redis",
    relaxed: "Redis",
    contention: "Redis",
    queue: "Redis",
  }),
  ...(!hasNginx() && { cache: "nginx" }),
  ...(!hasEtcd() && { failover: "etcd" }),
  ...(!isInstalled("btrbk") && { replication: "btrbk" }),
};

test.for(SUITE_NAMES)("the suite %s measures every row and every peer", async (name, { skip }) => {
  const obstacle = name === "replication" ? obstacleToBtrfs() : undefined;
  skip(obstacle !== undefined, obstacle);

  const rows = await SUITES[name](TINY);

  expect(rows.length).toBeGreaterThan(2);
  for (const row of rows) expectShape(row);
  expect(rows.filter(({ unit, ours }) => (unit === "requests" || unit === "processes") && ours > 0)).toEqual(
    [],
  );
  const peers = new Set(rows.flatMap((row) => Object.keys(row.peers)));
  expect([...peers]).toEqual(PEERS[name]);
  skip(name in MISSING_PEERS, `measured without ${MISSING_PEERS[name]}, which is not installed`);
});

/** Figures are greater than 0, but what memory a few connections take may drown in what was collected meanwhile. */
const LEAST: Readonly<Record<string, number>> = {
  KiB: Number.NEGATIVE_INFINITY,
  "bytes/s": -1,
  "commits/min": -1,
  requests: -1,
  processes: -1,
};

function expectShape(row: Row): void {
  expect(row.row).not.toBe("");
  expect(row.unit).toMatch(
    /^(µs|ms|\w+\/s|bytes|KiB|MiB|ns\/KiB|% of a core|requests|processes|times|functions|commits\/(job|min))$/,
  );
  expect(row.runs).toBe(1);
  expect(row.spread).toBe(1);
  const least = LEAST[row.unit] ?? 0;
  for (const figure of [row.ours, ...Object.values(row.peers)]) expect(figure).toBeGreaterThan(least);
  expect(row.ratio !== undefined).toBe(Object.keys(row.peers).length > 0);
  expect(Object.keys(row.ratios)).toEqual(Object.keys(row.peers));
}
