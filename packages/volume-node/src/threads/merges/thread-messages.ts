/*
 * The messages between a member and its merge thread.
 *
 * The thread only computes. It asks the member's thread for each read and write, and the bytes pass through slots of shared memory. A slot
 * belongs to the member from the request to its answer, and to the merge thread at all other times.
 */
import type { CompactionJob, CompactionPorts, CompactionResult } from "@holdfast/compaction";
import { type BlockDevice, type PlainError } from "@holdfast/environment/internal";

/**
 * The size of one slot of the shared memory through which a merge thread reads and writes. A segment is written in
 * pieces of a little over 1 MiB. A slot holds a whole piece, because splitting a piece would cost a sync for each
 * fragment.
 */
export const SLOT_BYTES = 1_310_720;

/**
 * The number of shared-memory slots for the reads and writes of one merge thread: enough for one full segment in
 * flight.
 */
export const SLOT_COUNT = 4;

/** Starts a merge. */
export interface MergeOrder extends Pick<CompactionPorts, "fsid" | "rid" | "term"> {
  readonly type: "merge";
  /** Names this merge in later messages. */
  readonly merge: number;
  readonly job: CompactionJob;
  readonly device: Pick<BlockDevice, "url" | "sizeBytes" | "sectorBytes" | "isLocal" | "isCached">;
}

/** One call of the device. */
export interface DeviceRequest {
  readonly type: "read" | "write" | "write-durably" | "flush";
  readonly merge: number;
  readonly slot: number;
  readonly offsetBytes: bigint;
  readonly lengthBytes: number;
}

/**
 * A message to the merge thread. "refused" ends the merge that made the device request. It carries no error, because
 * the member has the error already.
 */
export type ToThread = MergeOrder | { readonly type: "served" | "refused"; readonly slot: number };

/** A message of the merge thread. */
export type FromThread =
  | DeviceRequest
  | { readonly type: "done"; readonly merge: number; readonly result: CompactionResult }
  | { readonly type: "failed"; readonly merge: number; readonly error: PlainError };

/** The bytes of a request in the shared memory. */
export function viewRequestBytes(
  memory: SharedArrayBuffer,
  { slot, lengthBytes }: DeviceRequest,
): Uint8Array {
  return new Uint8Array(memory, slot * SLOT_BYTES, lengthBytes);
}
