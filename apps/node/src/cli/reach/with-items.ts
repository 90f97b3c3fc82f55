/* Reaches the items of a dataset, or the records of a collection. The code of collections is loaded only for one. */
import { unlessError } from "@holdfast/environment/internal";
import {
  checkDatasetName,
  COLLECTION_PROPERTIES,
  type DatasetInfo,
  isCollection,
  isDatasetName,
} from "@holdfast/item-store/internal";
import { createDataset, describeDatasets } from "@holdfast/remote";
import { UsageError } from "@holdfast/text";
import { type CommandAccess, writtenDataset } from "@holdfast/volume-node";
import type { RecordAccess } from "../collection/record-access.ts";
import { type ReachOptions, withAccess } from "./reach.ts";

/** A dataset or a snapshot of a volume. */
export interface ItemsPlace {
  readonly url: string;
  readonly dataset: string;
  /** True if the user has named the dataset as a collection. */
  readonly isCollection?: boolean;
}

/**
 * What a command does with items. "adding" creates a missing collection. "rehearsing" is a dry run: it only reads, and
 * accepts a missing collection.
 */
export type ItemsUse = "reading" | "changing" | "adding" | "rehearsing";

/** The collection that a command has named: its dataset's description, and the access to its stored items. */
export interface FoundCollection {
  /** The description of the collection's dataset. Undefined if the collection does not exist yet. */
  readonly info: DatasetInfo | undefined;
  /** The access to all its items. */
  readonly access: CommandAccess;
  /** The access to its records, if it exists. */
  readonly records?: RecordAccess;
}

type Work<T> = (
  access: CommandAccess,
  facts: {
    readonly signal: AbortSignal;
    readonly hasRecords: boolean;
    readonly collection?: FoundCollection;
  },
) => Promise<T>;

/** Like {@link withAccess}, for the calls on one dataset. */
export function withItems<T>(
  place: ItemsPlace,
  { use, ...reach }: ReachOptions & { readonly use: ItemsUse },
  work: Work<T>,
): Promise<T> {
  const run = async (access: CommandAccess, signal: AbortSignal): Promise<T> => {
    // The collection is created only if it is missing, because a client may have the right to write but not to create.
    if ((use === "adding" || use === "rehearsing") && (await isMissing(access, place))) {
      if (use === "rehearsing")
        return await work(access, { signal, hasRecords: true, collection: { info: undefined, access } });
      await create(access, place.dataset);
    }
    const info = await findCollection(access, place);
    if (info === undefined) return await work(access, { signal, hasRecords: false });
    const { RecordAccess } = await import("../collection/record-access.ts");
    const records = new RecordAccess(access, info);
    return await work(records, { signal, hasRecords: true, collection: { info, access, records } });
  };
  return withAccess(place.url, reach, run, use === "reading" || use === "rehearsing" ? "reading" : "any");
}

/**
 * The description of the named dataset if it is a collection. Undefined for a plain dataset, and for an invalid or
 * unknown name, which the command's later read or write reports.
 */
export async function findCollection(
  access: CommandAccess,
  place: ItemsPlace,
): Promise<DatasetInfo | undefined> {
  if (place.isCollection === true) return await collectionNamed(access, place.dataset);
  if (!isDatasetName(nameIn(place.dataset))) return undefined;
  const info = await unlessError(
    describe(access, place.dataset),
    "ERR_HOLDFAST_DATASET_UNKNOWN",
    "ERR_HOLDFAST_CLIENT_DENIED",
  );
  return info !== undefined && isCollection(info) ? info : undefined;
}

/** @throws {@link UsageError} for a plain dataset. */
export async function collectionNamed(access: CommandAccess, source: string): Promise<DatasetInfo> {
  const info = await describe(access, source);
  if (info !== undefined && isCollection(info)) return info;
  throw new UsageError(`"${nameIn(source)}" is a plain dataset, not a collection`);
}

/** True if the user has named a collection that does not exist yet. */
async function isMissing(access: CommandAccess, place: ItemsPlace): Promise<boolean> {
  if (place.isCollection !== true) return false;
  const { name } = writtenDataset(place.dataset);
  checkDatasetName("name", name);
  return (await unlessError(describe(access, name), "ERR_HOLDFAST_DATASET_UNKNOWN")) === undefined;
}

async function create(access: CommandAccess, name: string): Promise<void> {
  const changes = { isReadOnly: undefined, isPlaceholder: undefined, user: COLLECTION_PROPERTIES };
  await unlessError(
    access.call(createDataset, { name, parents: name.includes("/"), changes }),
    "ERR_HOLDFAST_DATASET_EXISTS",
  );
}

async function describe(access: CommandAccess, source: string): Promise<DatasetInfo | undefined> {
  return (await access.call(describeDatasets, { name: nameIn(source), recursive: false })).infos[0];
}

function nameIn(source: string): string {
  return source.replace(/@.*/, "");
}
