/*
 * The items that hold the entries of one namespace of Keyv.
 *
 * Keyv 5 puts the namespace before each key, and its default namespace is "keyv". Keyv 6 does neither. So for Keyv 6, an entry has a
 * second place, where Keyv 5 has left it. A read looks there too, and a write deletes it, so that the old value never comes back.
 */
import type { AdapterItems, ItemLifetimeOptions, Transaction } from "@holdfast/database";
import { KeySpace } from "./key-space.ts";

/** The value of an item. */
export interface Stored {
  /** The original key. It is stored only if the item key had to be hashed. */
  readonly key?: string;
  /** Set if Keyv 6 has written a key that begins with its namespace, and so looks like a key of Keyv 5. */
  readonly isOfKeyv6?: true;
  readonly value: unknown;
}

type Items = AdapterItems<Stored>;

/** A search for entries of Keyv 5 gives up after this many others, so that it cannot delay a start for long. */
const SEARCHED_ITEMS_MAX = 1000;

/** The entries of a namespace, each in one item. */
export class KeyvEntries {
  readonly #keys: KeySpace;
  /** The start of the keys that must be marked as those of Keyv 6. */
  readonly #marked: string | undefined;

  constructor(namespace: string | undefined, version: 5 | 6) {
    this.#keys = new KeySpace(namespace ?? "");
    this.#marked = version === 6 && namespace ? `${namespace}:` : undefined;
  }

  itemKeyOf(key: string): string {
    return this.#keys.itemKeyOf(key);
  }

  storedOf(key: string, value: unknown): Stored {
    const stored = this.#keys.frameworkKey(this.itemKeyOf(key)) === undefined ? { key, value } : { value };
    return this.#marked !== undefined && key.startsWith(this.#marked)
      ? { ...stored, isOfKeyv6: true }
      : stored;
  }

  get(items: Items, key: string): Promise<Stored | undefined> {
    return items.get(this.itemKeyOf(key));
  }

  getMany(items: Items, keys: readonly string[]): Promise<(Stored | undefined)[]> {
    return items.getMany(keys.map((key) => this.itemKeyOf(key)));
  }

  has(items: Items, key: string): Promise<boolean> {
    return items.has(this.itemKeyOf(key));
  }

  put(items: Items, { key, value, life }: Written): Promise<void> {
    return items.put(this.itemKeyOf(key), this.storedOf(key, value), life);
  }

  /** Deletes an entry. True if there was one. */
  take(items: Items, key: string): Promise<boolean> {
    const itemKey = this.itemKeyOf(key);
    return items.update(itemKey, (item) => deleteIfFound(item, itemKey), { isDeletion: true });
  }

  clear(items: Items): Promise<unknown> {
    return items.deleteRange({ prefix: this.#keys.prefix });
  }

  /** The entries whose keys begin with `start`. */
  async *scan(items: Items, start = ""): AsyncGenerator<[string, Stored], void> {
    for await (const { key: itemKey, value } of items.scan({ prefix: this.#keys.prefixOf(start) })) {
      const key = this.#keys.frameworkKey(itemKey) ?? value.key ?? itemKey;
      if (key.startsWith(start)) yield [key, value];
    }
  }
}

/** One entry to store. */
export interface Written {
  readonly key: string;
  readonly value: unknown;
  readonly life: ItemLifetimeOptions;
}

/** The calls that a store makes. */
export type Entries = Omit<KeyvEntries, "itemKeyOf" | "storedOf">;

/** The entries of a namespace of Keyv 6, together with those that Keyv 5 has left. */
export class UpgradedEntries implements Entries {
  readonly #own: KeyvEntries;
  readonly #former: KeyvEntries;
  /** The text that Keyv 5 puts before its keys. */
  readonly #start: string;
  /** True if both versions use the same namespace, and so the same range of items. */
  readonly #isShared: boolean;

  constructor(namespace: string | undefined) {
    const former = namespace || "keyv";
    this.#own = new KeyvEntries(namespace, 6);
    this.#former = new KeyvEntries(former, 5);
    this.#start = `${former}:`;
    this.#isShared = former === namespace;
  }

  /** False if Keyv 5 has left no entry. */
  async isNeeded(items: Items): Promise<boolean> {
    let count = 0;
    for await (const [, stored] of this.#former.scan(items, this.#start))
      if (isFormer(stored) || (count += 1) >= SEARCHED_ITEMS_MAX) return true;
    return false;
  }

  async get(items: Items, key: string): Promise<Stored | undefined> {
    return (await this.getMany(items, [key]))[0];
  }

  async getMany(items: Items, keys: readonly string[]): Promise<(Stored | undefined)[]> {
    const found = await items.getMany(keys.flatMap((key) => this.#placesOf(key)));
    return keys.map((_, index) => {
      const former = found[2 * index + 1];
      return found[2 * index] ?? (isFormer(former) ? former : undefined);
    });
  }

  async has(items: Items, key: string): Promise<boolean> {
    return (await this.get(items, key)) !== undefined;
  }

  put(items: Items, { key, value, life }: Written): Promise<void> {
    const [own, former] = this.#placesOf(key);
    const stored = this.#own.storedOf(key, value);
    const replace = async (item: Transaction<Stored>): Promise<void> => {
      if (isFormer(await item.get(former))) item.delete(former);
      item.put(own, stored, life);
    };
    return items.update(own, replace, { sizeBytes: typeof value === "string" ? value.length : 0 });
  }

  take(items: Items, key: string): Promise<boolean> {
    const [own, former] = this.#placesOf(key);
    const deleteBoth = async (item: Transaction<Stored>): Promise<boolean> => {
      const hasFormer = isFormer(await item.get(former));
      if (hasFormer) item.delete(former);
      return (await deleteIfFound(item, own)) || hasFormer;
    };
    return items.update(own, deleteBoth, { isDeletion: true });
  }

  clear(items: Items): Promise<unknown> {
    if (this.#isShared) return this.#own.clear(items);
    return Promise.all([
      this.#own.clear(items),
      items.deleteRange({ prefix: this.#former.itemKeyOf(this.#start) }),
    ]);
  }

  async *scan(items: Items): AsyncGenerator<[string, Stored], void> {
    // Both scans begin at once, so that neither sees a later call.
    await using formers = this.#former.scan(items, this.#start);
    await using owns = this.#own.scan(items);
    let [former, own] = await Promise.all([formers.next(), owns.next()]);
    const given = new Set<string>();
    for (; former.done !== true; former = await formers.next()) {
      const [key, stored] = [former.value[0].slice(this.#start.length), former.value[1]];
      if (!isFormer(stored)) continue;
      given.add(key);
      yield [key, (await this.#own.get(items, key)) ?? stored];
    }
    for (; own.done !== true; own = await owns.next()) {
      const [key, stored] = own.value;
      if (!given.has(key) && !(this.#isShared && key.startsWith(this.#start) && isFormer(stored)))
        yield own.value;
    }
  }

  #placesOf(key: string): [own: string, former: string] {
    const own = this.#own.itemKeyOf(key);
    // Keyv 5 adds nothing to a key that has the namespace already.
    return [own, this.#former.itemKeyOf(key.startsWith(this.#start) ? key : this.#start + key)];
  }
}

function isFormer(stored: Stored | undefined): boolean {
  return stored !== undefined && stored.isOfKeyv6 !== true;
}

async function deleteIfFound(item: Transaction<Stored>, itemKey: string): Promise<boolean> {
  const isFound = await item.has(itemKey);
  if (isFound) item.delete(itemKey);
  return isFound;
}
