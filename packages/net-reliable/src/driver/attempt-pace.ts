/*
 * Keeps many clients from overloading a server that is slow only because it is busy with them.
 *
 * Retries at a fixed rate fill two queues until every greeting times out. Searches for the server read the device, which greetings need
 * too. Abandoned connections stay in the accept queue ahead of the live ones. So a client that meets a busy server searches less often,
 * waits longer for its greeting, and retries later.
 */
import { doublingPause } from "@holdfast/environment/stable";

/** Consecutive attempts without a search. The next attempt searches, even if a server answers at the old address. */
const REDIALS_MAX = 4;

/** A search during a greeting first waits this many times the duration of the last search. */
const SEARCH_PAUSE_FACTOR = 4;

/** Greatest factor of the pause between attempts. A longer pause could miss the grace period of the next server. */
const BACKOFF_FACTOR_MAX = 8;

/** Extra periods of `greetingTimeoutMs` for an open connection, if the previous connection opened but got no greeting. */
const EXTENSIONS_MAX = 7;

/** Extra periods for a greeting that the server has begun, after several greetings have timed out. */
const SLOW_GREETING_PERIODS_MAX = 64;

/** The pace of one client's attempts to reach a server. */
export class AttemptPace {
  #searchMs = 0;
  #redialCount = 0;
  #isServerThere = false;
  /** Attempts since the last result in which the server answered but did not complete the greeting. */
  #busyCount = 0;
  #hasTimedOut = false;
  #extensionCount = 0;

  /** True if the server has answered in the current attempt. */
  get isServerThere(): boolean {
    return this.#isServerThere;
  }

  /** Factor of the pause before the next attempt. It grows from the second unfinished greeting on. */
  get backoffFactor(): number {
    return this.#isServerThere ? doublingPause(this.#busyCount + 1, 1, BACKOFF_FACTOR_MAX) : 1;
  }

  /** Shortest pause before a search during a greeting, in milliseconds. */
  get searchPauseMs(): number {
    return SEARCH_PAUSE_FACTOR * this.#searchMs;
  }

  /** Begins an attempt, either with a search or at the last address. */
  begin(): "search" | "redial" {
    const isRedial = this.#isServerThere && this.#redialCount < REDIALS_MAX;
    if (this.#isServerThere) this.#busyCount += 1;
    this.#redialCount = isRedial ? this.#redialCount + 1 : 0;
    this.#isServerThere = false;
    this.#extensionCount = this.#hasTimedOut ? EXTENSIONS_MAX : 0;
    return isRedial ? "redial" : "search";
  }

  /** A search has ended after `tookMs`. */
  searched(tookMs: number): void {
    this.#searchMs = tookMs;
  }

  /**
   * The server has sent part of the greeting. It allows only one period for the rest, unless its device is slow. In that case several
   * greetings fail in a row.
   */
  answered(): void {
    if (this.#isServerThere) return;
    this.#isServerThere = true;
    const periods = doublingPause(Math.max(1, this.#busyCount), 1, SLOW_GREETING_PERIODS_MAX);
    this.#extensionCount = this.#hasTimedOut ? periods : 0;
  }

  /** A period has passed on an open connection without a complete greeting. */
  timedOut(): "wait" | "give-up" {
    this.#hasTimedOut = true;
    this.#extensionCount -= 1;
    return this.#extensionCount >= 0 ? "wait" : "give-up";
  }

  /** The attempt has a result, good or bad. The next one has the usual pace. */
  settled(): void {
    this.#busyCount = 0;
    this.#isServerThere = false;
    this.#hasTimedOut = false;
  }
}
