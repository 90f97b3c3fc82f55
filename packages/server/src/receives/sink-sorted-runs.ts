/*
 * Moves segments of accepted runs off level 0, unread. The compactor calls it between its plans, so no job begins meanwhile.
 */
import type { Sinking } from "@holdfast/compaction/internal";
import { NoSpaceError } from "@holdfast/volume";
import type { Committer } from "../commits/committer.ts";

/** Makes as many of the moves as one commit holds. False if there is no room for the metadata. */
export async function sinkSortedRuns(committer: Committer, moves: readonly Sinking[]): Promise<boolean> {
  try {
    await committer.mutate(async (trees) => {
      for (const { ref, level } of moves) {
        // The segment may have been removed with a destroyed dataset.
        if (await trees.manifest.remove(ref)) await trees.manifest.add({ ...ref, level, order: 0n });
        if (trees.isCrowded) break;
      }
      trees.amend({ manifestVersion: trees.state.manifestVersion + 1n });
    });
    return true;
  } catch (error) {
    if (error instanceof NoSpaceError) return false;
    throw error;
  }
}
