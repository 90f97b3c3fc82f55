/* Adds and changes jobs. Some are added in a transaction, or are too long to be shipped, so that other members take the lock from the server. */
import { sleep, utf8 } from "@holdfast/environment";
import { portOf } from "@holdfast/datasets/internal";
import { runAttempts, TransactionPort } from "@holdfast/item-store/internal";
import {
  askQueue,
  type Change,
  changeJobs,
  dataKey,
  EnclosedChanges,
  HEAD_KEY,
  indexQueue,
  type NewJob,
} from "@holdfast/job-queue/internal";
import type { QueueFollower } from "./queue-follower.ts";
import type { QueueRun } from "./queue-run.ts";

/** The rule of all kept jobs. */
export const KEEP: { readonly count: number; readonly ageMs: number } = { count: 2, ageMs: 500 };

/** The id stays taken, so that a second execution shows. */
const RULES = { attempts: 1000, backoffMs: 1, keepIdMs: 1e12 };

const DELAY_MS_MAX = 300;

/** Longer than any run. */
const PARKED_MS = 86_400_000;

/** A late waiter often finds that its job has left. */
const LATE_MS_MAX = 1000;

/** A cancel after up to this time finds its job in any state. */
const CANCEL_MS_MAX = 60;

const LONG_LENGTH = 270_000;
const LONG_SHARE = 0.02;
const TRANSACTION_SHARE = 0.2;
const NAMED_SHARE = 0.5;
const COUNTED_SHARE = 0.3;
const DELAYED_SHARE = 0.2;
const REMOVED_SHARE = 0.3;
const CANCELLED_SHARE = 0.5;
const PROMOTED_SHARE = 0.25;
const LATE_SHARE = 0.25;

/** Adds a job that is not kept, and perhaps removes or cancels it. */
export async function addPlainJob(run: QueueRun, id: string): Promise<void> {
  await run.judge.adding(id, () => add(run, drawJob(run, id)));
  if (!run.random.chance(REMOVED_SHARE)) return;
  // The judge of the limits counts a job for as long as its handler runs, but a cancel frees its place at once.
  if (run.limits !== undefined || !run.random.chance(CANCELLED_SHARE))
    return await run.judge.removing(id, () => ship(run, { remove: id }));
  await sleep(run.clock, run.random.range(0, CANCEL_MS_MAX));
  await run.judge.cancelling(id, () => make(run, { cancel: id }));
}

/** Stores an order together with its job. Some orders count themselves, so that their transactions conflict. */
export async function addOrder(run: QueueRun, id: string): Promise<void> {
  const { judge, random } = run;
  const [isNamed, isCounted] = [random.chance(NAMED_SHARE), random.chance(COUNTED_SHARE)];
  await judge.adding(id, () =>
    makeWithin(run, { add: { ...drawJob(run, id), isNamed } }, async (transaction) => {
      transaction.put(orderKey(id), id, {});
      if (isCounted) await transaction.increment("count", 1, {});
    }),
  );
}

/** Checks that an order and its job are both stored, or neither, whatever has become of its process. */
export async function auditOrder({ items, court }: QueueRun, id: string): Promise<void> {
  const [order, job] = await items.transaction((all) => all.getMany([orderKey(id), dataKey(id)]));
  if (order === undefined && job !== undefined) court.complain(`the job ${id} has no order`);
  if (order !== undefined && job === undefined) court.complain(`the order ${id} has no job`);
}

/** Adds a job that is kept, and lets the follower wait for it. */
export async function addAwaitedJob(run: QueueRun, id: string, follower: QueueFollower): Promise<void> {
  const { random, judge, clock, court } = run;
  const [drawn, sinceMs] = [drawJob(run, id), court.nowMs()];
  const job = { ...drawn, rules: { ...drawn.rules, keepCompleted: KEEP, keepFailed: KEEP } };
  await judge.adding(id, () => (random.chance(PROMOTED_SHARE) ? addAndPromote(run, job) : add(run, job)));
  if (random.chance(LATE_SHARE)) await sleep(clock, random.range(0, LATE_MS_MAX));
  await follower.wait(id, sinceMs);
}

/** Makes a schedule that is always due, and that skips its ticks while its last job has not ended. */
export async function addSchedule({ items, clock }: QueueRun): Promise<void> {
  const schedule = { name: "tick", timing: { everyMs: 1 }, rules: RULES, text: "null" };
  await askQueue(items)("schedule", { ...schedule, nextAtMs: clock.wallMs(), skipIfUnfinished: true });
}

/** Lets that schedule tick once. */
export async function tick({ items }: QueueRun): Promise<void> {
  const ask = askQueue(items);
  for (const seen of (await ask("due", null)).reply.due)
    await ask("tick", { seen, timesMs: [seen.nextAtMs], nextAtMs: seen.nextAtMs + 1 });
}

function orderKey(id: string): string {
  return `order/${id}`;
}

function drawJob({ random, clock }: QueueRun, id: string): NewJob {
  const isDelayed = random.chance(DELAYED_SHARE);
  return {
    id,
    rules: { ...RULES, priority: random.pick([0, 0, 1, -1]) },
    dueAtMs: Math.ceil(clock.wallMs() + (isDelayed ? random.range(0, DELAY_MS_MAX) : 0)),
    text: JSON.stringify(random.chance(LONG_SHARE) ? id.padEnd(LONG_LENGTH) : id),
    isDelayed,
    isNamed: true,
  };
}

async function addAndPromote(run: QueueRun, job: NewJob): Promise<boolean> {
  const [{ id }, text] = [job, '"updated"'];
  const isNew = await add(run, { ...job, isDelayed: true, dueAtMs: job.dueAtMs + PARKED_MS });
  if (await ship(run, { update: id, text })) run.judge.updated(id, text);
  await ship(run, { promote: id });
  return isNew;
}

function add(run: QueueRun, job: NewJob): Promise<boolean> {
  return make(run, { add: job });
}

function make(run: QueueRun, change: Change): Promise<boolean> {
  return run.random.chance(TRANSACTION_SHARE) ? makeWithin(run, change, () => {}) : ship(run, change);
}

/** Makes a change in a transaction, as `open` does. `more` makes its other calls. */
function makeWithin(
  { items, clock }: QueueRun,
  change: Change,
  more: (transaction: TransactionPort) => unknown,
): Promise<boolean> {
  const port = portOf(items);
  const body = async (transaction: TransactionPort): Promise<boolean> => {
    const changes = new EnclosedChanges({
      nowMs: clock.wallMs(),
      read: async (keys) =>
        (await transaction.getMany(keys, undefined)).map((value) => value && utf8.decode(value)),
      peek: (keys) => items.as("text").getMany(keys),
      index: () => indexQueue(askQueue(items)),
    });
    const { isMade, request } = await changes.forecast(change);
    if (request !== undefined) transaction.enclose({ key: HEAD_KEY, request });
    await more(transaction);
    return isMade;
  };
  return runAttempts(port.store, (attempt) => body(new TransactionPort(attempt, port)), undefined);
}

async function ship({ items }: QueueRun, change: Change): Promise<boolean> {
  return (await changeJobs(askQueue(items), [change]))[0] === true;
}
