/*
 * Decides which groups may be acknowledged before they are durable, and flushes their entries soon afterwards (docs/protocols/durability.md).
 */
import type { Cancel, Clock } from "@holdfast/environment/internal";
import type { Journal } from "../journal/journal.ts";
import type { Durability, Operation } from "../types/operation.ts";

/** W25: the flush of a relaxed entry begins after this time. */
const FLUSH_AFTER_MS = 500;

/** W25: while an unflushed entry is this old, groups wait for the device. So a slow device does not widen the loss. */
const UNFLUSHED_MS_MAX = 1000;

/** What the write-back works with. */
export interface WriteBackOptions {
  readonly journal: Journal;
  readonly clock: Clock;
  /** False where all writes stay durable. */
  readonly mayRelax: () => boolean;
  /** Writes an entry that calls the flushed ones stable, unless a group has done that. */
  readonly prove: () => Promise<void>;
  readonly failed: (error: unknown) => void;
}

/** The relaxed entries of one journal. */
export class WriteBack {
  readonly #options: WriteBackOptions;
  /** When the oldest entry was written that no flush has begun for, and the oldest of the flush under way. */
  #waitingSinceMs = Infinity;
  #flushingSinceMs = Infinity;
  #cancelTimer: Cancel | undefined;
  #isStopped = false;

  constructor(options: WriteBackOptions) {
    this.#options = options;
  }

  /** W22: one strict write makes its group strict. */
  durabilityOf(
    group: readonly { readonly items: { readonly operations: readonly Operation[] } }[],
  ): Durability {
    for (const { items } of group)
      for (const { isRelaxed } of items.operations) if (isRelaxed !== true) return "strict";
    const { clock, mayRelax } = this.#options;
    const isLate = clock.now() - Math.min(this.#waitingSinceMs, this.#flushingSinceMs) >= UNFLUSHED_MS_MAX;
    return !isLate && mayRelax() ? "relaxed" : "strict";
  }

  /** A relaxed entry is in the cache. */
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
