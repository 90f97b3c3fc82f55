import { beforeAll, expect, inject, test } from "vitest";
import { hasEtcd } from "../src/failover/etcd.ts";
import { hasRedis } from "../src/peers/redis.ts";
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
  level: { items: 200, singlePuts: 3, processes: 1, volumeBytes: 32n * MIB },
  failover: { runs: 1, loadMs: 50, volumeBytes: 64n * MIB },
  queue: { durationMs: 5, waitingCounts: [10], processes: 2, concurrency: 2 },
  large: {
    count: 300,
    isShuffled: true,
    gets: 50,
    watchMs: 20,
    spareMiB: 64,
    manifestGiB: 0.25,
    versions: 3,
  },
  clients: { count: 3, durationMs: 50 },
  open: {
    rounds: 1,
    settleMs: 0,
    idleMs: 20,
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
  relaxed: TINY_SERVICE,
};

const PEERS: Readonly<Record<SuiteName, readonly string[]>> = {
  level: ["classic-level", "lmdb"],
  large: ["at rest", "at rest, two processors busy"],
  clients: [],
  open: ["lmdb"],
  reports: ["SQLite", "SQLite, covering"],
  release: [],
  features: ["the limit"],
  mixes: ["lmdb"],
  functions: [],
  shop: hasRedis() ? ["Redis, fsync always"] : [],
  light: hasRedis() ? ["Redis, fsync always"] : [],
  relaxed: hasRedis() ? ["Redis, fsync everysec"] : [],
  queue: [
    ...(hasRedis() ? ["BullMQ, fsync always"] : []),
    "SQLite with an outbox table",
    "a put in place of the job",
  ],
  failover: hasEtcd() ? ["etcd, leader killed"] : [],
};

/** A suite runs without a peer that is not installed, but then it does not count as passed. */
const MISSING_PEERS: Readonly<Partial<Record<SuiteName, string>>> = {
  ...(!hasRedis() && {
    shop: "Redis",
    light: "Redis",
    relaxed: "Redis",
    queue: "Redis",
  }),
  ...(!hasEtcd() && { failover: "etcd" }),
};

test.for(SUITE_NAMES)("the suite %s measures every row and every peer", async (name, { skip }) => {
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
    /^(µs|ms|\w+\/s|bytes|KiB|MiB|% of a core|requests|processes|times|functions|commits\/(job|min))$/,
  );
  expect(row.runs).toBe(1);
  expect(row.spread).toBe(1);
  const least = LEAST[row.unit] ?? 0;
  for (const figure of [row.ours, ...Object.values(row.peers)]) expect(figure).toBeGreaterThan(least);
  expect(row.ratio !== undefined).toBe(Object.keys(row.peers).length > 0);
  expect(Object.keys(row.ratios)).toEqual(Object.keys(row.peers));
}
