/*
 * Rebuilds index and footer of a segment from its data blocks.
 *
 * The writer is deterministic, so the rows give the same tail again. The result counts only if the stored footer has its hash, or if the
 * stored tail is equal to it. The tail has the checksum of each data block, so either match verifies every row.
 */
import { BLOCK_BYTES, type BlockDevice } from "@holdfast/environment";
import type { Key } from "@holdfast/wire-format";
import { compareBytes, equalBytes, hash128, isKey, KEY_BYTES } from "@holdfast/wire-format/stable";
import { copyKeyAt, noPosition } from "./item-cursor.ts";
import type { ItemPosition } from "./item-position.ts";
import { type DataBlock, openDataBlock } from "./data-block.ts";
import { deviceOf } from "./extent-image.ts";
import {
  blocksFor,
  DATA_HEADER_BYTES,
  leastSegmentBlocks,
  ROW_BYTES,
  SEGMENT_BLOCKS_MIN,
  type SegmentRef,
  STORED_VALUE_BYTES_MAX,
} from "./format.ts";
import { SegmentReader } from "./reader.ts";
import { SegmentWriter } from "./writer.ts";

/** A segment whose tail or footer is damaged. */
export interface Remains {
  readonly device: BlockDevice;
  readonly fsid: bigint;
  readonly ref: SegmentRef;
  readonly image: Uint8Array;
  /** From the footer, if that is sound. */
  readonly tailHash: Uint8Array | undefined;
}

/** No data block is longer. */
const DATA_BLOCKS_MAX = leastSegmentBlocks(STORED_VALUE_BYTES_MAX + BLOCK_BYTES);

/** A reader of the whole segment in memory; undefined if its rows cannot be verified. */
export async function rebuildSegment(remains: Remains): Promise<SegmentReader | undefined> {
  const { fsid, ref, image, tailHash } = remains;
  const blocks = dataBlocksIn(image, ref);
  if (blocks === undefined) return undefined;
  // The writer keeps room for a further row.
  const extent = { ...ref.extent, lengthBlocks: ref.extent.lengthBlocks + SEGMENT_BLOCKS_MIN };
  const rebuilt = new Uint8Array(extent.lengthBlocks * BLOCK_BYTES);
  const device = deviceOf(remains.device, extent, rebuilt);
  const { id, level, writer, cuts } = ref;
  const hasCuts = cuts?.isFixed === false;
  const output = new SegmentWriter({ device, fsid, writer, term: 0n, id, level, extent, hasCuts });
  const position = noPosition();
  let previous: Key = new Uint8Array(0);
  for (const block of blocks)
    for (let row = 0; row < block.itemCount; row += 1) {
      block.pointAt(row, position);
      const key = plausibleKeyAt(position);
      if (key === undefined || compareBytes(previous, key) >= 0) return undefined;
      if (!hasPlausibleValue(position) || !output.addAt(position)) return undefined;
      previous = key;
    }
  const written = await output.finish();
  if (written.extent.lengthBlocks !== ref.extent.lengthBlocks) return undefined;
  const dataBytes = blocks.reduce((sum, { view }) => sum + view.byteLength, 0);
  const tailOf = (bytes: Uint8Array): Uint8Array => bytes.subarray(dataBytes, image.length - BLOCK_BYTES);
  const isVerified = equalBytes(hash128(tailOf(rebuilt)), tailHash ?? hash128(tailOf(image)));
  return isVerified ? await SegmentReader.open(device, fsid, { ...ref, footer: written.footer }) : undefined;
}

/** The key of a row that is not verified; undefined if it is none. */
export function plausibleKeyAt(position: ItemPosition): Key | undefined {
  const { tailOffset = 0, tailLength = 0, row } = position;
  if (tailLength > 0 && (tailOffset < 0 || tailOffset + tailLength > row.byteLength)) return undefined;
  if (tailLength > BLOCK_BYTES - KEY_BYTES) return undefined;
  const key = copyKeyAt(position);
  return isKey(key) ? key : undefined;
}

function hasPlausibleValue({ values, valueOffset, valueLength }: ItemPosition): boolean {
  return valueLength <= STORED_VALUE_BYTES_MAX && valueOffset + valueLength <= values.byteLength;
}

/** The data blocks by their own headers, if they have as many rows as the reference says. */
function dataBlocksIn(image: Uint8Array, { id, itemCount }: SegmentRef): readonly DataBlock[] | undefined {
  const blocks: DataBlock[] = [];
  for (let [start, missing] = [0, itemCount]; missing > 0;) {
    const block = blockAt(image.subarray(start), { id, number: blocks.length });
    if (block === undefined || block.itemCount > missing) return undefined;
    blocks.push(block);
    start += block.view.byteLength;
    missing -= block.itemCount;
  }
  return blocks;
}

/** A block ends where its rows are found to describe it. */
function blockAt(
  bytes: Uint8Array,
  { id, number }: { readonly id: bigint; readonly number: number },
): DataBlock | undefined {
  const [first, last] = [noPosition(), noPosition()];
  for (let length = 1; length <= Math.min(DATA_BLOCKS_MAX, bytes.length / BLOCK_BYTES); length += 1) {
    const block = openDataBlock(
      new DataView(bytes.buffer, bytes.byteOffset, length * BLOCK_BYTES),
      id,
      number,
    );
    if (block === undefined) continue;
    block.pointAt(0, first);
    block.pointAt(block.itemCount - 1, last);
    const usedBytes = last.valueOffset + Math.max(0, last.valueLength) + block.itemCount * ROW_BYTES;
    if (first.tailOffset === DATA_HEADER_BYTES && blocksFor(usedBytes) === length) return block;
  }
  return undefined;
}
