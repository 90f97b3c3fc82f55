import { describe, expect, test } from "vitest";
import { Stretcher } from "../../src/driver/stretcher.ts";
import { Lateness } from "../../src/lateness.ts";

const CACHED = { plainMs: 600, stretchMs: 0 };
const NAMED = { plainMs: 5000, stretchMs: 0, outlastsServer: true };

function after(renewalsMs: readonly number[], longestTurnMs = 0): Stretcher {
  const stretcher = new Stretcher(() => longestTurnMs);
  for (const tookMs of renewalsMs) stretcher.renewed(tookMs);
  return stretcher;
}

describe("a lease (Y16)", () => {
  test("grows to four renewals when three in a row take more than half of it", () => {
    expect(after([400, 500, 450]).nextStretchMs(CACHED)).toBe(1000);
    expect(after([400, 5, 450]).nextStretchMs(CACHED)).toBeUndefined();
  });

  test("does not grow for one long turn, unless it must outlast its server", () => {
    expect(after([], 1000).nextStretchMs(CACHED)).toBeUndefined();
    expect([400, 500, 1000, 9000].map((turnMs) => after([], turnMs).nextStretchMs(NAMED))).toEqual([
      undefined,
      5000,
      10_000,
      10_000,
    ]);
  });

  test("that must outlast its server grows when that server is slow, to three lengths at most", () => {
    expect(after([900, 5, 5]).nextStretchMs(NAMED)).toBeUndefined();
    expect(after([900, 5, 5, 5, 250]).nextStretchMs(NAMED)).toBe(5000);
    expect(after([9000, 9000, 9000]).nextStretchMs({ ...NAMED, stretchMs: 10_000 })).toBeUndefined();
  });

  test("shrinks when less than half of its stretch is needed", () => {
    const stretched = { ...NAMED, stretchMs: 10_000 };

    expect(after([5, 5, 5], 500).nextStretchMs(stretched)).toBeUndefined();
    expect(after([5, 5, 5]).nextStretchMs(stretched)).toBe(0);
  });
});

test("a long turn counts for 10 s, and then the longest one after it", () => {
  const lateness = new Lateness();
  lateness.add(0, 1000);
  lateness.add(3000, 3600);
  lateness.add(5000, 5020);

  expect([10_999, 11_000, 13_600, 15_020].map((now) => lateness.longestMs(now))).toEqual([1000, 600, 20, 0]);
});
