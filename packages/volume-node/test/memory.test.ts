import { setImmediate } from "node:timers/promises";
import { getHeapStatistics } from "node:v8";
import { runInNewContext } from "node:vm";
import { MIB } from "@holdfast/environment/internal";
import { parseCacheSize } from "@holdfast/text";
import { expect, test } from "vitest";
// Without patient times: only checks of arguments use this call.
import { openVolume } from "../src/index.ts";
import { limitGarbage } from "../src/memory/garbage.ts";
import { memorySharesOf } from "../src/memory/shares.ts";

test.each([
  [64, 1, 4],
  [512, 1, 32],
  [640, 4, 8],
  [8192, 1, 512],
  [262_144, 1, 1024],
])("with %i MiB of memory and %i processes the cache has %i MiB", (memory, processCount, cache) => {
  expect(memorySharesOf({ limitBytes: memory * MIB, processCount }, 256 * MIB).cacheBytes).toBe(cache * MIB);
});

test("four processes in 512 MiB merge without threads, and two have one each", () => {
  const hasThread = (processCount: number): boolean =>
    memorySharesOf({ limitBytes: 512 * MIB, processCount }, 256 * MIB).hasMergeThread;
  expect([hasThread(2), hasThread(4)]).toEqual([true, false]);
});

test("dead buffers are collected long before V8 would, and the program gets no global for that", async () => {
  const hadCollector = runInNewContext("typeof gc");
  limitGarbage(MIB);
  const dead = new WeakRef(new ArrayBuffer(8));
  // A weak reference holds its target until the turn is over.
  await setImmediate();
  const grown = new Uint8Array(getHeapStatistics().used_heap_size / 4 + 256 * MIB);
  limitGarbage(MIB);
  expect([dead.deref(), grown[0]]).toEqual([undefined, 0]);
  expect(runInNewContext("typeof gc")).toBe(hadCollector);
});

test("a cache size whose unit was forgotten is refused before the volume is touched", async () => {
  expect(parseCacheSize("256M")).toBe(256 * MIB);
  expect(() => parseCacheSize("256")).toThrow('--cache must be a size from 1M to 1T, not "256"');
  await expect(openVolume("no-such-volume", { cacheBytes: 256 })).rejects.toThrow(/cacheBytes.*1048576/);
});
