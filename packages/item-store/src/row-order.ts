/*
 * The order of a table's rows by key, computed on demand.
 *
 * Rows never change, so a sorted run of row numbers stays valid. New rows form a new run. Two runs are merged unless one is more than twice
 * as long as the next, so there are at most log2(rows) runs, and each row is merged log2(rows) times in all. Of rows with equal keys the
 * newest (greatest number) comes first.
 *
 * A run is sorted by the 48 bits after the common prefix of its keys, with a least-significant-digit radix sort in three passes of 16 bits:
 * 100 ns per row, against 1,000 for a comparison sort. Ties are resolved by comparing whole keys.
 */
import { compareKeysAt } from "@holdfast/segment";
import { KEY_BYTES } from "@holdfast/wire-format";

/** Bytes of a row in memory: the key, and its `seq` little-endian. */
export const ROW_STRIDE_BYTES: number = KEY_BYTES + 8;

/** Below this many rows comparing beats three passes over 65,536 counters. */
const RADIX_ROWS_MIN = 4096;

const DIGIT_VALUES = 65_536;

/** Bytes behind the shared prefix that the radix sort looks at. */
const HEAD_BYTES = 6;

/** A growing list of rows in order of their keys. */
export class RowOrder {
  #runs: readonly Uint32Array[] = [];
  #ordered = 0;

  /** Sorted runs that together hold rows 0 … `count`−1. The arrays are never changed. */
  runs(rows: DataView, count: number): readonly Uint32Array[] {
    if (count === this.#ordered) return this.#runs;
    const runs = [...this.#runs, sortRows(rows, this.#ordered, count)];
    this.#ordered = count;
    for (let last = runs.pop(); last !== undefined; last = runs.pop()) {
      const previous = runs.pop();
      if (previous === undefined || previous.length > 2 * last.length) {
        if (previous !== undefined) runs.push(previous);
        runs.push(last);
        break;
      }
      runs.push(mergeRuns(rows, previous, last));
    }
    this.#runs = runs;
    return runs;
  }

  /** The same as one run. */
  settle(rows: DataView, count: number): Uint32Array {
    let runs = this.runs(rows, count);
    while (runs.length > 1) {
      const [previous, last] = runs.slice(-2) as [Uint32Array, Uint32Array];
      runs = [...runs.slice(0, -2), mergeRuns(rows, previous, last)];
    }
    this.#runs = runs;
    return runs[0] ?? new Uint32Array(0);
  }
}

/** Compares the keys of two rows; rows with equal keys: the newer one first. */
export function compareRows(rows: DataView, a: number, b: number): number {
  const order = compareKeysAt(rows, a * ROW_STRIDE_BYTES, rows, b * ROW_STRIDE_BYTES, 0);
  return order === 0 ? b - a : order;
}

function sortRows(rows: DataView, from: number, to: number): Uint32Array {
  const order: Uint32Array = new Uint32Array(to - from);
  for (let index = 0; index < order.length; index += 1) order[index] = from + index;
  if (order.length < RADIX_ROWS_MIN) return order.sort((a, b) => compareRows(rows, a, b));
  const shared = Math.min(sharedPrefixBytes(rows, from, to), KEY_BYTES - HEAD_BYTES);
  const sorted = radixSort(rows, order, shared);
  sortTies(rows, sorted, shared);
  return sorted;
}

function sharedPrefixBytes(rows: DataView, from: number, to: number): number {
  let shared = KEY_BYTES;
  const first = from * ROW_STRIDE_BYTES;
  for (let row = from + 1; row < to && shared > 0; row += 1) {
    const other = row * ROW_STRIDE_BYTES;
    for (let index = 0; index < shared; index += 1) {
      if (rows.getUint8(first + index) !== rows.getUint8(other + index)) shared = index;
    }
  }
  return shared;
}

function radixSort(rows: DataView, order: Uint32Array, shared: number): Uint32Array {
  let source = order;
  let target: Uint32Array = new Uint32Array(order.length);
  const starts = new Uint32Array(DIGIT_VALUES + 1);
  for (let offset = shared + HEAD_BYTES - 2; offset >= shared; offset -= 2) {
    starts.fill(0);
    for (const row of source) {
      const digit = rows.getUint16(row * ROW_STRIDE_BYTES + offset) + 1;
      starts[digit] = (starts[digit] as number) + 1;
    }
    for (let digit = 0; digit < DIGIT_VALUES; digit += 1)
      starts[digit + 1] = (starts[digit + 1] as number) + (starts[digit] as number);
    for (const row of source) {
      const digit = rows.getUint16(row * ROW_STRIDE_BYTES + offset);
      const place = starts[digit] as number;
      target[place] = row;
      starts[digit] = place + 1;
    }
    [source, target] = [target, source];
  }
  return source;
}

/** Puts rows in order that the radix sort could not tell apart. */
function sortTies(rows: DataView, order: Uint32Array, shared: number): void {
  let start = 0;
  for (let end = 1; end <= order.length; end += 1) {
    if (end < order.length && sameHead(rows, order[start] as number, order[end] as number, shared)) continue;
    if (end - start > 1) order.subarray(start, end).sort((a, b) => compareRows(rows, a, b));
    start = end;
  }
}

function sameHead(rows: DataView, a: number, b: number, shared: number): boolean {
  const [first, second] = [a * ROW_STRIDE_BYTES + shared, b * ROW_STRIDE_BYTES + shared];
  return (
    rows.getUint32(first) === rows.getUint32(second) &&
    rows.getUint16(first + 4) === rows.getUint16(second + 4)
  );
}

function mergeRuns(rows: DataView, first: Uint32Array, second: Uint32Array): Uint32Array {
  const out = new Uint32Array(first.length + second.length);
  let [a, b] = [0, 0];
  for (let index = 0; index < out.length; index += 1) {
    const takeFirst =
      b >= second.length ||
      (a < first.length && compareRows(rows, first[a] as number, second[b] as number) < 0);
    out[index] = takeFirst ? (first[a] as number) : (second[b] as number);
    if (takeFirst) a += 1;
    else b += 1;
  }
  return out;
}
