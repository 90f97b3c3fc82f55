import { expect, test } from "vitest";
import { type Timers, timersOn } from "../src/runtime/scheduler-timers.ts";

interface Wait {
  readonly ms: number;
  readonly ref: boolean;
  readonly end: () => void;
}

/** Timers on a scheduler whose waits end when the test says so. */
function stage(): { timers: Timers; pass: (ms: number) => Promise<void>; keepsAlive: () => boolean } {
  const waits: Set<Wait> = new Set();
  const timers = timersOn({
    yield: () => Promise.resolve(),
    wait(ms, { signal, ref }) {
      const done = Promise.withResolvers<void>();
      const wait = { ms, ref, end: () => void (waits.delete(wait) && done.resolve()) };
      waits.add(wait);
      signal.addEventListener("abort", () => void (waits.delete(wait) && done.reject(new Error("aborted"))));
      return done.promise;
    },
  });
  const pass = async (ms: number): Promise<void> => {
    for (const wait of waits) if (wait.ms <= ms) wait.end();
    await Promise.resolve();
  };
  return { timers, pass, keepsAlive: () => [...waits].some(({ ref }) => ref) };
}

test("a timeout runs once, an interval until it is cleared", async () => {
  const { timers, pass, keepsAlive } = stage();
  const runs: string[] = [];
  timers.setTimeout(() => runs.push("timeout"), 10);
  const interval = timers.setInterval(() => runs.push("interval"), 10);

  await pass(10);
  await pass(10);
  timers.clearInterval(interval);
  await pass(10);

  expect(runs).toEqual(["timeout", "interval", "interval"]);
  expect(keepsAlive()).toBe(false);
});

test("a timer that is cleared when it is due already does not run", async () => {
  const { timers, pass } = stage();
  let runsCount = 0;
  const timer = timers.setTimeout(() => (runsCount += 1), 10);

  const passing = pass(10);
  timers.clearTimeout(timer);
  await passing;

  expect(runsCount).toBe(0);
});

test("a timer keeps the process alive unless it is told otherwise", () => {
  const { timers, keepsAlive } = stage();
  const timer = timers.setTimeout(() => {}, 10);

  const states = [keepsAlive()];
  timer.unref();
  states.push(keepsAlive());
  timer.ref();
  states.push(keepsAlive());

  expect(states).toEqual([true, false, true]);
});
