/*
 * Blocks where a write of this process may still land, because the write failed or the device sent it twice.
 *
 * A late write could overwrite the data of the next owner. So the member marks these blocks when it returns them. The server
 * quarantines them, and their neighbours stay in use.
 */
import { type Extent, extentBetween, extentEnd, extentsOverlap } from "@holdfast/alloc-extent/internal";
import { BLOCK_BYTES } from "@holdfast/environment";
import { DRAIN_DOUBTS_MAX } from "@holdfast/volume/internal";

/** The most separate runs. Beyond this number they merge into one run, which includes the gaps. */
export const DOUBTFUL_RUNS_MAX: number = DRAIN_DOUBTS_MAX;

/** A set of doubtful blocks. */
export class DoubtfulBlocks {
  #runs: readonly Extent[] = [];

  /** The runs, in order. */
  get runs(): readonly Extent[] {
    return this.#runs;
  }

  /** Adds the blocks that a write touches. */
  add(offsetBytes: bigint, lengthBytes: number): void {
    const size = BigInt(BLOCK_BYTES);
    const end = (offsetBytes + BigInt(lengthBytes) + size - 1n) / size;
    this.#addRun(extentBetween(offsetBytes / size, end));
  }

  /** Adds all blocks of another set. */
  addAll(others: DoubtfulBlocks): void {
    for (const run of others.#runs) this.#addRun(run);
  }

  #addRun(added: Extent): void {
    const [before, after]: [Extent[], Extent[]] = [[], []];
    let [start, end] = [added.start, extentEnd(added)];
    for (const run of this.#runs) {
      if (extentEnd(run) < start) before.push(run);
      else if (run.start > end) after.push(run);
      else {
        if (run.start < start) start = run.start;
        if (extentEnd(run) > end) end = extentEnd(run);
      }
    }
    const runs = [...before, extentBetween(start, end), ...after];
    const [first, last] = [runs[0], runs.at(-1)];
    if (runs.length <= DOUBTFUL_RUNS_MAX || first === undefined || last === undefined) this.#runs = runs;
    else this.#runs = [extentBetween(first.start, extentEnd(last))];
  }

  /** Splits an extent into its doubtful runs and the remaining runs. */
  split(extent: Extent): { readonly doubtful: readonly Extent[]; readonly quiet: readonly Extent[] } {
    const [doubtful, quiet]: [Extent[], Extent[]] = [[], []];
    let from = extent.start;
    for (const run of this.#runs) {
      if (!extentsOverlap(run, extent)) continue;
      const start = run.start > from ? run.start : from;
      const end = extentEnd(run) < extentEnd(extent) ? extentEnd(run) : extentEnd(extent);
      if (start > from) quiet.push(extentBetween(from, start));
      doubtful.push(extentBetween(start, end));
      from = end;
    }
    if (from < extentEnd(extent)) quiet.push(extentBetween(from, extentEnd(extent)));
    return { doubtful, quiet };
  }
}
