/* Counters for the warnings of an import. */
import { wallClockMs } from "@holdfast/environment/real-time";
import { KeyTally } from "./key-tally.ts";
import type { ImportedChange } from "./to-change.ts";

/** The number of records of one kind, and the place of the first. */
interface Tally {
  count: number;
  first: string;
}

/** The records that are imported, but perhaps not as the user expects. */
export class Tallies {
  readonly #keys = new KeyTally();
  /** Records with the key of an earlier record. */
  readonly #repeated: Tally = { count: 0, first: "" };
  /** Records that have already expired, as all do whose time is given in seconds. No reader sees their items. */
  readonly #expired: Tally = { count: 0, first: "" };

  get repeatedCount(): number {
    return this.#repeated.count;
  }

  /** For people. @param replaces - Without it, a record that repeats a key has the same value, so nothing is lost. */
  warnings(replaces: boolean): readonly string[] {
    const [repeated, expired] = [this.#repeated, this.#expired];
    const least = this.#keys.isWhole ? "" : "at least ";
    return [
      replaces &&
        repeated.count > 0 &&
        `${least}${repeated.count} ${repeated.count === 1 ? "record" : "records"} had the key of an earlier one and took its place, first ${repeated.first}`,
      expired.count > 0 &&
        `${recordsHave(expired)} expired already and cannot be read, first ${expired.first}: "expiresAtMs" counts milliseconds since 1970`,
    ].filter((warning) => warning !== false);
  }

  /** True if an earlier record had the key. */
  lookAt({ key, expiresAtMs }: ImportedChange, where: string): boolean {
    if (expiresAtMs !== undefined && expiresAtMs <= wallClockMs()) note(this.#expired, where);
    const isRepeated = this.#keys.add(key);
    if (isRepeated) note(this.#repeated, where);
    return isRepeated;
  }
}

function note(tally: Tally, place: string): void {
  if (tally.count === 0) tally.first = place;
  tally.count += 1;
}

function recordsHave({ count }: Tally): string {
  return count === 1 ? "1 record has" : `${count} records have`;
}
