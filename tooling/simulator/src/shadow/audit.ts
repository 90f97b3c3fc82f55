/* Gives a committed state to the audit of `holdfast check`. So each simulated run also shows that it raises no false alarm. */
import { type FreeItem, VolumeAudit } from "@holdfast/check/internal";
import type { BlockExtent } from "@holdfast/environment";
import { type VolumeLayout } from "@holdfast/volume/internal";
import type { VolumeImage } from "./volume-image.ts";

/** What an audit looks at. */
export interface AuditOptions {
  readonly image: VolumeImage;
  /** All entries of the free-space tree. */
  readonly free: readonly FreeItem[];
  readonly layout: Pick<VolumeLayout, "dataBlock" | "dataCount">;
  /** Blocks that mkfs wrote its first trees to. */
  readonly mkfs: BlockExtent;
}

/** Complaints told of one audit. */
const COMPLAINTS_MAX = 5;

/** Looks for blocks with no owner or with two, and for totals that do not agree with what they count. */
export function audit({ image, free, layout, mkfs }: AuditOptions): readonly string[] {
  const volume = new VolumeAudit({ state: image.state, layout, mkfs });
  for (const block of image.nodes) volume.addNode(block);
  for (const item of free) volume.addFree(item);
  for (const [rid, { record, grants }] of image.members) {
    if (record !== undefined) volume.addMember({ rid, record });
    for (const grant of grants) volume.addMember({ rid, grant });
  }
  for (const [owner, runs] of image.quarantine)
    for (const extent of runs) volume.addQuarantined({ owner, extent });
  for (const ref of image.segments) volume.addSegment(ref);
  for (const record of image.runs) volume.addRun(record);
  for (const entry of image.objects) volume.addObjectEntry(entry);
  for (const item of image.datasets) volume.addDatasetItem(item);
  return [...volume.complaints()].flatMap((complaint) => complaint?.message ?? []).slice(0, COMPLAINTS_MAX);
}
