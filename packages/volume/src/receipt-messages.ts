/*
 * A member asks for the receipt of a former member of its process (docs/protocols/outcomes.md).
 */
import type { JournalEnd } from "@holdfast/item-store";
import { message, type MessageCodec, optional, uint, uint64 } from "@holdfast/wire-format";

/** Names the former member. */
export interface ReceiptRequest {
  readonly rid: bigint;
}

/** Codec of both requests. */
export const ReceiptRequest: MessageCodec<ReceiptRequest> = message("ReceiptRequest", { rid: uint64 });

/** The answer to `readReceipt`. */
export interface ReceiptReply {
  /** Where the replay has ended; undefined if the volume keeps no receipt. */
  readonly replayed?: JournalEnd | undefined;
}

/** Codec of that answer. */
export const ReceiptReply: MessageCodec<ReceiptReply> = message("ReceiptReply", {
  replayed: optional(message<JournalEnd>("JournalEnd", { epoch: uint64, entryCount: uint })),
});
