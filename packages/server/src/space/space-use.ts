/*
 * Accounts for every allocated block of the data area.
 *
 * No change can be made during the count, and a large volume has many segments. So figures that are known in memory are not read from the
 * device.
 */
import type { ManifestView } from "@holdfast/compaction";
import type { StoredExtent } from "@holdfast/volume";
import { NOBODY, type VolumeTrees } from "../commits/volume-trees.ts";

/** The uses of blocks. */
export type SpaceUse = "items" | "objects" | "journals" | "granted" | "metadata" | "quarantine";

/** A run of blocks in use. */
export interface UsedBlockRun {
  readonly use: SpaceUse;
  readonly extent: StoredExtent;
  /** Describes the owner, for messages. */
  readonly owner: string;
}

/**
 * Every run of blocks that members and the server may write to, in no order; `mkfsNode` is the one node that belongs to no server. All
 * other used blocks belong to segments, objects and the quarantine.
 */
export async function* grantedRuns(
  trees: VolumeTrees,
  mkfsNode: bigint,
): AsyncGenerator<UsedBlockRun, void, void> {
  yield { use: "metadata", extent: { start: mkfsNode, lengthBlocks: 1 }, owner: "metadata of mkfs" };
  const { metadataGrants, spares, orphans } = trees.state;
  for (const extent of metadataGrants) yield { use: "metadata", extent, owner: "metadata of the server" };
  for (const extent of spares) yield { use: "metadata", extent, owner: "a spare" };
  for (const extent of orphans) yield { use: "metadata", extent, owner: "metadata of an orphan" };
  for (const extent of await trees.members.grants(NOBODY))
    yield { use: "metadata", extent, owner: "term slots" };
  for (const [rid, { journal }] of await trees.members.list()) {
    for (const extent of [journal.first, journal.second])
      yield { use: "journals", extent, owner: `journal of ${rid}` };
    for (const extent of await trees.members.grants(rid))
      yield { use: "granted", extent, owner: `grant of ${rid}` };
  }
}

/** Blocks for each use; `view` is the manifest of these trees. */
export async function spaceUse(
  trees: VolumeTrees,
  view: ManifestView,
  mkfsNode: bigint,
): Promise<Readonly<Record<SpaceUse, number>>> {
  const { quarantine, retained } = trees.state;
  const blocks = {
    items: view.blocks + view.groups.blocks + view.stagedBlocks,
    objects: (await trees.objects.ledger.totals()).blocks,
    journals: 0,
    granted: 0,
    // Retained blocks count as metadata: the server keeps them until no tree reaches them.
    metadata: retained.blocks,
    quarantine: quarantine.blocks,
  };
  for await (const { use, extent } of grantedRuns(trees, mkfsNode)) blocks[use] += extent.lengthBlocks;
  return blocks;
}
