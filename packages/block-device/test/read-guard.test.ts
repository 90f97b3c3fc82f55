import { expect, test } from "vitest";
import { ReadGuard } from "../src/read-guard.ts";

/** Makes reads that end at `nowMs`, with turns between them, and counts those before the first refusal. At most 2,000. */
async function countReads(guard: ReadGuard, tookMs: (count: number) => number, nowMs = 0): Promise<number> {
  let count = 0;
  for (; count < 2000 && guard.allows(nowMs); count += 1) {
    guard.note(nowMs - tookMs(count), nowMs);
    await guard.renewal;
  }
  return count;
}

test.each([
  { tookMs: 0.002, most: 256 },
  { tookMs: 1, most: 4 },
  { tookMs: 100, most: 1 },
])("after $most reads of $tookMs ms the event loop must turn", async ({ tookMs, most }) => {
  const guard = new ReadGuard();

  let count = 0;
  for (; count < 2000 && guard.allows(0); count += 1) guard.note(0, tookMs);
  await guard.renewal;

  expect([count, guard.allows(tookMs)]).toEqual([most, true]);
});

test("after five long reads none blocks for two seconds, and then one renews the pause", async () => {
  const guard = new ReadGuard();

  expect(await countReads(guard, () => 10)).toBe(5);
  expect(guard.allows(1999)).toBe(false);
  expect(await countReads(guard, () => 10, 2000)).toBe(1);
  expect(await countReads(guard, () => 0.003, 4000)).toBe(2000);
});

test("a quick disk that every fourth read waits for causes a pause", async () => {
  expect(await countReads(new ReadGuard(), (count) => (count % 4 === 0 ? 0.3 : 0.003))).toBeLessThan(1000);
});

test("a thread that is preempted now and then causes no pause, however long it waits", async () => {
  expect(await countReads(new ReadGuard(), (count) => (count % 150 === 0 ? 500 : 0.003))).toBe(2000);
});

test("reads that often wait for a processor stay on the calling thread, and those that wait for the disk do not", async () => {
  let queuedMs = 0;
  const guard = new ReadGuard(() => queuedMs);
  const preempted = (): number => {
    queuedMs += 10;
    return 10.003;
  };

  expect(await countReads(guard, preempted)).toBe(2000);
  expect(await countReads(guard, () => 10)).toBe(5);
});
