/*
 * What the replay of an evicted member's journal has found. The member's process reads it to learn the outcome of its last writes
 * (docs/internals/protocols/recovery.md).
 */
import { type StructCodec, struct, u32, u64 } from "@holdfast/wire-format/internal";
import { ProcessRecord } from "../process-record.ts";
import { MEMBERS_MAX } from "../protocol.ts";

/** The most receipts that a volume keeps. All members may be evicted at once. */
export const RECEIPTS_MAX: number = MEMBERS_MAX;

/** The receipt of one evicted member. */
export interface ReceiptRecord {
  /** The last epoch that was replayed or recorded. */
  readonly epoch: bigint;
  /** Replayed entries of that epoch. */
  readonly entryCount: number;
  /** The number of evictions so far. It orders the receipts by age. */
  readonly evictGeneration: bigint;
  readonly process: ProcessRecord;
}

/** Layout of a receipt. */
export const ReceiptRecord: StructCodec<ReceiptRecord> = struct("ReceiptRecord", {
  epoch: u64,
  entryCount: u32,
  evictGeneration: u64,
  process: ProcessRecord,
});
