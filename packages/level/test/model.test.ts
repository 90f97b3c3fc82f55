/*
 * Random calls that overlap, against a map with history. `SEED=7 STEPS=100000` runs others, and more.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Dataset } from "@holdfast/item-store";
import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import * as level from "../src/index.ts";
import { closing, newVolume } from "./rig.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const STEPS = Number(process.env["STEPS"] ?? 150);

const KEYS = ["", "\0", "\x01", "\x02"]
  .flatMap((first) => ["", "\0", "\0\0", "\x01", "\x03".repeat(1023)].map((rest) => first + rest))
  .concat(Array.from({ length: 40 }, (_, index) => `\x02${index}`));
const BOUNDS = [...KEYS, `\x01${"\x03".repeat(1500)}`, "\x04"];

type State = ReadonlyMap<string, string>;

/** A dataset whose calls are delayed at random, and whose cache often misses. */
async function slowDataset(below: (count: number) => number): Promise<Dataset> {
  const { volume } = await newVolume();
  const [plain, slow] = [await volume.dataset(), await volume.dataset()];
  const delayed =
    (call: (...args: never[]) => Promise<unknown>) =>
    async (...args: never[]) => {
      for (let turns = below(30); turns > 0; turns -= 1) await nextTurn();
      return await call.apply(plain, args);
    };
  for (const name of ["batch", "snapshot", "transaction"] as const)
    Object.assign(slow, { [name]: delayed(plain[name]) });
  return Object.assign(slow, {
    tryGet: (key: string) => (below(30) === 0 ? undefined : plain.tryGet(key)),
    tryGetMany: (keys: string[]) => (below(3) === 0 ? undefined : plain.tryGetMany(keys)),
  });
}

async function play({ HoldfastLevel }: typeof level, steps: number): Promise<void> {
  let seed = SEED;
  const below = (count: number): number => (seed = (seed * 48_271) % 0x7fff_ffff) % count;
  const oneOf = (keys: readonly string[]): string => keys[below(keys.length)] ?? "";
  const db = closing(new HoldfastLevel(await slowDataset(below)));
  await db.open();
  const states: State[] = [new Map()];
  let answered = 0;

  async function write(): Promise<void> {
    const [state, batch, version] = [new Map(states.at(-1)), db.batch(), states.length];
    for (const key of Array.from({ length: 1 + below(12) }, () => oneOf(KEYS))) {
      if (below(4) === 0) {
        batch.del(key);
        state.delete(key);
      } else {
        batch.put(key, `v${version}`);
        state.set(key, `v${version}`);
      }
    }
    states.push(state);
    await batch.write();
    answered = Math.max(answered, version);
  }

  async function getMany(): Promise<void> {
    const allowed = states.slice(answered).map((state) => KEYS.map((key) => state.get(key)));
    expect(allowed, "no moment has these values").toContainEqual(await db.getMany(KEYS));
  }

  async function iterate(): Promise<void> {
    const [low = "", high = ""] = [oneOf(BOUNDS), oneOf(BOUNDS)].sort();
    const [isOpen, reverse, target] = [below(2) === 0, below(2) === 0, oneOf(BOUNDS)];
    const has = (key: string): boolean => (isOpen ? key > low && key < high : key >= low && key <= high);
    const allowed = states.slice(answered).map((state) => {
      const all = [...state].filter(([key]) => has(key)).sort(([a], [b]) => (a < b === reverse ? 1 : -1));
      return [all, all.filter(([key]) => has(target) && (reverse ? key <= target : key >= target))];
    });
    const snapshot = below(6) === 0 ? db.snapshot() : undefined;
    const iterator = db.iterator({
      ...(isOpen ? { gt: low, lt: high } : { gte: low, lte: high }),
      reverse,
      snapshot,
    });
    const all = [];
    for (let some; (some = await iterator.nextv(1 + below(12))).length > 0; await write()) all.push(...some);
    iterator.seek(target);
    expect(allowed, "no moment has these entries").toContainEqual([all, await iterator.all()]);
    await snapshot?.close();
  }

  let left = steps;
  const lanes = Array.from({ length: 4 }, async () => {
    while (left-- > 0) await [write, getMany, iterate][below(3)]?.();
  });
  await Promise.allSettled(lanes.map((lane) => lane.finally(() => (left = 0))));
  await Promise.all(lanes);
}

test(`each read shows one moment, with all answered writes and no later call (seed ${SEED})`, async () => {
  await expect(play(level, STEPS)).resolves.toBeUndefined();
});

test("without any one rule of the order of calls, a read shows no moment", async () => {
  const rules = ["level-images", "level-view-waits", "level-snapshot-first", "level-reads-first"];
  const without = await importMutants<typeof level>(new URL("../src/index.ts", import.meta.url), rules, {
    sharesPackages: true,
  });

  for (const rule of rules)
    await expect(play(without(rule), 3000), `without ${rule}`).rejects.toThrow("no moment has");
});
