/*
 * The records of a snapshot on their way from "cutting" to "taken" (U10 in docs/internals/protocols/snapshots.md).
 *
 * The records of one request share a creation number, and may need many commits. One entry under that number decides for all of them.
 */
import { utf8 } from "@holdfast/environment";
import { SNAPSHOT_DATASETS_MAX } from "@holdfast/item-store/internal";
import {
  type BaseRecord,
  type DatasetBases,
  DatasetSection,
  type DatasetTree,
  type NamedDataset,
  type SnapshotMoment,
  type TakeSnapshotRequest,
} from "@holdfast/volume/internal";
import { FRAME_BODY_BYTES_MAX, hash128 } from "@holdfast/wire-format/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { existingDataset } from "./bases.ts";
import { ProblemError } from "./problems.ts";
import { changeSome, STEP_DATASETS_MAX } from "./steps.ts";

/** The largest overhead of one snapshot in a reply, excluding its name and its dataset's name. */
const ENTRY_BYTES = 73;

/** A request for a snapshot, with its sender. */
export interface SnapshotOrder extends TakeSnapshotRequest {
  readonly fsid: bigint;
  readonly rid: bigint;
}

/**
 * True if the dataset gets the snapshot. A receiving dataset gets only ephemeral ones: its next stream ignores those, and requires the
 * sender's snapshot to be the newest.
 */
export function isTarget({ isReceiving }: NamedDataset, { isEphemeral }: SnapshotOrder): boolean {
  return !isReceiving || isEphemeral === true;
}

/**
 * The datasets that get the snapshot.
 *
 * @throws {@link ProblemError}
 */
export async function targetsOf(
  datasets: DatasetTree,
  order: SnapshotOrder,
): Promise<readonly NamedDataset[]> {
  const covered = await coveredBy(datasets, order);
  const targets = covered.filter((dataset) => isTarget(dataset, order));
  if (targets.length === 0 || (!order.isRecursive && targets.length < covered.length))
    throw new ProblemError(
      "receiving",
      covered.find(({ isReceiving }) => isReceiving),
    );
  const answerBytes = targets.reduce(
    (sum, { name }) => sum + name.length + order.name.length + ENTRY_BYTES,
    ENTRY_BYTES,
  );
  if (targets.length > SNAPSHOT_DATASETS_MAX || answerBytes > FRAME_BODY_BYTES_MAX)
    throw new ProblemError(
      "limit",
      targets[0],
      `one snapshot covers at most ${SNAPSHOT_DATASETS_MAX} datasets, and fewer with long names; these are ${targets.length}`,
    );
  return targets;
}

/** The first record of a snapshot. Its GUID comes from the random identities of volume and member, so every server computes the same. */
export function cuttingRecord(
  { fsid, rid, operation, name }: SnapshotOrder,
  dataset: bigint,
  moment: SnapshotMoment,
): BaseRecord {
  const guid = hash128(utf8.encode([fsid, rid, operation, dataset, moment.createdMs].join(" "))).toHex();
  return { ...moment, dataset, kind: "snapshot", name, guid, state: "cutting" };
}

/** Makes all snapshot records of a request valid at once. */
export function decide(datasets: DatasetTree, { creation }: SnapshotMoment): Promise<void> {
  return datasets.section(DatasetSection.decided).put([creation]);
}

/** Marks some cutting records as taken if they are decided, and otherwise removes them. False if more are left. */
export async function concludeSome(trees: VolumeTrees): Promise<boolean> {
  const { bases } = trees.datasets;
  const decided = trees.datasets.section(DatasetSection.decided);
  const some: BaseRecord[] = [];
  for await (const base of bases.cutting()) if (some.push(base) > STEP_DATASETS_MAX) break;
  const left = await changeSome(trees, some, async (base) => {
    if ((await decided.get([base.creation])) === undefined) await bases.remove(base);
    else await bases.put({ ...base, state: "taken" });
  });
  return left.length === 0 && (await decided.clear([], STEP_DATASETS_MAX));
}

/** True if a former server left records to conclude. */
export async function hasUnconcluded(datasets: DatasetTree): Promise<boolean> {
  return (await datasets.section(DatasetSection.cutting).first()) !== undefined;
}

/** The answer to a request that took effect. The snapshots of the datasets that it names are listed even if they were destroyed since. */
export async function takenBy(
  datasets: DatasetTree,
  order: SnapshotOrder,
  moment: SnapshotMoment,
): Promise<readonly DatasetBases[]> {
  const named = new Set(order.datasets);
  const taken: DatasetBases[] = [];
  for (const dataset of await coveredBy(datasets, order)) {
    const { id, name } = dataset;
    const record = cuttingRecord(order, id, moment);
    if (
      (named.has(id) && isTarget(dataset, order)) ||
      (await datasets.bases.get(record))?.creation === moment.creation
    )
      taken.push({
        name,
        bases: [{ ...record, isBookmark: false, holds: [], isEphemeral: order.isEphemeral }],
      });
  }
  return taken;
}

async function coveredBy(datasets: DatasetTree, order: SnapshotOrder): Promise<readonly NamedDataset[]> {
  const covered = new Map<bigint, NamedDataset>();
  for (const id of order.datasets) {
    if (covered.has(id)) continue;
    const top = await existingDataset(datasets, id);
    for (const dataset of order.isRecursive ? await byName(datasets.subtree(top)) : [top])
      covered.set(dataset.id, dataset);
  }
  return [...covered.values()];
}

/** Sorts datasets by name, as listings do. The tree orders children by a checksum. */
async function byName(datasets: AsyncIterable<NamedDataset>): Promise<readonly NamedDataset[]> {
  const keyed: { readonly key: string; readonly dataset: NamedDataset }[] = [];
  for await (const dataset of datasets) keyed.push({ key: dataset.name.replaceAll("/", " "), dataset });
  return keyed.sort((a, b) => (a.key < b.key ? -1 : 1)).map(({ dataset }) => dataset);
}
