/*
 * The names that the origins of caches did not find, by their hashes. The first byte of a hash is its group, and a full group loses its
 * oldest entry. That bounds the table without a count or a second index.
 */
import type { BTree } from "@holdfast/btree";
import { copyBytes, utf8 } from "@holdfast/environment/internal";
import { MissingEntry, ObjectKey, ObjectSection } from "@holdfast/object-store/internal";
import { hash128 } from "@holdfast/wire-format/internal";
import { firstOf, keysUnder } from "./key-range.ts";

/** With 256 groups, a cache has at most 4,096 entries. */
const GROUP_ENTRIES_MAX = 16;

/** Reads and writes missing names. */
export class MissingTable {
  readonly #tree: BTree;

  constructor(tree: BTree) {
    this.#tree = tree;
  }

  async get(store: number, name: string): Promise<MissingEntry | undefined> {
    const value = await this.#tree.get(missingKey(store, hashOf(name)));
    return value && MissingEntry.decode(value);
  }

  /** Returns the names that have an entry. */
  async among(store: number, names: readonly string[]): Promise<string[]> {
    const found: string[] = [];
    if ((await this.#first(store)) === undefined) return found;
    for (const name of names) if ((await this.get(store, name)) !== undefined) found.push(name);
    return found;
  }

  async put(store: number, name: string, entry: MissingEntry): Promise<void> {
    await this.delete(store, name);
    const hash = hashOf(name);
    const group: { readonly key: Uint8Array; readonly notedMs: number }[] = [];
    for await (const { key, value } of this.#tree.scan(keysUnder(missingKey(store, hash.subarray(0, 1)))))
      group.push({ key: copyBytes(key), notedMs: MissingEntry.decode(value).notedMs });
    group.sort((a, b) => b.notedMs - a.notedMs);
    for (const { key } of group.slice(GROUP_ENTRIES_MAX - 1)) await this.#tree.delete(key);
    await this.#tree.put(missingKey(store, hash), MissingEntry.encode(entry));
  }

  /** False if the name had no entry. */
  delete(store: number, name: string): Promise<boolean> {
    return this.#tree.delete(missingKey(store, hashOf(name)));
  }

  /** Removes one entry of a store. False if it has none. */
  async removeFirst(store: number): Promise<boolean> {
    const key = await this.#first(store);
    return key !== undefined && (await this.#tree.delete(key));
  }

  async #first(store: number): Promise<Uint8Array | undefined> {
    const entry = await firstOf(this.#tree.scan(keysUnder(missingKey(store, []))));
    return entry && copyBytes(entry.key);
  }
}

function hashOf(name: string): Uint8Array {
  return hash128(utf8.encode(name));
}

function missingKey(store: number, hash: ArrayLike<number>): Uint8Array {
  return ObjectKey.of(ObjectSection.missing, [store], hash);
}
