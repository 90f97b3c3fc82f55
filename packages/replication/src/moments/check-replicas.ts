/* Decides whether the present content of replicas is one whole moment, before it is promoted or saved without its snapshots. */
import type { DatasetState } from "@holdfast/environment";
import { pathOperand } from "@holdfast/environment/stable";
import { namesText } from "../run/volume-findings.ts";
import { chooseMoment } from "./choose-moment.ts";
import { flawOf } from "./plan-restore.ts";
import { livingGroups, markOf, type Replica, replicaGroups } from "./replica-groups.ts";
import { quoted, resumingCommand } from "./run-command.ts";

/** Why replicas are not one moment, and how to get one. */
export interface ReplicaFlaw {
  readonly finding: string;
  /** Whole sentences, without their periods. */
  readonly remedies: readonly string[];
}

/** Finds an unfinished run, or datasets of different moments, in the volume `url`. */
export function findTear(states: readonly DatasetState[], url: string): ReplicaFlaw | undefined {
  const restoring = states.filter((state) => markOf(state)?.restore !== undefined);
  const restore = markOf(restoring[0])?.restore;
  if (restore !== undefined) {
    const isWhole = restoring.some(({ path }) => path === "main");
    const command = isWhole ? resumingCommand(restore, pathOperand(url)) : undefined;
    return {
      finding: `the restore of ${pathsText(restoring)} is unfinished`,
      remedies: [`To finish it, run its command again${command === undefined ? "" : `: ${command}`}`],
    };
  }
  const groups = livingGroups(replicaGroups(states));
  return groups.map((group) => tearIn(group, url)).find((flaw) => flaw !== undefined);
}

/** Like {@link findTear}. It also finds missing objects, and datasets that the source no longer had. */
export function findFlaw(states: readonly DatasetState[], url: string): ReplicaFlaw | undefined {
  const tear = findTear(states, url);
  if (tear !== undefined) return tear;
  const gone = states.filter((state) => markOf(state)?.goneMs !== undefined);
  const living = states.filter((state) => state.isReplica === true && markOf(state)?.goneMs === undefined);
  const dangling = living.filter((state) => markOf(state)?.lacksObjects === true);
  if (dangling.length > 0)
    return { finding: `items of ${pathsText(dangling)} name objects that are missing`, remedies: [] };
  if (gone.length === 0 || living.length === 0) return undefined;
  const commands = gone
    .toReversed()
    .map(({ path }) => quoted(["dataset", "destroy", pathOperand(url), path, "--recursive", "--yes"]));
  return {
    finding: `the original no longer had ${pathsText(gone)} at the newest snapshot`,
    remedies: [`To destroy them here too, before you promote again: ${commands.join(", ")}`],
  };
}

function tearIn(group: readonly Replica[], url: string): ReplicaFlaw | undefined {
  const cut = group.filter(({ isCut, isGone }) => isCut && !isGone);
  if (cut.length === 0 && group.every(({ mark }) => mark?.isMixed === true)) return undefined;
  const { chosen, passed } = chooseMoment(group);
  // A run replaces objects before the first snapshot arrives.
  const hasChanged = cut.some(
    ({ mark, snapshots }) =>
      snapshots.size === 0 || (mark?.isUnfinished === true && mark.hasOnlyItems !== true),
  );
  if (chosen !== undefined && passed.length === 0 && !hasChanged) return undefined;
  const finding =
    passed.length > 0 ? flawOf(passed[0]) : `a transfer of snapshots to ${pathsText(cut)} is unfinished`;
  const again = "If the source still exists, run the replication again";
  if (chosen === undefined) return { finding, remedies: [again] };
  const restore = quoted(["replicate", pathOperand(url), "restored/", "--initial", "all"]);
  const anew = `To restore the newest complete moment to a new folder: ${restore}, then ${quoted(["promote", "restored/"])}`;
  return { finding, remedies: [again, anew] };
}

/** The GUIDs of the snapshots that a restore from these datasets would end with. Pruning keeps them until a newer moment is complete. */
export function restorableGuids(states: readonly DatasetState[]): readonly string[] {
  return replicaGroups(states)
    .flatMap((group) => [...(chooseMoment(group).chosen?.holders.values() ?? [])])
    .map(({ guid }) => guid);
}

function pathsText(datasets: readonly { readonly path: string }[]): string {
  return namesText(datasets.map(({ path }) => path));
}
