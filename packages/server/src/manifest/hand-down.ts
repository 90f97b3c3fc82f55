/*
 * The server frees or hands down the segments of a destroyed snapshot that need not be read (V6).
 */
import type { ManifestChange } from "@holdfast/compaction";
import { invariant } from "@holdfast/environment";
import { NoSpaceError } from "@holdfast/volume";
import type { Committer } from "../commits/committer.ts";

/** Commits one step. False if no commit has room for it now. */
export async function handDown(committer: Committer, { removed, added }: ManifestChange): Promise<boolean> {
  try {
    await committer.mutate(async (trees) => {
      for (const ref of removed) {
        const wasThere = await trees.manifest.remove(ref);
        invariant(wasThere, "only the compactor changes groups");
        if (!added.some(({ id }) => id === ref.id)) await trees.free.add(ref.extent);
      }
      for (const ref of added) await trees.manifest.add(ref);
      trees.amend({ manifestVersion: trees.state.manifestVersion + 1n });
    });
    return true;
  } catch (error) {
    if (error instanceof NoSpaceError) return false;
    throw error;
  }
}
