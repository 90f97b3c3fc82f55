/*
 * What happens to reads and writes of processes that are moved one step at a time.
 */
import type { BlocksRead, ReadBlocks, WriteBlock } from "../src/index.ts";
import type { Disk } from "./disk.ts";

/** A number below another one; all that happens follows from these. */
export type Draw = (below: number) => number;

/** Places where a write may be cut: inside the header, inside the payload, between sectors. */
const CUTS = [4, 20, 48, 66, 90, 340, 512, 2048] as const;

/** A part of a write lands: its beginning, or its end. */
export function tear(disk: Disk, write: WriteBlock, draw: Draw): void {
  const torn = disk.at(write.address).slice();
  const cut = CUTS[draw(CUTS.length)] ?? 512;
  if (draw(2) === 0) torn.set(write.block.subarray(0, cut));
  else torn.set(write.block.subarray(cut), cut);
  disk.blocks.set(write.address, torn);
}

/** A read that is not atomic. */
export interface ReadUnderWay {
  readonly io: ReadBlocks;
  /** Blocks that have been read, by position. */
  readonly got: Map<number, Uint8Array>;
}

/** Reads some of the blocks that are left, one time in `partlyOneIn` not all of them; the answer when none is left. */
export function readSome(
  disk: Disk,
  { io, got }: ReadUnderWay,
  draw: Draw,
  partlyOneIn: number,
): BlocksRead | undefined {
  const addresses: bigint[] = [];
  for (const { address, count } of io.ranges)
    for (let index = 0; index < count; index += 1) addresses.push(address + BigInt(index));
  const left = addresses.map((_, index) => index).filter((index) => !got.has(index));
  if (draw(2) === 0) left.reverse();
  const count = draw(partlyOneIn) === 0 ? 1 + draw(left.length) : left.length;
  for (const index of left.slice(0, count)) got.set(index, disk.at(addresses[index] ?? 0n));
  if (got.size < addresses.length) return undefined;
  return { type: "blocks-read", id: io.id, blocks: addresses.map((_, index) => got.get(index)) };
}
