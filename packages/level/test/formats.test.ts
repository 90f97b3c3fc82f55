/* The copies of a batch's values. */
import { expect, test } from "vitest";
import { batchCopier } from "../src/formats.ts";

test("a batch of long texts of one length does not compare each with all earlier ones", () => {
  const copyOf = batchCopier();
  const [first, second] = ["a".repeat(20_000), "b".repeat(20_000)];

  const copies = [first, first, second, first].map(copyOf);

  expect(copies.map(String)).toEqual([first, first, second, first]);
  expect(copies.map((copy) => copies.indexOf(copy))).toEqual([0, 0, 2, 3]);
});
