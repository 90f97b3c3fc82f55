import { expect, test } from "vitest";
import { changeJobs, findJob, INDEX_KEY, listJobs, summaryOf, type TakenJob } from "../src/internal.ts";
import { endedAs, jobOf, MemoryQueue, RULES } from "./memory-queue.ts";

test.each([1, 2, 3, 4, 5])(
  "jobs start in the order of a sorted list, whatever is removed or replaced (seed %i)",
  async (seed) => {
    let state = seed;
    const draw = (count: number): number => (state = (state * 48_271) % 2_147_483_647) % count;
    const queue = new MemoryQueue();
    const model = new Map<string, { priority: number; dueAtMs: number; isDelayed: boolean }>();
    let [running, doneCount] = [[] as readonly TakenJob[], 0];

    for (let round = 0; round < 600; round += 1) {
      // No two jobs have the same time.
      queue.nowMs += 1000;
      const [id, kind] = [`job-${draw(25)}`, draw(10)];
      const isRunning = running.some((job) => job.id === id);
      let outcomes: readonly [told: unknown, expected: unknown];
      if (kind < 6) {
        const delayMs = draw(2) * (1000 * draw(20) + 1 + round);
        const entry = { priority: draw(3) - 1, dueAtMs: queue.nowMs + delayMs, isDelayed: delayMs > 0 };
        const job = jobOf(id, {
          ...entry,
          rules: { ...RULES, priority: entry.priority },
          replaces: kind < 3,
        });
        const isNew = !isRunning && (kind < 3 || !model.has(id));
        outcomes = [await changeJobs(queue.ask, [{ add: job }]), [isNew]];
        if (isNew) model.set(id, entry);
      } else if (kind < 8) outcomes = [await changeJobs(queue.ask, [{ remove: id }]), [model.delete(id)]];
      else {
        const wantedCount = draw(4);
        const due = [...model].filter(([, { dueAtMs }]) => dueAtMs <= queue.nowMs);
        due.sort(([, a], [, b]) => b.priority - a.priority || a.dueAtMs - b.dueAtMs);
        doneCount += running.length;
        ({ taken: running } = await queue.step({ ended: endedAs({ type: "done" }, running), wantedCount }));
        outcomes = [running.map((job) => job.id), due.slice(0, wantedCount).map(([each]) => each)];
        for (const job of running) model.delete(job.id);
      }
      expect(outcomes[0]).toEqual(outcomes[1]);
      const delayed = [...model.values()].filter(({ isDelayed }) => isDelayed).length;
      const oldestMs = Math.min(queue.nowMs, ...Array.from(model.values(), ({ dueAtMs }) => dueAtMs));
      expect(await summaryOf(queue.items, queue.nowMs)).toMatchObject({
        waiting: model.size - delayed,
        delayed,
        active: running.length,
        done: doneCount,
        oldestWaitingMs: queue.nowMs - oldestMs,
      });
    }
  },
);

test("a step that is executed twice ends its attempts once, also one whose job it takes again", async () => {
  const queue = new MemoryQueue();
  await changeJobs(queue.ask, [{ add: jobOf("a", { isDelayed: true }) }]);
  const { taken } = await queue.step({});
  const request = queue.stepOf({ ended: endedAs({ type: "threw", reason: { error: "no" } }, taken) });

  const replies = [(await queue.ask("step", request)).reply, (await queue.ask("step", request)).reply];

  expect(replies[0]?.taken).toEqual([{ ...taken[0], attempt: 2 }]);
  expect(replies[1]).toEqual(replies[0]);
});

test("a roster that was renewed since it was seen is not returned", async () => {
  const queue = new MemoryQueue();
  await changeJobs(queue.ask, [{ add: jobOf("a") }]);
  await queue.step({});
  const stateAfter = async (beat: number): Promise<unknown> => {
    await queue.ask("reclaim", { worker: "w", beat, error: "silent" });
    return (await findJob(queue.items, "a"))?.state;
  };

  await queue.ask("renew", { worker: "w", beat: 2 });

  expect([await stateAfter(1), await stateAfter(2)]).toEqual(["active", "waiting"]);
});

test.each([false, true])(
  "a job costs the same keys after many that were due at its time (delayed: %s)",
  async (isDelayed) => {
    const queue = new MemoryQueue();
    const ids = Array.from({ length: 300 }, (_, index) => `job-${index}`);
    await changeJobs(
      queue.ask,
      ids.map((id) => ({ add: jobOf(id, { isDelayed }) })),
    );
    let { taken } = await queue.step({});
    const costs = new Set<number>();

    for (let count = 0; count < 250; count += 1) {
      queue.touchedCount = 0;
      ({ taken } = await queue.step({ ended: endedAs({ type: "done" }, taken) }));
      costs.add(queue.touchedCount);
    }

    expect([...costs]).toEqual([expect.toSatisfy((count: number) => count < 12)]);
  },
);

test("a queue of format 3 gets its index in pages, at the first call that looks for an id", async () => {
  const queue = new MemoryQueue();
  for (let number = 0; number < 1100; number += 1) {
    const ticket = {
      id: `old-${number}`,
      dueAtMs: 0,
      ...RULES,
      startsCount: 0,
      crashesCount: 0,
      isSolo: false,
    };
    queue.rows.set(`q/ready/${String(number).padStart(15, "0")}`, JSON.stringify(ticket));
    queue.rows.set(`q/data/${ticket.id}`, "0");
  }
  queue.rows.set("q/state/tail", "1100");
  await changeJobs(queue.ask, [
    { add: jobOf("new", { rules: { ...RULES, priority: 1 }, isDelayed: true, dueAtMs: 9000 }) },
  ]);
  expect((await queue.step({})).taken).toMatchObject([{ id: "old-0" }]);
  expect(queue.rows.has(INDEX_KEY)).toBe(false);

  const removed = await changeJobs(
    queue.ask,
    ["old-1099", "old-1", "old-0", "new"].map((id) => ({ remove: id })),
  );

  expect(removed).toEqual([true, true, false, true]);
  expect((await listJobs(queue.items, { state: "waiting", limit: 1 })).jobs).toMatchObject([{ id: "old-2" }]);
  expect(await summaryOf(queue.items, 0)).toMatchObject({ waiting: 1097, delayed: 0, active: 1 });
});
