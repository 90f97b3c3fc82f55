/*
 * Gives replicas the read-only flags and the properties of their sources, and copies placeholders. Snapshots do not
 * include these, so their current values are sent.
 */
import type { DatasetSettings } from "@holdfast/environment";
import { COPY_MARK, messageOf } from "@holdfast/environment/stable";
import { askToChange, type CopyContext } from "./copy-context.ts";
import type { DatasetOutcome } from "./outcome.ts";
import { isPassing } from "./retries.ts";
import type { DatasetPair } from "./survey.ts";
import { namesText } from "./volume-findings.ts";

const PLAIN: DatasetSettings = { isReadOnly: false, user: {} };

/**
 * Copies the read-only flags and properties of the source's datasets to their replicas. Failures go into the run's
 * report. It throws only if a side stays unreachable, or the run is cancelled.
 */
export async function copySettings(context: CopyContext, outcomes: readonly DatasetOutcome[]): Promise<void> {
  const { findings, options, survey, volumes } = context;
  const states = new Map(outcomes.map(({ path, state }) => [path, state]));
  const arrived = new Set(
    survey.pairs.filter(({ path }) => ["in-sync", "replicated"].includes(states.get(path) ?? "")),
  );
  if (arrived.size === 0) return;
  const copying = volumes.target.calls.copying;
  for (const pair of survey.pairs) {
    const name = options.target.nameOf(pair.targetPath);
    try {
      if (!arrived.has(pair) && !(await placeFor(context, pair))) continue;
      const [wanted, found] = [withoutMark(pair.source.settings), withoutMark(pair.target?.settings)];
      const surplus = Object.keys(found.user).filter((key) => !Object.hasOwn(wanted.user, key));
      if (surplus.length > 0)
        findings.notes.push(`${name} keeps properties that its source lacks: ${namesText(surplus)}`);
      if (isCovered(wanted, found)) continue;
      await askToChange(context, pair.targetPath, `the settings of ${name}`, (end) =>
        copying.putSettings(pair.targetPath, wanted, end),
      );
    } catch (error) {
      if (isPassing(error) || options.signal.aborted) throw error;
      findings.lacks.push(
        `${name} lacks the read-only flag or properties of its source: ${messageOf(error)}`,
      );
    }
  }
}

/** Creates the target's placeholder for a placeholder of the source. True if the dataset is then a placeholder on both sides. */
async function placeFor(context: CopyContext, { source, targetPath }: DatasetPair): Promise<boolean> {
  const { target } = context.options;
  // The root of a whole target volume is not a dataset, so it cannot be a placeholder.
  if (!source.isPlaceholder || (targetPath === "" && context.volumes.target.isWhole)) return false;
  return await askToChange(context, targetPath, `making ${target.nameOf(targetPath)}`, async (end) => {
    await target.createPlaceholder(targetPath, end);
    return (await target.dataset(targetPath, end))?.isPlaceholder === true;
  });
}

function withoutMark(settings: DatasetSettings = PLAIN): DatasetSettings {
  const { [COPY_MARK]: _, ...user } = settings.user;
  return { ...settings, user };
}

function isCovered(wanted: DatasetSettings, found: DatasetSettings): boolean {
  return (
    wanted.isReadOnly === found.isReadOnly &&
    Object.entries(wanted.user).every(([key, value]) => found.user[key] === value)
  );
}
