/* What a trial begins with: an empty queue of one product. All that it starts is closed after the test. */
import { randomUUID } from "node:crypto";
import * as bullmq from "bullmq";
import type { Queue } from "holdfast";
import { onTestFinished } from "vitest";

/** Longer than any test. */
export const HOUR_MS = 3_600_000;

/** What one row of the table says, tried on each product. */
export interface Trial {
  bullmq(stage: BullStage): Promise<void>;
  holdfast(queue: Queue, folder: string): Promise<void>;
}

/** By the first cell of their row. */
export type Trials = Readonly<Record<string, Trial>>;

/** A queue of BullMQ. */
export interface BullStage {
  readonly queue: bullmq.Queue;
  readonly connection: { readonly path: string };
  readonly work: (handler: bullmq.Processor, options?: Partial<bullmq.WorkerOptions>) => bullmq.Worker;
  /** All events since the queue was made. */
  readonly events: () => bullmq.QueueEvents;
}

/** @param path - The socket of a Redis server. */
export function bullStage(path: string): BullStage {
  const [name, connection] = [randomUUID(), { path }];
  return {
    queue: closedLater(new bullmq.Queue(name, { connection })),
    connection,
    work: (handler, options) => closedLater(new bullmq.Worker(name, handler, { ...options, connection })),
    events: () => closedLater(new bullmq.QueueEvents(name, { connection, lastEventId: "0" })),
  };
}

/** Closes it after the test. */
export function closedLater<T extends { close(): Promise<void> }>(thing: T): T {
  onTestFinished(() => thing.close());
  return thing;
}

/** A handler for both products. It fails for the data "bad", and returns any other data. */
export async function echo({ data }: { readonly data: unknown }): Promise<unknown> {
  if (data === "bad") throw new Error("refused");
  return data;
}

/** Runs {@link echo} on a queue of Holdfast. Its failures are expected, and so cause no warning. */
export function workEcho(queue: Queue): void {
  closedLater(queue.work(echo)).on("failed", () => {});
}

/** For `expect.poll`. */
export function stateOf(queue: Queue, id: string): () => Promise<string | undefined> {
  return async () => (await queue.get(id))?.state;
}
