/* The messages with which a volume grows (docs/internals/protocols/members.md). */
import { HoldfastError } from "@holdfast/environment";
import { type MessageCodec, openMessage, optional, string, uint64 } from "@holdfast/wire-format/internal";
import { NAME_BYTES_MAX } from "./protocol.ts";

/** A size of the volume: wanted by `grow`, proposed by `measureDevice`, committed by `grown`. */
export interface Growth {
  /** Blocks beyond the size at mkfs. */
  readonly addedBlocks: bigint;
}

export const Growth: MessageCodec<Growth> = openMessage("Growth", { addedBlocks: uint64 });

/** The answer to `grow`, with the size that the volume has now. */
export interface GrowReply extends Growth {
  /** The name of a member whose device is too short. Nothing has changed then. */
  readonly shortMember?: string | undefined;
}

export const GrowReply: MessageCodec<GrowReply> = openMessage<GrowReply>("GrowReply", {
  addedBlocks: uint64,
  shortMember: optional(string(NAME_BYTES_MAX)),
});

/** The volume cannot grow now, and keeps its former size. */
export class GrowRefusedError extends HoldfastError<"ERR_HOLDFAST_GROW_REFUSED", Record<string, never>> {
  static override readonly name: string = "GrowRefusedError";

  /** The message without the prefix "the volume cannot grow: ". */
  readonly reason: string;

  constructor(reason: string, options?: ErrorOptions) {
    super("ERR_HOLDFAST_GROW_REFUSED", "usage", `the volume cannot grow: ${reason}`, {}, options);
    this.reason = reason;
  }
}
