import { ManualClock } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { RoundPace } from "../src/served/round-pace.ts";

/** A pace behind a round of four transactions that took turns. */
function afterTurns() {
  const clock = new ManualClock();
  const pace = new RoundPace(clock);
  pace.reservationUsed();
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

test.each([
  [true, ["loop turns", "round"]],
  [false, ["round"]],
])("the event loop turns before a round only on a device that blocks: %s", async (isBlocking, expected) => {
  const events: string[] = [];
  const turn = (): Promise<void> => Promise.resolve().then(() => void events.push("loop turns"));
  const pace = new RoundPace(
    { now: () => 0, wallMs: () => 0, at: () => () => {}, yield: turn },
    { isBlocking },
  );

  await pace.gathered(1);

  expect([...events, "round"]).toEqual(expected);
});
