/* The rows on adding and changing jobs. */
import { expect } from "vitest";
import { closedLater, echo, HOUR_MS, stateOf, type Trials, workEcho } from "./stage.ts";

export const JOB_TRIALS: Trials = {
  "`add(name, data, options)`": {
    async bullmq({ queue }) {
      await queue.add("welcome", { to: "ada" }, { jobId: "a" });
      expect(await queue.getJob("a")).toMatchObject({ name: "welcome", data: { to: "ada" } });
    },
    async holdfast(queue) {
      // @ts-expect-error -- the order of BullMQ
      await expect(queue.add("welcome", {}, { id: "a" })).rejects.toThrow(TypeError);
      await queue.add({ to: "ada" }, { id: "a" });
      expect(await queue.get("a")).toMatchObject({ data: { to: "ada" } });
    },
  },

  "`jobId`": {
    async bullmq({ queue, work }) {
      work(echo);
      await queue.add("job", "first", { jobId: "a" });
      await expect.poll(() => queue.getJobState("a")).toBe("completed");
      await queue.add("job", "second", { jobId: "a" });
      expect(await queue.getJob("a")).toMatchObject({ data: "first", returnvalue: "first" });
    },
    async holdfast(queue) {
      workEcho(queue);
      const jobs = [{ id: "a" }, { id: "b", keepIdMs: HOUR_MS }, { id: "c", keepCompleted: { count: 9 } }];
      for (const options of jobs) await queue.add("first", options);
      await expect.poll(() => queue.counts()).toMatchObject({ done: 3 });
      const again = await Promise.all(jobs.map((options) => queue.add("second", options)));
      expect(again.map(({ isNew }) => isNew)).toEqual([true, false, false]);
    },
  },

  "`delay`, `job.promote`": {
    async bullmq({ queue, work }) {
      work(echo);
      const job = await queue.add("job", 1, { delay: HOUR_MS });
      expect(await job.getState()).toBe("delayed");
      await job.promote();
      await expect.poll(() => job.getState()).toBe("completed");
      await expect(job.promote()).rejects.toThrow("not in the delayed state");
    },
    async holdfast(queue) {
      workEcho(queue);
      const { id } = await queue.add(1, { delayMs: HOUR_MS });
      expect(await queue.get(id)).toMatchObject({ state: "delayed" });
      expect(await queue.promote(id)).toBe(true);
      await expect.poll(() => queue.counts()).toMatchObject({ done: 1 });
      expect(await queue.promote(id)).toBe(false);
    },
  },

  "`priority`": {
    async bullmq({ queue, work }) {
      const started: unknown[] = [];
      for (const priority of [1, 3, 2]) await queue.add("job", priority, { priority });
      await queue.add("job", "none");
      work(async ({ data }) => started.push(data));
      await expect.poll(() => started).toEqual(["none", 1, 2, 3]);
    },
    async holdfast(queue) {
      const started: unknown[] = [];
      await queue.add("none");
      for (const priority of [1, 3, 2]) await queue.add(priority, { priority });
      closedLater(queue.work(({ data }) => started.push(data)));
      await expect.poll(() => started).toEqual([3, 2, 1, "none"]);
    },
  },

  "`attempts`, `backoff`": {
    async bullmq({ queue, work }) {
      work(echo);
      await queue.add("job", "bad", { jobId: "a", attempts: 2, backoff: HOUR_MS });
      await queue.add("job", "bad", { jobId: "b" });
      await expect.poll(() => queue.getJobCounts()).toMatchObject({ delayed: 1, failed: 1 });
      expect(await queue.getFailed()).toMatchObject([{ id: "b", attemptsMade: 1 }]);
    },
    async holdfast(queue) {
      workEcho(queue);
      await queue.add("bad", { id: "a", attempts: 2, backoffMs: HOUR_MS });
      await queue.add("bad", { id: "b", backoffMs: 1 });
      await expect.poll(() => queue.counts()).toMatchObject({ delayed: 1, failed: 1 });
      expect(await queue.failed()).toMatchObject([{ id: "b", attempts: 3 }]);
    },
  },

  "`job.updateData`": {
    async bullmq({ queue, work }) {
      await (await queue.add("job", "old", { jobId: "a", delay: HOUR_MS, priority: 5 })).updateData("new");
      expect(await queue.getJob("a")).toMatchObject({ data: "new", delay: HOUR_MS, priority: 5 });

      const outside = await queue.add("job", "old", { jobId: "b" });
      work(async (job) => {
        await job.updateData("own");
        await outside.updateData("foreign");
      });
      await expect.poll(() => outside.getState()).toBe("completed");
      expect(await queue.getJob("b")).toMatchObject({ data: "foreign" });
    },
    async holdfast(queue) {
      await queue.add("old", { id: "a", delayMs: HOUR_MS, priority: 5 });
      const before = await queue.get("a");
      await queue.updateData("a", "new");
      expect(await queue.get("a")).toEqual({ ...before, data: "new" });

      await queue.add("old", { id: "b", keepCompleted: { count: 1 } });
      closedLater(
        queue.work(async (job) => {
          await job.updateData("own");
          return await queue.updateData("b", "foreign");
        }),
      );
      expect(await queue.waitUntilFinished("b")).toBe(false);
      expect(await queue.get("b")).toMatchObject({ data: "own" });
    },
  },

  "`job.changeDelay`": {
    async bullmq({ queue }) {
      const job = await queue.add("job", "old", { jobId: "a", delay: HOUR_MS, priority: 5 });
      await job.changeDelay(2 * HOUR_MS);
      expect(await queue.getJob("a")).toMatchObject({ data: "old", delay: 2 * HOUR_MS, priority: 5 });
    },
    async holdfast(queue) {
      await queue.add("old", { id: "a", delayMs: HOUR_MS, priority: 5 });
      await queue.add("new", { id: "a", delayMs: 2 * HOUR_MS, replace: true });
      const job = await queue.get("a");
      expect(job).toMatchObject({ data: "new", priority: 0 });
      expect(job?.dueAtMs).toBeGreaterThan(Date.now() + HOUR_MS);
    },
  },

  "`job.retry`, `job.remove`": {
    async bullmq({ queue, work }) {
      const worker = work(echo);
      const job = await queue.add("job", "bad", { jobId: "a" });
      await expect.poll(() => job.getState()).toBe("failed");
      await worker.close();
      await job.retry();
      expect(await queue.getWaiting()).toMatchObject([{ attemptsMade: 1 }]);
      await job.remove();
      expect(await queue.getJob("a")).toBeUndefined();
    },
    async holdfast(queue) {
      workEcho(queue);
      await queue.add("bad", { id: "a", attempts: 1 });
      await expect.poll(stateOf(queue, "a")).toBe("failed");
      await queue.pause();
      await queue.retry("a");
      expect(await queue.get("a")).toMatchObject({ state: "waiting", attempts: 0 });
      await queue.remove("a");
      expect(await queue.get("a")).toBeUndefined();
    },
  },

  "`upsertJobScheduler` with `pattern` and `tz`, `removeJobScheduler`": {
    async bullmq({ queue }) {
      await queue.upsertJobScheduler("report", { pattern: "0 9 1 1 *", tz: "Asia/Tokyo" });
      expect(await queue.getJobSchedulers()).toMatchObject([{ next: newYearMs() }]);
      expect(await queue.getDelayedCount()).toBe(1);
      await queue.removeJobScheduler("report");
      expect(await queue.getJobSchedulers()).toEqual([]);
    },
    async holdfast(queue) {
      await queue.schedule("report", { cron: "0 9 1 1 *", timeZone: "Asia/Tokyo" });
      expect(await queue.schedules()).toMatchObject([{ nextAtMs: newYearMs() }]);
      expect(await queue.counts()).toMatchObject({ delayed: 0 });
      await queue.unschedule("report");
      expect(await queue.schedules()).toEqual([]);
    },
  },

  "`upsertJobScheduler` with `every`": {
    async bullmq({ queue, work }) {
      work(echo);
      await queue.upsertJobScheduler("sweep", { every: 1000 * HOUR_MS });
      await expect.poll(() => queue.getCompletedCount()).toBe(1);
    },
    async holdfast(queue) {
      const [everyMs, beforeMs] = [1000 * HOUR_MS, Date.now()];
      await queue.schedule("sweep", { everyMs });
      const nextAtMs = expect.toSatisfy((ms: number) => ms > beforeMs && ms % everyMs === 0);
      expect(await queue.schedules()).toMatchObject([{ nextAtMs }]);
      expect(await queue.counts()).toMatchObject({ waiting: 0, delayed: 0 });
    },
  },
};

/** It is nine o'clock in Tokyo then. */
function newYearMs(): number {
  return Date.UTC(new Date().getUTCFullYear() + 1, 0);
}
