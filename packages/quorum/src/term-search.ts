/*
 * The walk of rule E1 within one bank: from a term that is known to be touched up to the first pristine one.
 *
 * Touched terms form a prefix, so a few probes can narrow down an end that is far from the start. Probing only finds a better starting
 * point. From there on, the splitter and the records of every term are read.
 */
import { invariant } from "@holdfast/environment";
import {
  type BlockRange,
  type BlocksRead,
  type NextId,
  type ReadBlocks,
  TermSlotReading,
} from "./block-reading.ts";
import { type CommitRecordFinding, newestWithin } from "./commit-record-search.ts";
import { firstTerm, lastTerm, type QuorumRegion, recordBlock, splitterBlock } from "./region.ts";
import type { TermSlotState } from "./term-slot.ts";

/** The findings of a walk in the terms that it read. */
export interface TermWindow {
  /** Terms below {@link free} that look pristine, or might, to a reader of X and Y. Each must be marked before it is passed. */
  readonly unmarked: readonly bigint[];
  /** The first pristine term; undefined when there is none up to {@link last}. */
  readonly free: bigint | undefined;
  /** The last term that was looked at. */
  readonly last: bigint;
  /** The highest term with a bid that was read, if any. It and all lower terms are touched. */
  readonly marked: bigint | undefined;
  /** The highest term with a bid of the whole search, if it has no announcement. Its bid may not be stable. */
  readonly unannounced?: bigint | undefined;
  /** The newest record among the terms read below {@link free}. It is "none" if there is no free term. */
  readonly newest: CommitRecordFinding;
  /** True if the first of these terms is marked. That is a first sign that the slots belong to this volume. */
  readonly isFirstMarked: boolean;
  /** True if the slots have begun another lap already, or not yet begun this one. */
  readonly isOfAnotherLap: boolean;
  /** True if the device returned no block of these terms, so their state is unknown. */
  readonly isBlind: boolean;
}

/** Terms per window: enough to pass the terms of a few lost elections, and small enough for one read. */
const WINDOW_TERMS = 8;

/** The records of this many terms below the window are read too. Lost elections leave no records, so the newest record is just below them. */
const RECORD_TERMS_BELOW = 4n;

/** Terms probed at once while far away: three rounds narrow 4,096 terms to one window. */
const PROBE_COUNT = 8n;

const NOTHING_KNOWN: Omit<TermWindow, "last"> = {
  unmarked: [],
  free: undefined,
  marked: undefined,
  newest: { type: "none" },
  isFirstMarked: false,
  isOfAnotherLap: false,
  isBlind: true,
};

/** Looks for the first pristine term of one bank. */
export class TermSearch {
  readonly #region: QuorumRegion;
  readonly #nextId: NextId;
  #low: bigint;
  #high: bigint;
  #probes: readonly bigint[] = [];
  #reading: TermSlotReading;
  #unannounced: bigint | undefined;
  #window: TermWindow | undefined;

  /**
   * @param region - The terms of one bank.
   * @param from - A term that is known to be touched, or the first.
   */
  constructor(region: QuorumRegion, nextId: NextId, from: bigint) {
    invariant(from >= firstTerm(region) && from <= lastTerm(region), `term ${from} exists`);
    this.#region = region;
    this.#nextId = nextId;
    this.#low = from;
    this.#high = lastTerm(region) + 1n;
    this.#reading = this.#readWindow();
  }

  /** The first read to perform. */
  get request(): ReadBlocks {
    return this.#reading.request;
  }

  /** The result. Available only after {@link accept} has returned undefined. */
  get window(): TermWindow {
    invariant(this.#window !== undefined, "the walk has come to its end");
    return this.#window;
  }

  /** Takes an answer; returns the next read, or undefined when {@link window} is known. */
  accept(event: BlocksRead): ReadBlocks | undefined {
    const again = this.#reading.accept(event);
    if (again !== undefined) return again;
    if (this.#probes.length === 0) return this.#judgeWindow();
    this.#judgeProbes();
    return this.#readNext();
  }

  #judgeWindow(): ReadBlocks | undefined {
    const last = this.#windowEnd();
    if (this.#windowRanges(this.#low).every((range) => this.#reading.isWithheld(range))) {
      this.#window = { ...NOTHING_KNOWN, last };
      return undefined;
    }
    if (this.#isOfAnotherLap()) {
      this.#window = { ...NOTHING_KNOWN, last, isBlind: false, isOfAnotherLap: true };
      return undefined;
    }
    const unmarked: bigint[] = [];
    let [free, marked]: (bigint | undefined)[] = [];
    for (let term = this.#low; term <= last && free === undefined; term += 1n) {
      const state = this.#judgeTerm(term);
      if (state === "pristine") free = term;
      if (state === "unmarked") unmarked.push(term);
      if (this.#hasBid(term)) marked = term;
    }
    if (marked !== undefined)
      this.#unannounced = this.#splitterStates(marked)[1]?.state === "mark" ? undefined : marked;
    if (free === this.#low && free > firstTerm(this.#region)) return this.#startOver();
    if (free !== undefined || unmarked.length > 0 || last === lastTerm(this.#region)) {
      const newest = this.#newestBelow(free);
      const isFirstMarked = this.#splitterStates(firstTerm(this.#region)).some(
        ({ state }) => state === "mark",
      );
      const isOfAnotherLap = false;
      this.#window = {
        unmarked,
        free,
        last,
        marked,
        unannounced: this.#unannounced,
        newest,
        isFirstMarked,
        isOfAnotherLap,
        isBlind: false,
      };
      return undefined;
    }
    this.#low = last;
    // The window has passed the end that the probes found, so other candidates have touched more terms since.
    if (this.#high <= last) this.#high = lastTerm(this.#region) + 1n;
    return this.#readNext();
  }

  /** The start was not touched after all: the hint was wrong. */
  #startOver(): ReadBlocks {
    this.#low = firstTerm(this.#region);
    this.#high = lastTerm(this.#region) + 1n;
    return this.#readNext();
  }

  /**
   * The first slot of a bank is the first to begin a lap. A single block of an earlier lap is a late write, unless no splitter of the window is
   * of this lap: the first slot may be damaged.
   */
  #isOfAnotherLap(): boolean {
    const splitters = [...this.#splitterStates(firstTerm(this.#region))];
    if (this.#reading.isLate || splitters.every(isOfEarlierLap)) return true;
    for (let term = this.#low; term <= this.#windowEnd(); term += 1n)
      splitters.push(...this.#splitterStates(term));
    return splitters.every(({ state }) => state === "unreadable") && splitters.some(isOfEarlierLap);
  }

  #newestBelow(free: bigint | undefined): CommitRecordFinding {
    if (free === undefined) return { type: "none" };
    return newestWithin(this.#region, this.#reading, { top: free - 1n, bottom: this.#recordsBottom() });
  }

  #judgeTerm(term: bigint): "touched" | "pristine" | "unmarked" {
    const splitter = this.#splitterStates(term);
    if (splitter.some(({ state }) => state === "unreadable")) return "unmarked";
    if (splitter.some(({ state }) => state === "mark")) return "touched";
    const records = ([0, 1] as const).flatMap((copy) => {
      const address = recordBlock(this.#region, term, copy);
      return [this.#reading.at(address), this.#reading.at(address + 1n)];
    });
    return records.every(({ state }) => state === "pristine") ? "pristine" : "unmarked";
  }

  #judgeProbes(): void {
    for (const term of this.#probes) if (term > this.#low && this.#hasBid(term)) this.#low = term;
    this.#high = this.#probes.find((term) => term > this.#low) ?? this.#high;
    this.#probes = [];
  }

  /** A term without a bid proves nothing about lower terms: it may have been left out when its bank was prepared. */
  #hasBid(term: bigint): boolean {
    return this.#splitterStates(term).some((slot) => slot.state === "mark" && !slot.mark.isVoid);
  }

  #splitterStates(term: bigint): readonly TermSlotState[] {
    const x = splitterBlock(this.#region, term);
    return [this.#reading.at(x), this.#reading.at(x + 1n)];
  }

  #readNext(): ReadBlocks {
    const gap = this.#high - this.#low;
    if (gap <= BigInt(WINDOW_TERMS)) {
      this.#reading = this.#readWindow();
      return this.#reading.request;
    }
    const step = gap / (PROBE_COUNT + 1n) > 0n ? gap / (PROBE_COUNT + 1n) : 1n;
    this.#probes = Array.from(
      { length: Number(PROBE_COUNT) },
      (_, index) => this.#low + step * BigInt(index + 1),
    ).filter((term) => term < this.#high);
    const ranges = this.#probes.map((term) => ({ address: splitterBlock(this.#region, term), count: 2 }));
    this.#reading = new TermSlotReading(this.#region, this.#nextId, ranges);
    return this.#reading.request;
  }

  #readWindow(): TermSlotReading {
    const ranges = this.#windowRanges(this.#recordsBottom());
    const first = firstTerm(this.#region);
    if (this.#low > first) ranges.push({ address: splitterBlock(this.#region, first), count: 2 });
    return new TermSlotReading(this.#region, this.#nextId, ranges);
  }

  /** The splitters of the window, and the records from a term on. */
  #windowRanges(recordsFrom: bigint): BlockRange[] {
    const blocksFrom = (term: bigint): number => 2 * Number(this.#windowEnd() - term + 1n);
    const records = ([0, 1] as const).map((copy) => recordBlock(this.#region, recordsFrom, copy));
    return [
      { address: splitterBlock(this.#region, this.#low), count: blocksFrom(this.#low) },
      ...records.map((address) => ({ address, count: blocksFrom(recordsFrom) })),
    ];
  }

  #recordsBottom(): bigint {
    const bottom = this.#low - RECORD_TERMS_BELOW;
    const first = firstTerm(this.#region);
    return bottom > first ? bottom : first;
  }

  #windowEnd(): bigint {
    const end = this.#low + BigInt(WINDOW_TERMS) - 1n;
    const last = lastTerm(this.#region);
    return end < last ? end : last;
  }
}

function isOfEarlierLap(slot: TermSlotState): boolean {
  return slot.state === "unreadable" && slot.lap === "earlier";
}
