/*
 * Makes some slots of an unused bank pristine for its next lap (docs/internals/protocols/election.md, rule T2).
 *
 * A paused winner may write its first record at any later time, and only that record names the winner. So a slot is free only if no process
 * can return to it: its last winner has signed out or is known to have ended, or no record names a winner. Any other slot is left out. Its
 * X is marked accordingly, its records stay, and its term is never won.
 */
import { invariant } from "@holdfast/environment";
import { BlockType, openBlock } from "@holdfast/wire-format";
import {
  type BlockRange,
  type BlocksRead,
  type NextId,
  READ_ATTEMPTS_MAX,
  type ReadBlocks,
} from "./block-reading.ts";
import { type CommitRecord, readRecord } from "./commit-record.ts";
import { generationOf, lastTerm, type QuorumRegion, recordBlock, splitterBlock, useOf } from "./region.ts";
import { sealMark, sealPristine, splitterLap } from "./term-slot.ts";
import { unlessDamaged } from "./unless-damaged.ts";

/** Consecutive blocks and their new content. */
export interface BlockRun {
  readonly address: bigint;
  readonly blocks: readonly Uint8Array[];
}

/** Write all of these, in any order, durably, and answer only then. */
export interface WriteBlockRuns {
  readonly type: "write-runs";
  readonly id: number;
  readonly runs: readonly BlockRun[];
}

/** Asks which of these winners are known to have ended: they have no write in flight and will issue none. */
export interface AskForEnds {
  readonly type: "ask-for-ends";
  readonly winners: readonly Winner[];
}

/** The winner of a term, by its record. */
export interface Winner {
  readonly term: bigint;
  readonly writer: bigint;
}

/** The effects of a preparation. */
export type PreparationEffect =
  | ReadBlocks
  | WriteBlockRuns
  | AskForEnds
  /** All is durable. */
  | { readonly type: "prepared"; readonly freeCount: number };

/** The events of a preparation. */
export type PreparationEvent =
  | { readonly type: "start" }
  | BlocksRead
  | { readonly type: "runs-written"; readonly id: number }
  /** The terms whose winners have ended. */
  | { readonly type: "ends"; readonly terms: ReadonlySet<bigint> };

/** The slots to prepare. */
export interface PreparationConfig {
  /** The area that the slots are in. */
  readonly region: QuorumRegion;
  /** The member that prepares. */
  readonly rid: bigint;
  /** Terms of one bank. */
  readonly first: bigint;
  readonly last: bigint;
  /** Winners of terms before this one may have left no record, and may write without checking first. */
  readonly since: bigint;
}

/** The content of a record block, of any lap. */
type Finding = {
  readonly generation: number;
  readonly record: CommitRecord | undefined;
};

/** One slot as it was read. */
interface SlotFindings {
  readonly term: bigint;
  /** Half by half, copy 0 before copy 1. */
  readonly records: readonly (Finding | undefined)[];
  /** The generation of Y, if Y is pristine. */
  readonly pristineY: number | undefined;
}

type Verdict = "free" | "left-out" | { readonly winner: Winner };

/** Prepares some slots, once. */
export class Preparation {
  readonly #config: PreparationConfig;
  readonly #use: QuorumRegion;
  readonly #nextId: NextId;
  #asked: ReadBlocks | undefined;
  #verdicts: readonly { readonly term: bigint; readonly verdict: Verdict }[] = [];
  #free: readonly bigint[] = [];
  #stepsLeft: readonly (readonly BlockRun[])[] = [];

  constructor(config: PreparationConfig, nextId: NextId) {
    const { region, first, last } = config;
    this.#config = config;
    this.#nextId = nextId;
    this.#use = useOf(region, first);
    invariant(first <= last && last <= lastTerm(this.#use), "slots of one bank are prepared");
  }

  /** Takes one event and returns the effects it causes; there is one at a time. */
  handle(event: PreparationEvent): readonly PreparationEffect[] {
    switch (event.type) {
      case "start":
        return this.#read(1);
      case "blocks-read":
        return this.#afterRead(event);
      case "ends":
        return this.#decide(event.terms);
      case "runs-written":
        return this.#writeNext();
    }
  }

  #read(attempt: number): readonly PreparationEffect[] {
    const { first, last } = this.#config;
    const count = 2 * Number(last - first + 1n);
    const starts = [
      splitterBlock(this.#use, first),
      recordBlock(this.#use, first, 0),
      recordBlock(this.#use, first, 1),
    ];
    const ranges = starts.map((address) => ({ address, count }));
    this.#asked = { type: "read-blocks", id: this.#nextId(), ranges, attempt };
    return [this.#asked];
  }

  #afterRead({ blocks }: BlocksRead): readonly PreparationEffect[] {
    const attempt = this.#asked?.attempt ?? 1;
    const slots = this.#findingsOf(blocks);
    // Another process may be writing there.
    const isTorn = slots.some(({ records }) => records.some((record) => record === undefined));
    if (isTorn && attempt < READ_ATTEMPTS_MAX) return this.#read(attempt + 1);
    this.#verdicts = slots.map((slot) => ({ term: slot.term, verdict: this.#judge(slot) }));
    const winners = this.#verdicts.flatMap(({ verdict }) =>
      typeof verdict === "object" ? [verdict.winner] : [],
    );
    return winners.length === 0 ? this.#decide(new Set()) : [{ type: "ask-for-ends", winners }];
  }

  #findingsOf(blocks: BlocksRead["blocks"]): readonly SlotFindings[] {
    const { region, first, last } = this.#config;
    const count = Number(last - first + 1n);
    return Array.from({ length: count }, (_, index) => {
      const term = first + BigInt(index);
      const y = splitterLap(region, splitterBlock(this.#use, term) + 1n, blocks[2 * index + 1]);
      const records = [0, 1].flatMap((half) =>
        ([0, 1] as const).map((copy) => {
          const address = recordBlock(this.#use, term, copy) + BigInt(half);
          return findingIn(region, address, blocks[2 * count * (copy + 1) + 2 * index + half]);
        }),
      );
      return { term, records, pristineY: y?.isPristine === true ? y.generation : undefined };
    });
  }

  #judge({ term, records, pristineY }: SlotFindings): Verdict {
    const { region, since } = this.#config;
    const { generation } = this.#use;
    const newest = Math.max(...records.map((record) => record?.generation ?? -1));
    if (newest === generation) return "free";
    if (newest < 0) return "left-out";
    const isNeverWon = pristineY === newest;
    const former = term - BigInt(generation - newest) * BigInt(region.termsMax);
    const ofLap = records.map((found) => (found?.generation === newest ? found : undefined));
    const named = ofLap.find((found) => found?.record !== undefined)?.record;
    // Earlier releases write both copies of their first record before they check. Their winner may return although no record names it.
    const isNobodyNamed = ofLap[0] !== undefined && former >= since;
    if (named === undefined) return isNobodyNamed || isNeverWon ? "free" : "left-out";
    return hasSignedOut(ofLap) ? "free" : { winner: { term: named.term, writer: named.writer } };
  }

  #decide(over: ReadonlySet<bigint>): readonly PreparationEffect[] {
    const isFree = (verdict: Verdict): boolean =>
      verdict === "free" || (typeof verdict === "object" && over.has(verdict.winner.term));
    this.#free = this.#verdicts.filter(({ verdict }) => isFree(verdict)).map(({ term }) => term);
    const free = new Set(this.#free);
    const splitters = this.#verdicts.flatMap(({ term }) => this.#splitterOf(term, free.has(term)));
    const start = splitterBlock(this.#use, this.#config.first);
    this.#stepsLeft = [[{ address: start, blocks: splitters }], this.#recordsOf(0), this.#recordsOf(1)];
    return this.#writeNext();
  }

  #writeNext(): readonly PreparationEffect[] {
    const [runs, ...stepsLeft] = this.#stepsLeft;
    this.#stepsLeft = stepsLeft;
    if (runs === undefined) return [{ type: "prepared", freeCount: this.#free.length }];
    if (runs.length === 0) return this.#writeNext();
    return [{ type: "write-runs", id: this.#nextId(), runs }];
  }

  #splitterOf(term: bigint, isFree: boolean): readonly Uint8Array[] {
    const address = splitterBlock(this.#use, term);
    const mark = { claim: 0n, isVoid: true };
    const x = isFree
      ? sealPristine(this.#use, address)
      : sealMark(this.#use, { address, writer: this.#config.rid, mark });
    return [x, sealPristine(this.#use, address + 1n)];
  }

  /** Slots that follow one another go in one write. */
  #recordsOf(copy: 0 | 1): readonly BlockRun[] {
    const runs: { readonly address: bigint; readonly blocks: Uint8Array[] }[] = [];
    for (const term of this.#free) {
      const address = recordBlock(this.#use, term, copy);
      const blocks = [sealPristine(this.#use, address), sealPristine(this.#use, address + 1n)];
      const last = runs.at(-1);
      if (last !== undefined && last.address + BigInt(last.blocks.length) === address)
        last.blocks.push(...blocks);
      else runs.push({ address, blocks });
    }
    return runs;
  }
}

/** The blocks of a term's records: both halves of copy 0, then of copy 1. */
export function recordRanges(region: QuorumRegion, term: bigint): readonly BlockRange[] {
  const use = useOf(region, term);
  return ([0, 1] as const).map((copy) => ({ address: recordBlock(use, term, copy), count: 2 }));
}

/**
 * Tells from the blocks at {@link recordRanges} whether a term is over, its winner may write more, or neither is known.
 *
 * If a later lap has begun in a slot's records, the slot was free at that time. So its winner had ended.
 */
export function endIn(
  region: QuorumRegion,
  term: bigint,
  blocks: BlocksRead["blocks"],
): "over" | "unknown" | Winner {
  const findings = recordRanges(region, term).flatMap(({ address }, copy) =>
    [0, 1].map((half) => findingIn(region, address + BigInt(half), blocks[2 * copy + half])),
  );
  const generation = generationOf(region, term);
  if (findings.some((found) => found !== undefined && found.generation > generation)) return "over";
  const ofTerm = findings.map((found) => (found?.record?.term === term ? found : undefined));
  const writer = ofTerm.find((found) => found !== undefined)?.record?.writer;
  if (writer === undefined) return "unknown";
  return hasSignedOut([ofTerm[0], ofTerm[2], ofTerm[1], ofTerm[3]]) ? "over" : { term, writer };
}

/** A winner's last write is copy 1 of a record without an address. A winner that had to stop at its first record writes only copy 0. */
function hasSignedOut(records: readonly (Pick<Finding, "record"> | undefined)[]): boolean {
  const [first, ...others] = records.map((found) => found?.record);
  return isFarewell(others[0]) || isFarewell(others[2]) || (isFarewell(first) && first?.seq === 1n);
}

function isFarewell(record: CommitRecord | undefined): boolean {
  return record?.address === "";
}

/** The content of a record block, of any lap; undefined if it is unreadable. */
function findingIn(
  region: QuorumRegion,
  address: bigint,
  block: Uint8Array | undefined,
): Finding | undefined {
  if (block === undefined) return undefined;
  return unlessDamaged(() => {
    const types = [BlockType.pristine, BlockType.record, BlockType.limitedRecord];
    const opened = openBlock(block, { fsid: region.fsid, address, types });
    const { type, seq, term } = opened.header;
    if (type === BlockType.pristine) return { generation: Number(seq), record: undefined };
    const record = readRecord(opened);
    return record === undefined ? undefined : { generation: generationOf(region, term), record };
  });
}
