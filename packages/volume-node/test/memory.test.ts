import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { MIB } from "@holdfast/environment/internal";
import { parseCacheSize } from "@holdfast/text";
import { expect, test } from "vitest";
// Without patient times: only checks of arguments use this call.
import { openVolume } from "../src/index.ts";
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

test.each([
  [640, 4, 8],
  [512, 1, 16],
  [8192, 1, 256],
])("with %i MiB of memory and %i processes recent writes have %i MiB", (memory, processCount, writes) => {
  const { memtableBytes } = memorySharesOf({ limitBytes: memory * MIB, processCount }, 256 * MIB);
  expect(memtableBytes).toBe(writes * MIB);
});

test("four processes in 512 MiB merge without threads, and two have one each", () => {
  const hasThread = (processCount: number): boolean =>
    memorySharesOf({ limitBytes: 512 * MIB, processCount }, 256 * MIB).hasMergeThread;
  expect([hasThread(2), hasThread(4)]).toEqual([true, false]);
});

// Electron and NW.js freeze the flags too, and a change of one then ends the process.
test("dead buffers are collected long before V8 would, also where its flags are frozen", async () => {
  const program = `
    import { constants, PerformanceObserver } from "node:perf_hooks";
    import { setTimeout } from "node:timers/promises";
    import { limitGarbage } from ${JSON.stringify(new URL("../dist/memory/garbage.js", import.meta.url))};
    let count = 0;
    new PerformanceObserver((list) => {
      count += list.getEntries().filter(({ detail }) => detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR).length;
    }).observe({ entryTypes: ["gc"] });
    const kept = [];
    while (kept.length < 12) {
      kept.push(new Uint8Array(4 * ${MIB}));
      limitGarbage(${MIB});
      await setTimeout(100);
    }
    console.log(count);`;
  const flags = ["--freeze-flags-after-init", "--input-type=module"];
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, "-e", program]);
  expect(Number(stdout)).toBeGreaterThanOrEqual(2);
});

test("a cache size whose unit was forgotten is refused before the volume is touched", async () => {
  expect(parseCacheSize("256M")).toBe(256 * MIB);
  expect(() => parseCacheSize("256")).toThrow('--cache must be a size from 1M to 1T, not "256"');
  await expect(openVolume("no-such-volume", { cacheBytes: 256 })).rejects.toThrow(/cacheBytes.*1048576/);
});
