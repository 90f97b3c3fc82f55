import type { BlockExtent } from "@holdfast/environment";
import { objectWith, wrongType } from "@holdfast/environment/stable";
import { type StructCodec, struct, u64 } from "@holdfast/wire-format";
import { u53 } from "@holdfast/wire-format/stable";
import { ExtentError } from "./errors.ts";
import { BLOCK_NUMBER_END } from "./limits.ts";

/** A run of blocks. */
export interface Extent extends BlockExtent {}

/** Layout of an extent. */
export const Extent: StructCodec<Extent> = struct("Extent", { start: u64, lengthBlocks: u53 });

/** Every block there can be. */
export const ALL_BLOCKS: Extent = { start: 0n, lengthBlocks: Number(BLOCK_NUMBER_END) };

/** The block behind the last. */
export function extentEnd(extent: Extent): bigint {
  return extent.start + BigInt(extent.lengthBlocks);
}

/** The extent from `start` up to, not including, `end`. */
export function extentBetween(start: bigint, end: bigint): Extent {
  return { start, lengthBlocks: Number(end - start) };
}

/** What is left of an extent after its first `blocks`. */
export function restOf({ start, lengthBlocks }: Extent, blocks: number): Extent {
  return { start: start + BigInt(blocks), lengthBlocks: lengthBlocks - blocks };
}

/** The part of an extent that consists of whole chunks: it starts and ends at multiples of `chunkBlocks`. */
export function wholeChunks(extent: Extent, chunkBlocks: number): Extent | undefined {
  if (chunkBlocks === 1) return extent;
  const chunk = BigInt(chunkBlocks);
  const start = ((extent.start + chunk - 1n) / chunk) * chunk;
  const end = (extentEnd(extent) / chunk) * chunk;
  return end > start ? extentBetween(start, end) : undefined;
}

/** True when every block of `inner` is one of `outer`. */
export function extentCovers(outer: Extent, inner: Extent): boolean {
  return outer.start <= inner.start && extentEnd(inner) <= extentEnd(outer);
}

/** True when the two share a block. */
export function extentsOverlap(a: Extent, b: Extent): boolean {
  return a.start < extentEnd(b) && b.start < extentEnd(a);
}

/**
 * Checks an extent that came from outside.
 *
 * @throws {@link ExtentError} `ERR_HOLDFAST_EXTENT_INVALID` when it is empty, not whole, or not within `bounds`.
 */
export function checkExtent(extent: Extent, bounds: Extent = ALL_BLOCKS): void {
  objectWith()("extent", extent);
  const { start, lengthBlocks } = extent;
  if (typeof start !== "bigint") throw wrongType("extent.start", "a bigint", start);
  if (typeof lengthBlocks !== "number") throw wrongType("extent.lengthBlocks", "a number", lengthBlocks);
  if (!Number.isSafeInteger(lengthBlocks) || lengthBlocks < 1)
    throw new ExtentError("ERR_HOLDFAST_EXTENT_INVALID", extent, "has an invalid length");
  if (!extentCovers(bounds, extent)) {
    const range = `${bounds.start} … ${extentEnd(bounds) - 1n}`;
    throw new ExtentError("ERR_HOLDFAST_EXTENT_INVALID", extent, `is not within blocks ${range}`);
  }
}
