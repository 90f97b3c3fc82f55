/*
 * Writes one segment into one extent.
 *
 * The segment is built in one buffer of the extent's size. Full megabytes leave it for the device while later items
 * are still being added; `finish` writes the rest, flushes once and only then writes the footer, durably. So a
 * segment whose footer is readable is complete.
 */
import { BLOCK_BYTES, type BlockDevice, blockOffset, invariant } from "@holdfast/environment";
import { MIB, bigintIn, checkBytes, U64_MAX } from "@holdfast/environment/stable";
import { BlockType, type Key, sealBlock } from "@holdfast/wire-format";
import {
  KEY_BYTES,
  frameSpace,
  framesChecksum,
  hash128,
  refTo,
  checkKey,
} from "@holdfast/wire-format/stable";
import { BLOCK_ROWS_MAX, endsBefore } from "./block-ends.ts";
import { HeldKey, comparePositions, copyKeyAt, noPosition } from "./item-cursor.ts";
import type { ItemPosition } from "./item-position.ts";
import { CutListsBuilder } from "./cut-lists.ts";
import { writeDataHeader } from "./data-block.ts";
import { fillFilter, filterBytesFor } from "./filter.ts";
import {
  DATA_HEADER_BYTES,
  INDEX_ENTRY_BYTES,
  ROW_BYTES,
  ROW_SEQ,
  ROW_TAIL_LENGTH,
  ROW_VALUE_LENGTH,
  ROW_VALUE_OFFSET,
  SEGMENT_VERSION,
  SMALL_VALUE_BYTES_MAX,
  type SegmentExtent,
  SegmentFooter,
  type SegmentRef,
  TOMBSTONE,
  STORED_VALUE_BYTES_MAX,
  blocksFor,
  leastSegmentBlocks,
} from "./format.ts";
import { IndexBuilder, sharedBytesOf } from "./index-builder.ts";
import { KeyDigest, summandOf } from "./key-digest.ts";
import { copyWords, hashKey } from "./key-probe.ts";
import { earliestEndMs, hasLifetimeAt, readLifetime } from "./lifetime-header.ts";
import { borrowBuffer, powerOfTwoFor, returnBuffer } from "./spare-buffers.ts";

/** Bytes that a write to the device carries at least, the last ones of a segment excepted. */
export const WRITE_BYTES: number = MIB;

/** Below this, words are copied one by one, which is faster than making a view for a bulk copy. */
const BULK_COPY_BYTES = 256;

/** The location and the identity of a segment to be written. */
export interface SegmentWriterOptions {
  readonly device: BlockDevice;
  /** Identity of the volume. */
  readonly fsid: bigint;
  /** The member that writes. */
  readonly writer: bigint;
  /** Term under which the extent was granted. */
  readonly term: bigint;
  /** The id of the segment. It is never reused on a volume. */
  readonly id: bigint;
  /** The level that the segment is written for. */
  readonly level: number;
  /** The writer's own blocks, at least {@link SEGMENT_BLOCKS_MIN}. {@link SegmentWriter.unused} returns the blocks that stay unused. */
  readonly extent: SegmentExtent;
  /** The memory in which the segment is built, at least as long as the extent. It may be reused once `finish` or `abandon` has settled. By default, writers reuse each other's memory. */
  readonly buffer?: Uint8Array;
  /** True: each seq is made by {@link seqOfCuts}, and the index and the reference record the cuts. */
  readonly hasCuts?: boolean;
}

const checkSeq = bigintIn(0n, U64_MAX);

/** Writer of one segment. */
export class SegmentWriter {
  readonly #options: SegmentWriterOptions;
  readonly #out: Uint8Array;
  readonly #outView: DataView;
  /** Rows of the open data block. */
  readonly #rows: Uint8Array = new Uint8Array(BLOCK_ROWS_MAX * ROW_BYTES);
  readonly #rowsView: DataView;
  readonly #index: IndexBuilder = new IndexBuilder();
  readonly #digest: KeyDigest = new KeyDigest();
  /** The key that {@link add} was given. */
  readonly #given: HeldKey = new HeldKey();
  /** Where the key that was added last stands. */
  readonly #last: ItemPosition = noPosition();
  #first: Key = new Uint8Array(0);
  /** The key that separates the data block being filled from the one before it in the index. */
  #separator: Uint8Array = new Uint8Array(0);
  readonly #cutLists: CutListsBuilder | undefined;
  #largeItemBlocks = 0;
  #firstEndMs = Infinity;
  readonly #writes: Promise<void>[] = [];
  #writeError: unknown;
  #hashes: Uint32Array = new Uint32Array(1024);
  #itemCount = 0;
  #tombstoneCount = 0;
  #seqMaxHigh = 0;
  #seqMaxLow = 0;
  #rowCount = 0;
  /** Where the open data block starts, and where its next value goes, in bytes. */
  #blockStart = 0;
  #valueEnd: number = DATA_HEADER_BYTES;
  #needsFlush = false;
  #writtenEnd = 0;
  #usedBlocks = 0;
  #state: "open" | "full" | "closed" = "open";

  /** @throws RangeError when the extent or the buffer is too small. */
  constructor(options: SegmentWriterOptions) {
    const sizeBytes = options.extent.lengthBlocks * BLOCK_BYTES;
    const buffer = options.buffer ?? borrowBuffer(powerOfTwoFor(sizeBytes));
    if (buffer.length < sizeBytes)
      throw new RangeError(`a buffer of ${buffer.length} bytes cannot hold an extent of ${sizeBytes}`);
    this.#options = options;
    this.#cutLists = options.hasCuts === true ? new CutListsBuilder() : undefined;
    this.#out = buffer;
    this.#outView = new DataView(buffer.buffer, buffer.byteOffset, sizeBytes);
    this.#rowsView = new DataView(this.#rows.buffer);
    this.#last.row = this.#rowsView;
    this.#last.tails = this.#outView;
  }

  /** Items added so far. */
  get itemCount(): number {
    return this.#itemCount;
  }

  /** The end of the extent that a finished segment does not use, to be given back; undefined when there is none. */
  get unused(): SegmentExtent | undefined {
    const { start, lengthBlocks } = this.#options.extent;
    if (this.#usedBlocks === lengthBlocks) return undefined;
    return { start: start + BigInt(this.#usedBlocks), lengthBlocks: lengthBlocks - this.#usedBlocks };
  }

  /**
   * Adds one item; keys must be strictly ascending. An undefined `value` is a tombstone.
   *
   * @returns False if the segment is full. The item was not added, and must be the first item of the next segment.
   * @throws RangeError when the value exceeds 16 MiB, or fits into no segment of this extent.
   */
  add(key: Key, seq: bigint, value: Uint8Array | undefined): boolean {
    checkKey("key", key);
    checkSeq("seq", seq);
    if (value !== undefined) checkBytes("value", value);
    const position = this.#given.set(key, seq);
    if (!this.#makeRoom(position, value?.length ?? 0)) return false;
    this.#addKey(position);
    if (value !== undefined) this.#out.set(value, this.#valueEnd);
    this.#accept(value?.length ?? -1);
    return true;
  }

  /** Like {@link add}, but copies the item from a cursor's position without allocating objects. */
  addAt(position: ItemPosition): boolean {
    const length = Math.max(0, position.valueLength);
    if (!this.#makeRoom(position, length)) return false;
    this.#addKey(position);
    if (length > BULK_COPY_BYTES) {
      const { buffer, byteOffset } = position.values;
      this.#out.set(new Uint8Array(buffer, byteOffset + position.valueOffset, length), this.#valueEnd);
    } else {
      copyWords(position.values, position.valueOffset, this.#outView, this.#valueEnd, length);
    }
    this.#accept(position.valueLength);
    return true;
  }

  /**
   * Writes the remaining data, flushes, and writes the footer durably.
   *
   * @throws {@link DeviceError} no write is in flight any more, but one that failed may still arrive later.
   * @throws RangeError when nothing was added.
   */
  async finish(): Promise<SegmentRef> {
    if (this.#itemCount === 0) throw new RangeError("a segment must hold at least one item");
    invariant(this.#state !== "closed", "a segment is finished once");
    this.#state = "closed";
    this.#closeBlock();
    const { device, fsid, writer, term, id, level, extent } = this.#options;
    const footer = this.#buildTail();
    this.#startWrite((footer.extent.lengthBlocks - 1) * BLOCK_BYTES);
    await this.#settle();
    if (this.#options.buffer === undefined) returnBuffer(this.#out);
    if (this.#needsFlush) await device.flush();
    const address = extent.start + BigInt(footer.extent.lengthBlocks - 1);
    const block = sealBlock(
      { fsid, address, term, writer, seq: id, type: BlockType.segmentFooter },
      Uint8Array.of(...SegmentFooter.encode(footer), ...this.#digest.bytes, SEGMENT_VERSION),
    );
    await device.write(blockOffset(address), block, { isDurable: true });
    this.#usedBlocks = footer.extent.lengthBlocks;
    const { first, last, itemCount, tombstoneCount, seqMax } = footer;
    const facts = { first, last, itemCount, tombstoneCount, seqMax, ...this.#extension() };
    return { id, extent: footer.extent, footer: refTo(block), level, order: 0n, writer, ...facts };
  }

  /** Abandons the segment, and resolves when none of its writes is in flight. Errors of these writes are ignored. */
  async abandon(): Promise<void> {
    this.#state = "closed";
    await Promise.all(this.#writes);
  }

  /** Room for one more item, in a new data block if need be; false when the segment is full. */
  #makeRoom(position: ItemPosition, length: number): boolean {
    invariant(this.#state !== "closed", "items are added before a segment is finished");
    if (length > STORED_VALUE_BYTES_MAX)
      throw new RangeError(`a value has at most ${STORED_VALUE_BYTES_MAX} bytes, not ${length}`);
    if (this.#state === "full") return false;
    invariant(
      this.#itemCount === 0 || comparePositions(this.#last, position) < 0,
      "keys of a segment rise strictly",
    );
    const tailLength = position.tailLength ?? 0;
    const used = this.#blockBytes();
    const need = ROW_BYTES + tailLength + length;
    const opensBlock = this.#rowCount > 0 && endsBefore(used, tailLength, length);
    const blocks = opensBlock
      ? blocksFor(used) + blocksFor(DATA_HEADER_BYTES + need)
      : blocksFor(used + need);
    if (!this.#hasRoomForTail(position, this.#blockStart + blocks * BLOCK_BYTES)) {
      const { lengthBlocks } = this.#options.extent;
      if (this.#itemCount === 0)
        throw new RangeError(`an extent of ${lengthBlocks} blocks cannot hold a value of ${length} bytes`);
      this.#state = "full";
      return false;
    }
    if (opensBlock) {
      this.#closeBlock();
      const key = copyKeyAt(position);
      this.#separator = key.slice(0, sharedBytesOf(copyKeyAt(this.#last), key) + 1);
    }
    return true;
  }

  /**
   * True if the segment's index, filter and footer still fit after `dataEnd`, assuming that this key is the last one
   * and begins a new data block.
   */
  #hasRoomForTail(position: ItemPosition, dataEnd: number): boolean {
    const openBytes = 2 * INDEX_ENTRY_BYTES + this.#separator.length + KEY_BYTES + (position.tailLength ?? 0);
    const footerStart = (this.#options.extent.lengthBlocks - 1) * BLOCK_BYTES;
    const listsBytes = this.#cutLists?.sizeWith(this.#rowCount + 1) ?? 0;
    const roomBytes = footerStart - dataEnd - openBytes - listsBytes - filterBytesFor(this.#itemCount + 1);
    // The index can omit the prefix that all keys share. That prefix is computed only if the index would otherwise not
    // fit, which happens near the end of the extent.
    return (
      this.#index.sizeBytes(0) <= roomBytes ||
      this.#index.sizeBytes(sharedBytesOf(this.#first, copyKeyAt(position))) <= roomBytes
    );
  }

  /**
   * Copies an item's key and seq into the open data block. The key's first 32 bytes and the seq go into the next row,
   * and the rest of a long key goes in front of the value.
   */
  #addKey(position: ItemPosition): void {
    const { tails, tailOffset = 0, tailLength = 0 } = position;
    const row = this.#rowCount * ROW_BYTES;
    copyWords(position.row, position.rowOffset, this.#rowsView, row, KEY_BYTES + 8);
    if (tailLength > 0 && tails !== undefined)
      copyWords(tails, tailOffset, this.#outView, this.#valueEnd, tailLength);
    this.#rowsView.setUint16(row + ROW_TAIL_LENGTH, tailLength, true);
    if (this.#itemCount === 0) this.#first = copyKeyAt(position);
    if (this.#itemCount === this.#hashes.length) this.#growHashes();
    const hash = hashKey(this.#rowsView, row, this.#outView, this.#valueEnd, tailLength);
    this.#hashes[this.#itemCount] = hash;
    this.#digest.change(hash, summandOf(this.#rowsView, row, this.#outView, this.#valueEnd, tailLength), 1);
    this.#last.rowOffset = row;
    this.#last.tailOffset = this.#valueEnd;
    this.#last.tailLength = tailLength;
    this.#valueEnd += tailLength;
  }

  /** Bytes that the open data block has so far. */
  #blockBytes(): number {
    return this.#valueEnd - this.#blockStart + this.#rowCount * ROW_BYTES;
  }

  /** Completes the row of the item whose key and value were just copied, and updates the segment's statistics. */
  #accept(valueLength: number): void {
    const rows = this.#rowsView;
    const { rowOffset: row, tailLength = 0 } = this.#last;
    if (valueLength > SMALL_VALUE_BYTES_MAX)
      this.#largeItemBlocks = Math.max(this.#largeItemBlocks, leastSegmentBlocks(tailLength + valueLength));
    if (hasLifetimeAt(this.#out, this.#valueEnd, valueLength))
      this.#firstEndMs = Math.min(this.#firstEndMs, earliestEndMs(readLifetime(this.#out, this.#valueEnd)));
    rows.setUint16(row + ROW_VALUE_OFFSET, this.#valueEnd - this.#blockStart, true);
    rows.setUint32(row + ROW_VALUE_LENGTH, valueLength < 0 ? TOMBSTONE : valueLength, true);
    if (valueLength < 0) this.#tombstoneCount += 1;
    else this.#valueEnd += valueLength;
    const low = rows.getUint32(row + ROW_SEQ, true);
    const high = rows.getUint32(row + ROW_SEQ + 4, true);
    if (high > this.#seqMaxHigh || (high === this.#seqMaxHigh && low > this.#seqMaxLow)) {
      this.#seqMaxHigh = high;
      this.#seqMaxLow = low;
    }
    this.#rowCount += 1;
    this.#itemCount += 1;
  }

  #growHashes(): void {
    const grown = new Uint32Array(2 * this.#hashes.length);
    grown.set(this.#hashes);
    this.#hashes = grown;
  }

  /** Completes the open data block in the buffer and enters it into the index. */
  #closeBlock(): void {
    const start = this.#blockStart;
    const lengthBlocks = blocksFor(this.#blockBytes());
    const end = start + lengthBlocks * BLOCK_BYTES;
    const rowsBytes = this.#rowCount * ROW_BYTES;
    this.#out.fill(0, this.#valueEnd, end - rowsBytes);
    this.#out.set(this.#rows.subarray(0, rowsBytes), end - rowsBytes);
    const header = { segment: this.#options.id, number: this.#index.count, itemCount: this.#rowCount };
    writeDataHeader(this.#outView, start, header);
    this.#index.add({
      separator: this.#separator,
      endBlock: end / BLOCK_BYTES,
      checksum: framesChecksum(frameSpace(this.#out), start, end),
      cutMax: this.#cutLists?.add(this.#rowsView, this.#rowCount) ?? 0,
    });
    this.#rowCount = 0;
    this.#blockStart = end;
    this.#valueEnd = end + DATA_HEADER_BYTES;
    if (end - this.#writtenEnd >= WRITE_BYTES) this.#startWrite(end);
  }

  /**
   * Writes the segment's tail (index, filter and lists of cuts) into the buffer after the data blocks. Returns the
   * fields of the footer.
   */
  #buildTail(): SegmentFooter {
    const { extent, id } = this.#options;
    const start = this.#blockStart;
    const last = copyKeyAt(this.#last);
    const sharedBytes = sharedBytesOf(this.#first, last);
    const indexBytes = this.#index.sizeBytes(sharedBytes);
    const filterBytes = filterBytesFor(this.#itemCount);
    const lists = this.#cutLists?.bytes ?? [];
    const end = start + blocksFor(indexBytes + filterBytes + lists.length) * BLOCK_BYTES;
    this.#out.fill(0, start, end);
    this.#index.write(this.#out.subarray(start), sharedBytes);
    fillFilter(this.#outView, start + indexBytes, filterBytes, this.#hashes, this.#itemCount);
    this.#out.set(lists, start + indexBytes + filterBytes);
    return {
      id,
      extent: { start: extent.start, lengthBlocks: end / BLOCK_BYTES + 1 },
      first: this.#first,
      last,
      ...this.#extension(),
      itemCount: this.#itemCount,
      tombstoneCount: this.#tombstoneCount,
      seqMax: (BigInt(this.#seqMaxHigh) << 32n) | BigInt(this.#seqMaxLow),
      dataBlocks: start / BLOCK_BYTES,
      indexCount: this.#index.count,
      filterBytes,
      tailHash: hash128(this.#out.subarray(start, end)),
    };
  }

  #extension(): Pick<SegmentRef, "cuts" | "largeItemBlocks" | "firstEndMs"> {
    return {
      ...(this.#cutLists && { cuts: this.#cutLists.cuts }),
      ...(this.#firstEndMs < Infinity && { firstEndMs: this.#firstEndMs }),
      ...(this.#largeItemBlocks > 0 && { largeItemBlocks: this.#largeItemBlocks }),
    };
  }

  /** Sends the bytes up to `end` on their way to the device. */
  #startWrite(end: number): void {
    const { device, extent } = this.#options;
    const bytes = this.#out.subarray(this.#writtenEnd, end);
    const offset = blockOffset(extent.start) + BigInt(this.#writtenEnd);
    this.#writtenEnd = end;
    // On a cached device these writes are durable. Otherwise each durable write of any process would wait for their
    // dirty pages, and if that write failed, it would be unknown whether these pages were stored.
    const isDurable = device.isCached === true;
    this.#needsFlush ||= !isDurable;
    this.#writes.push(
      device.write(offset, bytes, { isDurable }).catch((error: unknown) => {
        this.#writeError ??= error;
      }),
    );
  }

  async #settle(): Promise<void> {
    await Promise.all(this.#writes);
    if (this.#writeError !== undefined) throw this.#writeError;
  }
}
