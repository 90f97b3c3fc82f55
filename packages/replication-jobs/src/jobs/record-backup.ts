/* The status of a volume shows a run as its last backup if another volume has received all of it. */
import { type DatasetState, messageOf } from "@holdfast/environment/internal";
import {
  type PatienceOptions,
  type ReplicationReport,
  snapshotsOf,
  withPatience,
} from "@holdfast/replication/internal";
import type { ReplicationJob } from "./replication-job.ts";
import type { RunVolumes } from "./volume-run.ts";

/** A run that has succeeded. */
export interface GoodRun {
  readonly job: ReplicationJob;
  readonly report: ReplicationReport;
  /** All datasets of the source, also those that the job leaves out. */
  readonly sources: ReadonlyMap<string, DatasetState>;
}

/** Resolves with a warning if the record fails, for the backup is whole all the same. */
export async function recordBackup(
  { source, target }: RunVolumes,
  run: GoodRun,
  patience: PatienceOptions,
): Promise<readonly string[]> {
  if (source.identity === target.identity || !isBackup(run)) return [];
  try {
    await withPatience(
      patience,
      "recording the backup",
      async (end) => await source.calls.upkeep.recordBackup(end),
    );
    return [];
  } catch (error) {
    if (patience.signal.aborted) return [];
    return [`the status of ${source.url} does not show this backup: ${messageOf(error)}`];
  }
}

/** A restore is no backup, and neither is a run that had no new snapshot to send. */
function isBackup({ job, report: { outcomes, volume }, sources }: GoodRun): boolean {
  const sent = new Map(outcomes.map((outcome) => [outcome.path, outcome]));
  const hasArrived = (dataset: DatasetState): boolean => {
    const { state, newest } = sent.get(dataset.path) ?? {};
    if (dataset.isReplica === true) return state !== undefined;
    return (
      dataset.isPlaceholder || (state === "replicated" && newest?.guid === snapshotsOf(dataset).at(-1)?.guid)
    );
  };
  return (
    sent.get("main")?.state === "replicated" &&
    sources.get("main")?.isReplica !== true &&
    job.skippedStores.length === 0 &&
    !(job.skipsTakenObjects && volume?.leftOutObjects.length !== 0) &&
    (volume?.missingObjects?.length ?? 0) === 0 &&
    [...sources.values()].every(hasArrived)
  );
}
