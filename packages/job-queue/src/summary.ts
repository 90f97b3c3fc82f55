/* Summarizes a queue for operators. */
import type { TextReads } from "@holdfast/item-store/internal";
import { limitsOf, type QueueLimits } from "./limits.ts";
import { waitingSections } from "./listing.ts";
import { endOf, HEAD_KEY, LATER_KEY, STATE_PREFIX, TAIL_KEY } from "./records.ts";
import { countsOf, headOf, type JobCounts } from "./states.ts";

/** The state of a queue. */
export interface QueueSummary extends JobCounts {
  readonly isPaused: boolean;
  /** How long the oldest due job has been waiting, in milliseconds; 0 if no job is due. */
  readonly oldestWaitingMs: number;
  /** Absent if the queue has no limits. */
  readonly limits?: QueueLimits;
}

/** The maximum number of returned jobs that are read to find the oldest, since they are not sorted by time. */
const RETURNED_LOOKS_MAX = 100;

/** Summarizes a queue. The cost grows with the number of priorities, not with the number of jobs. */
export async function summaryOf(items: TextReads, nowMs: number): Promise<QueueSummary> {
  // One scan reads the records from a consistent snapshot, even outside a transaction.
  const rows = await items.scan({ from: STATE_PREFIX, to: endOf(STATE_PREFIX), limit: 16 });
  const states = [HEAD_KEY, TAIL_KEY, LATER_KEY].map((key) => rows.find((row) => row.key === key)?.value);
  const { waiting, delayed } = waitingSections(items, states);
  const counts = countsOf(states);
  let oldestMs = nowMs;
  for (const [index, section] of [...waiting, ...(counts.delayed === 0 ? [] : delayed)].entries())
    for (const { ticket } of await section.read("", index === 0 ? RETURNED_LOOKS_MAX : 1))
      oldestMs = Math.min(oldestMs, ticket.dueAtMs);
  const head = headOf(states[0]);
  const limits = limitsOf(head, nowMs);
  return {
    ...counts,
    isPaused: head.isPaused === true,
    oldestWaitingMs: nowMs - oldestMs,
    ...(Object.keys(limits).length > 0 && { limits }),
  };
}
