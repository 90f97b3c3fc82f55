export type { BatchNumbers } from "./batch.ts";
export {
  type BlockExpectation,
  BlockHeader,
  type BlockIdentity,
  BlockRef,
  BlockType,
  NO_BLOCK,
  openBlock,
  type OpenedBlock,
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
export { bytes, type Field, u16, u64 } from "./fields.ts";
export { type Format, formatHash } from "./format-hash.ts";
export { FrameParser } from "./frame-parser.ts";
export type { FrameSpace } from "./frame-space.ts";
export type { Frame, FrameHeader } from "./frame.ts";
export type { Key, KeyRange } from "./key.ts";
export { uint } from "./kinds.ts";
export type { Vector } from "./lanes-module.ts";
export { type Lanes, type LanesMixing, makeLanes, type WebAssemblyHost } from "./lanes.ts";
export { type Kind, message, type MessageCodec, openMessage } from "./message.ts";
export { struct, type StructCodec } from "./struct.ts";
export * from "./deprecated.ts";
