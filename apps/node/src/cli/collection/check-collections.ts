/* The part of `holdfast check` that compares indexes with records. It joins the volume only if other processes have it open. */
import {
  checkIndexes,
  type CollectionCheck,
  type CollectionStore,
  type IndexProblem,
} from "@holdfast/collection";
import { SILENT_LOGGER } from "@holdfast/environment/internal";
import { type DatasetInfo, isCollection } from "@holdfast/item-store/internal";
import { NoRestError } from "@holdfast/member/internal";
import { counted } from "@holdfast/monitoring";
import { describeDatasets } from "@holdfast/remote";
import { superOf, Volume } from "@holdfast/volume-node";
import { interruptible } from "../ending.ts";
import { reindexCommand } from "../output/loss-text.ts";
import { toJson } from "../output/output.ts";
import { Progress } from "../output/progress.ts";
import { openByPlan } from "../reach/joining.ts";
import { openBesideMembers, type ReachOptions, withReadAccess } from "../reach/reach.ts";
import { commandStore, restingStore } from "./command-store.ts";

/** The result for one collection. */
export type CheckedCollection = CollectionCheck & { readonly name: string };

type Options = ReachOptions & { readonly isQuiet: boolean };

const LISTED_MAX = 10;

/** A commit by the server makes a direct read of the device fail. After this many attempts, a member is asked instead. */
const LISTINGS_MAX = 20;

const PROBLEMS: Readonly<Record<IndexProblem["kind"], string>> = {
  missing: "has no entry in",
  stray: "is gone or different, but has an entry in",
  invalid: "does not fit",
};

/** Checks all collections of a volume whose blocks are sound. */
export async function checkCollections(url: string, options: Options): Promise<readonly CheckedCollection[]> {
  const infos = (await listDatasets(url, options)).filter(isCollection);
  if (infos.length === 0) return [];
  try {
    return await interruptible((signal) => checkAtRest(url, infos, { ...options, signal }));
  } catch (error) {
    if (!(error instanceof NoRestError)) throw error;
    return await withReadAccess(url, options, (access, signal) =>
      checkEach(
        infos.map((info) => commandStore(access, info)),
        { ...options, signal },
      ),
    );
  }
}

/**
 * The output lines that list where a collection's indexes differ from its records, and the command that repairs them.
 */
export function problemLines(
  url: string,
  { name, problems, problemsCount }: CheckedCollection,
): readonly string[] {
  if (problemsCount === 0) return [];
  return [
    `damage    the indexes of the collection "${name}" differ from its records in ${counted(problemsCount, "place")}`,
    ...problems.slice(0, LISTED_MAX).map(lineOf),
    `  to do   run ${reindexCommand(url, name)}`,
    "",
  ];
}

function lineOf({ key, kind, index }: IndexProblem): string {
  return `  record  ${JSON.stringify(key)} ${index === "" ? "has an entry in an index whose definition is lost" : `${PROBLEMS[kind]} the index "${index}"`}`;
}

async function listDatasets(url: string, options: Options): Promise<readonly DatasetInfo[]> {
  const found = await superOf(url, SILENT_LOGGER);
  for (let count = 0; count < LISTINGS_MAX; count += 1)
    try {
      const newest = await openBesideMembers(url, found);
      return await newest.member.datasetInfos().finally(() => newest.close());
    } catch (error) {
      if (!(error instanceof NoRestError)) throw error;
    }
  const all = { name: undefined, recursive: true };
  return (await withReadAccess(url, options, (access) => access.call(describeDatasets, all))).infos;
}

async function checkAtRest(
  url: string,
  infos: readonly DatasetInfo[],
  options: Options & { readonly signal: AbortSignal },
): Promise<readonly CheckedCollection[]> {
  const volume = new Volume(await openByPlan(url, { readOnly: true, signal: options.signal }));
  try {
    const stores = infos.map(async ({ name }) => restingStore(name, await volume.dataset(name)));
    return await checkEach(await Promise.all(stores), options);
  } finally {
    await volume.close();
  }
}

async function checkEach(
  stores: readonly Omit<CollectionStore, "transact">[],
  { signal, isQuiet, isJson }: Options & { readonly signal: AbortSignal },
): Promise<readonly CheckedCollection[]> {
  const progress = new Progress({ mayRedraw: !isJson });
  const results: CheckedCollection[] = [];
  for (const store of stores) {
    const { name } = store;
    const read: CollectionStore["read"] = (body) => {
      signal.throwIfAborted();
      if (!isQuiet)
        progress.show(
          isJson ? toJson({ progress: { collection: name } }) : `comparing the indexes of ${name}`,
        );
      return store.read(body);
    };
    results.push({ name, ...(await checkIndexes({ ...store, read }, {}).finally(() => progress.end())) });
  }
  return results;
}
