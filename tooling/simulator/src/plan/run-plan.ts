/*
 * A run as data: a seed for everything small, the shape of the world, and each fault with its time.
 *
 * `planRun` draws one from a seed; `runPlan` (scenario/run-scenario.ts) runs one, and nothing but the plan and the code
 * decides what happens. So a plan can be kept in a file, cut down, and run again.
 */
import { RandomStream } from "../world/random-stream.ts";
import { aroundCache } from "./cache-plan.ts";
import { drawFaults, type Fault } from "./draw-faults.ts";
import { type FaultKind, isLong, isSlowness } from "./fault-kinds.ts";
import { aroundLongFaults } from "./long-faults-plan.ts";
import { drawObjects, type ObjectLoadKind } from "./objects-config.ts";
import { type ConfigWishes, drawConfig, USUAL_MIB, type RunConfig } from "./run-config.ts";
import { aroundRest } from "./rest-plan.ts";
import { aroundSlowness } from "./slowness-plan.ts";
import { aroundSnapshots } from "./snapshots-plan.ts";
import { drawSnapshots, type SnapshotLoadKind } from "./snapshots-config.ts";
import { drawTransactions, movesWallClock, type TransactionLoadKind } from "./transactions-config.ts";

/** Everything that decides a run. */
export interface RunPlan {
  /** Seed of latencies, ties and clients, 0 … 2^64−1. */
  readonly seed: bigint;
  readonly config: RunConfig;
  /** In the order of their times. */
  readonly faults: readonly Fault[];
}

/** What the one who asks for a run may decide. */
export interface PlanWishes extends ConfigWishes {
  /** Kinds of fault to use, all of them; without it the seed draws. */
  readonly faults?: readonly FaultKind[] | undefined;
  /** The load on objects. If one is named, the other loads are kept small; without it the seed draws. */
  readonly objects?: ObjectLoadKind | undefined;
  /** The load of snapshots. With "copies" or "mainly" the other loads are kept small; without a wish the seed draws. */
  readonly snapshots?: SnapshotLoadKind | undefined;
  /** The load of transactions. If one is named, the run has little else; without a wish the seed draws. */
  readonly transactions?: TransactionLoadKind | undefined;
  /** True: the run has watchers, and little else. */
  readonly isForWatchers?: boolean | undefined;
  /** True: the run has a queue of jobs, and little else. */
  readonly isForQueue?: boolean | undefined;
  /** True: all members also allocate ids. */
  readonly hasIds?: boolean | undefined;
  /** True: plain writes take the lane. */
  readonly hasLane?: boolean | undefined;
  /** True: the server serves whole datasets. */
  readonly isFolder?: boolean | undefined;
  /** True: members rest. Such a run has its own loads. */
  readonly isForRest?: boolean | undefined;
}

/** Of so many seeds one has long faults. Such a run costs as much as a few others. */
const LONG_ONE_IN = 20;

/** Of so many seeds one has a process that stands still for longer than every time-out; more would cost more than they show. */
const OUTLASTING_ONE_IN = 60;

/** Longer than what a member waits for when it closes, and a server until it forgets a session. */
const LONG_PAUSE_MIN_MS = 31_000;
const LONG_PAUSE_MAX_MS = 35_000;

/** Longest time between two calls of a client meanwhile. */
const OUTLASTING_THINK_MS = 400;

/** So long it may go on before everything is healed. */
const BEHIND_LONG_PAUSE_MS = 1500;

const QUEUE_SHARE = 0.25;

/** Of the runs with the lane, so many are given to the load of transactions, which has the increments and lifetimes. */
const COUNTING_SHARE = 0.3;

/** The share of the runs without contending clients that have the load of transactions. */
const TRANSACTIONS_SHARE = 0.4;

/** Few, so that such a run costs little more than others. */
const CLIENTS_BESIDE_TRANSACTIONS = 2;

/** The run of a seed. */
export function planRun(seed: bigint, wishes: PlanWishes): RunPlan {
  const [plan, { isFolder, hasIds }] = [drawRun(seed, wishes), wishes];
  return { ...plan, config: { ...plan.config, ...(isFolder && { isFolder }), ...(hasIds && { hasIds }) } };
}

function drawRun(seed: bigint, wishes: PlanWishes): RunPlan {
  const random = new RandomStream(seed, "plan");
  if (wishes.isForRest === true)
    return { seed, ...aroundRest(drawConfig(random.fork("config"), wishes), random.fork("rest"), wishes) };
  const plan = (wishes.hasLane === true ? drawLanePlan : drawPlan)(seed, random, wishes);
  const { cache, faults } = wishes;
  return cache === undefined ? plan : { seed, ...aroundCache(plan, random.fork("cache"), { cache, faults }) };
}

function drawLanePlan(seed: bigint, random: RandomStream, wishes: PlanWishes): RunPlan {
  const isOpen = (wishes.objects ?? wishes.snapshots ?? wishes.transactions) === undefined;
  const isCounting = isOpen && random.fork("lane").chance(COUNTING_SHARE);
  const plan = drawPlan(seed, random, isCounting ? { ...wishes, transactions: "served" } : wishes);
  return { ...plan, config: { ...plan.config, hasLane: true } };
}

function drawPlan(seed: bigint, random: RandomStream, wishes: PlanWishes): RunPlan {
  const drawn = drawConfig(random.fork("config"), wishes);
  const { faults = [], chaosMs } = wishes;
  if (faults.some(isSlowness))
    return { seed, ...aroundSlowness(drawn, random.fork("slow"), { faults, chaosMs }) };
  const plan = { seed, ...aroundLoads(drawn, random, wishes) };
  const isOneHost = plan.faults.some(({ kind }) => kind === "starve") && random.fork("one-host").chance(0.5);
  return { ...plan, config: { ...plan.config, isOneHost } };
}

function aroundLoads(drawn: RunConfig, random: RandomStream, wishes: PlanWishes): Omit<RunPlan, "seed"> {
  if (drawn.remoteCount > 0) return aroundRemoteClients(drawn, random, wishes);
  if (hasLongFaults(random.fork("is-long"), wishes))
    return aroundLongFaults(drawn, random.fork("long"), wishes);
  if (wishes.isForWatchers === true || wishes.isForQueue === true) return around(drawn, random, wishes);
  if (wishes.snapshots === "mainly") return aroundSnapshots(drawn, random, wishes);
  if ((wishes.transactions ?? "none") !== "none") return aroundTransactions(drawn, random, wishes);
  const objects = drawObjects(random.fork("objects"), wishes.objects);
  const isForObjects = (wishes.objects ?? "none") !== "none";
  const hasFewItems = isForObjects || wishes.snapshots === "copies";
  const config = {
    ...(hasFewItems ? withFewItems(drawn, random.fork("items")) : drawn),
    objects,
    hasQueue: mayHaveQueue(drawn, wishes) && random.fork("queue").chance(QUEUE_SHARE),
    snapshots: drawSnapshots(
      random.fork("snapshots"),
      wishes.snapshots ?? (isForObjects ? "none" : undefined),
    ),
  };
  const { chaosMs, damage } = config;
  const faults = drawFaults(random.fork("faults"), { chaosMs, damage, kinds: wishes.faults });
  const isShaped = wishes.faults !== undefined || wishes.chaosMs !== undefined;
  const outlasting = random.fork("outlasting");
  if (isShaped || !outlasting.chance(1 / OUTLASTING_ONE_IN)) {
    const own = random.fork("transactions");
    const isPossible = wishes.transactions === undefined && !hasFewItems && config.contenderCount === 0;
    if (!isPossible || !own.chance(TRANSACTIONS_SHARE)) return { config, faults };
    const load = { ...config.load, clientCount: CLIENTS_BESIDE_TRANSACTIONS };
    return {
      config: { ...config, load, transactions: drawTransactions(own, faults, undefined) },
      faults,
    };
  }
  const long = drawLongPause(outlasting, chaosMs);
  const untilMs = long.atMs + long.lastsMs + BEHIND_LONG_PAUSE_MS;
  return {
    config: {
      ...config,
      chaosMs: untilMs,
      // A fence agent would kill it.
      volume: { ...config.volume, isFenced: false, sizeMiB: USUAL_MIB },
      // Not more calls than in other runs, or the judge's search would take longer than all else.
      load: { ...config.load, thinkMaxMs: OUTLASTING_THINK_MS },
    },
    faults: [...faults, long].sort((a, b) => a.atMs - b.atMs),
  };
}

/** A seed draws a queue only if nothing is said about its loads. */
function mayHaveQueue(
  { volume, damage }: RunConfig,
  { objects, snapshots, transactions }: PlanWishes,
): boolean {
  return (
    (objects ?? snapshots ?? transactions) === undefined && volume.sizeMiB === USUAL_MIB && damage === "none"
  );
}

/** A seed draws long faults only if no faults, no length and no load are asked for. */
function hasLongFaults(random: RandomStream, wishes: PlanWishes): boolean {
  const {
    faults,
    chaosMs,
    objects,
    snapshots,
    transactions,
    isForWatchers = false,
    isForQueue = false,
  } = wishes;
  if (faults !== undefined) return faults.some(isLong);
  const hasLoad =
    isForWatchers ||
    isForQueue ||
    [objects, snapshots, transactions].some((load = "none") => load !== "none");
  return !hasLoad && chaosMs === undefined && random.chance(1 / LONG_ONE_IN);
}

/** Watchers and queues need the usual volume, and no damage. */
function around(drawn: RunConfig, random: RandomStream, wishes: PlanWishes): Omit<RunPlan, "seed"> {
  const config: RunConfig = {
    ...withFewItems(drawn, random.fork("items")),
    volume: { ...drawn.volume, sizeMiB: USUAL_MIB },
    isWatched: wishes.isForWatchers === true,
    hasQueue: wishes.isForQueue === true,
    damage: "none",
  };
  const { chaosMs, damage } = config;
  return { config, faults: drawFaults(random.fork("faults"), { chaosMs, damage, kinds: wishes.faults }) };
}

/** Members keep one client and one task for named locks, which contend with the clients without the disk. */
function aroundRemoteClients(
  drawn: RunConfig,
  random: RandomStream,
  wishes: PlanWishes,
): Omit<RunPlan, "seed"> {
  const config: RunConfig = {
    ...withFewItems(drawn, random.fork("items")),
    volume: { ...drawn.volume, sizeMiB: USUAL_MIB },
    load: { ...drawn.load, clientCount: 1, visitorCount: 0 },
    lockerCount: 1,
    damage: "none",
  };
  const { chaosMs, damage } = config;
  return { config, faults: drawFaults(random.fork("faults"), { chaosMs, damage, kinds: wishes.faults }) };
}

/** Wall clocks stay equal, so that items can expire. */
function aroundTransactions(
  drawn: RunConfig,
  random: RandomStream,
  wishes: PlanWishes,
): Omit<RunPlan, "seed"> {
  const { chaosMs } = drawn;
  const faults = drawFaults(random.fork("faults"), { chaosMs, damage: "none", kinds: wishes.faults }).filter(
    (fault) => !movesWallClock(fault),
  );
  const few = withFewItems(drawn, random.fork("items"));
  const transactions = drawTransactions(random.fork("transactions"), faults, wishes.transactions);
  return { config: { ...few, load: { ...few.load, scanShare: 0 }, transactions, damage: "none" }, faults };
}

/** Half of such runs have no items at all, which shows whether members return their blocks. */
function withFewItems(config: RunConfig, random: RandomStream): RunConfig {
  return {
    ...config,
    contenderCount: 0,
    lockerCount: 0,
    isWatched: false,
    load: {
      ...config.load,
      ...(random.chance(0.5) ? { clientCount: 1 } : { clientCount: 0, visitorCount: 0 }),
    },
    sessions: { ...config.sessions, callerCount: 0 },
  };
}

/** The server, or anybody, stands still among the other faults and goes on when all others have long recovered. */
function drawLongPause(random: RandomStream, chaosMs: number): Fault {
  return {
    id: "long-pause",
    kind: random.chance(0.5) ? "pause-server" : "pause",
    atMs: random.between(300, chaosMs),
    lastsMs: random.between(LONG_PAUSE_MIN_MS, LONG_PAUSE_MAX_MS),
    choice: random.u32(),
  };
}
