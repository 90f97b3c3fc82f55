/*
 * Datasets, snapshots and receives of a committed state, held against the segments that stand for them.
 */
import { ASIDE_LEVEL, datasetOf, groupCutOf, type RunRecord } from "@holdfast/compaction";
import { DATASET_ZONE, MAIN_DATASET } from "@holdfast/item-store";
import { ObjectKey } from "@holdfast/object-store";
import type { SegmentRef } from "@holdfast/segment";
import {
  type BaseRecord,
  type DatasetRecord,
  DatasetSection,
  datasetTreeEntry,
  ReceiveRecord,
} from "@holdfast/volume";
import { NAMELESS_DATASET } from "../scenario/contention-load.ts";

/** An entry of the datasets tree that the audit needs. */
export type DatasetItem =
  | ({ readonly type: "dataset" } & DatasetRecord)
  | ({ readonly type: "base" } & BaseRecord)
  | ({ readonly type: "receive" } & ReceiveRecord)
  /** The mark of a run or a dataset whose space has not returned. */
  | { readonly type: "discarded" | "destroyed"; readonly id: bigint };

/** What this audit looks at. */
export interface DatasetsImage {
  /** Live, set aside and staged. */
  readonly segments: readonly SegmentRef[];
  readonly runs: readonly RunRecord[];
  readonly datasets: readonly DatasetItem[];
}

export function datasetItem(key: Uint8Array, value: Uint8Array): DatasetItem | undefined {
  const entry = datasetTreeEntry(key, value);
  if (entry.type === "dataset") return { type: "dataset", ...entry.record };
  if (entry.type === "base") return { type: "base", ...entry.record };
  if (entry.type === "destroyed") return { type: "destroyed", id: entry.dataset };
  if (key[0] === DatasetSection.receive) return { type: "receive", ...ReceiveRecord.decode(value) };
  return key[0] === DatasetSection.discarded ? { type: "discarded", id: ObjectKey.word(key, 0) } : undefined;
}

/** Each run is being received, accepted or discarded, and only one of these. */
export function auditRuns({ runs, datasets }: DatasetsImage): readonly string[] {
  const owners = [
    ...runs.filter((record) => !("ref" in record)).map(({ run }) => run),
    ...datasets.flatMap((item) => (item.type === "receive" ? [item.run] : [])),
    ...datasets.flatMap((item) => (item.type === "discarded" ? [item.id] : [])),
  ];
  return [...new Set(runs.map(({ run }) => run))].flatMap((run) => {
    const { length } = owners.filter((owner) => owner === run);
    return length === 1 ? [] : [`run ${run} has ${length} owners`];
  });
}

/** What must end by itself once no call is open. A broken stream stays, so that it can be resumed. */
export function datasetLeftovers({ segments, datasets }: DatasetsImage): readonly string[] {
  const ids = new Set([MAIN_DATASET, NAMELESS_DATASET]);
  const groups = new Set<string>();
  for (const item of datasets) {
    if (item.type === "dataset") ids.add(item.id);
    if (item.type === "base" && item.kind === "snapshot") groups.add(`${item.dataset}@${item.cut}`);
  }
  const strays = segments.flatMap((ref) => {
    const [first, last] = [datasetOf(ref.first), datasetOf(ref.last)];
    // The sweep's own deletions hide items in segments that datasets share, so they must stay until a merge.
    const isOfSweep = ref.level !== ASIDE_LEVEL && ref.tombstoneCount === ref.itemCount;
    const isOfOneDataset = first === last && ref.first[0] === DATASET_ZONE;
    if (isOfOneDataset && !ids.has(first) && !isOfSweep)
      return [`segment ${ref.id} outlives dataset ${first}`];
    const isDoomed = ref.level === ASIDE_LEVEL && !groups.has(`${first}@${groupCutOf(ref)}`);
    return isDoomed ? [`segment ${ref.id} outlives the snapshot with cut ${groupCutOf(ref)}`] : [];
  });
  return [...datasets.flatMap((item) => unfinished(item, ids) ?? []), ...strays];
}

function unfinished(item: DatasetItem, ids: ReadonlySet<bigint>): string | undefined {
  switch (item.type) {
    case "dataset":
      return item.isRestoring ? `dataset ${item.id} is being rolled back` : undefined;
    case "base":
      if (item.state === "cutting") return `${item.name} is still cutting`;
      return ids.has(item.dataset) ? undefined : `${item.name} outlives its dataset`;
    case "receive":
      return item.restore === undefined && ids.has(item.dataset)
        ? undefined
        : `run ${item.run} cannot be resumed`;
    case "discarded":
      return `run ${item.id} is not freed`;
    case "destroyed":
      return `dataset ${item.id} is not freed`;
  }
}
