/*
 * The check of rules E7 and E8: has a later term been announced?
 *
 * Reads X and Y of the following terms up to a pristine one. Touched terms form a prefix, so the check sees every later term that was
 * announced before the read began, however high. An unreadable block, or a block of another lap, counts as an announcement.
 *
 * The check crosses the seam to the next bank once that bank is ready, which is before any candidate may enter it (T4).
 */
import { type BlocksRead, type NextId, type ReadBlocks, TermSlotReading } from "./block-reading.ts";
import { lastTerm, type QuorumRegion, splitterBlock, useOf } from "./region.ts";
import { termAfter, type TermLimits, withExtents } from "./term-limits.ts";

/** Settings of a check. */
export interface CheckConfig {
  readonly region: QuorumRegion;
  /** The term whose successors are looked for. */
  readonly term: bigint;
  /** The term limits. Default: the end of the first lap. */
  readonly terms?: TermLimits | undefined;
}

/** How a check ends. */
export type CheckOutcome =
  /** No later term was announced when the check began. */
  | { readonly type: "confirmed" }
  /** A later term is announced or unreadable. */
  | { readonly type: "deposed"; readonly by: bigint };

/** The effects of a check. */
export type CheckEffect = ReadBlocks | CheckOutcome;

/** Terms per read after the first. They are needed only if a candidate gave up half-way. */
const NEXT_TERMS = 8;

/** One check. It serves all callers that asked before its first read began. */
export class Check {
  /** It keeps no reference to the blocks that it is given, so their memory can be reused at once. */
  readonly keepsNoBlocks = true;
  readonly #config: CheckConfig;
  readonly #nextId: NextId;
  readonly #terms: TermLimits | undefined;
  readonly #ready: bigint;
  /** The bank that is being read, as a region. */
  #use: QuorumRegion;
  #from: bigint;
  #to: bigint;
  #reading: TermSlotReading | undefined;

  constructor(config: CheckConfig, nextId: NextId) {
    this.#config = config;
    this.#nextId = nextId;
    const { region, term, terms } = config;
    this.#from = termAfter(region, terms, term);
    this.#to = this.#from;
    this.#terms = terms;
    this.#ready = terms?.ready ?? lastTerm(region);
    this.#use = config.region;
  }

  /** True if the check found no unused term: all terms up to the last ready one have been written to. */
  get hasReachedEnd(): boolean {
    return this.#from > this.#ready;
  }

  /** Takes one event and returns the effects it causes. */
  handle(event: { readonly type: "start" } | BlocksRead): readonly CheckEffect[] {
    switch (event.type) {
      case "start":
        return this.#read();
      case "blocks-read":
        return this.#afterRead(event);
    }
  }

  #read(): readonly CheckEffect[] {
    if (this.hasReachedEnd) return [{ type: "confirmed" }];
    this.#use = useOf(withExtents(this.#config.region, this.#terms), this.#from);
    const last = lastTerm(this.#use);
    if (this.#to > last) this.#to = last;
    const range = {
      address: splitterBlock(this.#use, this.#from),
      count: 2 * Number(this.#to - this.#from + 1n),
    };
    this.#reading = new TermSlotReading(this.#use, this.#nextId, [range]);
    return [this.#reading.request];
  }

  #afterRead(event: BlocksRead): readonly CheckEffect[] {
    const reading = this.#reading;
    if (reading === undefined) return [];
    const again = reading.accept(event);
    if (again !== undefined) return [again];
    for (let term = this.#from; term <= this.#to; term += 1n) {
      const address = splitterBlock(this.#use, term);
      const [x, y] = [reading.at(address), reading.at(address + 1n)];
      if (y.state !== "pristine" || x.state === "unreadable") return [{ type: "deposed", by: term }];
      if (x.state === "pristine") return [{ type: "confirmed" }];
    }
    this.#from = termAfter(this.#config.region, this.#terms, this.#to);
    this.#to = this.#from + BigInt(NEXT_TERMS) - 1n;
    return this.#read();
  }
}
