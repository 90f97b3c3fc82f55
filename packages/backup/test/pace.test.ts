import { deferred, SILENT_LOGGER } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { Pace } from "../src/sending/pace.ts";

test("slow rounds in a row cause one warning, before the first of them ends", async () => {
  const timers = new Map<() => void, number>();
  const clock = {
    now: () => 0,
    at(timeMs: number, fire: () => void) {
      timers.set(fire, timeMs);
      return () => void timers.delete(fire);
    },
  };
  let warningsCount = 0;
  const pace = new Pace({
    everyMs: 1000,
    clock,
    log: { ...SILENT_LOGGER, warn: () => void (warningsCount += 1) },
  });
  const counts: number[] = [];

  for (const roundMs of [5999, 6000, 60_000, 10, 6000]) {
    const round = deferred<void>();
    const watched = pace.watch(round.promise);
    for (const [fire, timeMs] of timers) if (timeMs <= roundMs) fire();
    counts.push(warningsCount);
    round.resolve();
    await watched;
  }

  expect(counts).toEqual([0, 1, 1, 1, 2]);
});
