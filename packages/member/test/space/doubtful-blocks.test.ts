import { BLOCK_BYTES } from "@holdfast/environment";
import { expect, test } from "vitest";
import { DOUBTFUL_RUNS_MAX, DoubtfulBlocks } from "../../src/space/doubtful-blocks.ts";

function doubts(...writes: readonly (readonly [block: number, count: number])[]): DoubtfulBlocks {
  const blocks = new DoubtfulBlocks();
  for (const [block, count] of writes) blocks.add(BigInt(block * BLOCK_BYTES), count * BLOCK_BYTES);
  return blocks;
}

test("an extent is taken apart into doubtful blocks and quiet ones", () => {
  const blocks = doubts([30, 2], [10, 5], [15, 1], [12, 2], [100, 1]);

  const { doubtful, quiet } = blocks.split({ start: 8n, lengthBlocks: 23 });

  expect(doubtful).toEqual([
    { start: 10n, lengthBlocks: 6 },
    { start: 30n, lengthBlocks: 1 },
  ]);
  expect(quiet).toEqual([
    { start: 8n, lengthBlocks: 2 },
    { start: 16n, lengthBlocks: 14 },
  ]);
});

test("a write of less than a block puts the whole block in doubt", () => {
  const blocks = new DoubtfulBlocks();
  blocks.add(BigInt(BLOCK_BYTES + 512), 512);

  expect(blocks.split({ start: 0n, lengthBlocks: 3 }).doubtful).toEqual([{ start: 1n, lengthBlocks: 1 }]);
});

test("the memory for doubts is limited: beyond it what lies between them is doubtful, too", () => {
  const writes = Array.from({ length: DOUBTFUL_RUNS_MAX + 1 }, (_, index) => [2 * index, 1] as const);

  const { doubtful, quiet } = doubts(...writes).split({ start: 0n, lengthBlocks: 10 });

  expect([doubtful, quiet]).toEqual([[{ start: 0n, lengthBlocks: 10 }], []]);
});
