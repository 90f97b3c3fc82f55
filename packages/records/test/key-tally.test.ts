import { expect, test } from "vitest";
import { KeyTally } from "../src/key-tally.ts";

test("each key that comes again is known, however many came between", () => {
  const keys = Array.from({ length: 20_000 }, (_, index) => Buffer.from(`key-${index}`));
  const tally = new KeyTally();

  expect(keys.filter((key) => tally.add(key))).toEqual([]);
  expect(keys.filter((key) => tally.add(key))).toHaveLength(keys.length);
  expect(tally.isWhole).toBe(true);
});
