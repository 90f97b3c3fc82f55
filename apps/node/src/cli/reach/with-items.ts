/* Reaches the items of a dataset, or the records of a collection. The code of collections is loaded only for one. */
import {
  COLLECTION_PROPERTIES,
  type DatasetInfo,
  isCollection,
  isDatasetName,
} from "@holdfast/item-store/internal";
import { unlessCode } from "@holdfast/platform-node/internal";
import { createDataset, describeDatasets } from "@holdfast/remote/internal";
import { UsageError } from "@holdfast/text";
import { type CommandAccess, writtenDataset } from "@holdfast/volume-node/light";
import { type ReachOptions, withAccess } from "./reach.ts";

/** A dataset or a snapshot of a volume. */
export interface ItemsPlace {
  readonly url: string;
  readonly dataset: string;
  /** The user has called it a collection. */
  readonly isCollection?: boolean;
}

/** What a command does with items. "adding" creates a missing collection. */
export type ItemsUse = "reading" | "changing" | "adding";

type Work<T> = (
  access: CommandAccess,
  facts: { readonly signal: AbortSignal; readonly hasRecords: boolean },
) => Promise<T>;

/** Like {@link withAccess}, for the calls on one dataset. */
export function withItems<T>(
  place: ItemsPlace,
  { use, ...reach }: ReachOptions & { readonly use: ItemsUse },
  work: Work<T>,
): Promise<T> {
  const run = async (access: CommandAccess, signal: AbortSignal): Promise<T> => {
    if (use === "adding" && place.isCollection === true) await createIfMissing(access, place);
    const info = await findCollection(access, place);
    if (info === undefined) return await work(access, { signal, hasRecords: false });
    const { RecordAccess } = await import("../collection/record-access.ts");
    return await work(new RecordAccess(access, info), { signal, hasRecords: true });
  };
  return withAccess(place.url, reach, run, use === "reading" ? use : "any");
}

/** Undefined for a plain dataset, and for a wrong name, which the command's own call reports. */
export async function findCollection(
  access: CommandAccess,
  place: ItemsPlace,
): Promise<DatasetInfo | undefined> {
  if (place.isCollection === true) return await collectionNamed(access, place.dataset);
  if (!isDatasetName(nameIn(place.dataset))) return undefined;
  const info = await unlessCode(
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

/** It looks first, because a client may have the right to write, but not to create. */
async function createIfMissing(access: CommandAccess, { dataset }: ItemsPlace): Promise<void> {
  const { name } = writtenDataset(dataset);
  if ((await unlessCode(describe(access, name), "ERR_HOLDFAST_DATASET_UNKNOWN")) !== undefined) return;
  const changes = { isReadOnly: undefined, isPlaceholder: undefined, user: COLLECTION_PROPERTIES };
  await unlessCode(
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
