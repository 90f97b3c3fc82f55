import * as fc from "fast-check";
import { expect, test } from "vitest";
import { DAY_MS, HOUR_MS, mostNightsLost, PrunedHistory } from "./clock-stories.ts";

test.each([3, 10, 29, 45, 365, 399, 730])(
  "a pause, or a clock ahead, of %i days costs no history",
  (days) => {
    expect(mostNightsLost([days])).toBeLessThanOrEqual(2);
  },
);

test("a clock that is set, and later set right, costs no history", async () => {
  await fc.assert(
    fc.property(fc.integer({ min: -800, max: 800 }), (days) => {
      expect(mostNightsLost([days, -days])).toBeLessThanOrEqual(3);
    }),
    { examples: [[365], [-365], [-400], [-401], [20], [-20]], numRuns: 50 },
  );
});

test("nights that were made while the clock was a year behind stay when it is set right", () => {
  const history = new PrunedHistory("30x1d");
  history.run(40, DAY_MS);
  history.run(1, -364 * DAY_MS);
  history.run(9, DAY_MS);
  const recent = history.versions.slice(-10);

  history.run(1, 366 * DAY_MS);

  expect(history.versions).toEqual(expect.arrayContaining(recent));
});

test("a pause leaves the hours of a grid that also keeps months", () => {
  const history = new PrunedHistory("24x1h | 7x1d | 6x30d");
  history.run(240, DAY_MS);
  history.run(48, HOUR_MS);

  expect(history.run(1, 20 * DAY_MS)).toBeLessThanOrEqual(2);
});

test("what was made before a pause expires night by night", () => {
  const history = new PrunedHistory("30x1d");
  history.run(40, DAY_MS);
  history.run(1, 365 * DAY_MS);

  history.run(29, DAY_MS);

  expect(history.versions.map(({ createdMs }) => (history.clockMs - createdMs) / DAY_MS)).toEqual(
    Array.from({ length: 30 }, (_, index) => 29 - index),
  );
});

test.each([
  ["nightly", 1],
  ["weekly", 7],
])("the gaps that pruning leaves in a %s history are no pauses", (_, days) => {
  const history = new PrunedHistory("24x1h | 14x1d | 6x30d");

  history.run(Math.ceil(400 / days), days * DAY_MS);

  const [oldest = 0, ...others] = history.versions.map(
    ({ createdMs }) => (history.clockMs - createdMs) / DAY_MS,
  );
  expect(oldest).toBeLessThan(195);
  expect(others.filter((age) => age >= 15).length).toBeGreaterThanOrEqual(4);
});
