/*
 * Records and validates the ranges that a transaction has read (W10 in docs/internals/protocols/scans.md).
 *
 * A transaction keeps a hash in place of the items, so a count of a million needs no memory and a message stays short.
 */
import { equalBytes, hash128, HASH128_BYTES, type KeyRange } from "@holdfast/wire-format/internal";
import {
  isSameValue,
  type Operation,
  outlasts,
  type PastRead,
  type RangeRead,
  type ReadView,
  type ScanItem,
  Walk,
} from "@holdfast/item-store/internal";

/** Each item is hashed with a prefix: the hash so far, and the length of its key. */
const PREFIX_BYTES = HASH128_BYTES + 2;

/** A scratch buffer that fits most items. A longer item gets its own buffer. */
const SCRATCH = new Uint8Array(4096);

/** The hash of a series of items. */
export class ItemsHash {
  itemCount = 0;
  hash: Uint8Array = new Uint8Array(HASH128_BYTES);

  add({ key, value }: ScanItem): void {
    const length = PREFIX_BYTES + key.length + value.length;
    const bytes = length <= SCRATCH.length ? SCRATCH.subarray(0, length) : new Uint8Array(length);
    bytes.set(this.hash);
    bytes[HASH128_BYTES] = key.length & 0xff;
    bytes[HASH128_BYTES + 1] = key.length >>> 8;
    bytes.set(key, PREFIX_BYTES);
    bytes.set(value, PREFIX_BYTES + key.length);
    this.hash = hash128(bytes);
    this.itemCount += 1;
  }
}

/**
 * The first of `reads` whose range has other items at this moment; undefined if none has changed.
 *
 * @param fromMs - The time to which the attempt has looked ahead.
 */
export async function findChanged(
  readView: ReadView,
  reads: readonly RangeRead[],
  fromMs?: number,
): Promise<RangeRead | undefined> {
  for (const read of reads) {
    const { isReverse, itemCount, hash } = read;
    const [walk, now] = [new Walk(readView, read, { isReverse, isLiving: true }), new ItemsHash()];
    // Reading one extra item suffices to detect a change, however much the range has grown.
    while (!walk.isOver && now.itemCount <= itemCount)
      for (const item of await walk.next(itemCount + 1 - now.itemCount))
        if (outlasts(item.value, fromMs)) now.add(item);
    if (now.itemCount !== itemCount || !equalBytes(now.hash, hash)) return read;
  }
  return undefined;
}

/** The keys and ranges that a transaction has read. */
export interface AllReads {
  readonly reads: readonly Operation[];
  readonly ranges: readonly RangeRead[];
}

/** The key ranges that a read view must cover for {@link holdAt}. */
export function spansOf({ reads, ranges }: AllReads): readonly KeyRange[] {
  return [...ranges, ...reads.map(({ key }) => ({ start: key, end: key }))];
}

/** Rereads the keys of `past` at this moment. */
export async function readAt(
  readView: ReadView,
  past: ReadonlyMap<string, PastRead>,
): Promise<ReadonlyMap<string, PastRead>> {
  const now = new Map<string, PastRead>();
  for (const [name, read] of past) now.set(name, { ...read, value: await readView.get(read.key) });
  return now;
}

/** True if all reads give the same results at this moment. */
export async function holdAt(readView: ReadView, { reads, ranges }: AllReads): Promise<boolean> {
  for (const { key, value } of reads) if (!isSameValue(value, await readView.get(key))) return false;
  return (await findChanged(readView, ranges)) === undefined;
}
