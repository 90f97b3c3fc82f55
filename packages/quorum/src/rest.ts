/*
 * When a voter may stop writing hints (docs/internals/protocols/election.md). Liveness only, like the hints themselves.
 *
 * Only a process that misses the server or looks for living voters needs hints. Such a process wakes a voter by connecting to it. Some
 * processes cannot connect, so the server also looks for new hints once a second. Those processes wait that long for a server whose hints
 * have `mayRest`.
 */
import type { Hint } from "./hint.ts";

/** Time between two looks at the hints, in milliseconds. All voters assume it of each other. */
export const REST_LOOK_MS = 1000;

/** How long a voter keeps writing hints after the last reason to. It spans several looks, so that a lasting reason is seen again in time. */
const AWAKE_MS = 3 * REST_LOOK_MS;

/** The result of one look at the hints. */
export interface Look {
  /** The hints that other voters have written since the look before. */
  readonly news: readonly Hint[];
  /** True if this voter has a server, and others can wake it. */
  readonly isAllowed: boolean;
}

/** Decides whether one voter rests. */
export class Rest {
  readonly #onWake: () => void;
  #isServing = false;
  #isResting = false;
  #isAllowed = false;
  #wokenAt: number;
  /** When a voter that must not rest was last seen. It may be on another host, where a partition leaves no time to wake other voters. */
  #restlessAt = Number.NEGATIVE_INFINITY;

  constructor(now: number, onWake: () => void) {
    this.#onWake = onWake;
    this.#wokenAt = now;
  }

  /** True while no hints are needed. */
  get isResting(): boolean {
    return this.#isResting;
  }

  /**
   * The value of `mayRest` in this voter's hints. A server that will certainly keep writing reports false, so that others need not wait
   * longer when it falls silent.
   */
  mayRest(now: number): boolean {
    return this.#isAllowed && !(this.#isServing && now - this.#restlessAt < AWAKE_MS);
  }

  /** Another process may need this voter's hints. */
  wake(now: number): void {
    this.#wokenAt = now;
    if (!this.#isResting) return;
    this.#isResting = false;
    this.#onWake();
  }

  /** The voter writes this hint. */
  writes({ isServing, reachesServer }: Pick<Hint, "isServing" | "reachesServer">, now: number): void {
    if (isServing !== this.#isServing || !reachesServer) this.wake(now);
    this.#isServing = isServing;
  }

  /** Takes the result of a look. A rest can begin only here. */
  look({ news, isAllowed }: Look, now: number): void {
    const hasRestless = news.some(({ isServing, note }) => !isServing && note?.mayRest !== true);
    this.#isAllowed = isAllowed;
    if (hasRestless) this.#restlessAt = now;
    // The server stops writing last, so that other voters cannot overwrite all of its hints.
    const isNeeded = this.#isServing && news.length > 0;
    if (isNeeded || hasRestless || !this.mayRest(now)) this.wake(now);
    else this.#isResting = now - this.#wokenAt >= AWAKE_MS;
  }
}
