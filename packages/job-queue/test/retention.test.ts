import { expect, test } from "vitest";
import { changeJobs, findJob, type JobState, listJobs, summaryOf } from "../src/internal.ts";
import { MemoryQueue } from "./memory-queue.ts";

const DONE = { type: "done", result: "7" } as const;
const FAILED = { type: "threw", reason: { error: "no".repeat(500) }, isFinal: true } as const;
const ENDS = [
  { state: "completed", option: "keepCompleted", outcome: DONE },
  { state: "failed", option: "keepFailed", outcome: FAILED },
] as const;

function idsOf(length: number): string[] {
  return Array.from({ length }, (_, index) => `job-${index}`);
}

async function listed({ items, nowMs }: MemoryQueue, state: JobState, limit = 100): Promise<string> {
  return (await listJobs(items, { state, limit, nowMs })).jobs.map(({ id }) => id).join("");
}

test.each(ENDS)("the last $state jobs are kept, each by its own rule", async ({ state, option, outcome }) => {
  const queue = new MemoryQueue();
  await queue.add("a", { [option]: { ageMs: 5000 } });
  await queue.add("edcb", { [option]: { count: 2 } });

  await queue.run(outcome);

  expect(await listed(queue, state)).toBe("abc");
  expect(await summaryOf(queue.items, 0)).toMatchObject({ [state]: 3 });
});

test.each(ENDS)(
  "old $state jobs leave in bounded steps, with all their items",
  async ({ state, option, outcome }) => {
    const queue = new MemoryQueue();
    await queue.add(idsOf(300), { [option]: { ageMs: 60_000, count: 1000 } });
    expect((await queue.run(outcome)).trimInMs).toBe(60_000);
    await queue.ask("pause", true);
    queue.nowMs += 60_000;

    const counts = [];
    while ((await queue.step({})).trimInMs === 0) counts.push((await summaryOf(queue.items, 0))[state]);

    expect(counts).toEqual([172, 44]);
    expect(await queue.jobItems()).toEqual([]);
  },
);

test.each(ENDS)(
  "without a worker, an old $state job is absent and its id is free",
  async ({ state, option, outcome }) => {
    const queue = new MemoryQueue();
    await queue.add("abcd", { [option]: { ageMs: 10 } });
    await queue.add("ef", { [option]: { ageMs: 11 } });
    await queue.run(outcome);

    queue.nowMs += 10;

    expect(await listed(queue, state, 1)).toBe("e");
    expect(await findJob(queue.items, "a", queue.nowMs)).toBeUndefined();
    expect(await changeJobs(queue.ask, [{ retry: "a" }, { remove: "a" }])).toEqual([false, false]);
    expect(await queue.add("ae")).toEqual([true, false]);
  },
);

test("the rule of a job that was replaced or retried does not delete the next job with its id", async () => {
  const queue = new MemoryQueue();
  await queue.add("ab", { keepCompleted: { ageMs: 10 } });
  await queue.run(DONE);
  await queue.add("c", { keepFailed: { ageMs: 10 } });
  await queue.run(FAILED);

  await queue.add("a", {}, { replaces: true });
  await queue.add("b", {}, { runsAgain: true });
  await changeJobs(queue.ask, [{ retry: "c" }]);
  queue.nowMs += 10;
  await queue.step({ wantedCount: 0 });

  expect(await listed(queue, "waiting")).toBe("abc");
  expect(await summaryOf(queue.items, 0)).toMatchObject({ completed: 0, failed: 0 });
});

test("keepIdMs counts from the end of a job, also if that is kept for a shorter time", async () => {
  const queue = new MemoryQueue();
  await queue.add("a", { keepCompleted: { ageMs: 10 }, keepIdMs: 30 });
  await queue.run(DONE);

  queue.nowMs += 29;
  expect(await queue.add("a")).toEqual([false]);
  queue.nowMs += 1;
  expect(await queue.add("a")).toEqual([true]);
});

test("a job costs the same keys however many are kept, and however many have left", async () => {
  const costs = [];
  for (const count of [2, 200]) {
    const queue = new MemoryQueue();
    for (const ids of [idsOf(2 * count), "a"]) {
      await queue.add(ids, { keepCompleted: { count, ageMs: 60_000 } });
      queue.touchedCount = 0;
      await queue.run(DONE);
    }
    costs.push(queue.touchedCount);
  }

  expect(costs[1]).toBe(costs[0]);
});

test.each([DONE, FAILED, { ...FAILED, isFinal: false }])(
  "no job grows on a full database (%#)",
  async (outcome) => {
    const queue = new MemoryQueue();
    const rule = { ageMs: 1e12, count: 1e12 };
    await queue.add(["x".repeat(200)], { keepCompleted: rule, keepFailed: rule });
    const size = async (): Promise<number> =>
      (await queue.jobItems()).map(({ key, value }) => key + value).join("").length;
    const before = await size();
    const progress = [{ key: "q/ready/000000000000000", text: "1".repeat(5000) }];

    await queue.run(outcome, { isFull: true, progress });

    expect(await size()).toBeLessThanOrEqual(before);
  },
);

test("130,000 failed jobs fit one list", async () => {
  const value = JSON.stringify({ ticket: { id: "a" }, failedAtMs: 0 });
  const rows = Array.from({ length: 130_000 }, () => ({ key: "q/failed/a", value }));
  const items = { scan: async () => rows, getMany: async (keys: readonly string[]) => keys.map(() => "0") };

  expect((await listJobs(items, { state: "failed", limit: Infinity })).jobs.length).toBe(rows.length);
});

test("pages of jobs whose ids are numbers have each job once", async () => {
  const queue = new MemoryQueue();
  await queue.add(["-1", "-2", "3"]);
  await queue.run(FAILED);

  const { cursor } = await listJobs(queue.items, { state: "failed", limit: 1 });

  expect((await listJobs(queue.items, { state: "failed", limit: 1, cursor })).jobs).toMatchObject([
    { id: "-2" },
  ]);
});
