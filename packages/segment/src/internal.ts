/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export * from "./index.ts";
export * from "./item-cursor.ts";
export * from "./item-position.ts";
export { cutAt, setCutsAt, sinceAt } from "./cuts.ts";
export { isBadRead } from "./extent-image.ts";
export * from "./format.ts";
export * from "./lifetime-header.ts";
export { compareKeysAt, compareTailsAt, copyWords } from "./key-probe.ts";
export * from "./merge.ts";
export { RowBuffer } from "./row-buffer.ts";
export { borrowBuffer, onBorrowing, returnBuffer } from "./spare-buffers.ts";
export { isUnreadable, readAroundBadBlocks } from "./unreadable-blocks.ts";
