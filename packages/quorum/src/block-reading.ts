/*
 * Reads and writes as effects, and the only code that reads slots.
 *
 * A read may be torn if another process is writing the block. So a block is read a few times before it counts as unreadable. Reading again
 * is always safe: every rule requires a read that began after some moment, and a later read also meets that condition.
 */
import { invariant } from "@holdfast/environment";
import type { QuorumRegion } from "./region.ts";
import { readSlot, type TermSlotState } from "./term-slot.ts";

/** Consecutive blocks. */
export interface BlockRange {
  /** First block. */
  readonly address: bigint;
  /** The number of blocks. */
  readonly count: number;
}

/** Read these ranges, all at once, past every cache. */
export interface ReadBlocks {
  readonly type: "read-blocks";
  /** Returned with the answer. */
  readonly id: number;
  readonly ranges: readonly BlockRange[];
  /** The number of this attempt, from 1. Wait a moment before a repeated attempt. */
  readonly attempt: number;
}

/** Write one block, durably, and answer only then. */
export interface WriteBlock {
  readonly type: "write-block";
  /** Returned with the answer. */
  readonly id: number;
  readonly address: bigint;
  readonly block: Uint8Array;
}

/** The I/O that the machines of this package request. */
export type IoEffect = ReadBlocks | WriteBlock;

/** The blocks of all ranges one after another; undefined where the device reported an error. */
export interface BlocksRead {
  readonly type: "blocks-read";
  readonly id: number;
  readonly blocks: readonly (Uint8Array | undefined)[];
}

/** The result of an I/O effect. */
export type IoEvent =
  | BlocksRead
  | { readonly type: "block-written"; readonly id: number }
  | { readonly type: "block-write-failed"; readonly id: number; readonly cause: unknown };

/** How often a block is read before it counts as unreadable. A torn read is over in the time of one write. */
export const READ_ATTEMPTS_MAX = 4;

/** Gives each effect of one machine its own id. */
export type NextId = () => number;

/** Ids from 1. */
export function countIds(): NextId {
  let last = 0;
  return () => {
    last += 1;
    return last;
  };
}

/** Reads some slots, repeats reads where necessary, and keeps the state of each block. */
export class TermSlotReading {
  /** It keeps no reference to the blocks that it is given, so their memory can be reused at once. */
  readonly keepsNoBlocks = true;
  readonly #region: QuorumRegion;
  readonly #nextId: NextId;
  readonly #states: Map<bigint, TermSlotState> = new Map();
  readonly #withheld: Set<bigint> = new Set();
  #asked: ReadBlocks;

  constructor(region: QuorumRegion, nextId: NextId, ranges: readonly BlockRange[]) {
    this.#region = region;
    this.#nextId = nextId;
    this.#asked = { type: "read-blocks", id: nextId(), ranges, attempt: 1 };
  }

  /** The first read to perform. */
  get request(): ReadBlocks {
    return this.#asked;
  }

  /** True if the last attempt returned no block of this range. The device or the path to it has then failed, not the slots. */
  isWithheld({ address, count }: BlockRange): boolean {
    for (let offset = 0; offset < count; offset += 1)
      if (!this.#withheld.has(address + BigInt(offset))) return false;
    return true;
  }

  /** True if the last attempt returned no block at all. */
  get isBlind(): boolean {
    return this.#withheld.size === this.#states.size;
  }

  /** The share of unreadable blocks, 0 … 1. */
  get unreadableShare(): number {
    let count = 0;
    for (const { state } of this.#states.values()) if (state === "unreadable") count += 1;
    return count / this.#states.size;
  }

  /** True if the last attempt failed for some block, whose content is therefore unknown. */
  get isPartial(): boolean {
    return this.#withheld.size > 0;
  }

  /** Takes an answer; returns the next read, or undefined when everything is known. */
  accept(event: BlocksRead): ReadBlocks | undefined {
    invariant(event.id === this.#asked.id, "the answer belongs to the read that was asked for");
    const damaged: BlockRange[] = [];
    let index = 0;
    for (const range of this.#asked.ranges) {
      for (let offset = 0; offset < range.count; offset += 1) {
        const address = range.address + BigInt(offset);
        const block = event.blocks[index];
        const state = readSlot(this.#region, address, block);
        this.#states.set(address, state);
        if (block === undefined) this.#withheld.add(address);
        else if (this.isPartial) this.#withheld.delete(address);
        if (shouldReadAgain(state)) damaged.push({ address, count: 1 });
        index += 1;
      }
    }
    invariant(index === event.blocks.length, "as many blocks are answered as were asked for");
    const attempt = this.#asked.attempt + 1;
    if (damaged.length === 0 || attempt > READ_ATTEMPTS_MAX) return undefined;
    this.#asked = { type: "read-blocks", id: this.#nextId(), ranges: damaged, attempt };
    return this.#asked;
  }

  /** True if a block belongs to a later lap than the region. The reader's view is then out of date. */
  get isLate(): boolean {
    return [...this.#states.values()].some((slot) => slot.state === "unreadable" && slot.lap === "later");
  }

  /** The state of a block in one of the ranges. */
  at(address: bigint): TermSlotState {
    const state = this.#states.get(address);
    if (state === undefined) invariant(false, `block ${address} was read`);
    return state;
  }
}

/** A misdirected read can return the other copy, while the block itself is intact. */
function shouldReadAgain(slot: TermSlotState): boolean {
  return slot.state === "misplaced" || (slot.state === "unreadable" && slot.lap === undefined);
}
