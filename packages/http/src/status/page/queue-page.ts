/* The page of one queue: its jobs by state, and its schedules. */
import type { JobState, Schedule, StoredJob } from "@holdfast/job-queue/internal";
import {
  counted,
  isOverdue,
  limitTexts,
  type QueueStatus,
  shortened,
  timingText,
  typesText,
} from "@holdfast/monitoring";
import { formatDuration } from "@holdfast/text";
import { linkTo, type PagePlace, placeAfter, placeBefore } from "../../page-trail.ts";
import { type QueueView, SHOWN_STATES, VALUE_LENGTH_MAX } from "../queue-view.ts";
import { card, OPEN_NOTE, pageOf, time } from "./frame.ts";
import { type Content, type Markup, markup, shownName } from "./markup.ts";
import { list } from "./pictures.ts";

const TITLES: Readonly<Record<JobState, string>> = {
  failed: "Failed",
  active: "Active",
  waiting: "Waiting",
  delayed: "Delayed",
  completed: "Completed",
};

/** A longer value is folded, so that it does not push the other jobs off the screen. */
const UNFOLDED_LENGTH_MAX = 4000;

/** A free worker takes a due job at once, but a deploy may leave a queue without workers for this long. */
const UNTAKEN_MS_MAX = 60_000;

const NOTES: Readonly<Record<QueueView["shows"], Content>> = {
  counts: OPEN_NOTE,
  jobs: markup`Data and results are hidden. The option <code>showJobData</code> or <code>--show-job-data</code> shows them.`,
  data: markup`The id of a job leads to its own page, which also has its long values.`,
};

/** The link to a queue's status page. */
export function queueLink(
  query: PagePlace & { readonly queue: string; readonly state?: JobState; readonly job?: string },
): string {
  return linkTo(query);
}

/** The page of a queue that could be read. */
export function queuePage(view: QueueView): string {
  const parts = queueParts(view, markup`<a href="?">Status of the database</a>`);
  return pageOf({ name: `queue ${view.name}`, ...parts });
}

/** The parts of a queue's page, without the surrounding document. `home` is placed before the page's own links. */
export function queueParts(
  view: QueueView,
  home: Content,
): Readonly<Record<"tone" | "state" | "facts" | "main", Content>> {
  const { name, queue, state, job, shows, pages } = view;
  const counts = SHOWN_STATES.map(
    (each) =>
      markup`<div><dt><a href="${queueLink({ queue: name, state: each })}">${TITLES[each]}</a></dt><dd><b class="large">${queue[each] ?? 0}</b></dd></div>`,
  );
  const troubles = troublesOf(queue);
  const isGone = shows !== "counts" && job !== undefined && pages.length === 0;
  return {
    tone: troubles.length > 0 || queue.failed > 0 ? "warning" : "good",
    state: [...troubles, ...factsOf(queue)].join(" "),
    facts: markup`${counted(queue.done, "job")} done so far${queue.oldestWaitingMs > 0 && ` · the oldest due job has waited for ${formatDuration(queue.oldestWaitingMs)}`} · figures of ${time(view.timeMs)}`,
    main: markup`<nav aria-label="Pages">${home}${(state ?? job) !== undefined && markup`<a href="${queueLink({ queue: name })}">All states and schedules</a>`}</nav>
      <dl class="summary">${counts}</dl>
      ${shows !== "counts" && jobSearch(view)}
      <p><small>${NOTES[shows]}</small></p>${isGone && markup`<p class="empty">The queue has no such job, or it is done and not kept.</p>`}
      ${pages.map((page) => jobsCard(page, view))}${shows !== "counts" && (state ?? job) === undefined && schedulesCard(view)}`,
  };
}

function jobSearch({ name, job = "" }: QueueView): Markup {
  return markup`<form role="search" class="find"><input type="hidden" name="queue" value="${name}"><label>Id of a job <input type="search" name="job" value="${job}" required></label><button>Find</button></form>`;
}

function troublesOf(queue: QueueStatus): readonly string[] {
  const { isPaused, abandoned, overdueSinceMs, active, limits, oldestWaitingMs } = queue;
  const isUntaken = !isPaused && limits === undefined && active === 0 && oldestWaitingMs > UNTAKEN_MS_MAX;
  return [
    isPaused && "The queue is paused.",
    abandoned !== undefined &&
      `${counted(abandoned, "active job")} ${abandoned === 1 ? "has" : "have"} no worker. The next worker takes ${abandoned === 1 ? "it" : "them"} back.`,
    isUntaken && "No worker takes the jobs that are due.",
    overdueSinceMs !== undefined && "A schedule is overdue, because no worker has added its job.",
  ].filter((text) => text !== false);
}

function factsOf(queue: QueueStatus): readonly string[] {
  const limits = limitTexts(queue);
  return [
    `The queue has ${queue.failed === 0 ? "no failed jobs" : counted(queue.failed, "failed job")}.`,
    ...(limits.length > 0 ? [`Limits: ${limits.join(", ")}.`] : []),
  ];
}

function jobsCard({ state, jobs, cursor }: QueueView["pages"][number], view: QueueView): Markup {
  const rows = jobs.map((job) => jobRow(job, view));
  const link = (place: PagePlace): string => queueLink({ queue: view.name, state, ...place });
  const before = placeBefore(view);
  const links = [
    view.cursor !== undefined && markup`<a href="${link({})}">First page</a>`,
    before !== undefined && markup`<a rel="prev" href="${link(before)}">Previous page</a>`,
    cursor !== undefined &&
      markup`<a rel="next" href="${link(view.state === undefined ? {} : placeAfter(view, cursor))}">More ${state} jobs</a>`,
  ];
  const more =
    links.some(Boolean) && markup`<nav class="more" aria-label="Pages of ${state} jobs">${links}</nav>`;
  return card({
    id: state,
    title: TITLES[state],
    width: "whole",
    content: [list(rows, { of: `${state} jobs`, first: Infinity, style: "jobs" }), more],
  });
}

function jobRow(job: StoredJob, view: QueueView): Markup {
  const { id, state, attempts, priority, error, errorName, errorCode, causes = [], stack } = job;
  const endedAtMs = job.finishedAtMs ?? job.failedAtMs;
  const link = queueLink({ queue: view.name, job: id });
  const elsewhere = markup`<a href="${link}">Show the long value</a>`;
  const json = (text: string | undefined): Content | undefined => text && jsonValue(text, view);
  const fate = state === "active" ? view.abandoned.get(id) : undefined;
  const noResult = job.isResultLost ? "not stored, for lack of space" : "none";
  const fields = [
    field("Worker", fate && markup`<span class="failures">The job has no worker: ${fate}.</span>`),
    field(
      state === "failed" ? "Error" : "Last error",
      error === undefined ? undefined : markup`<span class="failures">${lines(error)}</span>`,
    ),
    field("Error name", errorName),
    field("Error code", errorCode),
    causes.map((cause) => field("Cause", lines(cause))),
    field("Progress", json(job.progress)),
  ];
  const guarded = view.shows === "data" && [
    field("Data", json(job.data) ?? elsewhere),
    state === "completed" &&
      field(
        "Result",
        json(job.result) ?? (view.longResults.has(id) ? elsewhere : markup`<small>${noResult}</small>`),
      ),
    field(
      "Stack",
      stack && markup`<details><summary>Show the trace</summary><code>${lines(stack)}</code></details>`,
    ),
  ];
  const note = markup`${endedAtMs === undefined ? "due" : state} ${time(endedAtMs ?? job.dueAtMs)} · ${counted(attempts, "attempt")}${priority !== 0 && ` · priority ${priority}`}`;
  return row({ key: id, title: markup`<a href="${link}">${shownName(id)}</a>`, note }, [fields, guarded]);
}

function schedulesCard(view: QueueView): Markup {
  const rows = view.schedules.map((schedule) => scheduleRow(schedule, view));
  const more =
    view.hasMoreSchedules &&
    markup`<p class="more">These are the first ${rows.length}. <code>holdfast queue schedules</code> lists all schedules.</p>`;
  return card({
    id: "schedules",
    title: "Schedules",
    width: "whole",
    content: [list(rows, { of: "schedules", style: "jobs" }), more],
  });
}

function scheduleRow(schedule: Schedule, view: QueueView): Markup {
  const { name, nextAtMs, text } = schedule;
  const isLate = isOverdue(view.queue, { tickMs: nextAtMs, nowMs: view.timeMs });
  const note = markup`next tick ${time(nextAtMs)} ${isLate && markup`<span class="badge warning">overdue</span>`}`;
  return row({ key: name, title: shownName(name), note }, [
    field("Ticks", timingText(schedule)),
    view.shows === "data" && field("Data", jsonValue(text, view)),
  ]);
}

function row(
  { key, title, note }: Readonly<Record<"key" | "title" | "note", Content>>,
  fields: Content,
): Markup {
  return markup`<li data-key="${key}"><div><h3>${title}</h3><small>${note}</small></div><dl>${fields}</dl></li>`;
}

function field(name: string, value: Content | undefined): Content {
  return value !== undefined && markup`<dt>${name}</dt><dd data-key="${name}">${value}</dd>`;
}

function jsonValue(text: string, { job }: QueueView): Markup {
  const [json, types] = [text.trimEnd(), typesText(text)];
  const lengthMax = VALUE_LENGTH_MAX[job === undefined ? "listed" : "alone"];
  const cut =
    json.length > lengthMax &&
    markup` <small>This is only the beginning. <code>holdfast queue</code> with <code>--json</code> prints all of it.</small>`;
  const value = markup`<code>${shortened(json, lengthMax)}</code>${cut}${types !== undefined && markup` <small>${types}</small>`}`;
  return job !== undefined || json.length <= UNFOLDED_LENGTH_MAX
    ? value
    : markup`<details><summary>Show ${counted(json.length, "character")}</summary>${value}</details>`;
}

/** A worker has cut the text of an error before it was stored. */
function lines(text: string): Content {
  return text.split("\n").map((line, index) => [index > 0 && markup`<br>`, line]);
}
