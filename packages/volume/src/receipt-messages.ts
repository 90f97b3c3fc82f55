/*
 * A member asks for the receipt of a former member of its process (docs/internals/protocols/recovery.md).
 */
import type { JournalEnd } from "@holdfast/item-store";
import {
  binary,
  type MessageCodec,
  openMessage,
  optional,
  uint,
  uint64,
} from "@holdfast/wire-format/internal";

/** Longer than the result of any operation on objects. */
const RESULT_BYTES_MAX = 4096;

/** Names the former member. */
export interface ReceiptRequest {
  readonly rid: bigint;
  /** For `readReceipt`: an operation of that member whose result is wanted. */
  readonly operation?: bigint | undefined;
}

export const ReceiptRequest: MessageCodec<ReceiptRequest> = openMessage<ReceiptRequest>("ReceiptRequest", {
  rid: uint64,
  operation: optional(uint64),
});

/** The answer to `readReceipt`. */
export interface ReceiptReply {
  /** Where the replay has ended; undefined if the volume keeps no receipt. */
  readonly replayed?: JournalEnd | undefined;
  /** The result of the operation, if it has taken effect. */
  readonly result?: Uint8Array | undefined;
}

export const ReceiptReply: MessageCodec<ReceiptReply> = openMessage("ReceiptReply", {
  replayed: optional(openMessage<JournalEnd>("JournalEnd", { epoch: uint64, entryCount: uint })),
  result: optional(binary(RESULT_BYTES_MAX)),
});
