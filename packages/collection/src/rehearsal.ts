/*
 * Tries a release on the records of one moment, and writes nothing. Each record passes its pending migrations and the
 * validator, and gets its entries in each index.
 */
import { Buffer } from "node:buffer";
import { createHash, type Hash } from "node:crypto";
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
import { indexEntriesOf, type IndexEntry, refusalOf } from "./index-entries.ts";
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
}

/** The result of a rehearsal without problems. */
export interface Findings {
  readonly recordsCount: number;
  readonly changedCount: number;
  /** Present if no record changes. It reads them again, and resolves with their number if they are still the same. */
  readonly countIfUnchanged?: (() => Promise<number | undefined>) | undefined;
}

/** What a release does to one record. */
interface Outcome {
  readonly isChanged: boolean;
  /** The entries that it has, and those that it will have. */
  readonly before: readonly IndexEntry[];
  readonly after: readonly IndexEntry[];
  /** Its entries in unique indexes: those that it will have, and those that the pass will take from it. */
  readonly wanted: readonly IndexEntry[];
  readonly given: readonly IndexEntry[];
}

/** An entry of a record that an earlier record seems to want too. */
interface Suspect extends IndexEntry {
  readonly isGiven: boolean;
}

type Visitor = (item: Item, pending: readonly Pending[]) => MaybePromise<void>;

/** @throws {@link RecordError}: that of the first problem, with the counts and the list of problems. */
export async function rehearse(stage: Stage, rehearsal: Rehearsal): Promise<Findings> {
  const { migrations, names, onProgress } = rehearsal;
  const [taken, types] = [new Fingerprints(), new ReleaseTypes()];
  const problems: (RecordError | Suspect)[] = [];
  let [recordsCount, changedCount, problemsCount] = [0, 0, 0];
  let digest = migrations.length === 0 ? undefined : createHash("sha256");
  const note = (problem: RecordError | Suspect): void => {
    if ((problemsCount += 1) <= PROBLEMS_MAX) problems.push(problem);
  };
  await visitRecords(stage, rehearsal, async (item, pending) => {
    if ((recordsCount += 1) % REPORT_COUNT === 0)
      onProgress?.({ task: "rehearsal", names, doneCount: recordsCount });
    const outcome = await outcomeOf(stage, rehearsal, item, pending);
    if (outcome instanceof RecordError) return note(outcome);
    types.add(outcome.before, outcome.after);
    changedCount += Number(outcome.isChanged);
    digest = outcome.isChanged ? undefined : digest && withItem(digest, item);
    // The pass goes in key order, so it would write the earlier record while this one still has its old entry.
    for (const indexEntry of outcome.given)
      if (taken.mayHave(indexEntry.entry)) note({ ...indexEntry, isGiven: true });
    for (const indexEntry of outcome.wanted)
      if (!taken.add(indexEntry.entry)) note({ ...indexEntry, isGiven: false });
  });
  for (const problem of types.problems(stage)) note(problem);
  const errors = await confirmed(stage, rehearsal, problems);
  problemsCount -= problems.length - errors.length;
  const counts: Rehearsed = { recordsCount, problemsCount };
  if (errors[0] !== undefined) throw errors[0].withProblems(counts, errors);
  const seen = digest?.digest("hex");
  const countIfUnchanged = async (): Promise<number | undefined> => {
    const again = createHash("sha256");
    await visitRecords(stage, rehearsal, (item) => void withItem(again, item));
    return again.digest("hex") === seen ? recordsCount : undefined;
  };
  return { recordsCount, changedCount, ...(seen !== undefined && { countIfUnchanged }) };
}

async function outcomeOf(
  stage: Stage,
  { kept, added, packer }: Rehearsal,
  { key: itemKey, value: bytes, expiresAtMs }: Item,
  pending: readonly Pending[],
): Promise<Outcome | RecordError> {
  const key = recordKeyOf(itemKey);
  const stored = { key, bytes, value: decodeRecord(key, bytes), expiresAtMs };
  const before = storedEntriesOf(kept, stored);
  try {
    const due = dueFor(pending, key);
    const result: Packed = due.length === 0 ? stored : await migrated(stage, stored, due, packer);
    const isChanged = result !== stored && Buffer.compare(result.bytes, bytes) !== 0;
    const record = { key, value: result.value, converted: result.converted, expiresAtMs };
    const after = isChanged ? [] : [...before];
    for (const index of isChanged ? [...kept, ...added] : added)
      after.push(...indexEntriesOf(stage, index, record));
    const [had, wanted] = [before.filter(isUnique), after.filter(isUnique)];
    const staying = isChanged && had.length > 0 ? new Set(wanted.map(({ entry }) => entry)) : undefined;
    return {
      isChanged,
      before,
      after,
      wanted,
      given: staying ? had.filter(({ entry }) => !staying.has(entry)) : [],
    };
  } catch (error) {
    if (error instanceof RecordError) return error;
    throw error;
  }
}

function isUnique({ index }: IndexEntry): boolean {
  return index.unique;
}

/** The entries that a stored record has in these indexes. */
function storedEntriesOf(indexes: readonly Index[], record: StoredRecord): IndexEntry[] {
  const indexEntries: IndexEntry[] = [];
  for (const index of indexes) {
    const entries = entriesOf(index, record);
    if (Array.isArray(entries))
      for (const entry of entries)
        indexEntries.push({ index, entry, key: record.key, expiresAtMs: undefined });
  }
  return indexEntries;
}

/**
 * Turns each suspect into an error that names the other record, which takes a second reading. A suspect without such a
 * record was a coincidence of fingerprints, or has been corrected meanwhile.
 */
async function confirmed(
  stage: Stage,
  rehearsal: Rehearsal,
  problems: readonly (RecordError | Suspect)[],
): Promise<RecordError[]> {
  const entries = new Set(problems.flatMap((each) => (each instanceof RecordError ? [] : each.entry)));
  const owners = new Map<string, string>();
  if (entries.size > 0)
    await visitRecords(stage, rehearsal, async (item, pending) => {
      const outcome = entries.size === 0 ? undefined : await outcomeOf(stage, rehearsal, item, pending);
      if (outcome === undefined || outcome instanceof RecordError) return;
      for (const { entry, key } of outcome.wanted) if (entries.delete(entry)) owners.set(entry, key);
    });
  return problems.flatMap((problem) => {
    if (problem instanceof RecordError) return problem;
    const { key, isGiven } = problem;
    const earlier = owners.get(problem.entry) ?? key;
    if (earlier === key) return [];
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

function withItem(hash: Hash, { key, value }: Item): Hash {
  return hash.update(`${key.length} ${value.length} ${key}`).update(value);
}
