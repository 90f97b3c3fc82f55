/*
 * Takes the catalog of format 1 into the datasets tree.
 *
 * The tree is neither shown nor changed before it has the whole catalog (X6). No member writes that catalog any more, so all members that
 * read it under its locks send the same entries, and may do so at the same time.
 */
import {
  type CarryOverRequest,
  CATALOG_PENDING,
  NO_PARENT,
  PLAIN_DATASET,
  type VolumeState,
} from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { RefusedError } from "../refusals.ts";

/** @throws {@link RefusedError}, which makes the member carry the catalog over and ask again. */
export function checkCarriedOver({ hasItemCatalog }: VolumeState): void {
  if (hasItemCatalog)
    throw new RefusedError(CATALOG_PENDING, "the catalog of format 1 is not carried over yet");
}

/** Enters a part of the catalog. */
export async function carryOver(
  trees: VolumeTrees,
  { datasets, nextDataset }: CarryOverRequest,
): Promise<void> {
  // A slow member must not bring back what was renamed or destroyed since.
  if (!trees.state.hasItemCatalog) return;
  for (const { id, name } of datasets)
    await trees.datasets.enter({ ...PLAIN_DATASET, id, parent: NO_PARENT, part: name });
  if (nextDataset === undefined) return;
  if (nextDataset > (await trees.datasets.ledger()).nextDataset)
    await trees.datasets.amendLedger({ nextDataset });
  trees.amend({ hasItemCatalog: false });
}
