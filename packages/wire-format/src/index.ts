export type { BatchNumbers } from "./frame-batch.ts";
export {
  BLOCK_PAYLOAD_BYTES,
  type BlockExpectation,
  BlockHeader,
  type BlockIdentity,
  BlockRef,
  BlockType,
  NO_BLOCK,
  openBlock,
  type OpenedBlock,
  openReferencedBlock,
  refTo,
  sealBlock,
} from "./block.ts";
export {
  BlockError,
  type BlockErrorCode,
  type BlockFacts,
  FrameError,
  type FrameErrorCode,
  MessageError,
  type MessageErrorCode,
} from "./errors.ts";
export { blob, bytes, type Field, flag, list, text, u16, u32, u53, u64, u8 } from "./fields.ts";
export { type Format, formatHash } from "./format-hash.ts";
export { FrameParser } from "./frame-parser.ts";
export type { FrameSpace } from "./frame-space.ts";
export {
  decodeFrame,
  encodeFrame,
  type Frame,
  FRAME_BODY_BYTES_MAX,
  FRAME_FLAG_RESPONSE,
  type FrameHeader,
} from "./frame.ts";
export { compareBytes, type Key, type KeyRange } from "./key.ts";
export { array, binary, bool, optional, string, uint, uint53, uint64 } from "./kinds.ts";
export type { Vector } from "./vector-lanes-module.ts";
export { makeLanes, type VectorLanes, type VectorLanesMixing, type WebAssemblyHost } from "./vector-lanes.ts";
export type { Kind, MessageCodec } from "./message.ts";
export { message, openMessage } from "./watched-message.ts";
export { readVerified } from "./read-verified.ts";
export { struct, type StructCodec } from "./struct.ts";
export { fromKey, toKey } from "./text-keys.ts";
