/*
 * Reads the last record of a term's server. A member uses it to learn quickly whether it is evicted or the term is resigned.
 *
 * Both copies are read at once, and the newest record counts. A lost or misdirected write of one copy, or a stale read, must not hide an
 * eviction from a member that is about to acknowledge a write.
 */
import { type BlocksRead, type NextId, type ReadBlocks, TermSlotReading } from "./block-reading.ts";
import type { CommitRecord } from "./commit-record.ts";
import { type QuorumRegion, recordBlock, useOf } from "./region.ts";
import type { TermSlotState } from "./term-slot.ts";

/** Reads the newest readable record of one term: one read when nothing is damaged. */
export class TermRecordReading {
  readonly #use: QuorumRegion;
  readonly #copies: readonly bigint[];
  readonly #reading: TermSlotReading;
  #record: CommitRecord | undefined;
  #isDamaged = true;

  constructor(region: QuorumRegion, nextId: NextId, term: bigint) {
    this.#use = useOf(region, term);
    this.#copies = [recordBlock(this.#use, term, 0), recordBlock(this.#use, term, 1)];
    const ranges = this.#copies.map((address) => ({ address, count: 2 }));
    this.#reading = new TermSlotReading(this.#use, nextId, ranges);
  }

  /** The first read to perform. */
  get request(): ReadBlocks {
    return this.#reading.request;
  }

  /** The newest record that could be read; only after {@link accept} returned undefined. */
  get record(): CommitRecord | undefined {
    return this.#record;
  }

  /** True if both copies of a half are damaged. {@link record} may then be older than the lost record. */
  get isDamaged(): boolean {
    return this.#isDamaged;
  }

  /** Takes an answer; returns the next read, or undefined when {@link record} is known. */
  accept(event: BlocksRead): ReadBlocks | undefined {
    const again = this.#reading.accept(event);
    if (again !== undefined) return again;
    this.#isDamaged = false;
    for (const half of [0n, 1n]) {
      const slots = this.#copies.map((address) => this.#reading.at(address + half));
      if (!slots.some(isSound)) this.#isDamaged = true;
      for (const slot of slots) this.#take(slot);
    }
    return undefined;
  }

  #take(slot: TermSlotState): void {
    const isWritten = slot.state === "record" || slot.state === "misplaced";
    if (isWritten && (this.#record === undefined || slot.record.seq > this.#record.seq))
      this.#record = slot.record;
  }
}

function isSound({ state }: TermSlotState): boolean {
  return state === "record" || state === "pristine";
}
