/*
 * Shows the living items of a range to a function, where the cursor finds them. Each is copied into the same two buffers, so it needs no
 * object of its own.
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

/** An item during its visit. The buffers are longer than its key and its value. */
export interface Row {
  readonly key: Uint8Array;
  readonly keyLength: number;
  readonly value: Uint8Array;
  readonly valueLength: number;
  readonly mayExpire: boolean;
}

/** The items of a range, one visit after another. */
export interface RowCursor {
  /** Shows the next items, until `see` returns false or a few milliseconds' worth have passed. Resolves with false at the end. */
  visit(see: (row: Row) => boolean): Promise<boolean>;
  close(): Promise<void> | undefined;
}

/** A visit ends after so many bytes. A row counts some bytes beside its value, also if it is deleted. */
const [VISIT_BYTES_MAX, ROW_BYTES] = [256 * KIB, 64];

/** Below this, words are copied one by one, which is faster than making a view for a bulk copy. */
const BULK_COPY_BYTES = 256;

/** The items of a range in a read view, which must have no ephemeral item. */
export class VisitedRows implements RowCursor, Row {
  readonly key: Uint8Array = new Uint8Array(USER_KEY_BYTES_MAX);
  keyLength = 0;
  value: Uint8Array = new Uint8Array(KIB);
  valueLength = 0;
  mayExpire = false;
  readonly #keyView: DataView = new DataView(this.key.buffer);
  #valueView: DataView = new DataView(this.value.buffer);
  readonly #readView: ReadView;
  readonly #keys: DatasetKeys;
  readonly #range: KeyRange | undefined;
  readonly #isReverse: boolean;
  #cursor: PositionedCursor | undefined;

  constructor(
    readView: ReadView,
    keys: DatasetKeys,
    { range, isReverse }: { readonly range: KeyRange | undefined; readonly isReverse: boolean },
  ) {
    [this.#readView, this.#keys, this.#range, this.#isReverse] = [readView, keys, range, isReverse];
  }

  visit(see: (row: Row) => boolean): Promise<boolean> {
    return inSameReadView(this.#readView, async () => {
      // A cursor that has failed is not used again. Its successor begins behind the last item that was shown.
      const cursor = this.#cursor ?? this.#open();
      this.#cursor = undefined;
      for (let sizeBytes = 0; sizeBytes < VISIT_BYTES_MAX;) {
        if (cursor === undefined || !(cursor.nextSync() ?? (await cursor.next()))) return false;
        const { position } = cursor;
        sizeBytes += ROW_BYTES + position.valueLength;
        if (this.#take(position) && !see(this)) break;
      }
      this.#cursor = cursor;
      this.#readView.sources.check();
      return true;
    });
  }

  close(): undefined {
    this.#cursor = undefined;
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
    copyWords(row, rowOffset + USER_KEY_OFFSET, this.#keyView, 0, HEAD_BYTES);
    copyWords(tails, tailOffset, this.#keyView, HEAD_BYTES, tailLength);
    this.keyLength = tailLength > 0 ? HEAD_BYTES + tailLength : row.getUint8(rowOffset + KEY_BYTES - 1);
    this.mayExpire = lifetime !== undefined;
    const headerBytes = lifetime === undefined ? 0 : LIFETIME_BYTES;
    const start = position.valueOffset + headerBytes;
    const length = (this.valueLength = position.valueLength - headerBytes);
    if (length > this.value.length)
      this.#valueView = new DataView((this.value = new Uint8Array(2 * length)).buffer);
    if (length <= BULK_COPY_BYTES) copyWords(values, start, this.#valueView, 0, length);
    else this.value.set(new Uint8Array(values.buffer, values.byteOffset + start, length));
    return true;
  }
}
