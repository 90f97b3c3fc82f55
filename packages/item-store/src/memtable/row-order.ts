/*
 * The order of a table's rows by key, computed on demand.
 *
 * Rows never change, so a sorted run of row numbers stays valid. New rows form a new run. Two runs are merged unless one is more than twice
 * as long as the next, so there are at most log2(rows) runs, and each row is merged log2(rows) times in all. Of rows with equal keys the
 * newest (greatest number) comes first.
 */
import { KEY_BYTES } from "@holdfast/wire-format/internal";
import { type RowKeys, sortRows, sortRowsInSteps } from "./row-sort.ts";

/**
 * Bytes of a row in memory: the key's head, the `seq` little-endian, and 16 bytes for the value's place, the lengths
 * and the hash.
 */
export const ROW_STRIDE_BYTES: number = KEY_BYTES + 24;

/** A growing list of rows in order of their keys. */
export class RowOrder {
  #runs: readonly Uint32Array[] = [];
  #ordered = 0;

  /** Sorted runs that together hold rows 0 … `count`−1. The arrays are never changed. */
  runs(keys: RowKeys, count: number): readonly Uint32Array[] {
    if (count === this.#ordered) return this.#runs;
    const runs = [...this.#runs, sortRows(keys, this.#ordered, count)];
    this.#ordered = count;
    for (let last = runs.pop(); last !== undefined; last = runs.pop()) {
      const previous = runs.pop();
      if (previous === undefined || previous.length > 2 * last.length) {
        if (previous !== undefined) runs.push(previous);
        runs.push(last);
        break;
      }
      runs.push(mergeRuns(keys, previous, last));
    }
    this.#runs = runs;
    return runs;
  }

  /** Does the work of {@link settle} in short steps. */
  async prepare(keys: RowKeys, count: number, pause: () => Promise<void>): Promise<void> {
    if (count === this.#ordered && this.#runs.length <= 1) return;
    const run = await sortRowsInSteps(keys, count, pause);
    // Runs that were made meanwhile are dropped; rows behind `count` are then sorted again.
    this.#runs = [run];
    this.#ordered = count;
  }

  /** Rows 0 … `count`−1 as one run. */
  settle(keys: RowKeys, count: number): Uint32Array {
    let runs = this.runs(keys, count);
    while (runs.length > 1) {
      const [previous, last] = runs.slice(-2) as [Uint32Array, Uint32Array];
      runs = [...runs.slice(0, -2), mergeRuns(keys, previous, last)];
    }
    this.#runs = runs;
    return runs[0] ?? new Uint32Array(0);
  }
}

function mergeRuns(keys: RowKeys, first: Uint32Array, second: Uint32Array): Uint32Array {
  const out = new Uint32Array(first.length + second.length);
  let [a, b] = [0, 0];
  for (let index = 0; index < out.length; index += 1) {
    const takeFirst =
      b >= second.length || (a < first.length && keys.compare(first[a] as number, second[b] as number) < 0);
    out[index] = takeFirst ? (first[a] as number) : (second[b] as number);
    if (takeFirst) a += 1;
    else b += 1;
  }
  return out;
}
