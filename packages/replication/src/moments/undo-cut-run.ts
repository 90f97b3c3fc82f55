/*
 * Repairs a backup after this sequence: a replication run was interrupted, and the source was then restored from the
 * backup's last complete set of snapshots. The datasets that the run had reached have newer snapshots in the backup,
 * which the restored source lacks. The next run discards them, so that backups go on.
 */
import { messageOf } from "@holdfast/environment/stable";
import { askToChange, type CopyContext } from "../run/copy-context.ts";
import { planPair } from "../run/dataset-run.ts";
import { namesText } from "../run/volume-findings.ts";
import { restorableGuids } from "./check-replicas.ts";
import { markOf } from "./replica-groups.ts";

/**
 * The most snapshots that are discarded automatically. More come from a job that has been failing for long. They may be
 * the only copy of much data, so the operator decides.
 */
const DISCARDED_MAX = 3;

/**
 * Discards the snapshots that an interrupted run left at the target, if the source has gone on without them. Resolves
 * with true if it has changed the target.
 */
export async function undoCutRun(context: CopyContext): Promise<boolean> {
  const { options, survey, volumes, findings } = context;
  const rollBack = volumes.target.calls.copying.rollBack;
  const cut = survey.pairs.filter(
    ({ target, targetPath }) =>
      markOf(target)?.isUnfinished === true && !survey.changingPaths.has(targetPath),
  );
  if (rollBack === undefined || survey.restore !== undefined || cut.length === 0) return false;
  const restorable = new Set(restorableGuids([...survey.targets.values()]));
  let hasChanged = false;
  for (const pair of cut) {
    const plan = planPair(context, pair, undefined);
    if (
      plan.state !== "diverged" ||
      !restorable.has(plan.common.guid) ||
      plan.receiverOnly.length > DISCARDED_MAX
    )
      continue;
    const name = options.target.nameOf(pair.targetPath);
    const snapshots = `the snapshots of an interrupted run (${namesText(plan.receiverOnly.map((each) => each.name))})`;
    try {
      await askToChange(context, pair.targetPath, `rolling ${name} back`, (end) =>
        rollBack(pair.targetPath, plan.common, end),
      );
      findings.discards.push(`${name} has discarded ${snapshots}, which its restored source lacks`);
      hasChanged = true;
    } catch (error) {
      if (options.signal.aborted) throw error;
      // A failed rollback is only a warning here. The run later reports the dataset as diverged, with the commands that
      // resolve the conflict.
      findings.warnings.push(`${name} cannot discard ${snapshots}: ${messageOf(error)}`);
    }
  }
  return hasChanged;
}
