/*
 * Which cuts the rows of each data block have (V12 in docs/internals/protocols/snapshots.md).
 *
 * Bounds would not do: after merges nearly every block has a row from before the wanted cuts, and one from after them. The list of a block
 * holds the steps from its greatest cut down to each other one, then 0. A step has 7 bits in each byte, the lowest first.
 */
import { ROW_BYTES, ROW_SEQ } from "./format.ts";
import type { SegmentCuts } from "./summary-extension.ts";

/** The cuts from `from` up to, but not including, `to`. */
export interface CutWindow {
  readonly from: number;
  readonly to: number;
}

/** Added to each byte of a step but the last. */
const MORE = 128;

const STEP_BYTES_MAX = 5;

/** A segment whose rows all have one cut needs no lists. */
export function hasCutLists(cuts: SegmentCuts | undefined): boolean {
  return cuts?.isFixed === false && cuts.min !== cuts.max;
}

/** Collects the lists of one segment. */
export class CutListsBuilder {
  readonly #bytes: number[] = [];
  #min = Infinity;
  #max = 0;

  get cuts(): SegmentCuts {
    return { min: this.#min, max: this.#max, isFixed: false };
  }

  /** What the segment stores. */
  get bytes(): readonly number[] {
    return hasCutLists(this.cuts) ? this.#bytes : [];
  }

  /** The most bytes after so many more rows. */
  sizeWith(rowCount: number): number {
    return this.#bytes.length + rowCount * STEP_BYTES_MAX;
  }

  /** Adds the list of the next data block, and returns its greatest cut. */
  add(rows: DataView, rowCount: number): number {
    const cuts = fallingCuts(rows, rowCount);
    const greatest = cuts[0] ?? 0;
    let last = greatest;
    for (const cut of cuts) {
      for (let step = last - cut; step > 0; step >>>= 7)
        this.#bytes.push(step < MORE ? step : MORE + (step % MORE));
      last = cut;
    }
    this.#bytes.push(0);
    this.#min = Math.min(this.#min, last);
    this.#max = Math.max(this.#max, greatest);
    return greatest;
  }
}

/** Reads lists in the order of their blocks. Behind the last byte all are empty. */
export class CutListsReader {
  readonly #bytes: Uint8Array;
  #offset = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** True if the next block, which has this greatest cut, has one in the window. */
  nextHas(greatest: number, { from, to }: CutWindow): boolean {
    let cut = greatest;
    for (let step = this.#step(); step > 0; step = this.#step()) if (cut >= to) cut -= step;
    return from <= cut && cut < to;
  }

  #step(): number {
    let step = 0;
    for (let unit = 1; this.#offset < this.#bytes.length; unit *= MORE) {
      const byte = this.#bytes[this.#offset] ?? 0;
      this.#offset += 1;
      step += unit * (byte % MORE);
      if (byte < MORE) break;
    }
    return step;
  }
}

function fallingCuts(rows: DataView, rowCount: number): readonly number[] {
  const cuts: number[] = [];
  for (let row = 0, last = -1; row < rowCount; row += 1) {
    const cut = rows.getUint32(row * ROW_BYTES + ROW_SEQ + 4, true);
    if (cut !== last && !cuts.includes(cut)) cuts.push(cut);
    last = cut;
  }
  return cuts.sort((a, b) => b - a);
}
