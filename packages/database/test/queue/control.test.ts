/* Looking at jobs, changing them, and steering a queue. */
import { once } from "node:events";
import type { JobState } from "@holdfast/job-queue";
import { newFolder, Program } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import { type Job, type Queue, UnrecoverableError } from "../../src/index.ts";
import { drained, NO_JOBS, queueIn, until } from "./stage.ts";

const HOUR_MS = 3_600_000;

/** Runs the job with this id until the gate opens, and notes the data of all jobs. */
async function holding(mail: Queue, id: string): Promise<{ seen: unknown[]; open: () => void }> {
  const [seen, gate] = [[] as unknown[], Promise.withResolvers<void>()];
  await mail.add("first", { id });
  mail.work(({ data }) => seen.push(data) && gate.promise);
  await until(() => seen.length === 1);
  return { seen, open: () => gate.resolve() };
}

async function idsOf(mail: Queue, state: JobState, limit: number): Promise<string[][]> {
  const pages: string[][] = [];
  for (let cursor: string | undefined; pages.length === 0 || cursor !== undefined;) {
    const page = await mail.list(state, { cursor, limit });
    pages.push(page.jobs.map(({ id }) => id));
    ({ cursor } = page);
  }
  return pages;
}

describe("looking", () => {
  test("get and list show a job in each state, and nothing of one that is done", async () => {
    const { mail } = await queueIn(":memory:", { attempts: 1 });
    await mail.add(0, { id: "done", keepIdMs: HOUR_MS });
    await mail.add({ to: "ada" }, { id: "failed" });
    const worker = mail.work(({ id }) => (id === "failed" ? Promise.reject(new Error("no")) : 0));
    await drained(mail);
    await worker.close();
    const { open } = await holding(mail, "active");

    void mail.add(1, { id: "waiting", priority: -3 });
    void mail.add(2, { id: "delayed", delayMs: HOUR_MS });
    const jobs = await Promise.all(
      ["waiting", "delayed", "active", "failed", "done", "x"].map((id) => mail.get(id)),
    );

    const lists = await Promise.all(jobs.flatMap((job) => (job === undefined ? [] : mail.list(job.state))));
    open();
    expect(jobs).toMatchObject([
      { id: "waiting", state: "waiting", data: 1, priority: -3, attempts: 0 },
      { state: "delayed", priority: 0, dueAtMs: expect.toSatisfy((ms: number) => ms > Date.now()) },
      { state: "active", attempts: 1 },
      { state: "failed", data: { to: "ada" }, error: "no", failedAtMs: expect.any(Number) },
      undefined,
      undefined,
    ]);
    expect(lists).toEqual(jobs.slice(0, 4).map((job) => ({ jobs: [job] })));
  });

  test("a cursor gives each job once, in the order of their starts, also after its job was removed", async () => {
    const { mail } = await queueIn();
    await Promise.all(
      [0, 5, 0, -1, 5, 0, 0].map((priority, index) => mail.add(0, { id: `é${index}`, priority })),
    );
    expect(await idsOf(mail, "waiting", 3)).toEqual([["é1", "é4", "é0"], ["é2", "é5", "é6"], ["é3"]]);
    const { cursor } = await mail.list("waiting", { limit: 3 });

    await Promise.all([mail.remove("é0"), mail.remove("é2")]);

    expect((await mail.list("waiting", { cursor })).jobs.map(({ id }) => id)).toEqual(["é5", "é6", "é3"]);
    await expect(mail.list("failed", { cursor })).rejects.toThrow(
      "cursor must come from a list of failed jobs",
    );
  });

  test("wrong states, cursors, priorities, limits and ids are refused with the cause", async () => {
    const { mail } = await queueIn();

    await expect(mail.list("done" as JobState)).rejects.toThrow(/^state must be "waiting"/);
    await expect(mail.list("failed", { cursor: "failed:0:q%2F%" })).rejects.toThrow(/^cursor must/);
    await expect(mail.list("failed", { limit: 0 })).rejects.toThrow(/^limit must/);
    for (const priority of [101, 0.5, Number.NaN])
      await expect(mail.add(0, { priority })).rejects.toThrow(/^priority must be .*-100.*100/);
    await expect(mail.add(0, { timeoutMs: 0 })).rejects.toThrow(/^timeoutMs must/);
    await expect(mail.add(0, { replace: true })).rejects.toThrow("replace needs the option id");
    for (const id of ["", "\ud800"]) await expect(mail.get(id)).rejects.toThrow(/^id must/);
  });
});

describe("changing", () => {
  test("a removed job never starts and frees its id, and a running one is not removed", async () => {
    const { mail } = await queueIn();
    const { seen, open } = await holding(mail, "running");
    for (const id of ["a", "b", "c"]) void mail.add(id, { id });
    void mail.add("later", { id: "later", delayMs: 1 });

    const removed = await Promise.all(["running", "a", "c", "later", "a"].map((id) => mail.remove(id)));
    await mail.add("again", { id: "a" });
    open();

    expect(removed).toEqual([false, true, true, true, false]);
    expect([await drained(mail), seen]).toEqual([{ ...NO_JOBS, done: 3 }, ["first", "b", "again"]]);
  });

  test("replace moves a job to another time, also twice in one transaction", async () => {
    const { db, mail } = await queueIn();
    await mail.add("soon", { id: "a" });
    expect(await mail.add("tomorrow", { id: "a", delayMs: HOUR_MS, replace: true })).toEqual({
      id: "a",
      isNew: true,
    });
    expect(await mail.counts()).toEqual({ ...NO_JOBS, delayed: 1 });

    await db.transaction((own) => {
      for (const data of ["now", "at once"]) void own.in(mail).add(data, { id: "a", replace: true });
    });

    expect(await mail.counts()).toEqual({ ...NO_JOBS, waiting: 1 });
    expect(await new Promise((resolve) => mail.work(resolve))).toMatchObject({ data: "at once" });
  });

  test("changes that arrive while their job runs make it run once more, with the last data", async () => {
    const { mail } = await queueIn();
    const { seen, open } = await holding(mail, "a");

    const dropped = await mail.add("dropped", { id: "a", replace: true });
    const added = await Promise.all(
      ["second", "third"].map((data) => mail.add(data, { id: "a", runAgain: true })),
    );
    open();

    expect([dropped, ...added].map(({ isNew }) => isNew)).toEqual([false, true, true]);
    expect([await drained(mail), seen]).toEqual([{ ...NO_JOBS, done: 2 }, ["first", "third"]]);
  });

  test("a change that arrives while its job waits for a retry is not lost, and has all attempts", async () => {
    const { mail } = await queueIn(":memory:", { backoffMs: HOUR_MS });
    await mail.add("old", { id: "a" });
    mail.work(() => Promise.reject(new Error("no")));
    await until(async () => (await mail.counts()).delayed === 1);
    const before = await mail.get("a");

    await mail.add("new", { id: "a", runAgain: true });

    expect(await mail.get("a")).toEqual({
      ...before,
      data: "new",
      attempts: 0,
      error: undefined,
      stack: undefined,
    });
  });

  test("a transaction cancels a job together with its other writes, or not at all", async () => {
    const { db, mail } = await queueIn();
    await mail.add("remind", { id: "a", delayMs: HOUR_MS });
    const close = (isRefused: boolean): Promise<boolean[]> =>
      db.transaction(async (transaction) => {
        const outcomes = await Promise.all(["a", "b"].map((id) => transaction.in(mail).remove(id)));
        if (isRefused) throw new Error("refused");
        return outcomes;
      });

    await expect(close(true)).rejects.toThrow("refused");
    expect(await mail.counts()).toEqual({ ...NO_JOBS, delayed: 1 });
    expect([await close(false), await mail.counts()]).toEqual([[true, false], NO_JOBS]);
  });

  test("a failed job keeps the cause of its error, and an error without a message its name", async () => {
    const { mail } = await queueIn(":memory:", { attempts: 1 });
    await mail.add(0, { id: "a" });
    await mail.add(1, { id: "b" });
    const errors = [new Error("fetch failed", { cause: new Error("refused") }), new AggregateError([])];
    mail.work(({ data }) => Promise.reject(errors[Number(data)]));
    await drained(mail);

    expect(await mail.failed()).toMatchObject([
      { error: "fetch failed", stack: expect.stringContaining("Error: refused") },
      { error: "AggregateError" },
    ]);
  });

  test("runAgain adds nothing to a job that has yet to start, and takes the place of a failed one", async () => {
    const { mail } = await queueIn(":memory:", { attempts: 1 });
    await mail.add("outdated", { id: "a" });
    expect((await mail.add("bad", { id: "a", runAgain: true })).isNew).toBe(false);
    mail.work(({ data }) => (data === "bad" ? Promise.reject(new Error("no")) : 0));
    expect(await drained(mail)).toEqual({ ...NO_JOBS, failed: 1 });

    await mail.add("good", { id: "a", runAgain: true });

    expect(await drained(mail)).toEqual({ ...NO_JOBS, done: 1 });
  });

  test("urgent jobs start first, also those that were delayed, and each priority keeps its order", async () => {
    const { mail } = await queueIn();
    const { seen, open } = await holding(mail, "a");
    for (const [data, priority] of Object.entries({ low: -1, one: 0, high: 7, two: 0, higher: 100, next: 7 }))
      void mail.add(data, { priority });
    await mail.add("due", { id: "due", priority: 50, delayMs: 1 });
    const { dueAtMs = 0 } = (await mail.get("due")) ?? {};
    await until(() => Date.now() > dueAtMs);

    open();

    await drained(mail);
    expect(seen).toEqual(["first", "higher", "due", "high", "next", "one", "two", "low"]);
  });
});

describe("ending", () => {
  test.each([
    [{ timeoutMs: 20 }, { timeoutMs: HOUR_MS }],
    [{}, { timeoutMs: 20 }],
  ])(
    "a handler that hangs is aborted, fails its attempt and frees its place: %j, %j",
    async (ofJob, ofWorker) => {
      const { mail } = await queueIn(":memory:", { attempts: 2, backoffMs: 0 });
      await mail.add("hangs", ofJob);
      const jobs: Job[] = [];

      const worker = mail.work((job) => new Promise(() => jobs.push(job)), ofWorker);

      expect(await drained(mail)).toEqual({ ...NO_JOBS, failed: 1 });
      await worker.close();
      expect(jobs.map(({ signal }) => signal.reason.name)).toEqual(["TimeoutError", "TimeoutError"]);
      expect(await mail.failed()).toMatchObject([{ error: "the attempt has timed out after 20 ms" }]);
    },
  );

  test("a listener of the signal hears of the timeout", async () => {
    const { mail } = await queueIn(":memory:", { attempts: 1, timeoutMs: 20 });
    await mail.add(0);

    const aborted = new Promise((resolve) => mail.work(({ signal }) => once(signal, "abort").then(resolve)));

    expect(await aborted).toHaveLength(1);
  });

  test("an UnrecoverableError fails a job at its first attempt", async () => {
    const { mail } = await queueIn(":memory:", { attempts: 9 });
    await mail.add(0);

    mail.work(() => Promise.reject(new UnrecoverableError("no such user")));

    await drained(mail);
    expect(await mail.failed()).toMatchObject([{ attempts: 1, error: "no such user" }]);
  });
});

test("a pause holds for the workers of other processes, and lets the running job end", async () => {
  const folder = await newFolder();
  const { mail } = await queueIn(folder);
  await mail.add("running");
  const worker = new Program(
    folder,
    `(await (await open(folder)).queue("mail")).work(async ({ data }) => {
      console.log(data);
      if (data === "running") await new Promise((resolve) => process.stdin.once("data", resolve));
    });`,
  );
  await worker.line();

  await Promise.all([mail.pause(), mail.add("held")]);
  worker.child.stdin?.write("end");

  // The step that ends a job would take the next one.
  await until(async () => (await mail.counts()).done > 0);
  expect([await mail.isPaused(), await mail.counts()]).toEqual([true, { ...NO_JOBS, waiting: 1, done: 1 }]);
  await mail.resume();
  expect(await worker.line()).toBe("held");
});
