import { expect, test } from "vitest";
import { firstIdOfClaim } from "../../src/restoring/continuation.ts";

const NOW_MS = Date.UTC(2030, 0);

test("two restores that expect the same claim do not give the same ids", () => {
  const idAt = (wallMs: number): bigint => firstIdOfClaim(7n, { claimNumber: 2, wallMs });

  expect(idAt(NOW_MS + 1000) - idAt(NOW_MS)).toBe(1_000_000n);
});

test("after 100,000 cold starts, ids still fit a number", () => {
  let nextId = 1n;
  for (let claim = 2; claim <= 100_000; claim += 1)
    nextId = firstIdOfClaim(nextId, { claimNumber: claim, wallMs: NOW_MS + claim * 1000 }) + 1_000_000n;

  expect(nextId).toBeLessThan(2n ** 53n);
});

test.each([1n, 2n ** 36n - 1n, 2n ** 48n + 7n])(
  "starts that die before they send do not repeat the ids after %s",
  (nextId) => {
    const firsts = Array.from({ length: 4096 }, (_, claimNumber) =>
      firstIdOfClaim(nextId, { claimNumber, wallMs: NOW_MS }),
    );

    expect(new Set(firsts).size).toBe(firsts.length);
    expect(firsts.filter((first) => first < nextId + 2n ** 35n)).toEqual([]);
  },
);
