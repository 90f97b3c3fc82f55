/* Reads the rows of single data blocks for an account, with bounded memory. */
import type { BlockDevice } from "@holdfast/environment";
import {
  BlockCache,
  cutsOf,
  keyAt,
  noPosition,
  SegmentReader,
  type SegmentRef,
  seqAt,
} from "@holdfast/segment/internal";
import type { Key } from "@holdfast/wire-format";

/** One version of an item. */
export interface Row {
  readonly key: Key;
  readonly cut: number;
  /** The row's size in its block. */
  readonly bytes: number;
}

/** The most segment readers that stay open. A lookup of one key needs fewer. */
const READERS_MAX = 64;

const CACHE_BYTES = 2 << 20;

const READ_AHEAD_BYTES = 128 << 10;

/** The overhead of a row, excluding its key and its value. */
const ROW_FIELDS_BYTES = 16;

/** The segments that an account has open. Its calls throw `StaleSegmentError`. */
export class SegmentRows {
  readonly #device: BlockDevice;
  readonly #fsid: bigint;
  readonly #cache: BlockCache = new BlockCache(CACHE_BYTES);
  /** The open readers, least recently used first. */
  readonly #readers: Map<SegmentRef, SegmentReader> = new Map();

  constructor({ device, fsid }: { readonly device: BlockDevice; readonly fsid: bigint }) {
    this.#device = device;
    this.#fsid = fsid;
  }

  async open(ref: SegmentRef): Promise<SegmentReader> {
    const reader =
      this.#readers.get(ref) ?? (await SegmentReader.open(this.#device, this.#fsid, ref, this.#cache));
    this.#readers.delete(ref);
    this.#readers.set(ref, reader);
    const [oldest] = this.#readers.values();
    if (oldest !== undefined && this.#readers.size > READERS_MAX) {
      this.#readers.delete(oldest.ref);
      oldest.close();
    }
    return reader;
  }

  /** @param last - The caller will go on up to this block. */
  async ofBlock(ref: SegmentRef, number: number, last: number = number): Promise<readonly Row[]> {
    const reader = await this.open(ref);
    if (last > number && reader.cachedBlock(number) === undefined)
      await readAhead(reader, { first: number, last });
    const block = reader.cachedBlock(number) ?? (await reader.loadBlock(number));
    const position = noPosition();
    return Array.from({ length: block.itemCount }, (_, row) => {
      block.pointAt(row, position);
      const key = keyAt(position);
      return {
        key,
        cut: cutsOf(ref, seqAt(position)).cut,
        bytes: ROW_FIELDS_BYTES + key.length + Math.max(0, position.valueLength),
      };
    });
  }
}

async function readAhead(
  reader: SegmentReader,
  { first, last }: Readonly<Record<"first" | "last", number>>,
): Promise<void> {
  let end = first;
  for (
    let bytes = reader.blockBytes(end);
    end < last && bytes < READ_AHEAD_BYTES;
    bytes += reader.blockBytes(end)
  )
    end += 1;
  for (const [index, block] of (await reader.readBlocks(first, end)).entries())
    reader.keep(first + index, block);
}
