/*
 * The keys of the datasets tree (docs/internals/formats/datasets.md): one byte for the section, words of 8 bytes, big-endian, then text.
 */
import { type BTree, TREE_KEY_BYTES_MAX } from "@holdfast/btree/internal";
import { utf8 } from "@holdfast/environment";
import { ObjectKey } from "@holdfast/object-store/internal";

/** First bytes of the keys. */
export const DatasetSection = {
  ledger: 0,
  dataset: 1,
  child: 2,
  property: 3,
  unwritable: 4,
  destroyed: 5,
  base: 6,
  hold: 7,
  cutting: 8,
  decided: 12,
  owner: 13,
  receive: 16,
  discarded: 17,
  head: 18,
  watched: 20,
  log: 21,
  backup: 22,
} as const;

/** The words of a key, optionally with a string as the last part. */
export type SectionKey = readonly (number | bigint | string)[];

/** One entry of a section. */
export interface SectionEntry {
  readonly value: Uint8Array;
  word(index: number): bigint;
  /** The string that follows the first `wordCount` words of the key. */
  text(wordCount: number): string;
}

const NOTHING = new Uint8Array(0);

/** One section of the datasets tree. */
export class TreeSection {
  readonly #tree: BTree;
  readonly #section: number;

  constructor(tree: BTree, section: number) {
    this.#tree = tree;
    this.#section = section;
  }

  get(key: SectionKey): Promise<Uint8Array | undefined> {
    return this.#tree.get(this.#encode(key));
  }

  put(key: SectionKey, value: Uint8Array = NOTHING): Promise<void> {
    return this.#tree.put(this.#encode(key), value);
  }

  /** Deletes an entry. Resolves with false if there was no such entry. */
  delete(key: SectionKey): Promise<boolean> {
    return this.#tree.delete(this.#encode(key));
  }

  /** The entries whose keys begin with `prefix`, from the key `from` on. */
  async *scan(prefix: SectionKey = [], from: SectionKey = prefix): AsyncGenerator<SectionEntry, void, void> {
    for await (const { key, value } of this.#tree.scan({ from: this.#encode(from), to: this.#end(prefix) }))
      yield {
        value,
        word: (index) => ObjectKey.word(key, index),
        text: (wordCount) => utf8.decode(ObjectKey.text(key, wordCount)),
      };
  }

  async first(prefix: SectionKey = []): Promise<SectionEntry | undefined> {
    for await (const entry of this.scan(prefix)) return entry;
    return undefined;
  }

  /** Deletes at most `countMax` entries whose keys begin with `prefix`. False if more are left. */
  async clear(prefix: SectionKey, countMax: number): Promise<boolean> {
    const keys: Uint8Array[] = [];
    for await (const { key } of this.#tree.scan({ from: this.#encode(prefix), to: this.#end(prefix) }))
      if (keys.push(key) > countMax) break;
    for (const key of keys.slice(0, countMax)) await this.#tree.delete(key);
    return keys.length <= countMax;
  }

  #encode(key: SectionKey): Uint8Array {
    const last = key.at(-1);
    const words = key.filter((part) => typeof part !== "string");
    return ObjectKey.of(this.#section, words, typeof last === "string" ? utf8.encode(last) : NOTHING);
  }

  #end(prefix: SectionKey): Uint8Array {
    const end = new Uint8Array(TREE_KEY_BYTES_MAX).fill(0xff);
    end.set(this.#encode(prefix));
    return end;
  }
}
