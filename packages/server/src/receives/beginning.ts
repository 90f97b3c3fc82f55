/*
 * The changes that begin a receive. If a change bans writes to a writable dataset, the caller must have barred that dataset.
 */
import { MAIN_DATASET } from "@holdfast/item-store/internal";
import {
  type BeginRestoreRequest,
  type BeginStreamRequest,
  type DatasetRecord,
  type DatasetTree,
  type ReceiveRecord,
  ReceiveTable,
} from "@holdfast/volume/internal";
import { checkReceive, existing, freePlace, refused } from "./conditions.ts";

/** The inputs for beginning a stream that come from the server, not from the request. */
export interface StreamFacts {
  readonly nowMs: number;
  /** A dataset that is barred and has no items. */
  readonly empty: bigint | undefined;
}

/** True if a first stream may fill this dataset, provided that it is empty. */
export function isReplaceable({ id, isPlaceholder }: DatasetRecord): boolean {
  return isPlaceholder || id === MAIN_DATASET;
}

/** Begins a stream, or resumes the one between the same snapshots. */
export async function beginStream(
  datasets: DatasetTree,
  request: BeginStreamRequest,
  facts: StreamFacts,
): Promise<ReceiveRecord> {
  const { name, fromGuid, snapshot, guid, createdMs } = request;
  const found = await datasets.find(name);
  if (found?.isRestoring === true) throw refused("restoring");
  const dataset = fromGuid === undefined ? await prepareFirst(datasets, name, facts) : found?.id;
  if (dataset === undefined) throw refused("noDataset");
  const former = await new ReceiveTable(datasets).get(dataset);
  const isResumed = former !== undefined && former.guid === guid && former.fromGuid === fromGuid;
  const fields = { dataset, fromGuid, snapshot, guid, createdMs, restore: undefined };
  return await enter(datasets, fields, isResumed ? former.run : undefined);
}

/** Begins a rollback or a clone for the member `owner`. */
export async function beginRestore(
  datasets: DatasetTree,
  request: BeginRestoreRequest,
  owner: bigint,
): Promise<ReceiveRecord> {
  const { source, snapshot, guid, cloneName, isDemotion } = request;
  const dataset =
    cloneName === undefined ? await prepareRollback(datasets, source) : await reserveNumber(datasets);
  const place = cloneName === undefined ? undefined : await freePlace(datasets, cloneName);
  const restore = { owner, source, place, isDemotion };
  return await enter(
    datasets,
    { dataset, fromGuid: undefined, snapshot, guid, createdMs: 0, restore },
    undefined,
  );
}

async function prepareFirst(
  datasets: DatasetTree,
  name: string,
  { nowMs, empty }: StreamFacts,
): Promise<bigint> {
  const fields = { isPlaceholder: true, isReceiving: true };
  const found = await datasets.find(name);
  if (found === undefined)
    return (await datasets.create({ ...(await freePlace(datasets, name)), ...fields, createdMs: nowMs })).id;
  if (!isReplaceable(found) || found.id !== empty) throw refused("occupied");
  await datasets.put({ ...found, ...fields });
  await new ReceiveTable(datasets).setHead(found.id, undefined);
  return found.id;
}

async function prepareRollback(datasets: DatasetTree, source: bigint): Promise<bigint> {
  const dataset = await existing(datasets, source);
  await datasets.put({ ...dataset, isRestoring: true });
  return source;
}

/** Reserves a dataset number. A clone's keys contain it, so it is needed long before the clone gets its name. */
async function reserveNumber(datasets: DatasetTree): Promise<bigint> {
  const { nextDataset } = await datasets.ledger();
  await datasets.amendLedger({ nextDataset: nextDataset + 1n });
  return nextDataset;
}

/** Gives the receive a new session, and a new run unless it resumes one. */
async function enter(
  datasets: DatasetTree,
  fields: Omit<ReceiveRecord, "run" | "session">,
  resumed: bigint | undefined,
): Promise<ReceiveRecord> {
  const table = new ReceiveTable(datasets);
  const session = await datasets.takeCreation();
  const record = { ...fields, session, run: resumed ?? BigInt(session) };
  await checkReceive(datasets, record);
  const former = await table.get(record.dataset);
  if (former !== undefined && former.run !== record.run) await table.discarded.put([former.run]);
  await table.put(record);
  return record;
}
