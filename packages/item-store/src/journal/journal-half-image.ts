/*
 * Reads one half of a journal. Most of a half is unused, so a bad sector matters only where an entry that is not yet in
 * segments may be.
 */
import { BLOCK_BYTES, type BlockDevice, type DeviceError, MIB } from "@holdfast/environment/internal";
import { readAroundBadBlocks } from "@holdfast/segment/internal";
import type { JournalHalf } from "../types/journal-region.ts";
import { entrySizeBlocks, JournalEntryHeader } from "./journal-format.ts";
import { JOURNAL_HALF_BLOCKS_MAX } from "./journal.ts";

/** Bytes of one read. */
const READ_BYTES: number = MIB;

/** A half, with zeros for the blocks that cannot be read. */
export interface JournalHalfImage {
  readonly half: JournalHalf;
  readonly bytes: Uint8Array;
  /** The errors of those blocks, by their numbers within the half, in order. */
  readonly unreadable: ReadonlyMap<number, DeviceError>;
}

/** @throws {@link DeviceError} when no block can be read. */
export async function readJournalHalf(device: BlockDevice, half: JournalHalf): Promise<JournalHalfImage> {
  if (half.lengthBlocks > JOURNAL_HALF_BLOCKS_MAX)
    throw new RangeError(`half a journal has at most ${JOURNAL_HALF_BLOCKS_MAX} blocks`);
  const bytes = new Uint8Array(half.lengthBlocks * BLOCK_BYTES);
  const unreadable = new Map<number, DeviceError>();
  for (let offset = 0; offset < bytes.length; offset += READ_BYTES) {
    const start = half.start + BigInt(offset / BLOCK_BYTES);
    const into = bytes.subarray(offset, offset + READ_BYTES);
    for (const [block, error] of await readAroundBadBlocks(device, start, into)) {
      unreadable.set(Number(block - half.start), error);
      if (unreadable.size === half.lengthBlocks) throw error;
    }
  }
  return { half, bytes, unreadable };
}

/** The read error, if any, that prevents checking whether a complete unrecorded entry begins at block `start`. */
export function unreadableEntryAt(
  { half, bytes, unreadable }: JournalHalfImage,
  start: number,
  { rid, sinceEpoch }: { readonly rid: bigint; readonly sinceEpoch: bigint },
): DeviceError | undefined {
  if (unreadable.size === 0 || start >= half.lengthBlocks) return undefined;
  const header = JournalEntryHeader.read(new DataView(bytes.buffer), start * BLOCK_BYTES);
  const end = start + (header.rid === rid && header.epoch > sinceEpoch ? entrySizeBlocks(header.length) : 1);
  return [...unreadable].find(([block]) => start <= block && block < end)?.[1];
}
