/*
 * Finds out which other voters this one reaches. Its hints carry the result, so that a candidate knows who would follow it.
 */
import type { Cancel, Clock } from "@holdfast/environment";
import { doublingPause, makeAborter } from "@holdfast/environment/stable";
import { type Hint, REACHED_VOTERS_MAX } from "../hint.ts";
import type { QuorumTiming } from "../quorum-timing.ts";

/** A voter and the address in its hint. */
export type Peer = Pick<Hint, "rid" | "address">;

/** Resolves with true if the address leads to exactly that voter, and with false if it does not or `signal` aborts. */
export type Probe = (peer: Peer, signal: AbortSignal) => Promise<boolean>;

/** Probes that begin within one heartbeat. A crowd that misses a busy server must not add to the load. */
const PROBES_PER_HEARTBEAT = 8;

/** The timeout of a probe, and the interval at which its result is checked again, in election timeouts. */
const PROBE_TIMEOUTS = 4;

interface Result {
  isReached: boolean;
  failedCount: number;
  /** Infinity while a probe runs. */
  dueAt: number;
  cancel: Cancel;
}

/** The settings and ports of {@link Probes}. */
export interface ProbesOptions {
  readonly clock: Clock;
  readonly timing: QuorumTiming;
  readonly probe: Probe;
  /** Called when {@link Probes.reached} has changed. */
  readonly onChange: () => void;
  /** Called with the error of a probe that rejects. That voter counts as not reached. */
  readonly onError: (error: unknown) => void;
}

/** The probes of one voter. */
export class Probes {
  readonly #options: ProbesOptions;
  readonly #results: Map<bigint, Result> = new Map();
  #budget = { until: Number.NEGATIVE_INFINITY, count: 0 };
  #isActive = false;

  constructor(options: ProbesOptions) {
    this.#options = options;
  }

  /** True between {@link want} and {@link clear}. */
  get isActive(): boolean {
    return this.#isActive;
  }

  /** The voters that answered their latest probe. */
  get reached(): readonly bigint[] {
    return [...this.#results].flatMap(([rid, { isReached }]) => (isReached ? [rid] : []));
  }

  /** Probes those of these voters that are due, and forgets all others. */
  want(peers: readonly Peer[]): void {
    this.#isActive = true;
    // All voters choose the same peers first, so that their results add up even in a crowd.
    const chosen = [...peers].sort((a, b) => (a.rid < b.rid ? -1 : 1)).slice(0, REACHED_VOTERS_MAX);
    this.#keepOnly(new Set(chosen.map(({ rid }) => rid)));
    const now = this.#options.clock.now();
    if (now >= this.#budget.until)
      this.#budget = { until: now + this.#options.timing.heartbeatMs, count: PROBES_PER_HEARTBEAT };
    const dueAt = ({ rid }: Peer): number => this.#results.get(rid)?.dueAt ?? -Number.MAX_VALUE;
    const due = chosen.filter((peer) => dueAt(peer) <= now).sort((a, b) => dueAt(a) - dueAt(b));
    for (const peer of due.slice(0, this.#budget.count)) this.#begin(peer);
  }

  /** Ends all probes and forgets their results. */
  clear(): void {
    if (!this.#isActive) return;
    this.#isActive = false;
    this.#keepOnly(new Set());
  }

  #keepOnly(rids: ReadonlySet<bigint>): void {
    for (const [rid, { cancel }] of this.#results) {
      if (rids.has(rid)) continue;
      this.#results.delete(rid);
      cancel();
    }
  }

  #begin(peer: Peer): void {
    const { clock, timing, probe, onChange, onError } = this.#options;
    const longMs = PROBE_TIMEOUTS * timing.electionTimeoutMs;
    const aborter = makeAborter();
    const cancelLimit = clock.at(clock.now() + longMs, () => aborter.abort());
    const result: Result = {
      isReached: false,
      failedCount: 0,
      ...this.#results.get(peer.rid),
      dueAt: Number.POSITIVE_INFINITY,
      cancel: () => {
        cancelLimit();
        aborter.abort();
      },
    };
    this.#results.set(peer.rid, result);
    this.#budget.count -= 1;
    const failed = (error: unknown): boolean => {
      onError(error);
      return false;
    };
    void probe(peer, aborter.signal)
      .catch(failed)
      .then((isReached) => {
        cancelLimit();
        if (this.#results.get(peer.rid) !== result) return;
        const isNews = isReached !== result.isReached;
        result.isReached = isReached;
        result.failedCount = isReached ? 0 : result.failedCount + 1;
        // The other voter answers only once it misses the server too, which it notices a moment earlier or later.
        const pauseMs = isReached
          ? longMs
          : doublingPause(result.failedCount, timing.heartbeatMs / 8, longMs);
        result.dueAt = clock.now() + pauseMs;
        if (isNews) onChange();
      });
  }
}
