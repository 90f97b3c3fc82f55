/*
 * A dataset that was destroyed and created again has no snapshot in common with its replica. The replica is renamed, so
 * that its snapshots stay restorable, and is destroyed when the job's retention rules no longer keep snapshots of that
 * age.
 *
 * First the source must prove that this backup is its own: it can continue another replica that was snapshotted together
 * with this one. An unrelated source, a new one and an outdated copy cannot, so their conflicts are left to the
 * operator.
 */
import { COPY_MARK, type DatasetState, encodeJson, messageOf } from "@holdfast/environment/internal";
import { USER_PROPERTIES_MAX } from "@holdfast/item-store/internal";
import {
  changeDataset,
  isFormerMain,
  markOf,
  type PatienceOptions,
  replicaGroups,
  snapshotsOf,
  withPatience,
} from "@holdfast/replication/internal";
import type { SidePruning } from "./prune-dataset.ts";
import { isOwnSnapshot, type ReplicationJob } from "./replication-job.ts";
import type { RunVolume } from "./volume-run.ts";

/** The end of the name of a replaced replica, with the time of its successor's first snapshot. */
const REPLACED = /\.old-(\d{13})$/;

/** A run between volumes, and what it has listed. */
export interface ListedRun {
  readonly job: ReplicationJob;
  readonly target: RunVolume["side"];
  /** The datasets to send, by their paths at the target. */
  readonly sources: ReadonlyMap<string, DatasetState>;
  readonly targets: ReadonlyMap<string, DatasetState>;
  readonly patience: PatienceOptions;
  readonly warn: (message: string) => void;
}

/** Renames the replicas of datasets that were created again. Resolves with the former paths of the renamed replicas. */
export async function setReplacedAside(run: ListedRun): Promise<readonly string[]> {
  const { job, target, sources, targets, patience, warn } = run;
  const upkeep = target.volume?.upkeep;
  const isRestoring = [...targets.values()].some((state) => markOf(state)?.restore !== undefined);
  const continued = new Set(
    [...targets.keys()].filter((path) => isContinued(sources.get(path), targets.get(path))),
  );
  const heir = continued.has("main") ? "main" : [...continued][0];
  if (upkeep === undefined || heir === undefined || isRestoring || job.initial === "none") return [];
  const related = replicaGroups([...targets.values()])
    .filter((group) => group.some(({ path }) => continued.has(path)) || group.every(({ isGone }) => isGone))
    .flat();
  const replaced = new Set(related.map(({ path }) => path).filter((path) => isReplaced(run, path)));
  const tops = [...replaced].filter((path) => !ancestorsOf(path).some((above) => replaced.has(above)));
  const moved = [...targets.keys()].filter((path) =>
    [path, ...ancestorsOf(path)].some((each) => replaced.has(each)),
  );
  const dropped = related.filter(
    (replica) =>
      !replica.isGone &&
      !isFormerMain(replica) &&
      !sources.has(replica.path) &&
      job.rules.filter === undefined,
  );
  // A replication run replaces and prunes only those stored objects that arrived for the datasets that it sends. These
  // replicas are no longer sent, so their objects are reassigned to `heir`, a dataset that still is.
  const formers = [...moved, ...dropped.map(({ path }) => path)];
  const pass = (position?: string): Promise<string | undefined> =>
    withPatience(patience, "the objects of destroyed datasets", (end) =>
      upkeep.passObjects(formers, heir, position, end),
    );
  await unlessRefused(
    run,
    `the replicas of destroyed datasets stay as they are in ${target.nameOf("")}`,
    async () => {
      for (let next = formers.length === 0 ? undefined : await pass(); next !== undefined;)
        next = await pass(next);
      for (const path of tops) {
        const sinceMs = snapshotsOf(sources.get(path)).at(-1)?.createdMs ?? 0;
        const newPath = `${path}.old-${String(sinceMs).padStart(13, "0")}`;
        await changeDataset(
          patience,
          { side: target, path },
          `renaming ${target.nameOf(path)}`,
          async (end) => {
            await markFormerName(run, path, end);
            await upkeep.renameReplica(path, newPath, end);
          },
        );
        warn(
          `the source has a new dataset in the place of ${target.nameOf(path)}: the earlier copy is now ${target.nameOf(newPath)}`,
        );
      }
    },
  );
  return moved;
}

/**
 * After a successful run, destroys the replicas that were set aside because their source dataset was destroyed or
 * created anew. Only those go that are older than all snapshots that the target keeps.
 */
export async function destroyReplaced(run: ListedRun, prunings: readonly SidePruning[]): Promise<void> {
  const { job, target, sources, targets, patience, warn } = run;
  const upkeep = target.volume?.upkeep;
  const keptSinceMs = prunings
    .flatMap(({ side, decisions }) => (side === "target" ? decisions : []))
    .filter(({ isKept, reason }) => isKept && reason !== "foreign")
    .reduce((ms, { snapshot }) => Math.min(ms, snapshot.createdMs), Infinity);
  if (upkeep === undefined || keptSinceMs === Infinity) return;
  const isProtected = (state: DatasetState): boolean =>
    sources.has(state.path) ||
    snapshotsOf(state).some(({ name, isHeld }) => isHeld === true || !isOwnSnapshot(job, name));
  const kept = new Set(
    [...targets.values()].filter(isProtected).flatMap(({ path }) => [path, ...ancestorsOf(path)]),
  );
  for (const [path, state] of targets) {
    const parent = ancestorsOf(path).at(-1);
    // Only this job's replicas may be destroyed, because other sources may share the target.
    const isOfJob = parent === undefined || sources.has(parent) || sources.has(path.replace(REPLACED, ""));
    const isExpired = Number(REPLACED.exec(path)?.[1] ?? Infinity) < keptSinceMs;
    if (!isOfJob || !isExpired || kept.has(path) || markOf(state)?.goneMs === undefined) continue;
    const name = target.nameOf(path);
    await unlessRefused(run, `${name} cannot be destroyed`, async () => {
      await changeDataset(patience, { side: target, path }, `destroying ${name}`, (end) =>
        upkeep.destroyReplica(path, end),
      );
      warn(`the earlier copy ${name} was destroyed, because no rule keeps snapshots of its age`);
    });
  }
}

/**
 * True if the source can send incrementally to this replica. After an interrupted run, the replica may have no snapshot
 * yet, or newer ones that a restored source lacks. The run that its copy mark names then decides.
 */
function isContinued(source: DatasetState | undefined, target: DatasetState | undefined): boolean {
  if (source === undefined || target === undefined || !(target.isReplica === true || target.isPlaceholder))
    return false;
  const { wholeMs, dueMs } = markOf(target) ?? {};
  const received = snapshotsOf(target);
  if (received.length === 0) return source.versions.some(({ createdMs }) => createdMs === dueMs);
  const bases = received.filter((snapshot) => snapshot === received.at(-1) || snapshot.createdMs === wholeMs);
  return source.versions.some(({ guid }) => bases.some((base) => base.guid === guid));
}

function isReplaced({ job, sources, targets }: ListedRun, path: string): boolean {
  const [source, target] = [sources.get(path), targets.get(path)];
  if (source === undefined || path === "" || path === "main") return false;
  // If the source is itself a replica, the run may send it only up to an earlier snapshot, from before the dataset was
  // created anew. So the target's copy must not be treated as replaced.
  if (source.isReplica === true && (job.snapshots !== undefined || markOf(source)?.isUnfinished === true))
    return false;
  const received = new Set(snapshotsOf(target).map(({ guid }) => guid));
  return (
    (received.size > 0 || markOf(target)?.goneMs !== undefined) &&
    snapshotsOf(source).some(({ name }) => job.snapshots?.test(name) ?? true) &&
    !source.versions.some(({ guid }) => received.has(guid))
  );
}

/**
 * Records a replica's name in its metadata (the copy mark) before the replica is renamed. If the run is killed after
 * the rename, a restore finds the name there, and `promote` sees that the run is unfinished.
 */
async function markFormerName(
  { target, targets }: ListedRun,
  path: string,
  signal: AbortSignal,
): Promise<void> {
  const state = targets.get(path);
  const { isReadOnly = false, user = {} } = state?.settings ?? {};
  if (new Set([COPY_MARK, ...Object.keys(user)]).size > USER_PROPERTIES_MAX) return;
  const former = markOf(state);
  const wholeMs = former?.isUnfinished === true ? former.wholeMs : snapshotsOf(state).at(-1)?.createdMs;
  const mark = { ...former, part: path.split("/").at(-1), isUnfinished: true, wholeMs };
  await target.volume?.copying.putSettings(
    path,
    { isReadOnly, user: { [COPY_MARK]: encodeJson(mark) } },
    signal,
  );
}

/**
 * Turns a failure into a warning, so that it does not stop the other datasets. A replica that could not be renamed is
 * later reported as a conflict, with the commands that resolve it.
 */
async function unlessRefused(
  { patience, warn }: ListedRun,
  finding: string,
  work: () => Promise<void>,
): Promise<void> {
  try {
    await work();
  } catch (error) {
    if (patience.signal.aborted) throw error;
    warn(`${finding}: ${messageOf(error)}`);
  }
}

function ancestorsOf(path: string): readonly string[] {
  const parts = path.split("/");
  return parts.slice(1).map((_, depth) => parts.slice(0, depth + 1).join("/"));
}
