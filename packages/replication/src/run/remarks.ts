/*
 * What the sides have to say beside their datasets: data that no stream can bring, and warnings.
 */
import type { DatasetOmission } from "@holdfast/environment";
import { messageOf } from "@holdfast/environment/stable";
import type { SettledOptions } from "./options.ts";
import { type DatasetOutcome, isGood } from "./outcome.ts";
import { withPatience } from "./patience.ts";

/** What the source can't send. */
export async function askForOmissions(options: SettledOptions): Promise<readonly DatasetOmission[]> {
  const { source } = options;
  if (source.omissions === undefined) return [];
  return withPatience(
    options,
    "the list of what the source can't send",
    async (signal) => (await source.omissions?.(signal)) ?? [],
  );
}

/** The outcomes, and behind them one for each omission that the run's rules choose. An omission at a dataset's path changes its outcome. */
export function withOmissions(
  options: SettledOptions,
  outcomes: readonly DatasetOutcome[],
  omissions: readonly DatasetOmission[],
): readonly DatasetOutcome[] {
  const byPath = new Map(outcomes.map((outcome) => [outcome.path, outcome]));
  for (const { path, reason } of omissions) {
    const targetPath = options.isIncluded(path) ? options.targetOf(path) : undefined;
    if (targetPath === undefined) continue;
    const known = byPath.get(path);
    byPath.set(
      path,
      known === undefined || isGood(known)
        ? { path, targetPath, snapshotsCount: 0, bytes: 0, ...known, state: "left-out", reason }
        : { ...known, reason: known.reason === undefined ? reason : `${known.reason}; ${reason}` },
    );
  }
  return [...byPath.values()];
}

/** The warnings of both sides. The data has moved by now, so a side that does not answer is one more warning. */
export async function takeWarnings(options: SettledOptions): Promise<readonly string[]> {
  const lists = await Promise.all(
    [options.source, options.target].map(async (side) => {
      if (side.takeWarnings === undefined) return [];
      const what = `the warnings of ${side.nameOf("")}`;
      try {
        return await withPatience(options, what, async (signal) => (await side.takeWarnings?.(signal)) ?? []);
      } catch (error) {
        return options.signal.aborted ? [] : [`${what} are not known: ${messageOf(error)}`];
      }
    }),
  );
  return lists.flat();
}
