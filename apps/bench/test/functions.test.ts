import { expect, test } from "vitest";
import { countRegular } from "../src/functions/coverage.ts";
import { checkGrowth } from "../src/functions/growth.ts";

test("a function counts if at least every second added call runs it", () => {
  const short = new Map(Object.entries({ opening: 900, each: 20, timer: 10 }));
  const long = new Map(Object.entries({ opening: 900, each: 120, timer: 59, everySecond: 50 }));

  expect(countRegular({ short, long }, 100)).toBe(2);
});

test.each([
  { counts: [600], isAllowed: true },
  { counts: [700, 601, 510], isAllowed: true },
  { counts: [601, 601, 601], isAllowed: false },
])("the least of up to three counts may exceed the record by a fifth: $counts", async (expected) => {
  const left = [...expected.counts];

  const growth = await checkGrowth(500, () => Promise.resolve(left.shift() ?? Number.NaN));

  expect(growth).toEqual({ ...expected, limit: 600 });
});
