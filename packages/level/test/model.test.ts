/*
 * Random calls that overlap, against a map with history. `SEED=7 STEPS=100000` runs others, and more.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { Dataset } from "@holdfast/datasets";
import { expect, test, vi } from "vitest";
// Without patient times: each database gets an open volume or dataset, which has them.
import { HoldfastLevel } from "../src/index.ts";
import { closing, delayCalls, newVolume } from "./rig.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const STEPS = Number(process.env["STEPS"] ?? 150);

const KEYS = ["", "\0", "\x01", "\x02"]
  .flatMap((first) => ["", "\0", "\0\0", "\x01", "\x03".repeat(1023)].map((rest) => first + rest))
  .concat(Array.from({ length: 40 }, (_, index) => `\x02${index}`));
const BOUNDS = [...KEYS, `\x01${"\x03".repeat(1500)}`, "\x04"];

type State = ReadonlyMap<string, string>;

async function play(): Promise<void> {
  let seed = SEED;
  const below = (count: number): number => (seed = (seed * 48_271) % 0x7fff_ffff) % count;
  const oneOf = (keys: readonly string[]): string => keys[below(keys.length)] ?? "";
  const db = closing(new HoldfastLevel(await (await newVolume()).volume.dataset()));
  using _delays = delayCalls(async () => {
    for (let turns = below(30); turns > 0; turns -= 1) await nextTurn();
  });
  const tryGetMany = Reflect.get(Dataset.prototype, "tryGetMany");
  using _misses = vi.spyOn(Dataset.prototype, "tryGetMany").mockImplementation(function (
    this: Dataset,
    keys,
  ) {
    return below(3) === 0 ? undefined : tryGetMany.call(this, keys);
  });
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

  let left = STEPS;
  const loops = Array.from({ length: 4 }, async () => {
    while (left-- > 0) await [write, getMany, iterate][below(3)]?.();
  });
  await Promise.allSettled(loops.map((loop) => loop.finally(() => (left = 0))));
  await Promise.all(loops);
}

test(`each read shows one moment, with all answered writes and no later call (seed ${SEED})`, async () => {
  await expect(play()).resolves.toBeUndefined();
});
