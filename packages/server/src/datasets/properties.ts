/*
 * The rules for the properties and the ids of a dataset. Each function runs inside one change, and throws an {@link Objection}.
 */
import { COPY_MARK, utf8 } from "@holdfast/environment/internal";
import { type OpenedDataset, USER_PROPERTIES_MAX, writeBanOf } from "@holdfast/item-store/internal";
import {
  type AllocateIdsRequest,
  type DatasetTree,
  IDS_END,
  type NamedDataset,
  type PromoteRequest,
  type PropertyChanges,
  type SetPropertiesRequest,
  tokenEpochAtLeast,
  userPropertiesOf,
} from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { firstIdOfCopy } from "./id-ranges.ts";
import { checkRoomToGrow } from "./naming.ts";
import { Objection } from "./objection.ts";

/** The dataset of a handle. */
export async function livingDataset(tree: DatasetTree, { id, name }: OpenedDataset): Promise<NamedDataset> {
  const dataset = await tree.get(id);
  if (dataset === undefined) throw new Objection("destroyed", name);
  return dataset;
}

/** Changes properties. */
export async function setProperties(
  trees: VolumeTrees,
  dataset: NamedDataset,
  changes: PropertyChanges & Pick<SetPropertiesRequest, "keepsPresent">,
): Promise<void> {
  const { datasets } = trees;
  const { isReadOnly = dataset.isReadOnly, isPlaceholder = dataset.isPlaceholder, user } = changes;
  await datasets.put({ ...dataset, isReadOnly, isPlaceholder });
  for (const { name, value } of user) {
    if (changes.keepsPresent === true && (await datasets.properties.get([dataset.id, name])) !== undefined)
      continue;
    if (value === undefined) await datasets.properties.delete([dataset.id, name]);
    else await datasets.properties.put([dataset.id, name], utf8.encode(value));
  }
  if (user.every(({ value }) => value === undefined)) return;
  if ((await userPropertiesOf(datasets, dataset.id)).length > USER_PROPERTIES_MAX)
    throw new Objection("many-properties", dataset.name);
  await checkRoomToGrow(trees, "properties");
}

/** Makes a replica or a placeholder an ordinary dataset. */
export async function promote(
  trees: VolumeTrees,
  opened: OpenedDataset & Pick<PromoteRequest, "keepsIds">,
  wallMs: number,
): Promise<void> {
  const tree = trees.datasets;
  const dataset = await livingDataset(tree, opened);
  // Received snapshots have the times of the source's clock, which may be ahead of this one (K11).
  for (const { createdMs } of dataset.isReceiving ? await tree.bases.of(dataset.id) : [])
    trees.amend({ tokenEpoch: tokenEpochAtLeast(trees.state, createdMs) });
  await tree.properties.delete([dataset.id, COPY_MARK]);
  const skipsIds = dataset.isReceiving && opened.keepsIds !== true;
  await tree.put({
    ...dataset,
    isReceiving: false,
    isPlaceholder: false,
    nextId: skipsIds ? firstIdOfCopy(dataset.nextId, wallMs) : dataset.nextId,
  });
}

/** Allocates a range of ids, and returns the first. A replica refuses, because its source allocates the same ids. */
export async function allocateIds(tree: DatasetTree, request: AllocateIdsRequest): Promise<bigint> {
  const dataset = await livingDataset(tree, request);
  const ban = writeBanOf(dataset);
  if (ban !== undefined) throw new Objection(ban, dataset.name);
  const count = BigInt(request.count);
  if (dataset.nextId + count > IDS_END) throw new Objection("no-ids", dataset.name);
  await tree.takeIds(dataset.id, count);
  return dataset.nextId;
}
