/* Jobs whose results are kept and awaited. This process adds them and waits, and other processes work. Each result is checked. */
import { Queue, QueueEvents } from "bullmq";
import type { Database } from "holdfast";
import type { Crew } from "./backlog.ts";
import { CLOSE_ORDER, DATA, type Order } from "./orders.ts";

/** One side's way to the results of a queue. */
export interface Caller extends Pick<Order, "store" | "queue"> {
  /** Adds a job, and resolves with its result. */
  call(data: typeof DATA): Promise<typeof DATA>;
}

/** The queue keeps its last `keptCount` jobs. */
export async function ourCaller(db: Database, name: string, keptCount: number): Promise<Caller> {
  const queue = await db.queue<typeof DATA, typeof DATA>(name, { keepCompleted: { count: keptCount } });
  return {
    store: "holdfast",
    queue: name,
    call: async (data) => await queue.waitUntilFinished((await queue.add(data)).id),
  };
}

/** The same for BullMQ, with the Redis at the socket `path`. */
export async function theirCaller(
  path: string,
  name: string,
  keptCount: number,
): Promise<Caller & AsyncDisposable> {
  const connection = { path };
  const queue = new Queue(name, {
    connection,
    defaultJobOptions: { removeOnComplete: { count: keptCount } },
  });
  // From "$" on, it would miss a job that ends before its first read.
  const events = new QueueEvents(name, { connection, lastEventId: "0" });
  // Each waiter listens for the closing of the queue.
  queue.setMaxListeners(0);
  await events.waitUntilReady();
  return {
    store: "bullmq",
    queue: name,
    call: async (data) => await (await queue.add("job", data)).waitUntilFinished(events),
    async [Symbol.asyncDispose]() {
      await events.close();
      await queue.close();
    },
  };
}

/** Results a second, with as many calls under way as the workers have places. */
export async function resultRate(
  caller: Caller,
  { children, concurrency, durationMs }: Crew,
): Promise<number> {
  const order: Order = { store: caller.store, queue: caller.queue, concurrency };
  let count = 0;
  const call = async (): Promise<void> => {
    const text = String((count += 1)).padEnd(DATA.text.length, "v");
    const result = await caller.call({ text });
    if (result.text !== text) throw new Error(`${caller.store} gave the result ${result.text} for ${text}`);
  };
  await Promise.all(children.map((child) => child.ask(JSON.stringify(order))));
  // The first call waits for the start of a worker, and does not count.
  await call();
  const startMs = performance.now();
  await Promise.all(
    Array.from({ length: children.length * concurrency }, async () => {
      do await call();
      while (performance.now() - startMs < durationMs);
    }),
  );
  const spentMs = performance.now() - startMs;
  await Promise.all(children.map((child) => child.ask(CLOSE_ORDER)));
  return (1000 * (count - 1)) / spentMs;
}
