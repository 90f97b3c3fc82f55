/* Finds the replicas of a volume that were snapshotted together. Such snapshots have one name and one time: they are a moment. */
import type { DatasetState, DatasetVersion } from "@holdfast/environment";
import { type CopyMark, copyMarkOf } from "@holdfast/environment/stable";

/** A dataset that has received snapshots, or waits for its first one. */
export interface Replica {
  readonly path: string;
  /** Undefined if an earlier release wrote the replica, or it has no room for another property. */
  readonly mark: CopyMark | undefined;
  /** By their moments, oldest first. */
  readonly snapshots: ReadonlyMap<string, DatasetVersion>;
  /** True if a run into it is known not to have finished. */
  readonly isCut: boolean;
  /** True if its source no longer has it. */
  readonly isGone: boolean;
}

/** The names that a job gives to its snapshots. */
const SERIES = /^(.+)_\d{8}_\d{6}_\d{3}$/;

/** Equal for snapshots that were taken together. */
export function momentOf({ createdMs, name }: DatasetVersion): string {
  return `${createdMs} ${name}`;
}

/** Oldest first. */
export function snapshotsOf(state: DatasetState | undefined): readonly DatasetVersion[] {
  const snapshots = state?.versions.filter(({ kind }) => kind === "snapshot") ?? [];
  return snapshots.toSorted((a, b) => (a.order < b.order ? -1 : 1));
}

/** The mark of a dataset. An earlier release leaves it on a dataset that it promotes, where it means nothing. */
export function markOf(state: DatasetState | undefined): CopyMark | undefined {
  return state !== undefined && isReceivable(state) ? copyMarkOf(state.settings?.user) : undefined;
}

/** True if replication may change the dataset. */
export function isReceivable({ isReplica, isPlaceholder, isVacant }: DatasetState): boolean {
  return isReplica === true || isPlaceholder || isVacant === true;
}

/** The replicas among these datasets, in groups that have no moment in common. */
export function replicaGroups(states: readonly DatasetState[]): readonly (readonly Replica[])[] {
  const replicas = states.flatMap(replicaOf);
  const paths = new Set(states.map(({ path }) => path));
  // Pruning may have left a replica without a mark nothing in common with the others but the names of its snapshots.
  const guessed = new Set(
    replicas.filter(({ mark }) => mark === undefined).flatMap((replica) => seriesOf(replica, paths)),
  );
  const linksOf = (replica: Replica): readonly string[] => {
    const { snapshots, mark, path } = replica;
    if (mark?.isApart === true) return [`apart ${mark.dueMs}`];
    const times = [...[...snapshots.values()].map(({ createdMs }) => createdMs), mark?.dueMs];
    return [
      ...times.filter((ms) => ms !== undefined).map(String),
      ...[volumeOf(path, paths), ...seriesOf(replica, paths)].filter((series) => guessed.has(series)),
    ];
  };
  return connected(replicas, linksOf);
}

/** True for the copy of `main` that an operator has set aside. */
export function isFormerMain({ path, mark }: Pick<Replica, "path" | "mark">): boolean {
  return mark?.part === "main" && /^main\.old[^/]*$/.test(path);
}

/** The path that a replica had before it, or a dataset above it, was set aside. */
export function formerPath(path: string, replicas: ReadonlyMap<string, Replica>): string {
  const parts = path.split("/").map((part, depth, all) => {
    const former = replicas.get(all.slice(0, depth + 1).join("/"))?.mark?.part;
    return former !== undefined && part.startsWith(`${former}.old`) ? former : part;
  });
  return parts.join("/");
}

/** Leaves out the groups that their sources no longer have, and those that an operator has set aside. */
export function livingGroups(groups: readonly (readonly Replica[])[]): readonly (readonly Replica[])[] {
  const replicas = new Map(groups.flat().map((replica) => [replica.path, replica]));
  const isSetAside = (group: readonly Replica[]): boolean =>
    !group.some(({ path }) => path === "main") &&
    (group.some(isFormerMain) || group.every(({ path }) => formerPath(path, replicas) !== path));
  const living = groups.filter((group) => group.some(({ isGone }) => !isGone));
  return living.every(isSetAside) ? living : living.filter((group) => !isSetAside(group));
}

function replicaOf(state: DatasetState): readonly Replica[] {
  const mark = markOf(state);
  if (mark === undefined && state.isReplica !== true) return [];
  const snapshots = new Map(snapshotsOf(state).map((snapshot) => [momentOf(snapshot), snapshot]));
  const isCut =
    mark?.isUnfinished === true ||
    state.partial !== undefined ||
    (state.isPlaceholder && state.isReplica === true);
  // A replica that came from a backup file has no snapshots, and waits for none.
  if (snapshots.size === 0 && !isCut) return [];
  return [{ path: state.path, mark, snapshots, isCut, isGone: mark?.goneMs !== undefined }];
}

function seriesOf({ path, snapshots }: Replica, paths: ReadonlySet<string>): readonly string[] {
  const volume = volumeOf(path, paths);
  if (snapshots.size === 0) return [volume];
  const prefixes = new Set([...snapshots.values()].flatMap(({ name }) => SERIES.exec(name)?.[1] ?? []));
  return [...prefixes].map((prefix) => `${volume}@${prefix}`);
}

/** Volumes may share a backup. Each is known by its `main`. */
function volumeOf(path: string, paths: ReadonlySet<string>): string {
  const mains = path.split("/").map((_, depth, parts) => [...parts.slice(0, depth), "main"].join("/"));
  return mains.findLast((main) => paths.has(main)) ?? "main";
}

function connected<T>(all: readonly T[], linksOf: (each: T) => readonly string[]): readonly (readonly T[])[] {
  const linked = new Map<string, Set<T>>();
  for (const each of all)
    for (const link of linksOf(each)) linked.getOrInsertComputed(link, () => new Set()).add(each);
  const left = new Set(all);
  const groups: T[][] = [];
  for (const first of left) {
    const group = new Set([first]);
    for (const each of group) {
      left.delete(each);
      for (const link of linksOf(each)) {
        for (const other of linked.get(link) ?? []) group.add(other);
        linked.delete(link);
      }
    }
    groups.push([...group]);
  }
  return groups;
}
