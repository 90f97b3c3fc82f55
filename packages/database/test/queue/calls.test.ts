/* The calls of a queue, in one process. */
import { once } from "node:events";
import { newFolder } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import type { Job, QueueTransaction } from "../../src/index.ts";
import { openHere, openPatiently } from "../stage.ts";
import { drained, NO_JOBS, queueIn, until } from "./stage.ts";

const HOUR_MS = 3_600_000;

describe("adding", () => {
  test("jobs run in the order of their calls, with their id and a copy of their data", async () => {
    const { mail } = await queueIn<{ to: number }>();
    const data = { to: 0 };
    const added = await Promise.all([1, 2, 3].map((to) => mail.add(Object.assign(data, { to }))));
    expect(await mail.counts()).toEqual({ ...NO_JOBS, waiting: 3 });
    const jobs: Job[] = [];

    mail.work((job) => jobs.push(job));

    expect(await drained(mail)).toEqual({ ...NO_JOBS, done: 3 });
    expect(jobs).toMatchObject(added.map(({ id }, index) => ({ id, data: { to: index + 1 }, attempt: 1 })));
  });

  test("an id is taken until its job is done, or for keepIdMs longer", async () => {
    const { mail } = await queueIn();
    const first = [mail.add(0), mail.add(1, { id: "a" }), mail.add(2, { id: "a" })];
    await mail.add(3, { id: "kept", keepIdMs: HOUR_MS });
    expect(await Promise.all(first.slice(1))).toEqual([
      { id: "a", isNew: true },
      { id: "a", isNew: false },
    ]);
    const seen: unknown[] = [];

    mail.work(({ data }) => seen.push(data));
    await drained(mail);
    await mail.add(4, { id: "a" });
    await mail.add(5, { id: "kept" });

    await drained(mail);
    expect(seen).toEqual([0, 1, 3, 4]);
  });

  test("delayed jobs start when they are due, also before one that was added earlier", async () => {
    const { mail } = await queueIn<number>();
    const earlyMs: number[] = [];
    mail.work(({ data }) => earlyMs.push(data - Date.now()), { concurrency: 2 });

    for (const delayMs of [HOUR_MS, 300, 50, 300, 1]) await mail.add(Date.now() + delayMs, { delayMs });

    await until(async () => (await mail.counts()).done === 4);
    expect(Math.max(...earlyMs)).toBeLessThanOrEqual(0);
    expect(await mail.counts()).toEqual({ ...NO_JOBS, delayed: 1, done: 4 });
  });

  test("a job is added if and only if its transaction commits, also when the body does not wait", async () => {
    const { db, mail } = await queueIn();
    const refused = db.transaction(async (transaction) => {
      await transaction.in(mail).add("never");
      throw new Error("no");
    });
    await expect(refused).rejects.toThrow("no");

    await db.transaction((transaction) => {
      transaction.put("order", 1);
      void transaction.in(mail).add("a", { id: "a" });
      void transaction.in(mail).add("again", { id: "a" });
      void mail.add("b", { transaction });
      void mail.add("c", { transaction, delayMs: HOUR_MS });
    });

    expect(await mail.counts()).toEqual({ ...NO_JOBS, waiting: 2, delayed: 1 });
  });

  test("many transactions add at once", async () => {
    const { db, mail } = await queueIn();

    await Promise.all(
      Array.from({ length: 100 }, (_, index) => db.transaction((own) => own.in(mail).add(index))),
    );

    expect(await mail.counts()).toEqual({ ...NO_JOBS, waiting: 100 });
  });

  test("a transaction refuses a job after its end, and a queue of another location", async () => {
    const [{ db, mail }, other] = [await queueIn(), await queueIn()];

    const late: QueueTransaction = await db.transaction((transaction) => transaction.in(mail));

    expect(() => late.add(1)).toThrow("the transaction has ended");
    await expect(db.transaction((transaction) => transaction.in(other.mail))).rejects.toThrow(
      "same location",
    );
  });

  test("closing the database waits for the jobs that are being added", async () => {
    const folder = await newFolder();
    const { db, mail } = await queueIn(folder);

    await Promise.all([mail.add(1), mail.add(2), mail.add(3), db.close()]);

    await expect(mail.add(4)).rejects.toMatchObject({ code: "ERR_HOLDFAST_CLOSED" });
    expect((await (await queueIn(folder)).mail.counts()).waiting).toBe(3);
  });

  test("bad data, names and options are refused, and nothing is added", async () => {
    const { db, mail } = await queueIn();
    const cycle: unknown[] = [];
    cycle.push(cycle);

    for (const data of [undefined, Symbol("a"), cycle])
      await expect(mail.add(data)).rejects.toThrow(/^data(?: must be| is a symbol|\[0\] is a cycle)/);
    for (const options of [
      { delay: 5 },
      { delayMs: -1 },
      { attempts: 0 },
      { id: "" },
      { id: "x".repeat(257) },
    ])
      await expect(mail.add(1, options)).rejects.toThrow(Object.keys(options)[0]);
    await expect(mail.add(1, { signal: AbortSignal.abort() })).rejects.toThrow("cancelled");
    await expect(db.queue("a:b")).rejects.toThrow(/^name must be/);
    expect(() => mail.work(() => {}, { concurrency: 1001 })).toThrow(/^concurrency must be/);
    await expect(db.transaction((transaction) => void mail.add(cycle, { transaction }))).rejects.toThrow(
      TypeError,
    );

    expect(await mail.counts()).toEqual(NO_JOBS);
  });
});

describe("failing", () => {
  test("the pauses between attempts grow, and the last error is kept", async () => {
    const { mail } = await queueIn(":memory:", { attempts: 4, backoffMs: 40 });
    const startsMs: number[] = [];
    await mail.add({ to: "ada" }, { id: "a" });

    mail.work(({ attempt }) => {
      startsMs.push(Date.now());
      throw new Error(`refused ${attempt}`);
    });

    expect(await drained(mail)).toEqual({ ...NO_JOBS, failed: 1 });
    for (const [index, pauseMs] of [40, 80, 160].entries())
      expect(Number(startsMs[index + 1]) - Number(startsMs[index])).toBeGreaterThanOrEqual(pauseMs);
    const failed = await mail.failed();
    expect(failed).toMatchObject([{ id: "a", data: { to: "ada" }, attempts: 4, error: "refused 4" }]);
    expect(JSON.parse(JSON.stringify(failed))).toEqual(failed);
  });

  test("failed jobs are listed in pages, retried and removed", async () => {
    const { mail } = await queueIn(":memory:", { attempts: 1 });
    for (const id of ["a", "b", "c"]) await mail.add(null, { id });
    const reasons: Record<string, unknown> = { b: { code: 7 } };
    const failing = mail.work(({ id }) => Promise.reject(reasons[id]));
    await drained(mail);
    await failing.close();
    expect(await mail.failed({ after: "a", limit: 1 })).toMatchObject([{ id: "b", error: "{ code: 7 }" }]);
    expect((await mail.add(null, { id: "a" })).isNew).toBe(false);

    const results = [
      await mail.retry("a"),
      await mail.retry("a"),
      await mail.remove("b"),
      await mail.remove("b"),
    ];

    expect(results).toEqual([true, false, true, false]);
    const jobs: Job[] = [];
    mail.work((job) => jobs.push(job));
    expect(await drained(mail)).toEqual({ ...NO_JOBS, done: 1, failed: 1 });
    expect(jobs).toMatchObject([{ id: "a", attempt: 1 }]);
  });

  test("a worker whose queue is destroyed says so once, and goes on with the next queue of that name", async () => {
    const { db, mail } = await queueIn();
    const [errors, begun] = [[] as Error[], Promise.withResolvers<void>()];
    const handler = ({ data, signal }: Job): unknown => {
      begun.resolve();
      return data === "old" && new Promise<void>((resolve) => signal.addEventListener("abort", resolve));
    };
    const worker = mail.work(handler, { onError: (error) => errors.push(error) });
    await mail.add("old");
    await begun.promise;

    await db.destroyDataset("queues/mail");
    await until(() => errors.length > 0);
    const next = await db.queue("mail");
    await next.add("new");

    expect(await drained(next)).toEqual({ ...NO_JOBS, done: 1 });
    await worker.close();
    expect(errors).toMatchObject([{ code: "ERR_HOLDFAST_DATASET_DESTROYED" }]);
  });
});

describe("workers", () => {
  test("a worker runs as many jobs as its concurrency, and closes when they have ended", async () => {
    const { mail } = await queueIn();
    await Promise.all([1, 2, 3, 4, 5].map((data) => mail.add(data)));
    const gate = Promise.withResolvers<void>();
    const jobs: Job[] = [];
    const worker = mail.work((job) => jobs.push(job) && gate.promise, { concurrency: 3 });
    await until(() => jobs.length === 3);

    const closed = worker.close();
    expect(await mail.counts()).toEqual({ ...NO_JOBS, waiting: 2, active: 3 });
    gate.resolve();
    await closed;

    expect(await mail.counts()).toEqual({ ...NO_JOBS, waiting: 2, done: 3 });
    expect(jobs.filter(({ signal }) => signal.aborted)).toEqual([]);
  });

  test("closing the database lets a running job go on using it", async () => {
    const folder = await newFolder();
    const { db, mail } = await queueIn(folder);
    const [started, gate] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    mail.work(async () => {
      started.resolve();
      await gate.promise;
      await db.put("sent", true);
    });
    await mail.add(1);
    await started.promise;

    const closed = db.close();
    gate.resolve();
    await closed;

    const again = await queueIn(folder);
    expect([await again.db.get("sent"), await again.mail.counts()]).toEqual([true, { ...NO_JOBS, done: 1 }]);
  });

  test("a close that is cancelled gives the jobs back, and their attempts do not count", async () => {
    const { mail } = await queueIn(":memory:", { attempts: 2 });
    const started = Promise.withResolvers<Job>();
    const worker = mail.work((job) => new Promise(() => started.resolve(job)));
    await mail.add(1);
    const { signal } = await started.promise;

    await worker.close({ signal: AbortSignal.abort() });

    expect([signal.aborted, await mail.counts()]).toEqual([true, { ...NO_JOBS, waiting: 1 }]);
    expect(await new Promise((resolve) => mail.work(resolve))).toMatchObject({ attempt: 1 });
  });

  test("a job with one attempt is not started again after a close that has given it back", async () => {
    const { mail } = await queueIn(":memory:", { attempts: 1 });
    const started = Promise.withResolvers<void>();
    const worker = mail.work(() => new Promise(() => started.resolve()));
    await mail.add(1);
    await started.promise;

    await worker.close({ signal: AbortSignal.abort() });

    expect(await mail.counts()).toEqual({ ...NO_JOBS, failed: 1 });
    expect(await mail.failed()).toMatchObject([{ attempts: 1, error: expect.stringContaining("closed") }]);
  });

  test("workers take the jobs of more queues than can be watched", { tags: "long" }, async () => {
    const db = await openHere(await newFolder());
    const queues = await Promise.all(Array.from({ length: 300 }, (_, index) => db.queue(`of-${index}`)));
    let doneCount = 0;
    for (const queue of queues) queue.work(() => (doneCount += 1));

    for (const queue of queues) await queue.add(0);

    await until(() => doneCount === queues.length);
    expect(await db.watch().ready).toEqual(expect.any(String));
  });

  test("an idle worker is woken by a job that is too long for the server, and by one of a transaction", async () => {
    const { db, mail } = await queueIn<string>(await newFolder());
    const lengths: number[] = [];
    mail.work(({ data }) => lengths.push(data.length));

    for (const length of [1, 300_000, 60_000]) {
      await mail.add("x".repeat(length));
      await drained(mail);
      await db.transaction((own) => own.in(mail).add("x".repeat(length + 1)));
      await drained(mail);
    }

    expect(lengths).toEqual([1, 2, 300_000, 300_001, 60_000, 60_001]);
  });

  test("a database that closes without waiting aborts the signals of its jobs", async () => {
    const folder = await newFolder();
    await openHere(folder);
    const db = await openPatiently(folder);
    const mail = await db.queue("mail");
    await mail.add(1);
    const started = Promise.withResolvers<Job>();
    mail.work((job) => new Promise(() => started.resolve(job)));
    const aborted = once((await started.promise).signal, "abort");

    await expect(db.close({ signal: AbortSignal.abort() })).rejects.toThrow("cancelled");

    await aborted;
  });

  test("several workers share the jobs, and each job runs once", async () => {
    const { mail } = await queueIn<number>();
    const seen: number[] = [];
    for (const concurrency of [1, 4, 16]) mail.work(({ data }) => seen.push(data), { concurrency });
    const all = Array.from({ length: 300 }, (_, index) => index);

    await Promise.all(all.map((data) => mail.add(data, { delayMs: data % 3 })));

    expect(await drained(mail)).toEqual({ ...NO_JOBS, done: 300 });
    expect(seen.toSorted((left, right) => left - right)).toEqual(all);
  });
});
