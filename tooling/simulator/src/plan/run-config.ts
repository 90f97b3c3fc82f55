/*
 * The shape of one run: how large everything is and which features are on, drawn once from the seed.
 *
 * Each dimension draws from a stream of its own label, so that a new dimension, or one that is set by hand, shifts no
 * other. Most stay at their usual value in most seeds (a "swarm"): a rare size shows what it breaks best where the rest is
 * ordinary.
 */
import type { RandomStream } from "../world/random-stream.ts";
import { NO_OBJECTS, type ObjectsConfig } from "./objects-config.ts";
import type { DamageScope } from "./damage-scope.ts";
import { NO_SNAPSHOTS, type SnapshotsConfig } from "./snapshots-config.ts";
import { NO_TRANSACTIONS, type TransactionsConfig } from "./transactions-config.ts";

/** The writes of a run with a page cache: all strict, or relaxed ones too. */
export const CACHE_MODES = ["strict", "relaxed"] as const;

/** One of {@link CACHE_MODES}. */
export type CacheMode = (typeof CACHE_MODES)[number];

/** The volume and its members' memory. */
export interface VolumeConfig {
  readonly sizeMiB: number;
  readonly termsMax: number;
  /** True: free space is in pieces, as after years of use. */
  readonly isAged: boolean;
  /** True: members can ask a fence agent, so what dead ones held comes back. */
  readonly isFenced: boolean;
  /** True: when all have left an operator renews the terms, and they come back. */
  readonly isRenewed: boolean;
  /** Voters that must agree before one campaigns. */
  readonly votes: number;
  readonly memtableBytes: number;
  readonly readCacheBytes: number;
  readonly blockCacheBytes: number;
}

/** What clients do; shares of operations add up to 1 or less, the rest are deletions. */
export interface LoadConfig {
  readonly clientCount: number;
  readonly thinkMaxMs: number;
  readonly keyCount: number;
  /** Lock ranges that the keys lie in. */
  readonly rangeCount: number;
  /** Groups of keys that are written and read together only. */
  readonly groupCount: number;
  /** Bytes that stand between the first byte of a key and its distinct end. From 20 on, the keys of a range share their head. */
  readonly keyStemBytes: number;
  /** Members that open the volume for one operation, again and again. */
  readonly visitorCount: number;
  readonly readShare: number;
  readonly scanShare: number;
  readonly writeShare: number;
  readonly batchShare: number;
  readonly groupShare: number;
}

/** How the device behaves when nothing disturbs it. */
export interface DeviceConfig {
  readonly latencyMinMs: number;
  readonly latencyMaxMs: number;
  /** False: whatever has completed survives a loss of power. */
  readonly isCacheVolatile: boolean;
  /** True: a torn write may end anywhere, not only between sectors. */
  readonly isTornAtBytes: boolean;
  /** False, as over NBD: the end of a process does not prove that its writes have landed. */
  readonly isLocal: boolean;
  /** True: most writes of journals and their checks are over when their calls return, as on the server's thread. */
  readonly isBlocking: boolean;
}

/** How the network behaves when nothing disturbs it. */
export interface NetworkConfig {
  readonly delayMinMs: number;
  readonly delayMaxMs: number;
  readonly chunkingProbability: number;
}

/** Sessions beside those of the members, with windows that are full all the time. */
export interface SessionsConfig {
  /** 0: there are none. */
  readonly callerCount: number;
  /** Questions of one caller without an answer, at most. */
  readonly requestsInFlightMax: number;
  /** Bytes of them, at most. */
  readonly requestBytesMax: number;
  /** Mean time between two things that disturb a session. */
  readonly gapMs: number;
}

/** The shape of one run. */
export interface RunConfig {
  readonly hostCount: number;
  /** The first so many hosts listen and vote. */
  readonly voterCount: number;
  /** True: all members run on one machine. They share its processor, and can ask its kernel about each other. */
  readonly isOneHost: boolean;
  /** If it is set, they use the volume through that kernel's page cache. No seed draws it. */
  readonly cache?: CacheMode;
  /** If it is true, plain writes take the lane, and most members have sockets. No seed draws it. */
  readonly hasLane?: boolean;
  /** If it is true, the server serves whole datasets. No seed draws it. */
  readonly isFolder?: boolean;
  /** If it is set, members rest, and the load has silences of this length. No seed draws it. */
  readonly silenceMs?: number;
  /** True: the load kills and pauses nobody, and members keep named locks with the default lease for the whole run. */
  readonly isCalm: boolean;
  /** Clients that increment one counter and write neighbouring keys; 0: there are none. */
  readonly contenderCount: number;
  readonly volume: VolumeConfig;
  readonly load: LoadConfig;
  readonly device: DeviceConfig;
  readonly network: NetworkConfig;
  readonly sessions: SessionsConfig;
  /** Clocks run so much faster or slower than the world, at most. */
  readonly driftPpmMax: number;
  /** True: members differ in their leases, time-outs and heartbeats. */
  readonly hasMixedTimes: boolean;
  /** Clients without the disk that may write. No seed draws any. */
  readonly remoteCount: number;
  /** Tasks in each member that take named locks. */
  readonly lockerCount: number;
  /** True: each member watches a dataset that all of them write. */
  readonly isWatched: boolean;
  /** True: each member adds, removes and works on the jobs of one queue. */
  readonly hasQueue: boolean;
  /** True: all members allocate ids. */
  readonly hasIds?: boolean | undefined;
  readonly objects: ObjectsConfig;
  readonly snapshots: SnapshotsConfig;
  readonly transactions: TransactionsConfig;
  readonly damage: DamageScope;
  /** Length of the chaos, milliseconds. */
  readonly chaosMs: number;
}

/** What the one who asks for a run may decide. */
export interface ConfigWishes {
  readonly membersMin: number;
  readonly membersMax: number;
  readonly chaosMs?: number | undefined;
  /** True: members differ in their times, whatever the seed draws, and no fence agent ends them. */
  readonly hasMixedTimes?: boolean | undefined;
  /** Above 0: the run has so many clients without the disk, and little else. */
  readonly remoteCount?: number | undefined;
  /** The run is on one host with a page cache, and has no damage. */
  readonly cache?: CacheMode | undefined;
}

/** A rare size or feature is on in so many seeds. */
const RARE = 0.25;

/** A renewal shows little after the first hundreds. */
const RENEWED = 0.05;

/** Callers are half as much work as a whole cluster. */
const CALLED = 0.12;

/** Contending clients double the work of a run. Ordinary clients get ranges served too. */
const CONTENDED = 0.4;

/** Space is no concern. */
export const USUAL_MIB = 4096;

/** Room for the journals of five members and of the five that died before them, and for little else. */
export const SMALL_MIB = 40;

const CHAOS_MIN_MS = 2500;
const CHAOS_MAX_MS = 5000;

/** Draws the shape of one run, without objects, snapshots and transactions. */
export function drawConfig(random: RandomStream, wishes: ConfigWishes): RunConfig {
  const { membersMin, membersMax } = wishes;
  const hostCount = random.fork("hosts").between(membersMin, membersMax);
  const voters = random.fork("voters");
  const voterCount = voters.chance(RARE) ? voters.between(1, hostCount) : hostCount;
  const contenders = random.fork("contenders");
  const drift = random.fork("drift");
  const network = random.fork("network");
  const hasMixedTimes = wishes.hasMixedTimes === true || random.fork("times").chance(RARE);
  const drawn = drawVolume(random.fork("volume"), voterCount);
  // A fence agent would kill an evicted member before it could read anything stale.
  const volume =
    wishes.hasMixedTimes === true ? { ...drawn, isFenced: false, sizeMiB: USUAL_MIB, termsMax: 256 } : drawn;
  const damage = wishes.cache === undefined ? drawDamage(random.fork("damage")) : "none";
  return {
    hostCount,
    voterCount,
    isOneHost: false,
    isCalm: false,
    contenderCount: contenders.chance(CONTENDED) ? contenders.between(3, 6) : 0,
    volume,
    load: drawLoad(random.fork("load")),
    device: drawDevice(random.fork("device")),
    network: {
      delayMinMs: 0.05,
      delayMaxMs: network.chance(RARE) ? network.range(2, 20) : 1,
      chunkingProbability: network.chance(RARE) ? 0.5 : 0.1,
    },
    sessions: drawSessions(random.fork("sessions")),
    driftPpmMax: drift.chance(RARE) ? 1000 : 200,
    hasMixedTimes,
    remoteCount: wishes.remoteCount ?? 0,
    lockerCount: random.fork("lockers").pick([0, 0, 1, 2]) ?? 0,
    isWatched: random.fork("watchers").chance(RARE) && volume.sizeMiB === USUAL_MIB && damage !== "anything",
    hasQueue: false,
    objects: NO_OBJECTS,
    snapshots: NO_SNAPSHOTS,
    transactions: NO_TRANSACTIONS,
    damage,
    chaosMs: wishes.chaosMs ?? Math.round(random.fork("chaos").range(CHAOS_MIN_MS, CHAOS_MAX_MS)),
  };
}

/** False if no client writes items. */
export function hasItems(config: RunConfig): boolean {
  const { load, contenderCount, transactions } = config;
  const writerCount = load.clientCount + load.visitorCount + contenderCount + transactions.clientCount;
  return (
    writerCount > 0 ||
    config.isWatched ||
    config.hasQueue ||
    config.cache === "relaxed" ||
    hasSnapshots(config)
  );
}

/** False if no client takes snapshots. */
export function hasSnapshots({ snapshots }: RunConfig): boolean {
  return snapshots.cutClientCount + snapshots.copyClientCount > 0;
}

/** With few slots a run goes through several laps of them. */
function drawTerms(random: RandomStream): number {
  if (!random.chance(RARE)) return 256;
  return random.chance(RARE) ? 64 : 8;
}

function drawVolume(random: RandomStream, voterCount: number): VolumeConfig {
  const memory = random.fork("memory");
  const isTiny = memory.chance(RARE);
  const votes = random.fork("votes");
  const isAged = random.fork("age").chance(0.5);
  const isFenced = !random.fork("fence").chance(RARE);
  // Journals and spares take most of a small one, so that blocks of dead members are waited for: somebody has to confirm their end.
  const isSmall = !isAged && isFenced && random.fork("size").chance(RARE);
  return {
    sizeMiB: isSmall ? SMALL_MIB : USUAL_MIB,
    // Few slots come back where nobody confirms the end of their winners.
    termsMax: isFenced ? drawTerms(random.fork("terms")) : 256,
    isAged,
    isFenced,
    isRenewed: random.fork("renewal").chance(RENEWED),
    votes: votes.chance(RARE) ? votes.between(1, Math.ceil(voterCount / 2)) : 1,
    memtableBytes: (memory.chance(RARE) ? 16 : 64) * 1024,
    readCacheBytes: isTiny ? 4096 : 8 * 1024 * 1024,
    blockCacheBytes: isTiny ? 65_536 : 8 * 1024 * 1024,
  };
}

function drawLoad(random: RandomStream): LoadConfig {
  const mix = random.fork("mix");
  const isReadMostly = mix.chance(RARE);
  const visitors = random.fork("visitors");
  return {
    clientCount: random.fork("clients").between(3, 8),
    thinkMaxMs: random.fork("think").between(10, 80),
    keyCount: random.fork("keys").between(8, 16),
    rangeCount: random.fork("ranges").between(3, 6),
    groupCount: random.fork("groups").between(1, 2),
    keyStemBytes: random.fork("stems").pick([0, 0, 18, 30, 30, 1000]) ?? 0,
    visitorCount: visitors.chance(RARE) ? visitors.between(1, 2) : 0,
    readShare: isReadMostly ? 0.6 : 0.35,
    scanShare: 0.05,
    writeShare: isReadMostly ? 0.12 : 0.3,
    batchShare: 0.08,
    groupShare: isReadMostly ? 0.1 : 0.16,
  };
}

function drawDevice(random: RandomStream): DeviceConfig {
  const latency = random.fork("latency");
  return {
    latencyMinMs: 0.03,
    latencyMaxMs: latency.chance(RARE) ? latency.range(2, 15) : 0.4,
    isCacheVolatile: !random.fork("cache").chance(RARE),
    isTornAtBytes: random.fork("tearing").chance(0.5),
    isLocal: true,
    isBlocking: random.fork("blocking").chance(RARE),
  };
}

function drawSessions(random: RandomStream): SessionsConfig {
  return {
    callerCount: random.chance(CALLED) ? random.between(1, 2) : 0,
    requestsInFlightMax: random.fork("count").between(2, 8),
    requestBytesMax: random.fork("bytes").between(1000, 5000),
    gapMs: random.fork("density").between(100, 600),
  };
}

function drawDamage(random: RandomStream): DamageScope {
  const dice = random.unit();
  if (dice < 0.12) return "anything";
  return dice < 0.4 ? "mirrored" : "none";
}
