import { expect, test } from "vitest";
import { changeJobs } from "../src/internal.ts";
import { endedAs, MemoryQueue } from "./memory-queue.ts";

test("a paused queue accepts jobs, and starts them when it is resumed", async () => {
  const queue = new MemoryQueue();
  await queue.ask("pause", true);

  await queue.add(["a"]);

  expect((await queue.step({})).taken).toEqual([]);
  await queue.ask("pause", false);
  expect((await queue.step({})).taken).toMatchObject([{ id: "a" }]);
});

test("only a failed job is retried, and its attempts begin anew", async () => {
  const queue = new MemoryQueue();
  await queue.add(["failed"], { attempts: 1 });
  await queue.run({ type: "threw", reason: { error: "refused" } });
  await queue.add(["waiting"]);

  expect(await changeJobs(queue.ask, [{ retry: "waiting" }, { retry: "failed" }])).toEqual([false, true]);

  expect((await queue.step({ wantedCount: 9 })).taken).toMatchObject([
    { id: "waiting" },
    { id: "failed", attempt: 1 },
  ]);
});

test("a delayed job that is promoted starts at once", async () => {
  const queue = new MemoryQueue();
  await queue.add(["a", "b"], {}, { isDelayed: true, dueAtMs: 60_000 });

  expect(await changeJobs(queue.ask, [{ promote: "b" }, { promote: "b" }])).toEqual([true, false]);

  expect((await queue.step({ wantedCount: 9 })).taken).toMatchObject([{ id: "b" }]);
});

test("an active job that is to run again does so once, after its end and with the latest data", async () => {
  const queue = new MemoryQueue();
  await queue.add(["a"]);
  const { taken } = await queue.step({});

  for (const text of ["1", "2"]) await queue.add(["a"], {}, { runsAgain: true, text });

  expect((await queue.step({ worker: "other" })).taken).toEqual([]);
  const next = await queue.step({ ended: endedAs({ type: "done" }, taken), wantedCount: 9 });
  expect(next.taken).toMatchObject([{ id: "a", attempt: 1, text: "2" }]);
});
