/*
 * Crashes at each device write of one operation.
 *
 * Three members take part: the server, a writer and a reader. A run is the same up to its crash, so run n crashes at write n, until an
 * operation has no further write. Each run then recovers and is judged like any other.
 */
import { invariant } from "@holdfast/environment";
import { BlockType } from "@holdfast/wire-format";
import { Field } from "../nemesis/field.ts";
import { SWEPT_OBJECT_CALLS, type SweptObjectCall } from "../objects/swept-operations.ts";
import { drawConfig, USUAL_MIB } from "../plan/run-config.ts";
import type { RunPlan } from "../plan/run-plan.ts";
import { MemberCluster } from "../scenario/cluster-member.ts";
import type { Host } from "../scenario/fleet.ts";
import { runPlan, type ScenarioResult, type ScriptStage } from "../scenario/run-scenario.ts";
import { sealedHeader } from "../scenario/write-kinds.ts";
import { SWEPT_COPIES, type SweptCopy } from "../snapshots/swept-copies.ts";
import { RandomStream } from "../world/random-stream.ts";
import type { SweptCast } from "./cast.ts";

/** The name of an operation. */
export type SweptOperation = SweptObjectCall | SweptCopy;

/** Each operation, with its preparation. */
export const SWEPT_OPERATIONS: Readonly<Record<SweptOperation, (cast: SweptCast) => Promise<void>>> = {
  ...SWEPT_OBJECT_CALLS,
  ...SWEPT_COPIES,
};

/** What crashes. */
export const CRASH_VICTIMS = ["writer", "server", "power"] as const;

/** "before": the write is under way, and may land after the recovery. "within": it is torn. "after": it has landed. */
export const CRASH_MOMENTS = ["before", "within", "after"] as const;

/** One series of runs. */
export interface Sweep {
  readonly seed: bigint;
  readonly operation: SweptOperation;
  readonly victim: (typeof CRASH_VICTIMS)[number];
  readonly moment: (typeof CRASH_MOMENTS)[number];
}

/** What a series came to. */
export interface SweepResult {
  readonly crashCount: number;
  /** The first run with a violation, or else the run without a crash. */
  readonly last: ScenarioResult;
}

const POLL_MS = 10;
const DOWN_MS = 100;

/** A dead process's write lands after its eviction. */
const LATE_MS = 4000;

/** Crashes at each write in turn, and stops at the first violation. */
export async function sweepCrashes(sweep: Sweep): Promise<SweepResult> {
  const plan = quietPlan(sweep);
  for (let index = 0; ; index++) {
    const cluster = new MemberCluster();
    const last = await runPlan(plan, { cluster, script: (stage) => play(stage, sweep, index) });
    if (!last.counters.some(([name]) => name === "swept crash")) return { crashCount: index, last };
    if (last.violations.length > 0) return { crashCount: index + 1, last };
  }
}

async function play(stage: ScriptStage, sweep: Sweep, index: number): Promise<void> {
  const { world, fleet, objects, snapshots, cluster } = stage;
  const field = new Field(stage);
  while (fleet.up().length < fleet.hosts.length) await world.sleep(POLL_MS);
  const server = await field.server(field.host(0));
  const [writer, reader] = fleet.hosts.filter((host) => host !== server);
  invariant(writer !== undefined && reader !== undefined, "a sweep has three members");
  const begin = (): void =>
    setTrap(field, { ...sweep, host: sweep.victim === "server" ? server : writer }, index);
  const delayWriter = (delayMs: number): void => stage.network.slow(server.name, writer.name, delayMs);
  await SWEPT_OPERATIONS[sweep.operation]({ objects, snapshots, writer, reader, world, delayWriter, begin });
  // Freeing goes on after the answer, and its writes count too.
  while (stage.counters.count("swept crash") === 0 && (cluster.leftovers?.().length ?? 0) > 0)
    await world.sleep(POLL_MS);
}

function setTrap(
  field: Field,
  { victim, moment, host }: Sweep & { readonly host: Host },
  index: number,
): void {
  const crash = (): void => {
    field.counters.add("swept crash");
    field.world.note("", `the ${victim} crashes ${moment} write ${index + 1}`);
    if (victim === "power") field.losePower(DOWN_MS);
    else field.fleet.kill(host, { restartMs: DOWN_MS });
  };
  let seenCount = 0;
  field.disk.setTrap({
    moment: moment === "before" ? "submitted" : "landing",
    spring: ({ bytes, offset, process }) => {
      if (sealedHeader(bytes, offset)?.type === BlockType.hint || seenCount++ < index) return undefined;
      field.world.after(0, crash);
      if (moment === "after" || (victim !== "power" && process !== host.process)) return { type: "unharmed" };
      return moment === "within" ? { type: "torn" } : { type: "late", delayMs: LATE_MS };
    },
  });
}

/** Three voters with a fence agent, a device with a volatile cache, and no other load. */
function quietPlan({ seed, operation }: Sweep): RunPlan {
  const drawn = drawConfig(new RandomStream(seed, "sweep"), { membersMin: 3, membersMax: 3, chaosMs: 0 });
  const { volume, device, load } = drawn;
  const isCopy = operation in SWEPT_COPIES;
  const config = {
    ...drawn,
    voterCount: 3,
    contenderCount: 0,
    hasMixedTimes: false,
    lockerCount: 0,
    snapshots: { cutClientCount: operation === "cut" ? 1 : 0, copyClientCount: isCopy ? 1 : 0 },
    damage: "none",
    volume: {
      ...volume,
      sizeMiB: USUAL_MIB,
      termsMax: 64,
      votes: 1,
      isAged: false,
      isFenced: true,
      isRenewed: false,
    },
    device: { ...device, isCacheVolatile: true },
    load: {
      ...load,
      clientCount: 0,
      visitorCount: 0,
      keyCount: 1,
      groupCount: 0,
      scanShare: isCopy ? 0 : load.scanShare,
    },
  } as const;
  return { seed, config, faults: [] };
}
