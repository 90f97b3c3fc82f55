/*
 * Reads one segment.
 *
 * Index and filter stay in memory; data blocks are read when needed, verified, and kept in a cache shared by all
 * readers. A segment never changes, so a cached block is right for ever; whether the segment still counts is the
 * manifest's matter.
 */
import type { BlockDevice } from "@holdfast/environment";
import { bigintIn, copyBytes, objectWith, U64_MAX } from "@holdfast/environment/stable";
import type { Key, KeyRange } from "@holdfast/wire-format";
import { checkKey, checkRange, copyRange } from "@holdfast/wire-format/stable";
import { BlockCache } from "./block-cache.ts";
import { ChangedBlocks } from "./changed-blocks.ts";
import { type PositionedCursor, noPosition, seqAt, valueAt } from "./item-cursor.ts";
import type { ItemPosition } from "./item-position.ts";
import type { CutWindow } from "./cut-lists.ts";
import type { DataBlock } from "./data-block.ts";
import type { SegmentRef } from "./format.ts";
import { KeyProbe } from "./key-probe.ts";
import { CachedBlocks, StreamedBlocks } from "./read-ahead.ts";
import { type BlockWalk, type PassBlock, SegmentCursor } from "./segment-cursor.ts";
import { type SegmentIndex, readSegmentIndex } from "./segment-index.ts";
import { Scratch, StoredBlocks } from "./stored-blocks.ts";
import { ValueCopies } from "./value-copies.ts";

/** The item that a segment holds for a key. */
export interface SegmentItem {
  readonly seq: bigint;
  /**
   * Undefined if the key was deleted. {@link SegmentReader.get} returns a copy that the caller owns. {@link SegmentReader.tryGet} returns
   * a view of a cached block, which stays valid indefinitely and must not be modified.
   */
  readonly value: Uint8Array | undefined;
}

/** Answer of a lookup that does no I/O: found, certainly absent, or the data block is not in memory. */
export type Located = "found" | "absent" | "unread";

/** The rows of one data block. */
export type BlockRows = Pick<DataBlock, "itemCount" | "pointAt">;

/** A callback that borrows the block in which a key was found. It returns true if the cache need not keep the block. It must not read blocks. */
export type TakeRows = (reader: SegmentReader, number: number, rows: BlockRows) => boolean;

const checkFsid = bigintIn(0n, U64_MAX);

// Shared by all readers, so that none keeps a block alive beside the cache. Never used across an await.
const PROBE = new KeyProbe();
const FOUND = noPosition();
const SCRATCH = new Scratch();
const COPIES = new ValueCopies();

/** Reads one segment. Any number of calls may run concurrently. */
export class SegmentReader {
  /** The segment that this reader reads. */
  readonly ref: SegmentRef;
  readonly #index: SegmentIndex;
  readonly #blocks: StoredBlocks;

  private constructor(device: BlockDevice, ref: SegmentRef, index: SegmentIndex, cache: BlockCache) {
    this.ref = ref;
    this.#index = index;
    this.#blocks = new StoredBlocks(device, ref, index, cache);
  }

  /**
   * Reads and verifies footer, index and filter.
   *
   * @param cache - A cache that readers share. By default the reader has its own cache.
   * @throws {@link StaleSegmentError} `ERR_HOLDFAST_SEGMENT_STALE` when the extent holds something else.
   */
  static async open(
    device: BlockDevice,
    fsid: bigint,
    ref: SegmentRef,
    cache: BlockCache = new BlockCache(),
  ): Promise<SegmentReader> {
    objectWith("read")("device", device);
    checkFsid("fsid", fsid);
    objectWith()("ref", ref);
    return new SegmentReader(device, ref, await readSegmentIndex(device, fsid, ref), cache);
  }

  /** The bytes that the open reader keeps in memory in addition to the cache. */
  get residentBytes(): number {
    return this.#index.sizeBytes;
  }

  /** Looks a key up without I/O and points `position` at the item if it is found. */
  locate(probe: KeyProbe, position: ItemPosition): Located {
    const number = this.#index.candidateFor(probe);
    if (number < 0) return "absent";
    const block = this.cachedBlock(number);
    if (block === undefined) return "unread";
    return locateIn(block, probe, position) ? "found" : "absent";
  }

  /** Looks a key up without I/O. */
  tryGet(probe: KeyProbe): SegmentItem | "absent" | "unread" {
    const located = this.locate(probe, FOUND);
    return located === "found" ? itemAt(FOUND) : located;
  }

  /** Like {@link tryGet}, but also uses a block that the device's page cache can supply synchronously. */
  tryRead(probe: KeyProbe, take?: TakeRows): SegmentItem | "absent" | "unread" {
    const number = this.#index.candidateFor(probe);
    if (number < 0) return "absent";
    const cached = this.#blocks.cached(number);
    const block = cached ?? this.#blocks.tryReadOnce(number, SCRATCH);
    if (block === undefined) return "unread";
    let item: SegmentItem | undefined;
    if (locateIn(block, probe, FOUND))
      item = cached === undefined ? { seq: seqAt(FOUND), value: COPIES.of(FOUND) } : itemAt(FOUND);
    const isTaken = item !== undefined && take?.(this, number, block) === true;
    if (cached === undefined && !isTaken) this.#blocks.offer(number, block);
    return item ?? "absent";
  }

  /**
   * The item with this key; undefined when the segment has none.
   *
   * @throws {@link StaleSegmentError} `ERR_HOLDFAST_SEGMENT_STALE` when the extent no longer holds this segment.
   */
  async get(key: Key): Promise<SegmentItem | undefined> {
    checkKey("key", key);
    const item = this.tryRead(PROBE.set(key));
    if (item === "absent") return undefined;
    const found = item === "unread" ? await this.load(copyBytes(key)) : item;
    return found && { seq: found.seq, value: found.value && copyBytes(found.value) };
  }

  /** Reads the item for which {@link tryRead} has said "unread". Its value is a view as in {@link tryGet}. `key` must not change meanwhile. */
  async load(key: Key): Promise<SegmentItem | undefined> {
    const block = await this.#blocks.load(this.#index.blockOf(PROBE.set(key)));
    return locateIn(block, PROBE.set(key), FOUND) ? itemAt(FOUND) : undefined;
  }

  /** Iterates over the items in a range, both ends included. It reads through the cache. */
  cursor(range: KeyRange, isReverse = false, pass?: PassBlock): PositionedCursor {
    return this.walk({ range: copyRange("range", range), isReverse, pass });
  }

  /** Like {@link cursor}, for a range that is known to be valid and is not modified during the walk. */
  walk(walk: BlockWalk): PositionedCursor {
    return new SegmentCursor(this.#index, new CachedBlocks(this.#blocks, walk.isPassing), walk);
  }

  /** Iterates forward over the items in a range, with large reads that bypass the cache. Use it to merge whole segments. */
  stream(range: KeyRange): PositionedCursor {
    return new SegmentCursor(this.#index, new StreamedBlocks(this.#blocks), {
      range: copyRange("range", range),
    });
  }

  /** Iterates forward over the items of a range that are in the blocks listed by {@link blocksIn}. No other block is read. */
  changed(range: KeyRange, { from, to }: CutWindow, pass?: PassBlock): PositionedCursor {
    const source = new ChangedBlocks(this.#blocks, this.blocksIn(range, from, to));
    return new SegmentCursor(this.#index, source, { range: copyRange("range", range), pass });
  }

  /** The data blocks of a range that hold an item with `from` ≤ cut < `to`. No data block is read. */
  blocksIn(range: KeyRange, from: number, to: number = Infinity): readonly number[] {
    checkRange("range", range);
    const first = Math.max(0, this.#index.blockOf(PROBE.set(range.start)));
    const last = this.#index.blockOf(PROBE.set(range.end));
    const { max = 0, isFixed = true } = this.ref.cuts ?? {};
    if (!isFixed)
      return this.#index.blocksWith({ from, to }).filter((number) => first <= number && number <= last);
    return from <= max && max < to
      ? Array.from({ length: last + 1 - first }, (_, index) => first + index)
      : [];
  }

  /**
   * Like {@link stream}, but each row carries its own cuts (snapshot epochs), even if the segment stores seqs in their
   * place, or one cut for all rows.
   */
  streamWithCuts(range: KeyRange): PositionedCursor {
    const walk = { range: copyRange("range", range) };
    const { cuts } = this.ref;
    const fixedCut = cuts?.isFixed === false ? undefined : (cuts?.max ?? 0);
    return new SegmentCursor(this.#index, new StreamedBlocks(this.#blocks, fixedCut), walk);
  }

  /** Data blocks of the segment. */
  get blockCount(): number {
    return this.#index.count;
  }

  /** A data block if it is in the cache. */
  cachedBlock(number: number): DataBlock | undefined {
    return this.#blocks.cached(number);
  }

  /** Reads one data block into the cache. Concurrent callers share one read. */
  loadBlock(number: number): Promise<DataBlock> {
    return this.#blocks.load(number);
  }

  /** Reads the data blocks `from` … `to` (inclusive) in one request: into the start of `buffer` if they fit, otherwise into new memory. */
  readBlocks(from: number, to: number, buffer?: Uint8Array): Promise<readonly DataBlock[]> {
    return this.#blocks.readFromDevice(from, to, buffer);
  }

  /** Puts a verified block into the cache. */
  keep(number: number, block: DataBlock): void {
    this.#blocks.keep(number, block);
  }

  /** Length of data block `number` in bytes. */
  blockBytes(number: number): number {
    return this.#blocks.sizeOf(number);
  }

  /** Releases the reader's blocks in the cache. Iterations and lookups in progress still complete. Idempotent. */
  close(): void {
    this.#blocks.close();
  }
}

function locateIn(block: DataBlock, probe: KeyProbe, position: ItemPosition): boolean {
  const row = block.lowerBound(probe.view, 0, probe.tailLength);
  if (row === block.itemCount || !block.holdsAt(row, probe.view, 0, probe.tailLength)) return false;
  block.pointAt(row, position);
  return true;
}

function itemAt(position: ItemPosition): SegmentItem {
  return { seq: seqAt(position), value: valueAt(position) };
}
