/* The segments that a manifest lists, as far as its tree can be read. */
import type { TreeEntry } from "@holdfast/btree";
import { decodeManifestEntries, decodeRunEntries, isRunEntry } from "@holdfast/compaction/internal";
import type { SegmentRef } from "@holdfast/segment";
import { equalBytes } from "@holdfast/wire-format/internal";
import type { CheckRun } from "../check-run.ts";
import { type MetadataCommitCopy, unlessMalformed } from "../metadata-commit-copy.ts";

/** A segment of a level, a group or a run. */
export interface ListedSegment {
  readonly ref: SegmentRef;
  /** No row is older; Infinity in a run that is not accepted, which no reader sees. */
  readonly leastCut: number;
}

/** By id, level 0 first: those segments are replaced soonest. */
export async function listSegments(
  run: CheckRun,
  copy: MetadataCommitCopy,
): Promise<ReadonlyMap<bigint, ListedSegment>> {
  const segments = new Map<bigint, ListedSegment>();
  const acceptedCuts = new Map<bigint, number>();
  for (const parts of partsOfRecords(copy)) {
    await run.pause();
    const [record] =
      unlessMalformed(() =>
        parts.some(isRunEntry) ? decodeRunEntries(parts) : decodeManifestEntries(parts),
      ) ?? [];
    if (record === undefined) continue;
    if ("id" in record) segments.set(record.id, { ref: record, leastCut: record.cuts?.min ?? 0 });
    else if ("ref" in record)
      segments.set(record.ref.id, { ref: record.ref, leastCut: acceptedCuts.get(record.run) ?? Infinity });
    else acceptedCuts.set(record.run, record.cut);
  }
  return segments;
}

/** Bytes of the key of a run's segment, up to the number of the part. */
const RUN_SEGMENT_KEY_BYTES = 17;

/** A long record has several entries. The key of a later one is the record's stem and one more byte. */
function* partsOfRecords(copy: MetadataCommitCopy): Generator<readonly TreeEntry[], void, void> {
  const parts: TreeEntry[] = [];
  for (const entry of copy.items("manifest", (key, value) => ({ key, value }))) {
    const [first] = parts;
    const stem =
      first !== undefined && isRunEntry(first) ? first.key.subarray(0, RUN_SEGMENT_KEY_BYTES) : first?.key;
    if (stem !== undefined && !equalBytes(stem, entry.key.subarray(0, -1))) yield parts.splice(0);
    parts.push(entry);
  }
  yield parts;
}
