/* What a queue reads and writes, counted in keys. */
import { expect, test } from "vitest";
import type { Database, Queue } from "../../src/index.ts";
import { drained, queueIn, until } from "./stage.ts";

/** The keys that are written to the queue's dataset during `work`. */
async function writesOf(db: Database, work: () => Promise<unknown>): Promise<readonly string[]> {
  const dataset = await db.dataset("queues/mail", { encoding: "text" });
  await using watcher = dataset.watch();
  await watcher.ready;
  await work();
  await dataset.delete("end");
  const keys: string[] = [];
  for await (const { key } of watcher) {
    if (key === "end") break;
    keys.push(key);
  }
  return keys;
}

function fill(mail: Queue, length: number): Promise<unknown> {
  return Promise.all(Array.from({ length }, () => mail.add(0)));
}

test("concurrent calls of add share their commits", async () => {
  const { db, mail } = await queueIn();

  const keys = await writesOf(db, () => fill(mail, 200));

  expect(keys.filter((key) => key === "q/state/tail")).toHaveLength(1);
});

test.each([
  { concurrency: 1, waitingCount: 50, commitsCount: 41 },
  { concurrency: 10, waitingCount: 50, commitsCount: 5 },
  { concurrency: 10, waitingCount: 3000, commitsCount: 5 },
])(
  "40 jobs cost $commitsCount commits with concurrency $concurrency and $waitingCount waiting",
  async ({ concurrency, waitingCount, commitsCount }) => {
    const { db, mail } = await queueIn();
    await fill(mail, waitingCount);
    let doneCount = 0;

    const keys = await writesOf(
      db,
      () =>
        new Promise((resolve) => {
          const worker = mail.work(() => (doneCount += 1) === 40 && resolve(worker.close()), { concurrency });
        }),
    );

    expect(keys.filter((key) => key === "q/state/head")).toHaveLength(commitsCount);
  },
);

test("idle workers write nothing, also beside a delayed job", async () => {
  const { db, mail } = await queueIn();
  await mail.add(0, { delayMs: 3_600_000 });

  const keys = await writesOf(db, async () => {
    const workers = [1, 2].map(() => mail.work(() => {}, { leaseMs: 1000 }));
    const startMs = Date.now();
    await until(() => Date.now() - startMs > 1000);
    await Promise.all(workers.map((worker) => worker.close()));
  });

  expect(keys).toEqual([]);
});

test("jobs that are done leave no item behind", async () => {
  const { db, mail } = await queueIn(":memory:", { backoffMs: 0 });
  await Promise.all([fill(mail, 5), mail.add(0, { delayMs: 1, id: "late" })]);

  mail.work(({ attempt }) => (attempt === 1 ? Promise.reject(new Error("again")) : undefined));
  await drained(mail);

  const dataset = await db.dataset("queues/mail");
  expect(await dataset.count()).toBe(await dataset.count({ prefix: "q/state/" }));
});
