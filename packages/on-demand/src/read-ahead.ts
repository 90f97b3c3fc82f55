/* Recognises sequential reading, and says how far to fetch ahead of it. Random reads cause no prefetch. */
import { pieceWithin } from "./pieces.ts";
import { type ByteRange, roundUp } from "./ranges.ts";

/** Sequential runs that are followed in one open object: a mount shares it among programs. */
const RUNS_MAX = 16;

/** The prefetch is this many times as long as the run so far. */
const GROWTH = 4;

/** A range to fetch, and where the sequential reading began. */
export interface AheadRange extends ByteRange {
  readonly runStart: number;
}

interface SequentialRead {
  readonly start: number;
  /** The end of the first call, until a second call continues it. */
  bound: number;
  position: number;
  aheadEnd: number;
}

/** Tracks the reads of one open object to decide which ranges to prefetch. */
export class ReadAhead {
  readonly #size: number;
  readonly #aheadBytesMax: number;
  /** The most recent one first. */
  readonly #runs: SequentialRead[] = [];

  constructor({ size, aheadBytesMax }: { readonly size: number; readonly aheadBytesMax: number }) {
    this.#size = size;
    this.#aheadBytesMax = aheadBytesMax;
  }

  /** Notes one part of a call that reads up to `callEnd`. Returns a range if the prefetch has to advance. */
  read({ start, end }: ByteRange, callEnd: number): AheadRange | undefined {
    // Parallel reads of one sequential reader arrive slightly out of order.
    const run = this.#runs.find(
      (known) => start >= known.start && Math.abs(start - known.position) <= 2 * (end - start),
    ) ?? { start, bound: callEnd, position: end, aheadEnd: end };
    this.#prefer(run);
    if (callEnd > run.bound) run.bound = this.#size;
    run.position = Math.max(run.position, end);
    const aheadBytes = Math.min(this.#aheadBytesMax, GROWTH * (run.position - run.start));
    // Whole steps keep both the messages and the pieces few.
    const stepEnd = roundUp(run.position + aheadBytes, pieceWithin(aheadBytes / GROWTH));
    const aheadEnd = Math.min(run.bound, stepEnd);
    if (aheadEnd <= run.aheadEnd) return undefined;
    run.aheadEnd = aheadEnd;
    return aheadEnd > end ? { start, end: aheadEnd, runStart: run.start } : undefined;
  }

  /** Extends a missing range by the prefetch that follows it. A new server learns of the prefetch in this way. */
  widen({ start, end }: ByteRange): AheadRange {
    const run = this.#runs.find((known) => known.start < end && start < known.position);
    return { start, end: Math.max(end, run?.aheadEnd ?? end), runStart: run?.start ?? start };
  }

  #prefer(run: SequentialRead): void {
    const index = this.#runs.indexOf(run);
    this.#runs.splice(index < 0 ? RUNS_MAX - 1 : index, 1);
    this.#runs.unshift(run);
  }
}
