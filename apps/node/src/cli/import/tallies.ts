/* What an import counts in order to warn of it. */
import { KeyTally } from "./key-tally.ts";

/** Records with the key of an earlier one: they take its place, and whoever wanted both must know. */
export class Repeats {
  readonly #keys = new KeyTally();
  #count = 0;
  #first = "";

  get count(): number {
    return this.#count;
  }

  /** For people. */
  get text(): string {
    const least = this.#keys.isWhole ? "" : "at least ";
    return `${least}${this.#count} ${this.#count === 1 ? "record" : "records"} had the key of an earlier one and took its place, first ${this.#first}`;
  }

  look(key: Uint8Array, where: string): void {
    if (!this.#keys.add(key)) return;
    if (this.#count === 0) this.#first = where;
    this.#count += 1;
  }
}

/** Records whose end has passed, as all have whose time is in seconds. No reader sees their items. */
export class Expired {
  #count = 0;
  #first = "";

  get count(): number {
    return this.#count;
  }

  /** For people. */
  get text(): string {
    const those = this.#count === 1 ? "1 record has" : `${this.#count} records have`;
    return `${those} expired already and cannot be read, first ${this.#first}: "expiresAtMs" counts milliseconds since 1970`;
  }

  look(expiresAtMs: number | undefined, where: string): void {
    if (expiresAtMs === undefined || expiresAtMs > Date.now()) return;
    if (this.#count === 0) this.#first = where;
    this.#count += 1;
  }
}

/** Records of `{"key", "value"}` with more in them: that is not stored, and whoever has such records does not expect it. */
export class Shortened {
  #records = 0;
  #first = "";

  get records(): number {
    return this.#records;
  }

  /** For people. */
  get text(): string {
    const those = this.#records === 1 ? "1 record has" : `${this.#records} records have`;
    return `${those} more fields than "key" and "value", which were not imported, first ${this.#first}: "--key key" imports whole records`;
  }

  count(field: string, where: string): void {
    if (this.#records === 0) this.#first = `${JSON.stringify(field)} in ${where}`;
    this.#records += 1;
  }
}
