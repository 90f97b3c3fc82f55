import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { newFolder, Program } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import { SessionStore, KeyvHoldfast } from "../adapters.ts";
import type { Database } from "../../src/index.ts";
import { openHere } from "../stage.ts";
import { drained, NO_JOBS, until } from "./stage.ts";

const MAX_SIZE_BYTES = 16 * 1024 * 1024;

const NO_SPACE = "ERR_HOLDFAST_NO_SPACE";

/** Writes ever smaller texts until each size is refused. Resolves with the number of those that were taken. */
async function fill(write: (text: string, index: number) => Promise<unknown>): Promise<number> {
  let count = 0;
  for (const sizeBytes of [40_000, 2000, 100])
    await expect(async () => {
      for (; ; count += 1) await write(randomBytes(sizeBytes / 2).toString("hex"), count);
    }).rejects.toMatchObject({ code: NO_SPACE, message: expect.stringContaining("maxSizeBytes") });
  return count;
}

/** Fills the database with other data. Its room comes back when the small segments are merged, so once is not enough. */
async function fillUp(db: Database): Promise<void> {
  for (let round = 0; (await fill((text, index) => db.put(`${round}/${index}`, text))) > 0;) round += 1;
}

async function smallDatabase(): Promise<Database> {
  return await openHere(await newFolder(), { maxSizeBytes: MAX_SIZE_BYTES });
}

describe("a database that is full", () => {
  test("a queue that has filled it drains, and then takes jobs again", async () => {
    const mail = await (await smallDatabase()).queue("mail");
    const count = await fill((text) => mail.add(text));
    const errors: Error[] = [];

    mail.work(() => {}, { concurrency: 4, onError: (error) => errors.push(error) });

    expect(await drained(mail)).toEqual({ ...NO_JOBS, done: count });
    expect(errors).toEqual([]);
    expect((await mail.add("x".repeat(40_000))).isNew).toBe(true);
  });

  test("running and waiting jobs can be cancelled, and jobs fail under a worker's rule for keeping them", async () => {
    const db = await smallDatabase();
    const mail = await db.queue("mail", { attempts: 1 });
    await Promise.all(Array.from({ length: 200 }, (_, index) => mail.add(index, { id: `job-${index}` })));
    await fillUp(db);
    const errors: Error[] = [];
    (await db.queue("mail", { keepFailed: { count: 1000 } }))
      .work(
        ({ data, signal }) => (data === 0 ? once(signal, "abort") : Promise.reject(new Error("refused"))),
        {
          onError: (error) => errors.push(error),
        },
      )
      .on("failed", () => {});
    await until(async () => (await mail.counts()).active === 1);

    expect([await mail.cancel("job-1"), await mail.cancel("job-0")]).toEqual([true, true]);

    expect([await drained(mail), errors]).toEqual([{ ...NO_JOBS, failed: 198 }, []]);
  });

  test("jobs whose results find no room complete once, and their waiters and their worker are told", async () => {
    const mail = await (await smallDatabase()).queue("mail", { keepCompleted: { count: 1000 } });
    const jobs = await Promise.all(Array.from({ length: 40 }, (_, index) => mail.add(index)));
    const outcomes = jobs.map(({ id }) =>
      mail.waitUntilFinished(id).then(
        () => "result",
        ({ code }) => code,
      ),
    );
    const errors: Error[] = [];

    mail.work(({ data }) => randomBytes(data ? 250_000 : 1).toString("hex"), {
      onError: (error) => errors.push(error),
    });

    expect(new Set(await Promise.all(outcomes))).toEqual(new Set(["result", "ERR_HOLDFAST_JOB_UNAVAILABLE"]));
    expect(await mail.counts()).toMatchObject({ ...NO_JOBS, done: 40 });
    expect(errors[0]).toMatchObject({ facts: { reason: "not-kept" }, cause: { code: NO_SPACE } });
  });

  test("a program that keeps adding jobs does not hold the worker to one job between two refusals", async () => {
    const mail = await (await smallDatabase()).queue("mail");
    const addLarge = (): Promise<unknown> => mail.add(randomBytes(200_000).toString("hex"));
    await Promise.all(Array.from({ length: 2000 }, (_, index) => mail.add(index)));
    let startsCount = 0;
    mail.work(() => (startsCount += 1));
    await until(() => startsCount > 0);
    await expect(async () => {
      for (;;) await addLarge();
    }).rejects.toMatchObject({ code: NO_SPACE });
    const countBefore = startsCount;

    await Promise.allSettled([addLarge()]);

    expect(startsCount).toBeGreaterThanOrEqual(Math.min(2000, countBefore + 4));
  });

  test("a worker in a process that does not serve drains it too", async () => {
    const folder = await newFolder();
    const db = await openHere(folder, { maxSizeBytes: 2 * MAX_SIZE_BYTES });
    const mail = await db.queue("mail");
    const count = await fill((text) => mail.add(text));

    const worker = new Program(
      folder,
      `const db = await open(folder, { maxSizeBytes: ${2 * MAX_SIZE_BYTES} });
      (await db.queue("mail")).work(() => {}, { concurrency: 8, onError: (error) => console.log(error.code) });`,
    );

    expect(await Promise.race([drained(mail), worker.line()])).toEqual({ ...NO_JOBS, done: count });
  });

  test("jobs are tried again and fail with a short reason, and failed jobs are retried and removed", async () => {
    const db = await smallDatabase();
    const mail = await db.queue("mail", { attempts: 2, backoffMs: 0 });
    await Promise.all(Array.from({ length: 200 }, (_, index) => mail.add(index, { id: `job-${index}` })));
    await fillUp(db);
    const errors: Error[] = [];

    const worker = mail.work(() => Promise.reject(new Error(`no route to ${"é".repeat(1900)}`)), {
      concurrency: 100,
      onError: (error) => errors.push(error),
    });
    expect(await drained(mail)).toEqual({ ...NO_JOBS, failed: 200 });
    await worker.close();
    const short = (await mail.failed()).find(({ stack }) => stack === undefined);
    await fillUp(db);

    expect(errors).toEqual([]);
    expect(short).toMatchObject({ attempts: 2, error: expect.stringMatching(/^no route to é{20,60}$/) });
    expect([await mail.retry("job-1"), await mail.remove("job-2")]).toEqual([true, true]);
    expect(await mail.counts()).toEqual({ ...NO_JOBS, waiting: 1, failed: 198 });
  });

  test("sessions are destroyed, and entries of a cache are deleted and cleared", async () => {
    const db = await smallDatabase();
    const [sessions, cache] = [new SessionStore(db), new KeyvHoldfast(db)];
    await sessions.set("ada", { cookie: { originalMaxAge: null } });
    await cache.setMany(["a", "b", "c"].map((key) => ({ key, value: key })));
    await fillUp(db);

    expect(await cache.delete("a")).toBe(true);
    await fillUp(db);
    await cache.clear();
    await fillUp(db);
    await sessions.destroy("ada");

    expect(await sessions.get("ada")).toBeNull();
    expect(await cache.hasMany(["a", "b", "c"])).toEqual([false, false, false]);
  });

  test("a transaction that adds a job is refused for lack of space, and not for a conflict with itself", async () => {
    const db = await smallDatabase();
    const mail = await db.queue("mail");
    const add = (text: string): Promise<unknown> =>
      db.transaction((transaction) => transaction.in(mail).add(text));
    await fill((text) => mail.add(text));

    expect(await fill(add)).toBeLessThan(1000);
  });

  test("the orders that it has refused have no jobs, and the others have one each", async () => {
    const db = await smallDatabase();
    const mail = await db.queue("mail");

    const count = await fill((text, index) =>
      db.transaction(async (transaction) => {
        transaction.put(`order/${index}`, 0);
        await transaction.in(mail).add(text, { id: index % 2 === 0 ? String(index) : undefined });
      }),
    );

    expect([await db.count(), await mail.counts()]).toEqual([count, { ...NO_JOBS, waiting: count }]);
  });

  test("a transaction that deletes in a dataset with a limit may not add other data", async () => {
    const db = await smallDatabase();
    const limited = await db.dataset("limited", { limitBytes: 100_000 });
    await limited.put("a", 1);
    await fillUp(db);

    const moved = limited.transaction((transaction) => {
      transaction.delete("a");
      transaction.in(db).put("large", "x".repeat(60_000));
    });

    await expect(moved).rejects.toMatchObject({ code: NO_SPACE });
  });
});

test("a new queue is not refused for lack of space while the database can grow", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  // The journals of further processes take all that new data may have.
  for (let count = 1; count <= 4; count += 1) {
    const other = new Program(folder, `await open(folder); console.log("open"); process.stdin.resume();`);
    expect(await other.line()).toBe("open");

    expect(await (await db.queue(`mail-${count}`)).counts()).toEqual(NO_JOBS);
  }
});

test("a result that finds no space costs neither the next results nor its own id", async () => {
  const mail = await (await smallDatabase()).queue<number>("mail", { keepCompleted: { count: 100 } });
  const errors: Error[] = [];
  mail.work(({ data }) => randomBytes(data).toString("hex"), { onError: (error) => errors.push(error) });
  const run = async (id: string, sizeBytes: number) =>
    mail.waitUntilFinished((await mail.add(sizeBytes, { id })).id);
  let count = 0;

  await expect(async () => {
    for (; ; count += 1) await run(`large-${count}`, 500_000);
  }).rejects.toMatchObject({ facts: { reason: "not-kept" } });

  const id = `large-${count}`;
  expect(await run("small", 1)).toHaveLength(2);
  expect(await run("medium", 2000)).toHaveLength(4000);
  expect(await mail.get(id)).toMatchObject({ state: "completed", isResultLost: true });
  expect((await mail.add(1, { id })).isNew).toBe(false);
  await expect(mail.waitUntilFinished(id)).rejects.toMatchObject({ facts: { reason: "not-kept" } });
  expect(errors).toMatchObject([{ facts: { id } }]);
});

test("clean frees the space of kept jobs on a full database", async () => {
  const db = await smallDatabase();
  const mail = await db.queue("mail", { keepCompleted: { count: 1000 } });
  await Promise.all(Array.from({ length: 300 }, () => mail.add(randomBytes(2000).toString("hex"))));
  const worker = mail.work(() => {}, { concurrency: 16 });
  await drained(mail);
  await worker.close();
  await fillUp(db);

  expect(await mail.clean("completed")).toBe(300);

  await expect.poll(() => mail.add("x".repeat(40_000))).toMatchObject({ isNew: true });
});
