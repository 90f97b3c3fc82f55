/* Reads the keys of a journal entry that is not valid. No value is ever taken from it. */
import { BLOCK_BYTES, copyBytes } from "@holdfast/environment/internal";
import { crc32c, isKey, type Key } from "@holdfast/wire-format/internal";
import {
  cutsOfEntry,
  type EntryPlace,
  JOURNAL_MAGIC,
  JournalEntryHeader,
  openEntry,
  plausibleKeysOf,
} from "./journal-format.ts";
import { findWrongByte } from "./wrong-byte.ts";

/** The readable parts of a damaged entry. */
export interface BrokenEntry {
  /** The keys that can be read, in the order of the entry. */
  readonly keys: readonly Key[];
  /** The cuts in its header, if one wrong byte explains the checksum. Then `keys` are exactly those of the entry. */
  readonly cuts: ReturnType<typeof cutsOfEntry> | undefined;
}

/** The epoch that a half is expected to hold. */
export type JournalEpochPlace = Pick<EntryPlace, "fsid" | "rid" | "epoch">;

const HEADER_BYTES = JournalEntryHeader.sizeBytes;
const CHECKSUM_BYTES = 4;

/**
 * The longest entry for which single-byte correction is tried. Beyond it, more than one in a thousand larger
 * corruptions would be mistaken for one wrong byte.
 */
const MENDED_BYTES_MAX = 16 * 1024;

/**
 * Reads a damaged entry of this epoch at the start of `bytes`. Undefined if the entry there is valid, or there is no
 * trace of one.
 */
export function readBrokenEntry(bytes: Uint8Array, place: JournalEpochPlace): BrokenEntry | undefined {
  if (bytes.length < BLOCK_BYTES || openEntry(bytes, 0, place) !== undefined) return undefined;
  const found = JournalEntryHeader.decode(bytes.subarray(0, HEADER_BYTES));
  const [hasFsid, hasRid] = [found.fsid === place.fsid, found.rid === place.rid];
  const marks = [found.magic === JOURNAL_MAGIC, hasFsid, hasRid, found.epoch === place.epoch];
  if (marks.filter(Boolean).length < marks.length - 1) return undefined;
  const mended = withoutWrongByte(bytes, found);
  const header = mended && openEntry(mended, 0, place);
  if (mended !== undefined && header !== undefined) {
    const entry = { header, itemsOffset: HEADER_BYTES };
    return header.epoch === place.epoch
      ? { keys: plausibleKeysOf(mended, entry), cuts: cutsOfEntry(entry) }
      : undefined;
  }
  if (!marks.every(Boolean)) return undefined;
  const keys = plausibleKeysOf(bytes, { header: found, itemsOffset: HEADER_BYTES });
  return { keys: keys.filter((key) => isKey(key)), cuts: undefined };
}

/** Returns a copy with one byte corrected so that the checksum matches, or undefined if no such byte exists. */
function withoutWrongByte(bytes: Uint8Array, header: JournalEntryHeader): Uint8Array | undefined {
  const end = HEADER_BYTES + header.length;
  if (end > Math.min(bytes.length, MENDED_BYTES_MAX)) return undefined;
  const difference = crc32c(bytes, CHECKSUM_BYTES, end) ^ header.checksum;
  // The wrong byte may be in the stored checksum.
  const inChecksum = [0, 1, 2, 3].find((at) => (difference & ~(0xff << (8 * at))) === 0);
  const wrong =
    inChecksum === undefined
      ? findWrongByte(difference, end - CHECKSUM_BYTES)
      : { offset: inChecksum - CHECKSUM_BYTES, bits: difference >>> (8 * inChecksum) };
  if (wrong === undefined) return undefined;
  const copy = copyBytes(bytes.subarray(0, Math.ceil(end / BLOCK_BYTES) * BLOCK_BYTES));
  const at = CHECKSUM_BYTES + wrong.offset;
  copy[at] = (copy[at] ?? 0) ^ wrong.bits;
  return copy;
}
