/*
 * Tracks the lifetimes of the items that a transaction has read, which must still be alive at its commit (Z9 and Z13 in
 * docs/internals/protocols/lifetimes.md).
 */
import { hasLifetime, type Lifetime, readLifetime } from "@holdfast/segment/internal";
import type { SeenAlive } from "../types/lifetimes.ts";

/** False if a stored value expires by `fromMs`, the future time at which the transaction intends to commit. */
export function outlasts(stored: Uint8Array, fromMs: number | undefined): boolean {
  return fromMs === undefined || !hasLifetime(stored) || fromMs < readLifetime(stored).endMs;
}

/** Gathers the lifetimes of the items that one attempt of a transaction has seen alive. */
export class AliveTally {
  readonly #fromMs: number | undefined;
  #untilMs = Infinity;
  #owners: Set<bigint> | undefined;

  constructor(fromMs: number | undefined) {
    this.#fromMs = fromMs;
  }

  /** Undefined while the attempt depends on no lifetime. */
  get seen(): SeenAlive | undefined {
    if (this.#untilMs === Infinity && (this.#owners ?? this.#fromMs) === undefined) return undefined;
    return {
      untilMs: this.#untilMs === Infinity ? undefined : this.#untilMs,
      owners: [...(this.#owners ?? [])],
      fromMs: this.#fromMs,
    };
  }

  add({ endMs, owner }: Lifetime): void {
    this.#untilMs = Math.min(this.#untilMs, endMs);
    if (owner !== undefined) (this.#owners ??= new Set()).add(owner);
  }
}
