/* The queues of jobs. */
import { formatDuration } from "../../../text/duration.ts";
import type { Overview } from "../../../volume/monitoring/overview.ts";
import { type Markup, markup } from "./markup.ts";
import { list } from "./pictures.ts";

/** Each queue with its failed jobs, and the age of its oldest waiting one. */
export function queuesSection({ holdings }: Overview): Markup | undefined {
  const { queues = [], queuesCount = 0 } = holdings ?? {};
  if (queues.length === 0) return undefined;
  const rows = queues.map(
    ({ name, isPaused, waiting, oldestWaitingMs, delayed, active, failed, done }) => markup`<li>
      <p class="pair"><span><bdi>${name}</bdi> <small>${isPaused && "paused"}</small></span> <b>${failed === 0 ? "no" : failed} failed ${failed === 1 ? "job" : "jobs"}</b></p>
      <small>${waiting} waiting${oldestWaitingMs > 0 && `, the oldest for ${formatDuration(oldestWaitingMs)}`}. ${active} active, ${delayed} delayed, ${done} done.</small>
    </li>`,
  );
  const omitted = queuesCount > queues.length && ` These are ${queues.length} of ${queuesCount} queues.`;
  return markup`<p class="note">Queues with failed jobs come first. <code>holdfast queue</code> shows and retries them.${omitted}</p>${list(rows, { of: "queues" })}`;
}
