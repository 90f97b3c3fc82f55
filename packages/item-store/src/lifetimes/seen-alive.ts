/* What a transaction relies on because it has seen items alive (Z9 in docs/protocols/lifetimes.md). */
import type { Lifetime } from "@holdfast/segment";

/** The transaction may commit only before this time, and while all these owners live. */
export interface SeenAlive {
  /** In milliseconds since 1970; undefined if none of the items expires. */
  readonly untilMs: number | undefined;
  readonly owners: readonly bigint[];
}

/** Gathers the lifetimes of the items that one run has seen alive. */
export class AliveTally {
  #untilMs = Infinity;
  #owners: Set<bigint> | undefined;

  /** Undefined while none of the items can end. */
  get seen(): SeenAlive | undefined {
    if (this.#untilMs === Infinity && this.#owners === undefined) return undefined;
    return {
      untilMs: this.#untilMs === Infinity ? undefined : this.#untilMs,
      owners: [...(this.#owners ?? [])],
    };
  }

  add({ endMs, owner }: Lifetime): void {
    this.#untilMs = Math.min(this.#untilMs, endMs);
    if (owner !== undefined) (this.#owners ??= new Set()).add(owner);
  }
}
