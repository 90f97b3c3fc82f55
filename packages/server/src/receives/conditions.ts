/*
 * The preconditions of a receive. They are checked at the beginning, with each stage, and in the commit of the acceptance.
 */
import {
  areSnapshotsAllowed,
  checkDatasetName,
  isDatasetName,
  writeBanOf,
} from "@holdfast/item-store/internal";
import {
  type BaseRecord,
  type DatasetPlace,
  type DatasetTree,
  type NamedDataset,
  NO_PARENT,
  type ReceiveRecord,
  ReceiveRefusal,
  type ReceiveSession,
  ReceiveTable,
} from "@holdfast/volume/internal";
import { RefusedError } from "../refusals.ts";

/** The error that answers a request with this refusal. */
export function refused(reason: keyof typeof ReceiveRefusal): RefusedError {
  return new RefusedError(ReceiveRefusal[reason], `a receive is refused: ${reason}`);
}

/** The receive of a session, if that is its newest one and the receive can still be accepted (I2). @throws {@link RefusedError} */
export async function receiveOf(
  datasets: DatasetTree,
  { dataset, session }: ReceiveSession,
): Promise<ReceiveRecord> {
  const record = await new ReceiveTable(datasets).get(dataset);
  if (record === undefined || record.session !== session) throw refused("superseded");
  await checkReceive(datasets, record);
  return record;
}

/** @throws {@link RefusedError} unless the receive could be accepted now. */
export async function checkReceive(datasets: DatasetTree, record: ReceiveRecord): Promise<void> {
  const { restore, snapshot: name, guid } = record;
  if (restore === undefined) return await checkStream(datasets, record);
  const dataset = await existing(datasets, restore.source);
  const isWrite = restore.place === undefined && !restore.isDemotion;
  if (isWrite && writeBanOf({ ...dataset, isRestoring: false }) !== undefined)
    throw refused(dataset.isReceiving ? "receiving" : "readOnly");
  // If the snapshot still exists, none of its versions was dropped while they were read.
  const source = await datasets.bases.get({ dataset: restore.source, kind: "snapshot", name });
  if (source?.guid !== guid) throw refused("noSnapshot");
  if (restore.place !== undefined) await checkPlace(datasets, restore.place);
}

/** The dataset of a number. @throws {@link RefusedError} */
export async function existing(datasets: DatasetTree, id: bigint): Promise<NamedDataset> {
  const dataset = await datasets.get(id);
  if (dataset === undefined) throw refused("noDataset");
  return dataset;
}

/**
 * The parent and the last name part for a new dataset of this name.
 * @throws {@link RefusedError}
 */
export async function freePlace(datasets: DatasetTree, name: string): Promise<DatasetPlace> {
  checkDatasetName("name", name);
  const slash = name.lastIndexOf("/");
  const parent = slash < 0 ? NO_PARENT : (await datasets.find(name.slice(0, slash)))?.id;
  if (parent === undefined) throw refused("noParent");
  const place = { parent, part: name.slice(slash + 1) };
  await checkPlace(datasets, place);
  return place;
}

async function checkPlace(datasets: DatasetTree, place: DatasetPlace): Promise<void> {
  if (place.parent !== NO_PARENT) {
    const parent = await datasets.get(place.parent);
    // A rename may have taken the parent to where the whole name would be too long.
    if (parent === undefined || !isDatasetName(`${parent.name}/${place.part}`)) throw refused("noParent");
  }
  if ((await datasets.at(place)) !== undefined) throw refused("datasetExists");
}

/** Changes apply only to the content that they were computed from (I7). */
async function checkStream(
  datasets: DatasetTree,
  { dataset, fromGuid, snapshot, guid }: ReceiveRecord,
): Promise<void> {
  if (!(await existing(datasets, dataset)).isReceiving) throw refused("notReceiving");
  const snapshots = (await datasets.bases.of(dataset)).filter(({ kind }) => kind === "snapshot");
  if ((await newestLasting(datasets, snapshots))?.guid !== fromGuid)
    throw refused(fromGuid === undefined ? "occupied" : "otherBase");
  if ((await new ReceiveTable(datasets).head(dataset)) !== fromGuid) throw refused("otherBase");
  if (snapshots.some((base) => base.name === snapshot || base.guid === guid)) throw refused("snapshotExists");
  if (!areSnapshotsAllowed([...snapshots.map(({ name }) => name), snapshot]))
    throw refused("tooManySnapshots");
}

async function newestLasting(
  { bases }: DatasetTree,
  snapshots: readonly BaseRecord[],
): Promise<BaseRecord | undefined> {
  for (const snapshot of snapshots.toReversed()) if (!(await bases.isEphemeral(snapshot))) return snapshot;
  return undefined;
}
