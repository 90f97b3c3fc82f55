import { expect, test } from "vitest";
import { HEAD_KEY, type LimitChange, TICKS_KEY } from "../src/internal.ts";
import { endedAs, MemoryQueue } from "./memory-queue.ts";

const DONE = { type: "done" } as const;
const OTHER = { worker: "other", wantedCount: 9 };
const TWO_A_SECOND = { rateLimit: { max: 2, durationMs: 1000 } };

async function limited(limits: LimitChange): Promise<MemoryQueue> {
  const queue = new MemoryQueue();
  await queue.ask("limit", limits);
  await queue.add("abcdef");
  return queue;
}

test("workers share the concurrency, and one that leaves room wakes the others", async () => {
  const queue = await limited({ concurrency: 2 });
  const { taken } = await queue.step({ wantedCount: 9 });
  const refused = await queue.step(OTHER);
  const before = queue.rows.get(TICKS_KEY);

  await queue.step({ ended: endedAs(DONE, taken), wantedCount: 1 });

  expect([taken.length, refused.taken.length, refused.dueInMs]).toEqual([2, 0, undefined]);
  expect(queue.rows.get(TICKS_KEY)).not.toBe(before);
  expect((await queue.step(OTHER)).taken).toHaveLength(1);
});

test("the window of a job starts when its handler has begun, however late its worker gets it", async () => {
  const queue = await limited(TWO_A_SECOND);
  const request = queue.stepOf({ wantedCount: 9 });
  await queue.ask("step", request);
  queue.nowMs += 5000;
  const { taken, isStartAwaited } = (await queue.ask("step", request)).reply;
  expect([taken.length, isStartAwaited]).toEqual([2, true]);

  await queue.step({ running: taken.map(({ key }) => key), unbegunCount: 1 });

  queue.nowMs += 1000;
  expect(await queue.step(OTHER)).toMatchObject({ taken: [], dueInMs: 1 });
  queue.nowMs += 1;
  expect((await queue.step(OTHER)).taken).toHaveLength(1);
});

test("the jobs of a dead worker count as started when they are returned", async () => {
  const queue = await limited(TWO_A_SECOND);
  await queue.step({ wantedCount: 9 });
  queue.nowMs += 5000;

  await queue.ask("reclaim", { worker: "w", beat: 1, error: "dead" });

  expect(await queue.step(OTHER)).toMatchObject({ taken: [], dueInMs: 1001 });
});

test("a process that sets the rate limit at its start gets no new window", async () => {
  const queue = await limited(TWO_A_SECOND);
  await queue.run(DONE);

  await queue.ask("limit", { rateLimit: { max: 3, durationMs: 1000 } });

  expect((await queue.step(OTHER)).taken).toHaveLength(1);
});

test.each([
  [TWO_A_SECOND, DONE],
  [{ concurrency: 2 }, { type: "delayed", delayMs: 1001, holdsQueue: true }],
] as const)(
  "a clock that was a year ahead stops a queue only for the length of its wait (%#)",
  async (limits, outcome) => {
    const queue = await limited(limits);
    queue.nowMs = 365 * 86_400_000;
    await queue.run(outcome);

    queue.nowMs = 1000;

    expect(await queue.step(OTHER)).toMatchObject({ taken: [], dueInMs: 1001 });
    queue.nowMs += 1001;
    expect((await queue.step(OTHER)).taken).toHaveLength(2);
  },
);

test("the head does not grow with the starts in a window", async () => {
  const queue = await limited({ rateLimit: { max: 1e6, durationMs: 300 } });

  for (; queue.nowMs < 1300; queue.nowMs += 1) await queue.run({ type: "given-back", hasBegun: true });

  expect(queue.rows.get(HEAD_KEY)?.length).toBeLessThan(1000);
});

test("a handler that blocks the report of its start does not hold back other workers", async () => {
  const queue = await limited(TWO_A_SECOND);

  await queue.step({ wantedCount: 9, beginWithinMs: 100 });

  expect(await queue.step(OTHER)).toMatchObject({ taken: [], dueInMs: 1101 });
  queue.nowMs += 1101;
  expect((await queue.step(OTHER)).taken).toHaveLength(2);
});

test.each([
  [1, undefined],
  [2, true],
])(
  "a job that is late for its start needs a place again (others have taken %i of 2)",
  async (wantedCount, isRefused) => {
    const queue = await limited(TWO_A_SECOND);
    const { taken } = await queue.step({ wantedCount: 9, beginWithinMs: 100 });
    queue.nowMs += 5000;
    await queue.step({ ...OTHER, wantedCount });

    const late = await queue.step({
      running: taken.map(({ key }) => key),
      unbegunCount: 1,
      beginWithinMs: 100,
    });

    expect([late.isStartRefused, late.taken]).toEqual([isRefused, []]);
  },
);
