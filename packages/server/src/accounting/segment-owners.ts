/*
 * Divides the bytes of a segment among the datasets that have rows in it. Most segments lie within one dataset and are not read. Of the
 * others, only the data blocks at the borders between datasets are read.
 */
import { BLOCK_BYTES } from "@holdfast/environment";
import { DATASET_ZONE, datasetOf, datasetRange } from "@holdfast/item-store/internal";
import type { SegmentRef } from "@holdfast/segment";
import type { Key } from "@holdfast/wire-format";
import { addTo, apportion, sumOf } from "./apportion.ts";
import type { SegmentRows } from "./segment-rows.ts";

/** The pseudo-dataset that owns all keys outside of datasets. */
export const NO_DATASET = 0n;

/** The dataset of a key. */
export function ownerOf(key: Key): bigint {
  return key[0] === DATASET_ZONE ? datasetOf(key) : NO_DATASET;
}

/** True if a segment may have rows of several owners. */
export function isMixed({ first, last }: SegmentRef): boolean {
  return first[0] !== last[0] || ownerOf(first) !== ownerOf(last);
}

/** Returns a segment's bytes by dataset. They add up to the size of its extent. */
export async function divideSegment(
  ref: SegmentRef,
  segments: SegmentRows,
): Promise<ReadonlyMap<bigint, number>> {
  const reader = await segments.open(ref);
  const weights = new Map<bigint, number>();
  for (let number = 0; number < reader.blockCount;) {
    const rows = await segments.ofBlock(ref, number);
    const scale = reader.blockBytes(number) / sumOf(rows, ({ bytes }) => bytes);
    for (const { key, bytes } of rows) addTo(weights, ownerOf(key), bytes * scale);
    const owner = ownerOf(rows.at(-1)?.key ?? ref.last);
    const border = owner === NO_DATASET ? 0 : (reader.blocksIn(datasetRange(owner), 0).at(-1) ?? 0);
    for (number += 1; number < border; number += 1) addTo(weights, owner, reader.blockBytes(number));
  }
  return apportion(ref.extent.lengthBlocks * BLOCK_BYTES, weights);
}
