/*
 * How a segment stands in its extent. docs/internals/formats/segments.md draws it.
 *
 *   data blocks      4 KiB each (more when longer items need it), whole 4 KiB blocks, one after another
 *   tail             index (an entry and a separator per data block), filter and lists of cuts, padded to whole 4 KiB blocks
 *   footer           one sealed block, the last of the segment
 *
 * A chain of checks makes a lost, misdirected, torn or stale block an error: the manifest keeps the address, the
 * sequence and the 128-bit hash of the footer; the footer keeps the hash of the tail; the index in the tail keeps
 * the checksum of every data block; and each data block names its segment and its own number.
 */
import { type BlockExtent, BLOCK_BYTES } from "@holdfast/environment";
import { MIB } from "@holdfast/environment/stable";
import { BlockRef, type Format, type StructCodec, bytes, struct, u64 } from "@holdfast/wire-format";
import { HASH128_BYTES, KEY_BYTES, u8, u32 } from "@holdfast/wire-format/stable";
import { LIFETIME_BYTES } from "./lifetime-header.ts";
import { EXTENSION_BYTES_MAX, type ExtendedFields, extended } from "./summary-extension.ts";

/** Blocks of an extent for one full segment: 4 MiB. */
export const SEGMENT_BLOCKS: number = (4 * MIB) / BLOCK_BYTES;

/** The smallest extent, in blocks, that holds any key and a value of 64 KiB with its data block, tail and footer. */
export const SEGMENT_BLOCKS_MIN = 32;

/**
 * Free space is handed out in chunks of so many blocks, at multiples of it: whatever comes free is long enough for a segment
 * with a value of 64 KiB, and no hole is left that is too short for one.
 */
export const CHUNK_BLOCKS = 64;

/** The maximum value length, in bytes, for which the reserves of a volume are sized. A value above it is called a long value. */
export const VALUE_BYTES_MAX: number = MIB;

/** Bytes of the longest long value, without its lifetime. */
export const LONG_VALUE_BYTES_MAX: number = 16 * MIB;

/** Bytes of the longest value in a segment or a journal. */
export const STORED_VALUE_BYTES_MAX: number = LONG_VALUE_BYTES_MAX + LIFETIME_BYTES;

/** A segment with a longer value says so in its reference: not every extent holds such a value. */
export const SMALL_VALUE_BYTES_MAX = 65_536;

/** The maximum size in bytes of a data block with items of up to 1 KiB. Data blocks of small items have 4 KiB. */
export const DATA_BLOCK_BYTES = 16_384;

/** Bytes before the values of a data block: segment id u64, block number u32, item count u32. */
export const DATA_HEADER_BYTES = 16;

/**
 * Bytes of a row, one per item, at the end of its data block:
 *
 *   OFFSET  SIZE  MEANING (little-endian but for the key)
 *        0    32  key, or the head of a long key
 *       32     8  seq; or since u32 and cut u32 (cuts.ts)
 *       40     2  offset of the value in the data block
 *       42     2  length of the key's tail, which ends where the value starts
 *       44     4  length of the value, or 0xffffffff for a tombstone
 */
export const ROW_BYTES = 48;

/** Where the seq stands in a row. */
export const ROW_SEQ: number = KEY_BYTES;

/** Where the value's offset stands in a row. */
export const ROW_VALUE_OFFSET = 40;

/** Where the length of the key's tail stands in a row. */
export const ROW_TAIL_LENGTH = 42;

/** Where the value's length stands in a row. */
export const ROW_VALUE_LENGTH = 44;

/** Length that marks a tombstone. */
export const TOMBSTONE = 0xffff_ffff;

/** Bytes of an index entry, one per data block: four u32. A block and its separator start where those before them end. */
export const INDEX_ENTRY_BYTES = 16;

/** In an entry: where the block's separator ends, in bytes from the start of the index. */
export const ENTRY_SEPARATOR_END = 0;

/** In an entry: where the block ends, in blocks of 4 KiB from the start of the extent. */
export const ENTRY_END_BLOCK = 4;

/** In an entry: the checksum of all bytes of the block. */
export const ENTRY_CHECKSUM = 8;

/** In an entry: the greatest cut in the block's rows; 0 if they hold none. */
export const ENTRY_CUT_MAX = 12;

/** The last byte in the footer block. Format 1 has none; format 2 lacks the digest of the keys before it. */
export const SEGMENT_VERSION = 3;

/** A run of 4 KiB blocks on the device. */
export interface SegmentExtent extends BlockExtent {}

/** Layout of an extent. */
export const SegmentExtent: StructCodec<SegmentExtent> = struct("SegmentExtent", {
  start: u64,
  lengthBlocks: u32,
});

/** The fields that the reference and the footer of a segment have in common. */
export interface SegmentSummary extends ExtendedFields {
  /** The id of the segment. It is never reused on a volume. */
  readonly id: bigint;
  /** All blocks that the segment uses. The last one is the footer. */
  readonly extent: SegmentExtent;
  /** Items, tombstones included; at least 1. */
  readonly itemCount: number;
  /** The number of items that are tombstones. */
  readonly tombstoneCount: number;
  /** Greatest seq of an item. */
  readonly seqMax: bigint;
}

/** The manifest's entry for a segment. */
export interface SegmentRef extends SegmentSummary {
  /** The footer block. */
  readonly footer: BlockRef;
  /** Level in the manifest; segments of one level overlap on level 0 only. */
  readonly level: number;
  /** Assigned by the manifest when a level-0 segment is recorded, and 0 until then. A newer segment has a greater number. */
  readonly order: bigint;
  /** The member that wrote the segment. */
  readonly writer: bigint;
}

type Fixed<Summary> = Omit<Summary, "cuts" | "keptDeletions" | "largeItemBlocks" | "firstEndMs">;

/** Layout of a reference to a segment: `sizeBytes`, and more with long keys, large values or cuts. */
export const SegmentRef: StructCodec<SegmentRef> = extended(
  struct<Fixed<SegmentRef>>("SegmentRef", {
    id: u64,
    extent: SegmentExtent,
    footer: BlockRef,
    level: u8,
    order: u64,
    first: bytes(KEY_BYTES),
    last: bytes(KEY_BYTES),
    itemCount: u32,
    tombstoneCount: u32,
    seqMax: u64,
    writer: u64,
  }),
);

/** Bytes of the longest encoded reference. */
export const SEGMENT_REF_BYTES_MAX: number = SegmentRef.sizeBytes + EXTENSION_BYTES_MAX;

/** Payload of the footer block, whose `seq` is the segment's id. */
export interface SegmentFooter extends SegmentSummary {
  /** Blocks of 4 KiB that data blocks take; the tail starts behind them. */
  readonly dataBlocks: number;
  /** Entries of the index. */
  readonly indexCount: number;
  /** Bytes of the filter, which stands behind the index. */
  readonly filterBytes: number;
  /** 128-bit hash of the tail, padding included. */
  readonly tailHash: Uint8Array;
}

/** Layout of the footer's payload. */
export const SegmentFooter: StructCodec<SegmentFooter> = extended(
  struct<Fixed<SegmentFooter>>("SegmentFooter", {
    id: u64,
    extent: SegmentExtent,
    first: bytes(KEY_BYTES),
    last: bytes(KEY_BYTES),
    itemCount: u32,
    tombstoneCount: u32,
    seqMax: u64,
    dataBlocks: u32,
    indexCount: u32,
    filterBytes: u32,
    tailHash: bytes(HASH128_BYTES),
  }),
);

/** Everything of a segment that no struct declares, for the format hash: data blocks, rows, index, filter. */
export const SEGMENT_FORMAT: Format = {
  signature:
    "Segment{data:segment u64,number u32,count u32,tails and values,rows(key 32,seq u64|since u32 cut u32,offset u16,tail u16,length u32);" +
    "index:(separator end u32,end u32,xxh32 of 32 lanes u32,cut u32),separators;filter:split-block bloom 10,key hash 2;cuts:steps down,0;digest:128(count u16,sum u32);version u8}",
};

/** Whole 4 KiB blocks that `byteCount` bytes take. */
export function blocksFor(byteCount: number): number {
  return Math.ceil(byteCount / BLOCK_BYTES);
}

/** The smallest extent, in blocks, for one item whose value and key tail total `itemBytes`. It includes data block, index and footer. */
export function leastSegmentBlocks(itemBytes: number): number {
  return blocksFor(DATA_HEADER_BYTES + ROW_BYTES + itemBytes) + 2;
}
