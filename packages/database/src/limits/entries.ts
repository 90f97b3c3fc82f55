/*
 * The entry of each item in the ledger of a limited dataset. The ledger is a dataset of JSON rows; docs/internals/protocols/datasets.md lists
 * them.
 *
 * An entry is written in the transaction that writes its item, and is found by the hash of the key, because a key may fill all 1,024 bytes.
 */
import { Buffer } from "node:buffer";
import { hash as digestOf } from "node:crypto";
import type { Transaction } from "../transactions/transaction-types.ts";

/** The size and the expiry of an item. */
export interface Measure {
  readonly sizeBytes: number;
  readonly endMs?: number | undefined;
}

/** One counted item. */
export interface Entry extends Measure {
  /** Orders the writes: microseconds since 1970 by the writer's clock. */
  readonly stamp: number;
}

/** The prefix of the index that lists all items in the order of their writes. */
export const BY_AGE = "/age/";

/** The prefix of the index that lists expiring items by their expiry time. */
export const BY_END = "/end/";

/** Counted for each item in addition to its key and value, so that tiny items are not free. */
const ITEM_OVERHEAD_BYTES = 128;

const ENTRY_PREFIX = "/key/";

/** The characters of a key's hash in base64url, which hold 132 bits. */
const HASH_LENGTH = 22;

/** The number of hexadecimal digits that holds every safe integer. */
const NUMBER_DIGITS = 14;

/** The entries of a ledger, within one transaction. */
export class Entries {
  readonly #rows: Transaction;

  constructor(rows: Transaction) {
    this.#rows = rows;
  }

  getMany(keys: readonly string[]): Promise<(Entry | undefined)[]> {
    return entriesOf(this.#rows, keys);
  }

  /** Returns by how many bytes the dataset grows. */
  replace(key: string, { before, after }: Readonly<Record<"before" | "after", Entry | undefined>>): number {
    const hash = hashOf(key);
    for (const row of indexRowsOf(hash, before)) this.#rows.delete(row);
    for (const row of indexRowsOf(hash, after)) this.#rows.put(row, key);
    if (after !== undefined) this.#rows.put(ENTRY_PREFIX + hash, after);
    else if (before !== undefined) this.#rows.delete(ENTRY_PREFIX + hash);
    return (after?.sizeBytes ?? 0) - (before?.sizeBytes ?? 0);
  }
}

/** The entries of these keys, in their order. */
export async function entriesOf(
  rows: { getMany(keys: readonly string[]): Promise<unknown[]> },
  keys: readonly string[],
): Promise<(Entry | undefined)[]> {
  // Only `Entries` writes these rows.
  return (await rows.getMany(keys.map((key) => ENTRY_PREFIX + hashOf(key)))) as (Entry | undefined)[];
}

/** True if an entry matches the measurement, or if both are absent. */
export function agree(entry: Entry | undefined, measured: Measure | undefined): boolean {
  return entry?.sizeBytes === measured?.sizeBytes && entry?.endMs === measured?.endMs;
}

/** The counted size of an item. */
export function sizeBytesOf(key: string, value: Uint8Array): number {
  return ITEM_OVERHEAD_BYTES + Buffer.byteLength(key) + value.length;
}

/** The counted size and the expiry of an item. Undefined if it does not exist. */
export async function measure(items: Transaction<Uint8Array>, key: string): Promise<Measure | undefined> {
  const value = await items.get(key);
  const lifetime = value && (await items.lifetime(key));
  if (value === undefined || lifetime === undefined) return undefined;
  return { sizeBytes: sizeBytesOf(key, value), endMs: lifetime.expiresAtMs };
}

/** Sorts after the rows of all items that have expired by this time. */
export function endRowAfter(timeMs: number): string {
  return BY_END + digitsOf(Math.floor(timeMs) + 1);
}

/** The row of an item in {@link BY_AGE}. */
export function ageRowOf(key: string, { stamp }: Entry): string {
  return BY_AGE + digitsOf(stamp) + hashOf(key);
}

function indexRowsOf(hash: string, entry: Entry | undefined): readonly string[] {
  if (entry === undefined) return [];
  const byAge = BY_AGE + digitsOf(entry.stamp) + hash;
  return entry.endMs === undefined ? [byAge] : [byAge, BY_END + digitsOf(Math.ceil(entry.endMs)) + hash];
}

function digitsOf(count: number): string {
  return count.toString(16).padStart(NUMBER_DIGITS, "0");
}

function hashOf(key: string): string {
  return digestOf("sha256", key, "base64url").slice(0, HASH_LENGTH);
}
