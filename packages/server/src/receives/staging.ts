/*
 * The commit that stages segments takes their blocks from their writer, so that its death does not put them into quarantine (I1).
 */
import { datasetRange } from "@holdfast/item-store";
import type { SegmentRef } from "@holdfast/segment";
import type { ReceiveRecord, ReceiveState } from "@holdfast/volume/internal";
import { compareBytes } from "@holdfast/wire-format/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";

/** New segments of a member. */
export interface Stage {
  readonly rid: bigint;
  readonly segments: readonly SegmentRef[];
}

/** Appends segments to a receive's run. @throws RangeError when they do not continue it. */
export async function stageSegments(
  trees: VolumeTrees,
  record: ReceiveRecord,
  { rid, segments }: Stage,
): Promise<void> {
  const { start, end } = datasetRange(record.dataset);
  let { after = start } = await stateOf(trees, record);
  for (const { id, first, last, extent, cuts } of segments) {
    if (compareBytes(first, after) <= 0 || compareBytes(last, end) > 0 || cuts !== undefined)
      throw new RangeError(`segment ${id} does not continue the run of dataset ${record.dataset}`);
    after = last;
    await trees.members.revoke(rid, extent);
  }
  await trees.manifest.changeRuns({ removed: [], added: segments.map((ref) => ({ run: record.run, ref })) });
  trees.amend({ manifestVersion: trees.state.manifestVersion + 1n });
}

/** How far a receive has come. */
export async function stateOf(
  { manifest }: VolumeTrees,
  { dataset, session, run, fromGuid, guid }: ReceiveRecord,
): Promise<ReceiveState> {
  const staged = (await manifest.view()).staged.get(run);
  return {
    dataset,
    session,
    fromGuid,
    guid,
    after: staged?.get(staged.length - 1)?.last,
    stagedBlocks: staged?.blocks ?? 0,
  };
}
