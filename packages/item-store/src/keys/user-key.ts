/*
 * User keys: 1 to 1,024 bytes of the user's choice, as keys of one dataset.
 *
 *   OFFSET  SIZE  MEANING
 *        0     1  zone, 2
 *        1     8  dataset, big-endian
 *        9     1  type, 1
 *       10    21  the first 21 bytes of the user key, then zeros
 *       31     1  bytes in the user key; `LONG_KEY_MARK` if it has more than 21
 *       32     …  the rest of such a key
 *
 * The order of the keys is the order of the user keys as bytes: zeros are the smallest bytes, and of two that
 * differ in trailing zeros alone the shorter comes first by its length. The mark exceeds every length.
 */
import { bigintIn, checkBytes, ownBytes, U64_MAX } from "@holdfast/environment/internal";
import type { ItemPosition } from "@holdfast/segment";
import {
  checkKey,
  KEY_BYTES,
  KEY_BYTES_MAX,
  type Key,
  type KeyRange,
  LONG_KEY_MARK,
} from "@holdfast/wire-format/internal";
import { KeyTooLongError } from "../errors/store-errors.ts";

/** The value of the zone field, the first part of an internal key, for the items of datasets. */
export const DATASET_ZONE = 2;

/** The value of the type field in the internal key of an item that a user has written. */
export const USER_ITEM_TYPE = 1;

/** Bytes in the longest user key. */
export const USER_KEY_BYTES_MAX = 1024;

/** The number of bytes of a user key that fit into the fixed-size head of an internal key. */
export const HEAD_BYTES = 21;

/** Bytes that all keys of a dataset have in common. */
export const USER_KEY_OFFSET = 10;
const LENGTH_OFFSET = KEY_BYTES - 1;

/** A scratch buffer for a dataset id. A view of the key itself would move the key out of V8's heap, which is slow. */
const ID = new DataView(new ArrayBuffer(8));

const checkDataset = bigintIn(0n, U64_MAX);

/** Builds the internal keys of one dataset. Their common prefix is computed once, so that a key costs one small array. */
export class DatasetKeys {
  /** {@link datasetRange} of the dataset. It must not be modified. */
  readonly all: KeyRange;
  readonly #prefix: Uint8Array;

  /** @param dataset - Identity of the dataset, 0 … 2^64−1. */
  constructor(dataset: bigint) {
    this.all = datasetRange(dataset);
    this.#prefix = datasetPrefix(dataset, 0).subarray(0, USER_KEY_OFFSET);
  }

  /**
   * The internal key for a user's key: bytes, or a string that is encoded as UTF-8.
   *
   * @param name - The name of the argument, for error messages.
   * @throws {@link KeyTooLongError} `ERR_HOLDFAST_KEY_TOO_LONG` when it is empty or has more than 1,024 bytes.
   */
  key(userKey: Uint8Array | string, name: string = "key"): Key {
    if (typeof userKey === "string") return this.#ofText(userKey, name);
    checkBytes(name, userKey, "a string or a Uint8Array");
    return this.#ofBytes(userKey);
  }

  /** All keys whose user keys begin with `prefix`, which is not empty. @throws {@link KeyTooLongError} */
  withPrefix(prefix: Uint8Array | string): KeyRange {
    // The range starts at the prefix as a full key, with its length byte. That excludes "a" from the prefix "a\0",
    // although both are padded alike.
    const start = this.key(prefix, "prefix");
    const isLong = start.length > KEY_BYTES;
    const end = new Uint8Array(isLong ? KEY_BYTES_MAX : KEY_BYTES).fill(0xff);
    const sharedBytes = isLong ? start.length : USER_KEY_OFFSET + userKeyLength(start);
    for (let index = 0; index < sharedBytes; index += 1) end[index] = start[index] as number;
    return { start, end };
  }

  #ofBytes(bytes: Uint8Array): Key {
    const { length } = bytes;
    const key = this.#begin(length);
    // The key is copied byte by byte, which for usual lengths is faster than a bulk copy.
    for (let index = 0; index < length; index += 1) key[placeOf(index)] = bytes[index] as number;
    return key;
  }

  #ofText(text: string, name: string): Key {
    const { length } = text;
    // The key is certainly too long. It is encoded only to report its length in bytes.
    if (length > USER_KEY_BYTES_MAX) return this.#ofBytes(ownBytes(name, text));
    const key = this.#begin(length);
    let bits = 0;
    // This loop skips the key's length byte itself rather than call `placeOf`. Before JIT warm-up, a call per character
    // would take a third of the time of a get.
    for (let index = 0, place = USER_KEY_OFFSET; index < length; index += 1, place += 1) {
      if (place === LENGTH_OFFSET) place += 1;
      const code = text.charCodeAt(index);
      key[place] = code;
      bits |= code;
    }
    return bits > 0x7f ? this.#ofBytes(ownBytes(name, text)) : key;
  }

  #begin(lengthBytes: number): Key {
    if (lengthBytes === 0 || lengthBytes > USER_KEY_BYTES_MAX)
      throw new KeyTooLongError(lengthBytes, USER_KEY_BYTES_MAX);
    const isLong = lengthBytes > HEAD_BYTES;
    const key = new Uint8Array(KEY_BYTES + (isLong ? lengthBytes - HEAD_BYTES : 0));
    const prefix = this.#prefix;
    for (let index = 0; index < USER_KEY_OFFSET; index += 1) key[index] = prefix[index] as number;
    key[LENGTH_OFFSET] = isLong ? LONG_KEY_MARK : lengthBytes;
    return key;
  }
}

/**
 * Converts a user's key to the store's internal key. Use {@link DatasetKeys} to convert many keys.
 *
 * @param dataset - Identity of the dataset, 0 … 2^64−1.
 * @throws {@link KeyTooLongError} `ERR_HOLDFAST_KEY_TOO_LONG` when it is empty or has more than 1,024 bytes.
 */
export function userKey(dataset: bigint, bytes: Uint8Array): Key {
  checkBytes("bytes", bytes);
  return new DatasetKeys(dataset).key(bytes);
}

/**
 * Returns a copy of the user's key that an internal key contains.
 *
 * @throws RangeError when the key was not made by {@link userKey}.
 */
export function userKeyBytes(key: Key): Uint8Array {
  if (!hasUserKey(key)) throw new RangeError("the key is not that of a user's item");
  const length = userKeyLength(key);
  const bytes = new Uint8Array(length);
  for (let index = 0; index < length; index += 1) bytes[index] = key[placeOf(index)] as number;
  return bytes;
}

/** Bytes of the user's key in a key that was made by {@link userKey}. */
export function userKeyLength(key: Key): number {
  return key.length > KEY_BYTES ? HEAD_BYTES + key.length - KEY_BYTES : (key[LENGTH_OFFSET] as number);
}

/** True if a key was made by {@link userKey}, so that {@link userKeyBytes} can decode it. */
export function hasUserKey(key: Key): boolean {
  checkKey("key", key);
  const length = key[LENGTH_OFFSET] as number;
  const isUsers = key[0] === DATASET_ZONE && key[USER_KEY_OFFSET - 1] === USER_ITEM_TYPE;
  return isUsers && (key.length > KEY_BYTES || (length >= 1 && length <= HEAD_BYTES));
}

/** {@link hasUserKey} for the row at a cursor, whose key lies in {@link datasetRange}. */
export function hasUserKeyAt({ row, rowOffset, tailLength = 0 }: ItemPosition): boolean {
  const length = row.getUint8(rowOffset + LENGTH_OFFSET);
  return tailLength > 0 || (length >= 1 && length <= HEAD_BYTES);
}

/** {@link userKeyBytes} for the row at a cursor, of which {@link hasUserKeyAt} is true. */
export function userKeyAt(position: ItemPosition): Uint8Array {
  const { row, rowOffset, tails = row, tailOffset = 0, tailLength = 0 } = position;
  const headBytes = tailLength > 0 ? HEAD_BYTES : row.getUint8(rowOffset + LENGTH_OFFSET);
  const bytes = new Uint8Array(headBytes + tailLength);
  for (let at = 0; at < headBytes; at += 1) bytes[at] = row.getUint8(rowOffset + USER_KEY_OFFSET + at);
  for (let at = 0; at < tailLength; at += 1) bytes[HEAD_BYTES + at] = tails.getUint8(tailOffset + at);
  return bytes;
}

/** Identity of the dataset that a key belongs to. */
export function datasetOf(key: Key): bigint {
  checkKey("key", key);
  for (let index = 0; index < ID.byteLength; index += 1) ID.setUint8(index, key[1 + index] ?? 0);
  return ID.getBigUint64(0);
}

/** All keys that users can have in a dataset. */
export function datasetRange(dataset: bigint): KeyRange {
  checkDataset("dataset", dataset);
  return { start: datasetPrefix(dataset, 0), end: datasetPrefix(dataset, 0xff) };
}

/** All keys of a dataset whose user keys begin with `prefix` (0 … 1,024 bytes). @throws {@link KeyTooLongError} */
export function prefixRange(dataset: bigint, prefix: Uint8Array): KeyRange {
  checkBytes("prefix", prefix);
  return prefix.length === 0 ? datasetRange(dataset) : new DatasetKeys(dataset).withPrefix(prefix);
}

/** The offset of a user key's byte in the internal key. Bytes beyond the head skip the length byte. */
function placeOf(index: number): number {
  return USER_KEY_OFFSET + index + (index < HEAD_BYTES ? 0 : 1);
}

function datasetPrefix(dataset: bigint, fill: number): Uint8Array {
  const key = new Uint8Array(KEY_BYTES).fill(fill);
  ID.setBigUint64(0, dataset);
  key[0] = DATASET_ZONE;
  for (let index = 0; index < ID.byteLength; index += 1) key[1 + index] = ID.getUint8(index);
  key[USER_KEY_OFFSET - 1] = USER_ITEM_TYPE;
  return key;
}
