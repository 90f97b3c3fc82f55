import type { SessionPace, SessionTiming } from "./timing.ts";

/** What a connection needs now: nothing, a heartbeat, or to be cut. */
export type LivenessVerdict = "quiet" | "beat" | "dead";

/** How much later than usual each side has announced its next heartbeat, in milliseconds. */
export interface Idleness {
  readonly ownMs: number;
  readonly peerMs: number;
}

/** Both sides keep the usual pace. */
export const NOT_IDLE: Idleness = { ownMs: 0, peerMs: 0 };

/** The longer delays of two agreements. */
export function longerIdleness(first: Idleness, second: Idleness = NOT_IDLE): Idleness {
  if (second === NOT_IDLE) return first;
  return { ownMs: Math.max(first.ownMs, second.ownMs), peerMs: Math.max(first.peerMs, second.peerMs) };
}

/** The longest delay that a heartbeat can announce, in milliseconds. It bounds how long a dead peer keeps its connection. */
export const IDLE_MS_MAX = 60_000;

/**
 * Decides when to send a heartbeat and when the peer is dead. Call `tick` every `heartbeatMs`.
 *
 * A late tick shows that this process was paused, not that the peer was silent: the peer's bytes may be waiting unread. So a late tick counts
 * as one heartbeat, and the first one of a silence leaves the peer two more.
 */
export class Liveness {
  readonly #timing: SessionTiming;
  #heardAt: number;
  #sentAt: number;
  #tickedAt: number;
  #wasPeerIdle = false;
  #wasLate = false;
  #overdueAt: number | undefined;
  #isAsleep = false;
  /** Unlike `#heardAt`, only the peer's bytes move it. */
  #receivedAt: number;
  #pingAt: number = Number.POSITIVE_INFINITY;

  constructor(timing: SessionTiming, now: number) {
    this.#timing = timing;
    this.#heardAt = now;
    this.#receivedAt = now;
    this.#sentAt = now;
    this.#tickedAt = now;
  }

  /** True from the peer's time-out until it is heard again. */
  get isOverdue(): boolean {
    return this.#overdueAt !== undefined;
  }

  /** True from {@link sleep} until {@link wake}. No tick is needed before {@link pingAt}. */
  get isAsleep(): boolean {
    return this.#isAsleep;
  }

  /** When the last bytes came from the peer. */
  get receivedAt(): number {
    return this.#receivedAt;
  }

  /** When a sleeping connection needs its next tick. */
  get pingAt(): number {
    return this.#isAsleep ? this.#pingAt : Number.POSITIVE_INFINITY;
  }

  /** The peer's silence means nothing from now on. */
  sleep(pingAt: number = Number.POSITIVE_INFINITY): void {
    this.#isAsleep = true;
    this.#pingAt = pingAt;
  }

  /** The peer's time-out begins anew, if the connection was asleep. */
  wake(now: number): void {
    if (!this.#isAsleep) return;
    this.#isAsleep = false;
    this.#tickedAt = now;
    this.#heardAt = now;
    this.#wasLate = false;
    this.#overdueAt = undefined;
  }

  /** Bytes came from the peer. */
  heard(now: number): void {
    this.#receivedAt = now;
    this.#heardAt = now;
    this.#wasLate = false;
    this.#overdueAt = undefined;
  }

  /** Bytes went to the peer. */
  sent(now: number): void {
    this.#sentAt = now;
  }

  /**
   * Returns the action that is due. A `beat` counts as sent.
   *
   * @param isExcused - Asked after the time-out, with the milliseconds since then.
   */
  tick(
    now: number,
    pace: SessionPace = this.#timing,
    idle: Idleness = NOT_IDLE,
    isExcused?: (overdueMs: number) => boolean,
  ): LivenessVerdict {
    const { heartbeatMs, peerTimeoutMs } = pace;
    const limitMs = peerTimeoutMs + idle.peerMs;
    // The peer was silent by agreement until a moment ago.
    if (this.#wasPeerIdle && idle.peerMs === 0) this.#heardAt = now;
    this.#wasPeerIdle = idle.peerMs > 0;
    if (now - this.#tickedAt > peerTimeoutMs / 2) {
      const spareAt = this.#wasLate
        ? this.#heardAt + (now - this.#tickedAt - heartbeatMs)
        : now - limitMs + 2 * heartbeatMs;
      this.#heardAt = Math.max(this.#heardAt, spareAt);
      this.#wasLate = true;
    }
    this.#tickedAt = now;
    if (now - this.#heardAt >= limitMs) {
      this.#overdueAt ??= now;
      if (isExcused?.(now - this.#overdueAt) !== true) return "dead";
    }
    // A tick may come a fraction early; half a heartbeat of tolerance keeps the rhythm.
    if (now - this.#sentAt < idle.ownMs + heartbeatMs / 2) return "quiet";
    this.#sentAt = now;
    return "beat";
  }
}
