/* The queues of a volume, for `status`, the page and the metrics. */
import { hasCode, HoldfastError, isError } from "@holdfast/environment/internal";
import { wallClockMs } from "@holdfast/environment/real-time";
import { type TextReads, textReadsOf } from "@holdfast/item-store/internal";
import { QUEUES_DATASET, type QueueSummary, summaryOf } from "@holdfast/job-queue/internal";
import type { Member } from "@holdfast/member";

/** A queue and its jobs. */
export interface QueueStatus extends QueueSummary {
  readonly name: string;
}

/** The queues of a volume. */
export interface QueuesStatus {
  /** Those with the most failed jobs first, and then those with the oldest waiting one. */
  readonly queues: readonly QueueStatus[];
  /** A sentence for each queue that cannot be read. */
  readonly problems: readonly string[];
}

/** A way to the datasets of a volume. */
export interface QueueSource {
  datasets(): Promise<readonly string[]>;
  readsOf(dataset: string): Promise<TextReads>;
}

/** Queues that are read at a time. */
const CONCURRENT_MAX = 16;

/** The way through a member. */
export function sourceOfMember(
  member: Pick<Member, "datasets" | "dataset">,
  signal?: AbortSignal,
): QueueSource {
  return {
    datasets: () => member.datasets({ signal }),
    async readsOf(name) {
      const items = (await member.dataset(name, { signal })).as("text");
      return textReadsOf({
        getMany: (keys) => items.getMany(keys, { signal }),
        scan: (range) => items.scan({ ...range, signal }),
      });
    },
  };
}

/** Reads a few items of each queue. */
export async function readQueues(source: QueueSource): Promise<QueuesStatus> {
  const prefix = `${QUEUES_DATASET}/`;
  const names = (await source.datasets())
    .flatMap((dataset) => (dataset.startsWith(prefix) ? dataset.slice(prefix.length) : []))
    .filter((name) => !name.includes("/"));
  const [queues, problems]: [QueueStatus[], string[]] = [[], []];
  const left = names.values();
  const readSome = async (): Promise<void> => {
    for (const name of left) {
      try {
        queues.push({ name, ...(await summaryOf(await source.readsOf(prefix + name), wallClockMs())) });
      } catch (error) {
        if (hasCode(error, "ERR_HOLDFAST_DATASET_UNKNOWN", "ERR_HOLDFAST_DATASET_DESTROYED")) continue;
        if (!isOfRecords(error)) throw error;
        problems.push(`The queue ${name} cannot be read: ${error.message}`);
      }
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_MAX }, readSome));
  queues.sort(
    (a, b) => b.failed - a.failed || b.oldestWaitingMs - a.oldestWaitingMs || (a.name < b.name ? -1 : 1),
  );
  return { queues, problems: problems.toSorted() };
}

/** Damage, or an item that no queue has written, must not hide the rest of a status. */
function isOfRecords(error: unknown): error is Error {
  if (error instanceof HoldfastError)
    return error.category === "corruption" || error.code === "ERR_HOLDFAST_DECODING";
  return isError(error) && ["SyntaxError", "TypeError"].includes(error.name);
}
