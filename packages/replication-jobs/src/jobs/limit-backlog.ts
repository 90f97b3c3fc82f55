/*
 * Runs that fail or are killed leave snapshots that they have not sent. These keep old data in the source volume, and one dataset at its
 * limit would stop the snapshots of all. So a run first destroys the oldest of those that the source's rules do not keep.
 */
import type { DatasetEndpoint, DatasetState } from "@holdfast/environment";
import { SNAPSHOTS_MAX } from "@holdfast/item-store/internal";
import { namesText, planPruning, snapshotsOf, withPatience } from "@holdfast/replication/internal";
import type { Pruner } from "./prune-dataset.ts";
import { isOwnSnapshot } from "./replication-job.ts";
import { listDatasets } from "./target-run.ts";

/** The target loses no moment over two weeks of failed nightly runs. */
const BACKLOG_MAX = 16;

/** While the target is away, `awaitedGuids` has its bases. */
export interface Backlog extends Pick<Pruner, "job" | "neededGuids" | "awaitedGuids" | "patience"> {
  readonly source: DatasetEndpoint;
  readonly target: DatasetEndpoint | undefined;
}

/** Resolves with a warning if it has destroyed snapshots. */
export async function limitBacklog(
  { job, source, target, neededGuids, awaitedGuids, patience }: Backlog,
  datasets: readonly DatasetState[],
): Promise<readonly string[]> {
  const crowded = datasets.filter((state) => snapshotsOf(state).length > BACKLOG_MAX);
  if (crowded.length === 0 || job.keepAtSource.length === 0) return [];
  const replicas = target === undefined ? [] : await listDatasets(target, "target", patience);
  const bases = replicas.map((state) => snapshotsOf(state).at(-1)?.guid);
  const needed = new Set([...bases, ...awaitedGuids, ...(await neededGuids())]);
  const thinned: string[] = [];
  for (const { path, versions } of crowded) {
    const decisions = planPruning({
      versions,
      rules: job.keepAtSource,
      isOwn: ({ name }) => isOwnSnapshot(job, name),
      protectedGuids: versions.map(({ guid }) => guid).filter((guid) => needed.has(guid)),
    });
    const waiting = decisions.filter(({ isKept }) => !isKept).map(({ snapshot }) => snapshot);
    const surplus = waiting.slice(
      0,
      Math.max(0, waiting.length - BACKLOG_MAX, decisions.length + 1 - SNAPSHOTS_MAX),
    );
    if (surplus.length === 0) continue;
    await withPatience(patience, `destroying old snapshots of ${source.nameOf(path)}`, (end) =>
      source.destroySnapshots(path, surplus, end),
    );
    thinned.push(source.nameOf(path));
  }
  return thinned.length === 0
    ? []
    : [
        `earlier runs have left too many snapshots of ${namesText(thinned)}: the oldest were destroyed, also if they were not sent`,
      ];
}
