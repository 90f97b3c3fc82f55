/*
 * Decides which groups may be acknowledged before they are durable, and flushes their entries soon afterwards (docs/internals/protocols/durability.md).
 */
import type { Cancel, Clock } from "@holdfast/environment/internal";
import type { Journal } from "../journal/journal.ts";
import type { Durability, Operation } from "../types/operation.ts";

/** The flush of a relaxed entry begins after this time (W25). */
const FLUSH_AFTER_MS = 500;

/**
 * While an unflushed entry is this old, groups wait for the device (W25). So a slow device does not increase what a
 * power failure can lose.
 */
const UNFLUSHED_MS_MAX = 1000;

/** The dependencies of {@link WriteBack}. */
export interface WriteBackOptions {
  readonly journal: Journal;
  readonly clock: Clock;
  /** Returns false if relaxed writes must be made durable like strict ones. */
  readonly mayRelax: () => boolean;
  /** Writes an entry which records that the flushed entries are durable, unless a group has already done so. */
  readonly prove: () => Promise<void>;
  readonly failed: (error: unknown) => void;
}

/** The relaxed entries of one journal. */
export class WriteBack {
  readonly #options: WriteBackOptions;
  /** The write times of the oldest entry that still awaits a flush, and of the oldest entry in the running flush. */
  #waitingSinceMs = Infinity;
  #flushingSinceMs = Infinity;
  #cancelTimer: Cancel | undefined;
  #isStopped = false;

  constructor(options: WriteBackOptions) {
    this.#options = options;
  }

  /** One strict write makes its group strict (W22). */
  durabilityOf(
    group: readonly { readonly items: { readonly operations: readonly Operation[] } }[],
  ): Durability {
    for (const { items } of group)
      for (const { isRelaxed } of items.operations) if (isRelaxed !== true) return "strict";
    const { clock, mayRelax } = this.#options;
    const isLate = clock.now() - Math.min(this.#waitingSinceMs, this.#flushingSinceMs) >= UNFLUSHED_MS_MAX;
    return !isLate && mayRelax() ? "relaxed" : "strict";
  }

  /** Called after a relaxed entry has reached the page cache. Schedules its flush. */
  wrote(): void {
    if (this.#waitingSinceMs < Infinity) return;
    this.#waitingSinceMs = this.#options.clock.now();
    this.#arm();
  }

  /** Begins no further flush. */
  stop(): void {
    this.#isStopped = true;
    this.#cancelTimer?.();
  }

  #arm(): void {
    if (this.#isStopped || this.#waitingSinceMs === Infinity || this.#flushingSinceMs < Infinity) return;
    const { clock, failed } = this.#options;
    this.#cancelTimer = clock.at(
      this.#waitingSinceMs + FLUSH_AFTER_MS,
      () => void this.#flush().catch(failed),
    );
  }

  async #flush(): Promise<void> {
    const { journal, prove } = this.#options;
    this.#flushingSinceMs = this.#waitingSinceMs;
    this.#waitingSinceMs = Infinity;
    if (journal.hasUnflushed) await journal.flush();
    this.#flushingSinceMs = Infinity;
    this.#arm();
    await prove();
  }
}
