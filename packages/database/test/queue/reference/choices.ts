/* The random choices of one program. Few ids and few durations make calls meet. */
import { SeededRandom } from "@holdfast/memory-ports";
import { expect } from "vitest";
import type { JobOptions, JobRules } from "../../../src/index.ts";

const KEEP_RULES = [
  undefined,
  undefined,
  { count: 0 },
  { count: 2 },
  { ageMs: 3000 },
  { ageMs: 40_000, count: 1 },
];

export class Choices {
  /** The calls so far, for the report of a failure. */
  readonly notes: string[] = [];
  readonly #random: SeededRandom;
  readonly #ids: readonly string[];
  #value = 0;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    this.#ids = Array.from(this.of(["ab", "abcd", "abcdefgh"]));
  }

  of<const T>(values: readonly T[]): T {
    if (values.length === 0) expect.unreachable("a choice needs values");
    // The index lies within the list.
    return values[this.#random.u32() % values.length] as T;
  }

  oneIn(count: number): boolean {
    return this.#random.u32() % count === 0;
  }

  noted<T>(value: T): T {
    this.notes.push(JSON.stringify(value));
    return value;
  }

  /** No two are equal. */
  value(): number {
    return this.noted((this.#value += 1));
  }

  /** Mostly one of the likely ids. */
  id(likely: readonly { readonly id: string }[] = []): string {
    return this.noted(likely.length === 0 || this.oneIn(4) ? this.of(this.#ids) : this.of(likely).id);
  }

  rules(): JobRules {
    return this.noted({
      attempts: this.of([1, 2, undefined]),
      backoffMs: this.of([0, 2000, undefined]),
      keepIdMs: this.of([undefined, undefined, 5000]),
      keepCompleted: this.of(KEEP_RULES),
      keepFailed: this.of(KEEP_RULES),
    });
  }

  options(): JobOptions {
    const own = {
      priority: this.of([undefined, undefined, undefined, 1, -1]),
      delayMs: this.of([undefined, undefined, undefined, 1000, 4000]),
      ...this.of([
        {},
        {},
        { runAgain: true },
        { runAgain: true },
        { replace: true },
        { replace: true, runAgain: true },
      ]),
    };
    return { ...this.noted(own), ...this.rules() };
  }
}
