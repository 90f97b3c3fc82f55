/*
 * A process tells the server that writes of one of its members have ended (docs/internals/protocols/leaving.md).
 */
import type { BlockExtent } from "@holdfast/environment";
import { array, type MessageCodec, openMessage, optional, uint64 } from "@holdfast/wire-format/internal";
import { ExtentMessage } from "./protocol.ts";

/** The most runs of blocks that a notice excepts. */
export const DRAIN_DOUBTS_MAX = 1024;

/** States that a member has no write in flight to the covered blocks, and will start none. The notice stays true, so it may be repeated. */
export interface DrainNotice {
  readonly rid: bigint;
  /** If present, the member continues, and the notice covers the blocks quarantined before this term. If absent, the membership has ended. */
  readonly belowTerm?: bigint | undefined;
  /** Blocks where a failed write may still land, in order. The notice does not cover them. */
  readonly doubtful: readonly BlockExtent[];
}

export const DrainNotice: MessageCodec<DrainNotice> = openMessage("DrainNotice", {
  rid: uint64,
  doubtful: array(ExtentMessage, DRAIN_DOUBTS_MAX),
  belowTerm: optional(uint64),
});
