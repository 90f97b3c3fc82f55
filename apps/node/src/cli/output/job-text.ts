/* Jobs and schedules as lines of text, and as JSON. A value is shown as its JSON, with the types that JSON lacks beside it. */
import { decodedJob, type Schedule, scheduleInfoOf, type StoredJob } from "@holdfast/job-queue/internal";
import { shortened, timingText, typesText } from "@holdfast/monitoring";
import { tableOr, timeText } from "@holdfast/text";
import { notesOfMarkedJson } from "@holdfast/values";

/** The characters of a value or of an error in a row of a table. */
const SHOWN_LENGTH_MAX = 60;

/** A job, with what has become of its worker if it is active and has none. */
export type ShownJob = StoredJob & { readonly abandoned?: string | undefined };

const JOB_HEAD = ["ID", "STATE", "PRIORITY", "STARTS", "TIME", "ERROR OR DATA"];

/** A table of jobs. Its last column appears only if a job has a result or progress. */
export function jobTable(jobs: readonly ShownJob[]): readonly string[] {
  const rows = jobs.map(jobRow);
  const hasOutput = rows.some((row) => row.at(-1) !== "");
  return tableOr("no jobs", [...JOB_HEAD, hasOutput ? "RESULT OR PROGRESS" : ""], rows);
}

/** All that is known of one job. */
export function jobLines(job: ShownJob): readonly string[] {
  const { failedAtMs, finishedAtMs, causes = [] } = job;
  return [
    field("id", job.id),
    field("state", job.state),
    field("worker", job.abandoned && `none: ${job.abandoned}`),
    field("priority", job.priority),
    field("starts", job.attempts),
    field("due", timeText(job.dueAtMs)),
    field("schedule", job.schedule),
    field("completed", finishedAtMs && timeText(finishedAtMs)),
    field("failed", failedAtMs && timeText(failedAtMs)),
    field("error", job.error),
    field("name", job.errorName),
    field("code", job.errorCode),
    job.stack?.split("\n").map((line) => `  ${line}`) ?? [],
    causes.flatMap((cause) => field("cause", cause)),
    valueLines("progress", job.progress),
    valueLines("result", job.result),
    field("result", job.isResultLost && "not stored, for lack of space"),
    valueLines("data", job.data),
  ].flat();
}

/** A job for `--json`. */
export function jobDocument(job: ShownJob): object {
  const { data, progress, result } = job;
  return { ...decodedJob(job, JSON.parse), ...typesOf({ data, progress, result }) };
}

/** A schedule for `--json`. */
export function scheduleDocument(schedule: Schedule): object {
  return { ...scheduleInfoOf(schedule, JSON.parse), ...typesOf({ data: schedule.text }) };
}

/** A table of schedules. */
export function scheduleTable(schedules: readonly Schedule[]): readonly string[] {
  const rows = schedules.map((schedule) => [
    schedule.name,
    timingText(schedule),
    timeText(schedule.nextAtMs),
  ]);
  return tableOr("no schedules", ["SCHEDULE", "WHEN", "NEXT"], rows);
}

function field(name: string, value: string | number | undefined): readonly string[] {
  return value === undefined ? [] : [`${name.padEnd(9)} ${value}`];
}

function valueLines(name: string, text: string | undefined): readonly string[] {
  return text === undefined ? [] : [...field(name, text.trimEnd()), ...field("", typesText(text))];
}

/** The field `types`, as an export has it, if one of the texts has any. Each path begins with the name of its text. */
function typesOf(texts: Readonly<Record<string, string | undefined>>): object {
  const notes = Object.entries(texts).flatMap(([name, text = ""]) =>
    notesOfMarkedJson(text).map(([path, type]) => [`/${name}${path}`, type]),
  );
  return notes.length === 0 ? {} : { types: Object.fromEntries(notes) };
}

function jobRow(job: ShownJob): readonly string[] {
  const { id, state, priority, attempts, error, data = "" } = job;
  const output = state === "completed" ? job.result : job.progress;
  return [
    id,
    job.abandoned === undefined ? state : `${state} (no worker)`,
    String(priority),
    String(attempts),
    timeText(job.finishedAtMs ?? job.failedAtMs ?? job.dueAtMs),
    shortened(error ?? data.trimEnd(), SHOWN_LENGTH_MAX),
    output === undefined ? "" : shortened(output.trimEnd(), SHOWN_LENGTH_MAX),
  ];
}
