/* Writes records together with their entries. Every change of a record passes through here. */
import { invariant } from "@holdfast/environment";
import {
  type Bytes,
  farTooLarge,
  itemSizeBytes,
  JOURNAL_ENTRY_BYTES_MAX,
} from "@holdfast/item-store/internal";
import { VALUES_FORMAT } from "@holdfast/values";
import { checkKept, type WriteRules } from "./declaration.ts";
import { type Index, named, readDefinitions, writeDefinitions } from "./definitions.ts";
import { entriesOf, type StoredRecord } from "./entries.ts";
import { NotUniqueError } from "./errors.ts";
import { judgeTypes, notedType, valuesIn } from "./field-types.ts";
import { includedOf } from "./included.ts";
import { indexEntriesOf, type IndexEntry, moveEntries } from "./index-entries.ts";
import { decodeRecord, RECORDS } from "./layout.ts";
import { dropSparseNotes } from "./left-out.ts";
import { noteReplaced } from "./open-scans.ts";
import type { Packed } from "./packer.ts";
import type { Reads, Subject, Writes } from "./ports.ts";
import type { PutRecordOptions } from "./types.ts";
import { checkUnknown } from "./validator.ts";

/** A checked change. Without a record it is a deletion. */
export interface Change extends PutRecordOptions {
  readonly key: string;
  readonly record?: (Omit<Packed, "bytes"> & { readonly bytes: Bytes }) | undefined;
  /** If true, the key must not have a record. */
  readonly isNew?: boolean | undefined;
  /** The stored record, if the transaction has read it already. Either all changes of a call have it, or none. */
  readonly before?: (StoredRecord & Packed) | undefined;
}

type Moves = Readonly<Record<"given" | "wanted", IndexEntry[]>>;

interface Transition {
  readonly before: StoredRecord | undefined;
  readonly after: StoredRecord | undefined;
}

/**
 * Applies changes, of which the last one for each key counts. After an error the transaction must not commit. Resolves with the size of
 * the records that were replaced or deleted.
 *
 * @throws {@link InvalidRecordError}, {@link NotIndexableError}, {@link NotUniqueError}, {@link IndexError}, {@link TransactionTooLargeError}
 */
export async function applyChanges(
  subject: Subject,
  items: Writes,
  changes: readonly Change[],
  rules?: WriteRules,
): Promise<number> {
  const definitions = await readDefinitions(items);
  const { indexes } = definitions;
  if (rules !== undefined) checkKept(subject, indexes, rules);
  const latest = changes.length === 1 ? changes : lastOfEachKey(changes);
  const stored = latest[0]?.before === undefined ? await readRecords(items, latest) : undefined;
  const moves: Moves = { given: [], wanted: [] };
  let [replacedBytes, entriesBytes] = [0, 0];
  for (const [at, change] of latest.entries()) {
    const before = change.before ?? stored?.[at];
    const after = writeRecord(subject, items, change, before);
    replacedBytes += before?.bytes.length ?? 0;
    const [firstGiven, firstWanted] = [moves.given.length, moves.wanted.length];
    for (const index of indexes) addMoves(subject, index, { before, after }, moves);
    for (let own = firstWanted; own < moves.wanted.length; own += 1) assertOwner(moves.wanted[own], after);
    // Small records may have millions of entries, which would fill the heap before the commit could refuse them.
    entriesBytes += leastBytesOf(moves.given, firstGiven) + leastBytesOf(moves.wanted, firstWanted);
    if (entriesBytes > JOURNAL_ENTRY_BYTES_MAX) throw farTooLarge(entriesBytes);
  }
  const doubted = valuesIn(moves.wanted, notedType);
  const isOfNewFormat =
    definitions.format === undefined && latest.some(({ record }) => record?.ofNewFormat !== undefined);
  const format =
    isOfNewFormat && subject.format.olderProcesses === undefined ? VALUES_FORMAT : definitions.format;
  if (doubted.length === 0 && format === definitions.format) await moveEntries(subject, items, moves);
  else {
    // The entries that the write gives up do not count against it, so it may change the type of all records.
    await moveEntries(subject, items, { ...moves, wanted: [] });
    const noted = await judgeTypes(subject, items, {
      given: moves.given,
      doubted,
      mayMix: ({ name, build }) =>
        build !== undefined ||
        rules?.mayMix === true ||
        named(rules?.indexes ?? [], name)?.mixedTypes === true,
      recordOf: (key) => latest.find((change) => change.key === key)?.record,
    });
    if (noted.size > 0 || format !== definitions.format)
      writeDefinitions(items, { indexes: indexes.map((index) => noted.get(index.id) ?? index), format });
    await moveEntries(subject, items, { ...moves, given: [] });
  }
  if (definitions.format !== undefined) await dropSparseNotes(items, moves.wanted);
  return replacedBytes;
}

/** Reads records with their bytes and their expiry times. */
export async function readRecords(
  items: Reads,
  wanted: readonly { readonly key: string }[],
): Promise<((StoredRecord & Packed) | undefined)[]> {
  const itemKeys = wanted.map(({ key }) => RECORDS + key);
  const values = await items.getMany(itemKeys);
  // The lifetime is read only for the records that exist.
  const found = itemKeys.filter((_, at) => values[at] !== undefined);
  const lifetimes = (await Promise.all(found.map((key) => items.lifetime(key)))).values();
  return wanted.map(({ key }, at) => {
    const bytes = values[at];
    const lifetime = bytes && lifetimes.next().value;
    return (
      bytes && lifetime && { key, bytes, value: decodeRecord(key, bytes), expiresAtMs: lifetime.expiresAtMs }
    );
  });
}

/**
 * A lower bound of the journal's bytes for the entries from `first` on. Unique entries count half, because one record may take the entry
 * that another gives up.
 */
function leastBytesOf(indexEntries: readonly IndexEntry[], first: number): number {
  let bytes = 0;
  for (
    let at = first, indexEntry = indexEntries[at];
    indexEntry !== undefined;
    indexEntry = indexEntries[(at += 1)]
  )
    bytes +=
      Math.max(itemSizeBytes(undefined), indexEntry.entry.length + (indexEntry.included?.length ?? 0)) >>
      Number(indexEntry.index.unique);
  return bytes;
}

function assertOwner(indexEntry: IndexEntry | undefined, record: StoredRecord | undefined): void {
  invariant(
    record !== undefined && indexEntry?.key === record.key,
    "an entry names a record of its transaction",
  );
  invariant(
    indexEntry.expiresAtMs === record.expiresAtMs,
    "an entry expires at the same instant as its record",
  );
}

function lastOfEachKey(changes: readonly Change[]): readonly Change[] {
  const byKey = new Map<string, Change>();
  for (const change of changes) byKey.set(change.key, change);
  return [...byKey.values()];
}

function writeRecord(
  subject: Subject,
  items: Writes,
  change: Change,
  before: (StoredRecord & Packed) | undefined,
): StoredRecord | undefined {
  const { key, record, keepLifetime, isNew } = change;
  if (before !== undefined && isNew === true)
    throw new NotUniqueError({ collection: subject.name, index: "", key, field: "key", otherKey: key });
  if (record?.unknown !== undefined) checkUnknown(subject, key, record.unknown, before?.value);
  if (before !== undefined) noteReplaced(subject, key, before.bytes);
  if (record === undefined) {
    items.delete(RECORDS + key);
    return undefined;
  }
  const expiresAtMs =
    keepLifetime === true && before !== undefined ? before.expiresAtMs : endOf(subject, change);
  items.put(RECORDS + key, record.bytes, expiresAtMs === undefined ? undefined : { expiresAtMs });
  return { key, value: record.value, converted: record.converted, expiresAtMs };
}

function endOf(subject: Subject, { expiresMs, expiresAtMs }: Change): number | undefined {
  if (expiresMs !== undefined) return Math.ceil(subject.wallMs() + expiresMs);
  return expiresAtMs === undefined ? undefined : Math.ceil(Number(expiresAtMs));
}

/**
 * Collects the index entries that a change of one record adds to and removes from one index. An entry that both
 * versions have is not written. If an index build has not created it yet, that build will, or will fail because the
 * record cannot be indexed.
 */
function addMoves(subject: Subject, index: Index, { before, after }: Transition, moves: Moves): void {
  if (before === undefined) {
    if (after !== undefined) moves.wanted.push(...indexEntriesOf(subject, index, after));
    return;
  }
  const had = entriesOf(index, before);
  const old = new Set(Array.isArray(had) ? had : undefined);
  const included = includedOf(index, before.value);
  for (const indexEntry of after === undefined ? [] : indexEntriesOf(subject, index, after)) {
    const isAlike = before.expiresAtMs === indexEntry.expiresAtMs && included === indexEntry.included;
    if (!isAlike || !old.delete(indexEntry.entry)) moves.wanted.push(indexEntry);
  }
  for (const entry of old) moves.given.push({ index, entry, key: before.key, expiresAtMs: undefined });
}
