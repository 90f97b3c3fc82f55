/*
 * The reading of rule E5: finds the newest record below a term. It searches downwards, and crosses the seam into the previous bank.
 *
 * A record is written to copy 0 and, once that is durable, to copy 1. A crash therefore damages at most one copy. If both copies of a half
 * are damaged, the half may have held a committed record. If that could be the newest record, the search fails, because using an older
 * record would lose acknowledged data.
 *
 * A record that the device wrote to the other copy's block is still valid: its writer issued it after all earlier records were committed.
 * The block itself counts as damaged, because its former content is lost and may have been newer.
 *
 * A block of an earlier lap is a late write, and also counts as damaged. If all four blocks of a slot are of earlier laps, the slot was
 * left out when its bank was prepared, and is ignored (T5). A block of a later lap shows that the reader's view is out of date.
 *
 * A preparation may have stopped half-way, and its terms may have been given up (T6). The partly prepared slots then hold no record, but
 * torn writes can make them look damaged. So damage is ignored if the newest record of the lower banks shows that this bank was never
 * opened to candidates. A commit that opened it would be that record, or an older record that it adopted.
 */
import { type BlocksRead, type NextId, type ReadBlocks, TermSlotReading } from "./block-reading.ts";
import type { CommitRecord } from "./commit-record.ts";
import { BANKS_MAX, firstTerm, type QuorumRegion, recordBlock, termAtOrBelow, useOf } from "./region.ts";
import { isNeverOpened } from "./term-limits.ts";
import type { TermSlotState } from "./term-slot.ts";

/** The result of a search. */
export type CommitRecordFinding =
  | { readonly type: "found"; readonly record: CommitRecord }
  | { readonly type: "corrupt"; readonly term: bigint }
  /** The device returned no block. The device or the path to it has failed, and the state of the records is unknown. */
  | { readonly type: "blind"; readonly term: bigint }
  /** The slots of this term have already been reused. */
  | { readonly type: "late"; readonly term: bigint }
  | { readonly type: "none" };

/** The content of a half after both copies are read: a record, nothing, or damage in both copies. */
type HalfFinding = CommitRecord | "empty" | "corrupt";

/** Where to look. */
export interface CommitRecordSearchConfig {
  readonly region: QuorumRegion;
}

/** Terms read at first; the newest record is nearly always in one of the terms just below. */
const FIRST_TERMS = 4;

/** Terms read at once further down. */
const NEXT_TERMS = 32;

/** Looks for the newest record of the terms up to `top`. */
export class CommitRecordSearch {
  /** It keeps no reference to the blocks that it is given, so their memory can be reused at once. */
  readonly keepsNoBlocks = true;
  readonly #region: QuorumRegion;
  readonly #nextId: NextId;
  /** The bank that contains {@link #top}, as a region. */
  #use: QuorumRegion;
  #top: bigint;
  #bottom: bigint;
  #reading: TermSlotReading;
  #finding: CommitRecordFinding = { type: "none" };
  /** The highest damaged term of each bank on the way. */
  readonly #damaged: bigint[] = [];

  /** @param top - The highest term to look at. */
  constructor(config: CommitRecordSearchConfig, nextId: NextId, top: bigint) {
    const { region } = config;
    this.#region = region;
    this.#nextId = nextId;
    this.#top = termAtOrBelow(region, top);
    this.#use = useOf(region, this.#top);
    this.#bottom = bottomOf(this.#use, this.#top, FIRST_TERMS);
    this.#reading = this.#readTerms();
  }

  /** The first read to perform. */
  get request(): ReadBlocks {
    return this.#reading.request;
  }

  /** The result. Available only after {@link accept} has returned undefined. */
  get finding(): CommitRecordFinding {
    return this.#finding;
  }

  /** Takes an answer; returns the next read, or undefined when {@link finding} is known. */
  accept(event: BlocksRead): ReadBlocks | undefined {
    const again = this.#reading.accept(event);
    if (again !== undefined) return again;
    const place = { top: this.#top, bottom: this.#bottom };
    this.#finding = this.#reading.isBlind
      ? { type: "blind", term: this.#top }
      : newestWithin(this.#use, this.#reading, place);
    if (this.#finding.type === "corrupt") {
      this.#damaged.push(this.#finding.term);
      this.#bottom = firstTerm(this.#use);
    } else if (this.#finding.type !== "none") return this.#conclude();
    if (this.#bottom === firstTerm(this.#region) || this.#damaged.length > BANKS_MAX) return this.#conclude();
    this.#top = termAtOrBelow(this.#region, this.#bottom - 1n);
    this.#use = useOf(this.#region, this.#top);
    this.#bottom = bottomOf(this.#use, this.#top, NEXT_TERMS);
    this.#reading = this.#readTerms();
    return this.#reading.request;
  }

  #conclude(): undefined {
    const terms = this.#finding.type === "found" ? this.#finding.record.terms : undefined;
    const counts = (term: bigint): boolean =>
      terms === undefined || !isNeverOpened(this.#region, terms, term);
    const [term] = this.#damaged;
    if (term !== undefined && this.#damaged.some(counts)) this.#finding = { type: "corrupt", term };
    return undefined;
  }

  #readTerms(): TermSlotReading {
    const count = 2 * Number(this.#top - this.#bottom + 1n);
    const ranges = ([0, 1] as const).map((copy) => ({
      address: recordBlock(this.#use, this.#bottom, copy),
      count,
    }));
    return new TermSlotReading(this.#use, this.#nextId, ranges);
  }
}

/** Terms whose records were read. */
export interface TermSpan {
  readonly top: bigint;
  readonly bottom: bigint;
  /** Copies that count; both by default. */
  readonly copies?: readonly (0 | 1)[];
}

/** The newest record among some terms of one bank, if they have one. Both copies of their records must have been read. */
export function newestWithin(
  use: QuorumRegion,
  reading: TermSlotReading,
  { top, bottom, copies = [0, 1] }: TermSpan,
): CommitRecordFinding {
  for (let term = top; term >= bottom; term -= 1n) {
    const finding = newestOf(use, reading, { term, copies });
    if (finding.type !== "none") return finding;
  }
  return { type: "none" };
}

interface TermPlace {
  readonly term: bigint;
  readonly copies: readonly (0 | 1)[];
}

/** The newest record of one term whose four blocks were read. */
function newestOf(use: QuorumRegion, reading: TermSlotReading, place: TermPlace): CommitRecordFinding {
  const { term, copies } = place;
  const [first, second] = [recordBlock(use, term, 0), recordBlock(use, term, 1)];
  const slots = [first, first + 1n, second, second + 1n].map((address) => reading.at(address));
  if (slots.some((slot) => isOfLap(slot, "later"))) return { type: "late", term };
  if (isLeftOut(slots)) return { type: "none" };
  let newest: CommitRecord | undefined;
  for (const half of [0n, 1n]) {
    const finding = readHalf(use, reading, { term, copies, half });
    if (finding === "corrupt") return isHalfPrepared(slots) ? { type: "none" } : { type: "corrupt", term };
    if (finding !== "empty" && (newest === undefined || finding.seq > newest.seq)) newest = finding;
  }
  return newest === undefined ? { type: "none" } : { type: "found", record: newest };
}

/** True if no record block of the slot belongs to this lap (T5). */
function isLeftOut(slots: readonly TermSlotState[]): boolean {
  return slots.every(({ state }) => state === "unreadable") && slots.some((slot) => isOfLap(slot, "earlier"));
}

/**
 * A slot holds no record of this lap, and still holds blocks of an earlier one (T6). Copy 0 of half 0, the first of `slots`, does not count: a
 * late winner may have written it.
 */
function isHalfPrepared(slots: readonly TermSlotState[]): boolean {
  const isWritten = slots.some(({ state }) => state === "record" || state === "misplaced");
  return !isWritten && slots.slice(1).some((slot) => isOfLap(slot, "earlier"));
}

function isOfLap(slot: TermSlotState, lap: "earlier" | "later"): boolean {
  return slot.state === "unreadable" && slot.lap === lap;
}

function readHalf(
  use: QuorumRegion,
  reading: TermSlotReading,
  place: TermPlace & { readonly half: bigint },
): HalfFinding {
  const copies = place.copies.map((copy) => reading.at(recordBlock(use, place.term, copy) + place.half));
  let newest: CommitRecord | undefined;
  for (const copy of copies) {
    const isWritten = copy.state === "record" || copy.state === "misplaced";
    if (isWritten && (newest === undefined || copy.record.seq > newest.seq)) newest = copy.record;
  }
  if (copies.every(({ state }) => state === "unreadable" || state === "misplaced")) return "corrupt";
  return newest ?? "empty";
}

function bottomOf(use: QuorumRegion, top: bigint, termsCount: number): bigint {
  const bottom = top - BigInt(termsCount) + 1n;
  const first = firstTerm(use);
  return bottom > first ? bottom : first;
}
