import { ManualClock } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { RoundPace } from "../src/served/round-pace.ts";

/** A pace behind a round of four transactions that took turns. */
function afterTurns() {
  const clock = new ManualClock();
  const pace = new RoundPace(clock);
  pace.turnUsed();
  pace.played(4);
  return { clock, pace, begin: () => pace.gathered(1).then(() => clock.now()) };
}

test("a round of a busy counter begins when all its writers are back", async () => {
  const { clock, pace, begin } = afterTurns();

  const begun = begin();
  pace.arrived(3);
  await clock.advance(1);
  pace.arrived(4);

  expect(await begun).toBe(1);
  expect(clock.timersCount).toBe(0);
});

test("a writer that does not come back costs the others 2 ms", async () => {
  const { clock, begin } = afterTurns();

  const begun = begin();
  await clock.advance(10);

  expect(await begun).toBe(2);
});

test("writes without conflicts do not wait for each other", async () => {
  const { clock, pace, begin } = afterTurns();
  pace.played(4);

  const begun = begin();
  await clock.advance(10);

  expect(await begun).toBe(0);
});
