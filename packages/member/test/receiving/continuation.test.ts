import { expect, test } from "vitest";
import { firstIdOfClaim } from "../../src/restoring/continuation.ts";

test("after 100,000 cold starts, ids still fit a number", () => {
  let nextId = 1n;
  for (let claim = 2; claim <= 100_000; claim += 1) nextId = firstIdOfClaim(nextId, claim) + 1_000_000n;

  expect(nextId).toBeLessThan(2n ** 53n);
});

test.each([1n, 2n ** 36n - 1n, 2n ** 48n + 7n])(
  "starts that die before they send do not repeat the ids after %s",
  (nextId) => {
    const firsts = Array.from({ length: 4096 }, (_, claim) => firstIdOfClaim(nextId, claim));

    expect(new Set(firsts).size).toBe(firsts.length);
    expect(firsts.filter((first) => first < nextId + 2n ** 35n)).toEqual([]);
  },
);
