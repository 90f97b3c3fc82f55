/*
 * `holdfast replicate status`: the state of jobs, for people and for monitoring.
 */
import {
  checkJobName,
  doubtOf,
  type KnownDataset,
  type KnownReplicationJob,
  ReplicationJobStates,
  stateFolder,
  wasKilled,
} from "@holdfast/replication-jobs";
import { formatDuration, tableLines } from "@holdfast/text";
import { ExitCode } from "../exit-codes.ts";
import { print, writeOut } from "../output/output.ts";
import { jobMetrics, type MeasuredReplicationJob } from "./replicate-metrics.ts";
import { wordOf } from "./replicate-report.ts";

/** The parameters of the query. */
export interface StatusQuestion {
  /** Empty: all jobs that have run. */
  readonly names: readonly string[];
  /** A dataset that was last in sync longer ago is too old; undefined: none is. */
  readonly maxAgeMs: number | undefined;
}

/** Conditions that make the status fail, the worst first. */
const TROUBLES = ["failed", "incomplete", "too old", "new target"] as const;

/** Whether a job needs attention. */
type Health = "fine" | "failed" | "incomplete" | "too old" | "new target" | "unknown";

/** The state of jobs, and the exit code for monitoring. */
export interface ReplicationStatus {
  readonly document: object;
  readonly lines: readonly string[];
  /** 0 fine, 1 something failed, is too old or went to a new target, 3 nothing is known. */
  readonly code: number;
}

/** Prints the state of jobs. Resolves with the exit code. */
export async function runReplicationStatus({
  isJson,
  ...question
}: StatusQuestion & { readonly isJson: boolean }): Promise<number> {
  const { document, lines, code } = await replicationStatus(
    question,
    new ReplicationJobStates(stateFolder()),
    Date.now(),
  );
  await print(isJson, document, lines);
  return code;
}

/** Prints the state of jobs for Prometheus. A failed job is a metric, and does not fail this command. */
export async function printJobMetrics({ names, maxAgeMs }: StatusQuestion): Promise<void> {
  const jobs = await readJobs(new ReplicationJobStates(stateFolder()), [...new Set(names)]);
  const measured = jobs.map((job): MeasuredReplicationJob => ({
    ...(typeof job === "string" ? { name: job, known: undefined } : { name: job.job, known: job }),
    isFine: describeJob(job, maxAgeMs, Date.now()).healths.every((health) => health === "fine"),
  }));
  await writeOut(jobMetrics(measured));
}

/** The state of jobs at the given time. */
export async function replicationStatus(
  { names, maxAgeMs }: StatusQuestion,
  states: ReplicationJobStates,
  nowMs: number,
): Promise<ReplicationStatus> {
  const jobs = await readJobs(states, names);
  const told = jobs.map((job) => describeJob(job, maxAgeMs, nowMs));
  const healths = new Set(told.flatMap(({ healths: found }) => found));
  const isBad = TROUBLES.some((trouble) => healths.has(trouble));
  const isUnknown = told.length === 0 || healths.has("unknown");
  return {
    document: { jobs: told.map(({ document }) => document) },
    lines: told.length === 0 ? ["no job has run yet"] : told.flatMap(({ lines }) => lines),
    code: isBad ? ExitCode.failure : isUnknown ? ExitCode.notFound : ExitCode.ok,
  };
}

interface JobDescription {
  readonly document: object;
  readonly lines: readonly string[];
  readonly healths: readonly Health[];
}

/** A job that has never run is only its name. */
function readJobs(
  states: ReplicationJobStates,
  names: readonly string[],
): Promise<readonly (KnownReplicationJob | string)[]> {
  for (const name of names) checkJobName(name);
  if (names.length === 0) return states.readAll();
  return Promise.all(names.map(async (name) => (await states.read(name)) ?? name));
}

function describeJob(
  job: KnownReplicationJob | string,
  maxAgeMs: number | undefined,
  nowMs: number,
): JobDescription {
  if (typeof job === "string")
    return {
      document: { job, health: "unknown", datasets: [] },
      lines: [`${job}: it has never run`],
      healths: ["unknown"],
    };
  const healthOf = ({ isGood, succeededMs }: Pick<KnownDataset, "isGood" | "succeededMs">): Health => {
    if (!isGood) return "failed";
    // A success in the future was noted by a wrong clock, and says nothing of today.
    return Math.abs(nowMs - (succeededMs ?? -Infinity)) > (maxAgeMs ?? Infinity) ? "too old" : "fine";
  };
  const datasets = job.datasets.map((dataset) => ({ ...dataset, health: healthOf(dataset) }));
  // A killed run may have replaced objects that the last complete moment names.
  const failure = wasKilled(job) ? "it was killed" : job.failure;
  const own: Health =
    failure !== undefined ? "failed" : datasets.length === 0 ? stillNew(job, maxAgeMs, nowMs) : "fine";
  const { lacks = [], warnings = [], notes = [] } = job;
  const whole: Health = lacks.length === 0 ? "fine" : "incomplete";
  const doubt = doubtOf(job.job, job.targets ?? []);
  const healths: readonly Health[] = [
    own,
    whole,
    doubt === undefined ? "fine" : "new target",
    ...datasets.map(({ health }) => health),
  ];
  const health = ([...TROUBLES, "unknown"] as const).find((bad) => healths.includes(bad)) ?? "fine";
  const ago = (ms: number | undefined): string =>
    ms === undefined ? "never" : `${formatDuration(nowMs - ms)} ago`;
  const rowOf = (dataset: (typeof datasets)[number]): readonly string[] => {
    const age = dataset.health === "too old" ? ", too old" : "";
    const reason = dataset.reason === undefined ? "" : `: ${dataset.reason}`;
    const result = `${wordOf(dataset.state)}${age}${reason}`;
    return [`  ${dataset.source}`, ago(dataset.succeededMs), lagOf(dataset, nowMs), result];
  };
  const end = failure ?? (job.endedMs === undefined ? "still runs, or was killed" : "ended");
  return {
    document: { ...job, health, datasets },
    lines: [
      `${job.job}: ${health}; last run ${ago(job.startedMs)} (${end}), all in sync ${ago(job.succeededMs)}`,
      ...(doubt === undefined ? [] : [`  ${doubt}`]),
      ...(datasets.length === 0
        ? []
        : tableLines([["  DATASET", "IN SYNC", "LAG", "LAST RESULT"], ...datasets.map(rowOf)])),
      ...lacks.map((lack) => `  incomplete: ${lack}`),
      ...warnings.map((warning) => `  warning: ${warning}`),
      ...notes.map((note) => `  note: ${note}`),
    ],
    healths,
  };
}

/** A first run may take days. Until it ends, only its age can be judged. */
function stillNew({ startedMs }: KnownReplicationJob, maxAgeMs: number | undefined, nowMs: number): Health {
  return nowMs - startedMs > (maxAgeMs ?? Infinity) ? "too old" : "unknown";
}

/** How long the target has lacked a snapshot that the source has. */
function lagOf({ missing }: KnownDataset, nowMs: number): string {
  if (missing === undefined) return "none";
  const { count, oldest } = missing;
  return `${formatDuration(nowMs - oldest.createdMs)}, ${count} ${count === 1 ? "snapshot" : "snapshots"}`;
}
