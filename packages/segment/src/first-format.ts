/*
 * Segments of format 1. Their data blocks and filters are valid in format 2; their index is converted when they are opened.
 *
 *   OFFSET  SIZE  MEANING of an index entry (little-endian but for the key)
 *        0    32  first key of the data block
 *       32     4  where it starts, in blocks of 4 KiB from the start of the extent
 *       36     4  its length in blocks of 4 KiB
 *       40     4  items in it
 *       44     4  CRC-32C of all its bytes
 */
import { KEY_BYTES } from "@holdfast/wire-format/stable";
import type { SegmentFooter } from "./format.ts";
import { IndexBuilder, sharedBytesOf } from "./index-builder.ts";

const ENTRY_BYTES = 48;

/** Index and filter of format 1 in the layout of format 2. */
export function convertFirstIndex(footer: SegmentFooter, stored: Uint8Array): Uint8Array {
  const view = new DataView(stored.buffer, stored.byteOffset, stored.length);
  const index = new IndexBuilder();
  const filterStart = footer.indexCount * ENTRY_BYTES;
  for (let entry = 0; entry < filterStart; entry += ENTRY_BYTES)
    index.add({
      separator: stored.subarray(entry, entry === 0 ? 0 : entry + KEY_BYTES),
      endBlock: view.getUint32(entry + 32, true) + view.getUint32(entry + 36, true),
      checksum: view.getUint32(entry + 44, true),
      cutMax: 0,
    });
  const sharedBytes = sharedBytesOf(footer.first, footer.last);
  const indexBytes = index.sizeBytes(sharedBytes);
  const converted = new Uint8Array(indexBytes + footer.filterBytes);
  index.write(converted, sharedBytes);
  converted.set(stored.subarray(filterStart, filterStart + footer.filterBytes), indexBytes);
  return converted;
}
