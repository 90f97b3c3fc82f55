/*
 * A read without a lease is valid if the check of W1 passes after its data was fetched (W27, docs/internals/protocols/members.md has the proof).
 *
 * Only a check that completes synchronously counts, because no other read can then have fetched its data in the meantime. An asynchronous
 * check only prepares the next one: it reads a torn record again, or asks the server about an eviction.
 */
import { DONE } from "@holdfast/environment/internal";

/**
 * At this many reads within {@link FREQUENT_MS}, checking the device for each read costs about as much as renewing a
 * lease, so the member switches to a lease.
 */
const FREQUENT_READS = 32;
const FREQUENT_MS = 125;

/**
 * A read without a lease checks the device, and the first such check after an eviction is asynchronous. If a second one
 * is asynchronous within this time, reads switch to a lease, so that none starves.
 */
const WAITS_APART_MS = 5000;

/**
 * The check that the device shows no later term and no eviction of this member (W1). A read that passes it needs no
 * lease.
 */
export interface VolumeCheck {
  /** True while the volume is in the page cache. */
  readonly isCheap: () => boolean;
  /**
   * Checks the device for a later term or an eviction of this member. Returns the shared promise `DONE` if the check
   * has passed synchronously.
   */
  readonly run: () => Promise<void>;
}

/** Checks the volume for the reads of one member, and tells when they need a lease instead. */
export class ReadCheck {
  /** The last time at which checking the device for each read was not enough, so that reads needed a lease. */
  leaseWantedMs: number = Number.NEGATIVE_INFINITY;
  readonly #volume: VolumeCheck;
  readonly #onWaited: () => void;
  #readsCount = 0;
  #countedSinceMs: number = Number.NEGATIVE_INFINITY;
  #waitedMs: number = Number.NEGATIVE_INFINITY;
  /** The number of consecutive checks that were asynchronous. */
  #waitsCount = 0;
  #isWaiting = false;

  /** @param onWaited - Called at the end of a check that had to wait, whatever its result. */
  constructor(volume: VolumeCheck, onWaited: () => void) {
    this.#volume = volume;
    this.#onWaited = onWaited;
  }

  /** True if the last two checks of the device, which stand in for a lease, could not complete synchronously. */
  get keepsWaiting(): boolean {
    return this.#waitsCount > 1;
  }

  /** Counts a read, with or without a lease. */
  count(nowMs: number): void {
    this.#readsCount += 1;
    if (this.#readsCount < FREQUENT_READS) return;
    if (nowMs - this.#countedSinceMs < FREQUENT_MS) this.leaseWantedMs = nowMs;
    this.#readsCount = 0;
    this.#countedSinceMs = nowMs;
  }

  /**
   * Checks the device in place of a lease. True if that shows, synchronously, that no server had taken this member's
   * locks when the call began.
   */
  passes(nowMs: number): boolean {
    if (this.#isWaiting || !this.#volume.isCheap()) return false;
    const checked = this.#volume.run();
    this.#waitsCount = checked === DONE ? 0 : this.#waitsCount + 1;
    if (checked === DONE) return true;
    if (this.keepsWaiting || nowMs - this.#waitedMs < WAITS_APART_MS) this.leaseWantedMs = nowMs;
    this.#waitedMs = nowMs;
    this.#isWaiting = true;
    // The result of an asynchronous check can be ignored. An eviction or a lost file ends the membership anyway, and
    // after a device error the read falls back on the lease.
    void Promise.allSettled([checked]).then(() => {
      this.#isWaiting = false;
      this.#onWaited();
    });
    return false;
  }
}
