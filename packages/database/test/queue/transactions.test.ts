/* Jobs that are added and removed within transactions. */
import { once } from "node:events";
import { newFolder, Program } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import type { Database, Job, JobOptions, Queue } from "../../src/index.ts";
import { evictable } from "../stage.ts";
import { drained, NO_JOBS, queueIn, until } from "./stage.ts";

const HOUR_MS = 3_600_000;

const PLACES: Record<string, () => Promise<Database>> = {
  "a lone process": async () => (await queueIn(await newFolder())).db,
  "a member that is not the server": async () => (await evictable()).db,
};

async function waitingData(queue: Queue): Promise<unknown[]> {
  return (await queue.list("waiting", { limit: 10_000 })).jobs.map(({ data }) => data);
}

describe.each(Object.entries(PLACES))("in %s", (_place, openDatabase) => {
  const opened = async (): Promise<{ db: Database; mail: Queue; independent: Queue }> => {
    const db = await openDatabase();
    return { db, mail: await db.queue("mail"), independent: await db.queue("mail", { independent: true }) };
  };

  test("the functions of transactions that add to one queue run once, whatever the options of their jobs", async () => {
    const { db, mail, independent } = await opened();
    const other = await db.queue("other");
    const later = { delayMs: HOUR_MS };
    const kinds: ((id: string) => JobOptions)[] = [
      () => ({}),
      () => ({ priority: 2 }),
      () => later,
      (id) => ({ id }),
      (id) => ({ id, runAgain: true }),
      (id) => ({ id: `old ${id}`, replace: true, ...later }),
    ];
    const options = kinds.flatMap((kind, index) => ["a", "b", "c"].map((name) => kind(`${name}${index}`)));
    for (const { id } of options.slice(-3)) await mail.add("old", { id, ...later });
    mail.work(() => {});
    let runsCount = 0;

    const added = await Promise.all(
      options.map((each, index) =>
        db.transaction(async (tx) => {
          runsCount += 1;
          tx.put(`order/${index}`, index);
          void tx.in(other).add(index);
          const { isNew } = await tx.in(mail).add(index, each);
          await independent.add("between");
          return isNew;
        }),
      ),
    );

    expect([runsCount, added]).toEqual([18, options.map(() => true)]);
    await until(async () => (await mail.counts()).done === 30);
    expect(await mail.counts()).toEqual({ ...NO_JOBS, delayed: 6, done: 30 });
    expect(await other.counts()).toEqual({ ...NO_JOBS, waiting: 18 });
  });

  test("of the transactions that add one id, one is told that its job is new", async () => {
    const { db, mail } = await opened();

    await Promise.all(
      Array.from({ length: 10 }, (_, index) =>
        db.transaction(async (tx) => {
          if ((await tx.in(mail).add(index, { id: "a" })).isNew) tx.put(`winner/${index}`, index);
        }),
      ),
    );

    const winners = await db.page({ prefix: "winner/", limit: 10 });
    expect(winners).toHaveLength(1);
    expect(await waitingData(mail)).toEqual([winners[0]?.value]);
  });

  test("a function that runs again for a conflict of its own adds one job, in the order of the commits", async () => {
    const { db, mail } = await opened();

    await Promise.all(
      Array.from({ length: 20 }, () =>
        db.transaction(async (tx) => {
          const number = (await tx.count({ prefix: "order/" })) + (await tx.increment("count"));
          tx.put(`order/${number}`, 0);
          await tx.in(mail).add(number);
        }),
      ),
    );

    expect(await waitingData(mail)).toEqual(Array.from({ length: 20 }, (_, index) => 2 * index + 1));
  });

  test("a transaction is not told that it has removed a job which starts before its commit", async () => {
    const { db, mail } = await opened();
    await mail.add(0, { id: "a" });
    const [started, gate] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const answers: boolean[] = [];

    await db.transaction(async (tx) => {
      const isRemoved = await tx.in(mail).remove("a");
      tx.put("removed", isRemoved);
      if (answers.push(isRemoved) === 1) mail.work(() => (started.resolve(), gate.promise));
      await started.promise;
    });

    gate.resolve();
    expect([answers, await db.get("removed")]).toEqual([[true, false], false]);
    expect(await drained(mail)).toEqual({ ...NO_JOBS, done: 1 });
  });

  test("a transaction that cancels a running job and adds another runs once, although the worker goes on", async () => {
    const { db, mail, independent } = await opened();
    await mail.add("hangs", { id: "a" });
    const started = Promise.withResolvers<void>();
    const done: unknown[] = [];
    const handler = ({ data, signal }: Job): unknown =>
      data === "hangs" ? (started.resolve(), once(signal, "abort")) : done.push(data);
    mail.work(handler, { concurrency: 2 });
    await started.promise;
    let runsCount = 0;

    await db.transaction(async (tx) => {
      runsCount += 1;
      await tx.in(mail).cancel("a");
      await tx.in(mail).add("instead", { id: "a" });
      await independent.add("between");
      await until(() => done.length >= runsCount);
    });

    expect(await drained(mail)).toEqual({ ...NO_JOBS, done: 2 });
    expect([runsCount, done]).toEqual([1, ["between", "instead"]]);
  });

  test("a transaction sees its own jobs, which follow those of earlier calls", async () => {
    const { db, mail } = await opened();
    void mail.add("earlier");

    const answers = await db.transaction(async (tx) => {
      const { id } = await tx.in(mail).add("removed");
      void tx.in(mail).add("replaced", { id: "a" });
      void tx.in(mail).add("first");
      const { isNew } = await tx.in(mail).add("second", { id: "a", replace: true });
      return [isNew, await tx.in(mail).remove(id), await tx.in(mail).remove(id)];
    });

    expect(answers).toEqual([true, true, false]);
    expect(await waitingData(mail)).toEqual(["earlier", "first", "second"]);
  });

  test("a transaction that adds a removed job again does not lose it, if others have added jobs meanwhile", async () => {
    const { db, mail, independent } = await opened();

    const answers = await db.transaction(async (tx) => {
      const queue = tx.in(mail);
      await queue.add("own", { id: "a" });
      await queue.add("own", { id: "a", runAgain: true });
      await independent.add("other", { id: "b" });
      return [await queue.remove("b"), (await queue.add("again", { id: "b" })).isNew];
    });

    expect(answers).toEqual([true, true]);
    expect(await waitingData(mail)).toEqual(["own", "again"]);
  });

  test("a cancel beside the transaction is told that it can join it", async () => {
    const { db, mail } = await opened();

    await expect(db.transaction(() => mail.cancel("a"))).rejects.toThrow("tx.in(queue).cancel()");
  });

  test("a follower learns of each removal, although the transactions share a commit", async () => {
    const { db, mail } = await opened();
    const ids = ["a", "b", "c", "d"];
    for (const id of ids) await db.transaction((tx) => tx.in(mail).add(0, { id }));
    await using events = mail.events();
    await events.ready;

    await Promise.all(ids.map((id) => db.transaction((tx) => tx.in(mail).remove(id))));

    const told: string[] = [];
    for await (const { type, id } of events) if (told.push(`${type} ${id}`) === ids.length) break;
    expect(told.toSorted()).toEqual(ids.map((id) => `removed ${id}`));
  });

  test("a transaction that is too large for the server runs once, although jobs are added meanwhile", async () => {
    const { db, mail, independent } = await opened();
    const texts = Array.from({ length: 30 }, (_, index) => String(index).padEnd(10_000));
    let runsCount = 0;

    await db.transaction(async (tx) => {
      runsCount += 1;
      await tx.in(mail).add(0, { id: "a", replace: true });
      await tx.in(mail).remove("a");
      for (const text of texts) void tx.in(mail).add(text);
      await independent.add("between");
    });

    expect([runsCount, await waitingData(mail)]).toEqual([1, ["between", ...texts]]);
  });

  test("an order that its dataset's limit refuses has no job", async () => {
    const { db, mail } = await opened();
    const orders = await db.dataset("orders", { limitBytes: 100_000 });

    const outcomes = await Promise.allSettled(
      Array.from({ length: 8 }, (_, index) =>
        orders.transaction(async (tx) => {
          tx.put(String(index), "x".repeat(30_000));
          await tx.in(mail).add(String(index));
        }),
      ),
    );

    const stored = await Array.fromAsync(orders.keys());
    expect(outcomes.flatMap(({ status }, index) => (status === "fulfilled" ? String(index) : []))).toEqual(
      stored,
    );
    expect([stored.length, new Set(await waitingData(mail))]).toEqual([3, new Set(stored)]);
  });
});

test(
  "each stored order has one job, and no other has, while the server and other producers are killed",
  { tags: "long" },
  async () => {
    const folder = await newFolder();
    const text = `
    const db = await open(folder);
    const mail = await db.queue("mail");
    await Promise.all(Array.from({ length: 6 }, async (_, lane) => {
      for (let count = 1; ; count += 1) {
        const key = [process.pid, lane, count].join("-");
        await db.transaction(async (tx) => {
          tx.put("order/" + key, lane === 0 ? await tx.increment("count") : 0);
          if (lane === 1 && count % 10 === 0) tx.put("large", "x".repeat(300_000));
          await tx.in(mail).add(key, { id: lane % 2 ? key : undefined, priority: count % 2 });
        });
        if (lane === 2) console.log(key);
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
    }));`;
    const acknowledged: string[] = [];
    const progress = async (program: Program): Promise<Program> => {
      for (let count = 0; count < 5; count += 1) acknowledged.push(String(await program.line()));
      return program;
    };
    // The first one serves.
    const programs = [await progress(new Program(folder, text))];
    for (let count = 0; count < 5; count += 1) {
      programs.push(await progress(new Program(folder, text)));
      if (programs.length === 3) programs.splice(count % 3 === 2 ? 1 : 0, 1)[0]?.child.kill("SIGKILL");
    }
    for (const { child } of programs) child.kill("SIGKILL");

    const { db, mail } = await queueIn<string>(folder);
    const orders = (await Array.fromAsync(db.keys({ prefix: "order/" }))).map((key) =>
      key.slice("order/".length),
    );
    const jobs: string[] = [];
    mail.work(({ data }) => jobs.push(data), { concurrency: 200 });
    expect(await drained(mail)).toEqual({ ...NO_JOBS, done: orders.length });
    expect(jobs.toSorted()).toEqual(orders);
    expect(orders).toEqual(expect.arrayContaining(acknowledged));
  },
);
