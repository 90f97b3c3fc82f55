/*
 * Shows the living items of a range to a function, where the cursor finds them. Each key is copied into the same buffer, and each value stays where
 * it is. So an item needs no object of its own.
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
import { rest } from "../keys/key-ranges.ts";
import {
  type DatasetKeys,
  HEAD_BYTES,
  hasUserKeyAt,
  USER_KEY_BYTES_MAX,
  USER_KEY_OFFSET,
} from "../keys/user-key.ts";
import type { ReadView } from "./read-view.ts";
import { inSameReadView } from "./walk.ts";

/** An item during its visit. Its key is the beginning of `key`, and its value a part of `values`. Each view shows the same memory. */
export interface Row {
  readonly key: Uint8Array;
  readonly keyView: DataView;
  readonly keyLength: number;
  readonly values: Uint8Array;
  readonly valuesView: DataView;
  readonly valueStart: number;
  readonly valueEnd: number;
  readonly mayExpire: boolean;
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
const [VISIT_BYTES_MAX, ROW_BYTES] = [256 * KIB, 64];

/** The items of a range in a read view, which must have no ephemeral item. */
export class VisitedRows implements RowCursor, Row {
  readonly key: Uint8Array = new Uint8Array(USER_KEY_BYTES_MAX);
  readonly keyView: DataView = new DataView(this.key.buffer);
  keyLength = 0;
  values: Uint8Array = this.key;
  valuesView: DataView = this.keyView;
  valueStart = 0;
  valueEnd = 0;
  mayExpire = false;
  readonly #readView: ReadView;
  readonly #keys: DatasetKeys;
  readonly #range: KeyRange | undefined;
  readonly #isReverse: boolean;
  #cursor: PositionedCursor | undefined;
  #bytesLeft = 0;

  constructor(
    readView: ReadView,
    keys: DatasetKeys,
    { range, isReverse }: { readonly range: KeyRange | undefined; readonly isReverse: boolean },
  ) {
    [this.#readView, this.#keys, this.#range, this.#isReverse] = [readView, keys, range, isReverse];
  }

  visit(visitor: RowVisitor): Promise<boolean> {
    return inSameReadView(this.#readView, async () => {
      // A cursor that has failed is not used again. Its successor begins behind the last item that was shown.
      const cursor = this.#cursor ?? this.#open();
      this.#cursor = undefined;
      this.#bytesLeft = VISIT_BYTES_MAX;
      while (this.#bytesLeft > 0) {
        if (cursor === undefined || !(cursor.nextSync() ?? (await cursor.next()))) return false;
        if (!this.#show(cursor, visitor)) return false;
      }
      this.#cursor = cursor;
      this.#readView.sources.check();
      return true;
    });
  }

  close(): undefined {
    this.#cursor = undefined;
  }

  /** Shows the row of the cursor, and those after it that need no wait. False at the end of the range. */
  #show(cursor: PositionedCursor, visitor: RowVisitor): boolean {
    for (;;) {
      const { position } = cursor;
      this.#bytesLeft -= ROW_BYTES + position.valueLength;
      if (this.#take(position) && !visitor.see(this)) this.#bytesLeft = 0;
      const hasNext = this.#bytesLeft > 0 ? cursor.nextSync() : undefined;
      if (hasNext !== true) return hasNext === undefined;
    }
  }

  #open(): PositionedCursor | undefined {
    const last = this.keyLength === 0 ? undefined : this.#keys.key(this.key.subarray(0, this.keyLength));
    const left = this.#range && rest(this.#range, last, this.#isReverse);
    return left && this.#readView.cursor(left, this.#isReverse, "lent");
  }

  /** False for a row that is deleted or has expired. */
  #take(position: ItemPosition): boolean {
    if (position.valueLength < 0 || !hasUserKeyAt(position)) return false;
    const lifetime = lifetimeAt(position);
    if (lifetime !== undefined && this.#readView.isAlive(lifetime) !== true) return false;
    const { row, rowOffset, tails = row, tailOffset = 0, tailLength = 0, values } = position;
    copyWords(row, rowOffset + USER_KEY_OFFSET, this.keyView, 0, HEAD_BYTES);
    copyWords(tails, tailOffset, this.keyView, HEAD_BYTES, tailLength);
    this.keyLength = tailLength > 0 ? HEAD_BYTES + tailLength : row.getUint8(rowOffset + KEY_BYTES - 1);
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
