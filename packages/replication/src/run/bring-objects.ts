/*
 * Between volumes, the objects that a step's items name go first. The target says which ones it lacks, so each is sent once, however
 * many items, snapshots, datasets and attempts name it.
 */
import {
  type LackingObjects,
  type ObjectsPage,
  type ObjectVersion,
  suggestedCommand,
  type TransferStep,
  type VolumeCalls,
  type WantedObject,
} from "@holdfast/environment";
import { ReplicationError } from "../replication-error.ts";
import type { SettledOptions } from "./options.ts";
import type { OmittedObjects } from "./outcome.ts";
import { withPatience } from "./patience.ts";
import type { DatasetPair } from "./survey.ts";
import type { PriorityLimiter } from "./priority-limiter.ts";
import type { VolumeSurvey } from "./volume-survey.ts";

/** Sends the objects of a step. @throws ReplicationError `ERR_HOLDFAST_REPLICATION_OBJECT_TAKEN` */
export async function bringObjects(
  {
    options,
    objectTurns,
    volumes,
  }: {
    readonly options: SettledOptions;
    readonly objectTurns: PriorityLimiter;
    readonly volumes: VolumeSurvey | undefined;
  },
  { path, targetPath }: DatasetPair,
  step: TransferStep,
  send: (objects: readonly WantedObject[]) => Promise<void>,
): Promise<{ readonly namesObjects: boolean; readonly omitted: readonly OmittedObjects[] }> {
  const [source, target] = [options.source.volume, options.target.volume];
  let namesObjects = false;
  let omitted: readonly OmittedObjects[] = [];
  if (source === undefined || target === undefined) return { namesObjects, omitted };
  const what = `the list of objects of ${options.source.nameOf(path)}@${step.to.name}`;
  const list = (position?: string): Promise<ObjectsPage> =>
    withPatience(options, what, (end) => source.namedObjects(path, step, position, end));
  const compare = async (page: ObjectsPage): Promise<LackingObjects> => {
    const offered = { ...page, peers: volumes?.copy?.peers };
    const lacking = await withPatience(options, what, (end) =>
      target.lackingObjects(targetPath, offered, end),
    );
    const [taken] = lacking.taken;
    if (taken !== undefined && !options.skipsTakenObjects) throw await takenError(options, target, taken);
    return lacking;
  };
  const bring = async (page: ObjectsPage): Promise<LackingObjects> => {
    const lacking = await compare(page);
    if (lacking.wanted.length === 0) return lacking;
    await send(lacking.wanted);
    return await compare({ ...page, objects: [...lacking.wanted, ...lacking.taken] });
  };
  for (let page = await list(); ; page = await list(page.next)) {
    namesObjects ||= page.objects.length > 0;
    if (namesObjects) {
      const { wanted, taken } = await objectTurns.run(step.to.createdMs, options.signal, () => bring(page));
      omitted = [...counted("absent", wanted), ...counted("taken", taken)].reduce(withOmitted, omitted);
    }
    if (page.next === undefined) return { namesObjects, omitted };
  }
}

/** Adds to the entry that has the same reason. */
export function withOmitted(all: readonly OmittedObjects[], more: OmittedObjects): readonly OmittedObjects[] {
  if (!all.some(({ reason }) => reason === more.reason)) return [...all, more];
  return all.map((each) =>
    each.reason === more.reason ? { ...each, count: each.count + more.count } : each,
  );
}

function counted(
  reason: OmittedObjects["reason"],
  objects: readonly ObjectVersion[],
): readonly OmittedObjects[] {
  const [first] = objects;
  return first === undefined ? [] : [{ reason, count: objects.length, first }];
}

/** The two ways out when the target at `url` has another object of this name. */
export function takenRemedy(url: string, { store, name }: ObjectVersion): string {
  const command = suggestedCommand(["holdfast", "object", "rm", "--", url, store, name]);
  return `To keep it and leave out the source's object, add --skip-taken-objects. To delete it: \`${command}\`.`;
}

async function takenError(
  options: SettledOptions,
  target: VolumeCalls,
  object: ObjectVersion,
): Promise<Error> {
  const { store, name } = object;
  const { url } = await withPatience(options, "the target's answer", (end) => target.describe(end));
  return new ReplicationError(
    "ERR_HOLDFAST_REPLICATION_OBJECT_TAKEN",
    `${url} has an object ${JSON.stringify(name)} of its own in the store ${JSON.stringify(store)}, or that store is a cache. ${takenRemedy(url, object)}`,
    { store, name },
  );
}
