/*
 * The layout of an extent (docs/internals/formats/objects.md). The data is cut into pieces, and a table has a checksum for each. The seal in
 * the objects tree is that table, or its hash. Blocks never vouch for themselves, so stale or misplaced ones fail the check.
 */
import { BLOCK_BYTES } from "@holdfast/environment";
import { EXTENT_SEAL_BYTES_MAX } from "../protocol/limits.ts";

/** The bytes that one checksum covers, counted from the start of their extent. */
export const PIECE_BYTES: number = 64 * 1024;

/** Bytes of one entry of a table. */
export const CHECKSUM_BYTES = 8;

/** A table on the device is written twice, so that one bad sector does not cost a whole extent. */
export const TABLE_COPIES = 2;

/** The longest extent whose table fits into its seal: 4 MiB. */
export const SEALED_BYTES_MAX: number = (EXTENT_SEAL_BYTES_MAX / CHECKSUM_BYTES) * PIECE_BYTES;

/** Blocks that hold so many bytes. */
export function wholeBlocks(bytes: number): number {
  return Math.ceil(bytes / BLOCK_BYTES);
}

/** The length of the table for so much data. */
export function tableBytes(dataBytes: number): number {
  return Math.ceil(dataBytes / PIECE_BYTES) * CHECKSUM_BYTES;
}

/** Blocks of one copy of the table; 0 if the seal holds it. */
export function tableBlocks(dataBytes: number): number {
  return dataBytes <= SEALED_BYTES_MAX ? 0 : wholeBlocks(tableBytes(dataBytes));
}

/** Blocks of an extent with so much data. */
export function extentBlocks(dataBytes: number): number {
  return wholeBlocks(dataBytes) + TABLE_COPIES * tableBlocks(dataBytes);
}

/** How much of `wantedBytes` a run of blocks holds: all, or whole pieces. */
export function fittingBytes(lengthBlocks: number, wantedBytes: number): number {
  if (extentBlocks(wantedBytes) <= lengthBlocks) return wantedBytes;
  const bytes = Math.floor((lengthBlocks * BLOCK_BYTES) / PIECE_BYTES) * PIECE_BYTES;
  // Both copies of the longest table are shorter than a piece.
  return extentBlocks(bytes) <= lengthBlocks ? bytes : bytes - PIECE_BYTES;
}
