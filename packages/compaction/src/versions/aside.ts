/*
 * Marks segments as set aside, which means that they hold old versions that only snapshots read (V3 in
 * docs/internals/protocols/snapshots.md).
 *
 * Such a segment has keys of one dataset and the level `ASIDE_LEVEL`. It needs no age, so its `order` holds the cut of its group.
 */
import { U64_MAX } from "@holdfast/environment/stable";
import type { SegmentRef } from "@holdfast/segment";
import { CHUNK_BLOCKS } from "@holdfast/segment/stable";
import type { Key, KeyRange } from "@holdfast/wire-format";

/** The `level` of segments that only snapshots read. */
export const ASIDE_LEVEL = 16;

/** Segments that were set aside share chunks if they have fewer blocks than this. */
export const SHARING_BLOCKS: number = CHUNK_BLOCKS / 2;

/** The offset of the dataset's id in a key: a big-endian u64 after the zone byte. */
export const DATASET_OFFSET = 1;

/** The first byte of the keys of datasets. Keys of other zones have no snapshots. */
const DATASET_ZONE = 2;

/** The ids of the datasets of a range's first and last key. */
export function datasetsIn({ start, end }: KeyRange): Readonly<Record<"first" | "last", bigint>> {
  return { first: datasetOf(start), last: datasetOf(end) };
}

/** The dataset of a key. Keys before and after all datasets get numbers that no dataset has. */
export function datasetOf(key: Key): bigint {
  const zone = key[0] ?? 0;
  if (zone !== DATASET_ZONE) return zone < DATASET_ZONE ? -1n : U64_MAX;
  return new DataView(key.buffer, key.byteOffset).getBigUint64(DATASET_OFFSET);
}

/** The cut of the snapshot in whose group a segment is. */
export function groupCutOf({ order }: SegmentRef): number {
  return Number(order);
}

/** The lowest cut in the rows of a segment that was set aside. */
export function leastCutOf({ cuts }: SegmentRef): number {
  return cuts?.min ?? 0;
}

/** Returns the reference of a segment, assigned to the group of the snapshot at `cut`. */
export function inGroup(ref: SegmentRef, cut: number): SegmentRef {
  return { ...ref, level: ASIDE_LEVEL, order: BigInt(cut) };
}

/** True for a segment that may lie in one chunk with others. */
export function sharesChunk({ level, extent }: SegmentRef): boolean {
  return level === ASIDE_LEVEL && extent.lengthBlocks < SHARING_BLOCKS;
}

/** The lengths of segments, in blocks; those that share chunks count as one. */
export function chunkLengthsOf(refs: readonly SegmentRef[]): number[] {
  const sharedBlocks = refs.filter(sharesChunk).reduce((sum, { extent }) => sum + extent.lengthBlocks, 0);
  return [sharedBlocks, ...refs.filter((ref) => !sharesChunk(ref)).map(({ extent }) => extent.lengthBlocks)];
}
