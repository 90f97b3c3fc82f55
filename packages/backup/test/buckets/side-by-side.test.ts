import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { sideBySide } from "../../src/buckets/side-by-side.ts";
import { MIB } from "./rig.ts";

const ITEMS = Array.from({ length: 200 }, (_, index) => index);

test.each([
  ["small files", 16, 80_000, 0],
  ["files of 10 MiB", 3, 10 * MIB, 0],
  ["huge files", 1, 1000 * MIB, 0],
  ["items that need no request", 64, 0, 0],
  ["small files on a slow link", 2, 80_000, 3000],
])("of %s, at most %i are in memory, and their order stays", async (_, expected, sizeBytes, eachMs) => {
  const results: number[] = [];
  let [most, nowMs] = [0, 0];
  const run = async (item: number): Promise<number> => {
    most = Math.max(most, item + 1 - results.length);
    for (let turn = 0; turn <= item % 3; turn += 1) await nextTurn();
    nowMs += eachMs;
    return item;
  };

  for await (const result of sideBySide(ITEMS, { sizeOf: () => sizeBytes, run, now: () => nowMs }))
    results.push(result);

  expect([most, results]).toEqual([expected, ITEMS]);
});

test("a failed transfer leaves no other running", async () => {
  const ended: number[] = [];
  const run = async (item: number): Promise<void> => {
    if (item > 0) await nextTurn();
    ended.push(item);
    throw new Error(`item ${item}`);
  };

  await expect(sideBySide(ITEMS, { sizeOf: () => 1, run }).next()).rejects.toThrow("item 0");

  expect(ended).toEqual([0, 1]);
});
