/* The rows on results, progress and events. */
import { JobFailedError } from "holdfast";
import { expect } from "vitest";
import { closedLater, echo, type Trials, workEcho } from "./stage.ts";

const KEPT = { keepCompleted: { count: 9 } };
const REPORTS_COUNT = 100;

export const OUTCOME_TRIALS: Trials = {
  "`removeOnComplete`, `removeOnFail`": {
    async bullmq({ queue, work }) {
      work(echo);
      for (const data of ["good", "bad", "good", "bad"]) await queue.add("job", data);
      await expect.poll(() => queue.getJobCounts()).toMatchObject({ completed: 2, failed: 2 });
      const rules = { removeOnComplete: { count: 1 }, removeOnFail: { count: 1 } };
      for (const data of ["good", "bad"]) await queue.add("job", data, rules);
      await expect.poll(() => queue.getJobCounts()).toMatchObject({ completed: 1, failed: 1 });
    },
    async holdfast(queue) {
      workEcho(queue);
      for (const data of ["good", "bad"]) await queue.add(data, { attempts: 1 });
      await expect.poll(() => queue.counts()).toMatchObject({ done: 1, failed: 1 });
      expect((await queue.list("completed")).jobs).toEqual([]);
      const rules = { attempts: 1, keepCompleted: { count: 1 }, keepFailed: { count: 1 } };
      for (const data of ["bad", "bad", "good", "good"]) await queue.add(data, rules);
      await expect.poll(() => queue.counts()).toMatchObject({ done: 3, completed: 1, failed: 2 });
    },
  },

  "`getJob`, `getJobs`, `getJobCounts`": {
    async bullmq({ queue, work }) {
      work(echo);
      for (const data of ["good", "bad"]) await queue.add("job", data, { jobId: data });
      await expect.poll(() => queue.getJobCounts()).toMatchObject({ completed: 1, failed: 1 });
      expect(await queue.getJob("good")).toMatchObject({ returnvalue: "good" });
      expect(await queue.getJobs("failed")).toMatchObject([{ failedReason: "refused" }]);
    },
    async holdfast(queue) {
      workEcho(queue);
      for (const data of ["good", "bad"]) await queue.add(data, { id: data, attempts: 1, ...KEPT });
      await expect.poll(() => queue.counts()).toMatchObject({ completed: 1, failed: 1 });
      expect(await queue.get("good")).toMatchObject({ result: "good" });
      expect((await queue.list("failed")).jobs).toMatchObject([{ error: "refused" }]);
    },
  },

  "`job.waitUntilFinished(queueEvents, ttl)`": {
    async bullmq({ queue, work, events }) {
      const [good, bad, stream] = [await queue.add("job", "good"), await queue.add("job", "bad"), events()];
      await expect(good.waitUntilFinished(stream, 1)).rejects.toThrow("timed out");
      work(echo);
      expect(await good.waitUntilFinished(stream)).toBe("good");
      await expect(bad.waitUntilFinished(stream)).rejects.toThrow("refused");
    },
    async holdfast(queue) {
      for (const data of ["good", "bad"]) await queue.add(data, { id: data, attempts: 1, ...KEPT });
      await expect(queue.waitUntilFinished("good", { signal: AbortSignal.timeout(1) })).rejects.toMatchObject(
        {
          code: "ERR_HOLDFAST_CANCELLED",
        },
      );
      const { id } = await queue.add("good");
      await expect(queue.waitUntilFinished(id)).rejects.toMatchObject({ facts: { reason: "not-kept" } });
      workEcho(queue);
      expect(await queue.waitUntilFinished("good")).toBe("good");
      await expect(queue.waitUntilFinished("bad")).rejects.toThrow(JobFailedError);
    },
  },

  "`job.updateProgress`": {
    async bullmq({ queue, work, events }) {
      const seen: unknown[] = [];
      events().on("progress", ({ data }) => seen.push(data));
      work(report);
      await queue.add("job", 1, { jobId: "a" });
      await expect.poll(() => seen).toHaveLength(REPORTS_COUNT);
      expect(await queue.getJob("a")).toMatchObject({ progress: REPORTS_COUNT });
    },
    async holdfast(queue) {
      const seen: unknown[] = [];
      const { id } = await queue.add(1, KEPT);
      const events = queue.events({ id });
      await events.ready;
      closedLater(queue.work(report));
      for await (const event of events) if (event.type === "progress") seen.push(event.progress);
      expect(seen.length).toBeLessThan(REPORTS_COUNT);
      expect([seen.at(-1), (await queue.get(id))?.progress]).toEqual([REPORTS_COUNT, REPORTS_COUNT]);
    },
  },

  "`QueueEvents`": {
    async bullmq({ queue, work, events }) {
      const seen: string[] = [];
      const stream = events();
      for (const type of ["added", "waiting", "active", "completed"] as const)
        stream.on(type, () => seen.push(type));
      work(echo);
      await queue.add("job", 1);
      await expect.poll(() => seen).toEqual(["added", "waiting", "active", "completed"]);
    },
    async holdfast(queue) {
      const seen: string[] = [];
      const events = queue.events();
      await events.ready;
      workEcho(queue);
      await queue.add(1);
      for await (const { type } of events) {
        seen.push(type);
        if (type === "completed") break;
      }
      expect(seen).toEqual(["active", "completed"]);
    },
  },

  '`worker.on("completed")`, `worker.on("failed")`': {
    async bullmq({ queue, work }) {
      const seen: unknown[] = [];
      const worker = work(echo);
      worker.on("completed", (_job, result) => seen.push(result));
      worker.on("failed", () => seen.push("failed"));
      for (const data of ["good", "bad"]) await queue.add("job", data, { attempts: 2 });
      await expect.poll(() => seen).toEqual(["good", "failed", "failed"]);
    },
    async holdfast(queue) {
      const seen: unknown[] = [];
      const worker = closedLater(queue.work(echo));
      worker.on("completed", (_job, result) => seen.push(result));
      for (const type of ["retried", "failed"] as const) worker.on(type, () => seen.push(type));
      for (const data of ["good", "bad"]) await queue.add(data, { attempts: 2, backoffMs: 1 });
      await expect.poll(() => seen).toEqual(["good", "retried", "failed"]);
    },
  },
};

async function report(job: { updateProgress(progress: number): Promise<void> }): Promise<void> {
  for (let count = 1; count <= REPORTS_COUNT; count += 1) await job.updateProgress(count);
}
