/*
 * The items of a collection's dataset (docs/internals/formats/collections.md).
 *
 *   KEY                   VALUE
 *   b BUILD [?]           how far the checked or the blind pass of a build has come
 *   c [BUILD]             present while a process runs a migration, or this build
 *   d                     the definitions of the indexes
 *   e                     the edition: a random text that changes whenever a migration begins or ends
 *   g                     present while dropped indexes may still have entries
 *   i INDEX VALUES : KEY  the included fields, and the key of the record. A unique index leaves out KEY, so duplicates meet in one item
 *   k ID NUMBER           results of a rehearsal, which are ephemeral
 *   m NAME                how far a migration has come
 *   r KEY                 the record
 */
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { checkText } from "@holdfast/environment/internal";
import {
  COLLECTION_DEFINITIONS,
  COLLECTION_EDITION,
  COLLECTION_MIGRATING,
  COLLECTION_MIGRATIONS,
  COLLECTION_RECORDS,
  KeyTooLongError,
  USER_KEY_BYTES_MAX,
} from "@holdfast/item-store/internal";
import { DecodingError, parseJson } from "@holdfast/datasets/internal";
import { STRUCTURED } from "@holdfast/values";
import type { Reads } from "./ports.ts";

export const DEFINITIONS: string = COLLECTION_DEFINITIONS;
export const GARBAGE = "g";
export const ENTRIES = "i";
export const KEPT_RESULTS = "k";
export const EDITION: string = COLLECTION_EDITION;
export const MIGRATING: string = COLLECTION_MIGRATING;
export const MIGRATIONS: string = COLLECTION_MIGRATIONS;
export const RECORDS: string = COLLECTION_RECORDS;

/** Follows the values in the key of an entry. */
export const VALUES_END = ":";

/** Sorts above all that can follow an id or a value in the key of an entry. */
export const ABOVE = "~";

export const ID_LENGTH = 6;

/** A random id for an index or a build. A counter would repeat its numbers after a rollback or a repair. */
export function newId(): string {
  return randomBytes(ID_LENGTH).toString("base64url").slice(0, ID_LENGTH);
}

/** The key of a record's item. @throws {@link KeyTooLongError} */
export function itemKeyOf(key: string, name: string = "key"): string {
  checkText(name, key);
  const lengthBytes = Buffer.byteLength(key);
  if (lengthBytes === 0 || lengthBytes >= USER_KEY_BYTES_MAX)
    throw new KeyTooLongError(lengthBytes, USER_KEY_BYTES_MAX - RECORDS.length, name);
  return RECORDS + key;
}

/** The inverse of {@link itemKeyOf}. */
export function recordKeyOf(itemKey: string): string {
  return itemKey.slice(RECORDS.length);
}

/** Decodes the stored bytes of a record. @throws {@link DecodingError} */
export function decodeRecord(key: string, bytes: Uint8Array): unknown {
  try {
    return STRUCTURED.decode(bytes);
  } catch (cause) {
    throw new DecodingError("value", key, { cause });
  }
}

/** Reads one of the items that describe the collection. */
export async function readJson<T>(items: Reads, key: string): Promise<T | undefined> {
  const bytes = await items.get(key);
  // The cast is safe: only this package writes a collection's bookkeeping items.
  return bytes === undefined ? undefined : (parseJson(bytes) as T);
}
