/*
 * One attempt at becoming the server: rules E1 to E5 of docs/internals/protocols/election.md.
 *
 * To save terms, an attempt makes two checks before it writes. If the first term, or a term on its way, is unreadable, it reads the start
 * of the slots: the device may hold another volume by now. It also reads the records, because a volume whose newest record is damaged
 * cannot use a server. Nothing from these early reads is adopted.
 *
 * A term is won with a splitter, which needs only reads and writes:
 *
 *   1. Write this attempt's bid, which has its nonce, to X.
 *   2. Read Y. If it is set, the attempt has lost.
 *   3. Write Y.
 *   4. Read back Y and X. If X holds another bid, the attempt has lost.
 *
 * At most one attempt wins a term, whatever is delayed. Each of two winners would have to write X before the other reads it, and yet after
 * the other has set Y. Y is also the announcement. The records of lower terms are read only once Y is durable. So if a server's check
 * missed the announcement, this attempt sees that server's record.
 *
 * The order of the effects is the proof. Do not change it without running docs/internals/protocols/election.pml again.
 */
import { invariant } from "@holdfast/environment";
import {
  type BlocksRead,
  countIds,
  type IoEffect,
  type IoEvent,
  type NextId,
  TermSlotReading,
} from "./block-reading.ts";
import { type CommitRecordFinding, CommitRecordSearch } from "./commit-record-search.ts";
import type { CommitRecord } from "./commit-record.ts";
import { CorruptionError, SplitterReadError, SplitterWriteError, TermsExhaustedError } from "./errors.ts";
import type { QuorumRemedies } from "./remedies.ts";
import { firstTerm, type QuorumRegion, splitterBlock, useOf } from "./region.ts";
import { isOfRenewedSlots } from "./term-limits.ts";
import { sealMark } from "./term-slot.ts";
import { TermWalk } from "./term-walk.ts";

/** Settings of one attempt. */
export interface ElectionConfig {
  readonly region: QuorumRegion;
  /** The candidate, not 0. */
  readonly rid: bigint;
  /**
   * The nonce: a random number that was never used before. It distinguishes this attempt from all others, including earlier attempts of the same
   * candidate.
   */
  readonly claim: bigint;
  /** A term known to be touched, where the walk begins; the first of the region when none is known. */
  readonly fromTerm: bigint;
  /**
   * The attempt yields if a term above this one has been written to, because a faster rival may already be the server.
   * If undefined, the attempt continues to the next free term. Safety does not depend on this (E0).
   */
  readonly yieldAbove: bigint | undefined;
  /** True if reads may return marks that are not stable (E11). */
  readonly isCached?: boolean | undefined;
  /** Replaces the advice of errors and warnings. */
  readonly remedies?: QuorumRemedies | undefined;
}

/** The events of an election. */
export type ElectionEvent = { readonly type: "start" } | IoEvent;

/** How an attempt ends. */
export type ElectionOutcome =
  /** This attempt is the only winner that the term will ever have. The term continues from the adopted record. */
  | { readonly type: "elected"; readonly term: bigint; readonly adopted: CommitRecord }
  /** Another candidate has reached or passed this term. Try again after a random time, if there is still no server. */
  | { readonly type: "lost"; readonly term: bigint }
  /** The attempt ends with an error. Another attempt is possible only after a splitter error of the category `retry`. */
  | {
      readonly type: "failed";
      readonly error: CorruptionError | TermsExhaustedError | SplitterWriteError | SplitterReadError;
    };

/** The effects of an election. */
export type ElectionEffect = IoEffect | ElectionOutcome;

/** The step that is waiting for an I/O result. */
type Step =
  | { readonly type: "idle" }
  | { readonly type: "walk"; readonly search: TermWalk }
  | { readonly type: "identify"; readonly reading: TermSlotReading; readonly search: TermWalk }
  | { readonly type: "foresee"; readonly records: CommitRecordSearch; readonly search: TermWalk }
  | { readonly type: "mark-void"; readonly search: TermWalk }
  | { readonly type: "confirm-void"; readonly reading: TermSlotReading; readonly search: TermWalk }
  | { readonly type: "bid-again"; readonly search: TermWalk }
  | { readonly type: "bid" | "announce" }
  | { readonly type: "look" | "confirm"; readonly reading: TermSlotReading }
  | { readonly type: "adopt"; readonly search: CommitRecordSearch };

/** Terms at the start of the slots that identify the volume and generation. mkfs and renewals write them first, together. */
const IDENTITY_TERMS = 8;

/** One attempt. Its steps follow one another; there is one effect at a time. */
export class Election {
  /** It keeps no reference to the blocks that it is given, so their memory can be reused at once. */
  readonly keepsNoBlocks = true;
  readonly #config: ElectionConfig;
  readonly #nextId: NextId = countIds();
  #step: Step = { type: "idle" };
  #marks: bigint[] = [];
  #unannounced: bigint | undefined;
  /** With the extents that the walk has entered. */
  #region: QuorumRegion;
  /** The bank that the walk has reached, as a region. */
  #use: QuorumRegion;
  #term = 0n;

  constructor(config: ElectionConfig) {
    this.#config = config;
    this.#region = config.region;
    this.#use = config.region;
  }

  /** Takes one event and returns the effects it causes, in the order they must happen. */
  handle(event: ElectionEvent): readonly ElectionEffect[] {
    switch (event.type) {
      case "start":
        invariant(this.#step.type === "idle", "an attempt starts once");
        return this.#walk(this.#config.fromTerm);
      case "blocks-read":
        return this.#afterRead(event);
      case "block-written":
        return this.#afterWrite();
      case "block-write-failed":
        return this.#afterFailedWrite(event.cause);
    }
  }

  /** To the first pristine term (E1). */
  #walk(from: bigint, markedUpTo = 0n): readonly ElectionEffect[] {
    const search = new TermWalk({ region: this.#region, from, markedUpTo }, this.#nextId);
    this.#step = { type: "walk", search };
    return [search.request];
  }

  #afterRead(event: BlocksRead): readonly ElectionEffect[] {
    const step = this.#step;
    switch (step.type) {
      case "walk": {
        const next = step.search.accept(event);
        return next === undefined ? this.#afterWalk(step.search) : [next];
      }
      case "identify": {
        const next = step.reading.accept(event);
        return next === undefined ? this.#afterIdentify(step.reading, step.search) : [next];
      }
      case "foresee": {
        const next = step.records.accept(event);
        return next === undefined ? this.#afterForesee(step.records, step.search) : [next];
      }
      case "confirm-void": {
        const next = step.reading.accept(event);
        return next === undefined ? this.#afterConfirmVoid(step.reading, step.search) : [next];
      }
      case "look": {
        const next = step.reading.accept(event);
        return next === undefined ? this.#afterLook(step.reading) : [next];
      }
      case "confirm": {
        const next = step.reading.accept(event);
        return next === undefined ? this.#afterConfirm(step.reading) : [next];
      }
      case "adopt": {
        const next = step.search.accept(event);
        return next === undefined ? this.#afterAdopt(step.search) : [next];
      }
      case "idle":
      case "mark-void":
      case "bid-again":
      case "bid":
      case "announce":
        invariant(false, `no read is under way in step ${step.type}`);
    }
  }

  #afterWrite(): readonly ElectionEffect[] {
    const step = this.#step;
    switch (step.type) {
      case "mark-void": {
        const reading = this.#readingOf(splitterBlock(this.#use, this.#term), 1);
        this.#step = { type: "confirm-void", reading, search: step.search };
        return [reading.request];
      }
      case "bid-again":
        return this.#markOrBid(step.search);
      case "bid":
        return this.#read("look", splitterBlock(this.#use, this.#term) + 1n, 1);
      case "announce":
        return this.#read("confirm", splitterBlock(this.#use, this.#term), 2);
      case "idle":
      case "walk":
      case "identify":
      case "foresee":
      case "confirm-void":
      case "look":
      case "confirm":
      case "adopt":
        invariant(false, `no write is under way in step ${step.type}`);
    }
  }

  #afterWalk(search: TermWalk): readonly ElectionEffect[] {
    const { last, isBlind, isOfAnotherLap, obstacle, unmarked, isFirstMarked, region, use } = search.end;
    // If the path to the device is broken, marking every unreadable term would use up all terms.
    if (isBlind) return this.#end({ type: "failed", error: new SplitterReadError(last) });
    if (isOfAnotherLap) return this.#end({ type: "lost", term: last });
    if (obstacle !== undefined) return this.#halt(obstacle);
    this.#region = region;
    this.#use = use;
    this.#marks = [...unmarked];
    if (this.#config.isCached === true) this.#unannounced = search.end.unannounced ?? this.#unannounced;
    if (unmarked.length === 0 && isFirstMarked) return this.#precheckRecord(search);
    const terms = Math.min(IDENTITY_TERMS, use.termsMax);
    const reading = this.#readingOf(splitterBlock(use, firstTerm(use)), 2 * terms);
    this.#step = { type: "identify", reading, search };
    return [reading.request];
  }

  /** Unreadable terms are damaged, or the slots now belong to another volume or generation. */
  #afterIdentify(reading: TermSlotReading, search: TermWalk): readonly ElectionEffect[] {
    const first = firstTerm(this.#use);
    // The slots have begun another lap since the walk.
    if (reading.isLate) return this.#end({ type: "lost", term: first });
    if (reading.unreadableShare <= 0.5) return this.#precheckRecord(search);
    if (reading.isPartial) return this.#end({ type: "failed", error: new SplitterReadError(first) });
    return this.#endForeign(first);
  }

  #isForeign(record: CommitRecord): boolean {
    return isOfRenewedSlots(this.#config.region, record);
  }

  #endForeign(first: bigint): readonly ElectionEffect[] {
    const message = `the term slots from ${first} on no longer belong to this volume: it was formatted or renewed meanwhile, or the first slots are damaged`;
    const error = new CorruptionError("ERR_HOLDFAST_TERMS_FOREIGN", message, first);
    return this.#end({ type: "failed", error });
  }

  /** The walk has nearly always read the newest record. A separate reading decides whether that record is damaged. */
  #precheckRecord(search: TermWalk): readonly ElectionEffect[] {
    const { free, newest } = search.end;
    if (newest.type === "found" && this.#isForeign(newest.record))
      return this.#endForeign(newest.record.term);
    if (free === undefined || newest.type === "found") return this.#markOrBid(search);
    const records = new CommitRecordSearch({ region: this.#region }, this.#nextId, free - 1n);
    this.#step = { type: "foresee", records, search };
    return [records.request];
  }

  #afterForesee({ finding }: CommitRecordSearch, search: TermWalk): readonly ElectionEffect[] {
    if (finding.type !== "found") return this.#halt(finding);
    return this.#isForeign(finding.record) ? this.#endForeign(finding.record.term) : this.#markOrBid(search);
  }

  /** Marks the unreadable terms, then bids for the first pristine term (E1, E2). */
  #markOrBid(search: TermWalk): readonly ElectionEffect[] {
    const { free, last, isExhausted } = search.end;
    const unmarked = this.#marks.shift();
    if (unmarked !== undefined) {
      this.#term = unmarked;
      this.#step = { type: "mark-void", search };
      return [this.#writeMark(splitterBlock(this.#use, unmarked), true)];
    }
    if (isExhausted)
      return this.#end({
        type: "failed",
        error: new TermsExhaustedError(this.#config.region.termsMax, undefined, this.#config.remedies?.renew),
      });
    if (free === undefined) return this.#walk(last, last);
    this.#term = free;
    const { yieldAbove } = this.#config;
    if (yieldAbove !== undefined && free > yieldAbove + 1n)
      return this.#end({ type: "lost", term: free - 1n });
    if (this.#unannounced !== undefined) return this.#reclaim(this.#unannounced, search);
    this.#use = search.end.use;
    this.#step = { type: "bid" };
    return [this.#writeMark(splitterBlock(this.#use, free), false)];
  }

  /**
   * A bid whose write has failed may vanish from the cache, and leave a pristine term below this attempt's (E11). So the attempt writes
   * that bid anew, as a late rival for that term would.
   */
  #reclaim(term: bigint, search: TermWalk): readonly ElectionEffect[] {
    this.#unannounced = undefined;
    this.#term = term;
    this.#use = useOf(this.#region, term);
    this.#step = { type: "bid-again", search };
    return [this.#writeMark(splitterBlock(this.#use, term), false)];
  }

  /** The check of a lower term stops at the first pristine term (E1). */
  #afterConfirmVoid(reading: TermSlotReading, search: TermWalk): readonly ElectionEffect[] {
    const { state } = reading.at(splitterBlock(this.#use, this.#term));
    return state === "pristine" ? this.#swallowed() : this.#markOrBid(search);
  }

  /** Has a rival announced already (E3)? An unreadable block may be an announcement. */
  #afterLook(reading: TermSlotReading): readonly ElectionEffect[] {
    const y = splitterBlock(this.#use, this.#term) + 1n;
    const isSet = reading.at(y).state !== "pristine";
    if (isSet) return this.#lose();
    this.#step = { type: "announce" };
    return [this.#writeMark(y, false)];
  }

  /** The term is won if the announcement is on the device and X still holds this attempt's bid (E3, E4). */
  #afterConfirm(reading: TermSlotReading): readonly ElectionEffect[] {
    const x = splitterBlock(this.#use, this.#term);
    const [xState, yState] = [reading.at(x), reading.at(x + 1n)];
    if (yState.state === "pristine") return this.#swallowed();
    const isMine = xState.state === "mark" && !xState.mark.isVoid && xState.mark.claim === this.#config.claim;
    if (!isMine) return this.#lose();
    if (yState.state !== "mark") return this.#lose();
    const search = new CommitRecordSearch({ region: this.#region }, this.#nextId, this.#term - 1n);
    this.#step = { type: "adopt", search };
    return [search.request];
  }

  /** Adopts the newest record, or ends the attempt (E5). */
  #afterAdopt({ finding }: CommitRecordSearch): readonly ElectionEffect[] {
    if (finding.type !== "found") return this.#halt(finding);
    return this.#end({ type: "elected", term: this.#term, adopted: finding.record });
  }

  /** A candidate whose view is out of date starts again (T5). A candidate that finds no intact record cannot continue. */
  #halt(finding: Exclude<CommitRecordFinding, { type: "found" }>): readonly ElectionEffect[] {
    if (finding.type === "late") return this.#end({ type: "lost", term: finding.term });
    if (finding.type === "blind")
      return this.#end({ type: "failed", error: new SplitterReadError(finding.term) });
    const error =
      finding.type === "corrupt"
        ? corrupt(finding.term, "both copies of a record are damaged")
        : corrupt(firstTerm(this.#config.region), "the record that mkfs wrote is missing");
    return this.#end({ type: "failed", error });
  }

  #swallowed(): readonly ElectionEffect[] {
    const message = `the device acknowledged a mark of term ${this.#term} but did not store it`;
    const error = new CorruptionError("ERR_HOLDFAST_ANNOUNCEMENT_LOST", message, this.#term);
    return this.#end({ type: "failed", error });
  }

  #afterFailedWrite(cause: unknown): readonly ElectionEffect[] {
    invariant(
      ["bid", "bid-again", "announce", "mark-void"].includes(this.#step.type),
      "a write was under way",
    );
    const x = splitterBlock(this.#use, this.#term);
    const block = this.#step.type === "announce" ? x + 1n : x;
    return this.#end({
      type: "failed",
      error: new SplitterWriteError({ term: this.#term, block }, { cause }),
    });
  }

  #read(type: "look" | "confirm", address: bigint, count: number): readonly ElectionEffect[] {
    const reading = this.#readingOf(address, count);
    this.#step = { type, reading };
    return [reading.request];
  }

  #readingOf(address: bigint, count: number): TermSlotReading {
    return new TermSlotReading(this.#use, this.#nextId, [{ address, count }]);
  }

  #writeMark(address: bigint, isVoid: boolean): IoEffect {
    const { rid, claim: nonce } = this.#config;
    const block = sealMark(this.#use, { address, writer: rid, mark: { claim: nonce, isVoid } });
    return { type: "write-block", id: this.#nextId(), address, block };
  }

  #lose(): readonly ElectionEffect[] {
    return this.#end({ type: "lost", term: this.#term });
  }

  #end(outcome: ElectionOutcome): readonly ElectionEffect[] {
    this.#step = { type: "idle" };
    return [outcome];
  }
}

function corrupt(term: bigint, what: string): CorruptionError {
  const message = `${what} in term ${term}; continuing could restore an older state`;
  return new CorruptionError("ERR_HOLDFAST_RECORD_CORRUPT", message, term);
}
