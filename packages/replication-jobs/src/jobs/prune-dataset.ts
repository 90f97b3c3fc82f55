/*
 * Destroys a job's own snapshots of one dataset that no rule keeps, on both sides. Runs only for a dataset that has just been found in
 * sync, or whose replica is full. Snapshots that the next transfer needs always stay.
 */
import type { DatasetSender, DatasetState, DatasetVersion } from "@holdfast/environment";
import {
  type DatasetOutcome,
  type KeepRule,
  type PatienceOptions,
  planPruning,
  type PruningDecision,
  changeDataset,
  withPatience,
} from "@holdfast/replication/internal";
import { isOwnSnapshot, type ReplicationJob } from "./replication-job.ts";

/** The job to prune, and the context of its run. */
export interface Pruner {
  readonly job: ReplicationJob;
  readonly source: DatasetSender;
  readonly target: DatasetSender;
  /**
   * Returns the guids of snapshots that other jobs need now, and that must not be pruned. btrfs has no holds that would
   * protect them.
   */
  readonly neededGuids: () => Promise<ReadonlySet<string>>;
  /**
   * Guids of the snapshots from which the next transfers to the job's other targets will start. Such a snapshot is kept
   * at the source, unless it has a bookmark there.
   */
  readonly awaitedGuids: ReadonlySet<string>;
  /** Guids of the last complete set of snapshots on a target volume, which must stay restorable. */
  readonly restorableGuids?: ReadonlySet<string>;
  readonly patience: PatienceOptions;
}

/** Snapshots destroyed between two progress checks. A slow pool takes seconds for a hundred. */
const DESTROYED_AT_ONCE = 1000;

/** The pruning decisions for a dataset on one side. */
export interface SidePruning {
  readonly side: "source" | "target";
  /** The dataset's name on the side that is pruned. */
  readonly dataset: string;
  readonly decisions: readonly PruningDecision[];
}

/**
 * Destroys expired snapshots, and returns the decisions. A snapshot that cannot be destroyed, such as the origin of a
 * clone, does not keep the others from being destroyed.
 */
export async function pruneDataset(pruner: Pruner, outcome: DatasetOutcome): Promise<readonly SidePruning[]> {
  const prunings: SidePruning[] = [];
  const failures: unknown[] = [];
  const noteFailure = (error: unknown): void => {
    if (pruner.patience.signal.aborted) throw error;
    failures.push(error);
  };
  const pruneSide = async (side: SidePruning["side"]): Promise<void> => {
    const endpoint = pruner[side];
    const path = side === "source" ? outcome.path : outcome.targetPath;
    const name = endpoint.nameOf(path);
    const state = await withPatience(pruner.patience, `the state of ${name}`, (end) =>
      endpoint.dataset(path, end),
    );
    if (state === undefined) return;
    const pruning = decide(
      pruner,
      new Set([...(await pruner.neededGuids()), ...(await notedBases(pruner, endpoint, path))]),
      { side, name, versions: state.versions },
      outcome.newest,
    );
    const expired = pruning.decisions.filter(({ isKept }) => !isKept).map(({ snapshot }) => snapshot);
    for (let start = 0; start < expired.length; start += DESTROYED_AT_ONCE)
      await changeDataset(
        pruner.patience,
        { side: endpoint, path },
        `destroying old snapshots of ${name}`,
        (end) => endpoint.destroySnapshots(path, expired.slice(start, start + DESTROYED_AT_ONCE), end),
      ).catch(noteFailure);
    prunings.push(pruning);
  };
  for (const side of ["source", "target"] as const)
    if (rulesOf(pruner.job, side).length > 0) await pruneSide(side).catch(noteFailure);
  if (failures.length > 0) throw failures[0];
  return prunings;
}

/** What {@link pruneDataset} would do after a run that has only been planned. */
export async function foreseePruning(
  pruner: Pruner,
  outcome: DatasetOutcome,
  versions: { readonly source: readonly DatasetVersion[]; readonly target: readonly DatasetVersion[] },
): Promise<readonly SidePruning[]> {
  const { path, targetPath, steps = [] } = outcome;
  const newest = steps.at(-1)?.to ?? outcome.newest;
  // The dry run numbers the snapshots that would arrive after the target's greatest `order`. The source's numbers
  // cannot be used, because those of two sides are not comparable.
  const last = versions.target.reduce(
    (order, version) => (version.order > order ? version.order : order),
    0n,
  );
  const arriving = steps
    .flatMap(({ through, to }) => [...through, to])
    .map((version, index) => ({ ...version, isHeld: false, order: last + BigInt(index + 1) }));
  const after = { source: versions.source, target: [...versions.target, ...arriving] };
  const names = { source: pruner.source.nameOf(path), target: pruner.target.nameOf(targetPath) };
  const { job } = pruner;
  const sides = (["source", "target"] as const).filter((side) => rulesOf(job, side).length > 0);
  if (sides.length === 0) return [];
  const needed = await pruner.neededGuids();
  // A real run would move this job's own recorded base forward, so the old base does not count as needed.
  const moved = newest === outcome.newest ? undefined : outcome.newest?.guid;
  return await Promise.all(
    sides.map(async (side) => {
      const noted = [...(await notedBases(pruner, pruner[side], side === "source" ? path : targetPath))];
      if (side === "source" && moved !== undefined && noted.includes(moved))
        noted.splice(noted.indexOf(moved), 1);
      const guids = new Set([...needed, ...noted]);
      return decide(pruner, guids, { side, name: names[side], versions: after[side] }, newest);
    }),
  );
}

/**
 * The snapshots of this dataset from which the next transfers will start, as the replication jobs of any host have
 * recorded them on this side: one for each job.
 */
function notedBases({ patience }: Pruner, side: DatasetSender, path: string): Promise<readonly string[]> {
  return withPatience(
    patience,
    `the bases of ${side.nameOf(path)}`,
    async (end) => (await side.bases?.(path, end)) ?? [],
  );
}

function decide(
  { job, awaitedGuids, restorableGuids }: Pruner,
  neededGuids: ReadonlySet<string>,
  {
    side,
    name,
    versions,
  }: Pick<SidePruning, "side"> & Pick<DatasetState, "versions"> & { readonly name: string },
  newest: DatasetVersion | undefined,
): SidePruning {
  // A source snapshot is unsent if it is later than `newest`, the newest version that the target has too. Both orders
  // are the source's. Without `newest`, the target has nothing of this dataset, and all source snapshots are unsent.
  const isUnsent = ({ order }: DatasetVersion): boolean =>
    side === "source" && order > (newest?.order ?? -1n);
  const bookmarked = new Set(versions.filter(({ kind }) => kind === "bookmark").map(({ guid }) => guid));
  const isAwaited = ({ guid }: DatasetVersion): boolean =>
    side === "source" && awaitedGuids.has(guid) && !bookmarked.has(guid);
  const needed = versions.filter(
    (version) =>
      version.guid === newest?.guid ||
      neededGuids.has(version.guid) ||
      restorableGuids?.has(version.guid) === true ||
      isUnsent(version) ||
      isAwaited(version),
  );
  const decisions = planPruning({
    versions,
    rules: rulesOf(job, side),
    isOwn: (snapshot) => isOwnSnapshot(job, snapshot.name),
    protectedGuids: needed.map(({ guid }) => guid),
  });
  return { side, dataset: name, decisions };
}

function rulesOf(job: ReplicationJob, side: "source" | "target"): readonly KeepRule[] {
  return side === "source" ? job.keepAtSource : job.keepAtTarget;
}
