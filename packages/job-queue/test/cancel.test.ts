/* A cancel between the steps of a worker, also between two executions of one step. */
import { expect, test } from "vitest";
import { changeJobs } from "../src/internal.ts";
import { endedAs, MemoryQueue } from "./memory-queue.ts";

const DELAYED = { isDelayed: true };

test("a repeated step does not give a new job to the attempt of a cancelled job with its id", async () => {
  const queue = new MemoryQueue();
  await queue.add(["a"], {}, DELAYED);
  const running = (await queue.step({})).taken.map(({ key }) => key);
  await changeJobs(queue.ask, [{ cancel: "a" }]);
  await queue.add(["a"], {}, DELAYED);
  const request = queue.stepOf({ running });

  for (let count = 0; count < 2; count += 1)
    expect((await queue.ask("step", request)).reply).toMatchObject({
      lost: running,
      cancelled: running,
      taken: [{ key: running[0], attempt: 1 }],
    });

  const next = queue.stepOf({ running });
  await queue.ask("step", { ...next, isRenewalDue: true });
  expect((await queue.ask("step", next)).reply).toMatchObject({ lost: [], taken: [] });
});

test("of two outcomes in one step, only that of the cancelled job does not count", async () => {
  const queue = new MemoryQueue();
  await queue.add(["a", "b"]);
  const { taken } = await queue.step({ wantedCount: 2 });
  await changeJobs(queue.ask, [{ cancel: "a" }]);
  const request = queue.stepOf({ ended: endedAs({ type: "done" }, taken) });

  const [first, second] = [await queue.ask("step", request), await queue.ask("step", request)];

  expect([first.reply.cancelled, first.reply.isDisowned]).toEqual([[taken[0]?.key], undefined]);
  expect(second.reply.cancelled).toEqual([taken[0]?.key]);
});

test("a reclaim returns only the other jobs of a dead worker", async () => {
  const queue = new MemoryQueue();
  await queue.add(["a", "b"]);
  await queue.step({ wantedCount: 2 });
  await changeJobs(queue.ask, [{ cancel: "a" }]);

  const { reply } = await queue.ask("reclaim", { worker: "w", beat: 1, error: "ended" });

  expect(reply.map(({ id }) => id)).toEqual(["b"]);
});

test.each([100, undefined])(
  "the cancelled job of a dead worker with the deadline %s gives its place in the rate limit back after a window",
  async (beginWithinMs) => {
    const queue = new MemoryQueue();
    await queue.ask("limit", { rateLimit: { max: 1, durationMs: 1000 } });
    await queue.add(["a", "b"]);
    await queue.step({ beginWithinMs });
    await changeJobs(queue.ask, [{ cancel: "a" }]);

    expect((await queue.step({ worker: "next" })).taken).toEqual([]);
    queue.nowMs += 1101;
    expect((await queue.step({ worker: "next" })).taken).toMatchObject([{ id: "b" }]);
  },
);

test("cancelled jobs leave no item for long", async () => {
  const queue = new MemoryQueue();
  await queue.add(["failed"], { attempts: 1, keepFailed: { count: 5, ageMs: 1e9 } });
  await queue.run({ type: "threw", reason: { error: "no answer" } });
  await queue.add(["active", "waiting"]);
  await queue.step({});
  await queue.add(["active"], {}, { runsAgain: true });

  await changeJobs(queue.ask, [{ cancel: "failed" }, { cancel: "active" }, { cancel: "waiting" }]);

  queue.nowMs += 120_000;
  expect(await queue.jobItems()).toEqual([]);
});
