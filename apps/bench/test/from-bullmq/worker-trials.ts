/* The rows on when workers take jobs. */
import { setTimeout as sleep } from "node:timers/promises";
import { start } from "@holdfast/processes";
import * as bullmq from "bullmq";
import { DelayedError, RateLimitError } from "holdfast";
import { expect } from "vitest";
import { closedLater, echo, HOUR_MS, stateOf, type Trials, workEcho } from "./stage.ts";

/** Time in which a worker would take a job that it must leave. A slow machine only makes the check milder. */
const CHANCE_MS = 100;

const DIE = 'async () => process.kill(process.pid, "SIGKILL")';

export const WORKER_TRIALS: Trials = {
  "`setGlobalConcurrency`": {
    async bullmq({ queue, work }) {
      const crowd = new Crowd();
      await queue.setGlobalConcurrency(1);
      for (const data of [1, 2, 3]) await queue.add("job", data);
      for (const concurrency of [2, 3]) work(crowd.handler, { concurrency });
      await expect.poll(() => crowd.sizes).toEqual([1, 1, 1]);
    },
    async holdfast(queue) {
      const crowd = new Crowd();
      await queue.setGlobalConcurrency(1);
      for (const data of [1, 2, 3]) await queue.add(data);
      for (const concurrency of [2, 3]) closedLater(queue.work(crowd.handler, { concurrency }));
      await expect.poll(() => crowd.sizes).toEqual([1, 1, 1]);
    },
  },

  "`setGlobalRateLimit(max, duration)`": {
    async bullmq({ queue, work }) {
      await queue.setGlobalRateLimit(2, HOUR_MS);
      for (const data of [1, 2, 3]) await queue.add("job", data);
      for (const concurrency of [1, 2]) work(echo, { concurrency });
      await staysAt(() => queue.getJobCounts(), { completed: 2, waiting: 1 });
    },
    async holdfast(queue) {
      await queue.setGlobalRateLimit({ max: 2, durationMs: HOUR_MS });
      for (const data of [1, 2, 3]) await queue.add(data);
      for (const concurrency of [1, 2]) closedLater(queue.work(echo, { concurrency }));
      await staysAt(() => queue.counts(), { done: 2, waiting: 1 });
    },
  },

  "a worker's `limiter`": {
    async bullmq({ queue, work }) {
      for (const data of [1, 2]) await queue.add("job", data);
      const limited = work(echo, { limiter: { max: 1, duration: HOUR_MS } });
      await staysAt(() => queue.getJobCounts(), { completed: 1, waiting: 1 });
      await limited.close();
      work(echo);
      await expect.poll(() => queue.getCompletedCount()).toBe(2);
    },
    async holdfast(queue) {
      await queue.setGlobalRateLimit({ max: 1, durationMs: HOUR_MS });
      for (const data of [1, 2]) await queue.add(data);
      const first = closedLater(queue.work(echo));
      await expect.poll(() => queue.counts()).toMatchObject({ done: 1 });
      await first.close();
      workEcho(queue);
      await staysAt(() => queue.counts(), { done: 1, waiting: 1 });
      await queue.removeGlobalRateLimit();
      await expect.poll(() => queue.counts()).toMatchObject({ done: 2 });
    },
  },

  "`queue.rateLimit(ms)` and `RateLimitError`": {
    async bullmq({ queue, work }) {
      let startsCount = 0;
      for (const jobId of ["a", "b"]) await queue.add("job", 1, { jobId });
      const refuse = async (): Promise<void> => {
        startsCount += 1;
        await queue.rateLimit(HOUR_MS);
        throw new bullmq.RateLimitError();
      };
      work(refuse, { limiter: { max: 100, duration: 1 } });
      await staysAt(async () => ({ startsCount, ...(await queue.getJobCounts()) }), {
        startsCount: 1,
        waiting: 2,
      });
      expect(await queue.getJob("a")).toMatchObject({ attemptsMade: 0 });
    },
    async holdfast(queue) {
      for (const id of ["a", "b"]) await queue.add(1, { id });
      closedLater(queue.work(() => Promise.reject(new RateLimitError({ delayMs: HOUR_MS }))));
      await expect.poll(() => queue.limits()).toHaveProperty("heldUntilMs");
      await staysAt(() => queue.counts(), { waiting: 2 });
      expect(await queue.get("a")).toMatchObject({ attempts: 0 });
    },
  },

  "`job.moveToDelayed` and `DelayedError`": {
    async bullmq({ queue, work }) {
      for (const jobId of ["a", "b"]) await queue.add("job", 1, { jobId });
      work(async (job, token) => {
        await job.moveToDelayed(Date.now() + HOUR_MS, token);
        throw new bullmq.DelayedError();
      });
      await expect.poll(() => queue.getDelayedCount()).toBe(2);
      expect(await queue.getJob("a")).toMatchObject({ attemptsMade: 0 });
    },
    async holdfast(queue) {
      for (const id of ["a", "b"]) await queue.add(1, { id });
      closedLater(queue.work(() => Promise.reject(new DelayedError({ delayMs: HOUR_MS }))));
      await expect.poll(() => queue.counts()).toMatchObject({ delayed: 2 });
      expect(await queue.get("a")).toMatchObject({ attempts: 0 });
    },
  },

  "`lockDuration`": {
    async bullmq({ queue, work, connection }) {
      await queue.add("job", 1);
      const options = { connection, lockDuration: HOUR_MS, stalledInterval: 20 };
      await crash(`new (require("bullmq").Worker)("${queue.name}", ${DIE}, ${JSON.stringify(options)})`);
      work(echo, options);
      await staysAt(() => queue.getJobCounts(), { active: 1 });
    },
    async holdfast(queue, folder) {
      await queue.add(1, { id: "a", keepCompleted: { count: 1 } });
      await crash(`import("holdfast").then(async ({ open }) => {
        const db = await open(${JSON.stringify(folder)});
        (await db.queue("${queue.name}")).work(${DIE}, { leaseMs: ${HOUR_MS} });
      })`);
      workEcho(queue);
      await expect.poll(stateOf(queue, "a")).toBe("completed");
      expect(await queue.get("a")).toMatchObject({ attempts: 2 });
    },
  },

  "`pause`, `resume`": {
    async bullmq({ queue, work }) {
      await queue.pause();
      await work(echo).waitUntilReady();
      await queue.add("job", 1);
      await staysAt(() => queue.getJobCounts(), { active: 0, completed: 0 });
      await queue.resume();
      await expect.poll(() => queue.getCompletedCount()).toBe(1);
    },
    async holdfast(queue) {
      await queue.pause();
      workEcho(queue);
      await queue.add(1);
      await staysAt(() => queue.counts(), { waiting: 1 });
      await queue.resume();
      await expect.poll(() => queue.counts()).toMatchObject({ done: 1 });
    },
  },
};

/** Counts the handlers that run whenever one starts. */
class Crowd {
  readonly sizes: number[] = [];
  #size = 0;

  readonly handler = async (): Promise<void> => {
    this.#size += 1;
    this.sizes.push(this.#size);
    await sleep(CHANCE_MS);
    this.#size -= 1;
  };
}

async function staysAt(look: () => Promise<object>, expected: object): Promise<void> {
  await expect.poll(look).toMatchObject(expected);
  await sleep(CHANCE_MS);
  expect(await look()).toMatchObject(expected);
}

/** Runs a program that kills itself. */
async function crash(source: string): Promise<void> {
  const child = start([process.execPath, "-e", source], { cwd: import.meta.dirname, stdio: "inherit" });
  closedLater({ close: async () => void (await child.stop("SIGKILL")) });
  expect(await child.ended).toBe("SIGKILL");
}
