/*
 * Decides whether short requests to a local device are made on the calling thread.
 *
 * The way to a thread of the pool and back costs as much as a request to a quick device, and far more while all processors are busy. But the
 * calling thread also has heartbeats to send and leases to renew. So it blocks only while its journal's writes are quick, and only for a
 * part of each turn of its event loop.
 */

/** A write that takes longer is slow: the hand-offs matter little beside it. */
const QUICK_MS = 2;

/** So many slow writes in a row show a slow device. Single ones show only that the thread had to wait for a processor. */
const SLOW_WRITES_MAX = 16;

/** A request that takes so long is a stall: half of the lease of a server's member. */
const STALL_MS = 50;

/** No request blocks for so long after a stall. */
const PAUSE_MS = 2000;

/** From its first blocking request, a turn of the event loop may begin others for so long. */
const TURN_MS = 4;

/** The time and the event loop of the calling thread. */
export interface CallingThread {
  readonly nowMs: () => number;
  /** Calls back when the loop has looked for events. */
  readonly afterTurn: (action: () => void) => void;
}

/** The policy of one device. */
export class BlockingCalls {
  readonly #thread: CallingThread;
  readonly #isAllowed: () => boolean;
  /** A device counts as slow until it is measured. */
  #slowCount = SLOW_WRITES_MAX;
  #pausedUntilMs = Number.NEGATIVE_INFINITY;
  #turnEndMs: number | undefined;

  /** @param isAllowed - Asked before each request. */
  constructor(thread: CallingThread, isAllowed: () => boolean = () => true) {
    this.#thread = thread;
    this.#isAllowed = isAllowed;
  }

  /** True while the device counts as quick, and the thread may be blocked. */
  get isQuick(): boolean {
    return (
      this.#slowCount < SLOW_WRITES_MAX && this.#thread.nowMs() >= this.#pausedUntilMs && this.#isAllowed()
    );
  }

  /** True if a request may block now. */
  mayBlock(): boolean {
    if (!this.isQuick) return false;
    const nowMs = this.#thread.nowMs();
    if (this.#turnEndMs !== undefined) return nowMs < this.#turnEndMs;
    this.#turnEndMs = nowMs + TURN_MS;
    this.#thread.afterTurn(() => (this.#turnEndMs = undefined));
    return true;
  }

  /** A write of the journal has taken so long, on whichever thread. */
  wrote(tookMs: number): void {
    this.#slowCount = tookMs > QUICK_MS ? this.#slowCount + 1 : 0;
    this.blocked(tookMs);
  }

  /** A request has blocked for so long, or would have. */
  blocked(tookMs: number): void {
    if (tookMs >= STALL_MS) this.#pausedUntilMs = this.#thread.nowMs() + PAUSE_MS;
  }
}
