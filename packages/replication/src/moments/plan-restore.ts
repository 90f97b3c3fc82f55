/* A run whose source consists of replicas is a restore. It sends each group of them up to one moment, or refuses. */
import type { DatasetVersion } from "@holdfast/environment";
import { ReplicationError } from "../replication-error.ts";
import type { SettledOptions } from "../run/options.ts";
import type { DatasetPair } from "../run/dataset-pair.ts";
import { namesText } from "../run/volume-findings.ts";
import {
  chooseMoment,
  momentOptions,
  type ReplicaMoment,
  type ReplicaMomentChoice,
} from "./choose-moment.ts";
import {
  formerPath,
  isFormerMain,
  livingGroups,
  markOf,
  type Replica,
  replicaGroups,
  snapshotsOf,
} from "./replica-groups.ts";
import { commandWith } from "./run-command.ts";

/** What a restore sends. */
export interface RestorePlan {
  readonly pairs: readonly DatasetPair[];
  /** False if the target has had a finished run. A standing copy of a replica goes on with a warning where a first run refuses. */
  readonly isFirst: boolean;
  /** A newer moment that all datasets have, but whose run has not finished. */
  readonly unsettled: ReplicaMoment | undefined;
  readonly warnings: readonly string[];
}

/** Undefined if the run is no restore. @throws ReplicationError `ERR_HOLDFAST_REPLICATION_MIXED` */
export function planRestore(options: SettledOptions, pairs: readonly DatasetPair[]): RestorePlan | undefined {
  const groups = replicaGroups(pairs.map(({ source }) => source));
  const replicas = new Map(groups.flat().map((replica) => [replica.path, replica]));
  const hasOriginals = pairs.some(
    ({ path, source }) => !replicas.has(path) && snapshotsOf(source).length > 0,
  );
  if (replicas.size === 0 || (hasOriginals && !replicas.has("main"))) return undefined;
  const isFirst =
    pairs.every(({ target }) => snapshotsOf(target).length === 0) ||
    pairs.some(({ target }) => markOf(target)?.restore !== undefined);
  const living = groupsToRestore(options, groups);
  const lasts = new Map<string, DatasetVersion | undefined>();
  const warnings: string[] = [];
  let unsettled: ReplicaMoment | undefined;
  for (const group of living.length === 0 || options.allowsMixed ? groups : living) {
    const choice = chooseMoment(group, options.selection);
    const { chosen, passed, doubted } = choice;
    if (chosen !== undefined && doubted === undefined && !options.allowsMixed) {
      for (const [{ path }, snapshot] of chosen.holders) lasts.set(path, snapshot);
      warnings.push(...choiceWarnings(options, chosen, passed));
      unsettled ??= passed.find(({ lacking }) => lacking.length === 0);
      continue;
    }
    const isUnselected = passed.length === 0 && group.some(({ snapshots }) => snapshots.size > 0);
    if (isFirst && !options.allowsMixed && !isUnselected) throw refusal(options, choice);
    for (const { path, snapshots } of group)
      lasts.set(path, [...snapshots.values()].findLast(options.isChosen));
  }
  const leftOut = [...replicas.keys()].filter((path) => !lasts.has(path));
  if (leftOut.length > 0)
    warnings.push(
      `not restored, because the original did not have them at that moment: ${namesText(leftOut)}. They stay in ${options.source.nameOf("")}`,
    );
  const kept = pairs.filter(({ path }) => lasts.has(path) || !replicas.has(path));
  const named = living.length === 0 || options.allowsMixed ? kept : withFormerNames(kept, replicas);
  return {
    pairs: named.map((pair) => ({ ...pair, last: lasts.get(pair.path) })),
    isFirst,
    unsettled,
    warnings: [...warnings, ...mixtureWarnings(lasts)],
  };
}

/** A database that was set aside is restored only if its successor has no chosen snapshot. */
function groupsToRestore(
  { isChosen }: SettledOptions,
  groups: readonly (readonly Replica[])[],
): readonly (readonly Replica[])[] {
  const hasChosen = ({ snapshots }: Replica): boolean => [...snapshots.values()].some(isChosen);
  const living = livingGroups(groups);
  const ofMain = living.find((group) => group.some(({ path }) => path === "main"));
  const former = groups.findLast((group) => group.some(isFormerMain) && group.some(hasChosen));
  if (former !== undefined && ofMain?.some(hasChosen) !== true) return [former];
  return ofMain === undefined ? living : living.filter((group) => group === ofMain || !group.every(isStray));
}

/** The run of an unrelated database fails at `main`, but leaves the datasets whose names were free. */
function isStray({ path, mark }: Replica): boolean {
  return (
    mark?.isUnfinished === true &&
    mark.wholeMs === undefined &&
    mark.isApart !== true &&
    !path.endsWith("/main")
  );
}

/** A replica that was set aside for a later dataset of its name had that name at its own moments. */
function withFormerNames(
  pairs: readonly DatasetPair[],
  replicas: ReadonlyMap<string, Replica>,
): readonly DatasetPair[] {
  const hasFormerMain = pairs.some(({ path, source }) => isFormerMain({ path, mark: markOf(source) }));
  const filled = pairs.filter(({ source }) => !hasFormerMain || source.isVacant !== true);
  const taken = new Set(filled.map(({ targetPath }) => targetPath));
  return filled.map((pair) => {
    const targetPath = formerPath(pair.path, replicas);
    if (pair.targetPath !== pair.path || taken.has(targetPath)) return pair;
    taken.add(targetPath);
    return { ...pair, targetPath };
  });
}

function choiceWarnings(
  { source }: SettledOptions,
  chosen: ReplicaMoment,
  [newest]: readonly ReplicaMoment[],
): readonly string[] {
  if (!chosen.isSettled) return [`in ${source.nameOf("")}, ${flawOf(chosen)}`];
  if (newest === undefined) return [];
  return [
    `restoring "${chosen.snapshot.name}", the newest complete moment of ${source.nameOf("")}: ${flawOf(newest)}. The next backup from the restored volume may discard the later snapshots; to save their data, restore to another place with --mixed`,
  ];
}

function mixtureWarnings(lasts: ReadonlyMap<string, DatasetVersion | undefined>): readonly string[] {
  const byMoment = new Map<string, Set<string>>();
  for (const [path, last] of lasts) {
    const words = last === undefined ? "without data" : `at "${last.name}"`;
    byMoment.getOrInsertComputed(words, () => new Set()).add(path);
  }
  const parts = [...byMoment].map(([words, paths]) => `${namesText([...paths])} ${words}`);
  return parts.length < 2 ? [] : [`the datasets are not of one moment: ${parts.join("; ")}`];
}

/** Says why a moment is not restored. */
export function flawOf(moment: ReplicaMoment | undefined): string {
  if (moment === undefined) return "the first run was interrupted before any snapshot arrived";
  const { snapshot, lacking } = moment;
  return lacking.length === 0
    ? `the run of the snapshot "${snapshot.name}" did not finish, so objects may be missing`
    : `the snapshot "${snapshot.name}" is missing in ${namesText(lacking.map(({ path }) => path))}`;
}

function refusal(options: SettledOptions, { chosen, passed, doubted }: ReplicaMomentChoice): Error {
  const moment = doubted ?? passed[0];
  const lacking = moment?.lacking.map(({ path }) => options.source.nameOf(path).replace(/^.*#/s, "")) ?? [];
  const ways = [`${options.source.nameOf("")} cannot be restored at its newest moment: ${flawOf(moment)}`];
  if (chosen !== undefined)
    ways.push(
      `To restore the newest moment that all datasets have: ${commandWith(options, momentOptions(chosen))}`,
    );
  if (moment !== undefined && lacking.length > 0 && !lacking.includes("main")) {
    const words = [...momentOptions(moment), ...lacking.flatMap((name) => ["--except", name])];
    ways.push(`To leave out the datasets that lack that snapshot: ${commandWith(options, words)}`);
  }
  if (moment !== undefined)
    ways.push(`To take each dataset as far as it has arrived: ${commandWith(options, ["--mixed"])}`);
  return new ReplicationError("ERR_HOLDFAST_REPLICATION_MIXED", ways.join(". "));
}
