/*
 * The entries of a feed (docs/internals/protocols/served-ranges.md). All numbers are little-endian.
 *
 *   OFFSET  SIZE  MEANING
 *        0     4  CRC-32C of the rest of the entry, begun from the feed's secret
 *        4     4  bytes behind this header; 0 in the mark that follows the last entry
 *        8     8  position: the bytes of all earlier entries, as a double
 *       16     8  the epoch of the server's journal, as a double
 *       24     8  the last recorded epoch, as a double
 *       32     8  a version of the manifest that has that epoch
 *       40     8  the earliest deadline of a commit in flight (Z10), as a double
 *       48     …  records: kind u8, length of the key u16, length of the value u32, the key, the value
 *
 * A reader that has fallen behind finds other bytes at its position, and users choose some of these. Users cannot forge an entry,
 * because they do not know the secret.
 */
import { crc32cOfView, type Key } from "@holdfast/wire-format/internal";

/** The size of an entry's header. The end mark is a header without content. */
export const MARK_BYTES = 16;

const RECORDS_OFFSET = 48;
const RECORD_BYTES = 7;

/** The kinds of records in a feed entry. */
export const RecordKind = {
  value: 0,
  deletion: 1,
  /** The server holds the lock range that starts with the key, and the feed has all its items that are in no manifest. */
  begin: 2,
  /** The server releases the lock range that starts with the key. */
  end: 3,
} as const;

/** One record within an entry of the server's feed. */
export interface FeedRecord {
  readonly kind: number;
  readonly key: Key;
  readonly value?: Uint8Array | undefined;
}

/** The state of the server's store at the time of an entry. */
export interface FeedState {
  readonly epoch: number;
  readonly recordedEpoch: number;
  readonly version: bigint;
  readonly dueMs: number;
}

/** The position of an entry in its feed, and the feed's secret for the checksum. */
export interface FeedPlace {
  readonly position: number;
  readonly secret: number;
}

/** Receives the content of entries. Keys and values are borrowed, and must be copied to be kept. */
export interface FeedSink {
  /** Called before the records of each entry. */
  enter(state: FeedState): void;
  take(kind: number, key: Key, value: Uint8Array): void;
}

/** Bytes of the entry with these records. */
export function entrySizeBytes(records: readonly FeedRecord[]): number {
  let sizeBytes = RECORDS_OFFSET;
  for (const { key, value } of records) sizeBytes += RECORD_BYTES + key.length + (value?.length ?? 0);
  return sizeBytes;
}

/** Encodes and decodes feed entries in a buffer. */
export class EntryBytes {
  readonly bytes: Uint8Array;
  readonly #view: DataView;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** Encodes a feed entry at the start of the buffer. */
  writeEntry(place: FeedPlace, state: FeedState, records: readonly FeedRecord[]): void {
    const view = this.#view;
    view.setFloat64(16, state.epoch, true);
    view.setFloat64(24, state.recordedEpoch, true);
    view.setBigUint64(32, state.version, true);
    view.setFloat64(40, state.dueMs, true);
    let at = RECORDS_OFFSET;
    for (const { kind, key, value } of records) {
      view.setUint8(at, kind);
      view.setUint16(at + 1, key.length, true);
      view.setUint32(at + 3, value?.length ?? 0, true);
      this.bytes.set(key, at + RECORD_BYTES);
      at += RECORD_BYTES + key.length;
      if (value !== undefined) this.bytes.set(value, at);
      at += value?.length ?? 0;
    }
    this.#seal(0, at, place);
  }

  /** Writes the end mark, which tells readers that no entry exists at this position yet. */
  writeMark(at: number, place: FeedPlace): void {
    this.#seal(at, MARK_BYTES, place);
  }

  /**
   * The size of the feed entry whose header is at offset `at`, not yet verified; undefined if the header names another
   * feed position than `position`.
   */
  sizeAt(at: number, position: number): number | undefined {
    const view = this.#view;
    return view.getFloat64(at + 8, true) === position ? MARK_BYTES + view.getUint32(at + 4, true) : undefined;
  }

  /** True if the checksum of the feed entry or end mark at offset `at` is correct. */
  isWhole(at: number, sizeBytes: number, secret: number): boolean {
    return this.#view.getUint32(at, true) === crc32cOfView(this.#view, at + 4, at + sizeBytes, secret);
  }

  /** Passes a whole entry to `sink`. */
  readEntry(at: number, sizeBytes: number, sink: FeedSink): void {
    const [view, { bytes }] = [this.#view, this];
    sink.enter({
      epoch: view.getFloat64(at + 16, true),
      recordedEpoch: view.getFloat64(at + 24, true),
      version: view.getBigUint64(at + 32, true),
      dueMs: view.getFloat64(at + 40, true),
    });
    for (let next = at + RECORDS_OFFSET; next < at + sizeBytes;) {
      const keyAt = next + RECORD_BYTES;
      const valueAt = keyAt + view.getUint16(next + 1, true);
      const end = valueAt + view.getUint32(next + 3, true);
      sink.take(view.getUint8(next), bytes.subarray(keyAt, valueAt), bytes.subarray(valueAt, end));
      next = end;
    }
  }

  #seal(at: number, sizeBytes: number, { position, secret }: FeedPlace): void {
    this.#view.setUint32(at + 4, sizeBytes - MARK_BYTES, true);
    this.#view.setFloat64(at + 8, position, true);
    this.#view.setUint32(at, crc32cOfView(this.#view, at + 4, at + sizeBytes, secret), true);
  }
}
