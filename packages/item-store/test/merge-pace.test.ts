import { expect, test } from "vitest";
import { MergePace } from "../src/flushing/merge-pace.ts";
import type { ManifestView } from "@holdfast/compaction";
import { WaitingClock } from "@holdfast/memory-ports";

/** A member that learns the size of level 0 only when it asks the server. */
function paceOf(sourcesAt: (nowMs: number) => number) {
  const clock = new WaitingClock();
  const known = { sourcesCount: 0, lookCount: 0 };
  const pace = new MergePace({
    clock,
    manifest: () => ({
      version: 1n,
      view: { levelZero: { sources: { length: known.sourcesCount } } } as ManifestView,
    }),
    refreshManifest: async () => {
      known.sourcesCount = sourcesAt(clock.now());
      known.lookCount += 1;
    },
  });
  return { clock, known, pace };
}

test("background work neither waits nor asks at each step while merges keep up", async () => {
  const { clock, known, pace } = paceOf(() => 15);

  for (let step = 0; step < 10; step += 1) await pace.awaitRoom(undefined);

  expect([clock.now(), known.lookCount]).toEqual([0, 1]);
});

test("background work waits for a merge before level 0 is full", async () => {
  const { clock, pace } = paceOf((nowMs) => (nowMs < 300 ? 16 : 4));

  await pace.awaitRoom(undefined);

  expect(clock.now()).toBe(300);
});

test("merges that cannot run delay background work once, and not at each step", async () => {
  const { clock, pace } = paceOf(() => 30);

  for (let step = 0; step < 10; step += 1) await pace.awaitRoom(undefined);

  expect(clock.now()).toBe(5000);
});

test("background work waits again once merges have caught up", async () => {
  let sourcesCount = 30;
  const { clock, pace } = paceOf(() => sourcesCount);
  await pace.awaitRoom(undefined);

  for (sourcesCount of [4, 30]) {
    await new Promise<void>((resolve) => void clock.at(clock.now() + 1000, resolve));
    await pace.awaitRoom(undefined);
  }

  expect(clock.now()).toBe(12_000);
});

test("a signal ends the wait for merges", async () => {
  const [{ pace }, stop] = [paceOf(() => 30), new AbortController()];

  const waiting = pace.awaitRoom(stop.signal);
  stop.abort();

  await expect(waiting).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
});
