/*
 * Corrects the status of a volume that can still grow, and so is not full. The server cannot do that, because each process has its own
 * size limit.
 */
import type { StatusReply } from "@holdfast/volume";

/** Resolves with the bytes by which the volume can still grow by itself. */
export type GrowthRoom = () => Promise<number>;

/** The status, with the room that a growth would give to a file of `sizeBytes`. */
export async function withGrowth(
  status: StatusReply,
  room: GrowthRoom | undefined,
  sizeBytes: number,
): Promise<StatusReply> {
  if (room === undefined) return status;
  const growthBytes = await room();
  const limitBytes = Math.min(sizeBytes + growthBytes, Number.MAX_SAFE_INTEGER);
  return { ...status, limitBytes, ...(growthBytes > 0 && { isFull: false, growthBytes }) };
}
