/*
 * A walk over the items of one segment.
 *
 * The range is turned into rows once per data block, so a step inside a block compares nothing.
 */
import type { KeyRange } from "@holdfast/wire-format";
import { CursorAtPosition, noPosition, type PositionedCursor } from "./item-cursor.ts";
import type { ItemPosition } from "./item-position.ts";
import type { DataBlock } from "./data-block.ts";
import { KeyProbe } from "./key-probe.ts";
import type { BlockSource } from "./read-ahead.ts";
import type { SegmentIndex } from "./segment-index.ts";

/** Shared by all cursors, since making one costs more than a search. Never used across an await. */
const PROBE = new KeyProbe();

/** Called when a data block cannot be read. It resolves with that block from another source, or with undefined to skip the block. */
export type PassBlock = (number: number, error: unknown) => Promise<DataBlock | undefined>;

/** The keys and the direction of a walk. The range is valid, and nobody changes it. */
export interface BlockWalk {
  readonly range: KeyRange;
  readonly isReverse?: boolean;
  /** True if the caller keeps nothing of the rows. Reading a block from the page cache again then costs less than caching it. */
  readonly isPassing?: boolean | undefined;
  /** Lets the walk pass blocks that cannot be read. */
  readonly pass?: PassBlock | undefined;
}

/** A cursor over the items of one segment within a range of keys. */
export class SegmentCursor extends CursorAtPosition implements PositionedCursor {
  readonly position: ItemPosition = noPosition();
  readonly #source: BlockSource;
  readonly #range: KeyRange;
  readonly #isReverse: boolean;
  /** Data blocks that hold the range's ends; `#lowest` > `#highest` when the range is empty. */
  readonly #lowest: number;
  readonly #highest: number;
  readonly #pass: PassBlock | undefined;
  #block: DataBlock | undefined;
  #nextBlock: number;
  /** The index of the next row to visit in the current data block. `#left` counts the rows that remain. */
  #row = 0;
  #left = 0;

  constructor(index: SegmentIndex, source: BlockSource, { range, isReverse = false, pass }: BlockWalk) {
    super();
    this.#source = source;
    this.#isReverse = isReverse;
    this.#range = range;
    this.#pass = pass;
    this.#lowest = Math.max(0, index.blockOf(PROBE.setBound(range.start)));
    this.#highest = index.blockOf(PROBE.setBound(range.end));
    this.#nextBlock = isReverse ? this.#highest : this.#lowest;
  }

  nextSync(): boolean | undefined {
    while (this.#left === 0) {
      if (this.#source.firstFrom !== undefined)
        this.#nextBlock = this.#source.firstFrom(this.#nextBlock) ?? this.#highest + 1;
      if (this.#nextBlock < this.#lowest || this.#nextBlock > this.#highest) {
        this.#source.end?.();
        return false;
      }
      const block = this.#source.peek(this.#nextBlock, this.#isReverse ? this.#lowest : this.#highest);
      if (block === undefined) return undefined;
      this.#enter(block);
    }
    // The cast is safe: the count of remaining rows is above 0 only once a block has been loaded.
    (this.#block as DataBlock).pointAt(this.#row, this.position);
    this.#row += this.#isReverse ? -1 : 1;
    this.#left -= 1;
    return true;
  }

  async next(): Promise<boolean> {
    for (;;) {
      const hasItem = this.nextSync();
      if (hasItem !== undefined) return hasItem;
      const limit = this.#isReverse ? this.#lowest : this.#highest;
      // The block is used as soon as it is loaded, because the cache may evict it before a later look-up.
      try {
        this.#enter(await this.#source.load(this.#nextBlock, limit));
      } catch (error) {
        if (this.#pass === undefined) throw error;
        const block = await this.#pass(this.#nextBlock, error);
        if (block !== undefined) this.#enter(block);
        else this.#nextBlock += this.#isReverse ? -1 : 1;
      }
    }
  }

  #enter(block: DataBlock): void {
    const number = this.#nextBlock;
    const { start, end } = this.#range;
    const from =
      number === this.#lowest ? block.lowerBound(PROBE.setBound(start).view, 0, PROBE.tailLength) : 0;
    const to =
      number === this.#highest
        ? block.upperBound(PROBE.setBound(end).view, 0, PROBE.tailLength)
        : block.itemCount;
    this.#block = block;
    this.#left = Math.max(0, to - from);
    this.#row = this.#isReverse ? to - 1 : from;
    this.#nextBlock += this.#isReverse ? -1 : 1;
  }
}
