import { expect, test } from "vitest";
import { ProbeNaps } from "../src/probe-naps.ts";

/** The policy at 10 ms, after a nap that has used up its share. */
function spent(): ProbeNaps {
  const naps = new ProbeNaps();
  naps.napped(0, 10);
  return naps;
}

/** The naps of 1 ms that probes get within ten seconds. */
function napsCountOf(everyMs: number): number {
  const naps = new ProbeNaps();
  let count = 0;
  for (let nowMs = 0; nowMs < 10_000; nowMs += everyMs) {
    if (naps.limitMs(nowMs) === 0) continue;
    naps.napped(nowMs, nowMs + 1);
    count += 1;
  }
  return count;
}

test("the probes of a load do not hold up the event loop, and occasional ones all get their naps", () => {
  expect(napsCountOf(2)).toBeLessThan(200);
  expect(napsCountOf(100)).toBe(100);
});

test.each([
  { turnMs: 1, expected: [0, 0, 0, 2, 16] },
  { turnMs: 20, expected: [0, 2, 16] },
  { turnMs: 100, expected: [0, 2, 2] },
])("a call whose probes come back after $turnMs ms gets a nap in the end", ({ turnMs, expected }) => {
  const naps = spent();

  const limitsMs = expected.map((_, turn) => {
    const beganMs = 10 + turn * turnMs;
    const limitMs = naps.limitMs(beganMs);
    naps.returned({ beganMs, limitMs }, beganMs + turnMs);
    return limitMs;
  });
  naps.started();

  expect(limitsMs).toEqual(expected);
  expect(naps.limitMs(400)).toBe(0);
});

test("a pause of the process during a nap is forgotten after a second", () => {
  const naps = new ProbeNaps();

  naps.napped(0, 60_000);

  expect([naps.limitMs(60_000), naps.limitMs(61_000)]).toEqual([0, 2]);
});
