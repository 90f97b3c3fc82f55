/* The undocumented names that the standalone packages need. They depend on this package by a range, so these names keep their types and behaviour. */
export { BATCH_HEADER_BYTES, batchLength, writeBatchHeader } from "./frame-batch.ts";
export { BLOCK_MAGIC, BLOCK_PAYLOAD_BYTES, openReferencedBlock, refTo } from "./block.ts";
export { crc32c, crc32cOfView } from "./crc32c.ts";
export { blob, flag, list, text, u32, u53, u8 } from "./fields.ts";
export { frameSpace } from "./frame-space.ts";
export {
  decodeFrame,
  encodeFrame,
  FRAME_BODY_BYTES_MAX,
  FRAME_FLAG_RESPONSE,
  FRAME_HEADER_BYTES,
  frameBytesAt,
  frameIdAt,
  LONE_FRAME_BYTES,
  writeFrame,
} from "./frame.ts";
export { framesChecksum } from "./frames-checksum.ts";
export { hash128, HASH128_BYTES } from "./hash128.ts";
export { keyKind } from "./key-codecs.ts";
export { nextKey, previousKey } from "./key-neighbours.ts";
export {
  checkKey,
  checkRange,
  checkShortKey,
  compareBytes,
  copyRange,
  equalBytes,
  FIRST_KEY,
  isKey,
  KEY_BYTES,
  KEY_BYTES_MAX,
  LAST_KEY,
  rangesOverlap,
  toHex,
} from "./key.ts";
export { array, binary, bool, optional, string, uint64 } from "./kinds.ts";
export { STRIPE_BYTES, vector } from "./vector-lanes-module.ts";
export { initialLanes, isPageAligned, webAssemblyHost } from "./vector-lanes.ts";
