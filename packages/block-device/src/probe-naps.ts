/*
 * Decides how long the event loop may stand still for a probe of the thread pool.
 *
 * A nap is the quickest way to a free thread, because it gives that thread a processor. But a load makes hundreds of probes a second while
 * its merges keep the processors busy. So naps get a small share of the time. Beyond it, the event loop goes on, and a late probe is repeated.
 */

/** The longest wait for a probe. */
const PROBE_MS = 2;

/** The same for a while after a late probe has come back soon. That shows a lack of processors, and no full pool. */
const STARVED_PROBE_MS = 16;
const STARVED_FOR_MS = 1000;
const SOON_MS = 50;

/** The share of the time for naps that are not the last resort. */
const NAP_SHARE = 1 / 64;

/** Naps may use their share of this much time in advance. */
const ADVANCE_MS = 100;

/** The late probes in a row after which the next one gets a nap anyway. With one processor, a probe may never start without it. */
const REPEATS_MAX = 3;

/** The policy of one thread. */
export class ProbeNaps {
  #starvedUntilMs = 0;
  /** The naps so far have used the share of the time until then. */
  #spentUntilMs = 0;
  #lateCount = 0;
  #firstLateMs = 0;

  /** The time for which the next probe may be awaited; 0 if it gets no nap. */
  limitMs(nowMs: number): number {
    // Each repetition costs a turn of the event loop, which may be long.
    const isOverdue = this.#lateCount > 0 && nowMs - this.#firstLateMs >= STARVED_PROBE_MS;
    if (this.#spentUntilMs > nowMs + ADVANCE_MS && this.#lateCount < REPEATS_MAX && !isOverdue) return 0;
    return nowMs < this.#starvedUntilMs ? STARVED_PROBE_MS : PROBE_MS;
  }

  /** The thread has napped between these times. */
  napped(beganMs: number, endedMs: number): void {
    const untilMs = Math.max(this.#spentUntilMs, beganMs) + (endedMs - beganMs) / NAP_SHARE;
    this.#spentUntilMs = Math.min(untilMs, endedMs + STARVED_FOR_MS);
  }

  /** A probe has started in time. */
  started(): void {
    this.#lateCount = 0;
  }

  /** A late probe has come back. */
  returned(
    { beganMs, limitMs }: { readonly beganMs: number; readonly limitMs: number },
    nowMs: number,
  ): void {
    if (this.#lateCount === 0) this.#firstLateMs = beganMs;
    this.#lateCount += 1;
    if (limitMs > 0 && nowMs - beganMs < SOON_MS) this.#starvedUntilMs = nowMs + STARVED_FOR_MS;
  }
}
