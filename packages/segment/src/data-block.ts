/*
 * One data block in memory. Nothing is decoded: rows are looked at where they stand.
 *
 * The rows share a prefix (their first and last key do), so a search compares one 32-bit word, the one behind that
 * prefix, and looks further only when those are equal. A key that is searched for has its tail right behind its head.
 */
import { KEY_BYTES } from "@holdfast/wire-format/stable";
import type { ItemPosition } from "./item-position.ts";
import {
  DATA_HEADER_BYTES,
  ROW_BYTES,
  ROW_SEQ,
  ROW_TAIL_LENGTH,
  ROW_VALUE_LENGTH,
  ROW_VALUE_OFFSET,
  TOMBSTONE,
} from "./format.ts";
import { compareKeysAt, compareTailsAt, sharedPrefixAt } from "./key-probe.ts";

/** A verified data block. */
export class DataBlock {
  /** All its bytes. */
  readonly view: DataView;
  /** Items in it, at least 1. */
  readonly itemCount: number;
  /** Where its rows start. */
  readonly rowsOffset: number;
  /** True once its memory is known never to be written again. */
  isLasting = false;
  readonly #prefix: number;

  constructor(view: DataView, itemCount: number) {
    this.view = view;
    this.itemCount = itemCount;
    this.rowsOffset = view.byteLength - itemCount * ROW_BYTES;
    this.#prefix = sharedPrefixAt(view, this.rowsOffset, view, view.byteLength - ROW_BYTES);
  }

  /** Number of rows whose key is smaller than the key at `offset` of `key`. */
  lowerBound(key: DataView, offset: number, tailLength = 0): number {
    const prefix = this.#prefix;
    const view = this.view;
    const rowsOffset = this.rowsOffset;
    for (let at = 0; at < prefix; at += 4) {
      const row = view.getUint32(rowsOffset + at);
      const wanted = key.getUint32(offset + at);
      if (row !== wanted) return row < wanted ? this.itemCount : 0;
    }
    const head = key.getUint32(offset + prefix);
    let low = 0;
    let high = this.itemCount;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const row = rowsOffset + middle * ROW_BYTES;
      const rowHead = view.getUint32(row + prefix);
      const isSmaller =
        rowHead === head
          ? (compareKeysAt(view, row, key, offset, prefix + 4) ||
              this.#compareTail(row, key, offset, tailLength)) < 0
          : rowHead < head;
      if (isSmaller) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Number of rows whose key is smaller than or equal to the key at `offset` of `key`. */
  upperBound(key: DataView, offset: number, tailLength = 0): number {
    const row = this.lowerBound(key, offset, tailLength);
    return row < this.itemCount && this.holdsAt(row, key, offset, tailLength) ? row + 1 : row;
  }

  /** True when row `row` has the key at `offset` of `key`. */
  holdsAt(row: number, key: DataView, offset: number, tailLength = 0): boolean {
    const at = this.rowsOffset + row * ROW_BYTES;
    return (
      compareKeysAt(this.view, at, key, offset, 0) === 0 &&
      this.#compareTail(at, key, offset, tailLength) === 0
    );
  }

  /** Points a position at row `row`. */
  pointAt(row: number, position: ItemPosition): void {
    const { view } = this;
    const offset = this.rowsOffset + row * ROW_BYTES;
    const length = view.getUint32(offset + ROW_VALUE_LENGTH, true);
    position.isLasting = this.isLasting;
    position.row = view;
    position.rowOffset = offset;
    position.values = view;
    position.valueOffset = view.getUint16(offset + ROW_VALUE_OFFSET, true);
    position.tails = view;
    position.tailLength = view.getUint16(offset + ROW_TAIL_LENGTH, true);
    position.tailOffset = position.valueOffset - position.tailLength;
    position.valueLength = length === TOMBSTONE ? -1 : length;
  }

  /** Gives each row this cut and this `since`. */
  stamp(cut: number): void {
    const { view } = this;
    for (let at = this.rowsOffset + ROW_SEQ; at < view.byteLength; at += ROW_BYTES) {
      view.setUint32(at, cut, true);
      view.setUint32(at + 4, cut, true);
    }
  }

  /** The same block in memory of its own. */
  copy(): DataBlock {
    const { buffer, byteOffset, byteLength } = this.view;
    return new DataBlock(new DataView(buffer.slice(byteOffset, byteOffset + byteLength)), this.itemCount);
  }

  #compareTail(rowOffset: number, key: DataView, offset: number, tailLength: number): number {
    const { view } = this;
    const length = view.getUint16(rowOffset + ROW_TAIL_LENGTH, true);
    const start = view.getUint16(rowOffset + ROW_VALUE_OFFSET, true) - length;
    return compareTailsAt(view, start, length, key, offset + KEY_BYTES, tailLength);
  }
}

/** Segment id, block number and item count, as a data block's header names them. */
export interface DataHeader {
  readonly segment: bigint;
  readonly number: number;
  readonly itemCount: number;
}

/** Writes the header at `offset`. */
export function writeDataHeader(view: DataView, offset: number, header: DataHeader): void {
  view.setBigUint64(offset, header.segment, true);
  view.setUint32(offset + 8, header.number, true);
  view.setUint32(offset + 12, header.itemCount, true);
}

/** The block in `view` if it says that it is the one expected and its rows fit into it. */
export function openDataBlock(view: DataView, segment: bigint, number: number): DataBlock | undefined {
  const itemCount = view.getUint32(12, true);
  const isMeant =
    view.getBigUint64(0, true) === segment &&
    view.getUint32(8, true) === number &&
    itemCount > 0 &&
    DATA_HEADER_BYTES + itemCount * ROW_BYTES <= view.byteLength;
  return isMeant ? new DataBlock(view, itemCount) : undefined;
}
