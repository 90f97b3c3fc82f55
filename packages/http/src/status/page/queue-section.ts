/* The queues of jobs. */
import { formatDuration } from "@holdfast/text";
import type { Overview } from "@holdfast/volume-node";
import { type Markup, markup } from "./markup.ts";
import { list } from "./pictures.ts";
import { queueLink } from "./queue-page.ts";

/** Each queue with its failed jobs, and the age of its oldest waiting one. */
export function queuesSection({ holdings }: Overview): Markup | undefined {
  const { queues = [], queuesCount = 0 } = holdings ?? {};
  if (queues.length === 0) return undefined;
  const rows = queues.map(
    ({
      name,
      isPaused,
      overdueSinceMs,
      waiting,
      oldestWaitingMs,
      delayed,
      active,
      failed,
      done,
    }) => markup`<li>
      <p class="pair"><span><a href="${queueLink({ queue: name })}"><bdi>${name}</bdi></a> <small>${isPaused && "paused"}${overdueSinceMs !== undefined && "a schedule is overdue"}</small></span> <b>${failed === 0 ? "no" : failed} failed ${failed === 1 ? "job" : "jobs"}</b></p>
      <small>${waiting} waiting${oldestWaitingMs > 0 && `, the oldest for ${formatDuration(oldestWaitingMs)}`}. ${active} active, ${delayed} delayed, ${done} done.</small>
    </li>`,
  );
  const omitted = queuesCount > queues.length && ` These are ${queues.length} of ${queuesCount} queues.`;
  return markup`<p class="note">Queues with failed jobs come first. Each name leads to the jobs and schedules of its queue.${omitted}</p>${list(rows, { of: "queues" })}`;
}
