/*
 * Names in the order of their bytes, although they may be longer than a key.
 *
 * A table maps the first part of a name to its object, and to a further table for the rest of longer names. A store's first table has the
 * id of the store. No table is empty. A name sorts before its continuations, so a depth-first walk is in order.
 */
import { concatBytes } from "@holdfast/environment/internal";
import type { BTree } from "@holdfast/btree";
import { NAME_PART_BYTES, NameEntry, ObjectKey, ObjectSection } from "@holdfast/object-store/internal";
import { equalBytes } from "@holdfast/wire-format/internal";
import { firstOf, keysUnder } from "./key-range.ts";
import type { Ledger } from "./ledger.ts";

/** A name and the id of its object. */
export interface NamedId {
  readonly name: Uint8Array;
  readonly object: number;
}

const NO_BYTES: Uint8Array = new Uint8Array(0);

/** Reads and writes names. */
export class NameTables {
  readonly #tree: BTree;
  readonly #ledger: Ledger;

  constructor(tree: BTree, ledger: Ledger) {
    this.#tree = tree;
    this.#ledger = ledger;
  }

  /** The id under a name; 0 if there is none. */
  async get(table: number, name: Uint8Array): Promise<number> {
    const entry = await this.#entry(nameKey(table, name));
    if (name.length <= NAME_PART_BYTES) return entry.object;
    return entry.table === 0 ? 0 : await this.get(entry.table, restOf(name));
  }

  /** Sets the id under a name; 0 removes the name. */
  async set(table: number, name: Uint8Array, object: number): Promise<void> {
    const key = nameKey(table, name);
    const entry = await this.#entry(key);
    if (name.length <= NAME_PART_BYTES) return await this.#write(key, { ...entry, object });
    const further = entry.table === 0 ? await this.#ledger.nextId() : entry.table;
    await this.set(further, restOf(name), object);
    const isEmpty = object === 0 && (await firstOf(this.scan(further))) === undefined;
    if (isEmpty || entry.table === 0) await this.#write(key, { ...entry, table: isEmpty ? 0 : further });
  }

  /** The names that are not before `from`, in order. */
  async *scan(table: number, from: Uint8Array = NO_BYTES): AsyncGenerator<NamedId, void, void> {
    const range = keysUnder(nameKey(table, NO_BYTES), nameKey(table, from));
    for await (const { key, value } of this.#tree.scan(range)) {
      const part = ObjectKey.text(key, 1);
      const entry = NameEntry.decode(value);
      const rest = equalBytes(key, range.from) ? restOf(from) : NO_BYTES;
      if (entry.object !== 0 && rest.length === 0) yield { name: part, object: entry.object };
      if (entry.table === 0) continue;
      for await (const { name, object } of this.scan(entry.table, rest))
        yield { name: concatBytes([part, name]), object };
    }
  }

  async #entry(key: Uint8Array): Promise<NameEntry> {
    const value = await this.#tree.get(key);
    return value === undefined ? { object: 0, table: 0 } : NameEntry.decode(value);
  }

  async #write(key: Uint8Array, entry: NameEntry): Promise<void> {
    if (entry.object === 0 && entry.table === 0) await this.#tree.delete(key);
    else await this.#tree.put(key, NameEntry.encode(entry));
  }
}

function nameKey(table: number, name: Uint8Array): Uint8Array {
  return ObjectKey.of(ObjectSection.name, [table], name.subarray(0, NAME_PART_BYTES));
}

function restOf(name: Uint8Array): Uint8Array {
  return name.subarray(NAME_PART_BYTES);
}
