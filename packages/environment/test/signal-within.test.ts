import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, onTestFinished, test, vi } from "vitest";
import { onAbort, signalWithin } from "../src/internal.ts";

function collectGarbage() {
  setFlagsFromString("--expose-gc");
  runInNewContext("gc")();
}

test("a wait with a time limit ends, though the garbage is collected meanwhile", async () => {
  const caller = new AbortController();
  const ended = Promise.withResolvers();
  // After this function returns, only the signal's own listener refers to it.
  (() => {
    const signal = signalWithin(100, caller.signal);
    onAbort(signal, () => ended.resolve(signal.reason));
  })();
  const collecting = setInterval(collectGarbage, 10);

  const reason = await ended.promise.finally(() => clearInterval(collecting));

  expect(reason).toMatchObject({ name: "TimeoutError" });
});

test("the caller's time limit still ends a wait after another wait for it is over", async () => {
  const signal = ((limit) => {
    const combined = signalWithin(600_000, limit);
    onAbort(limit, () => {})();
    return combined;
  })(AbortSignal.timeout(100));
  const collecting = setInterval(collectGarbage, 10);
  onTestFinished(() => clearInterval(collecting));

  await vi.waitUntil(() => signal.aborted, { timeout: 60_000 });

  expect(signal.reason).toMatchObject({ name: "TimeoutError" });
});

test("the caller's signal ends it with its own reason, also where there is no limit", () => {
  const caller = new AbortController();
  const signals = [signalWithin(60_000, caller.signal), signalWithin(Infinity, caller.signal)];
  const before = signals.map(({ aborted }) => aborted);

  caller.abort("enough");

  expect(before).toEqual([false, false]);
  expect(signals.map(({ reason }) => reason)).toEqual(["enough", "enough"]);
});

test("without a caller's signal the limit is all there is; without both nothing ends it", async () => {
  const limit = signalWithin(0.5);
  const ended = Promise.withResolvers();
  onAbort(limit, () => ended.resolve(limit.reason));

  expect(await ended.promise).toMatchObject({ name: "TimeoutError" });
  expect(signalWithin(Infinity).aborted).toBe(false);
});
