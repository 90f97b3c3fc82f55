/* `cancel` ends a job wherever it is. */
import { once } from "node:events";
import { newFolder, Program, useWorkplace } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import type { Job, Queue, QueueWorker, WorkOptions } from "../../src/index.ts";
import { drained, NO_JOBS, queueIn, until } from "./stage.ts";

const place = useWorkplace();

const KEPT = { keepCompleted: { count: 9 } };

const CANCELLED = {
  code: "ERR_HOLDFAST_JOB_UNAVAILABLE",
  message: expect.stringContaining("was cancelled"),
  facts: { reason: "cancelled" },
};

/** Prints each start, and the reason of each abort. No renewal of its lease could tell it of a cancel. */
const WORKER = `
  const db = await open(folder);
  (await db.queue("mail")).work(({ id, signal }) => new Promise((resolve) => {
    console.log(id);
    signal.onabort = () => resolve(console.log(signal.reason.message));
  }), { leaseMs: 1e9 });`;

/** A worker whose handlers throw once their signals abort. */
function obedient(mail: Queue, options?: WorkOptions): { jobs: Job[]; heard: string[]; worker: QueueWorker } {
  const [jobs, heard]: [Job[], string[]] = [[], []];
  const handler = async (job: Job): Promise<void> => {
    jobs.push(job);
    if (job.data !== "quick") await once(job.signal, "abort");
    job.signal.throwIfAborted();
  };
  const worker = mail.work(handler, { leaseMs: 1e9, ...options });
  for (const type of ["completed", "retried", "failed"] as const)
    worker.on(type, (...[{ id }]) => heard.push(`${type} ${id}`));
  return { jobs, heard, worker };
}

describe("a job that is not running", () => {
  test.each([
    ["waiting", 0],
    ["delayed", 3_600_000],
  ])("is gone if it was %s, and earlier and later waits say why", async (_state, delayMs) => {
    const { mail } = await queueIn(":memory:", KEPT);
    await mail.add(1, { id: "a", delayMs });
    const [early, events] = [mail.waitUntilFinished("a").catch((error) => error), mail.events({ id: "a" })];

    expect([await mail.cancel("a"), await mail.cancel("a")]).toEqual([true, false]);

    expect(await early).toMatchObject(CANCELLED);
    await expect(mail.waitUntilFinished("a")).rejects.toMatchObject(CANCELLED);
    expect(await Array.fromAsync(events)).toMatchObject([{ type: "removed", id: "a", isCancelled: true }]);
    expect([await mail.get("a"), await mail.counts()]).toEqual([undefined, NO_JOBS]);
  });

  test("is not tried again after an attempt has failed, and cannot be retried after the last", async () => {
    const { mail } = await queueIn(":memory:", { backoffMs: 3_600_000 });
    await Promise.all([mail.add(1, { id: "again" }), mail.add(1, { id: "last", attempts: 1 })]);
    await new Promise((resolve) =>
      mail.work(() => Promise.reject(new Error("no answer"))).on("failed", resolve),
    );

    expect(await Promise.all([mail.cancel("again"), mail.cancel("last")])).toEqual([true, true]);

    expect([await mail.promote("again"), await mail.retry("last")]).toEqual([false, false]);
    expect(await mail.counts()).toEqual(NO_JOBS);
  });

  test("keeps its result and its id if it has completed", async () => {
    const { mail } = await queueIn(":memory:", KEPT);
    await Promise.all([
      mail.add(1, { id: "a" }),
      mail.add(1, { id: "b", keepCompleted: false, keepIdMs: 1e6 }),
    ]);
    mail.work(() => "sent");
    await drained(mail);

    expect(await Promise.all(["a", "b", "none"].map((id) => mail.cancel(id)))).toEqual([false, false, false]);

    expect(await mail.waitUntilFinished("a")).toBe("sent");
    expect((await mail.add(1, { id: "b" })).isNew).toBe(false);
  });

  test("is not taken for a later job with its id", async () => {
    const { mail } = await queueIn();
    await Promise.all([mail.add(1, { id: "a" }), mail.cancel("a"), mail.add(2, { id: "a" })]);
    mail.work(() => {});
    await drained(mail);

    await expect(mail.waitUntilFinished("a")).rejects.toMatchObject({ facts: { reason: "unknown" } });
  });
});

describe("a running job", () => {
  test("aborts, is neither retried nor run again, and leaves the other jobs of its worker alone", async () => {
    const { mail } = await queueIn(":memory:", { ...KEPT, backoffMs: 0 });
    const { jobs, heard, worker } = obedient(mail, { concurrency: 2 });
    await Promise.all([mail.add(1, { id: "a" }), mail.add(1, { id: "other" })]);
    await until(() => jobs.length === 2);
    await mail.add(2, { id: "a", runAgain: true });
    const waited = mail.waitUntilFinished("a").catch((error) => error);

    expect(await mail.cancel("a")).toBe(true);

    expect(await waited).toMatchObject(CANCELLED);
    await mail.waitUntilFinished((await mail.add("quick", { id: "next" })).id);
    expect(jobs.map(({ id, signal }) => [id, signal.reason?.message])).toEqual([
      ["a", "the job was cancelled"],
      ["other", undefined],
      ["next", undefined],
    ]);
    await mail.cancel("other");
    await worker.close();
    expect([heard, await mail.counts()]).toEqual([["completed next"], { ...NO_JOBS, done: 1, completed: 1 }]);
  });

  test("does not count as completed if its handler returns before the worker has heard of the cancel", async () => {
    const { mail } = await queueIn();
    const heard: string[] = [];
    const worker = mail.work(({ id }) => (id === "a" ? mail.cancel(id) : undefined));
    worker.on("completed", ({ id }) => heard.push(id));

    await Promise.all([mail.add(1, { id: "a" }), mail.add(1, { id: "b" })]);

    await until(() => heard.includes("b"));
    expect([heard, await mail.counts()]).toEqual([["b"], { ...NO_JOBS, done: 1 }]);
  });

  test("aborts while its worker is closing, and so ends the close", async () => {
    const { mail } = await queueIn();
    const { jobs, worker } = obedient(mail);
    await mail.add(1, { id: "a" });
    await until(() => jobs.length === 1);

    await Promise.all([worker.close(), mail.cancel("a")]);

    expect([jobs[0]?.signal.aborted, await mail.counts()]).toEqual([true, NO_JOBS]);
  });

  test("is cancelled with a transaction's commit, and goes on if that fails", async () => {
    const { db, mail } = await queueIn();
    const { jobs, worker } = obedient(mail);
    await mail.add(1, { id: "a" });
    await until(() => jobs.length === 1);
    const failing = db.transaction(async (transaction) => {
      await transaction.in(mail).cancel("a");
      throw new Error("declined");
    });
    await expect(failing).rejects.toThrow("declined");
    expect([jobs[0]?.signal.aborted, (await mail.get("a"))?.state]).toEqual([false, "active"]);

    const answers = await db.transaction(async (transaction) => {
      const within = transaction.in(mail);
      const { id } = await within.add("never");
      return [
        await within.cancel("a"),
        (await within.add("quick", { id: "a" })).isNew,
        await within.cancel(id),
      ];
    });

    expect([answers, await drained(mail)]).toEqual([[true, true, true], { ...NO_JOBS, done: 1 }]);
    await worker.close();
    expect(jobs.map(({ data, signal }) => [data, signal.aborted])).toEqual([
      [1, true],
      ["quick", false],
    ]);
  });

  test("is replaced in a transaction whose function runs once, although its worker ends other jobs meanwhile", async () => {
    const { db, mail } = await queueIn();
    const other = await db.queue("mail", { independent: true, ...KEPT });
    const { jobs, worker } = obedient(mail, { concurrency: 2 });
    await mail.add(1, { id: "a" });
    await until(() => jobs.length === 1);
    let runsCount = 0;

    await db.transaction(async (transaction) => {
      runsCount += 1;
      await transaction.in(mail).cancel("a");
      void transaction.in(mail).add("quick", { id: "a" });
      await other.waitUntilFinished((await other.add("quick")).id);
    });

    expect([runsCount, await drained(mail)]).toMatchObject([1, { done: 2 }]);
    await worker.close();
    expect(jobs.map(({ signal }) => signal.aborted)).toEqual([true, false, false]);
  });

  test("stays active if a transaction throws before its cancel has resolved", async () => {
    const { db, mail } = await queueIn();
    const { jobs, worker } = obedient(mail);
    await mail.add(1, { id: "a" });
    await until(() => jobs.length === 1);

    const failing = db.transaction((transaction) => {
      void transaction.in(mail).cancel("a");
      throw new Error("declined");
    });

    await expect(failing).rejects.toThrow("declined");
    expect((await mail.get("a"))?.state).toBe("active");
    await worker.close({ signal: AbortSignal.abort() });
  });

  test("of a schedule does not end the schedule, and no longer holds its ticks back", async () => {
    const { mail } = await queueIn();
    const { jobs, worker } = obedient(mail);
    await mail.schedule("beat", { everyMs: 100, skipIfUnfinished: true });
    await until(() => jobs.length === 1);

    await mail.cancel(jobs[0]?.id ?? "");

    await until(() => jobs.length === 2);
    expect(jobs[1]?.id).not.toBe(jobs[0]?.id);
    await worker.close({ signal: AbortSignal.abort() });
  });

  test("frees its place among the active jobs, but its start still counts for the rate limit", async () => {
    const { mail } = await queueIn();
    await mail.setGlobalConcurrency(1);
    await mail.setGlobalRateLimit({ max: 2, durationMs: 3_600_000 });
    for (const id of ["a", "b", "c"]) await mail.add(1, { id });
    const { jobs, worker } = obedient(mail, { concurrency: 3 });

    for (const [index, id] of ["a", "b"].entries()) {
      await until(() => jobs.length > index);
      await mail.cancel(id);
      await until(() => jobs[index]?.signal.aborted === true);
    }

    await worker.close();
    expect([jobs.length, await mail.counts()]).toEqual([2, { ...NO_JOBS, waiting: 1 }]);
  });

  test("aborts in another process, also at a command", async () => {
    const folder = await newFolder();
    const { mail } = await queueIn(folder);
    await Promise.all([mail.add(1, { id: "a" }), mail.add(1, { id: "b" })]);
    const worker = new Program(folder, WORKER);
    expect(await worker.line()).toBe("a");

    await mail.cancel("a");
    expect([await worker.line(), await worker.line()]).toEqual(["the job was cancelled", "b"]);
    expect(await place.succeed(["queue", "cancel", folder, "mail", "b"])).toBe("cancelled 1 job\n");

    expect([await worker.line(), await mail.counts()]).toEqual(["the job was cancelled", NO_JOBS]);
  });

  test.each(["before", "after"])(
    "does not start again if its worker is killed %s the cancel",
    async (when) => {
      const folder = await newFolder();
      const { mail } = await queueIn(folder);
      await mail.add(1, { id: "a" });
      const worker = new Program(folder, WORKER.replace("signal.onabort =", ""));
      await worker.line();

      if (when === "after") await mail.cancel("a");
      worker.child.kill("SIGKILL");
      await worker.exit();
      if (when === "before") await mail.cancel("a");

      expect(await mail.counts()).toEqual(NO_JOBS);
      const { jobs } = obedient(mail);
      await mail.add("quick", { id: "next" });
      await drained(mail);
      expect(jobs.map(({ id }) => id)).toEqual(["next"]);
    },
  );
});
