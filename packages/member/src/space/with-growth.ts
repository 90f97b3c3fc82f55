/*
 * Corrects the status of a volume that can still grow, and so is not full. The server cannot do that, because each process has its own
 * size limit.
 */
import type { StatusReply } from "@holdfast/volume";

/** Resolves with the bytes by which the volume can still grow by itself. */
export type GrowthRoom = () => Promise<number>;

/** The status, with the room that a growth would give. */
export async function withGrowth(status: StatusReply, room: GrowthRoom | undefined): Promise<StatusReply> {
  const growthBytes = (await room?.()) ?? 0;
  return growthBytes === 0 ? status : { ...status, isFull: false, growthBytes };
}
