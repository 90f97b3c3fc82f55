/*
 * Shows the living items of a range to a function, where the cursor finds them. A key is copied only on demand, always into the same buffer, and each
 * value stays where it is. So an item needs no object of its own.
 */
import { KIB } from "@holdfast/environment/internal";
import {
  copyWords,
  type ItemPosition,
  LIFETIME_BYTES,
  lifetimeAt,
  type PositionedCursor,
} from "@holdfast/segment/internal";
import { KEY_BYTES, type KeyRange } from "@holdfast/wire-format/internal";
import { HEAD_BYTES, hasUserKeyAt, USER_KEY_BYTES_MAX, USER_KEY_OFFSET } from "../keys/user-key.ts";
import type { ReadView } from "./read-view.ts";
import { inSameReadView } from "./walk.ts";

/** An item during its visit. Its key is the beginning of `key`, and its value a part of `values`. Each view shows the same memory. */
export interface Row {
  readonly key: Uint8Array;
  readonly keyView: DataView;
  readonly values: Uint8Array;
  readonly valuesView: DataView;
  readonly valueStart: number;
  readonly valueEnd: number;
  readonly mayExpire: boolean;
  /** Fills `key`, and returns its length. */
  loadKey(): number;
}

/** It is an object and no closure, because optimised code is thrown away when its function is another closure than before. */
export interface RowVisitor {
  /** False to end the visit. */
  see(row: Row): boolean;
}

/** The items of a range, one visit after another. */
export interface RowCursor {
  /** Shows the next items, until the visitor ends the visit, or a few milliseconds' worth have passed. Resolves with false at the end. */
  visit(visitor: RowVisitor): Promise<boolean>;
  close(): Promise<void> | undefined;
}

/** A visit ends after so many bytes. A row counts some bytes beside its value, also if it is deleted. */
const [VISIT_BYTES_MAX, ROW_BYTES] = [96 * KIB, 64];

/** The items of a range in a read view, which must have no ephemeral item. */
export class VisitedRows implements RowCursor, Row {
  readonly key: Uint8Array = new Uint8Array(USER_KEY_BYTES_MAX);
  readonly keyView: DataView = new DataView(this.key.buffer);
  values: Uint8Array = this.key;
  valuesView: DataView = this.keyView;
  valueStart = 0;
  valueEnd = 0;
  mayExpire = false;
  readonly #readView: ReadView;
  readonly #range: KeyRange | undefined;
  readonly #isReverse: boolean;
  readonly #isPassing: boolean;
  #cursor: PositionedCursor | undefined;
  #position: ItemPosition | undefined;
  #bytesLeft = 0;
  /** The numbers of the items that were shown, and of those that the present cursor has passed. */
  #shownCount = 0;
  #passedCount = 0;

  /** @param isPassing - If true, the blocks are read as for a count, which caches few of them. */
  constructor(
    readView: ReadView,
    { range, isReverse }: { readonly range: KeyRange | undefined; readonly isReverse: boolean },
    isPassing: boolean,
  ) {
    [this.#readView, this.#range, this.#isReverse, this.#isPassing] = [readView, range, isReverse, isPassing];
  }

  visit(visitor: RowVisitor): Promise<boolean> {
    return inSameReadView(this.#readView, async () => {
      // A cursor that has failed is not used again. Its successor passes the items that were shown.
      const cursor = this.#cursor ?? this.#open();
      this.#cursor = undefined;
      this.#bytesLeft = VISIT_BYTES_MAX;
      if (cursor === undefined) return false;
      for (let hasRow = cursor.nextSync(); this.#bytesLeft > 0; hasRow = this.#show(cursor, visitor))
        if (!(hasRow ?? (await cursor.next()))) return false;
      this.#cursor = cursor;
      this.#readView.sources.check();
      return true;
    });
  }

  loadKey(): number {
    // The cast is safe: a visitor gets the row only after it has a position.
    const { row, rowOffset, tails = row, tailOffset = 0, tailLength = 0 } = this.#position as ItemPosition;
    copyWords(row, rowOffset + USER_KEY_OFFSET, this.keyView, 0, HEAD_BYTES);
    copyWords(tails, tailOffset, this.keyView, HEAD_BYTES, tailLength);
    return tailLength > 0 ? HEAD_BYTES + tailLength : row.getUint8(rowOffset + KEY_BYTES - 1);
  }

  close(): undefined {
    this.#cursor = undefined;
  }

  /** Shows the row of the cursor, and those after it that need no wait. It returns what `nextSync` last gave. */
  #show(cursor: PositionedCursor, visitor: RowVisitor): boolean | undefined {
    for (;;) {
      const { position } = cursor;
      this.#bytesLeft -= ROW_BYTES + position.valueLength;
      if (this.#take(position) && (this.#passedCount += 1) > this.#shownCount) {
        this.#shownCount += 1;
        if (!visitor.see(this)) this.#bytesLeft = 0;
      }
      const hasNext = this.#bytesLeft > 0 ? cursor.nextSync() : undefined;
      if (hasNext !== true) return hasNext;
    }
  }

  #open(): PositionedCursor | undefined {
    this.#passedCount = 0;
    return (
      this.#range && this.#readView.cursor(this.#range, this.#isReverse, this.#isPassing ? "counted" : "lent")
    );
  }

  /** False for a row that is deleted or has expired. */
  #take(position: ItemPosition): boolean {
    if (position.valueLength < 0 || !hasUserKeyAt(position)) return false;
    const lifetime = lifetimeAt(position);
    if (lifetime !== undefined && this.#readView.isAlive(lifetime) !== true) return false;
    const { values } = (this.#position = position);
    this.mayExpire = lifetime !== undefined;
    if (values !== this.valuesView) {
      this.valuesView = values;
      this.values = new Uint8Array(values.buffer, values.byteOffset, values.byteLength);
    }
    this.valueStart = position.valueOffset + (lifetime === undefined ? 0 : LIFETIME_BYTES);
    this.valueEnd = position.valueOffset + position.valueLength;
    return true;
  }
}
