/*
 * The walk of rule E1 across seams: finds the bank in which terms are being won, and the first pristine term there.
 *
 * A candidate that knows no term starts at the region's first term. If that slot is in a later lap, the splitters at the start of each bank
 * show the current laps. If a bank has no pristine term, the walk continues in the next bank, provided that the newest record has opened it
 * or a candidate has reached it. The second case is needed because the winner of a bank's last term may have adopted a record from before
 * the opening.
 *
 * The next bank may be in an extent (T7). The walk learns of the extent from that record, and looks for the newest lap there.
 */
import { invariant } from "@holdfast/environment";
import type { BlocksRead, NextId, ReadBlocks } from "./block-reading.ts";
import { type CommitRecordFinding, CommitRecordSearch } from "./commit-record-search.ts";
import {
  areaOf,
  bankOf,
  banksCount,
  firstTerm,
  lastTerm,
  placeOf,
  type QuorumRegion,
  useOf,
} from "./region.ts";
import { limitsBy, termAfter, withExtents } from "./term-limits.ts";
import { TermSearch, type TermWindow } from "./term-search.ts";
import { recordTerm, splitterLap } from "./term-slot.ts";

/** The position at which a walk ended. */
export interface WalkEnd extends TermWindow {
  /** The region with the extents that the walk has entered. */
  readonly region: QuorumRegion;
  /** The terms of the bank that it ended in. */
  readonly use: QuorumRegion;
  /** True: no term is pristine, and no other bank is open. */
  readonly isExhausted: boolean;
  /** Why it is not known whether another bank is open; undefined otherwise. */
  readonly obstacle: Exclude<CommitRecordFinding, { readonly type: "found" }> | undefined;
}

/** Options of a walk. */
export interface WalkOptions {
  readonly region: QuorumRegion;
  /** A term that is known to be touched; the region's first when none is known. */
  readonly from: bigint;
  /** The walk stops at terms above this one that must be marked before they are passed. A read-only walk gives undefined and passes them. */
  readonly markedUpTo: bigint | undefined;
}

type Step =
  | { readonly type: "search"; readonly search: TermSearch }
  | { readonly type: "locate"; readonly request: ReadBlocks }
  | { readonly type: "follow"; readonly records: CommitRecordSearch; readonly window: TermWindow };

/** The position of a walk before it entered a bank that is not known to be open. */
interface ClosedSeam {
  readonly window: TermWindow;
  readonly region: QuorumRegion;
}

/**
 * Slots at the start of each bank that are read to find its lap. All of them may have been left out, so each retry multiplies their number
 * by this value.
 */
const LOCATED_TERMS = 8;
const LOCATED_GROWTH = 16;

/** With at least this many slots, locating the bank first saves more reads than it costs. */
const FAR_TERMS = 256;

/** How often the slots may begin another lap before the walk reaches them. More often indicates a faulty device. */
const LOCATIONS_MAX = 3;

/** One walk. */
export class TermWalk {
  /** It keeps no reference to the blocks that it is given, so their memory can be reused at once. */
  readonly keepsNoBlocks = true;
  readonly #options: WalkOptions;
  readonly #nextId: NextId;
  #region: QuorumRegion;
  #use: QuorumRegion;
  #locations = 0;
  #marked: bigint | undefined;
  #unannounced: bigint | undefined;
  /** True once it has gone over a seam. */
  #hasCrossed = false;
  /** The end of a bank whose successor is ready but not known to be open. */
  #closed: ClosedSeam | undefined;
  /** A damaged record at the seam. An older record may still lead on, and the damage is harmless if later terms have been won. */
  #damage: WalkEnd["obstacle"];
  #step: Step;
  #end: WalkEnd | undefined;

  constructor(options: WalkOptions, nextId: NextId) {
    this.#options = options;
    this.#nextId = nextId;
    const { region, from } = options;
    this.#region = region;
    this.#use = useOf(region, from);
    const isFar = from === firstTerm(region) && region.termsMax >= FAR_TERMS;
    this.#step = isFar
      ? { type: "locate", request: this.#locate() }
      : { type: "search", search: new TermSearch(this.#use, nextId, from) };
  }

  /** The first read to perform. */
  get request(): ReadBlocks {
    const step = this.#step;
    switch (step.type) {
      case "search":
        return step.search.request;
      case "locate":
        return step.request;
      case "follow":
        return step.records.request;
    }
  }

  /** The result. Available only after {@link accept} has returned undefined. */
  get end(): WalkEnd {
    invariant(this.#end !== undefined, "the walk has come to its end");
    return this.#end;
  }

  /** Takes an answer; returns the next read, or undefined when {@link end} is known. */
  accept(event: BlocksRead): ReadBlocks | undefined {
    const step = this.#step;
    switch (step.type) {
      case "search": {
        const next = step.search.accept(event);
        return next === undefined ? this.#afterSearch(step.search.window) : next;
      }
      case "locate":
        return this.#afterLocate(step.request, event);
      case "follow": {
        const next = step.records.accept(event);
        return next === undefined ? this.#afterFollow(step.window, step.records.finding) : next;
      }
    }
  }

  #afterSearch(found: TermWindow): ReadBlocks | undefined {
    const window = this.#isStartUntouched(found) ? { ...found, isOfAnotherLap: true } : found;
    if (window.isOfAnotherLap && this.#locations < LOCATIONS_MAX) {
      const request = this.#locate();
      this.#step = { type: "locate", request };
      return request;
    }
    const { free, last, isBlind, unmarked } = window;
    this.#marked = window.marked ?? this.#marked;
    if ((window.marked ?? window.unannounced) !== undefined) this.#unannounced = window.unannounced;
    if (this.#closed !== undefined && window.marked === undefined) return this.#stopAtSeam(this.#closed);
    this.#closed = undefined;
    const { markedUpTo } = this.#options;
    const stops = markedUpTo !== undefined && unmarked.some((term) => term > markedUpTo);
    const isAtSeam = free === undefined && last === lastTerm(this.#use) && !isBlind && !window.isOfAnotherLap;
    if (isAtSeam && !stops) return this.#follow(window);
    if (free === undefined && unmarked.length > 0 && !stops) return this.#search(this.#use, last);
    return this.#finish(window);
  }

  /**
   * True if the walk began in an empty bank, so its starting term was never touched. A bank's first term may be reached only across the
   * seam. Otherwise lower terms would stay pristine, and checks stop at a pristine term.
   */
  #isStartUntouched({ free }: TermWindow): boolean {
    const first = firstTerm(this.#use);
    return free === first && first !== firstTerm(this.#options.region) && !this.#hasCrossed;
  }

  /** Over the seam, if a server has opened the next bank (E1, T4). All are open in the first lap. */
  #follow(window: TermWindow): ReadBlocks | undefined {
    const region = this.#region;
    if (window.last < lastTerm(region)) return this.#cross(useOf(region, window.last + 1n));
    this.#damage = undefined;
    return this.#readRecords(window, window.last);
  }

  #readRecords(window: TermWindow, top: bigint): ReadBlocks {
    const records = new CommitRecordSearch({ region: this.#region }, this.#nextId, top);
    this.#step = { type: "follow", records, window };
    return records.request;
  }

  #afterFollow(window: TermWindow, finding: CommitRecordFinding): ReadBlocks | undefined {
    const region = this.#region;
    if (finding.type === "corrupt" && finding.term > firstTerm(this.#use)) {
      this.#damage ??= finding;
      return this.#readRecords(window, finding.term - 1n);
    }
    if (finding.type !== "found") return this.#finish(window, { obstacle: this.#damage ?? finding });
    const terms = limitsBy(region, finding.record);
    if (terms.ready <= window.last) return this.#stopAtSeam({ window, region });
    if (terms.open <= window.last || this.#damage !== undefined) this.#closed = { window, region };
    if (terms.extents.length > (region.extents?.length ?? 0)) this.#region = withExtents(region, terms);
    if (terms.extents.at(-1)?.seam === window.last) this.#locations = 0;
    return this.#cross(useOf(this.#region, termAfter(region, terms, window.last)));
  }

  #cross(use: QuorumRegion): ReadBlocks {
    this.#hasCrossed = true;
    return this.#search(use);
  }

  #stopAtSeam({ window, region }: ClosedSeam): undefined {
    this.#region = region;
    this.#use = useOf(region, window.last);
    return this.#finish(window, { isExhausted: this.#damage === undefined, obstacle: this.#damage });
  }

  get #area(): QuorumRegion {
    return areaOf(this.#region, firstTerm(this.#use));
  }

  #locate(): ReadBlocks {
    const area = this.#area;
    const terms = LOCATED_TERMS * LOCATED_GROWTH ** this.#locations;
    this.#locations += 1;
    const banks = Array.from({ length: banksCount(area) }, (_, bank) => bankOf(area, 0, bank));
    const ranges = banks.flatMap(({ slotsBlock, recordsCopyBlock, termsMax }) => {
      // The marks of a bank's only term may be damaged. Its record shows the bid too.
      const starts = this.#locations === 1 ? [slotsBlock] : [slotsBlock, recordsCopyBlock];
      return starts.map((address) => ({ address, count: 2 * Math.min(terms, termsMax) }));
    });
    const request = { type: "read-blocks", id: this.#nextId(), ranges, attempt: 1 } as const;
    return request;
  }

  /** Goes on in the last bank with a term with a bid. Later banks may be prepared, in part or for terms that were given up. */
  #afterLocate({ ranges }: ReadBlocks, { blocks }: BlocksRead): ReadBlocks {
    const area = this.#area;
    let newest = bankOf(area, 0, 0);
    const alone = { ...area, extents: [] };
    let index = 0;
    for (const range of ranges) {
      for (let offset = 0; offset < range.count; offset += 1) {
        const term = termWithBid(area, range.address + BigInt(offset), blocks[index]);
        index += 1;
        if (term < firstTerm(area)) continue;
        const use = useOf(alone, term);
        if (use.termBase > newest.termBase) newest = use;
        // A bid after the seam proves that the next bank was opened.
        if (this.#closed !== undefined && use.termBase >= this.#closed.window.last) this.#closed = undefined;
      }
    }
    return this.#search(newest);
  }

  #search(use: QuorumRegion, from: bigint = firstTerm(use)): ReadBlocks {
    this.#use = use;
    const search = new TermSearch(use, this.#nextId, from);
    this.#step = { type: "search", search };
    return search.request;
  }

  #finish(window: TermWindow, more: Partial<Pick<WalkEnd, "isExhausted" | "obstacle">> = {}): undefined {
    this.#end = {
      region: this.#region,
      use: this.#use,
      isExhausted: false,
      obstacle: undefined,
      ...window,
      ...more,
      marked: this.#marked,
      unannounced: this.#unannounced,
    };
    return undefined;
  }
}

/** The term, of whatever lap, that a block of an area proves to have a bid; 0 if there is none. */
function termWithBid(area: QuorumRegion, address: bigint, block: Uint8Array | undefined): bigint {
  const { kind, term } = placeOf(area, address);
  if (kind === "record") return recordTerm(area, address, block);
  const lap = splitterLap(area, address, block);
  return lap?.hasBid === true ? term + BigInt((lap.generation - area.generation) * area.termsMax) : 0n;
}
