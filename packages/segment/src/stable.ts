/* The undocumented names that the standalone packages need. They depend on this package by a range, so these names keep their types and behaviour. */
export { comparePositions, keyAt, noPosition, seqAt, valueAt } from "./item-cursor.ts";
export { cutAt, setCutsAt, sinceAt } from "./cuts.ts";
export { isBadRead } from "./extent-image.ts";
export { CHUNK_BLOCKS } from "./format.ts";
export { RowBuffer } from "./row-buffer.ts";
