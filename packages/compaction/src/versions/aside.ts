/*
 * How a reference says that its segment was set aside (V3 in docs/protocols/snapshots.md).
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

/** Where a key has the number of its dataset: u64, big-endian, behind the zone. */
export const DATASET_OFFSET = 1;

/** The first byte of the keys of datasets. Keys of other zones have no past. */
const DATASET_ZONE = 2;

/** The datasets at both ends of a range. */
export function datasetsIn({ start, end }: KeyRange): Readonly<Record<"first" | "last", bigint>> {
  return { first: datasetOf(start), last: datasetOf(end) };
}

/** The dataset of a key. Keys before and behind all datasets get numbers that no dataset has. */
export function datasetOf(key: Key): bigint {
  const zone = key[0] ?? 0;
  if (zone !== DATASET_ZONE) return zone < DATASET_ZONE ? -1n : U64_MAX;
  return new DataView(key.buffer, key.byteOffset).getBigUint64(DATASET_OFFSET);
}

/** The cut of the snapshot in whose group a segment is. */
export function groupCutOf({ order }: SegmentRef): number {
  return Number(order);
}

/** The least cut in the rows of a segment that was set aside. */
export function leastCutOf({ cuts }: SegmentRef): number {
  return cuts?.min ?? 0;
}

/** A segment as part of a group. */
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
