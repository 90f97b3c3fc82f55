/*
 * One of the processes that work on a queue, of Holdfast or of BullMQ. Any error ends it, and so the suite.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { Queue, Worker } from "bullmq";
import { open } from "holdfast";
import { parentGone, say } from "../parent.ts";
import { OUTBOX_ORDER, storeOrders } from "./outbox.ts";
import { CLOSE_ORDER, DATA, type Order, type Outcome } from "./orders.ts";

/** Starts a worker, and resolves with the function that closes it. Without `onJob`, its jobs only return their data. */
type Start = (order: Order, onJob?: () => void) => Promise<() => Promise<void>>;

const STARTS: Readonly<Record<Order["store"], Start>> = {
  async holdfast({ queue: name, concurrency }, onJob) {
    const queue = await db.queue(name);
    const worker = queue.work(({ data }) => (onJob ? queue.add(DATA).then(onJob) : data), {
      concurrency,
      onError: fail,
    });
    return () => worker.close();
  },
  async bullmq({ queue: name, concurrency }, onJob) {
    const connection = { path: redisSocket };
    const queue = new Queue(name, { connection, defaultJobOptions: { removeOnComplete: true } });
    const worker = new Worker(
      name,
      ({ data }) => (onJob ? queue.add("job", DATA).then(onJob) : Promise.resolve(data)),
      { connection, concurrency },
    );
    await worker.on("error", fail).waitUntilReady();
    return async () => {
      await worker.close();
      await queue.close();
    };
  },
};

const [folder = "", redisSocket = "", idleCount = "0"] = process.argv.slice(2);
const db = await open(folder);
for (let index = 0; index < Number(idleCount); index += 1)
  (await db.queue(`idle-${index}`)).work(() => fail("an idle queue had a job"), { onError: fail });
let closeWorker = (): Promise<void> => fail("no worker is open");
process.on("message", (line: string) => {
  if (line === CLOSE_ORDER) closeWorker().then(() => say("closed"), fail);
  else if (line.startsWith(OUTBOX_ORDER))
    storeOrders(db, JSON.parse(line.slice(OUTBOX_ORDER.length))).then(say, fail);
  else obey(JSON.parse(line) as Order).then(say, fail);
});
say("ready");
await parentGone();
await db.close();
process.exit();

async function obey(order: Order): Promise<string> {
  if (order.durationMs !== undefined) return JSON.stringify(await measure(order));
  closeWorker = await STARTS[order.store](order);
  return "working";
}

/** The time runs from the first job to the last one, so starting and closing do not count. */
async function measure(order: Order): Promise<Outcome> {
  let [count, firstMs, lastMs] = [0, 0, 0];
  const close = await STARTS[order.store](order, () => {
    lastMs = performance.timeOrigin + performance.now();
    if (count === 0) firstMs = lastMs;
    count += 1;
  });
  const isMeasurable = (): boolean => count > order.concurrency;
  do await sleep(order.durationMs);
  while (!isMeasurable());
  await close();
  return { count, firstMs, lastMs };
}

function fail(error: unknown): never {
  process.stderr.write(`${String(error)}\n`);
  process.exit(1);
}
