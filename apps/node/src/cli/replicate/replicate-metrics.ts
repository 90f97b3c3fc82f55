/*
 * Job states in the text format of Prometheus. Prometheus reserves the labels "job" and "instance".
 */
import { type Labels, type Metric, metricsText, type Sample } from "@holdfast/http";
import { type KnownDataset, type KnownReplicationJob, targetsOf } from "@holdfast/replication-jobs";

/** A job, and how `replicate status` judges it. */
export interface MeasuredReplicationJob {
  readonly name: string;
  /** Undefined if it has never run. */
  readonly known: KnownReplicationJob | undefined;
  readonly isFine: boolean;
}

/** The metrics of these jobs. A success that never happened has the time 0, so that an alert on its age fires. */
export function jobMetrics(jobs: readonly MeasuredReplicationJob[]): string {
  const ran = jobs.flatMap(({ known }) => known ?? []);
  const each = (figure: (known: KnownReplicationJob) => number | undefined): readonly Sample[] =>
    ran.map((known) => [labelsOf(known), figure(known)]);
  const eachDataset = (figure: (dataset: KnownDataset) => number): readonly Sample[] =>
    ran.flatMap((known) =>
      known.datasets.map((dataset): Sample => [
        { ...labelsOf(known), dataset: dataset.source },
        figure(dataset),
      ]),
    );
  const metrics: readonly Metric[] = [
    [
      "job_fine",
      "1 if replicate status calls the job fine.",
      jobs.map(({ name, isFine }) => [{ replication: name }, Number(isFine)]),
    ],
    ["job_start_timestamp_seconds", "When the last run began.", each(({ startedMs }) => seconds(startedMs))],
    [
      "job_success_timestamp_seconds",
      "When a run last ended with all datasets in sync.",
      each(({ succeededMs }) => seconds(succeededMs)),
    ],
    [
      "job_duration_seconds",
      "Duration of the last run, once it has ended.",
      each(({ startedMs, endedMs }) => (endedMs === undefined ? undefined : seconds(endedMs - startedMs))),
    ],
    ["job_runs_total", "Runs that have ended.", each(({ totals }) => totals?.runsCount ?? 0)],
    ["job_failures_total", "Runs that have failed.", each(({ totals }) => totals?.failuresCount ?? 0)],
    ["job_sent_bytes_total", "Bytes of all streams.", each(({ totals }) => totals?.bytes ?? 0)],
    [
      "job_dataset_in_sync",
      "1 if the last run brought the dataset in sync.",
      eachDataset(({ isGood }) => Number(isGood)),
    ],
    [
      "job_dataset_success_timestamp_seconds",
      "When the dataset was last in sync.",
      eachDataset(({ succeededMs }) => seconds(succeededMs)),
    ],
    [
      "job_dataset_pending_snapshots",
      "Snapshots that the target lacked after the last run.",
      eachDataset(({ missing }) => missing?.count ?? 0),
    ],
    [
      "job_target_success_timestamp_seconds",
      "When this target was last in sync.",
      ran.flatMap(targetSamples),
    ],
  ];
  return metricsText(metrics, {});
}

function targetSamples(known: KnownReplicationJob): readonly Sample[] {
  return targetsOf(known)
    .filter(({ standing }) => standing !== "forgotten")
    .map(({ id, succeededMs }) => [{ ...labelsOf(known), target: id }, seconds(succeededMs)]);
}

function labelsOf({ job }: KnownReplicationJob): Labels {
  return { replication: job };
}

function seconds(ms: number = 0): number {
  return ms / 1000;
}
