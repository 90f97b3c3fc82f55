/* Notes on the expected differences between a volume and its replica. They are not errors. */
import { type DatasetState, pathOperand, suggestedCommand } from "@holdfast/environment/internal";
import { counted } from "@holdfast/monitoring";
import { type DatasetOutcome, namesText } from "@holdfast/replication/internal";
import type { RunVolumes } from "./volume-run.ts";

/** A run that has ended, and the datasets of both sides before it, by their paths. */
export interface EndedRun {
  readonly outcomes: readonly DatasetOutcome[];
  readonly sources: ReadonlyMap<string, DatasetState>;
  readonly targets: ReadonlyMap<string, DatasetState>;
}

/** The notes for one run. */
export function replicaNotes(volumes: RunVolumes, run: EndedRun): readonly string[] {
  return [...firstTransferNotes(run), ...votesNotes(volumes), ...surplusNotes(volumes, run)];
}

function firstTransferNotes({ outcomes, sources, targets }: EndedRun): readonly string[] {
  const firsts = outcomes.filter(
    ({ state, targetPath }) => state === "replicated" && snapshotsOf(targets.get(targetPath)) === 0,
  );
  if (firsts.length === 0) return [];
  const unsent = firsts.reduce(
    (sum, { path, snapshotsCount }) => sum + snapshotsOf(sources.get(path)) - snapshotsCount,
    0,
  );
  return [
    "a replica has no bookmarks, holds, locks, ephemeral items or contents of caches",
    ...(unsent > 0
      ? [`not sent: ${counted(unsent, "other snapshot")}; a first transfer takes all with --initial all`]
      : []),
  ];
}

/** A new target has one vote, so that one process can open it. */
function votesNotes({ source: { votes = 1 }, target }: RunVolumes): readonly string[] {
  if (target.identity !== undefined || votes === 1) return [];
  const command = suggestedCommand(["holdfast", "tune", pathOperand(target.url), "--votes", String(votes)]);
  return [
    `${target.url} asks for 1 vote, and its source for ${votes}. Before several hosts use it: \`${command}\``,
  ];
}

/** A restore brings back what the source has destroyed or renamed. */
function surplusNotes(
  { source, target }: RunVolumes,
  { outcomes, sources, targets }: EndedRun,
): readonly string[] {
  const isAlike = outcomes.every(({ path, targetPath }) => path === targetPath);
  const surplus = [...targets.values()]
    .filter(({ path, isReplica }) => isReplica === true && !sources.has(path))
    .map(({ path }) => path);
  if (!isAlike || source.identity === target.identity || surplus.length === 0) return [];
  return [`${target.side.nameOf("")} keeps replicas that this source lacks: ${namesText(surplus)}`];
}

function snapshotsOf(state: DatasetState | undefined): number {
  return state?.versions.filter(({ kind }) => kind === "snapshot").length ?? 0;
}
