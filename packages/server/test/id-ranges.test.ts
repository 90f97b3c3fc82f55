import { expect, test } from "vitest";
import { firstIdOfCopy } from "../src/datasets/id-ranges.ts";

const NOW_MS = Date.UTC(2030, 0);
const NOW_ID = BigInt(NOW_MS) * 1000n;

test("a later restore of an older backup gives greater ids", () => {
  expect(firstIdOfCopy(2n ** 48n, NOW_MS)).toBe(NOW_ID);
  expect(firstIdOfCopy(1n, NOW_MS + 1)).toBe(NOW_ID + 1000n);
});

test.each([1n, NOW_ID, 2n ** 52n])("two restores of a backup at id %s do not give the same ids", (nextId) => {
  expect(firstIdOfCopy(nextId, NOW_MS + 1000) - firstIdOfCopy(nextId, NOW_MS)).toBe(1_000_000n);
});

test.each([0, NOW_MS - 86_400_000, NOW_MS])("with the clock at %d, the source keeps 2^35 ids", (wallMs) => {
  expect(firstIdOfCopy(NOW_ID, wallMs)).toBeGreaterThanOrEqual(NOW_ID + 2n ** 35n);
});

test("after 100,000 restores in a row, ids still fit a number", () => {
  let nextId = 1n;
  for (let count = 0; count < 100_000; count += 1)
    nextId = firstIdOfCopy(nextId, NOW_MS + count) + 1_000_000n;

  expect(nextId).toBeLessThan(2n ** 53n);
});

test("a dataset that has used up its ids gets none from a restore", () => {
  expect(firstIdOfCopy(2n ** 63n - 1n, NOW_MS)).toBe(2n ** 63n);
});
