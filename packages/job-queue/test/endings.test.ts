import { expect, test } from "vitest";
import { type Outcome, summaryOf } from "../src/internal.ts";
import { MemoryQueue } from "./memory-queue.ts";

const THREW = { type: "threw", reason: { error: "refused" } } as const;
const CRASHED = { type: "crashed", reason: { error: "killed" } } as const;

test.each<[string, number, Outcome]>([
  ["throws", 3, THREW],
  ["throws a final error", 1, { ...THREW, isFinal: true }],
])("a job with three attempts that %s fails at start %i", async (_, startsCount, outcome) => {
  const queue = new MemoryQueue();
  await queue.add(["a"]);

  for (let count = 0; count < startsCount; count += 1) {
    expect(await summaryOf(queue.items, queue.nowMs)).toMatchObject({ failed: 0 });
    await queue.run(outcome);
  }

  expect(await summaryOf(queue.items, queue.nowMs)).toMatchObject({ failed: 1, waiting: 0, delayed: 0 });
});

test("the pause between attempts doubles, up to an hour", async () => {
  const queue = new MemoryQueue();
  await queue.add(["a"], { attempts: 9, backoffMs: 1_000_000 });

  for (const pauseMs of [1_000_000, 2_000_000, 3_600_000, 3_600_000]) {
    await queue.run(THREW);
    queue.nowMs += pauseMs - 1;
    expect(await queue.step({})).toMatchObject({ taken: [], dueInMs: 1 });
    queue.nowMs += 1;
  }
});

test.each<Outcome>([
  { type: "delayed", delayMs: 0 },
  { type: "given-back", hasBegun: true },
])("an attempt that ends as $type does not count", async (outcome) => {
  const queue = new MemoryQueue();
  await queue.add(["a"]);

  await queue.run(outcome);

  expect((await queue.step({})).taken).toMatchObject([{ id: "a", attempt: 1 }]);
});

test.each([
  { hasBegun: true, failed: 1, waiting: 0 },
  { hasBegun: false, failed: 0, waiting: 1 },
])(
  "a job with one attempt that is given back fails only if it has begun: $hasBegun",
  async ({ hasBegun, ...counts }) => {
    const queue = new MemoryQueue();
    await queue.add(["a"], { attempts: 1 });

    await queue.run({ type: "given-back", hasBegun });

    expect(await summaryOf(queue.items, queue.nowMs)).toMatchObject(counts);
  },
);

test.each([
  { attempts: 9, crashesCount: 2 },
  { attempts: 2, crashesCount: 1 },
])(
  "a job with $attempts attempts runs alone after crash $crashesCount",
  async ({ attempts, crashesCount }) => {
    const queue = new MemoryQueue();
    await queue.add(["a", "b"], { attempts });

    for (let count = 1; count <= crashesCount; count += 1)
      expect((await queue.run(CRASHED)).hasSolo).toBe(count === crashesCount);

    expect((await queue.step({ wantedCount: 2, solo: "pass" })).taken).toEqual([]);
    expect((await queue.step({ wantedCount: 2, solo: "take" })).taken).toMatchObject([{ id: "a" }]);
  },
);
