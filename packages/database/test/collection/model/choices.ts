/* The seeded records and ranges of a program. */
import type { RecordChange } from "@holdfast/collection";
import { SeededRandom } from "@holdfast/memory-ports";
import {
  compare,
  type Definition,
  type Field,
  type Range,
  rowsIn,
  type User,
  type Value,
} from "./content.ts";

export const KEYS_COUNT = 160;

const TEAMS = ["", "a", "a\0", "a/b", "a:", "a~", "\uFF5E", "\u{1F600}"];
const POINTS = [-1e9, -10, -0.5, 0, 2, 9, 10, 100];
const WORDS = ["Köln", "KO\u0308LN", "köl", "Straße", "STRASSE", "strass", "Ulm", "ulm", ""];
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
      city: this.one(WORDS),
      tags: Array.from({ length: this.below(4) }, () => this.one(WORDS)),
      // The first records have given addresses, and must not be duplicates.
      aliases: Array.from({ length: this.below(3) }, () => ({
        name: `${this.one(["Straße", "STRASSE"])} ${email ?? this.below(3 * KEYS_COUNT)}`,
      })),
      ...this.one([{}, { mentor: null }, { mentor: this.below(3) }, { mentor: -1 }]),
      migrations: [],
    };
    return { key: `u${number}`, value, expiresAtMs: this.one([undefined, undefined, FAR_MS, FAR_MS + 1]) };
  }

  change(): RecordChange<User> {
    return this.below(8) === 0 ? { key: this.put().key } : this.put();
  }

  /** A unique index with options. */
  uniqueIndex(): Definition {
    const field: Field = {
      path: "aliases.name",
      each: true,
      ignoreCase: this.below(4) > 0,
      descending: this.below(2) === 0,
    };
    return { fields: [field], unique: true, where: this.one([{}, { isActive: true }, { mentor: null }]) };
  }

  /** Indexes with drawn options. Each option occurs at least once. */
  indexes(): Record<string, Definition> {
    const field = (path: Field["path"]): Field => ({
      path,
      each: path === "tags",
      ignoreCase: this.below(2) === 0,
      nulls: this.below(2) === 0,
      descending: this.below(2) === 0,
    });
    const index = (
      own: Field,
      where: Definition["where"] = this.one([{}, { isActive: false }]),
    ): Definition => {
      const others = this.shuffled(["points", "team", "past.joined", "city"] as const).slice(
        0,
        this.below(3),
      );
      return { fields: this.shuffled([own, ...others.map(field)]), where };
    };
    return {
      tags: index(field("tags")),
      mentor: index({ ...field("mentor"), nulls: true }),
      city: index({ ...field("city"), ignoreCase: true, descending: true }, { mentor: null }),
    };
  }

  /** The values of an entry that the index may have. */
  row(index: Definition): readonly Value[] {
    for (;;) {
      const rows = rowsIn(index, this.put().value);
      if (rows.length > 0) return this.one(rows);
    }
  }

  range(index: Definition): Range {
    const reverse = this.below(2) === 0;
    if (this.below(6) === 0) return { reverse };
    const [one, other] = [this.row(index), this.row(index)];
    const prefix = one.slice(0, this.below(one.length));
    const next = one[prefix.length];
    if (typeof next === "string" && this.below(4) === 0)
      return { prefix, startsWith: Array.from(next)[0] ?? "", reverse };
    const [low, high] = [one, [...prefix, ...other.slice(prefix.length)]]
      .sort((first, second) => compare(index, first, second))
      .map((values) => this.one([values, values[prefix.length], undefined]));
    const bounds = [
      [this.one(["from", "after"]), low],
      [this.one(["to", "before"]), high],
    ];
    return { prefix, ...Object.fromEntries(bounds.filter(([, bound]) => bound !== undefined)), reverse };
  }
}
