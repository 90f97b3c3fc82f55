/*
 * The snapshots and bookmarks that a merge must respect, as cuts (docs/internals/protocols/snapshots.md).
 */
import { partitionPoint } from "@holdfast/environment/stable";
import type { ItemCuts } from "@holdfast/segment";
import { type MessageCodec, message, uint } from "@holdfast/wire-format";
import { array, uint64 } from "@holdfast/wire-format/stable";

/** The maximum number of cuts in one job. They take up to 320 KiB of its message. */
export const JOB_CUTS_MAX = 65_536;

/** The bases (snapshots and bookmarks) of one dataset. Both lists are strictly ascending. */
export interface DatasetBases {
  readonly dataset: bigint;
  /** Cuts of its snapshots. */
  readonly snapshots: readonly number[];
  /** Cuts of its snapshots and bookmarks. */
  readonly all: readonly number[];
}

/** Layout of {@link DatasetBases} on the wire. */
export const DatasetBases: MessageCodec<DatasetBases> = message("DatasetBases", {
  dataset: uint64,
  snapshots: array(uint, JOB_CUTS_MAX),
  all: array(uint, JOB_CUTS_MAX),
});

/** The bases of each dataset that has any. An entry is replaced, never modified in place. */
export type VolumeBases = ReadonlyMap<bigint, DatasetBases>;

/** The bases of the datasets from `first` to `last`, in their order. */
export function basesBetween(
  bases: VolumeBases,
  { first, last }: Readonly<Record<"first" | "last", bigint>>,
): DatasetBases[] {
  if (first === last) return [bases.get(first) ?? []].flat();
  return [...bases.values()]
    .filter(({ dataset }) => first <= dataset && dataset <= last)
    .sort((a, b) => Number(a.dataset - b.dataset));
}

/** The greatest value in the ascending list `cuts` that is above `since` and at most `cut`; undefined if there is none. */
export function newestWithin(cuts: readonly number[], { since, cut }: ItemCuts): number | undefined {
  const count = countUpTo(cuts, cut);
  const newest = count === 0 ? 0 : (cuts[count - 1] ?? 0);
  return newest > since ? newest : undefined;
}

/** The number of bases whose cut is in a range, both ends included. */
export function countBases(
  bases: readonly DatasetBases[],
  { firstCut, lastCut }: Readonly<Record<"firstCut" | "lastCut", number>>,
): number {
  return bases.reduce((sum, { all }) => sum + countUpTo(all, lastCut) - countUpTo(all, firstCut - 1), 0);
}

function countUpTo(cuts: readonly number[], limit: number): number {
  return partitionPoint(cuts.length, (at) => (cuts[at] ?? 0) <= limit);
}
