/*
 * Chooses the moment at which a group of replicas is restored. It asks and changes nothing.
 *
 *   1. A moment is complete if each dataset that the source had then has its snapshot.
 *   2. Objects arrive after the datasets, so the moment of an unfinished run counts only if the run had none, or if it is asked for.
 *   3. A newer moment is passed over only if an unfinished run explains it. Otherwise the operator decides.
 */
import type { DatasetVersion } from "@holdfast/environment";
import { isFormerMain, momentOf, type Replica } from "./replica-groups.ts";

/** Snapshots that were taken together. */
export interface ReplicaMoment {
  /** The one that has arrived last. */
  readonly snapshot: DatasetVersion;
  readonly holders: ReadonlyMap<Replica, DatasetVersion>;
  /** The datasets that the source had then, and whose snapshot is missing. */
  readonly lacking: readonly Replica[];
  /** True if the settings and objects of its run have arrived. */
  readonly isSettled: boolean;
}

/** The result for one group. */
export interface ReplicaMomentChoice {
  /** The newest moment that can be restored. */
  readonly chosen: ReplicaMoment | undefined;
  /** The moments after it, newest first. */
  readonly passed: readonly ReplicaMoment[];
  /** The first of them that no unfinished run explains. */
  readonly doubted: ReplicaMoment | undefined;
}

/** @param isAskedFor - The operator's selection of snapshots, if there is one. */
export function chooseMoment(
  group: readonly Replica[],
  isAskedFor?: (version: DatasetVersion) => boolean,
): ReplicaMomentChoice {
  const moments = momentsOf(group).filter(({ snapshot }) => isAskedFor?.(snapshot) ?? true);
  const complete = moments.filter(({ lacking }) => lacking.length === 0);
  const chosen = complete.find(({ isSettled }) => isSettled) ?? (isAskedFor && complete[0]);
  const passed = moments.filter((moment) => chosen === undefined || isAfter(moment, chosen));
  const doubted = passed.find(({ isSettled, lacking }) => isSettled && !lacking.some(({ isCut }) => isCut));
  return { chosen, passed, doubted };
}

/** Newest first, by their arrival: a volume numbers the snapshots of all its datasets in one order, and a clock may have been set back. */
function momentsOf(group: readonly Replica[]): readonly ReplicaMoment[] {
  const all = new Map<string, Map<Replica, DatasetVersion>>();
  for (const replica of group)
    for (const [key, snapshot] of replica.snapshots)
      all.getOrInsertComputed(key, () => new Map()).set(replica, snapshot);
  const settled = new Set(group.flatMap(settledSnapshots).map(momentOf));
  const moments = [...all].map(([key, holders]): ReplicaMoment => {
    const snapshot = [...holders.values()].reduce((a, b) => (a.order > b.order ? a : b));
    const existed = existenceAt(snapshot.createdMs, [...holders.keys()]);
    const lacking = group.filter((replica) => !holders.has(replica) && existed(replica));
    return { snapshot, holders, lacking, isSettled: settled.has(key) };
  });
  return moments.toSorted((a, b) => (a.snapshot.order > b.snapshot.order ? -1 : 1));
}

function settledSnapshots({ mark, snapshots }: Replica): readonly DatasetVersion[] {
  const all = [...snapshots.values()];
  if (mark?.isUnfinished !== true) return all;
  const wholeAt = all.findLastIndex(({ createdMs }) => createdMs === mark.wholeMs);
  return all.filter(
    ({ createdMs }, at) => at <= wholeAt || (mark.hasOnlyItems === true && createdMs === mark.dueMs),
  );
}

/** Tells whether the source may have had a dataset at a moment. */
function existenceAt(atMs: number, holders: readonly Replica[]): (replica: Replica) => boolean {
  const isLastWhole = holders.some(({ mark }) => mark?.wholeMs === atMs);
  const isLastDue = holders.some(({ mark, isGone }) => !isGone && mark?.dueMs === atMs);
  return ({ path, mark = {}, snapshots }) => {
    const { sinceMs, goneMs, isUnfinished, wholeMs, dueMs } = mark;
    if (dueMs === atMs) return true;
    if (path === "main") return !holders.some(isFormerMain);
    if (goneMs !== undefined && (isLastDue || atMs >= goneMs)) return false;
    if (sinceMs !== undefined)
      return sinceMs <= atMs && !(isLastWhole && isUnfinished === true && wholeMs === undefined);
    // It is younger than the moment, or was pruned. Pruning would have taken the moment from a dataset that has come as far.
    const [first] = snapshots.values();
    if (first === undefined || first.createdMs <= atMs) return true;
    return !holders.some((holder) => holder.snapshots.has(momentOf(first)));
  };
}

function isAfter(moment: ReplicaMoment, other: ReplicaMoment): boolean {
  for (const [replica, { order }] of moment.holders) {
    const otherOrder = other.holders.get(replica)?.order;
    if (otherOrder !== undefined) return order > otherOrder;
  }
  return moment.snapshot.order > other.snapshot.order;
}

/** The options that select one moment. */
export function momentOptions({ snapshot }: ReplicaMoment): readonly string[] {
  return ["--snapshots", `^${snapshot.name.replaceAll(".", "[.]")}$`];
}
