/*
 * The format of the journal. Each group commit is one entry, and the entries of an epoch are consecutive in one half of the region.
 *
 * An entry starts at a block, takes whole blocks of 4 KiB, and is one write. The device may tear it anywhere: one
 * checksum covers all of it, so a transaction of any length is replayed whole or not at all. All integers little-endian.
 *
 *   OFFSET  SIZE  MEANING
 *        0     4  CRC-32C of bytes 4 … 63+length
 *        4     4  magic "HFJ1"
 *        8     8  fsid
 *       16     8  rid of the member whose journal it is
 *       24     8  epoch, from 1; odd epochs stand in the first half, even ones in the second
 *       32     4  index of the entry in its epoch, from 0
 *       36     4  length: bytes of items behind the header
 *       40     4  count of items
 *       44     4  checksum of the entry before it in this epoch; 0 for the first
 *       48     4  cut that the member knew when it wrote the entry; 0 without snapshots
 *       52     4  cut that the entry before it has taken in its check, also if that entry is in the epoch before
 *       56     4  count of the entries directly before it that were not yet flushed when it was written
 *       60     4  zero
 *       64     …  items: the key's head 32 bytes, seq u64, lengths u32 (item-lengths.ts), the value's length u32 if it does not fit
 *                 there, the key's tail, the value
 *
 * An entry is valid if its checksum, magic, fsid and rid are right, its items fill `length` exactly, and it names the epoch, the
 * index and the predecessor that its position requires. So neither a torn write, nor what an earlier epoch or an earlier owner of
 * the blocks left there, is ever taken for an entry.
 */
import { BLOCK_BYTES, invariant } from "@holdfast/environment";
import { STORED_VALUE_BYTES_MAX } from "@holdfast/segment/internal";
import {
  KEY_BYTES,
  KEY_TAIL_BYTES_MAX,
  LONG_KEY_MARK,
  type Key,
  type StructCodec,
  bytes,
  crc32c,
  struct,
  u32,
  u64,
} from "@holdfast/wire-format/internal";
import { LONG_VALUE, NO_VALUE, packLengths, tailLengthOf, valueLengthOf } from "../keys/item-lengths.ts";

/** "HFJ1", little-endian. */
export const JOURNAL_MAGIC = 0x314a4648;

/** The size of an item in a journal entry, without its value and without the part of a long key beyond `KEY_BYTES`. */
export const JOURNAL_ITEM_BYTES: number = KEY_BYTES + 8 + 4;

/** The maximum size of a transaction, including the header of its journal entry: 32 MiB. */
export const JOURNAL_ENTRY_BYTES_MAX: number = 32 * 1024 * 1024;

/** The part of an entry that is kept for its header. */
export const ENTRY_MARGIN_BYTES = 64;

/**
 * The most bytes of a journal entry: a transaction and its rows in the change log. A replay accepts no greater length.
 */
export const LOGGED_ENTRY_BYTES_MAX: number = 2 * JOURNAL_ENTRY_BYTES_MAX;

/** The size of the extra field for a value length that does not fit into the packed lengths. */
const LONG_LENGTH_BYTES = 4;

/** The largest buffer that a builder keeps for reuse. */
const KEPT_BUFFER_BYTES = 4 * 1024 * 1024;

/**
 * The value of an item's packed field of lengths that marks a deletion of a short key. It is the same as in format 1 of
 * the journal.
 */
const TOMBSTONE = 0xffff_ffff;

const LENGTHS_OFFSET = KEY_BYTES + 8;
const CUT_OFFSET = 48;
const PREVIOUS_CUT_OFFSET = 52;
const UNFLUSHED_OFFSET = 56;

/** The header of an entry. */
export interface JournalEntryHeader {
  /** The CRC-32C of the rest of the entry. */
  readonly checksum: number;
  /** {@link JOURNAL_MAGIC}. */
  readonly magic: number;
  readonly fsid: bigint;
  /** The member that owns the journal. */
  readonly rid: bigint;
  /** The epoch, counted from 1. */
  readonly epoch: bigint;
  /** The index of the entry within its epoch, counted from 0. */
  readonly index: number;
  /** The total size of the items, in bytes. */
  readonly length: number;
  readonly itemCount: number;
  /** Checksum of the entry before, 0 for the first. */
  readonly previous: number;
  /**
   * The last 16 bytes of the entry's header: the cut of this entry, the final cut of the previous one, the count of
   * unflushed entries before it, then zeros.
   */
  readonly reserved: Uint8Array;
}

/** Layout of the header. */
export const JournalEntryHeader: StructCodec<JournalEntryHeader> = struct("JournalEntryHeader", {
  checksum: u32,
  magic: u32,
  fsid: u64,
  rid: u64,
  epoch: u64,
  index: u32,
  length: u32,
  itemCount: u32,
  previous: u32,
  reserved: bytes(16),
});

/** The header fields that an entry must have at a given position. */
export interface EntryPlace {
  readonly fsid: bigint;
  readonly rid: bigint;
  readonly epoch: bigint;
  readonly index: number;
  readonly previous: number;
  /** The cut that the items are written under; 0 by default. */
  readonly cut?: number;
  /**
   * The cut that the previous journal entry finally got, which may be later than the one in its own header; 0 by
   * default.
   */
  readonly previousCut?: number;
  /** The number of directly preceding entries that may not be durable yet; 0 by default. */
  readonly unflushedCount?: number;
}

/** One valid entry found in a half. */
export interface FoundEntry {
  readonly header: JournalEntryHeader;
  /** Where its items start in the half, in bytes. */
  readonly itemsOffset: number;
}

/** The parsed content of one half of a journal. */
export interface ParsedJournalHalf {
  /** The epoch of the entries in this half of the journal, 0 if it has none. */
  readonly epoch: bigint;
  readonly entries: readonly FoundEntry[];
  /** Blocks that the valid entries take. */
  readonly usedBlocks: number;
  /**
   * Set if the journal is damaged: the block of an entry after a gap, newer than `sinceEpoch`, which proves that the
   * missing entry had been durable.
   */
  readonly strayBlock: number | undefined;
  /**
   * Intact journal entries that lie beyond a missing one, and do not prove that the missing one had been durable. A
   * power loss can leave such a gap.
   */
  readonly stranded?: readonly FoundEntry[];
}

const HEADER_BYTES = JournalEntryHeader.sizeBytes;

/** Bytes that an item takes in an entry. Without `key`, a short key is assumed. */
export function itemSizeBytes(value: Uint8Array | undefined, key?: Key): number {
  const valueBytes = value?.length ?? 0;
  return fixedBytes(valueBytes) + (key === undefined ? 0 : key.length - KEY_BYTES) + valueBytes;
}

/** The size of an item in a journal entry, without its value and without the part of a long key beyond `KEY_BYTES`. */
function fixedBytes(valueBytes: number): number {
  return valueBytes < LONG_VALUE ? JOURNAL_ITEM_BYTES : JOURNAL_ITEM_BYTES + LONG_LENGTH_BYTES;
}

/** Blocks that an entry with so many bytes of items takes. */
export function entrySizeBlocks(itemsBytes: number): number {
  return Math.ceil((HEADER_BYTES + itemsBytes) / BLOCK_BYTES);
}

/** Builds entries, one after another, in a buffer that it keeps. */
export class EntryBuilder {
  #bytes: Uint8Array = new Uint8Array(BLOCK_BYTES);
  #view: DataView = new DataView(this.#bytes.buffer);
  #end = HEADER_BYTES;
  #itemCount = 0;

  /** Bytes of the items so far. */
  get itemsBytes(): number {
    return this.#end - HEADER_BYTES;
  }

  /** Begins an entry whose items take `itemsBytes`; what was built before is gone. */
  begin(itemsBytes: number): void {
    const sizeBytes = entrySizeBlocks(itemsBytes) * BLOCK_BYTES;
    if (sizeBytes > this.#bytes.length || this.#bytes.length > KEPT_BUFFER_BYTES) {
      this.#bytes = new Uint8Array(Math.min(2 * sizeBytes, Math.max(sizeBytes, KEPT_BUFFER_BYTES)));
      this.#view = new DataView(this.#bytes.buffer);
    }
    this.#end = HEADER_BYTES;
    this.#itemCount = 0;
  }

  /** Adds an item. */
  add(key: Key, seq: bigint, value: Uint8Array | undefined): void {
    const offset = this.#end;
    this.#bytes.set(key, offset);
    const tail = offset + fixedBytes(value?.length ?? 0);
    if (key.length > KEY_BYTES) this.#bytes.copyWithin(tail, offset + KEY_BYTES, offset + key.length);
    const lengths = packLengths(key, value);
    this.#view.setBigUint64(offset + KEY_BYTES, seq, true);
    this.#view.setUint32(offset + LENGTHS_OFFSET, lengths === NO_VALUE ? TOMBSTONE : lengths, true);
    if (value !== undefined && value.length >= LONG_VALUE)
      this.#view.setUint32(offset + JOURNAL_ITEM_BYTES, value.length, true);
    if (value !== undefined) this.#bytes.set(value, tail + tailLengthOf(lengths));
    this.#end = offset + itemSizeBytes(value, key);
    this.#itemCount += 1;
  }

  /** The sealed entry, in whole blocks. The view is valid until the next {@link begin}. */
  finish(place: EntryPlace): { readonly block: Uint8Array; readonly checksum: number } {
    const sizeBytes = entrySizeBlocks(this.#end - HEADER_BYTES) * BLOCK_BYTES;
    const block = this.#bytes.subarray(0, sizeBytes);
    invariant(block.length === sizeBytes, "an entry fits the buffer that was prepared for it");
    block.fill(0, this.#end);
    // The fields are written directly, because the codec would add a dozen calls to each commit. The layout must match
    // `JournalEntryHeader`.
    const view = this.#view;
    view.setUint32(4, JOURNAL_MAGIC, true);
    view.setBigUint64(8, place.fsid, true);
    view.setBigUint64(16, place.rid, true);
    view.setBigUint64(24, place.epoch, true);
    view.setUint32(32, place.index, true);
    view.setUint32(36, this.#end - HEADER_BYTES, true);
    view.setUint32(40, this.#itemCount, true);
    view.setUint32(44, place.previous, true);
    view.setUint32(CUT_OFFSET, place.cut ?? 0, true);
    view.setUint32(PREVIOUS_CUT_OFFSET, place.previousCut ?? 0, true);
    view.setUint32(UNFLUSHED_OFFSET, place.unflushedCount ?? 0, true);
    const checksum = crc32c(block, 4, this.#end);
    this.#view.setUint32(0, checksum, true);
    return { block, checksum };
  }
}

/**
 * Finds the entries of one half: the first determines the epoch, and parsing stops at the first entry that does not continue the chain.
 * Never throws, whatever the bytes are.
 *
 * Each entry says which entries before it were on stable storage (W23). So an entry of an epoch after `sinceEpoch` that lies beyond that
 * point may prove that the missing one was once complete: see `strayBlock`.
 */
export function parseJournalHalf(
  half: Uint8Array,
  owner: { readonly fsid: bigint; readonly rid: bigint },
  sinceEpoch: bigint,
): ParsedJournalHalf {
  const entries: FoundEntry[] = [];
  let [offset, previous, epoch] = [0, 0, 0n];
  for (;;) {
    const header = openEntry(half, offset, owner);
    if (header === undefined || header.index !== entries.length || header.previous !== previous) break;
    if (header.epoch === 0n || (entries.length > 0 && header.epoch !== epoch)) break;
    entries.push({ header, itemsOffset: offset + HEADER_BYTES });
    previous = header.checksum;
    epoch = header.epoch;
    offset += entrySizeBlocks(header.length) * BLOCK_BYTES;
  }
  const isOld = entries.length > 0 && epoch <= sinceEpoch;
  const behind = isOld ? [] : entriesBehind(half, offset, owner, sinceEpoch);
  const stray = behind.find(
    ({ header }) =>
      header.index <= entries.length ||
      flushedCountAt(header) > entries.length ||
      (epoch !== 0n && header.epoch !== epoch),
  );
  return {
    epoch,
    entries,
    usedBlocks: offset / BLOCK_BYTES,
    strayBlock: stray && Math.floor(stray.itemsOffset / BLOCK_BYTES),
    stranded: stray === undefined ? behind : [],
  };
}

/** The number of entries of the epoch that were durable when this entry was written. */
export function flushedCountAt({ index, reserved }: JournalEntryHeader): number {
  const view = new DataView(reserved.buffer, reserved.byteOffset, reserved.length);
  return index - u32.read(view, UNFLUSHED_OFFSET - CUT_OFFSET);
}

/**
 * The two cuts (snapshot epochs) in a journal entry's header: its own, and the one that the entry before it finally
 * got.
 */
export function cutsOfEntry({
  header: { reserved },
}: FoundEntry): Required<Pick<EntryPlace, "cut" | "previousCut">> {
  const view = new DataView(reserved.buffer, reserved.byteOffset, reserved.length);
  return { cut: u32.read(view, 0), previousCut: u32.read(view, PREVIOUS_CUT_OFFSET - CUT_OFFSET) };
}

/** Calls `visit` for each item of a valid entry, in order; short keys and values are views into `half`. */
export function visitItems(
  half: Uint8Array,
  entry: FoundEntry,
  visit: (key: Key, seq: bigint, value: Uint8Array | undefined) => void,
): void {
  const view = new DataView(half.buffer, half.byteOffset, half.byteLength);
  let offset = entry.itemsOffset;
  for (let item = 0; item < entry.header.itemCount; item += 1) {
    const lengths = lengthsAt(view, offset);
    const length = valueLengthAt(view, offset, lengths);
    const start = offset + fixedBytes(length) + tailLengthOf(lengths);
    const value = length < 0 ? undefined : half.subarray(start, start + length);
    visit(keyAt(half, offset, lengths), view.getBigUint64(offset + KEY_BYTES, true), value);
    offset = start + Math.max(0, length);
  }
}

/** Reads the keys of a possibly damaged entry, up to the first malformed item. */
export function plausibleKeysOf(half: Uint8Array, { header, itemsOffset }: FoundEntry): readonly Key[] {
  const view = new DataView(half.buffer, half.byteOffset, half.byteLength);
  const keys: Key[] = [];
  for (let offset = itemsOffset; keys.length < header.itemCount;) {
    const end = itemEndAt(view, offset, half.length);
    // An item that begins with a zero byte is no item but a zeroed block: the first byte of a key (its zone) is never
    // 0.
    if (end === undefined || end > half.length || half[offset] === 0) break;
    keys.push(Uint8Array.from(keyAt(half, offset, lengthsAt(view, offset))));
    offset = end;
  }
  return keys;
}

function lengthsAt(view: DataView, itemOffset: number): number {
  const lengths = view.getUint32(itemOffset + LENGTHS_OFFSET, true);
  return lengths === TOMBSTONE ? NO_VALUE : lengths;
}

/** The length of an item's value; −1 for a tombstone. */
function valueLengthAt(view: DataView, itemOffset: number, lengths: number): number {
  const length = valueLengthOf(lengths);
  return length === LONG_VALUE ? view.getUint32(itemOffset + JOURNAL_ITEM_BYTES, true) : length;
}

function keyAt(half: Uint8Array, itemOffset: number, lengths: number): Key {
  const tailBytes = tailLengthOf(lengths);
  const head = half.subarray(itemOffset, itemOffset + KEY_BYTES);
  if (tailBytes === 0) return head;
  const key = new Uint8Array(KEY_BYTES + tailBytes);
  const tail = itemOffset + fixedBytes(valueLengthOf(lengths));
  key.set(head);
  key.set(half.subarray(tail, tail + tailBytes), KEY_BYTES);
  return key;
}

/** The header of the entry at `offset`, if that entry is whole and belongs to this journal. */
export function openEntry(
  half: Uint8Array,
  offset: number,
  owner: { readonly fsid: bigint; readonly rid: bigint },
): JournalEntryHeader | undefined {
  if (offset + BLOCK_BYTES > half.length) return undefined;
  const view = new DataView(half.buffer, half.byteOffset, half.byteLength);
  if (view.getUint32(offset + 4, true) !== JOURNAL_MAGIC) return undefined;
  const header = JournalEntryHeader.read(view, offset);
  const end = offset + HEADER_BYTES + header.length;
  const isOurs = header.fsid === owner.fsid && header.rid === owner.rid;
  if (!isOurs || end > half.length || HEADER_BYTES + header.length > LOGGED_ENTRY_BYTES_MAX) return undefined;
  if (crc32c(half, offset + 4, end) !== header.checksum) return undefined;
  return itemsFill(view, offset + HEADER_BYTES, end, header.itemCount) ? header : undefined;
}

function itemsFill(view: DataView, start: number, end: number, itemCount: number): boolean {
  let offset = start;
  for (let item = 0; item < itemCount; item += 1) {
    const next = itemEndAt(view, offset, end);
    if (next === undefined) return false;
    offset = next;
  }
  return offset === end;
}

/** The end offset of the item at `offset`, or undefined if the item is malformed. */
function itemEndAt(view: DataView, offset: number, end: number): number | undefined {
  if (offset + JOURNAL_ITEM_BYTES > end) return undefined;
  const lengths = lengthsAt(view, offset);
  const tailBytes = tailLengthOf(lengths);
  const tail = offset + fixedBytes(valueLengthOf(lengths));
  if (tail > end || tailBytes > KEY_TAIL_BYTES_MAX) return undefined;
  const valueBytes = valueLengthAt(view, offset, lengths);
  if (valueBytes > STORED_VALUE_BYTES_MAX || valueBytes < valueLengthOf(lengths)) return undefined;
  if (tailBytes > 0 && view.getUint8(offset + KEY_BYTES - 1) !== LONG_KEY_MARK) return undefined;
  return tail + tailBytes + Math.max(0, valueBytes);
}

function entriesBehind(
  half: Uint8Array,
  from: number,
  owner: { readonly fsid: bigint; readonly rid: bigint },
  sinceEpoch: bigint,
): readonly FoundEntry[] {
  const found: FoundEntry[] = [];
  for (let offset = from; offset < half.length; offset += BLOCK_BYTES) {
    const header = openEntry(half, offset, owner);
    if (header === undefined || header.epoch <= sinceEpoch) continue;
    found.push({ header, itemsOffset: offset + HEADER_BYTES });
    offset += (entrySizeBlocks(header.length) - 1) * BLOCK_BYTES;
  }
  return found;
}
