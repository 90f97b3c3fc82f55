/* Queues as lines of text. */
import { formatDuration } from "@holdfast/text";
import type { QueueStatus } from "@holdfast/volume-node";

/** The head of a table of queues. */
export const QUEUE_HEAD: readonly string[] = [
  "QUEUE",
  "WAITING",
  "OLDEST",
  "DELAYED",
  "ACTIVE",
  "FAILED",
  "DONE",
];

/** The row of a queue in that table. */
export function queueRow(queue: QueueStatus): readonly string[] {
  const { name, isPaused, waiting, oldestWaitingMs, delayed, active, failed, done } = queue;
  const oldest = oldestWaitingMs === 0 ? "-" : formatDuration(oldestWaitingMs);
  const note = isPaused ? " (paused)" : queue.overdueSinceMs === undefined ? "" : " (overdue)";
  return [name + note, waiting, oldest, delayed, active, failed, done].map(String);
}

/** The line of a status that sums all queues up; none without a queue. */
export function queuesLines(queues: readonly QueueStatus[]): readonly string[] {
  if (queues.length === 0) return [];
  const sum = (field: "waiting" | "failed"): number =>
    queues.reduce((total, queue) => total + queue[field], 0);
  const oldestMs = queues.reduce((most, { oldestWaitingMs }) => Math.max(most, oldestWaitingMs), 0);
  const pausedCount = queues.filter(({ isPaused }) => isPaused).length;
  const paused = pausedCount === 0 ? "" : ` (${pausedCount} paused)`;
  const oldest = oldestMs === 0 ? "" : `, the oldest for ${formatDuration(oldestMs)}`;
  return [`queues    ${queues.length}${paused}: ${sum("failed")} failed, ${sum("waiting")} waiting${oldest}`];
}
