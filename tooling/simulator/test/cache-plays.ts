/*
 * Short schedules for one member on a page cache. Each leads to the state that one rule is for, and then the power is lost.
 * The judges are those of every run.
 */
import { BLOCK_BYTES, invariant } from "@holdfast/environment";
import type { Durability } from "@holdfast/item-store/internal";
import { kindOf, MemberCluster, planRun, runPlan, type ScriptStage, type WriteKind } from "../src/index.ts";
import { Field } from "../src/nemesis/field.ts";
import type { RelaxedCalls } from "../src/relaxed/relaxed-calls.ts";

const KEYS = Array.from({ length: 8 }, (_, index) => `0-key-${index}`);
const KEY = "0-key-0";

/** An entry with such a value has three pages, so it seldom survives by chance. */
const LONG_BYTES = 9000;

class Stage extends Field {
  readonly calls: RelaxedCalls;

  constructor(stage: ScriptStage) {
    super(stage);
    this.calls = stage.relaxed.calls;
  }

  put(key: string, durability: Durability = "relaxed", valueBytes: number = LONG_BYTES): Promise<boolean> {
    return this.calls.write(this.host(0), { keys: [key], durability, valueBytes });
  }

  /** Each transaction reads what the ones before it have written. */
  async chain(valueBytes: number): Promise<void> {
    for (const key of KEYS)
      await this.calls.transact(this.host(0), KEYS, { keys: [key], durability: "relaxed", valueBytes });
  }

  /** Resolves with the first block of the next write of a kind, before that can be synced. */
  next(kind: WriteKind): Promise<number> {
    return new Promise((resolve) => {
      this.disk.setTrap({
        moment: "submitted",
        spring: ({ bytes, offset }) => {
          if (kindOf(bytes, offset, Number(this.disk.sizeBytes)) !== kind) return undefined;
          resolve(offset / BLOCK_BYTES);
          return { type: "unharmed" };
        },
      });
    });
  }

  spoil(kind: WriteKind): void {
    void this.next(kind).then((block) => this.disk.cache?.spoil(block, 2));
  }

  stallSyncs(): void {
    this.disk.cache?.stall(this.world.nowMs + 2000);
  }
}

/** The name of a schedule. */
export type Play =
  | "a failed claim"
  | "a mixed group"
  | "a write behind an evicted entry"
  | "a strict write behind a failed entry"
  | "a chain of transactions"
  | "rot in a flushed entry"
  | "a new epoch while syncs stall"
  | "an idle second"
  | "a second of stalled syncs"
  | "a snapshot behind a failed entry";

const PLAYS: Readonly<Record<Play, (stage: Stage) => Promise<unknown>>> = {
  "a failed claim": async (stage) => {
    stage.spoil("splitter-x");
    stage.fleet.kill(stage.host(0), { restartMs: 0 });
    while (!(await stage.put(KEY, "strict"))) await stage.world.sleep(20);
  },
  "a mixed group": (stage) =>
    Promise.all(KEYS.map((key) => stage.put(key, key === KEY ? "strict" : "relaxed", 1500))),
  "a strict write behind a failed entry": async (stage) => {
    stage.spoil("journal");
    await stage.put(KEY);
    await stage.put(KEY, "strict", 0);
  },
  "a write behind an evicted entry": async (stage) => {
    const [block] = await Promise.all([stage.next("journal"), stage.put(KEY, "relaxed", 0)]);
    stage.disk.cache?.spoil(block, 1);
    await stage.disk.cache?.sync(stage.world.startProcess("neighbour"));
    stage.disk.medium.evict(block);
    invariant(!(await stage.put(KEY)), "the member notices that its entry is gone");
  },
  "a chain of transactions": (stage) => stage.chain(0),
  "rot in a flushed entry": async (stage) => {
    const [block] = await Promise.all([stage.next("journal"), stage.chain(0)]);
    await stage.world.sleep(700);
    await stage.calls.flush(stage.host(0));
    stage.disk.medium.damageBlock(block, new Uint8Array(BLOCK_BYTES));
  },
  "a new epoch while syncs stall": (stage) => {
    stage.stallSyncs();
    return Promise.race([stage.chain(3500), stage.world.sleep(100)]);
  },
  "an idle second": async (stage) => {
    await stage.put(KEY);
    await stage.world.sleep(1050);
  },
  "a second of stalled syncs": async (stage) => {
    stage.stallSyncs();
    await stage.put(KEY);
    await stage.world.sleep(1050);
    await Promise.race([stage.put(KEY, "relaxed", 0), stage.world.sleep(50)]);
  },
  "a snapshot behind a failed entry": async (stage) => {
    stage.spoil("journal");
    await stage.put(KEY);
    await stage.calls.snapshot(stage.host(0));
    await stage.calls.read(stage.host(0), [KEY]);
  },
};

/** Runs a schedule, and returns what the judges have found, one line each. */
export async function play(name: Play, seed: bigint): Promise<string> {
  const loads = { objects: "none", snapshots: "none", transactions: "none" } as const;
  // A script runs in place of the faults. They only tell the judge whether a write becomes durable by its age.
  const faults = name === "an idle second" ? (["power-loss"] as const) : [];
  const drawn = planRun(1n, { membersMin: 1, membersMax: 1, cache: "relaxed", faults, ...loads });
  const { volume, load, device } = drawn.config;
  const config = {
    ...drawn.config,
    lockerCount: 0,
    isWatched: false,
    hasMixedTimes: false,
    load: { ...load, clientCount: 0, visitorCount: 0 },
    device: { ...device, latencyMaxMs: 0.4, isBlocking: false },
    volume: { ...volume, isAged: false, isRenewed: false, termsMax: 64, memtableBytes: 16 * 1024 },
  };
  const script = async (given: ScriptStage): Promise<void> => {
    const stage = new Stage(given);
    invariant(await stage.put(KEY, "strict", 0), "a write succeeds before the first fault");
    await PLAYS[name](stage);
    stage.losePower(0);
  };
  const { violations } = await runPlan(
    { ...drawn, seed, config },
    { cluster: new MemberCluster(), script, livenessMs: 10_000 },
  );
  return violations.map(({ type, message }) => `${type}: ${message}`).join("\n");
}
