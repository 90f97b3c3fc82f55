import { ManualClock } from "@holdfast/memory-ports";
import { PIECE_UNIT_BYTES as UNIT } from "@holdfast/on-demand/internal";
import { expect, test } from "vitest";
import { FetchWrites } from "../src/fetch-writes.ts";

/** Each write is noted as its offset and its length, in units. */
function batchesOf(isNeeded = true) {
  const writes: number[][] = [];
  const batches = new FetchWrites({
    clock: new ManualClock(),
    start: 10 * UNIT,
    firstBytes: UNIT,
    mostBytes: 8 * UNIT,
    write: async (offset, chunks) => {
      writes.push([offset / UNIT, chunks.reduce((sum, { length }) => sum + length, 0) / UNIT]);
      return isNeeded;
    },
  });
  return { batches, writes };
}

test("the writes of a long read grow up to their limit, and leave no gap", async () => {
  const { batches, writes } = batchesOf();

  await batches.add(new Uint8Array(21.5 * UNIT));
  await batches.complete();

  expect(writes).toEqual([
    [10, 1],
    [11, 4],
    [15, 8],
    [23, 8],
    [31, 0.5],
  ]);
});

test("a read that broke off stores only its whole units", async () => {
  const { batches, writes } = batchesOf();

  await batches.add(new Uint8Array(3.5 * UNIT));
  await batches.salvage();

  expect(writes).toEqual([
    [10, 1],
    [11, 2],
  ]);
});

test("nothing more is written once the rest is not needed", async () => {
  const { batches, writes } = batchesOf(false);

  await batches.add(new Uint8Array(20 * UNIT));
  await batches.complete();

  expect(writes).toEqual([[10, 1]]);
});
