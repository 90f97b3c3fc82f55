/* The queues of jobs. */
import { ageText, counted, limitTexts, type Overview, type QueueStatus } from "@holdfast/monitoring";
import { formatDuration } from "@holdfast/text";
import { type Markup, markup } from "./markup.ts";
import { list } from "./pictures.ts";
import { queueLink } from "./queue-page.ts";

/** Each queue with its failed jobs, and the age of its oldest waiting one. */
export function queuesSection({ queues, timeMs }: Overview): Markup | undefined {
  if (queues === undefined || queues.count === 0) return undefined;
  const { listed, count } = queues;
  const omitted = count > listed.length && ` These are ${listed.length} of ${count} queues.`;
  return markup`<p class="note">Queues with failed jobs come first. Each name leads to the jobs and schedules of its queue.${omitted} ${ageText(queues, timeMs)}</p>${list(listed.map(queueRow), { of: "queues" })}`;
}

function queueRow(queue: QueueStatus): Markup {
  const { name, isPaused, overdueSinceMs, waiting, oldestWaitingMs, delayed, active, failed, done } = queue;
  const notes = [
    isPaused && "paused",
    queue.abandoned !== undefined && `${counted(queue.abandoned, "job")} without a worker`,
    overdueSinceMs !== undefined && "a schedule is overdue",
    ...limitTexts(queue),
  ];
  return markup`<li data-key="${name}">
      <p class="pair"><span><a href="${queueLink({ queue: name })}"><bdi>${name}</bdi></a> <small>${notes.filter(Boolean).join(", ")}</small></span> <b>${failed === 0 ? "no" : failed} failed ${failed === 1 ? "job" : "jobs"}</b></p>
      <small>${waiting} waiting${oldestWaitingMs > 0 && `, the oldest for ${formatDuration(oldestWaitingMs)}`}. ${active} active, ${delayed} delayed, ${done} done.</small>
    </li>`;
}
