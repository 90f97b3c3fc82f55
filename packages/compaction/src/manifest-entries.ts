/*
 * How segments are stored in the tree of the manifest.
 *
 *   KEY     place, id u64 big-endian; for the second and third part of a long value also its number, u8
 *   PLACE   level u8, head of the first key; for a long key also eight bytes 0xff and its tail, cut or padded with zeros to 128 bytes
 *   VALUE   SegmentRef, in parts of at most 1,024 bytes
 *
 * The first key is truncated in the tree key, because a node cannot hold it in full beside the two keys in the value. So several segments
 * can share a place. They are stored in the order of their ids, and readers sort them.
 *
 * A segment that was set aside for snapshots has its id and its order in place of the first key. So the many small outputs of one merge
 * share leaves.
 */
import { TREE_VALUE_BYTES_MAX } from "@holdfast/btree/stable";
import { isRangeError } from "@holdfast/environment";
import { concatBytes } from "@holdfast/environment/stable";
import { SegmentRef } from "@holdfast/segment";
import type { Key } from "@holdfast/wire-format";
import { KEY_BYTES, equalBytes } from "@holdfast/wire-format/stable";
import { ManifestError } from "./errors.ts";
import { ASIDE_LEVEL } from "./versions/aside.ts";

const ID_BYTES = 8;

const PLACE_TAIL_BYTES = 128;

/** Bytes of the manifest key of a segment whose first key is short. */
export const MANIFEST_KEY_BYTES: number = 1 + KEY_BYTES + ID_BYTES;

const LONG_MANIFEST_KEY_BYTES = MANIFEST_KEY_BYTES + PLACE_TAIL_BYTES + ID_BYTES;

/** An entry of the tree. */
export interface ManifestEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** The key under which a segment is stored in the tree. */
export function manifestKey(ref: SegmentRef): Uint8Array {
  const key = placeBound(ref.level, ref.level === ASIDE_LEVEL ? asidePlace(ref) : ref.first, 0);
  new DataView(key.buffer).setBigUint64(key.length - ID_BYTES, ref.id);
  return key;
}

/** A lower bound (`idFill` 0) or an upper bound (0xff) for the tree keys of all segments with the same place as `first`. */
export function placeBound(level: number, first: Key, idFill: number): Uint8Array {
  const isLong = first.length > KEY_BYTES;
  const key = new Uint8Array(isLong ? LONG_MANIFEST_KEY_BYTES : MANIFEST_KEY_BYTES);
  key[0] = level;
  key.set(first.subarray(0, KEY_BYTES), 1);
  if (isLong) {
    key.fill(0xff, 1 + KEY_BYTES, MANIFEST_KEY_BYTES);
    key.set(first.subarray(KEY_BYTES, KEY_BYTES + PLACE_TAIL_BYTES), MANIFEST_KEY_BYTES);
  }
  return key.fill(idFill, key.length - ID_BYTES);
}

/** The prefix of a tree key without id and part number. It sorts before all entries with that prefix. */
export function placeOf(key: Uint8Array): Uint8Array {
  return key.subarray(0, key.length - ID_BYTES - (isLaterPart(key) ? 1 : 0));
}

/** The entries of one segment, in key order. */
export function entriesOf(ref: SegmentRef): ManifestEntry[] {
  const key = manifestKey(ref);
  const value = SegmentRef.encode(ref);
  return Array.from({ length: Math.ceil(value.length / TREE_VALUE_BYTES_MAX) }, (_, part) => ({
    key: partKey(key, part),
    value: value.subarray(part * TREE_VALUE_BYTES_MAX, (part + 1) * TREE_VALUE_BYTES_MAX),
  }));
}

/**
 * The segments that entries of the tree describe.
 *
 * @param entries - In key order, with all parts of each segment.
 * @throws {@link ManifestError} `ERR_HOLDFAST_MANIFEST_CORRUPT` when an entry is not a segment, or is stored under the wrong
 * key.
 */
export function decodeManifestEntries(entries: Iterable<ManifestEntry>): SegmentRef[] {
  const joined: { readonly key: Uint8Array; value: Uint8Array }[] = [];
  for (const { key, value } of entries) {
    const before = isLaterPart(key) ? joined.at(-1) : undefined;
    if (
      before !== undefined &&
      equalBytes(key, partKey(before.key, before.value.length / TREE_VALUE_BYTES_MAX))
    )
      before.value = concatBytes([before.value, value]);
    else joined.push({ key, value });
  }
  return joined.map(decodeEntry);
}

/** A streaming variant of {@link decodeManifestEntries}. */
export async function segmentsOf(entries: AsyncIterable<ManifestEntry>): Promise<SegmentRef[]> {
  const refs: SegmentRef[] = [];
  const parts: ManifestEntry[] = [];
  for await (const entry of entries) {
    if (!isLaterPart(entry.key)) refs.push(...decodeManifestEntries(parts.splice(0)));
    parts.push(entry);
  }
  return refs.concat(decodeManifestEntries(parts));
}

function asidePlace({ id, order }: SegmentRef): Key {
  const view = new DataView(new ArrayBuffer(KEY_BYTES));
  view.setBigUint64(0, id);
  view.setBigUint64(ID_BYTES, order);
  return new Uint8Array(view.buffer);
}

function isLaterPart({ length }: Uint8Array): boolean {
  return length === MANIFEST_KEY_BYTES + 1 || length === LONG_MANIFEST_KEY_BYTES + 1;
}

function partKey(key: Uint8Array, part: number): Uint8Array {
  return part === 0 ? key : concatBytes([key, Uint8Array.of(part)]);
}

function decodeEntry({ key, value }: ManifestEntry): SegmentRef {
  let ref: SegmentRef;
  try {
    ref = SegmentRef.decode(value);
  } catch (cause) {
    throw isRangeError(cause) ? corrupt(key, { cause }) : cause;
  }
  if (!equalBytes(key, manifestKey(ref))) throw corrupt(key);
  return ref;
}

function corrupt(key: Uint8Array, options?: ErrorOptions): ManifestError {
  const level = key[0] ?? 0;
  const segment =
    key.length < MANIFEST_KEY_BYTES
      ? 0n
      : new DataView(key.buffer, key.byteOffset).getBigUint64(placeOf(key).length);
  return new ManifestError(
    `an entry of level ${level} does not describe a segment under its own key`,
    { level, segment },
    options,
  );
}
