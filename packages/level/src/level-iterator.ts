import type { Bytes, Entry } from "@holdfast/item-store";
import { AbstractIterator } from "abstract-level";
import type { EntryCursor } from "./entry-cursor.ts";
import { type Format, inFormat, levelKey } from "./formats.ts";

/** Which parts of an entry are wanted, and how. */
export interface EntryOptions {
  readonly keys: boolean;
  readonly values: boolean;
  readonly keyEncoding: Format;
  readonly valueEncoding: Format;
}

type Pair = [Bytes | undefined, Bytes | undefined];

/** An iterator of entries. abstract-level makes those of keys and of values from it. */
export class LevelIterator extends AbstractIterator<object, Bytes, Bytes> {
  readonly #cursor: EntryCursor;
  readonly #options: EntryOptions;

  constructor(database: object, options: EntryOptions, cursor: EntryCursor) {
    super(database, options);
    this.#cursor = cursor;
    this.#options = options;
  }

  _next(): Promise<Pair | undefined> {
    const entry = this.#cursor.takeBuffered();
    if (entry !== undefined) return Promise.resolve(this.#pairOf(entry));
    return this.#cursor.take(1).then(([first]) => first && this.#pairOf(first));
  }

  async _nextv(size: number): Promise<Pair[]> {
    return (await this.#cursor.take(size)).map((entry) => this.#pairOf(entry));
  }

  _seek(target: Bytes): void {
    this.#cursor.seek(target);
  }

  _close(): Promise<void> {
    return this.#cursor.close();
  }

  #pairOf({ key, value }: Entry): Pair {
    const { keys, values, keyEncoding, valueEncoding } = this.#options;
    return [
      keys ? levelKey(key, keyEncoding) : undefined,
      values ? inFormat(value, valueEncoding) : undefined,
    ];
  }
}
