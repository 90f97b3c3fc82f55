/*
 * What a server's own member asks while it removes destroyed datasets (docs/protocols/datasets.md).
 */
import { array, type MessageCodec, message, uint, uint64 } from "@holdfast/wire-format/internal";

/** Asks whether the server of this term still reigns. It answers when its recovery is over. */
export interface ConfirmReignRequest {
  readonly term: bigint;
}

export const ConfirmReignRequest: MessageCodec<ConfirmReignRequest> = message("ConfirmReignRequest", {
  term: uint64,
});

/** Asks the server of this term to free the segments that hold only items of a destroyed dataset. */
export interface DropSegmentsRequest {
  readonly term: bigint;
  readonly dataset: bigint;
}

export const DropSegmentsRequest: MessageCodec<DropSegmentsRequest> = message("DropSegmentsRequest", {
  term: uint64,
  dataset: uint64,
});

/** The answer to {@link DropSegmentsRequest}. */
export interface DropSegmentsReply {
  /** Segments that stayed, because compaction was using them. */
  readonly busyCount: number;
}

export const DropSegmentsReply: MessageCodec<DropSegmentsReply> = message("DropSegmentsReply", {
  busyCount: uint,
});

/** Destroyed datasets in one answer. */
export const DESTROYED_PER_MESSAGE = 256;

/** The next datasets to sweep, in this order. */
export interface DestroyedReply {
  readonly datasets: readonly bigint[];
}

export const DestroyedReply: MessageCodec<DestroyedReply> = message("DestroyedReply", {
  datasets: array(uint64, DESTROYED_PER_MESSAGE),
});

/** Where a destroyed dataset still has items. */
export interface RemainsReply {
  /** The first bytes of their user keys. */
  readonly firstBytes: readonly number[];
}

export const RemainsReply: MessageCodec<RemainsReply> = message("RemainsReply", {
  firstBytes: array(uint, 256),
});
