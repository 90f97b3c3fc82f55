/* The queues of a volume, for `status`, the page and the metrics. */
import {
  hasCode,
  HoldfastError,
  isError,
  type SignalOptions,
  withAnySignal,
} from "@holdfast/environment/internal";
import { wallClockMs } from "@holdfast/environment/real-time";
import { type Dataset, textReadsOf } from "@holdfast/datasets/internal";
import type { DatasetInfo, TextReads } from "@holdfast/item-store/internal";
import {
  endOf,
  numberIn,
  parsed,
  QUEUES_DATASET,
  type QueueSummary,
  sortable,
  summaryOf,
  TICK_PREFIX,
  type Ticks,
  TICKS_KEY,
} from "@holdfast/job-queue/internal";
import type { Member } from "@holdfast/member";
import { timeText } from "@holdfast/text";
import { abandonedJobs } from "./abandoned-jobs.ts";
import { namesText } from "./figures.ts";
import { textOf, type Warning, withCause } from "./warning.ts";

/** A queue and its jobs. */
export interface QueueStatus extends QueueSummary {
  readonly name: string;
  /** The time of the oldest tick that has waited for a worker for more than a minute. Absent if there is none, or the queue is paused. */
  readonly overdueSinceMs?: number;
  /** The number of active jobs whose worker has ended or has long been silent. Absent if there are none. */
  readonly abandoned?: number;
}

/** The queues of a volume. */
export interface QueuesStatus {
  /** Sorted by the number of failed jobs, and then by the age of the oldest waiting job. */
  readonly queues: readonly QueueStatus[];
  /** A sentence for each queue that cannot be read, and one each for jobs without a worker, overdue schedules and very long holds. */
  readonly problems: readonly Warning[];
}

/** Read access to the datasets of a volume. */
export interface QueueSource {
  datasets(): Promise<readonly DatasetInfo[]>;
  readsOf(dataset: string): Promise<TextReads>;
  count(
    dataset: string,
    range: SignalOptions & { readonly prefix: string; readonly from?: string; readonly limit?: number },
  ): Promise<number>;
}

/** Queues that are read at a time. */
const CONCURRENT_MAX = 16;

/**
 * A tick is overdue after this time. Even a busy worker adds a tick's job at once, but a deploy may leave a queue without workers for
 * this long.
 */
const OVERDUE_MS_MAX = 60_000;

/**
 * A rate-limit hold beyond this length is reported. Providers reset their quotas within a month, so it is probably a date that was passed
 * as a delay.
 */
const HOLD_MS_MAX = 32 * 86_400_000;

/** A {@link QueueSource} that reads through a member. */
export function sourceOfMember(
  member: Pick<Member, "datasetInfos" | "dataset">,
  signal?: AbortSignal,
): QueueSource {
  return {
    datasets: () => member.datasetInfos({ signal }),
    readsOf: async (name) => readsOfDataset(await member.dataset(name, { signal }), signal),
    async count(name, range) {
      const dataset = await member.dataset(name, { signal });
      return await withAnySignal([signal, range.signal], (any) => dataset.count({ ...range, signal: any }));
    },
  };
}

/** The items of a queue's dataset. */
export function readsOfDataset(dataset: Dataset, signal: AbortSignal | undefined): TextReads {
  const items = dataset.as("text");
  return textReadsOf({
    getMany: (keys) => items.getMany(keys, { signal }),
    scan: (range) => items.scan({ ...range, signal }),
  });
}

/** Reads the status of all queues, which takes a few items of each. */
export async function readQueues(source: QueueSource, nowMs: number = wallClockMs()): Promise<QueuesStatus> {
  const prefix = `${QUEUES_DATASET}/`;
  const left = (await source.datasets())
    .filter(({ name }) => name.startsWith(prefix) && !name.includes("/", prefix.length))
    .values();
  const [queues, workable, unreadable]: [QueueStatus[], QueueStatus[], Warning[]] = [[], [], []];
  const readSome = async (): Promise<void> => {
    for (const { name: dataset, isReceiving, isReadOnly } of left) {
      const name = dataset.slice(prefix.length);
      try {
        const queue = await readQueue(await source.readsOf(dataset), name, nowMs);
        queues.push(queue);
        // No worker can run on a replica, or on another dataset that refuses writes.
        if (!isReceiving && !isReadOnly) workable.push(queue);
      } catch (error) {
        if (hasCode(error, "ERR_HOLDFAST_DATASET_UNKNOWN", "ERR_HOLDFAST_DATASET_DESTROYED")) continue;
        if (!isOfRecords(error)) throw error;
        unreadable.push(withCause(error.message, (cause) => `The queue ${name} cannot be read: ${cause}`));
      }
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_MAX }, readSome));
  queues.sort(
    (a, b) => b.failed - a.failed || b.oldestWaitingMs - a.oldestWaitingMs || (a.name < b.name ? -1 : 1),
  );
  workable.sort((a, b) => (a.name < b.name ? -1 : 1));
  return {
    queues,
    problems: [
      ...unreadable.sort((a, b) => (textOf(a) < textOf(b) ? -1 : 1)),
      ...abandonedProblems(workable.filter(({ abandoned }) => abandoned !== undefined)),
      ...overdueProblems(workable.filter(({ overdueSinceMs }) => overdueSinceMs !== undefined)),
      ...holdProblems(queues, nowMs),
    ],
  };
}

/** Reads the status of one queue, which takes a few items. */
export async function readQueue(items: TextReads, name: string, nowMs: number): Promise<QueueStatus> {
  const summary = await summaryOf(items, nowMs);
  const abandoned = summary.active === 0 ? 0 : (await abandonedJobs(items, nowMs)).size;
  const queue = { name, ...summary, ...(abandoned > 0 && { abandoned }) };
  const fromMs = parsed<Ticks>((await items.getMany([TICKS_KEY]))[0])?.fromMs ?? Infinity;
  if (!isOverdue(queue, { tickMs: fromMs, nowMs })) return queue;
  // `fromMs` is only a lower bound, because its schedule may have been removed. Look up the real next tick.
  const [first] = await items.scan({
    from: TICK_PREFIX + sortable(fromMs),
    to: endOf(TICK_PREFIX),
    limit: 1,
  });
  const tickMs = first === undefined ? Infinity : numberIn(first.key);
  return isOverdue(queue, { tickMs, nowMs }) ? { ...queue, overdueSinceMs: tickMs } : queue;
}

/** True if a tick has waited for a worker for too long. A paused queue misses its ticks on purpose. */
export function isOverdue(
  { isPaused }: QueueSummary,
  { tickMs, nowMs }: Readonly<Record<"tickMs" | "nowMs", number>>,
): boolean {
  return !isPaused && nowMs - tickMs > OVERDUE_MS_MAX;
}

function abandonedProblems(queues: readonly QueueStatus[]): readonly string[] {
  if (queues.length === 0) return [];
  const names = `${queues.length === 1 ? "queue" : "queues"} ${namesText(queues.map(({ name }) => name))}`;
  return [`An active job has no worker in the ${names}: start a worker, which takes the job back.`];
}

/** At most one sentence, because thousands of queues may have lost their workers together. */
function overdueProblems(queues: readonly QueueStatus[]): readonly string[] {
  const [first] = queues;
  if (first?.overdueSinceMs === undefined) return [];
  const since = timeText(first.overdueSinceMs);
  const others = queues.length === 1 ? "" : ` In all, ${queues.length} queues have overdue schedules.`;
  return [
    `A schedule of the queue ${first.name} has been overdue since ${since}, because no worker has added its job: start a worker, or use "holdfast queue unschedule".${others}`,
  ];
}

function holdProblems(queues: readonly QueueStatus[], nowMs: number): readonly string[] {
  for (const { name, limits: { heldUntilMs = nowMs } = {} } of queues)
    if (heldUntilMs - nowMs > HOLD_MS_MAX)
      return [
        `A RateLimitError holds the queue ${name} until ${timeText(heldUntilMs)}: check its delayMs, and end the hold with queue.removeGlobalRateLimit(). If the queue has a rate limit, set it again afterwards.`,
      ];
  return [];
}

/** True for an error from damaged or foreign items in a queue's dataset. Such an error must not hide the rest of a status. */
export function isOfRecords(error: unknown): error is Error {
  if (error instanceof HoldfastError)
    return error.category === "corruption" || error.code === "ERR_HOLDFAST_DECODING";
  return isError(error) && ["SyntaxError", "TypeError"].includes(error.name);
}
