/*
 * Fills the indexes of one build from the existing records.
 *
 * The unique values of a step are scattered over their index, so a check for duplicates costs one read for each. A
 * *blind* pass saves these reads: it overwrites any entry that exists. Then records and entries are counted in one read
 * snapshot. Each entry still belongs to a record that has its value, so equal counts prove that no two records share an
 * entry. If the counts differ, a *checked* pass follows, which reads each entry first and names the duplicates.
 */
import { encodeJson, hasCode, type SignalOptions } from "@holdfast/environment/internal";
import { buildKeysOf } from "@holdfast/item-store/internal";
import { isNotes } from "./declared.ts";
import { type Index, named, readIndexes, writeIndexes } from "./definitions.ts";
import { NotUniqueError } from "./errors.ts";
import { indexEntriesOf, type IndexEntry, moveEntries } from "./index-entries.ts";
import { decodeRecord, ENTRIES, newId, readJson, RECORDS } from "./layout.ts";
import { dropSparseNotes } from "./left-out.ts";
import { type Pass, type PassStep, type Position, runPass, shippedBytesOf } from "./pass.ts";
import type { CollectionStore, Reads, Subject, Writes } from "./ports.ts";
import type { CollectionWorkOptions } from "./types.ts";
import { keepMarked, putMark } from "./work-mark.ts";

/** Stores how far a pass has come. Release 0.7 keeps no mark, and stores no `isMarked`, so the status does not take its builds for stopped. */
export function storePosition(
  subject: Subject,
  items: Writes,
  { build, isBlind, position }: Pick<Step, "build" | "isBlind"> & { readonly position: Position },
): void {
  const [checkedKey, blindKey, markKey] = buildKeysOf(build);
  items.put(isBlind ? blindKey : checkedKey, encodeJson({ ...position, isMarked: true }));
  putMark(subject, items, markKey);
}

/** Resolves when the build's indexes are ready, or dropped. @throws if a record does not fit one. */
export async function fillIndexes(
  store: CollectionStore,
  build: string,
  options: CollectionWorkOptions,
): Promise<void> {
  const { signal, onProgress } = options;
  const [checkedKey, blindKey, markKey] = buildKeysOf(build);
  using _ = keepMarked(store, markKey);
  let names: readonly string[] = [];
  let reportedCount = 0;
  const report = (doneCount: number): void => {
    // The reported progress never falls, although a build may start over at the first record to look for duplicates.
    reportedCount = Math.max(reportedCount, doneCount);
    onProgress?.({ collection: store.name, task: "build", names, doneCount: reportedCount });
  };
  const stepOf =
    (isBlind: boolean): Pass["stepIn"] =>
    async (items) => {
      const position = (await readJson<Position>(items, isBlind ? blindKey : checkedKey)) ?? { doneCount: 0 };
      const own = position.isDone === true ? [] : await indexesOfBuild(items, build);
      // An index build's pass without duplicate checks (the blind one) stops once a pass with such checks has begun,
      // because it could overwrite entries that this other pass relies on. A build that release 0.4 left
      // unfinished has only the checking pass.
      if (isBlind && (!mayBeCounted(own) || (await items.get(checkedKey)) !== undefined)) return { position };
      if (own.length === 0) return { position };
      names = own.flatMap((index) => (isNotes(index) ? [] : index.name));
      return {
        position,
        step: stepOver(store, items, { build, own, isBlind, isFirst: position.doneCount === 0 }),
      };
    };
  reportedCount = await runPass(store, { stepIn: stepOf(true), report, signal });
  if (await finishByCount(store, build, { signal })) return;
  await runPass(store, { stepIn: stepOf(false), report, signal });
}

interface Step {
  readonly build: string;
  readonly own: readonly Index[];
  readonly isBlind: boolean;
  readonly isFirst: boolean;
}

function stepOver(store: CollectionStore, items: Writes, { build, own, isBlind, isFirst }: Step): PassStep {
  const wanted: IndexEntry[] = [];
  let isCountable = true;
  return {
    visit({ key, bytes, expiresAtMs }) {
      const record = { key, value: decodeRecord(key, bytes), expiresAtMs };
      let sizeBytes = 0;
      for (const index of own) {
        const indexEntries = indexEntriesOf(store, index, record);
        if (index.unique && (indexEntries.length === 0 || record.expiresAtMs !== undefined))
          isCountable = false;
        for (const indexEntry of indexEntries) {
          wanted.push(indexEntry);
          sizeBytes += shippedBytesOf(indexEntry, index.unique && !isBlind);
        }
      }
      return sizeBytes;
    },
    async write(reached) {
      const isLast = reached.isDone === true;
      storePosition(store, items, { build, isBlind, position: reached });
      // Whether this transaction of an index build reads each unique entry to check for a duplicate. A blind pass
      // normally leaves that to a later comparison of counts. It checks in its first transaction if counting cannot
      // work, or if that transaction covers all records, which saves a commit.
      const isChecked = !isBlind || (isFirst && (isLast || !isCountable));
      // The new index entries are written in key order, so that neighbours share locks, and the blocks that their check
      // for duplicates reads.
      wanted.sort((one, other) => (one.entry < other.entry ? -1 : Number(one.entry !== other.entry)));
      await moveEntries(store, items, { given: [], wanted, isBlind: !isChecked }).catch(blameGreaterKey);
      if (isChecked && isLast) await finish(items, build);
      // This transaction has met a record that has no index entry or may expire, so comparing the counts of records and
      // entries could not prove uniqueness. The build therefore switches to the pass that checks each entry for a
      // duplicate, which starts after any records that are checked already.
      else if (isBlind && !isCountable)
        storePosition(store, items, {
          build,
          isBlind: false,
          position: isChecked ? reached : { doneCount: 0 },
        });
      await dropSparseNotes(items, wanted);
    },
  };
}

/**
 * Rethrows a uniqueness error so that it names the record with the greater key as the duplicate. After a build's pass
 * without duplicate checks, that record has overwritten the shared index entry, so the error would otherwise name the
 * other record.
 */
function blameGreaterKey(error: unknown): never {
  if (!(error instanceof NotUniqueError) || error.facts.key > error.facts.otherKey) throw error;
  throw new NotUniqueError({ ...error.facts, key: error.facts.otherKey, otherKey: error.facts.key });
}

/**
 * True if counting can prove that the unique indexes have no duplicate. It cannot with `each`: the extra entries of one
 * record could hide a duplicate.
 */
function mayBeCounted(indexes: readonly Index[]): boolean {
  const unique = indexes.filter((index) => index.unique);
  return unique.length > 0 && !unique.some(({ fieldOptions }) => fieldOptions?.some(({ each }) => each));
}

/**
 * Marks a build's indexes as ready if its pass without duplicate checks (the blind pass) has ended, and each unique
 * index has as many entries as there are records. False otherwise.
 */
async function finishByCount(
  store: CollectionStore,
  build: string,
  options: SignalOptions,
): Promise<boolean> {
  const [[, blindKey], mark] = [buildKeysOf(build), newId()];
  const hasEnded = await store.transact(async (items) => {
    const position = await readJson<Position>(items, blindKey);
    if (position?.isDone === true) items.put(blindKey, encodeJson({ ...position, mark }));
    return position?.isDone === true;
  }, options);
  if (!hasEnded || !(await doCountsAgree(store, build, options))) return false;
  return await store.transact(async (items) => {
    // A rollback of the dataset to a snapshot, while its records and index entries were counted, would restore items
    // that were not counted. It would also remove the random `mark` that was stored before the count, which is how it
    // is detected.
    if ((await readJson<{ readonly mark?: string }>(items, blindKey))?.mark !== mark) return false;
    await finish(items, build);
    return true;
  }, options);
}

/** True if each record has an entry of its own in each unique index. */
async function doCountsAgree(
  store: CollectionStore,
  build: string,
  options: SignalOptions,
): Promise<boolean> {
  const compare = async (items: Reads): Promise<boolean> => {
    // Equal counts of records and of a unique index's entries prove that there is no duplicate. The records are counted
    // first, so one that expires in between can cause a false alarm, but cannot hide a duplicate.
    const recordsCount = await items.count({ prefix: RECORDS });
    for (const { id, unique } of await indexesOfBuild(items, build))
      if (unique && (await items.count({ prefix: ENTRIES + id })) !== recordsCount) return false;
    return true;
  };
  // The records and index entries are counted in a read view if there is one, because a transaction would read
  // everything again at its commit.
  const readView = await store.takeReadView?.(options);
  const releaseCaches = store.holdCaches?.();
  try {
    return await (readView ?? store).read(compare, options);
  } catch (error) {
    // Counting all records and index entries is one long scan, which may conflict, expire or exceed a client's limit.
    // The build then looks for duplicates entry by entry, in short transactions.
    if (hasCode(error, "ERR_HOLDFAST_CONFLICT", "ERR_HOLDFAST_CLIENT_LIMIT", "ERR_HOLDFAST_SCAN_EXPIRED"))
      return false;
    throw error;
  } finally {
    releaseCaches?.();
    readView?.release();
  }
}

/** Marks the build's indexes as ready, and removes the older indexes of the same names. */
async function finish(items: Writes, build: string): Promise<void> {
  const own = await indexesOfBuild(items, build);
  if (own.length === 0) return;
  const others = (await readIndexes(items)).filter(({ name }) => named(own, name) === undefined);
  await writeIndexes(items, [...others, ...own.map((index) => ({ ...index, build: undefined }))]);
  for (const key of buildKeysOf(build)) items.delete(key);
}

async function indexesOfBuild(items: Reads, build: string): Promise<readonly Index[]> {
  return (await readIndexes(items)).filter((index) => index.build === build);
}
