/*
 * Datasets, snapshots and receives of a committed state, held against the segments that stand for them.
 */
import type { DatasetItem } from "@holdfast/check/internal";
import { ASIDE_LEVEL, datasetOf, groupCutOf, type SortedRunRecord } from "@holdfast/compaction/internal";
import { DATASET_ZONE, MAIN_DATASET } from "@holdfast/item-store/internal";
import type { SegmentRef } from "@holdfast/segment";
import { NAMELESS_DATASET } from "../scenario/contention-load.ts";

/** What this audit looks at. */
export interface DatasetsImage {
  /** Live, set aside and staged. */
  readonly segments: readonly SegmentRef[];
  readonly runs: readonly SortedRunRecord[];
  readonly datasets: readonly DatasetItem[];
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
