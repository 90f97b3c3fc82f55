/*
 * A job between volumes that says nothing about snapshots copies the present state. Each run takes a snapshot for that, and keeps only the
 * newest one on both sides, so that such a job never fills a volume.
 */
import type { DatasetState } from "@holdfast/environment";
import { parseKeepRules } from "@holdfast/replication/internal";
import { isOwnSnapshot, type ReplicationJob } from "./replication-job.ts";

/** Differs from the prefix of `--snapshot`, so that a run without options never prunes the history of another job. */
const COPY_PREFIX = "holdfast-copy";

/** Why a run fails although it has sent the snapshots of a source that it may only read. */
export const ONLY_READING =
  'the present state was not copied, because this client may not take a snapshot: to copy only the existing snapshots, add --snapshots . or "snapshot: false"';

/**
 * The job with the settings that copy the present state. A restore stays as it is, because replicas change only by snapshots.
 *
 * @param sources - The datasets that the job sends.
 */
export function copyingPresent(job: ReplicationJob, sources: readonly DatasetState[]): ReplicationJob {
  const isRestore =
    sources.some(({ isReplica }) => isReplica === true) &&
    sources.every(({ isReplica, isVacant }) => isReplica === true || isVacant === true);
  return isRestore ? job : keepingOneCopy(job);
}

/** The job with the rules that keep only the newest snapshot of the present state. */
export function keepingOneCopy(job: ReplicationJob): ReplicationJob {
  const keep = parseKeepRules(["last:1"]);
  return { ...job, snapshotPrefix: COPY_PREFIX, keepAtSource: keep, keepAtTarget: keep };
}

/** True for the name of such a snapshot. */
export function isCopySnapshot(name: string): boolean {
  return isOwnSnapshot({ snapshotPrefix: COPY_PREFIX, snapshots: undefined }, name);
}
