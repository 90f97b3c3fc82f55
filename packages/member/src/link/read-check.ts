/*
 * W27: a read without a lease counts if the check of W1 passes after its data was fetched (docs/protocols/members.md has the proof).
 *
 * Only a check that ends within its call counts, because no other read can then have fetched its data in the meantime. A check that has to
 * wait only prepares the next one: it decodes a new record, or asks the server about an eviction.
 */
import { DONE } from "@holdfast/environment/internal";

/** So many reads within {@link FREQUENT_MS} spend about as much on checks as the renewals of a lease would cost. */
const FREQUENT_READS = 32;
const FREQUENT_MS = 125;

/** The first check after each commit waits. A second such check within this time calls for a lease, so that every read ends. */
const WAITS_APART_MS = 5000;

/** The check of W1 on one member's volume. */
export interface VolumeCheck {
  /** True while the volume is in the page cache. */
  readonly isCheap: () => boolean;
  /** Returns `DONE` if the check has passed within the call. */
  readonly run: () => Promise<void>;
}

/** Checks the volume for the reads of one member, and tells when they need a lease instead. */
export class ReadCheck {
  /** When reads have last called for a lease. */
  leaseWantedMs: number = Number.NEGATIVE_INFINITY;
  readonly #volume: VolumeCheck;
  readonly #onWaited: () => void;
  #readsCount = 0;
  #countedSinceMs: number = Number.NEGATIVE_INFINITY;
  #waitedMs: number = Number.NEGATIVE_INFINITY;
  /** The checks in a row that had to wait. */
  #waitsCount = 0;
  #isWaiting = false;

  /** @param onWaited - Called at the end of a check that had to wait, whatever its result. */
  constructor(volume: VolumeCheck, onWaited: () => void) {
    this.#volume = volume;
    this.#onWaited = onWaited;
  }

  get isCheap(): boolean {
    return this.#volume.isCheap();
  }

  /** True if the last two checks had to wait. */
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

  /** True if no server had taken this member's locks when the call began. */
  passes(nowMs: number): boolean {
    if (this.#isWaiting || !this.isCheap) return false;
    const checked = this.#volume.run();
    this.#waitsCount = checked === DONE ? 0 : this.#waitsCount + 1;
    if (checked === DONE) return true;
    if (this.keepsWaiting || nowMs - this.#waitedMs < WAITS_APART_MS) this.leaseWantedMs = nowMs;
    this.#waitedMs = nowMs;
    this.#isWaiting = true;
    // An eviction or a lost file has ended the membership by then. After an error of the device, the read falls back on the lease.
    void Promise.allSettled([checked]).then(() => {
      this.#isWaiting = false;
      this.#onWaited();
    });
    return false;
  }
}
