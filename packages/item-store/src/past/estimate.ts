/*
 * Estimates the size of a walk from evenly spaced segments of each run, and evenly spaced data blocks of each of those.
 *
 * Runs are sampled separately, because changes are dense in young ones and sparse in old ones. A key with versions in several runs
 * counts several times.
 */
import {
  isBadRead,
  keyAt,
  noPosition,
  type SegmentReader,
  type SegmentRef,
} from "@holdfast/segment/internal";
import { compareBytes } from "@holdfast/wire-format/internal";
import { hasUserKey, userKeyBytes } from "../keys/user-key.ts";
import type { ChangesEstimate } from "../types/past.ts";
import { cutAt, mayHaveRowsIn } from "./window-cursor.ts";
import type { KeyRange } from "@holdfast/wire-format";
import type { Skips } from "../damage/damaged-segments.ts";

/** With these sample sizes, a run of any length costs about 3 MiB of reads if its items are small. */
const SAMPLED_SEGMENTS_MAX = 32;
const SAMPLED_BLOCKS_MAX = 8;

/** The access to segments that an estimate needs. */
export interface SampledSegments {
  readonly open: (ref: SegmentRef) => SegmentReader | Promise<SegmentReader>;
  /** Rethrows `error` unless that data block is damaged. Such a block counts as empty. */
  readonly confirmDamage: (ref: SegmentRef, number: number, error: unknown) => Promise<void>;
}

/** The estimate for the rows of these runs. */
export async function estimateRuns(
  runs: readonly Iterable<SegmentRef>[],
  walk: PastWalk,
  { open, confirmDamage }: SampledSegments,
): Promise<ChangesEstimate> {
  const { range, from = 0, to, pause } = walk;
  const ofSegment = async (ref: SegmentRef): Promise<ChangesEstimate> => {
    await pause?.();
    let reader: SegmentReader;
    try {
      reader = await open(ref);
    } catch (error) {
      if (walk.skips === undefined || !isBadRead(error)) throw error;
      return { itemCount: 0, sizeBytes: 0 };
    }
    const blocks = reader.blocksIn(range, from, to);
    return await sampled(blocks, SAMPLED_BLOCKS_MAX, (number) =>
      countBlock({ reader, ref, number }, walk).catch(async (error: unknown) => {
        await confirmDamage(ref, number, error);
        return { itemCount: 0, sizeBytes: 0 };
      }),
    );
  };
  const { itemCount, sizeBytes } = await sampled(runs, Infinity, (run) =>
    sampled(
      [...run].filter((ref) => mayHaveRowsIn(ref, { from, to })),
      SAMPLED_SEGMENTS_MAX,
      ofSegment,
    ),
  );
  return { itemCount: Math.round(itemCount), sizeBytes: Math.round(sizeBytes) };
}

/** The sum over all parts, extrapolated from at most `countMax` of them. */
async function sampled<T>(
  parts: readonly T[],
  countMax: number,
  measure: (part: T) => Promise<ChangesEstimate>,
): Promise<ChangesEstimate> {
  const step = Math.max(1, parts.length / countMax);
  const sum = { itemCount: 0, sizeBytes: 0 };
  for (let at = step / 2; at < parts.length; at += step) {
    const { itemCount, sizeBytes } = await measure(parts[Math.floor(at)] as T); // The index is within the array.
    sum.itemCount += step * itemCount;
    sum.sizeBytes += step * sizeBytes;
  }
  return sum;
}

async function countBlock(
  {
    reader,
    ref,
    number,
  }: { readonly reader: SegmentReader; readonly ref: SegmentRef; readonly number: number },
  { range, from, to }: PastWalk,
): Promise<ChangesEstimate> {
  const block = reader.cachedBlock(number) ?? (await reader.loadBlock(number));
  const position = noPosition();
  const sum = { itemCount: 0, sizeBytes: 0 };
  for (let row = 0; row < block.itemCount; row += 1) {
    block.pointAt(row, position);
    const cut = cutAt(ref, position);
    if (cut >= to || (from === undefined ? position.valueLength < 0 : cut < from)) continue;
    const key = keyAt(position);
    if (compareBytes(key, range.start) < 0 || compareBytes(key, range.end) > 0 || !hasUserKey(key)) continue;
    sum.itemCount += 1;
    sum.sizeBytes += userKeyBytes(key).length + Math.max(0, position.valueLength);
  }
  return sum;
}

/** A walk over a snapshot, or over the changes between two cuts. */
export interface PastWalk {
  /** The keys to visit. The range must lie within one dataset. */
  readonly range: KeyRange;
  /** The cut of a snapshot, or `Infinity` for all items in the manifest. */
  readonly to: number;
  /** The cut of an earlier base: only keys that were written since are shown, deleted ones included. */
  readonly from?: number | undefined;
  readonly isReverse?: boolean | undefined;
  /** Awaited between segments, because a walk may pass many of them without finding an item. A rejection ends the walk. */
  readonly pause?: () => Promise<void>;
  readonly skips?: Skips | undefined;
}
