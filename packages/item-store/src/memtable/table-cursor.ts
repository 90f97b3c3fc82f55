/*
 * Walks the sorted runs of a table in key order, forward or backward, the newest row of each key only.
 *
 * The runs are few (log2 of the rows) and each is an array of row numbers, so finding the next row compares one
 * key per run. Everything it looks at never changes, so a cursor is a snapshot.
 */
import {
  CursorAtPosition,
  type ItemPosition,
  type PositionedCursor,
  compareKeysAt,
  KeyProbe,
  noPosition,
} from "@holdfast/segment/internal";
import { checkKey, compareBytes, type Key, type KeyRange } from "@holdfast/wire-format/internal";
import { ROW_STRIDE_BYTES } from "./row-order.ts";

/** The methods of a table that a cursor uses. */
export interface TableRows {
  keyAt(row: number): Key;
  locate(row: number, position: ItemPosition): void;
  /** Order of two rows whose heads are equal. */
  compareTails(a: number, b: number): number;
}

/** Scratch probes for the bounds of the range. They are used only while a cursor is constructed. */
const START = new KeyProbe();
const END = new KeyProbe();

/** The items of a key range of one table, as they were when the cursor was made. */
export class TableCursor extends CursorAtPosition implements PositionedCursor {
  /** The position of the current item. */
  readonly position: ItemPosition = noPosition();
  readonly #table: TableRows;
  readonly #rows: DataView;
  readonly #runs: readonly Uint32Array[];
  readonly #isReverse: boolean;
  /** For each run, the next index to read, and the index at which to stop (exclusive). */
  readonly #places: number[] = [];
  readonly #stops: number[] = [];
  #row = -1;

  constructor(
    table: TableRows,
    runs: readonly Uint32Array[],
    rows: DataView,
    range: KeyRange,
    isReverse: boolean,
  ) {
    super();
    this.#table = table;
    this.#rows = rows;
    this.#runs = runs;
    this.#isReverse = isReverse;
    if (runs.length === 0) return;
    checkKey("key", range.start);
    checkKey("key", range.end);
    START.setBound(range.start);
    END.setBound(range.end);
    for (const run of runs) {
      const first = this.#firstPlace(run, START, false);
      const end = Math.max(first, this.#firstPlace(run, END, true));
      this.#places.push(isReverse ? end - 1 : first);
      this.#stops.push(isReverse ? first - 1 : end);
    }
  }

  /** Moves to the next item. Returns false if there is none. */
  nextSync(): boolean {
    const before = this.#row;
    for (;;) {
      const run = this.#bestRun();
      if (run < 0) return false;
      const row = this.#take(run);
      if (before >= 0 && this.#hasSameKey(before, row)) continue;
      this.#row = this.#isReverse ? this.#newestOfKey(row) : row;
      this.#table.locate(this.#row, this.position);
      return true;
    }
  }

  /** Like {@link nextSync}, but asynchronous, for callers that also read slower sources. */
  next(): Promise<boolean> {
    return Promise.resolve(this.nextSync());
  }

  /** The run whose next row comes first; −1 when all are at their end. */
  #bestRun(): number {
    let best = -1;
    let bestRow = 0;
    for (let run = 0; run < this.#runs.length; run += 1) {
      const place = this.#places[run] as number;
      if (place === this.#stops[run]) continue;
      const row = (this.#runs[run] as Uint32Array)[place] as number;
      const isFirst = best < 0 || this.#isBefore(row, bestRow) !== this.#isReverse;
      if (!isFirst) continue;
      best = run;
      bestRow = row;
    }
    return best;
  }

  #take(run: number): number {
    const place = this.#places[run] as number;
    this.#places[run] = place + (this.#isReverse ? -1 : 1);
    return (this.#runs[run] as Uint32Array)[place] as number;
  }

  /** In reverse order the oldest row of a key comes first, so this skips ahead to the newest. */
  #newestOfKey(first: number): number {
    let row = first;
    for (;;) {
      const run = this.#bestRun();
      if (run < 0) return row;
      const next = (this.#runs[run] as Uint32Array)[this.#places[run] as number] as number;
      if (!this.#hasSameKey(row, next)) return row;
      row = this.#take(run);
    }
  }

  #hasSameKey(a: number, b: number): boolean {
    return this.#compareKeys(a, b) === 0;
  }

  /** Of rows with equal keys the newer one is first. */
  #isBefore(a: number, b: number): boolean {
    return (this.#compareKeys(a, b) || b - a) < 0;
  }

  #compareKeys(a: number, b: number): number {
    const order = compareKeysAt(this.#rows, a * ROW_STRIDE_BYTES, this.#rows, b * ROW_STRIDE_BYTES, 0);
    return order === 0 ? this.#table.compareTails(a, b) : order;
  }

  /** First place in `run` whose key is not below `key`, or, if `isAfter`, above it. */
  #firstPlace(run: Uint32Array, key: KeyProbe, isAfter: boolean): number {
    let low = 0;
    let high = run.length;
    // Most ranges have an open end, so the last row is tried first.
    for (let middle = high - 1; low < high; middle = (low + high) >>> 1) {
      const order = this.#compareWith(run[middle] as number, key);
      if (order < 0 || (isAfter && order === 0)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #compareWith(row: number, key: KeyProbe): number {
    return (
      compareKeysAt(this.#rows, row * ROW_STRIDE_BYTES, key.view, 0, 0) ||
      compareBytes(this.#table.keyAt(row), key.key)
    );
  }
}
