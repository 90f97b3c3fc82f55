/* The seeded records and ranges of a program. */
import type { IndexRange, RecordChange } from "@holdfast/collection";
import { SeededRandom } from "@holdfast/memory-ports";
import { compare, type IndexName, type User, valuesIn } from "./content.ts";

export const KEYS_COUNT = 160;

/** With it, a build or a migration takes about five steps. */
const PADDING = ".".repeat(1400);

const TEAMS = ["", "a", "a\0", "a/b", "a:", "a~", "\uFF5E", "\u{1F600}"];
const POINTS = [-1e9, -10, -0.5, 0, 2, 9, 10, 100];
const FAR_MS = Date.UTC(2200, 0);

export class Choices {
  readonly #random: SeededRandom;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
  }

  below(count: number): number {
    return this.#random.u32() % count;
  }

  one<T>(values: readonly T[]): T {
    // The position is within the list.
    return values[this.below(values.length)] as T;
  }

  shuffled<T>(values: readonly T[]): T[] {
    const left = [...values];
    return values.flatMap(() => left.splice(this.below(left.length), 1));
  }

  put(
    number: number = this.below(KEYS_COUNT),
    email?: string,
  ): RecordChange<User> & { readonly value: User } {
    const value = {
      email: email ?? (this.below(5) === 0 ? null : `${this.below(3 * KEYS_COUNT)}@example.org`),
      team: this.one(TEAMS),
      points: this.one(POINTS),
      isActive: this.below(2) === 0,
      seat: BigInt(number - KEYS_COUNT / 2),
      past: this.below(4) === 0 ? {} : { joined: new Date(1e11 * (this.below(20) - 10)) },
      migrations: [],
      padding: PADDING,
    };
    return { key: `u${number}`, value, expiresAtMs: this.one([undefined, undefined, FAR_MS, FAR_MS + 1]) };
  }

  change(): RecordChange<User> {
    return this.below(8) === 0 ? { key: this.put().key } : this.put();
  }

  range(index: IndexName): IndexRange {
    const reverse = this.below(2) === 0;
    const [one, other] = [valuesIn(index, this.put().value), valuesIn(index, this.put().value)];
    if (one.length === 0 || other.length === 0) return { reverse };
    const prefix = one.slice(0, this.below(one.length));
    const next = one[prefix.length];
    if (typeof next === "string" && this.below(4) === 0)
      return { prefix, startsWith: Array.from(next)[0], reverse };
    const [low, high] = [one, [...prefix, ...other.slice(prefix.length)]]
      .sort(compare)
      .map((values) => this.one([values, values[prefix.length], undefined]));
    return { prefix, [this.one(["from", "after"])]: low, [this.one(["to", "before"])]: high, reverse };
  }
}
