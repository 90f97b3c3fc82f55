/* What a transaction relies on because it has seen items alive (Z9 and Z13 in docs/protocols/lifetimes.md). */
import { hasLifetime, type Lifetime, readLifetime } from "@holdfast/segment/internal";
import type { SeenAlive } from "../types/lifetimes.ts";

/** False if a stored value has expired for a run that looks ahead to `fromMs`. */
export function outlasts(stored: Uint8Array, fromMs: number | undefined): boolean {
  return fromMs === undefined || !hasLifetime(stored) || fromMs < readLifetime(stored).endMs;
}

/** Gathers the lifetimes of the items that one run has seen alive. */
export class AliveTally {
  readonly #fromMs: number | undefined;
  #untilMs = Infinity;
  #owners: Set<bigint> | undefined;

  constructor(fromMs: number | undefined) {
    this.#fromMs = fromMs;
  }

  /** Undefined while the run depends on no lifetime. */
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
