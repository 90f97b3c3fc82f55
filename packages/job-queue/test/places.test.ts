/* A job keeps its place and its newest data. */
import { expect, test } from "vitest";
import { changeJobs, listJobs } from "../src/internal.ts";
import { endedAs, MemoryQueue } from "./memory-queue.ts";

const HELD = { type: "delayed", delayMs: 50, holdsQueue: true } as const;

async function takeAll(queue: MemoryQueue): Promise<string> {
  return (await queue.step({ wantedCount: 99 })).taken.map(({ id }) => id).join("");
}

async function listSingly(queue: MemoryQueue, cursor?: string): Promise<string> {
  const page = await listJobs(queue.items, { state: "waiting", limit: 1, cursor });
  return `${page.jobs[0]?.id}${page.cursor === undefined ? "" : await listSingly(queue, page.cursor)}`;
}

test.each([
  ["meet a rate limit", HELD, "!zcbade"],
  ["are given back", { type: "given-back", hasBegun: true }, "zcba!de"],
] as const)(
  "jobs that %s keep their order ahead of the backlog, and are listed in it",
  async (_, outcome, order) => {
    const queue = new MemoryQueue();
    await queue.add("z", {}, { isDelayed: true, dueAtMs: 900 });
    await queue.add("cbade");
    const { taken } = await queue.step({ wantedCount: 4 });

    await queue.step({ ended: endedAs(outcome, taken.toReversed()), wantedCount: 0 });
    await queue.add("!", { priority: 1 });
    queue.nowMs += 50;

    expect([await listSingly(queue), await takeAll(queue)]).toEqual([order, order]);
  },
);

test("promote does not send a job that is due behind the backlog", async () => {
  const queue = new MemoryQueue();
  await queue.add("z", {}, { isDelayed: true, dueAtMs: 900 });
  await queue.add("ab");

  expect(await changeJobs(queue.ask, [{ promote: "z" }])).toEqual([true]);

  expect(await takeAll(queue)).toBe("zab");
});

test.each([
  ["updateData", (queue: MemoryQueue) => changeJobs(queue.ask, [{ update: "a", text: "3" }]), ["3", "3"]],
  ["runAgain", (queue: MemoryQueue) => queue.add("a", {}, { runsAgain: true, text: "3" }), ["3"]],
])("after %s during a backoff, no run has older data", async (_, change, texts) => {
  const queue = new MemoryQueue();
  await queue.add("a");
  const { taken } = await queue.step({});
  await queue.add("a", {}, { runsAgain: true, text: "2" });
  await queue.step({ ended: endedAs({ type: "threw", reason: { error: "no" } }, taken), wantedCount: 0 });

  await change(queue);

  const first = await queue.step({});
  const second = await queue.step({ ended: endedAs({ type: "done" }, first.taken) });
  expect([...first.taken, ...second.taken].map(({ text }) => text)).toEqual(texts);
});
