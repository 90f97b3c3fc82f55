/*
 * After the datasets of a run between volumes: copies what no snapshot holds, and names each difference that remains. It changes only what
 * belongs to a dataset that has arrived, so a run into the wrong volume leaves that one as it is.
 */
import { messageOf } from "@holdfast/environment/stable";
import { finishRun } from "../moments/finish-run.ts";
import { beginMarks, type MarkedReplica } from "../moments/run-marks.ts";
import { undoCutRun } from "../moments/undo-cut-run.ts";
import type { CopyContext } from "./copy-context.ts";
import { copySettings } from "./copy-settings.ts";
import { copyStores } from "./copy-stores.ts";
import { type DatasetOutcome, isGood, type ReplicationReport, type VolumeOutcome } from "./outcome.ts";
import { bringStoredObjects, countPlannedObjects, countStoredObjects } from "./stored-objects.ts";
import { survey } from "./survey.ts";
import { newTally } from "./transfer.ts";
import { namesText, VolumeFindings } from "./volume-findings.ts";

type Copied = Pick<VolumeOutcome, "objectsCount" | "deletedObjects">;

const NOTHING: Copied = { objectsCount: 0 };

type VolumeRun = Omit<CopyContext, "findings" | "tally">;

/** A run between volumes that is ready for its first stream. */
export interface BegunCopy {
  readonly context: CopyContext;
  readonly replicas: readonly MarkedReplica[];
}

/** Prepares the target for the datasets. */
export async function beginCopy(run: VolumeRun): Promise<BegunCopy> {
  const first = contextOf(run);
  const context = (await undoCutRun(first))
    ? { ...first, survey: await survey(run.options, run.survey) }
    : first;
  return { context, replicas: await beginMarks(context) };
}

/** Never throws: what went wrong is in the outcome. */
export async function copyVolume(
  { context, replicas }: BegunCopy,
  outcomes: readonly DatasetOutcome[],
): Promise<VolumeOutcome> {
  const { findings, options, tally, volumes } = context;
  let copied = NOTHING;
  try {
    await copySettings(context, outcomes);
    copied = await copyObjects(context, outcomes);
    if (outcomes.every(isGood) && findings.told().lacks.length === 0)
      await finishRun(context, outcomes, replicas);
  } catch (error) {
    const why = options.signal.aborted ? "the run was ended" : messageOf(error);
    findings.lacks.push(`${volumes.target.url} may lack settings and objects: ${why}`);
  }
  return { ...findings.told(), ...copied, bytes: tally.bytes };
}

/** What {@link copyVolume} would send after these plans. */
export async function planVolume(
  run: VolumeRun,
  outcomes: readonly DatasetOutcome[],
): Promise<Pick<ReplicationReport, "plannedObjectsCount">> {
  const { main, copy } = run.volumes;
  const state = outcomes.find(({ path }) => path === main?.path)?.state;
  if (copy === undefined || (state !== "planned" && state !== "in-sync")) return {};
  return { plannedObjectsCount: await countPlannedObjects(contextOf(run), copy) };
}

function contextOf(run: VolumeRun): CopyContext {
  return { ...run, findings: new VolumeFindings(run.volumes.target.url), tally: newTally() };
}

async function copyObjects(context: CopyContext, outcomes: readonly DatasetOutcome[]): Promise<Copied> {
  const { findings, volumes } = context;
  const { source, target, main, copy } = volumes;
  const outcome = outcomes.find(({ path }) => path === main?.path);
  // The run has failed, and says why.
  if (outcome !== undefined && !isGood(outcome)) return NOTHING;
  if (source.isConfined && main !== undefined)
    findings.notes.push(
      `this client may read only some object stores of ${source.url}: any others stay behind`,
    );
  if (main !== undefined && copy !== undefined && outcome?.newest !== undefined) {
    const withheld = await copyStores(context, copy);
    const hasFailedDataset = !outcomes.every(isGood);
    return await bringStoredObjects(context, { copy, main, to: outcome.newest, withheld, hasFailedDataset });
  }
  const weight = main === undefined ? "warnings" : "lacks";
  const reason = whyNoStores(context);
  await countStoredObjects(context, { weight, reason });
  if (source.stores.size > 0)
    findings[main === undefined ? "notes" : "warnings"].push(
      `the stores ${namesText([...source.stores.keys()])} were not copied to ${target.url}, except for the objects that items name: ${reason}`,
    );
  return NOTHING;
}

function whyNoStores({ volumes: { main } }: CopyContext): string {
  if (main === undefined) return "stores go along only with the dataset main of a whole volume";
  return "stores go along with a snapshot of main: add --snapshot";
}
