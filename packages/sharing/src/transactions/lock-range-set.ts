/* A set of lock ranges that takes a few bytes for each dataset, however many of its ranges are in it. */
import type { Key, KeyRange } from "@holdfast/wire-format";
import { familyNameOf, keysOfRun, runOf } from "@holdfast/item-store/internal";

/** A set of lock ranges. Each key range that is passed to it must lie within one dataset. */
export class LockRangeSet {
  /** For each family one of its keys, and a bit for each lock range. */
  readonly #families: Map<string, { readonly key: Key; readonly bits: bigint }> = new Map();

  /** Adds the lock ranges that share a key with `range`. */
  add(range: KeyRange): void {
    const name = familyNameOf(range.start);
    const bits = (this.#families.get(name)?.bits ?? 0n) | bitsOf(range);
    this.#families.set(name, { key: range.start, bits });
  }

  /** True if it has all lock ranges that share a key with `range`. */
  has(range: KeyRange): boolean {
    return (bitsOf(range) & ~(this.#families.get(familyNameOf(range.start))?.bits ?? 0n)) === 0n;
  }

  /** The keys of its lock ranges, with neighbours joined. */
  keys(): readonly KeyRange[] {
    const ranges: KeyRange[] = [];
    for (const { key, bits } of this.#families.values()) {
      const digits = bits.toString(2).split("").toReversed().join("");
      for (const { 0: ones, index: first } of digits.matchAll(/1+/gu))
        ranges.push(keysOfRun(key, { first, last: first + ones.length - 1 }));
    }
    return ranges;
  }
}

function bitsOf(range: KeyRange): bigint {
  const { first, last } = runOf(range);
  return last < first ? 0n : (1n << BigInt(last + 1)) - (1n << BigInt(first));
}
