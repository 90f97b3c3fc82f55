/* Results, progress and events, as those see them who wait for jobs. */
import type { JobEvent } from "@holdfast/job-queue";
import { newFolder } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import type { Database, Queue } from "../../src/index.ts";
import { drained, queueIn, until } from "./stage.ts";

const KEPT = { keepCompleted: { count: 100 }, backoffMs: 0 };

async function allOf(events: AsyncIterable<JobEvent>): Promise<JobEvent[]> {
  const all = [];
  for await (const event of events) all.push(event);
  return all;
}

function errorOf(work: Promise<unknown>): Promise<unknown> {
  return work.then(
    () => "no error",
    (error: unknown) => error,
  );
}

describe("waiting for a job", () => {
  test("gives its result before and after its end, as get and list do", async () => {
    const { db } = await queueIn();
    const squares = await db.queue<number, { square: number }>("squares", KEPT);
    void squares.add(3, { id: "a" });
    const early = squares.waitUntilFinished("a");

    squares.work(({ data }) => ({ square: data ** 2 }));

    expect([(await early).square, (await squares.waitUntilFinished("a")).square]).toEqual([9, 9]);
    const job = await squares.get("a");
    expect(job).toMatchObject({
      state: "completed",
      data: 3,
      result: { square: 9 },
      finishedAtMs: expect.any(Number),
    });
    expect(await squares.list("completed")).toEqual({ jobs: [job] });
  });

  test("each of many waiters gets its own result, although no job is kept", async () => {
    const { mail } = await queueIn(":memory:", { keepCompleted: { count: 0 } });
    const numbers = Array.from({ length: 600 }, (_, index) => index);
    for (const concurrency of [20, 30, 40]) mail.work(({ data }) => data, { concurrency });

    const results = await Promise.all(
      numbers.map(async (data) => await mail.waitUntilFinished((await mail.add(data)).id)),
    );

    expect(results).toEqual(numbers);
  });

  test("rejects with the error of the last attempt", async () => {
    const { mail } = await queueIn(":memory:", KEPT);
    mail.work(({ attempt }) => Promise.reject(new Error(`try ${attempt}`))).on("failed", () => {});

    const error = await errorOf(mail.waitUntilFinished((await mail.add(0)).id));

    expect(error).toMatchObject({
      code: "ERR_HOLDFAST_JOB_FAILED",
      cause: { message: "try 3", stack: expect.stringContaining("waiting.test") },
    });
  });

  test("is refused for a job without keepCompleted, whether or not it has ended", async () => {
    const { mail } = await queueIn();
    const { id } = await mail.add(0);

    await expect(mail.waitUntilFinished(id)).rejects.toThrow("keepCompleted");
    mail.work(() => Symbol("a"));
    expect(await drained(mail)).toMatchObject({ done: 1 });
    await expect(mail.waitUntilFinished(id)).rejects.toThrow("keepCompleted");
  });

  test.each<[string, (stage: { db: Database; mail: Queue; aborter: AbortController }) => unknown, object]>([
    ["it is removed", ({ mail }) => mail.remove("a"), { facts: { reason: "removed" } }],
    [
      "a transaction removes it",
      ({ db, mail }) => db.transaction((all) => all.in(mail).remove("a")),
      { facts: { reason: "removed" } },
    ],
    [
      "its queue is rolled back",
      async ({ db }) => await (await db.dataset("queues/mail")).rollback("empty"),
      { facts: { reason: "unknown" } },
    ],
    [
      "its queue is destroyed",
      ({ db }) => db.destroyDataset("queues/mail"),
      { code: "ERR_HOLDFAST_DATASET_DESTROYED" },
    ],
    ["the database closes", ({ db }) => db.close(), { code: "ERR_HOLDFAST_CLOSED" }],
    ["its signal aborts", ({ aborter }) => aborter.abort(), { code: "ERR_HOLDFAST_CANCELLED" }],
  ])("ends when %s", async (name, act, expected) => {
    const { db, mail } = await queueIn(":memory:", KEPT);
    const aborter = new AbortController();
    if (name.includes("rolled")) await (await db.dataset("queues/mail")).snapshot("empty");
    await mail.add(0, { id: "a" });
    const error = errorOf(mail.waitUntilFinished("a", { signal: aborter.signal }));
    await mail.get("a");

    await act({ db, mail, aborter });

    expect(await error).toMatchObject(expected);
  });

  test.for(["E_CARD", 402])("tells the name of the error and its code %s", async (code) => {
    const { mail } = await queueIn(":memory:", { ...KEPT, attempts: 1 });
    const { id } = await mail.add(0);
    const early = errorOf(mail.waitUntilFinished(id));

    mail.work(() => Promise.reject(Object.assign(new RangeError("no"), { code }))).on("failed", () => {});

    const error = { cause: { name: "RangeError", code } };
    expect([await early, await errorOf(mail.waitUntilFinished(id))]).toMatchObject([error, error]);
    expect(await mail.failed()).toMatchObject([{ errorName: "RangeError", errorCode: code }]);
  });

  test(
    "in more queues than can be watched gives each result, and leaves room for watches",
    { tags: "long" },
    async () => {
      const { db, mail } = await queueIn();
      const events = mail.events();
      const waits = [];
      for (let index = 0; index < 258; index += 1) {
        const queue = await db.queue(`customer-${index}`, KEPT);
        await queue.add(0, { id: "a" });
        waits.push({ queue, result: queue.waitUntilFinished("a") });
        await queue.get("a");
      }

      await db.watch().ready;
      for (const { queue, result } of waits.toReversed()) {
        await using _worker = queue.work(() => queue.name);
        expect(await result).toBe(queue.name);
      }
      await (await db.queue("late")).events().ready;

      await mail.remove((await mail.add(0)).id);
      expect((await events.next()).value).toMatchObject({ type: "removed" });
    },
  );

  test("gives the run that was asked for, when an id is used again", async () => {
    const { mail } = await queueIn(":memory:", KEPT);
    const gate = Promise.withResolvers<void>();
    const run = (data: string): Promise<unknown> => {
      void mail.add(data, { id: "a", runAgain: true });
      return mail.waitUntilFinished("a");
    };
    mail.work(({ data }) => gate.promise.then(() => data));

    const first = run("first");
    await until(async () => (await mail.counts()).active === 1);
    const second = run("second");
    await mail.get("a");
    gate.resolve();

    expect([await first, await second, await run("third")]).toEqual(["first", "second", "third"]);
  });
});

describe("results", () => {
  test("one that is too large or cannot be stored fails its job with the cause, and is not made again", async () => {
    const { mail } = await queueIn<number>(":memory:", KEPT);
    const longest = "x".repeat(2 ** 20 - 2);
    const results = [`${longest}x`, { call() {} }, longest, undefined, new Date(Number.NaN), new Date(0)];
    for (const index of results.keys()) void mail.add(index, { id: String(index) });

    mail.work(({ data }) => results[data], { concurrency: 4 }).on("failed", () => {});

    expect((await mail.waitUntilFinished("2")) === longest).toBe(true);
    expect(await mail.waitUntilFinished("3")).toBeUndefined();
    expect(await mail.waitUntilFinished("5")).toEqual(new Date(0));
    expect(await mail.failed()).toMatchObject([
      { attempts: 1, error: expect.stringContaining("at most 1048576 bytes") },
      { attempts: 1, error: expect.stringContaining("result.call is a function") },
      { attempts: 1, error: expect.stringContaining("invalid Date") },
    ]);
  });

  test("they leave a queue that has gone idle", async () => {
    const { mail } = await queueIn(":memory:", { keepCompleted: { ageMs: 20 } });
    const { id } = await mail.add(0);

    mail.work(() => 1);
    await until(async () => (await mail.counts()).completed === 0);

    expect(await mail.get(id)).toBeUndefined();
  });
});

describe("events", () => {
  test.for([{}, { id: "a" }])(
    "those of a quick job that has left end without an error (%j)",
    async (options) => {
      const { mail } = await queueIn();
      const { id } = await mail.add(0, options);
      mail.work(() => {});
      await drained(mail);

      expect(await allOf(mail.events({ id }))).toMatchObject([{ type: "missed", id }]);
      await expect(allOf(mail.events({ id: "typo" }))).rejects.toThrow("is unknown");
    },
  );

  test("a slow loop outlasts a burst that is larger than the log of its folder", async () => {
    const { mail } = await queueIn(await newFolder());
    const events = mail.events();
    await events.ready;

    mail.work(() => {}, { concurrency: 16 });
    await Promise.all(Array.from({ length: 100 }, () => mail.add("x".repeat(20_000))));
    await drained(mail);

    let count = 0;
    for await (const { type } of events) if (type === "completed" && (count += 1) === 100) break;
    expect(count).toBe(100);
  });

  test("quiet queues that are followed do not make a slow watcher expire", async () => {
    const { db } = await queueIn(await newFolder());
    for (let index = 0; index < 7; index += 1) await (await db.queue(`quiet-${index}`)).events().ready;
    const watcher = db.watch();
    await watcher.ready;

    for (let index = 0; index < 15; index += 1) await db.put(`key ${index}`, "x".repeat(20_000));

    expect((await watcher.next()).value).toMatchObject({ key: "key 0" });
  });

  test("a loop that computes through a backlog does not stall its process", async () => {
    const { mail } = await queueIn();
    await using events = mail.events();
    await Promise.all([mail.add(0), mail.add(1)]);
    mail.work(() => {}, { concurrency: 2 });
    await events.next();
    let hasTurned = false;

    setImmediate(() => (hasTurned = true));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    await events.next();

    expect(hasTurned).toBe(true);
  });

  test("progress that was awaited before a computation is not lost", async () => {
    const { mail } = await queueIn(await newFolder());
    const events = mail.events({ id: (await mail.add(0)).id });

    mail.work(async ({ updateProgress }) => {
      for (const progress of [1, 2, 3, 4, 5]) {
        await updateProgress(progress);
        if (progress > 1) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 110);
      }
    });

    expect(
      (await allOf(events)).flatMap((event) => (event.type === "progress" ? [event.progress] : [])),
    ).toEqual([1, 2, 3, 4, 5]);
  });

  test("those of one job begin with its progress, merge frequent reports, and end with it", async () => {
    const { mail } = await queueIn(":memory:", KEPT);
    const gate = Promise.withResolvers<void>();
    const { id } = await mail.add(0);
    mail.work(async ({ updateProgress }) => {
      await updateProgress("first");
      await updateProgress("begun");
      await gate.promise;
      for (let count = 1; count <= 1000; count += 1) void updateProgress(count);
      return "sent";
    });
    await until(async () => (await mail.get(id))?.progress === "begun");

    const events = mail.events({ id });
    await events.ready;
    gate.resolve();

    const end = { type: "completed", id, result: "sent" };
    expect(await allOf(events)).toMatchObject([{ progress: "begun" }, { progress: 1000 }, end]);
    expect(await allOf(mail.events({ id }))).toMatchObject([end]);
  });

  test("those of a queue begin at the call, and leave out nothing of workers that share commits", async () => {
    const { mail } = await queueIn(":memory:", { backoffMs: 0 });
    for (let count = 0; count < 4; count += 1)
      mail.work(({ attempt }) => attempt === 1 && Promise.reject(new Error("no")));
    const seen = new Map<string, string>();
    let count = 0;

    const events = mail.events();
    for (let index = 0; index < 20; index += 1) void mail.add(index);
    for await (const { id, type } of events) {
      seen.set(id, `${seen.get(id) ?? ""} ${type}`);
      if ((count += 1) === 80) break;
    }

    expect(new Set(seen.values())).toEqual(new Set([" active retried active completed"]));
  });

  test(
    "a loop that falls far behind one job is told so, and still gets its outcome",
    { tags: "long" },
    async () => {
      const { mail } = await queueIn(":memory:", { ...KEPT, attempts: 600 });
      const { id } = await mail.add(0);
      const events = mail.events({ id });
      await events.ready;

      mail.work(({ attempt }) => attempt > 501 || Promise.reject(new Error("no")));
      await mail.waitUntilFinished(id);

      expect(await allOf(events)).toMatchObject([{ type: "missed" }, { type: "completed", result: true }]);
    },
  );

  test.each([{}, { id: "a" }])("a worker that starts later does not overtake them (%j)", async (options) => {
    const { mail } = await queueIn();
    await mail.add(0, { id: "a" });

    await using events = mail.events(options);
    mail.work(() => {});

    expect((await events.next()).value).toMatchObject({ type: "active", attempt: 1 });
  });

  test.each([{}, { id: "a" }])("close ends a loop that waits (%j)", async (options) => {
    const { mail } = await queueIn();
    await mail.add(0, { id: "a" });
    const events = mail.events(options);
    const all = allOf(events);
    await events.ready;

    events.close();

    expect(await all).toEqual([]);
  });
});
