/*
 * Tells whether a journal has grown since its replay.
 *
 * At most two epochs are unrecorded (W3). Until the next commit, the first new entry therefore has one of two places.
 */
import { BLOCK_BYTES, blockOffset } from "@holdfast/environment/internal";
import { entrySizeBlocks, JournalEntryHeader, openEntry } from "./journal-format.ts";
import { halfOfEpoch } from "./journal.ts";
import type { JournalReplay, NextEntry } from "./replay.ts";

/** True if that entry is now whole. A torn one was not acknowledged. @throws {@link DeviceError} */
export async function isEntryWritten(
  replay: JournalReplay,
  { epoch, index, offsetBlocks }: NextEntry,
): Promise<boolean> {
  const half = halfOfEpoch(replay.region, epoch);
  const roomBlocks = half.lengthBlocks - offsetBlocks;
  if (roomBlocks === 0) return false;
  const read = async (lengthBlocks: number): Promise<Uint8Array> => {
    const bytes = new Uint8Array(lengthBlocks * BLOCK_BYTES);
    await replay.device.read(blockOffset(half.start + BigInt(offsetBlocks)), bytes);
    return bytes;
  };
  const header = JournalEntryHeader.read(new DataView((await read(1)).buffer), 0);
  if (header.rid !== replay.rid || header.epoch !== epoch || header.index !== index) return false;
  const lengthBlocks = entrySizeBlocks(header.length);
  return lengthBlocks <= roomBlocks && openEntry(await read(lengthBlocks), 0, replay) !== undefined;
}
