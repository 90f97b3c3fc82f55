/*
 * One schedule for each rule of the order of calls. An earlier call is held on its way to the dataset, and a later one gets the chance to
 * overtake it. A mutant's later call is awaited meanwhile, so it overtakes on any machine.
 */
import { EventEmitter, once } from "node:events";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Dataset } from "@holdfast/datasets";
import { importMutants } from "@holdfast/mutants";
import { expect, test, vi } from "vitest";
import * as level from "../src/index.ts";
import { closing, type DelayedCall, delayCalls, newVolume } from "./rig.ts";

interface Stage {
  /** A database in which "a" is "old". */
  readonly db: level.HoldfastLevel;
  /** Holds the next call of this name. Resolves when it has arrived. */
  readonly hold: (call: DelayedCall) => Promise<unknown>;
  /** Resolves when the next scan has ended. */
  readonly scanned: () => Promise<unknown>;
  /** Gives `later` its chance, then lets the held call go on. */
  readonly race: <T>(later: Promise<T>) => Promise<T>;
}

interface Schedule {
  readonly rule: string;
  readonly name: string;
  /** Resolves with the value of "a" that it has read. */
  readonly run: (stage: Stage) => Promise<unknown>;
  readonly right: string | undefined;
  readonly wrong: string | undefined;
}

const SCHEDULES: readonly Schedule[] = [
  {
    rule: "level-images",
    name: "an iterator shows no later write",
    right: "old",
    wrong: "new",
    run: async ({ db }) => {
      const values = db.values();
      await db.put("a", "new");
      return (await values.all())[0];
    },
  },
  {
    rule: "level-view-waits",
    name: "an iterator shows an earlier write that is under way",
    right: "new",
    wrong: "old",
    run: async ({ db, hold, race }) => {
      const [arrived, written] = [hold("batch"), db.put("a", "new")];
      await arrived;
      const [[value]] = await Promise.all([race(db.values().all()), written]);
      return value;
    },
  },
  {
    rule: "level-snapshot-first",
    name: "a snapshot shows no later write",
    right: "old",
    wrong: "new",
    run: async ({ db, hold, race }) => {
      const [arrived, snapshot] = [hold("snapshot"), db.snapshot()];
      await arrived;
      await race(db.put("a", "new"));
      return await db.get("a", { snapshot });
    },
  },
  {
    rule: "level-reads-first",
    name: "a read that misses the cache shows no later write",
    right: "old",
    wrong: "new",
    run: async ({ db, hold, race }) => {
      const [arrived, read] = [hold("getMany"), db.getMany(["a", "b"])];
      await arrived;
      await race(db.put("a", "new"));
      return (await read)[0];
    },
  },
  {
    rule: "level-clear-waits",
    name: "a clear deletes an earlier write that is under way",
    right: undefined,
    wrong: "new",
    run: async ({ db, hold, race, scanned }) => {
      // A clear that scans too early finds nothing.
      await db.del("a");
      const [arrived, written] = [hold("batch"), db.put("a", "new")];
      await arrived;
      await Promise.all([race(scanned()), db.clear(), written]);
      return await db.get("a");
    },
  },
  {
    rule: "level-clear-first",
    name: "a clear deletes no later write",
    right: "new",
    wrong: undefined,
    run: async ({ db, hold, race }) => {
      const [arrived, cleared] = [hold("end of pages"), db.clear()];
      await arrived;
      await Promise.all([race(db.put("a", "new")), cleared]);
      return await db.get("a");
    },
  },
];

async function play(
  { HoldfastLevel }: typeof level,
  { run }: Schedule,
  chance: (later: Promise<unknown>) => Promise<unknown>,
): Promise<unknown> {
  const db = closing(new HoldfastLevel(await (await newVolume()).volume.dataset()));
  await db.put("a", "old");
  const gate = new EventEmitter();
  const [arrived, released] = [once(gate, "arrive"), once(gate, "release")];
  let heldCall: string | undefined;
  using _delays = delayCalls(async (call) => {
    gate.emit(call);
    if (call !== heldCall) return;
    heldCall = undefined;
    gate.emit("arrive");
    await released;
  });
  using _misses = vi.spyOn(Dataset.prototype, "tryGetMany").mockReturnValue(undefined);
  return await run({
    db,
    hold: (call) => {
      heldCall = call;
      return arrived;
    },
    scanned: () => once(gate, "end of pages"),
    race: async (later) => {
      await chance(later);
      gate.emit("release");
      return await later;
    },
  });
}

async function someTurns(): Promise<void> {
  for (let turn = 0; turn < 50; turn += 1) await nextTurn();
}

test.each(SCHEDULES.map((schedule) => [schedule.name, schedule] as const))("%s", async (_name, schedule) => {
  expect(await play(level, schedule, someTurns)).toBe(schedule.right);
});

test("without any one rule of the order of calls, a later call overtakes", async () => {
  const rules = SCHEDULES.map(({ rule }) => rule);
  const without = await importMutants<typeof level>(new URL("../src/index.ts", import.meta.url), rules, {
    sharesPackages: true,
  });

  for (const schedule of SCHEDULES) {
    const { rule, wrong } = schedule;
    expect(await play(without(rule), schedule, (later) => later), `without ${rule}`).toBe(wrong);
  }
});
