import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { type MemoryShares, memorySharesOf } from "../src/shares.ts";

function sharesWith(usable: number, left: number): MemoryShares {
  return memorySharesOf({ usableBytes: usable * MIB, leftBytes: left * MIB }, 256 * MIB);
}

test.each([
  [64, 4],
  [512, 32],
  [8192, 512],
  [262_144, 1024],
])(
  "with %i MiB of plentiful memory the cache has %i MiB, and only writes that wait have another bound",
  (usable, cache) => {
    expect(sharesWith(usable, Infinity)).toMatchObject({
      isShort: false,
      cacheBytes: cache * MIB,
      memtableBytes: Infinity,
      waitingBytes: 1024 * MIB,
    });
  },
);

test.each([
  [224, 7, 1024],
  [160, 5, 1024],
  [126, 4, 63],
  [0, 4, 16],
])(
  "with %i MiB left, the cache, recent writes and dead buffers have %i MiB each, and %i MiB may wait",
  (left, part, waiting) => {
    expect(sharesWith(8192, left)).toMatchObject({
      isShort: true,
      cacheBytes: part * MIB,
      memtableBytes: part * MIB,
      garbageBytes: part * MIB,
      waitingBytes: waiting * MIB,
    });
  },
);

// Electron and NW.js freeze the flags too, and a change of one then ends the process.
test("while memory is short, dead buffers are collected long before V8 would, also where its flags are frozen", async () => {
  const program = `
    import { constants, PerformanceObserver } from "node:perf_hooks";
    import { setTimeout } from "node:timers/promises";
    import { limitGarbage } from ${JSON.stringify(new URL("../dist/garbage.js", import.meta.url))};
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
