/*
 * Adds and removes index entries. An entry of a unique index belongs to one record.
 *
 * In a program's transaction, a wish for another record's entry is deferred: a later write may free the entry, as when
 * two records swap values. If the wish is still deferred at the end, the transaction fails.
 */
import { arrayMisfitOf } from "./array-paths.ts";
import type { Index } from "./definitions.ts";
import { convertedMisfitOf, entriesOf, type StoredRecord } from "./entries.ts";
import { NotIndexableError, NotUniqueError } from "./errors.ts";
import { entryValueOf, includedOf, ownerOf } from "./included.ts";
import type { Subject, Writes } from "./ports.ts";

/** An index entry that a record needs or gives up. */
export interface IndexEntry {
  readonly index: Index;
  readonly entry: string;
  readonly key: string;
  readonly expiresAtMs: number | undefined;
  /** The values of the included fields, for an entry that is written. */
  readonly included?: string | undefined;
}

interface Moves {
  readonly given: readonly IndexEntry[];
  readonly wanted: readonly IndexEntry[];
  /** If true, the entries are written without a check for existing ones. */
  readonly isBlind?: boolean;
}

/** A refused entry. `otherKey` is the record that owns the entry. */
type Refused = IndexEntry & { readonly otherKey: string };

/**
 * The index entries that records of a transaction need, but that another record owns so far. They are kept by entry,
 * and then by the key of the record that needs it.
 */
type Waiting = Map<string, Map<string, Refused>>;

const waitingInAttempts: WeakMap<object, Map<string, Waiting>> = new WeakMap();

/** The entries that a record needs. @throws {@link NotIndexableError} */
export function indexEntriesOf(subject: Subject, index: Index, record: StoredRecord): IndexEntry[] {
  const { key, value, expiresAtMs } = record;
  const entries = arrayMisfitOf(index, value) ?? convertedMisfitOf(index, record) ?? entriesOf(index, record);
  const included = includedOf(index, value);
  if (Array.isArray(entries)) return entries.map((entry) => ({ index, entry, key, expiresAtMs, included }));
  throw new NotIndexableError(
    { collection: subject.name, index: index.name, key, field: entries.field },
    entries.reason,
  );
}

/**
 * Deletes the `given` entries and writes the `wanted` ones. The deletions come first, so that the records of one call
 * can swap unique values. @throws {@link NotUniqueError}
 */
export async function moveEntries(
  subject: Subject,
  items: Writes,
  { given, wanted, isBlind }: Moves,
): Promise<void> {
  const contested = [...given, ...wanted].filter(({ index }) => index.unique).map(({ entry }) => entry);
  const values = contested.length === 0 || isBlind === true ? [] : await items.getMany(contested);
  const owners = new Map<string, string>();
  for (const [at, value] of values.entries())
    if (value !== undefined) owners.set(contested[at] ?? "", ownerOf(value));
  const waiting = subject.attempt && waitingIn(subject.attempt, subject.name);
  const indexEntries = [...wanted];
  for (const { entry, key } of given) {
    waiting?.get(entry)?.delete(key);
    // An index entry is deleted only if it points to this record. While a unique index is being built, a record that
    // the build has not reached may duplicate another record, whose entry must stay.
    if ((owners.get(entry) ?? key) !== key) continue;
    items.delete(entry);
    owners.delete(entry);
  }
  for (const { entry } of given) {
    indexEntries.push(...(waiting?.get(entry)?.values() ?? []));
    waiting?.delete(entry);
  }
  let hasRefused = false;
  for (const indexEntry of indexEntries) {
    const { index, entry, key, expiresAtMs, included } = indexEntry;
    const otherKey = index.unique ? (owners.get(entry) ?? key) : key;
    if (otherKey === key) {
      // The entry expires at the same instant as its record, which frees a unique value.
      items.put(entry, entryValueOf(key, included), expiresAtMs === undefined ? undefined : { expiresAtMs });
      if (index.unique) owners.set(entry, key);
    } else if (waiting === undefined) throw refusalOf(subject, { ...indexEntry, otherKey });
    else {
      waiting.getOrInsertComputed(entry, () => new Map()).set(key, { ...indexEntry, otherKey });
      hasRefused = true;
    }
  }
  if (hasRefused) subject.attempt?.atEnd(() => checkNoneWaits(subject, () => true));
}

/**
 * Fails if a write of this transaction waits for a unique index entry in the range, which another record still owns.
 * The written record has no entry yet, so a query of that range would miss it.
 *
 * @throws {@link NotUniqueError}
 */
export function checkNoneWaits(subject: Subject, isInRange: (entry: string) => boolean): void {
  const waiting = subject.attempt && waitingIn(subject.attempt, subject.name);
  for (const [entry, indexEntries] of waiting ?? [])
    for (const indexEntry of indexEntries.values())
      if (isInRange(entry)) throw refusalOf(subject, indexEntry);
}

/** True if a write of this transaction waits for an entry of the index, which therefore lacks a record. */
export function hasWaiting({ attempt, name }: Subject, { id }: Index): boolean {
  const waiting = attempt && waitingIn(attempt, name);
  return waiting?.values().some((byKey) => byKey.values().some(({ index }) => index.id === id)) === true;
}

function waitingIn({ run }: NonNullable<Subject["attempt"]>, collection: string): Waiting {
  return waitingInAttempts
    .getOrInsertComputed(run, () => new Map())
    .getOrInsertComputed(collection, () => new Map());
}

export function refusalOf(
  { name: collection }: Subject,
  { index, key, otherKey }: Refused,
  options?: { readonly isPassing: boolean },
): NotUniqueError {
  return new NotUniqueError(
    { collection, index: index.name, key, field: index.fields.join(", "), otherKey },
    options,
  );
}
