/* A worker's rules apply to the jobs that other handles add. */
import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import type { Queue, QueueWorker } from "../../src/index.ts";
import { drained, queueIn, until } from "./stage.ts";

function failAll(queue: Queue): QueueWorker {
  return queue.work(() => Promise.reject(new Error("no answer"))).on("failed", () => {});
}

async function startsOf(queue: Queue): Promise<Record<string, number>> {
  await drained(queue);
  return Object.fromEntries((await queue.failed()).map(({ id, attempts }) => [id, attempts]));
}

test("a charge starts once if the worker's queue has one attempt, however and whenever it was added", async () => {
  const { db, mail } = await queueIn();
  await mail.add(1, { id: "early" });
  await mail.add(1, { id: "delayed", delayMs: 1 });
  await mail.add(1, { id: "again", attempts: 5 });
  await mail.add(1, { id: "again", runAgain: true });

  failAll(await db.queue("mail", { attempts: 1 }));
  await mail.add(1, { id: "late" });
  await db.transaction((transaction) => transaction.in(mail).add(1, { id: "within" }));

  expect(await startsOf(mail)).toEqual({ early: 1, delayed: 1, again: 1, late: 1, within: 1 });
});

test("the jobs of another handle's schedule get the worker's attempts", async () => {
  const { db, mail } = await queueIn();
  await mail.schedule("beat", { everyMs: 100 });

  failAll(await db.queue("mail", { attempts: 1 }));

  await until(async () => (await mail.counts()).failed > 0);
  expect((await mail.failed())[0]).toMatchObject({ attempts: 1 });
});

test("the options of add win, then those of the adding handle, then those of the worker", async () => {
  const { db, mail } = await queueIn();
  const twice = await db.queue("mail", { attempts: 2 });
  await twice.add(1, { id: "call", attempts: 3 });
  await twice.add(1, { id: "handle" });
  await mail.add(1, { id: "worker" });
  await mail.add(1, { id: "again" });
  await mail.add(1, { id: "again", attempts: 3, runAgain: true });

  failAll(await db.queue("mail", { attempts: 4, backoffMs: 0 }));

  expect(await startsOf(mail)).toEqual({ call: 3, handle: 2, worker: 4, again: 3 });
});

test("a job gets the pause and the time limit of the worker's queue", async () => {
  const { db, mail } = await queueIn();
  await mail.add(1, { id: "a" });

  (await db.queue("mail", { backoffMs: 3_600_000, timeoutMs: 1 })).work(() => new Promise(() => {}));

  await until(async () => (await mail.counts()).delayed === 1);
  expect((await mail.get("a"))?.dueAtMs).toBeGreaterThan(Date.now() + 1_800_000);
});

test("a later worker replaces the rules that it names, and a handle without a worker changes nothing", async () => {
  const { db, mail } = await queueIn();

  for (const [id, rules] of Object.entries({
    a: { attempts: 1 },
    b: {},
    c: { backoffMs: 0 },
    d: { attempts: 3 },
  })) {
    const worker = failAll(await db.queue("mail", rules));
    await db.queue("mail", { attempts: 2 });
    await mail.add(1, { id });
    await drained(mail);
    await worker.close();
  }

  expect(await startsOf(mail)).toEqual({ a: 1, b: 1, c: 1, d: 3 });
});

test("a webhook that another handle adds twice runs once, unless its call names the default", async () => {
  const { db, mail } = await queueIn();
  await mail.add(1, { id: "early" });
  (await db.queue("mail", { keepIdMs: 3_600_000 })).work(() => {});
  await Promise.all([mail.add(1, { id: "late" }), mail.add(1, { id: "free", keepIdMs: 0 })]);
  await drained(mail);

  const added = await Promise.all(["early", "late", "free"].map((id) => mail.add(1, { id })));

  expect(added.map(({ isNew }) => isNew)).toEqual([false, false, true]);
});

test("another handle can wait for a result that the worker keeps, right after its start", async () => {
  const { db, mail } = await queueIn();
  (await db.queue("mail", { keepCompleted: { count: 9 } })).work(() => "sent");

  const [, result] = await Promise.all([mail.add(1, { id: "a" }), mail.waitUntilFinished("a")]);

  expect(result).toBe("sent");
  await mail.add(1, { id: "b", keepCompleted: false });
  expect(await drained(mail)).toMatchObject({ done: 2, completed: 1 });
});

test("the failed jobs of other handles leave by the worker's rule, unless they name the default", async () => {
  const { db, mail } = await queueIn(":memory:", { attempts: 1 });
  await Promise.all(["a", "b", "c"].map((id) => mail.add(1, { id, keepFailed: id === "a" || undefined })));

  failAll(await db.queue("mail", { keepFailed: { count: 1 } }));

  expect(await startsOf(mail)).toEqual({ a: 1, c: 1 });
});

test("a worker removes stored rules by naming their defaults", async () => {
  const { db, mail } = await queueIn(":memory:", { attempts: 1 });
  const rules = { keepIdMs: 1e6, keepCompleted: { count: 9 }, keepFailed: { count: 0 }, timeoutMs: 1 };
  const first = (await db.queue("mail", rules)).work(() => {});
  await mail.add(1, { id: "before" });
  await drained(mail);
  await first.close();

  const defaults = { keepIdMs: 0, keepCompleted: false, keepFailed: true, timeoutMs: Infinity } as const;
  (await db.queue("mail", defaults))
    .work(({ id }) => sleep(20).then(() => (id === "bad" ? Promise.reject(new Error("refused")) : undefined)))
    .on("failed", () => {});
  await Promise.all(["good", "bad"].map((id) => mail.add(1, { id })));

  expect(await drained(mail)).toMatchObject({ done: 2, completed: 1, failed: 1 });
  expect((await mail.add(1, { id: "good" })).isNew).toBe(true);
});

test("a job without a time limit outlasts those of the queue and the worker", async () => {
  const { db, mail } = await queueIn();
  await mail.add(1, { attempts: 1, timeoutMs: Infinity });

  (await db.queue("mail", { timeoutMs: 1 })).work(() => sleep(20), { timeoutMs: 1 });

  expect(await drained(mail)).toMatchObject({ done: 1 });
});

test("a job that has started keeps its attempts when another worker replaces the options", async () => {
  const { db, mail } = await queueIn();
  const gate = Promise.withResolvers<void>();
  await mail.add(1, { id: "running" });
  const once = await db.queue("mail", { attempts: 1 });
  once.work(() => gate.promise.then(() => Promise.reject(new Error("no answer")))).on("failed", () => {});
  await until(async () => (await mail.counts()).active === 1);
  failAll(await db.queue("mail", { attempts: 2, backoffMs: 0 }));
  await mail.add(1, { id: "next" });
  await until(async () => (await mail.counts()).failed === 1);

  gate.resolve();

  expect(await startsOf(mail)).toEqual({ running: 1, next: 2 });
});
