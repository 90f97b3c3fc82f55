/*
 * A member tells the server which blocks its long scans still read (docs/internals/protocols/scans.md).
 */
import { array, type MessageCodec, openMessage, uint53, uint64 } from "@holdfast/wire-format/internal";
import { ExtentMessage } from "./protocol.ts";

/** Command number. */
export const SPARE_BLOCKS_COMMAND = 128;

/** Extents in one request, which fit a frame. A member with more names the gaps between them too. */
export const SPARED_EXTENTS_MAX = 16_384;

/** All blocks that the server should spare for this member. It replaces the request before. */
export interface SpareBlocksRequest {
  /** Rises, because an old request may be repeated after a newer one. */
  readonly version: number;
  readonly extents: readonly ExtentMessage[];
}

export const SpareBlocksRequest: MessageCodec<SpareBlocksRequest> = openMessage("SpareBlocksRequest", {
  version: uint53,
  extents: array(ExtentMessage, SPARED_EXTENTS_MAX),
});

/** The answer: the blocks of the segments in this version of the manifest were not handed out before the request. */
export const SpareBlocksReply: MessageCodec<{ readonly manifestVersion: bigint }> = openMessage(
  "SpareBlocksReply",
  { manifestVersion: uint64 },
);
