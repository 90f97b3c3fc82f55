/*
 * The records that format 5 has added mean the same today, and work goes on with them. `fixtures/make-results.mjs` says what they are.
 */
import { readFile, writeFile } from "node:fs/promises";
import { all } from "@holdfast/database/test/stage";
import { describe, expect, test } from "vitest";
import { CENTURY_MS, VISITS } from "../fixtures/folder-contents.mjs";
import { withFixture } from "./released-fixture.ts";

const BLOCK_BYTES = 4096;
const PROGRESS = { rows: 40 };
const REASON = {
  error: "upload failed",
  stack: "at upload (exports.js:1)\ncause: [Error: no route]",
  causes: ["no route"],
};

describe.each(["0.3.0-dev+311e78c2", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0"])(
  "among the results of release %s",
  (release) => {
    const withResults = withFixture.bind(undefined, `${release}/results`);

    test("jobs have their results, progress and errors, unless their time has passed", () =>
      withResults(async (db) => {
        const queue = await db.queue("exports");

        expect((await queue.list("completed")).jobs).toMatchObject(
          ["lasting", "newer", "older"].map((id) => ({
            id,
            result: { file: `${id}.csv` },
            progress: PROGRESS,
          })),
        );
        expect(await queue.waitUntilFinished("lasting")).toEqual({ file: "lasting.csv" });
        expect(await queue.get("failed")).toMatchObject({ state: "failed", progress: PROGRESS, ...REASON });
        expect(await queue.get("retried")).toMatchObject({ state: "delayed", progress: PROGRESS, ...REASON });
        expect(await queue.get("aged")).toBeUndefined();
        await expect(queue.waitUntilFinished("gone")).rejects.toMatchObject({ facts: { reason: "unknown" } });
      }));

    test("kept jobs leave by their stored rules, and the events go on", () =>
      withResults(async (db) => {
        const queue = await db.queue<string, string>("exports");
        expect(await queue.counts()).toMatchObject({ done: 5, completed: 4, failed: 1 });
        const events = queue.events({ id: "retried" });
        await events.ready;
        await queue.add("new", { id: "new", attempts: 1, keepFailed: { count: 1 } });

        const worker = queue.work(({ id, attempt }) => {
          if (id === "new") throw new Error("no space");
          return `attempt ${attempt}`;
        });
        await new Promise((failed) => worker.on("failed", failed));

        expect(await all(events)).toMatchObject([
          { type: "progress", progress: PROGRESS },
          { type: "active", attempt: 2 },
          { type: "completed", result: "attempt 2" },
        ]);
        await worker.close();
        expect((await queue.list("completed")).jobs.map(({ id }) => id)).toEqual([
          "lasting",
          "newer",
          "retried",
        ]);
        expect(await queue.failed()).toMatchObject([{ id: "new" }]);
        expect(await queue.counts()).toMatchObject({ done: 6, completed: 3, failed: 1 });
      }));

    test("a queue has its limits, and its earlier start counts against the rate", () =>
      withResults(async (db) => {
        const texts = await db.queue<string, string>("texts", { keepCompleted: { count: 2 } });
        expect(await texts.limits()).toEqual({
          concurrency: 3,
          rateLimit: { max: 2, durationMs: CENTURY_MS },
        });
        for (const id of ["second", "third"]) await texts.add(id, { id });

        texts.work(({ data }) => data, { concurrency: 2 });

        expect(await texts.waitUntilFinished("second")).toBe("second");
        expect(await texts.get("third")).toMatchObject({ state: "waiting" });
        await texts.setGlobalRateLimit({ max: 3, durationMs: CENTURY_MS });
        expect(await texts.waitUntilFinished("third")).toBe("third");
      }));

    test("a queue is still on hold, and the refused job has not used an attempt", () =>
      withResults(async (db) => {
        const calls = await db.queue("calls");
        expect(new Date((await calls.limits()).heldUntilMs ?? 0).getUTCFullYear()).toBe(2119);

        await calls.removeGlobalRateLimit();
        await calls.promote("refused");

        expect(await new Promise((started) => calls.work(started))).toMatchObject({
          id: "refused",
          attempt: 1,
        });
      }));

    test("a schedule skips its ticks until its last job has left", () =>
      withResults(async (db) => {
        const sweeps = await db.queue<string>("sweeps", { keepCompleted: { count: 1 } });
        const [before] = await sweeps.schedules();
        const [unfinished] = (await sweeps.list("delayed")).jobs;
        await sweeps.add("other", { id: "other" });

        const worker = sweeps.work(() => {});
        await sweeps.waitUntilFinished("other");
        // A worker ticks beside its jobs, so the job may end first.
        await expect
          .poll(async () => (await sweeps.schedules())[0]?.nextAtMs)
          .toBeGreaterThan(before?.nextAtMs ?? Infinity);
        await worker.close();

        expect(await sweeps.counts()).toMatchObject({ waiting: 0, delayed: 1, active: 0, done: 1 });
        expect(await sweeps.remove(unfinished?.id ?? "")).toBe(true);
        expect(await new Promise((started) => sweeps.work(started))).toMatchObject({ data: "sweep" });
      }));

    test("a killed process has lost none of its relaxed writes", () =>
      withResults(async (db) => {
        expect(await all((await db.dataset("visits")).scan())).toEqual(VISITS);
      }));

    test("a gap among its unflushed writes counts as a loss of power, and not as damage", () =>
      withResults(
        async (db) => expect(await all((await db.dataset("visits")).scan())).toEqual(VISITS.slice(0, 2)),
        (path) => eraseBlockWith(path, Buffer.from("visitor 2")),
      ));
  },
);

async function eraseBlockWith(path: string, content: Buffer): Promise<void> {
  const bytes = await readFile(path);
  const start = Math.floor(bytes.indexOf(content) / BLOCK_BYTES) * BLOCK_BYTES;
  await writeFile(path, bytes.fill(0, start, start + BLOCK_BYTES));
}
