/*
 * What is left of a damaged segment: its verified rows, and what is known of the others (docs/internals/protocols/damage.md).
 *
 * Keys in damaged blocks are only candidates. A key counts as known when the digest of the footer confirms it; no value ever does.
 */
import { BLOCK_BYTES, type BlockDevice, utf8 } from "@holdfast/environment";
import { deviceWith, unlessError } from "@holdfast/environment/stable";
import type { Key, KeyRange } from "@holdfast/wire-format";
import { compareBytes, hash128, nextKey, previousKey } from "@holdfast/wire-format/stable";
import { BLOCK_ROWS_MAX } from "./block-ends.ts";
import { copyKeyAt, noPosition } from "./item-cursor.ts";
import type { ItemPosition } from "./item-position.ts";
import { DataBlock } from "./data-block.ts";
import { StaleSegmentError } from "./errors.ts";
import { deviceOf, readImage } from "./extent-image.ts";
import { ROW_BYTES, type SegmentRef } from "./format.ts";
import { bucketOf, hashesOf, KeyDigest, type KeyHashes, summandOf } from "./key-digest.ts";
import { hashKey, KeyProbe } from "./key-probe.ts";
import { SegmentReader } from "./reader.ts";
import { plausibleKeyAt, rebuildSegment } from "./rebuild.ts";
import { openFooterBlock } from "./segment-index.ts";

/** A run of consecutive damaged data blocks. */
export interface Gap {
  /** The numbers of the blocks; empty if the segment has no index. */
  readonly numbers: readonly number[];
  /** The range of all keys that the blocks may hold. */
  readonly range: KeyRange;
  /** Like `range`, but bounded by real keys: the intact keys before and after the gap, or the ends of the segment. */
  readonly bounds: KeyRange;
}

/** The keys of the lost rows. */
export interface LostKeys {
  /** The lost keys that are known for certain, in order. */
  readonly known: readonly Key[];
  /** The number of lost rows whose keys are not in `known`. */
  readonly unknownCount: number;
  /** False if no lost row has this key. */
  mayInclude(key: Key): boolean;
}

const PROBE = new KeyProbe();

/** The result of reading a segment that may be damaged. It keeps the segment in memory. */
export class Salvage {
  readonly ref: SegmentRef;
  /** Reads the rows that are left; undefined if none can be verified. */
  readonly reader: SegmentReader | undefined;
  /** The error in the index or the footer; undefined if both are intact. */
  readonly indexError: StaleSegmentError | undefined;
  readonly gaps: Gap[] = [];
  #lostCount: number;
  /** True if the page cache has given rows that the device has lost. */
  #isRescued = false;
  /** Of the lost keys. Segments of earlier formats have none. */
  readonly #digest: KeyDigest | undefined;
  readonly #candidates: Key[] = [];

  private constructor(ref: SegmentRef, { reader, indexError, digest }: Opened) {
    this.ref = ref;
    this.reader = reader;
    this.indexError = indexError;
    this.#lostCount = ref.itemCount;
    this.#digest = digest && new KeyDigest(digest);
  }

  /** Reads and verifies the whole segment. @throws {@link DeviceError} when the device fails as a whole. */
  static async of(device: BlockDevice, fsid: bigint, ref: SegmentRef): Promise<Salvage> {
    const stored = await Salvage.#read(device, fsid, ref);
    const { pageCache, isCached = false } = device;
    if (stored.gaps.length === 0 || pageCache === undefined || isCached) return stored;
    const cached = await Salvage.#read(
      deviceWith(device, { read: pageCache.read.bind(pageCache) }),
      fsid,
      ref,
    );
    cached.#isRescued = true;
    return cached.lostCount < stored.lostCount ? cached : stored;
  }

  static async #read(device: BlockDevice, fsid: bigint, ref: SegmentRef): Promise<Salvage> {
    const image = await readImage(device, ref.extent);
    const salvage = new Salvage(
      ref,
      await openImage(deviceOf(device, ref.extent, image), { fsid, ref, image }),
    );
    await salvage.#survey(image);
    return salvage;
  }

  /** Rows that cannot be read, deletions included. */
  get lostCount(): number {
    return this.#lostCount;
  }

  /** Equal for two readings of a segment that have lost the same blocks; 0 if none is lost. */
  get mark(): number {
    if (this.gaps.length === 0) return 0;
    const hash = hash128(utf8.encode(this.gaps.map(({ numbers }) => numbers).join(";")));
    return new DataView(hash.buffer, hash.byteOffset).getUint32(0, true);
  }

  /** True if the segment's key digest is available. Without it, no lost key can be confirmed. */
  get hasDigest(): boolean {
    return this.#digest !== undefined;
  }

  get isSound(): boolean {
    return this.indexError === undefined && this.gaps.length === 0 && !this.#isRescued;
  }

  /** The gap that a key lies in. */
  gapAt(key: Key): Gap | undefined {
    return this.gaps.find(
      ({ range }) => compareBytes(range.start, key) <= 0 && compareBytes(key, range.end) <= 0,
    );
  }

  /** False if index, filter or digest show that no lost row has this key. */
  mayHaveLost(key: Key): boolean {
    PROBE.set(key);
    if (this.#digest?.countAt(PROBE.hash) === 0 || this.gapAt(key) === undefined) return false;
    return this.reader?.locate(PROBE, noPosition()) !== "absent";
  }

  /** Identifies the lost keys. The candidates are the keys found in the damaged blocks, and `others`. */
  identify(others: Iterable<Key>): LostKeys {
    const candidates = new Map<string, KeyHashes & { readonly key: Key }>();
    // Without a digest no key can be identified, and a list of all older keys would only take memory.
    for (const key of this.#digest === undefined ? [] : [...this.#candidates, ...others])
      if (this.mayHaveLost(key)) candidates.set(key.join(), { key, ...hashesOf(PROBE.set(key)) });
    const matched = this.#digest?.match(candidates.values()) ?? [];
    const solved = new Set(matched.map(({ hash }) => bucketOf(hash)));
    const names = new Set(matched.map(({ key }) => key.join()));
    return {
      known: matched.map(({ key }) => key).sort(compareBytes),
      unknownCount: this.#lostCount - matched.length,
      mayInclude: (key) =>
        solved.has(bucketOf(PROBE.set(key).hash)) ? names.has(key.join()) : this.mayHaveLost(key),
    };
  }

  /** The verified rows, in order. A position is valid until the next one. */
  async *soundRows(): AsyncGenerator<ItemPosition, void, void> {
    const position = noPosition();
    for (let number = 0; number < (this.reader?.blockCount ?? 0); number += 1) {
      const block = await this.#blockOf(number);
      for (let row = 0; row < (block?.itemCount ?? 0); row += 1) {
        block?.pointAt(row, position);
        yield position;
      }
    }
  }

  async #survey(image: Uint8Array): Promise<void> {
    const { reader, ref } = this;
    let numbers: number[] = [];
    let before: Key | undefined;
    const close = (behind: Key | undefined): void => {
      const range = {
        start: (before && nextKey(before)) ?? ref.first,
        end: (behind && previousKey(behind)) ?? ref.last,
      };
      this.gaps.push({ numbers, range, bounds: { start: before ?? ref.first, end: behind ?? ref.last } });
      numbers = [];
    };
    if (reader === undefined) return close(undefined);
    for (let [number, start] = [0, 0]; number < reader.blockCount; number += 1) {
      const block = await this.#blockOf(number);
      if (block === undefined) {
        numbers.push(number);
        this.#guessKeys(new DataView(image.buffer, start, reader.blockBytes(number)));
      } else {
        if (numbers.length > 0) close(copyRowKey(block, 0));
        before = copyRowKey(block, block.itemCount - 1);
        this.#subtract(block);
      }
      start += reader.blockBytes(number);
    }
    if (numbers.length > 0) close(undefined);
  }

  async #blockOf(number: number): Promise<DataBlock | undefined> {
    return this.reader && (await unlessError(this.reader.readBlocks(number, number), StaleSegmentError))?.[0];
  }

  #subtract(block: DataBlock): void {
    const { view } = block;
    const position = noPosition();
    this.#lostCount -= block.itemCount;
    for (let row = 0; row < block.itemCount; row += 1) {
      block.pointAt(row, position);
      const { rowOffset, tailOffset = 0, tailLength = 0 } = position;
      this.#digest?.change(
        hashKey(view, rowOffset, view, tailOffset, tailLength),
        summandOf(view, rowOffset, view, tailOffset, tailLength),
        -1,
      );
    }
  }

  /** The count in the header may be wrong too, so every place where a row could stand is tried. */
  #guessKeys(view: DataView): void {
    const block = new DataBlock(view, Math.min(BLOCK_ROWS_MAX, Math.floor(view.byteLength / ROW_BYTES)));
    const position = noPosition();
    for (let row = 0; row < block.itemCount; row += 1) {
      block.pointAt(row, position);
      const key = plausibleKeyAt(position);
      if (key !== undefined && this.reader?.locate(PROBE.set(key), position) === "unread")
        this.#candidates.push(key);
    }
  }
}

interface Opened {
  readonly reader: SegmentReader | undefined;
  readonly indexError?: StaleSegmentError;
  readonly digest: Uint8Array | undefined;
}

async function openImage(
  device: BlockDevice,
  { fsid, ref, image }: { readonly fsid: bigint; readonly ref: SegmentRef; readonly image: Uint8Array },
): Promise<Opened> {
  let stored: ReturnType<typeof openFooterBlock> | undefined;
  try {
    stored = openFooterBlock(image.subarray(-BLOCK_BYTES), fsid, ref);
    return { reader: await SegmentReader.open(device, fsid, ref), digest: stored.digest };
  } catch (indexError) {
    if (!(indexError instanceof StaleSegmentError)) throw indexError;
    const reader = await rebuildSegment({ device, fsid, ref, image, tailHash: stored?.footer.tailHash });
    return { reader, indexError, digest: stored?.digest };
  }
}

function copyRowKey(block: DataBlock, row: number): Key {
  const position = noPosition();
  block.pointAt(row, position);
  return copyKeyAt(position);
}
