/*
 * The rows of one segment that were written between two cuts.
 *
 * Each row is shown with its cut alone as its seq, whether the cut stands in the row or in the segment's reference. A merge by seq then
 * picks the greatest cut, and among equal cuts the first source (V4).
 */
import {
  CursorAtPosition,
  type CutWindow,
  type ItemPosition,
  noPosition,
  type PositionedCursor,
  type SegmentRef,
} from "@holdfast/segment/internal";
import { KEY_BYTES } from "@holdfast/wire-format/internal";

/** The offset of the cut in a row: the upper half of the seq. */
const ROW_CUT = KEY_BYTES + 4;

/** False if the reference shows that no row of the segment is in the window. */
export function mayHaveRowsIn({ cuts }: SegmentRef, { from, to }: CutWindow): boolean {
  const max = cuts?.max ?? 0;
  return from <= max && from < to && (cuts?.min ?? max) < to;
}

/** The cut of a row of this segment. */
export function cutAt({ cuts }: SegmentRef, { row, rowOffset }: ItemPosition): number {
  return cuts?.isFixed === false ? row.getUint32(rowOffset + ROW_CUT, true) : (cuts?.max ?? 0);
}

/** Leaves out the rows outside of a window. */
export class WindowCursor extends CursorAtPosition implements PositionedCursor {
  readonly position: ItemPosition = noPosition();
  readonly #rows: PositionedCursor;
  readonly #ref: SegmentRef;
  readonly #window: CutWindow;

  constructor(rows: PositionedCursor, ref: SegmentRef, window: CutWindow) {
    super();
    this.#rows = rows;
    this.#ref = ref;
    this.#window = window;
    this.position.row = new DataView(new ArrayBuffer(ROW_CUT + 4));
  }

  nextSync(): boolean | undefined {
    for (;;) {
      const hasRow = this.#rows.nextSync();
      if (hasRow !== true || this.#admit()) return hasRow;
    }
  }

  async next(): Promise<boolean> {
    for (;;) {
      const hasRow = this.nextSync();
      if (hasRow !== undefined) return hasRow;
      if (!(await this.#rows.next())) return false;
      if (this.#admit()) return true;
    }
  }

  #admit(): boolean {
    const source = this.#rows.position;
    const cut = cutAt(this.#ref, source);
    if (cut < this.#window.from || cut >= this.#window.to) return false;
    const { position } = this;
    for (let at = 0; at < KEY_BYTES; at += 4)
      position.row.setInt32(at, source.row.getInt32(source.rowOffset + at, true), true);
    position.row.setUint32(ROW_CUT, cut, true);
    position.values = source.values;
    position.valueOffset = source.valueOffset;
    position.valueLength = source.valueLength;
    position.tails = source.tails ?? source.row;
    position.tailOffset = source.tailOffset ?? 0;
    position.tailLength = source.tailLength ?? 0;
    return true;
  }
}
