import { expect, test } from "vitest";
import { listJobs, listSchedules, type Schedule, summaryOf } from "../src/internal.ts";
import { endedAs, MemoryQueue, RULES } from "./memory-queue.ts";

const SWEEP: Schedule = { name: "sweep", timing: { everyMs: 1000 }, nextAtMs: 2000, rules: RULES, text: "0" };
const YEAR_MS = 365 * 86_400_000;

/** Does what a worker does a second later, and gives the number of waiting jobs. */
async function passSecond(queue: MemoryQueue): Promise<number> {
  const nowMs = (queue.nowMs += 1000);
  while (((await queue.step({ worker: "ticker", wantedCount: 0 })).tickInMs ?? 1) <= 0)
    for (const seen of (await queue.ask("due", null)).reply.due)
      await queue.ask("tick", {
        seen,
        timesMs: seen.nextAtMs <= nowMs ? [nowMs] : [],
        nextAtMs: nowMs + 1000,
      });
  return (await summaryOf(queue.items, nowMs)).waiting;
}

test.each([true, false])(
  "all schedules tick again after the clock was a year ahead (it is recorded: %s)",
  async (isRecorded) => {
    const queue = new MemoryQueue();
    queue.nowMs = YEAR_MS;
    for (let index = 0; index < 150; index += 1)
      await queue.ask("schedule", { ...SWEEP, name: `user:${index}`, nextAtMs: YEAR_MS + 1000 });
    if (!isRecorded)
      for (const [key, value] of queue.rows) queue.rows.set(key, value?.replace(/,"sinceMs":\d+/, ""));

    queue.nowMs = 1000;

    expect([await passSecond(queue), await passSecond(queue)]).toEqual([0, 150]);
  },
);

test("a call that was on its way during a tick does not bring that tick back", async () => {
  const queue = new MemoryQueue();
  await queue.ask("schedule", SWEEP);
  await passSecond(queue);

  await queue.ask("schedule", SWEEP);

  expect(await listSchedules(queue.items)).toMatchObject([{ nextAtMs: 3000 }]);
});

test("a change of the timing keeps the tick that is due, once", async () => {
  const queue = new MemoryQueue();
  await queue.ask("schedule", SWEEP);
  queue.nowMs = 2500;

  for (const everyMs of [5000, 5000, 7000])
    await queue.ask("schedule", { ...SWEEP, timing: { everyMs }, nextAtMs: everyMs });

  expect((await queue.step({ wantedCount: 9 })).taken).toMatchObject([
    { id: "sweep@1970-01-01T00:00:02.000Z" },
  ]);
});

test("skipIfUnfinished adds no job while the last one waits or runs, also after a deploy", async () => {
  const queue = new MemoryQueue();
  const schedule = { ...SWEEP, skipIfUnfinished: true } as const;
  await queue.ask("schedule", schedule);

  const counts = [await passSecond(queue), await passSecond(queue)];
  const { taken } = await queue.step({});
  await queue.ask("schedule", { ...schedule, text: "1" });
  counts.push(await passSecond(queue));
  await queue.step({ ended: endedAs({ type: "threw", reason: { error: "no" }, isFinal: true }, taken) });
  counts.push(await passSecond(queue));

  expect(counts).toEqual([1, 1, 0, 1]);
});

test.each([
  { death: "before", attempts: 1, ticks: ["03"] },
  { death: "before", attempts: 2, ticks: ["02"] },
  { death: "after", attempts: 1, ticks: [] },
])(
  "a tick is not skipped for a job that has died (death $death the tick, $attempts attempts)",
  async ({ death, attempts, ticks }) => {
    const queue = new MemoryQueue();
    await queue.ask("schedule", { ...SWEEP, rules: { ...RULES, attempts }, skipIfUnfinished: true });
    await passSecond(queue);
    let last = queue.stepOf({});
    const { taken } = (await queue.ask("step", last)).reply;
    await passSecond(queue);
    if (death === "after")
      await queue.ask("step", (last = queue.stepOf({ running: taken.map(({ key }) => key) })));

    await queue.ask("reclaim", { worker: "w", beat: last.claimant.beat, error: "dead" });

    const { jobs } = await listJobs(queue.items, { state: "waiting", limit: 9 });
    expect(jobs.map(({ id }) => id)).toEqual(ticks.map((second) => `sweep@1970-01-01T00:00:${second}.000Z`));
  },
);
