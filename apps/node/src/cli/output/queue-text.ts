/* Queues as lines of text. */
import { limitTexts, type QueueStatus } from "@holdfast/monitoring";
import { formatDuration } from "@holdfast/text";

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

/** Why the jobs of a queue do not start. */
const NOTES: readonly (readonly [word: string, applies: (queue: QueueStatus) => boolean])[] = [
  ["paused", ({ isPaused }) => isPaused],
  ["held", ({ limits }) => limits?.heldUntilMs !== undefined],
  ["without a worker", ({ abandoned }) => abandoned !== undefined],
];

/** The row of a queue in that table. */
export function queueRow(queue: QueueStatus): readonly string[] {
  const { name, waiting, oldestWaitingMs, delayed, active, failed, done } = queue;
  const oldest = oldestWaitingMs === 0 ? "-" : formatDuration(oldestWaitingMs);
  const notes = NOTES.filter(([, applies]) => applies(queue)).map(([word]) => word);
  if (queue.overdueSinceMs !== undefined) notes.push("overdue");
  return [name + inBrackets(notes), waiting, oldest, delayed, active, failed, done].map(String);
}

/** A paragraph with the limits of these queues; no line if they have none. */
export function limitLines(queues: readonly QueueStatus[]): readonly string[] {
  const limited = queues.filter(({ limits }) => limits !== undefined);
  const lines = limited.map((queue) => `limits of ${queue.name}: ${limitTexts(queue).join(", ")}`);
  return lines.length === 0 ? [] : ["", ...lines];
}

/** The line of a status that sums all queues up; none without a queue. */
export function queuesLines(queues: readonly QueueStatus[]): readonly string[] {
  if (queues.length === 0) return [];
  const sum = (field: "waiting" | "failed"): number =>
    queues.reduce((total, queue) => total + queue[field], 0);
  const oldestMs = queues.reduce((most, { oldestWaitingMs }) => Math.max(most, oldestWaitingMs), 0);
  const notes = NOTES.filter(([, applies]) => queues.some(applies)).map(
    ([word, applies]) => `${queues.filter(applies).length} ${word}`,
  );
  const oldest = oldestMs === 0 ? "" : `, the oldest for ${formatDuration(oldestMs)}`;
  return [
    `queues    ${queues.length}${inBrackets(notes)}: ${sum("failed")} failed, ${sum("waiting")} waiting${oldest}`,
  ];
}

function inBrackets(notes: readonly string[]): string {
  return notes.length === 0 ? "" : ` (${notes.join(", ")})`;
}
