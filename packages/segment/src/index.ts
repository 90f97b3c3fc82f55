export { BLOCK_CACHE_BYTES, BlockCache } from "./block-cache.ts";
export type { ItemCursor, PositionedCursor } from "./item-cursor.ts";
export type { ItemPosition } from "./item-position.ts";
export type { CutWindow } from "./cut-lists.ts";
export { cutsOf, type ItemCuts, seqOfCuts } from "./cuts.ts";
export { StaleSegmentError, type StaleSegmentFacts } from "./errors.ts";
export {
  DATA_BLOCK_BYTES,
  leastSegmentBlocks,
  SEGMENT_BLOCKS,
  SEGMENT_BLOCKS_MIN,
  SEGMENT_REF_BYTES_MAX,
  SegmentExtent,
  SegmentRef,
  type SegmentSummary,
  VALUE_BYTES_MAX,
} from "./format.ts";
export { KeyProbe } from "./key-probe.ts";
export type { Lifetime } from "./lifetime-header.ts";
export {
  concatenateCursors,
  mergeCursors,
  type MergedCursor,
  type MergeOptions,
  type OpenCursor,
} from "./merge.ts";
export { type BlockRows, type Located, type SegmentItem, SegmentReader, type TakeRows } from "./reader.ts";
export { type Gap, type LostKeys, Salvage } from "./salvage.ts";
export type { PassBlock } from "./segment-cursor.ts";
export type { KeptDeletions, SegmentCuts } from "./summary-extension.ts";
export { SegmentWriter, type SegmentWriterOptions } from "./writer.ts";
