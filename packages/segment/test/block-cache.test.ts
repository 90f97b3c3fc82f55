import { expect, test } from "vitest";
import { BlockCache } from "../src/index.ts";

test("reading many long values once does not fill the block cache, but a frequent one gets in", () => {
  const cache = new BlockCache();
  const admittedOf = (blockBytes: number): number =>
    Array.from({ length: 310 }).filter(() => cache.admits(blockBytes)).length;

  expect([admittedOf(4096), admittedOf(50_000)]).toEqual([310, 10]);
});
