/* Jobs and schedules as lines of text. */
import type { JobInfo, Schedule } from "@holdfast/job-queue/internal";
import { tableOr, timeText } from "@holdfast/text";
import { shortened, timingText } from "@holdfast/volume-node/light";

/** The characters of a value or of an error in a row of a table. */
const SHOWN_LENGTH_MAX = 60;

/** A job, with what has become of its worker if it is active and has none. */
export type ShownJob = JobInfo & { readonly abandoned?: string | undefined };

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
    field("progress", JSON.stringify(job.progress)),
    field("result", job.isResultLost ? "not stored, for lack of space" : JSON.stringify(job.result)),
    field("data", JSON.stringify(job.data)),
  ].flat();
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

function jobRow(job: ShownJob): readonly string[] {
  const { id, state, priority, attempts, error, data } = job;
  const output = state === "completed" ? job.result : job.progress;
  return [
    id,
    job.abandoned === undefined ? state : `${state} (no worker)`,
    String(priority),
    String(attempts),
    timeText(job.finishedAtMs ?? job.failedAtMs ?? job.dueAtMs),
    shortened(error ?? JSON.stringify(data), SHOWN_LENGTH_MAX),
    output === undefined ? "" : shortened(JSON.stringify(output), SHOWN_LENGTH_MAX),
  ];
}
