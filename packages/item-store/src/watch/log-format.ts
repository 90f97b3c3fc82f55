/*
 * The change log of a watched dataset: hidden items, called rows (docs/internals/protocols/watches.md). The key of a row:
 *
 *   OFFSET  SIZE  MEANING
 *        0     1  zone, 9
 *        1     8  dataset, big-endian
 *        9     2  zeros, so that one lock covers the log
 *       11    16  the place of its last change, big-endian
 *       27     5  zeros
 *
 * A place is the token of the log's WRITE lock times 2^64, plus a counter of the writer, which begins at random. Places rise, with gaps
 * between rows.
 */
import {
  array,
  binary,
  bool,
  type Key,
  KEY_BYTES,
  message,
  type MessageCodec,
  optional,
} from "@holdfast/wire-format/internal";
import { LOCK_PREFIX_BYTES } from "../keys/lock-ranges.ts";
import { USER_KEY_BYTES_MAX } from "../keys/user-key.ts";
import type { PlacedRow } from "../types/watch.ts";

/** Zone of the logs. It is the last one, so their locks are taken after all others. */
export const LOG_ZONE = 9;

/** Bytes of changes in one row. Such a row fits any run of free blocks. */
const ROW_CHANGES_BYTES_MAX = 32_768;

/** Charged for each change beside its key and value. */
const CHANGE_OVERHEAD_BYTES = 8;

/** A change with the user's key and the stored value. */
export interface LoggedChange {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

/** The value of a row. */
export interface LogRow {
  /** The changes, at consecutive places. An empty list marks a gap, where the log had no room for a transaction. */
  readonly changes: readonly LoggedChange[];
  /** True if the value of the row's only change continues in the next row. */
  readonly isContinued: boolean;
}

export const LogRow: MessageCodec<LogRow> = message("LogRow", {
  changes: array(
    message<LoggedChange>("LoggedChange", {
      key: binary(USER_KEY_BYTES_MAX),
      value: optional(binary(ROW_CHANGES_BYTES_MAX)),
    }),
    ROW_CHANGES_BYTES_MAX / CHANGE_OVERHEAD_BYTES,
  ),
  isContinued: bool,
});

/** The key of the row at a place. */
export function logKey(dataset: bigint, place: bigint): Key {
  const key = new Uint8Array(KEY_BYTES);
  const view = new DataView(key.buffer);
  view.setUint8(0, LOG_ZONE);
  view.setBigUint64(1, dataset);
  view.setBigUint64(LOCK_PREFIX_BYTES, place >> 64n);
  view.setBigUint64(LOCK_PREFIX_BYTES + 8, BigInt.asUintN(64, place));
  return key;
}

/** The place in the key of a row. */
export function placeOfKey(key: Key): bigint {
  const view = new DataView(key.buffer, key.byteOffset + LOCK_PREFIX_BYTES);
  return (view.getBigUint64(0) << 64n) | view.getBigUint64(8);
}

/** True if the place is that of a row or of one of its changes. */
export function isPlaceIn(row: PlacedRow, place: bigint): boolean {
  if (place >= row.place) return place === row.place;
  return row.place - place < BigInt(LogRow.decode(row.bytes).changes.length);
}

/** Packs changes into rows, in their order. */
export function* rowsOf(all: readonly LoggedChange[]): Generator<LogRow, void, void> {
  let changes: LoggedChange[] = [];
  let rowBytes = 0;
  for (const { key, value } of all) {
    const sizeBytes = CHANGE_OVERHEAD_BYTES + key.length + (value?.length ?? 0);
    if (changes.length > 0 && rowBytes + sizeBytes > ROW_CHANGES_BYTES_MAX) {
      yield { changes, isContinued: false };
      [changes, rowBytes] = [[], 0];
    }
    let rest = value;
    while (rest !== undefined && rest.length > ROW_CHANGES_BYTES_MAX) {
      yield { changes: [{ key, value: rest.subarray(0, ROW_CHANGES_BYTES_MAX) }], isContinued: true };
      rest = rest.subarray(ROW_CHANGES_BYTES_MAX);
    }
    changes.push({ key, value: rest });
    rowBytes += sizeBytes;
  }
  if (changes.length > 0) yield { changes, isContinued: false };
}
