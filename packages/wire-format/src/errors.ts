import { HoldfastError } from "@holdfast/environment";

/** The address of an invalid block, and the values that were found there. */
export interface BlockFacts {
  readonly [fact: string]: string | number | bigint;
  /** The number of the block that was requested. */
  readonly block: bigint;
}

/** Codes of {@link BlockError}. */
export type BlockErrorCode =
  | "ERR_HOLDFAST_BLOCK_SIZE"
  | "ERR_HOLDFAST_BLOCK_MAGIC"
  | "ERR_HOLDFAST_BLOCK_CHECKSUM"
  | "ERR_HOLDFAST_BLOCK_FOREIGN"
  | "ERR_HOLDFAST_BLOCK_MISDIRECTED"
  | "ERR_HOLDFAST_BLOCK_TYPE"
  | "ERR_HOLDFAST_BLOCK_STALE"
  | "ERR_HOLDFAST_BLOCK_CONTENT";

/** A block does not have the content that was expected at its address. */
export class BlockError extends HoldfastError<BlockErrorCode, BlockFacts> {
  static override readonly name: string = "BlockError";

  constructor(code: BlockErrorCode, message: string, facts: BlockFacts, options?: ErrorOptions) {
    super(code, "corruption", message, facts, options);
  }
}

/** Codes of {@link FrameError}. */
export type FrameErrorCode =
  | "ERR_HOLDFAST_FRAME_TRUNCATED"
  | "ERR_HOLDFAST_FRAME_CHECKSUM"
  | "ERR_HOLDFAST_FRAME_TOO_LONG"
  | "ERR_HOLDFAST_FRAME_HEADER";

/** A frame violates the format. Its connection cannot be used any more. */
export class FrameError extends HoldfastError<FrameErrorCode, { readonly detail: number }> {
  static override readonly name: string = "FrameError";

  constructor(code: FrameErrorCode, message: string, detail: number) {
    super(code, "protocol", message, { detail });
  }
}

/** Codes of {@link MessageError}. */
export type MessageErrorCode =
  | "ERR_HOLDFAST_MESSAGE_MALFORMED"
  | "ERR_HOLDFAST_MESSAGE_LIMIT"
  | "ERR_HOLDFAST_MESSAGE_SHAPE";

/** A message body does not have the format that its command requires. */
export class MessageError extends HoldfastError<MessageErrorCode, { readonly message: string }> {
  static override readonly name: string = "MessageError";

  constructor(code: MessageErrorCode, message: string, name: string, options?: ErrorOptions) {
    super(code, "protocol", message, { message: name }, options);
  }
}
