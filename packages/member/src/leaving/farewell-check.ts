/*
 * Reads from the volume whether a farewell has taken effect: the member's record is gone (F6 and F12 in docs/internals/protocols/leaving.md).
 *
 * The server may die before it answers a farewell, and the last voters may leave before another server is elected. The volume still
 * shows the outcome. A commit record counts as committed only if no later term is announced after it was read: a candidate that
 * announces later reads the same record.
 */
import { BTree } from "@holdfast/btree";
import type { BlockDevice, Clock } from "@holdfast/environment";
import { type QuorumRegion, readNewestRecord, readTermStatus } from "@holdfast/quorum";
import { BlockError } from "@holdfast/wire-format";
import { MemberRecords, NodeStore, VolumeState } from "@holdfast/volume/internal";

/** The member and its volume. */
export interface FarewellCheckOptions {
  readonly device: BlockDevice;
  readonly clock: Clock;
  readonly region: QuorumRegion;
  readonly rid: bigint;
}

/**
 * Returns true if the volume no longer records this member; false if it does, or if that cannot be determined now.
 *
 * @param fromTerm - A term known to have been used.
 * @throws {@link DeviceError} when the device cannot be read.
 */
export async function isForgotten(options: FarewellCheckOptions, fromTerm: bigint): Promise<boolean> {
  const { device, clock, region, rid } = options;
  const record = await readNewestRecord(region, { device, clock }, fromTerm);
  if (record === undefined) return false;
  const { membersRoot } = VolumeState.decode(record.payload);
  try {
    const tree = new BTree(membersRoot, new NodeStore(device, region.fsid));
    if ((await new MemberRecords(tree).get(rid)) !== undefined) return false;
  } catch (error) {
    // The tree's blocks were reused, so a newer record exists.
    if (error instanceof BlockError) return false;
    throw error;
  }
  const { isSuperseded } = await readTermStatus(region, { device, clock }, record.term);
  return !isSuperseded;
}
