/*
 * Accepting and discarding a receive. Each changes a few entries, however long the run is (I3).
 */
import { utf8 } from "@holdfast/environment";
import { isCollection, isValuesMark, MAIN_DATASET } from "@holdfast/item-store/internal";
import {
  type DatasetTree,
  PLAIN_DATASET,
  type ReceiveRecord,
  ReceiveTable,
  userPropertiesOf,
} from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { existing } from "./conditions.ts";
import { endLogging } from "../watches/logging.ts";

/** The inputs of {@link acceptReceive}, in addition to the receive's record. */
export interface AcceptanceFacts {
  readonly nextId: bigint;
  readonly tokenEpoch: bigint;
  readonly nowMs: number;
}

/** Lets a receive take effect. Its dataset is barred (I6). */
export async function acceptReceive(
  trees: VolumeTrees,
  record: ReceiveRecord,
  { nextId, tokenEpoch, nowMs }: AcceptanceFacts,
): Promise<void> {
  const { datasets, manifest } = trees;
  const { dataset: id, restore } = record;
  const table = new ReceiveTable(datasets);
  await manifest.accept(record.run, trees.state.cut);
  trees.amend({ manifestVersion: trees.state.manifestVersion + 1n });
  // The epoch that a promotion takes is above those of the source (K11).
  if (tokenEpoch > (trees.state.tokenEpoch ?? 0n)) trees.amend({ tokenEpoch });
  // The changes of a run are not logged, so the dataset's log must end (J6).
  await endLogging(trees, id);
  await table.remove(id);
  const source = await existing(datasets, restore?.source ?? id);
  if (restore?.place !== undefined) {
    const { place } = restore;
    await datasets.enter({ ...PLAIN_DATASET, ...place, id, createdMs: nowMs, nextId: source.nextId });
    // A clone has no other property of its source, but these say how its items are read.
    for (const { name, value = "" } of await userPropertiesOf(datasets, source.id))
      if (isValuesMark({ name, value }) || isCollection({ user: { [name]: value } }))
        await datasets.properties.put([id, name], utf8.encode(value));
    return;
  }
  const isReceiving = restore?.isDemotion ?? true;
  await datasets.put({
    ...source,
    isPlaceholder: false,
    isRestoring: false,
    isReceiving,
    nextId: nextId > source.nextId ? nextId : source.nextId,
  });
  await table.setHead(id, isReceiving ? record.guid : undefined);
  if (restore === undefined) await addSnapshot(trees, record);
}

/** Ends a receive without effect, and leaves its segments to the sweeper. */
export async function discardReceive(
  datasets: DatasetTree,
  { dataset: id, run, restore, fromGuid }: ReceiveRecord,
): Promise<void> {
  const table = new ReceiveTable(datasets);
  await table.remove(id);
  await table.discarded.put([run]);
  const dataset = await datasets.get(id);
  if (dataset === undefined) return;
  if (restore !== undefined) await datasets.put({ ...dataset, isRestoring: false });
  else if (fromGuid === undefined)
    await datasets.put({
      ...dataset,
      isReceiving: false,
      isPlaceholder: dataset.isPlaceholder && id !== MAIN_DATASET,
    });
}

/** Records the received snapshot. No member has unflushed items of the dataset, so no member has to acknowledge this cut (I5). */
async function addSnapshot(
  trees: VolumeTrees,
  { dataset, snapshot: name, guid, createdMs }: ReceiveRecord,
): Promise<void> {
  const cut = trees.state.cut + 1;
  trees.amend({ cut });
  const creation = await trees.datasets.takeCreation();
  await trees.datasets.bases.put({
    dataset,
    kind: "snapshot",
    name,
    guid,
    cut,
    creation,
    createdMs,
    state: "whole",
  });
}
