/* A worker's options of retries and time limits apply to the jobs that other handles add. */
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

test("a later worker replaces the options whole, and a handle without a worker changes nothing", async () => {
  const { db, mail } = await queueIn();
  const first = failAll(await db.queue("mail", { attempts: 1 }));
  await db.queue("mail", { attempts: 2 });
  await mail.add(1, { id: "before" });
  await drained(mail);
  await first.close();

  failAll(await db.queue("mail", { backoffMs: 0 }));
  await mail.add(1, { id: "after" });

  expect(await startsOf(mail)).toEqual({ before: 1, after: 3 });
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
