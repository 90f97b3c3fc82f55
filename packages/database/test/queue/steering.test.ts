/* What a program learns of attempts, and how it and its handlers steer them. */
import { setImmediate } from "node:timers/promises";
import { describe, expect, onTestFinished, test } from "vitest";
import {
  type ActiveJob,
  DelayedError,
  type Job,
  type Queue,
  type QueueWorker,
  RateLimitError,
} from "../../src/index.ts";
import { openHere } from "../stage.ts";
import { drained, NO_JOBS, queueIn, until } from "./stage.ts";

const HOUR_MS = 3_600_000;

describe("failures", () => {
  test("a worker tells of completed, retried and failed jobs, with the handler's own values", async () => {
    const { mail } = await queueIn<string>(":memory:", { attempts: 2, backoffMs: 0 });
    const [error, seen] = [new TypeError("no"), [] as unknown[]];
    await Promise.all([mail.add("good"), mail.add("bad")]);

    const worker: QueueWorker = mail.work(({ data }) => (data === "good" ? 1n : Promise.reject(error)));
    for (const event of ["completed", "retried", "failed"] as const)
      worker.on(event, (job: Job, value: unknown) => seen.push([event, job.data, job.attempt, value]));
    await drained(mail);
    await worker.close();

    expect(seen).toEqual([
      ["completed", "good", 1, 1n],
      ["retried", "bad", 1, error],
      ["failed", "bad", 2, error],
    ]);
  });

  test("those without a listener cause one warning at once, and one for all that follow", async () => {
    const { db } = await queueIn();
    const queue = await db.queue("unheard", { attempts: 1 });
    const warnings: string[] = [];
    const note = ({ message }: Error): unknown => message.includes("unheard") && warnings.push(message);
    process.on("warning", note);
    onTestFinished(() => void process.off("warning", note));
    await Promise.all(["a", "b", "c"].map((id) => queue.add(0, { id })));

    const worker = queue.work(() => Promise.reject(new Error("no")), { concurrency: 3 });
    await drained(queue);
    await worker.close();
    await setImmediate();

    expect(warnings).toEqual([
      'the job "a" of the queue "unheard" has failed: no',
      expect.stringContaining("2 jobs have failed"),
    ]);
  });

  test("a job that waits for its retry shows its error, with the addresses of a refused connection", async () => {
    const { mail } = await queueIn(":memory:", { backoffMs: HOUR_MS });
    const addresses = ["connect ECONNREFUSED ::1:25", "connect ECONNREFUSED 127.0.0.1:25"];
    const refused = new AggregateError(addresses.map((message) => new Error(message)));
    refused.cause = refused;
    await Promise.all(["net", "fetch"].map((id) => mail.add(0, { id })));

    mail.work(({ id }) =>
      Promise.reject(id === "net" ? refused : new Error("fetch failed", { cause: refused })),
    );
    await until(async () => (await mail.counts()).delayed === 2);

    expect(await mail.get("net")).toMatchObject({ error: addresses.join("; ") });
    expect(await mail.get("fetch")).toMatchObject({
      error: "fetch failed",
      causes: ["AggregateError", ...addresses],
    });
  });
});

describe("limits", () => {
  test("workers together keep to the concurrency and the rate of their queue", async () => {
    const { mail } = await queueIn();
    const rateLimit = { max: 3, durationMs: 40 };
    const startsMs: number[] = [];
    let [runningCount, mostCount] = [0, 0];
    const handler = async (): Promise<void> => {
      startsMs.push(Date.now());
      mostCount = Math.max(mostCount, (runningCount += 1));
      await until(() => mostCount >= 2);
      await setImmediate();
      runningCount -= 1;
    };
    for (const concurrency of [1, 2, 3]) mail.work(handler, { concurrency });

    void mail.setGlobalConcurrency(2);
    void mail.setGlobalRateLimit(rateLimit);
    for (let count = 0; count < 15; count += 1) void mail.add(count);
    await drained(mail);

    expect(mostCount).toBe(2);
    expect(startsMs.filter((atMs, index) => atMs - (startsMs[index - 3] ?? 0) < 40)).toEqual([]);
    void mail.removeGlobalConcurrency();
    expect(await mail.limits()).toEqual({ rateLimit });
  });

  test("a long job does not hold its place in the rate limit until its end", async () => {
    const { mail } = await queueIn();
    await Promise.all([mail.setGlobalRateLimit({ max: 1, durationMs: 10 }), mail.add(0), mail.add(0)]);
    const begun = new Set<string>();

    for (let count = 0; count < 2; count += 1) mail.work(({ id }) => until(() => begun.add(id).size === 2));

    expect(await drained(mail)).toMatchObject({ done: 2 });
  });

  test("a RateLimitError stops the whole queue, and uses no attempt", async () => {
    const { mail } = await queueIn(":memory:", { attempts: 1 });
    await Promise.all(["a", "b"].map((id) => mail.add(0, { id })));

    const starts: string[] = [];
    mail.work(({ id }) => starts.push(id) === 1 && Promise.reject(new RateLimitError({ delayMs: HOUR_MS })));
    await until(async () => (await mail.limits()).heldUntilMs !== undefined);

    expect(await mail.counts()).toEqual({ ...NO_JOBS, waiting: 2 });
    await mail.removeGlobalRateLimit();
    expect(await drained(mail)).toEqual({ ...NO_JOBS, done: 2 });
    expect(starts).toEqual(["a", "a", "b"]);
  });
});

describe("changing a job", () => {
  test("a handler goes on after a delay with the data that it has stored, also without awaiting that", async () => {
    const { mail } = await queueIn<number>(":memory:", { attempts: 1 });
    const jobs: ActiveJob<number>[] = [];
    await mail.add(0);

    mail.work((job) => {
      if (jobs.push(job) === 3) return;
      void job.updateData(job.data + 1);
      throw new DelayedError({ delayMs: 1 });
    });
    await drained(mail);

    expect(jobs[2]).toMatchObject({ data: 2, attempt: 1 });
    await expect(jobs[0]?.updateData(9)).rejects.toThrow("no longer has the job");
  });

  test("calls take effect in their order, whether or not they are awaited", async () => {
    const { mail } = await queueIn();

    const answers = await Promise.all([
      mail.add("old", { id: "a", delayMs: HOUR_MS, priority: 5 }),
      mail.get("a"),
      mail.updateData("a", "new"),
      mail.list("delayed"),
      mail.promote("a"),
      mail.promote("a"),
      mail.counts(),
      mail.remove("a"),
      mail.updateData("a", "late"),
    ]);

    expect(answers).toMatchObject([
      { isNew: true },
      { data: "old" },
      true,
      { jobs: [{ data: "new", priority: 5 }] },
      true,
      false,
      { waiting: 1, delayed: 0 },
      true,
      false,
    ]);
  });

  test("no job starts behind a pause that was not awaited", async () => {
    const { mail } = await queueIn();
    const workers = [mail.work(() => {})];

    for (let count = 0; count < 5; count += 1) void mail.resume();
    void mail.pause();
    await mail.add(0);
    void mail.remove("unknown");
    workers.push(mail.work(() => {}));
    await mail.isPaused();
    await Promise.all(workers.map((worker) => worker.close()));

    expect(await mail.counts()).toEqual({ ...NO_JOBS, waiting: 1 });
  });
});

test("a worker alone brings a schedule back from a clock that was a year ahead", async () => {
  let aheadMs = 365 * 24 * HOUR_MS;
  const db = await openHere(":memory:", { clock: () => Date.now() + aheadMs });
  const chores = await db.queue("chores");
  await chores.schedule("user:42", { everyMs: 100, skipIfUnfinished: true });

  aheadMs = 0;

  expect(await new Promise((resolve) => chores.work(resolve))).toMatchObject({ schedule: "user:42" });
  expect(await chores.schedules()).toMatchObject([{ skipIfUnfinished: true }]);
});

test("wrong arguments are refused with their names", async () => {
  const { db, mail } = await queueIn();
  const named = ["send", { id: "42" }, { delay: 1 }] as unknown as Parameters<Queue["add"]>;
  await mail.add(0);
  const job = await new Promise<ActiveJob>((resolve) => mail.work(resolve));
  const calls: readonly (readonly [string, () => unknown])[] = [
    ["not (name, data, options)", () => mail.add(...named)],
    ["not (name, data, options)", () => db.transaction((all) => all.in(mail).add(...named))],
    ["not (name, data, options)", () => mail.add("send", { to: "ada" } as never)],
    ["ageMs, count or both", () => mail.add(0, { keepCompleted: true as never })],
    ["ageMs, count or both", () => db.queue("other", { keepFailed: {} })],
    ["ageMs", () => mail.add(0, { keepCompleted: { age: 1, count: 1 } as never })],
    ["keepFailed.count", () => mail.add(0, { keepFailed: { count: Infinity } })],
    ["concurrency", () => mail.setGlobalConcurrency(0)],
    ["durationMs", () => mail.setGlobalRateLimit({ max: 1 } as never)],
    ["delayMs", () => new DelayedError(undefined as never)],
    ["delayMs", () => new RateLimitError({ delayMs: Number.NaN })],
    ["at most 8192 bytes", () => job.updateProgress("x".repeat(8191))],
    ["control characters", () => mail.schedule("a\nb", { everyMs: 100 })],
    ["queue.events()", () => mail.work(() => {}).on("progress" as never, () => {})],
  ];

  for (const [text, call] of calls) await expect(Promise.resolve().then(call)).rejects.toThrow(text);
});
