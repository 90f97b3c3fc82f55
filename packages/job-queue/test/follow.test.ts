import { expect, test } from "vitest";
import { changeJobs, EVENTS_KEY, findJob } from "../src/internal.ts";
import { endedAs, MemoryQueue } from "./memory-queue.ts";

const DONE = { type: "done", result: "7" } as const;
const THREW = { type: "threw", reason: { error: "no" } } as const;

test("a queue that nobody follows writes no events", async () => {
  const queue = new MemoryQueue();
  await queue.add("ab");

  await changeJobs(queue.ask, [{ remove: "a" }]);
  await queue.run(DONE);

  expect(queue.rows.has(EVENTS_KEY)).toBe(false);
});

test("steps that are executed twice tell each event once", async () => {
  const queue = new MemoryQueue();
  await queue.ask("follow", []);
  await queue.add("a", {}, { isDelayed: true });
  const { taken } = await queue.step({});
  const running = taken.map(({ key }) => key);
  const progress = running.map((key) => ({ key, text: "1" }));

  for (const wish of [
    { running, progress },
    { ended: endedAs(THREW, taken) },
    { ended: endedAs(DONE, taken) },
  ]) {
    const request = queue.stepOf(wish);
    await queue.ask("step", request);
    await queue.ask("step", request);
  }

  expect(queue.events.map(({ type }) => type)).toEqual([
    "active",
    "progress",
    "retried",
    "active",
    "completed",
  ]);
  expect((await queue.ask("follow", [])).reply.serial).toBe(4);
});

test("a worker that has lost a job changes neither its progress, its data nor its state", async () => {
  const queue = new MemoryQueue();
  await queue.add("a");
  const { taken } = await queue.step({});
  await queue.ask("reclaim", { worker: "w", beat: 1, error: "silent" });
  await queue.step({ worker: "other" });
  const before = await findJob(queue.items, "a");
  const holders = [{ worker: "w", attempt: 2 }, { worker: "other", attempt: 1 }, undefined];

  await changeJobs(
    queue.ask,
    holders.map((holder) => ({ update: "a", text: "0", holder })),
  );
  const reply = await queue.step({
    ended: endedAs(DONE, taken),
    progress: taken.map(({ key }) => ({ key, text: "1" })),
  });

  expect(reply.isDisowned).toBe(true);
  expect(await findJob(queue.items, "a")).toEqual(before);
});

test("the outcome of a job that leaves at once is found for 30 s, unless its id is used again", async () => {
  const queue = new MemoryQueue();
  await queue.add("abc", { keepCompleted: { count: 0 } });
  await queue.run(DONE);
  await queue.add("bc");
  await changeJobs(queue.ask, [{ remove: "b" }]);
  await queue.run(DONE);

  queue.nowMs += 29_999;
  const { jobs } = (await queue.ask("follow", ["a", "b", "c"])).reply;
  queue.nowMs += 1;

  expect(jobs).toMatchObject([{ event: { result: "7" } }, { isKnown: false }, { isKnown: false }]);
  expect(await queue.jobItems()).toEqual([]);
});

test("a reply has only as many long results as fit", async () => {
  const queue = new MemoryQueue();
  await queue.add("abc", { keepCompleted: { count: 9 } });
  await queue.run({ type: "done", result: "1".repeat(30_000) });

  expect((await queue.ask("follow", ["a", "b", "c"])).reply.jobs).toHaveLength(2);
});
