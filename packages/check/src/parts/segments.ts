/* Checks the segments of levels, snapshots and runs, and says whose items a damaged one holds. */
import { BLOCK_BYTES, MIB } from "@holdfast/environment/internal";
import { BufferPool } from "@holdfast/object-store/internal";
import { type CheckRun, inParallel } from "../check-run.ts";
import type { MetadataCommitFollower } from "../metadata-commit-follower.ts";
import { DatasetNames } from "../names/dataset-names.ts";
import type { DamagedItems, Finding } from "../report.ts";
import { type ListedSegment, listSegments } from "./listed-segments.ts";
import { findSegmentDamage, type SegmentDamage } from "./segment-damage.ts";

/** The segments of one commit. */
export interface SegmentsWork {
  readonly fsid: bigint;
  readonly segments: readonly ListedSegment[];
}

/** Reads all of them. */
export async function checkSegments(
  run: CheckRun,
  { fsid, segments }: SegmentsWork,
  follower: MetadataCommitFollower,
): Promise<void> {
  const suspects = new Map<bigint, SegmentDamage>();
  const buffers = new BufferPool();
  await inParallel(segments, async ({ ref }) => {
    const buffer = buffers.take(Math.min(MIB, ref.extent.lengthBlocks * BLOCK_BYTES));
    const damage = await findSegmentDamage(run, { fsid, ref, buffer });
    buffers.give(buffer);
    if (damage !== undefined) suspects.set(ref.id, damage);
    run.counts.segments += 1;
    run.advance(ref.extent.lengthBlocks);
  });
  if (suspects.size === 0) return;
  // A suspect is damaged only if a commit that was read after the failure still lists it.
  const later = await follower.newest();
  const listed = await listSegments(run, later);
  const names = await DatasetNames.read(run, later);
  for (const [id, { message, block, range, lostRowsCount }] of suspects) {
    await run.pause();
    const segment = listed.get(id);
    if (segment === undefined) {
      run.counts.replaced += 1;
      continue;
    }
    const items = names.itemsIn(segment, range);
    run.find({
      severity: "damage",
      part: "segment",
      message,
      block: Number(block),
      items,
      lostRowsCount,
      remedy: remedyFor(segment, items),
    });
  }
}

function remedyFor({ leastCut }: ListedSegment, items: readonly DamagedItems[]): Finding["remedy"] {
  if (leastCut === Infinity)
    return "it belongs to an unfinished receive, rollback or clone: discard that, and begin it again";
  if (items.some(({ isLive }) => isLive))
    return '"holdfast repair --dry-run" lists what is lost; write those keys again, give them up with "holdfast repair", or restore the volume from a backup';
  if (items.some(({ snapshots }) => snapshots.length > 0))
    return 'only these snapshots need it: destroy them, or give up the keys with "holdfast repair"';
  return 'it holds only logs of watches, or remains of what was destroyed: "holdfast repair" removes it';
}
