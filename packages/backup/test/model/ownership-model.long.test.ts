import { expect, test } from "vitest";
import { MUTANTS, type Rule } from "./rules.ts";
import { type Bounds, search } from "./search.ts";

/** `MODEL=4,3,1` sets the numbers of claims, steps and mishaps. */
function withinGiven(bounds: Bounds): Bounds {
  const [claimsCount, stepsCount = 0, mishapsCount = 0] = process.env["MODEL"]?.split(",").map(Number) ?? [];
  return claimsCount === undefined ? bounds : { ...bounds, claimsCount, stepsCount, mishapsCount };
}

test.each([...new Set(Object.values(MUTANTS).map(([bounds]) => bounds))].map(withinGiven))(
  "three databases keep each promise in each order of their requests: %j",
  (bounds) => {
    const { statesCount, ...findings } = search(bounds);

    expect(findings).toEqual({});
    expect(statesCount).toBeGreaterThan(1000);
  },
);

for (const [rule, [bounds, breach]] of Object.entries(MUTANTS))
  test(`without the rule "${rule}", ${breach}`, () => {
    // `Object.entries` loses the type of the keys.
    expect(search(bounds, rule as Rule).breach).toBe(breach);
  });
