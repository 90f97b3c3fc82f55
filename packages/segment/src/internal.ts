/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export { BLOCK_CACHE_BYTES, BlockCache } from "./block-cache.ts";
export * from "./item-cursor.ts";
export * from "./item-position.ts";
export { type ItemCuts, cutAt, cutsOf, seqOfCuts, setCutsAt, sinceAt } from "./cuts.ts";
export type { CutWindow } from "./cut-lists.ts";
export { StaleSegmentError, type StaleSegmentFacts } from "./errors.ts";
export { isBadRead } from "./extent-image.ts";
export * from "./format.ts";
export * from "./lifetime-header.ts";
export { KeyProbe, compareKeysAt, compareTailsAt, copyWords } from "./key-probe.ts";
export * from "./merge.ts";
export { type BlockRows, type Located, type SegmentItem, SegmentReader, type TakeRows } from "./reader.ts";
export { RowBuffer } from "./row-buffer.ts";
export { type Gap, type LostKeys, Salvage } from "./salvage.ts";
export { borrowBuffer, onBorrowing, returnBuffer } from "./spare-buffers.ts";
export type { PassBlock } from "./segment-cursor.ts";
export { SegmentWriter, type SegmentWriterOptions } from "./writer.ts";
export { isUnreadable, readAroundBadBlocks } from "./unreadable-blocks.ts";
