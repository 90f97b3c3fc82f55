/* The entry that a record has in an index. */
import { Buffer } from "node:buffer";
import { described } from "@holdfast/environment/internal";
import { USER_KEY_BYTES_MAX } from "@holdfast/item-store/internal";
import type { Index } from "./definitions.ts";
import { NotIndexableError, NotUniqueError } from "./errors.ts";
import { valueAt } from "./field-paths.ts";
import { ENTRIES, ownerOf, VALUES_END } from "./layout.ts";
import type { Reads, Subject, Writes } from "./ports.ts";
import { INDEXABLE, isIndexable, sortable } from "./sortable.ts";
import type { KeyedRecord } from "./types.ts";

/** A record as it is stored. */
export interface StoredRecord extends KeyedRecord {
  readonly expiresAtMs: number | undefined;
}

/** Why a record cannot have an entry. */
export interface Misfit {
  readonly field: string;
  readonly reason: string;
}

/** The key of a record's entry; undefined if the record is not in the index. */
export function entryOf(index: Index, { key, value }: KeyedRecord): string | Misfit | undefined {
  let entry: string | undefined = ENTRIES + index.id;
  for (const field of index.fields) {
    const part = valueAt(value, field);
    if (part === undefined) entry = undefined;
    else if (isIndexable(part)) entry &&= entry + sortable(part);
    else return { field, reason: `must be ${INDEXABLE}, not ${described(part)}` };
  }
  if (entry === undefined) return undefined;
  entry += VALUES_END + (index.unique ? "" : key);
  // A UTF-16 unit takes at most three bytes.
  if (3 * entry.length <= USER_KEY_BYTES_MAX) return entry;
  const excessBytes = Buffer.byteLength(entry) - USER_KEY_BYTES_MAX;
  if (excessBytes <= 0) return entry;
  const reason = `${index.unique ? "" : "together with the key "}is ${excessBytes} bytes too long: index a hash or the beginning of a long text`;
  return { field: index.fields.join(", "), reason };
}

/** The key of the record that has this entry, if any. */
export async function readOwner(items: Reads, entry: string): Promise<string | undefined> {
  const value = await items.get(entry);
  return value && ownerOf(value);
}

/** Adds and removes the entries of one index in one transaction. */
export class IndexWriter {
  readonly #subject: Subject;
  readonly #items: Writes;
  readonly #index: Index;

  constructor(subject: Subject, items: Writes, index: Index) {
    this.#subject = subject;
    this.#items = items;
    this.#index = index;
  }

  /** @throws {@link NotIndexableError}, {@link NotUniqueError} */
  async add(record: StoredRecord): Promise<void> {
    const [index, { key, expiresAtMs }] = [this.#index, record];
    const entry = entryOf(index, record);
    if (entry === undefined) return;
    const facts = { collection: this.#subject.name, index: index.name, key };
    if (typeof entry !== "string")
      throw new NotIndexableError({ ...facts, field: entry.field }, entry.reason);
    const otherKey = await this.#otherOwner(entry, key);
    if (otherKey !== undefined)
      throw new NotUniqueError({ ...facts, field: index.fields.join(", "), otherKey });
    // The entry ends at the same instant as its record, which frees a unique value.
    this.#items.put(entry, key, expiresAtMs === undefined ? undefined : { expiresAtMs });
  }

  /** A record that a build has not reached may be a misfit, or a duplicate whose entry is that of another record. */
  async remove(record: StoredRecord): Promise<void> {
    const entry = entryOf(this.#index, record);
    if (typeof entry === "string" && (await this.#otherOwner(entry, record.key)) === undefined)
      this.#items.delete(entry);
  }

  async #otherOwner(entry: string, key: string): Promise<string | undefined> {
    const owner = this.#index.unique ? await readOwner(this.#items, entry) : undefined;
    return owner === key ? undefined : owner;
  }
}
