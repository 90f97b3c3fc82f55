/* What the tests of queues begin with. */
import { setTimeout as sleep } from "node:timers/promises";
import type { JobCounts } from "@holdfast/job-queue";
import type { Database, Queue, QueueOptions } from "../../src/index.ts";
import { openHere } from "../stage.ts";

/** The counts of a queue that never had a job. */
export const NO_JOBS: JobCounts = { waiting: 0, delayed: 0, active: 0, failed: 0, done: 0 };

/** The queue "mail" of a database that is closed after the test. */
export async function queueIn<Data = unknown>(
  location: string = ":memory:",
  options?: QueueOptions,
): Promise<{ readonly db: Database; readonly mail: Queue<Data> }> {
  const db = await openHere(location);
  return { db, mail: await db.queue<Data>("mail", options) };
}

/** Waits for a state. */
export async function until(holds: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await holds())) await sleep(20);
}

/** The counts when every job is done or has failed. */
export async function drained(queue: Pick<Queue, "counts">): Promise<JobCounts> {
  await until(async () => {
    const { waiting, delayed, active } = await queue.counts();
    return waiting + delayed + active === 0;
  });
  return await queue.counts();
}
