import { ManualClock } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { repeat, ReplicationJobAlarm } from "../src/jobs/schedule.ts";

/** Runs a task that takes some time, every minute, and notes when it starts. */
function started(outcomes: readonly boolean[] = [], takesMs: number = 0) {
  const [clock, alarm, ending, starts] = [
    new ManualClock(),
    new ReplicationJobAlarm(),
    new AbortController(),
    [] as number[],
  ];
  const retries: boolean[] = [];
  const task = async (isRetry: boolean): Promise<boolean> => {
    starts.push(clock.now() / 1000);
    retries.push(isRetry);
    if (takesMs > 0)
      await new Promise<void>((resolve) => {
        clock.at(clock.now() + takesMs, resolve);
      });
    return outcomes[starts.length - 1] ?? true;
  };
  const repeating = repeat({ everyMs: 60_000, clock, signal: ending.signal }, alarm, task);
  return { clock, alarm, ending, starts, retries, repeating };
}

test("a run starts so long after the start of the one before", async () => {
  const { clock, starts } = started([], 10_000);

  await clock.advance(150_000);

  expect(starts).toEqual([0, 60, 120]);
});

test("after failures it is tried again with growing pauses, and runs in its time as well", async () => {
  const { clock, starts, retries } = started([false, false, false, false, false, true]);

  await clock.advance(200_000);

  expect(starts).toEqual([0, 5, 15, 35, 60, 120, 180]);
  expect(retries).toEqual([false, true, true, true, false, false, false]);
});

test("a wake-up starts a run at once, and one that comes during a run is remembered", async () => {
  const { clock, alarm, starts } = started([], 10_000);
  await clock.advance(20_000);

  alarm.wake();
  await clock.advance(5000);
  alarm.wake();
  alarm.wake();
  await clock.advance(20_000);

  expect(starts).toEqual([0, 20, 30]);
});

test("it ends while it waits, and leaves no timer", async () => {
  const { clock, ending, repeating } = started();
  await clock.advance(1000);

  ending.abort();
  await repeating;

  expect(clock.timersCount).toBe(0);
});
