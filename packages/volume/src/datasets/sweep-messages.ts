/*
 * What a server's own member asks while it removes destroyed datasets (docs/internals/protocols/datasets.md).
 */
import { array, type MessageCodec, openMessage, uint, uint64 } from "@holdfast/wire-format/internal";

/** Asks whether the server of this term still reigns. It answers when its recovery is over. */
export const ConfirmReignRequest: MessageCodec<{ readonly term: bigint }> = openMessage(
  "ConfirmReignRequest",
  { term: uint64 },
);

/** Asks the server of this term to free the segments that hold only items of a destroyed dataset. */
export interface DropSegmentsRequest {
  readonly term: bigint;
  readonly dataset: bigint;
}

export const DropSegmentsRequest: MessageCodec<DropSegmentsRequest> = openMessage("DropSegmentsRequest", {
  term: uint64,
  dataset: uint64,
});

/** The answer to {@link DropSegmentsRequest}. */
export interface DropSegmentsReply {
  /** Segments that stayed, because compaction was using them. */
  readonly busyCount: number;
}

export const DropSegmentsReply: MessageCodec<DropSegmentsReply> = openMessage("DropSegmentsReply", {
  busyCount: uint,
});

/** Destroyed datasets in one answer. */
export const DESTROYED_PER_MESSAGE = 256;

/** The next datasets to sweep, in this order. */
export const DestroyedReply: MessageCodec<{ readonly datasets: readonly bigint[] }> = openMessage(
  "DestroyedReply",
  { datasets: array(uint64, DESTROYED_PER_MESSAGE) },
);

/** Where a destroyed dataset still has items. */
export interface RemainsReply {
  /** The first bytes of their user keys. */
  readonly firstBytes: readonly number[];
}

export const RemainsReply: MessageCodec<RemainsReply> = openMessage("RemainsReply", {
  firstBytes: array(uint, 256),
});
