/*
 * How runs are stored in the tree of the manifest (docs/internals/protocols/snapshots.md).
 *
 *   KEY                                                VALUE
 *   0x20, run u64                                      Acceptance
 *   0x21, run u64, segment id u64, number of part u8   SegmentRef as it was staged, in parts of at most 1,024 bytes
 *
 * Numbers in keys are big-endian. The single Acceptance entry makes all segments of a run part of level 0 (I3).
 */
import type { TreeEntry } from "@holdfast/btree";
import { TREE_VALUE_BYTES_MAX } from "@holdfast/btree/stable";
import { isRangeError } from "@holdfast/environment";
import { SegmentRef } from "@holdfast/segment";
import { type StructCodec, struct, u64 } from "@holdfast/wire-format";
import { equalBytes, u32 } from "@holdfast/wire-format/stable";
import { ManifestError } from "../errors.ts";

/** First byte of the key of an acceptance. */
export const ACCEPTANCES = 0x20;

/** First byte of the key of a run's segment. */
export const RUN_SEGMENTS = 0x21;

const RUN_KEY_BYTES = 9;

const PART_OFFSET = 17;

/** The values that all segments of a run receive when the run is accepted. */
export interface Acceptance {
  /** The `order` (age) of the segments on level 0. */
  readonly order: bigint;
  /** The cut of all their rows. */
  readonly cut: number;
}

/** Layout of an {@link Acceptance}. */
export const Acceptance: StructCodec<Acceptance> = struct("Acceptance", { order: u64, cut: u32 });

/** A segment of a run, as it was staged. */
export interface SortedRunSegment {
  readonly run: bigint;
  readonly ref: SegmentRef;
}

/** The acceptance of a run. */
export interface AcceptedSortedRun extends Acceptance {
  readonly run: bigint;
}

/** A record of the manifest's tree that describes a run. */
export type SortedRunRecord = SortedRunSegment | AcceptedSortedRun;

/** True for the entries that this file describes. */
export function isRunEntry({ key }: TreeEntry): boolean {
  return key[0] === ACCEPTANCES || key[0] === RUN_SEGMENTS;
}

/** The key prefix of a run within {@link ACCEPTANCES} or {@link RUN_SEGMENTS}. */
export function runKey(section: number, run: bigint): Uint8Array {
  const key = new Uint8Array(RUN_KEY_BYTES);
  key[0] = section;
  new DataView(key.buffer).setBigUint64(1, run);
  return key;
}

/** The entries of a record, in key order. */
export function entriesOfRecord(record: SortedRunRecord): TreeEntry[] {
  if (!("ref" in record)) return [{ key: runKey(ACCEPTANCES, record.run), value: Acceptance.encode(record) }];
  const value = SegmentRef.encode(record.ref);
  return Array.from({ length: Math.ceil(value.length / TREE_VALUE_BYTES_MAX) }, (_, part) => ({
    key: segmentKey(record, part),
    value: value.subarray(part * TREE_VALUE_BYTES_MAX, (part + 1) * TREE_VALUE_BYTES_MAX),
  }));
}

/**
 * Decodes the tree entries of runs, which must be in key order.
 *
 * @throws {@link ManifestError} `ERR_HOLDFAST_MANIFEST_CORRUPT`
 */
export function decodeRunEntries(entries: Iterable<TreeEntry>): SortedRunRecord[] {
  const joined: { readonly key: Uint8Array; value: Uint8Array }[] = [];
  for (const { key, value } of entries) {
    const before = isLaterPart(key) ? joined.at(-1) : undefined;
    if (before === undefined) joined.push({ key, value });
    else before.value = Uint8Array.of(...before.value, ...value);
  }
  return joined.map(decodeRecord);
}

/** A streaming variant of {@link decodeRunEntries}, which stops after `countMax` records. */
export async function runRecordsOf(
  entries: AsyncIterable<TreeEntry>,
  countMax: number = Infinity,
): Promise<SortedRunRecord[]> {
  const records: SortedRunRecord[] = [];
  const parts: TreeEntry[] = [];
  for await (const entry of entries) {
    if (!isLaterPart(entry.key)) records.push(...decodeRunEntries(parts.splice(0)));
    if (records.length === countMax) break;
    parts.push(entry);
  }
  return records.concat(decodeRunEntries(parts));
}

/** Converts a staged segment to its accepted form on level 0 (I5). A reference without cuts stands for cut 0. */
export function acceptedSegment(ref: SegmentRef, { order, cut }: Acceptance): SegmentRef {
  return cut === 0 ? { ...ref, order } : { ...ref, order, cuts: { max: cut, isFixed: true } };
}

/** The inverse of {@link acceptedSegment}. */
export function stagedSegment(accepted: SegmentRef): SegmentRef {
  const { cuts: _, ...ref } = accepted;
  return { ...ref, order: 0n };
}

function segmentKey({ run, ref }: SortedRunSegment, part: number): Uint8Array {
  const key = new Uint8Array(PART_OFFSET + 1);
  key.set(runKey(RUN_SEGMENTS, run));
  new DataView(key.buffer).setBigUint64(RUN_KEY_BYTES, ref.id);
  key[PART_OFFSET] = part;
  return key;
}

function isLaterPart(key: Uint8Array): boolean {
  return (key[PART_OFFSET] ?? 0) > 0;
}

function decodeRecord({ key, value }: TreeEntry): SortedRunRecord {
  try {
    const run = new DataView(key.buffer, key.byteOffset, key.length).getBigUint64(1);
    if (equalBytes(key, runKey(ACCEPTANCES, run))) return { run, ...Acceptance.decode(value) };
    const record = { run, ref: SegmentRef.decode(value) };
    if (record.ref.level === 0 && equalBytes(key, segmentKey(record, 0))) return record;
  } catch (cause) {
    throw isRangeError(cause) ? corrupt({ cause }) : cause;
  }
  throw corrupt();
}

function corrupt(options?: ErrorOptions): ManifestError {
  return new ManifestError("an entry of a run does not fit its key", { level: 0, segment: 0n }, options);
}
