/*
 * Tries a release on the records of one moment, and changes none. Each record passes its pending migrations and the
 * validator once, and gets its entries in each index.
 */
import { Buffer } from "node:buffer";
import {
  checkLive,
  defer,
  hasCode,
  type MaybePromise,
  type SignalOptions,
} from "@holdfast/environment/internal";
import { monotonicMs, nextTurn } from "@holdfast/environment/real-time";
import type { Index } from "./definitions.ts";
import { entriesOf, type StoredRecord } from "./entries.ts";
import { RecordError, type Rehearsed } from "./errors.ts";
import { Fingerprints } from "./fingerprints.ts";
import { includedOf } from "./included.ts";
import { indexEntriesOf, type IndexEntry, refusalOf } from "./index-entries.ts";
import type { KeptResult, KeptResults } from "./kept-results.ts";
import { decodeRecord, MIGRATIONS, recordKeyOf, RECORDS } from "./layout.ts";
import { begunIn, type Migration, type Pending, pendingOf } from "./migration-list.ts";
import { dueFor, migrated, type Migrating } from "./migrations.ts";
import type { Packed } from "./packer.ts";
import type { CollectionStore, Item, ReadAccess } from "./ports.ts";
import { ReleaseTypes } from "./release-types.ts";
import type { CollectionWorkOptions } from "./types.ts";

const PROBLEMS_MAX = 100;

/** The progress is reported after so many records. */
const REPORT_COUNT = 10_000;

/** The rehearsal lets the event loop turn after this time. */
const TURN_MS = 20;

/** How many scans in a row may expire without reaching a further record. */
const EXPIRIES_MAX = 3;

/** What a rehearsal reads through. */
export type Stage = CollectionStore & Pick<ReadAccess, "direct">;

/** What a release would do to the records. */
export interface Rehearsal extends Migrating, CollectionWorkOptions {
  /** The stored indexes that are ready. Only a record that changes must fit them. */
  readonly kept: readonly Index[];
  /** The indexes that are new, or not built yet. */
  readonly added: readonly Index[];
  /** The names to report with the progress. */
  readonly names: readonly string[];
  /** If true, the validator also gets the records that no migration concerns. */
  readonly isValidating: boolean;
  /** Absent if no pass will follow. */
  readonly results: KeptResults | undefined;
}

/** The result of a rehearsal without problems. */
export interface Findings {
  readonly recordsCount: number;
  readonly changedCount: number;
}

/** What a release does to one record. */
interface Outcome extends KeptResult, Pick<Packed, "ofNewFormat"> {
  /** The entries that it has, and those that it will have. */
  readonly before: readonly IndexEntry[];
  readonly after: readonly IndexEntry[];
  /** Its entries in unique indexes: those that it will have, and those that the pass will take from it. */
  readonly wanted: readonly IndexEntry[];
  readonly given: readonly IndexEntry[];
}

/** An entry of a record that an earlier record wants too. */
interface Duplicate extends IndexEntry {
  readonly isGiven: boolean;
  /** The fingerprint of that record's key. */
  readonly owner: number;
}

const UNCHANGED = new Uint8Array(0);

type Visitor = (item: Item, pending: readonly Pending[]) => MaybePromise<void>;

/** @throws {@link RecordError}: that of the first problem, with the counts and the list of problems. */
export async function rehearse(stage: Stage, rehearsal: Rehearsal): Promise<Findings> {
  const { names, results, onProgress } = rehearsal;
  const [taken, types] = [new Fingerprints(), new ReleaseTypes()];
  const problems: (RecordError | Duplicate)[] = [];
  let [recordsCount, changedCount, problemsCount] = [0, 0, 0];
  const note = (problem: RecordError | Duplicate): void => {
    if ((problemsCount += 1) <= PROBLEMS_MAX) problems.push(problem);
  };
  const claim = (indexEntry: IndexEntry, isGiven: boolean): void => {
    const owner = taken.ownerOf(indexEntry.entry, isGiven ? undefined : indexEntry.key);
    if (owner !== undefined) note({ ...indexEntry, isGiven, owner });
  };
  await visitRecords(stage, rehearsal, async (item, pending) => {
    if ((recordsCount += 1) % REPORT_COUNT === 0)
      onProgress?.({ collection: stage.name, task: "rehearsal", names, doneCount: recordsCount });
    const key = recordKeyOf(item.key);
    const due = pending.length === 0 ? pending : dueFor(pending, key);
    const outcome = await outcomeOf(stage, rehearsal, item, due);
    if (outcome instanceof RecordError) return note(outcome);
    types.add(outcome.before, outcome.after);
    changedCount += Number(outcome.bytes !== UNCHANGED);
    // The pass goes in key order, so it would write the earlier record while this one still has its old entry.
    for (const indexEntry of outcome.given) claim(indexEntry, true);
    for (const indexEntry of outcome.wanted) claim(indexEntry, false);
    if (results === undefined || due.length === 0) return;
    results.ofNewFormat ??= outcome.ofNewFormat;
    const adding = results.add({ key, bytes: item.value, dueCount: due.length }, outcome);
    if (adding !== undefined) await adding;
  });
  for (const problem of types.problems(stage)) note(problem);
  const errors = await errorsOf(stage, rehearsal, { problems, taken });
  problemsCount -= problems.length - errors.length;
  const counts: Rehearsed = { recordsCount, problemsCount };
  if (errors[0] !== undefined) throw errors[0].withProblems(counts, errors);
  return { recordsCount, changedCount };
}

async function outcomeOf(
  stage: Stage,
  { kept, added, packer, isValidating }: Rehearsal,
  { key: itemKey, value: bytes, expiresAtMs }: Item,
  due: readonly Pending[],
): Promise<Outcome | RecordError> {
  const key = recordKeyOf(itemKey);
  const stored = { key, bytes, value: decodeRecord(key, bytes), expiresAtMs };
  const before = storedEntriesOf(kept, stored);
  try {
    if (isValidating && due.length === 0) await packer(key, stored.value);
    const result: Packed = due.length === 0 ? stored : await migrated(stage, stored, due, packer);
    const isChanged = result !== stored && Buffer.compare(result.bytes, bytes) !== 0;
    const { value, converted, ofNewFormat } = result;
    const record = { key, value, converted, expiresAtMs };
    const after = isChanged ? [] : [...before];
    if (isChanged) for (const index of kept) after.push(...indexEntriesOf(stage, index, record));
    const isAlike = ofNewFormat === undefined && areAlike(before, after);
    for (const index of added) after.push(...indexEntriesOf(stage, index, record));
    const wanted = after.filter(isUnique);
    const staying = isAlike ? undefined : new Set(wanted.map(({ entry }) => entry));
    const given = staying ? before.filter((each) => isUnique(each) && !staying.has(each.entry)) : [];
    return {
      bytes: isChanged ? result.bytes : UNCHANGED,
      isAlike,
      ofNewFormat,
      before,
      after,
      wanted,
      given,
    };
  } catch (error) {
    if (error instanceof RecordError) return error;
    throw error;
  }
}

function areAlike(before: readonly IndexEntry[], after: readonly IndexEntry[]): boolean {
  return (
    before.length === after.length &&
    before.every(({ entry, included }, at) => entry === after[at]?.entry && included === after[at].included)
  );
}

function isUnique({ index }: IndexEntry): boolean {
  return index.unique;
}

/** The entries that a stored record has in these indexes. */
function storedEntriesOf(indexes: readonly Index[], record: StoredRecord): IndexEntry[] {
  const indexEntries: IndexEntry[] = [];
  for (const index of indexes) {
    const entries = entriesOf(index, record);
    const included = includedOf(index, record.value);
    if (Array.isArray(entries))
      for (const entry of entries)
        indexEntries.push({ index, entry, key: record.key, expiresAtMs: undefined, included });
  }
  return indexEntries;
}

/**
 * Turns each duplicate into an error that names the other record. That takes a second reading of the keys, but no function. A duplicate
 * whose other record has been deleted meanwhile is no problem.
 */
async function errorsOf(
  stage: Stage,
  rehearsal: Rehearsal,
  { problems, taken }: { problems: readonly (RecordError | Duplicate)[]; taken: Fingerprints },
): Promise<RecordError[]> {
  const owners = new Set(problems.flatMap((each) => (each instanceof RecordError ? [] : each.owner)));
  const keys = new Map<number, string>();
  if (owners.size > 0)
    await visitRecords(stage, rehearsal, (item) => {
      const owner = taken.ofKey(recordKeyOf(item.key));
      if (owners.has(owner)) keys.set(owner, recordKeyOf(item.key));
    });
  return problems.flatMap((problem) => {
    if (problem instanceof RecordError) return problem;
    const { key, isGiven } = problem;
    const earlier = keys.get(problem.owner);
    if (earlier === undefined) return [];
    return isGiven
      ? refusalOf(stage, { ...problem, key: earlier, otherKey: key }, { isPassing: true })
      : refusalOf(stage, { ...problem, otherKey: earlier });
  });
}

/**
 * Visits each record, with the migrations that were pending at the same moment: one scan reads the positions, and then
 * the records. If it expires, a new one goes on after the last record.
 */
async function visitRecords(
  stage: Stage,
  { migrations, signal }: SignalOptions & { readonly migrations: readonly Migration[] },
  visit: Visitor,
): Promise<void> {
  let last: Buffer | undefined;
  let [expiriesCount, turnMs] = [0, monotonicMs()];
  const scanOnce = async (scan: AsyncIterable<Item>): Promise<void> => {
    const positions: Item[] = [];
    let pending: readonly Pending[] | undefined;
    let [skipped, visited]: [Buffer | undefined, string | undefined] = [last, undefined];
    using _ = defer(() => {
      if (visited !== undefined) last = Buffer.from(visited);
    });
    for await (const item of scan) {
      if (item.key.startsWith(MIGRATIONS)) positions.push(item);
      if (!item.key.startsWith(RECORDS)) continue;
      if (skipped !== undefined && Buffer.from(item.key).compare(skipped) <= 0) continue;
      pending ??= migrations.length === 0 ? [] : pendingOf(stage, migrations, begunIn(positions));
      await visit(item, pending);
      [skipped, visited, expiriesCount] = [undefined, item.key, 0];
      checkLive(signal, "the rehearsal");
      if (monotonicMs() - turnMs < TURN_MS) continue;
      await nextTurn();
      turnMs = monotonicMs();
    }
  };
  const release = stage.holdCaches?.();
  using _ = defer(() => release?.());
  for (;;)
    try {
      return await stage.direct((items) => scanOnce(items.scan({ after: MIGRATIONS, signal })));
    } catch (error) {
      if (!hasCode(error, "ERR_HOLDFAST_SCAN_EXPIRED") || (expiriesCount += 1) > EXPIRIES_MAX) throw error;
    }
}
