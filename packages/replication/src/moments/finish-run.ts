/* Ends a run between volumes in which everything has arrived: checks the objects that items name, and marks the replicas as finished. */
import type { DatasetVersion, ObjectsPage, ObjectVersion } from "@holdfast/environment";
import { ask, type CopyContext } from "../run/copy-context.ts";
import type { DatasetOutcome } from "../run/outcome.ts";
import type { DatasetPair } from "../run/survey.ts";
import { objectsText } from "../run/volume-findings.ts";
import { momentOptions } from "./choose-moment.ts";
import { markOf } from "./replica-groups.ts";
import { commandWith } from "./run-command.ts";
import { finishMarks, type MarkedReplica } from "./run-marks.ts";

/** A restore that is not whole stays unfinished, and its findings say why. */
export async function finishRun(
  context: CopyContext,
  outcomes: readonly DatasetOutcome[],
  replicas: readonly MarkedReplica[],
): Promise<void> {
  const { options, survey, findings } = context;
  const byPath = new Map(outcomes.map((outcome) => [outcome.path, outcome]));
  const isRestore = survey.restore?.isFirst === true;
  const dangling = new Set<string>();
  for (const pair of survey.pairs) {
    const { newest, omittedObjects } = byPath.get(pair.path) ?? {};
    const name = options.target.nameOf(pair.targetPath);
    if (isRestore && pair.last !== undefined && newest?.guid !== pair.last.guid)
      findings.lacks.push(
        `${name} has a later snapshot than "${pair.last.name}" from an earlier attempt: restore to a new place`,
      );
    const { isUnfinished, lacksObjects } = markOf(pair.target) ?? {};
    // The check reads all items, so it needs a cause.
    const hasCause =
      omittedObjects !== undefined ||
      findings.hasReplacedObjects ||
      lacksObjects === true ||
      (isUnfinished === true && pair.target?.isReplica === true);
    const missing =
      hasCause && newest?.kind === "snapshot" ? await missingObjects(context, pair, newest) : undefined;
    if (missing === undefined) continue;
    const finding = `items of ${name} name ${missing} that the source has deleted or replaced`;
    if (options.skipsMissingObjects || options.allowsMixed) findings.warnings.push(finding);
    else if (isRestore) findings.lacks.push(`${finding}. ${remedyOf(context)}`);
    else {
      findings.missingObjects.push(
        `${finding}. If the next run does not mend this, correct the items, or add --skip-missing-objects`,
      );
      dangling.add(pair.targetPath);
    }
  }
  if (findings.lacks.length === 0) await finishMarks(context, replicas, dangling);
}

function remedyOf({ options, survey }: CopyContext): string {
  const later = survey.restore?.unsettled;
  const without = `To restore the items without these objects: ${commandWith(options, ["--skip-missing-objects"])}`;
  return later === undefined
    ? without
    : `To restore the moment of the interrupted run instead: ${commandWith(options, momentOptions(later))}. ${without}`;
}

/** Describes the objects that a snapshot names and the target lacks. The origin of a cache still has its objects. */
async function missingObjects(
  context: CopyContext,
  { path }: DatasetPair,
  to: DatasetVersion,
): Promise<string | undefined> {
  const { source, target } = context.volumes;
  const what = `the list of objects of ${context.options.source.nameOf(path)}@${to.name}`;
  const list = (position?: string): Promise<ObjectsPage> =>
    ask(context, what, (end) => source.calls.namedObjects(path, { through: [], to }, position, end));
  const lacking = async (page: ObjectsPage): Promise<readonly ObjectVersion[]> => {
    const { wanted, taken } = await ask(context, what, (end) =>
      target.calls.lackingObjects(undefined, page, end),
    );
    const objects = context.options.skipsTakenObjects ? wanted : [...wanted, ...taken];
    return objects.filter(({ store }) => source.stores.get(store)?.note === undefined);
  };
  let first: ObjectVersion | undefined;
  let count = 0;
  for (let page = await list(); ; page = await list(page.next)) {
    const objects = await lacking(page);
    first ??= objects[0];
    count += objects.length;
    if (page.next === undefined) return first && objectsText(count, first);
  }
}
