/*
 * Which faults come, and for how long. They are drawn like cards, so each kind comes once before any comes again.
 */
import { SeededRandom } from "@holdfast/memory-ports";
import type { Fault } from "./site.ts";

/** One round in so many has a second fault, of a host or the network, at the same time. */
const DOUBLE_ONE_IN = 4;

/** Steps between the shortest and the longest fault. */
const LENGTH_STEPS = 100;

/** Faults that are under way together. */
export interface Round {
  readonly faults: readonly Fault[];
  readonly lengthMs: number;
}

/** What a schedule draws from. */
export interface ScheduleOptions {
  readonly seed: number;
  readonly ofHosts: readonly Fault[];
  readonly ofStorage: readonly Fault[];
  /** Each round begins with a fault whose kind contains this text. */
  readonly only: string;
  readonly shortestMs: number;
  readonly longestMs: number;
}

/** The rounds of one seed. */
export class Schedule {
  readonly #options: ScheduleOptions;
  readonly #random: SeededRandom;
  readonly #cards: readonly Fault[];
  #deck: Fault[] = [];

  /** @throws RangeError if `only` leaves no fault. */
  constructor(options: ScheduleOptions) {
    const all = [...options.ofHosts, ...options.ofStorage];
    this.#cards = all.filter(({ kind }) => kind.includes(options.only));
    if (this.#cards.length === 0)
      throw new RangeError(`--only names none of these faults: ${all.map(({ kind }) => kind).join("; ")}`);
    this.#options = options;
    this.#random = new SeededRandom(options.seed);
  }

  /** Draws 0 … count − 1. */
  pick(count: number): number {
    return this.#random.u32() % count;
  }

  next(): Round {
    const { ofHosts, shortestMs, longestMs } = this.#options;
    if (this.#deck.length === 0) this.#deck = [...this.#cards];
    const faults = this.#deck.splice(this.pick(this.#deck.length), 1);
    const others = ofHosts.filter((fault) => !faults.includes(fault) && fault.isAlone !== true);
    if (this.pick(DOUBLE_ONE_IN) === 0 && faults[0]?.isAlone !== true)
      faults.push(...others.splice(this.pick(others.length), 1));
    // Even on a logarithmic scale, on which the members' time limits lie too.
    const share = this.pick(LENGTH_STEPS + 1) / LENGTH_STEPS;
    return { faults, lengthMs: Math.round(shortestMs * (longestMs / shortestMs) ** share) };
  }
}
