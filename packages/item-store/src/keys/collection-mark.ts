/* The mark of a dataset that holds a collection. It is set when the dataset is created, or when it receives its first stream. */
import { utf8 } from "@holdfast/environment";
import { MAIN_DATASET_NAME } from "./dataset-names.ts";

const KIND = "holdfast:kind";

/** The user properties of a new collection. */
export const COLLECTION_PROPERTIES: Readonly<Record<string, string>> = { [KIND]: "collection" };

/** True if a dataset with these properties holds a collection. */
export function isCollection({
  user,
}: {
  readonly user: Readonly<Record<string, string | undefined>>;
}): boolean {
  return user[KIND] === COLLECTION_PROPERTIES[KIND];
}

/** The key of the item that defines a collection's indexes. A writer that has not read it cannot maintain them. */
export const COLLECTION_DEFINITIONS = "d";

/**
 * A client keeps the indexes of a collection itself. So it does not get the definitions of one that needs a later format than it knows,
 * and cannot write there.
 *
 * @throws TypeError if this item holds such definitions.
 */
export function checkKeepable(key: Uint8Array, value: Uint8Array | undefined, formatVersion: number): void {
  if (value === undefined || utf8.decode(key) !== COLLECTION_DEFINITIONS) return;
  if (JSON.parse(utf8.decode(value)).format > formatVersion)
    throw new TypeError(
      "this collection holds what only a later release of Holdfast can keep: upgrade this client",
    );
}

/** The key of the item that changes whenever a migration of a collection begins or ends. */
export const COLLECTION_EDITION = "e";

/** The key of an item that exists while a migration of a collection makes progress. */
export const COLLECTION_MIGRATING = "c";

/**
 * The keys of a build's items: its position in the pass that checks for duplicates, its position in the pass that does not, and the mark
 * that exists while a process runs it.
 */
export function buildKeysOf(build: string): readonly [checked: string, blind: string, mark: string] {
  return [`b${build}`, `b${build}?`, COLLECTION_MIGRATING + build];
}

/** Ends the name of the hidden index that notes the records which an index leaves out. */
export const COLLECTION_NOTES_MARK = "?";

/** The prefix of a collection's records. */
export const COLLECTION_RECORDS = "r";

/** The prefix of the items that store how far each migration of a collection has come. */
export const COLLECTION_MIGRATIONS = "m";

/** The changes of user properties that make a dataset plain. */
export const PLAIN_PROPERTIES: Readonly<Record<string, undefined>> = { [KIND]: undefined };

/** The error for opening a collection as a plain dataset. */
export function collectionRefusal(name: string, opener: "db" | "volume" = "db"): TypeError {
  // Only for "main" does the message suggest renaming: release 0.4.0 let a collection be received into that dataset.
  const wayOut =
    name === MAIN_DATASET_NAME
      ? ', or give it another name with "holdfast replicate set-aside URL#main"'
      : "";
  return new TypeError(`"${name}" is a collection: open it with ${opener}.collection("${name}")${wayOut}`);
}

/** True if these changes of user properties set or remove the property that marks a dataset as a collection. */
export function namesMark(user: object): boolean {
  return Object.hasOwn(user, KIND);
}
