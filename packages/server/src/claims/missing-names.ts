import type { FetchFailure } from "@holdfast/on-demand";

/** How long "not found" is remembered: package managers and shells probe the same missing names in bursts. */
const MISSING_MS = 5000;

/** Names that are remembered; 16 MiB with the longest names and messages. */
const MISSING_NAMES_MAX = 4096;

/** The names that an origin lacked a moment ago. */
export class MissingNames {
  readonly #names: Map<string, { readonly failure: FetchFailure; readonly atMs: number }> = new Map();

  add(name: string, failure: FetchFailure, now: number): void {
    this.#names.delete(name);
    this.#names.set(name, { failure, atMs: now });
    for (const [oldest, { atMs }] of this.#names) {
      if (this.#names.size <= MISSING_NAMES_MAX && now - atMs < MISSING_MS) return;
      this.#names.delete(oldest);
    }
  }

  /** The origin's answer, unless it is too old. */
  find(
    name: string,
    { now, maxAgeMs = Infinity }: { readonly now: number; readonly maxAgeMs: number | undefined },
  ): FetchFailure | undefined {
    const known = this.#names.get(name);
    return known !== undefined && now - known.atMs < Math.min(MISSING_MS, maxAgeMs)
      ? known.failure
      : undefined;
  }
}
