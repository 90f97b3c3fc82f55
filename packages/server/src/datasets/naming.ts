/*
 * The rules for creating, renaming and destroying datasets. Each function runs inside one change, and throws an {@link Objection}.
 */
import { checkDatasetName, isCopySnapshot, isDatasetName, MAIN_DATASET } from "@holdfast/item-store/internal";
import {
  type DatasetPlace,
  type DatasetTree,
  type DestroyDatasetRequest,
  isBackupBase,
  JOB_MARK_PREFIX,
  type NamedDataset,
  NO_PARENT,
  type RenameDatasetRequest,
} from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { Objection } from "./objection.ts";

/** How missing ancestors are treated. */
interface Ancestry {
  /** True: they are created. */
  readonly parents: boolean;
  readonly createdMs: number;
}

/** Creates a dataset. */
export async function createDataset(
  trees: VolumeTrees,
  name: string,
  ancestry: Ancestry,
): Promise<NamedDataset> {
  const place = await freePlace(trees, name, ancestry);
  await checkRoomToGrow(trees, "a new dataset");
  return { ...(await trees.datasets.create({ ...place, createdMs: ancestry.createdMs })), name };
}

/** Renames a dataset, and so all below it. */
export async function renameDataset(
  trees: VolumeTrees,
  request: RenameDatasetRequest & Ancestry,
): Promise<void> {
  const { name, newName } = request;
  const top = await trees.datasets.find(name);
  if (top === undefined) throw new Objection("unknown", name);
  if (top.id === MAIN_DATASET || newName.startsWith(`${name}/`))
    throw new RangeError(`"${name}" cannot become "${newName}"`);
  const place = await freePlace(trees, newName, request);
  for await (const below of trees.datasets.subtree(top))
    if (!isDatasetName(newName + below.name.slice(name.length))) throw new Objection("long-name", below.name);
  await trees.datasets.move(top, place);
}

/** The datasets that a destruction would end: the named one, and the numbers of all, in order. */
export async function doomedBy(
  tree: DatasetTree,
  { id, name, recursive }: DestroyDatasetRequest,
): Promise<{ readonly top: NamedDataset; readonly ids: readonly bigint[] }> {
  if (id === MAIN_DATASET) throw new RangeError("main is never destroyed");
  const top = await tree.find(name);
  // If another dataset has taken the name, the caller cannot have meant that one.
  if (top?.id !== id) throw new Objection("unknown", name);
  const ids: bigint[] = [];
  for await (const dataset of tree.subtree(top)) {
    if (dataset !== top && !recursive) throw new Objection("children", name);
    if (await tree.bases.hasHolds(dataset.id, isUserHold)) throw new Objection("held", dataset.name);
    ids.push(dataset.id);
  }
  const snapshots = recursive
    ? []
    : (await tree.bases.of(id)).filter((base) => base.kind === "snapshot" && !isBackupBase(base));
  // Replication's own snapshots do not block the destruction, except on a replica, where they are the backup itself.
  if (snapshots.some((snapshot) => top.isReceiving || !isCopySnapshot(snapshot.name)))
    throw new Objection("snapshots", name);
  return { top, ids: ids.sort((a, b) => (a < b ? -1 : 1)) };
}

/** New entries count as data: they must leave the reserves with which a full volume is emptied. @throws {@link NoSpaceError} */
export async function checkRoomToGrow(trees: VolumeTrees, what: string): Promise<void> {
  if ((await trees.roomFor("data")) === 0) throw trees.noSpace(1, what);
}

async function freePlace(trees: VolumeTrees, name: string, ancestry: Ancestry): Promise<DatasetPlace> {
  checkDatasetName("name", name);
  const slash = name.lastIndexOf("/");
  const parent = slash < 0 ? NO_PARENT : await parentNamed(trees, name.slice(0, slash), ancestry);
  const place = { parent, part: name.slice(slash + 1) };
  if ((await trees.datasets.at(place)) !== undefined) throw new Objection("exists", name);
  return place;
}

async function parentNamed(trees: VolumeTrees, name: string, ancestry: Ancestry): Promise<bigint> {
  const found = await trees.datasets.find(name);
  if (found === undefined && !ancestry.parents) throw new Objection("unknown", name);
  return (found ?? (await createDataset(trees, name, ancestry))).id;
}

/** The hold of a replication job protects its snapshot from pruning, but not its dataset from its owner. */
function isUserHold(tag: string): boolean {
  return !tag.startsWith(JOB_MARK_PREFIX);
}
