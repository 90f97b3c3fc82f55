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
  /** Records with the key of an earlier record. They replace it. */
  readonly #repeated: Tally = { count: 0, first: "" };
  /** Records of `{"key", "value"}` with further fields. These fields are not stored. */
  readonly #shortened: Tally = { count: 0, first: "" };
  /** Records that have already expired, as all do whose time is given in seconds. No reader sees their items. */
  readonly #expired: Tally = { count: 0, first: "" };

  /** The fields for `--json`. */
  get counts(): { readonly repeatedKeys: number; readonly shortenedRecords: number } {
    return { repeatedKeys: this.#repeated.count, shortenedRecords: this.#shortened.count };
  }

  /** For people. */
  get warnings(): readonly string[] {
    const [repeated, shortened, expired] = [this.#repeated, this.#shortened, this.#expired];
    const least = this.#keys.isWhole ? "" : "at least ";
    return [
      repeated.count > 0 &&
        `${least}${repeated.count} ${repeated.count === 1 ? "record" : "records"} had the key of an earlier one and took its place, first ${repeated.first}`,
      shortened.count > 0 &&
        `${recordsHave(shortened)} more fields than "key" and "value", which were not imported, first ${shortened.first}: "--key key" imports whole records`,
      expired.count > 0 &&
        `${recordsHave(expired)} expired already and cannot be read, first ${expired.first}: "expiresAtMs" counts milliseconds since 1970`,
    ].filter((warning) => warning !== false);
  }

  /** True if an earlier record had the key. */
  lookAtKey(key: Uint8Array, where: string): boolean {
    const isRepeated = this.#keys.add(key);
    if (isRepeated) note(this.#repeated, where);
    return isRepeated;
  }

  lookAtFields({ expiresAtMs, leftOut }: ImportedChange, where: string): void {
    if (expiresAtMs !== undefined && expiresAtMs <= wallClockMs()) note(this.#expired, where);
    if (leftOut !== undefined) note(this.#shortened, `${JSON.stringify(leftOut)} in ${where}`);
  }
}

function note(tally: Tally, place: string): void {
  if (tally.count === 0) tally.first = place;
  tally.count += 1;
}

function recordsHave({ count }: Tally): string {
  return count === 1 ? "1 record has" : `${count} records have`;
}
