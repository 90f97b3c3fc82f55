/*
 * Creates, rebuilds and drops indexes. A new index is first maintained by all writers, then filled by a pass over the
 * existing records, and only then used by queries.
 *
 * The indexes that one call adds form one *build*. They become ready together, or are removed together if a record
 * violates one of them.
 */
import type { SignalOptions } from "@holdfast/environment";
import { defer, encodeJson } from "@holdfast/environment/internal";
import { type Declared, isNotes, notesNameOf } from "./declared.ts";
import { checkDeclared, type Index, named, readIndexes, removeIndexes, writeIndexes } from "./definitions.ts";
import { ifWritable, IndexError, NotIndexableError, NotUniqueError } from "./errors.ts";
import { fillIndexes, storePosition } from "./fill.ts";
import { GARBAGE, newId } from "./layout.ts";
import { notesOf } from "./left-out.ts";
import { INDEXES_MAX } from "./options.ts";
import type { CollectionStore, Subject, Writes } from "./ports.ts";
import { sweep } from "./sweep.ts";
import type { CollectionWorkOptions } from "./types.ts";

/**
 * Resolves when all declared indexes are ready. It never drops or redefines one, and only adds to the included fields, because two releases
 * of a program would undo each other.
 */
export async function declareIndexes(
  store: CollectionStore,
  declared: readonly Declared[],
  options: CollectionWorkOptions,
): Promise<void> {
  const { signal } = options;
  const addMissing = async (items: Writes): Promise<readonly Index[]> => {
    const indexes = await readIndexes(items);
    for (const index of indexes) checkDeclared(store, index, declared);
    return await beginBuild(
      store,
      items,
      declared.flatMap((index) => additionsFor(store, indexes, index)),
    );
  };
  for (;;) {
    const indexes = await store.transact(addMissing, { signal });
    const [build] = declared.flatMap(
      (index) => indexes.find((own) => hasIncluded(store, own, index))?.build ?? [],
    );
    if (build === undefined) return await sweep(store, { signal });
    await runBuild(store, build, options).catch((error: unknown) => {
      // An index build may have been begun by another process, and fail because a record does not fit an index that
      // only that process has declared. That error is ignored, and the loop begins a build of this process's own
      // indexes.
      if (!isMisfit(error) || named(declared, error.facts.index) !== undefined) throw error;
    });
  }
}

/** True if this stored index is the declared one, with all included fields that the format of the volume allows. */
export function hasIncluded({ format }: Subject, index: Index, { name, include = [] }: Declared): boolean {
  return (
    index.name === name &&
    (format.olderProcesses !== undefined || include.every((path) => index.include?.includes(path)))
  );
}

/** What must be built for a declared index. One with included fields is meant for queries, so it gets its notes at once. */
function additionsFor(store: Subject, indexes: readonly Index[], declared: Declared): Declared[] {
  if (indexes.some((index) => hasIncluded(store, index, declared))) return [];
  const { include, ...plain } = declared;
  if (include === undefined || store.format.olderProcesses !== undefined) return [plain];
  const stored = indexes.findLast(({ name }) => name === declared.name);
  const notes = named(indexes, notesNameOf(declared.name)) === undefined ? notesOf(declared) : undefined;
  return [
    { ...plain, ...stored, include: [...new Set([...(stored?.include ?? []), ...include])] },
    ...(notes ? [notes] : []),
  ];
}

/** Returns a function that builds the notes of an index. Concurrent queries share one build. */
export function notesMaker(store: CollectionStore): (name: string) => Promise<void> {
  const builds = new Map<string, Promise<void>>();
  const make = async (name: string): Promise<void> => {
    using _ = defer(() => builds.delete(name));
    const build = await store.transact(async (items) => {
      const indexes = await readIndexes(items);
      const index = named(indexes, name);
      const notes = index === undefined || index.isSparse === true ? undefined : notesOf(index);
      return (
        notes &&
        (named(indexes, notes.name) ?? named(await beginBuild(store, items, [notes]), notes.name))?.build
      );
    });
    if (build === undefined) return;
    // The notes may be part of another process's build. If a record does not fit that, this query goes without them.
    await runBuild(store, build, {}).catch((error: unknown) => {
      if (!isMisfit(error)) throw error;
    });
    await sweep(store, {});
  };
  return (name) => builds.getOrInsertComputed(name, () => ifWritable(make(name)));
}

/**
 * Returns a function that builds a handle's declared indexes again. Concurrent writes that find an index missing share
 * one build. A write need not await the result.
 */
export function redeclarer(store: CollectionStore): (declared: readonly Declared[]) => Promise<void> {
  let building: Promise<void> | undefined;
  const build = async (declared: readonly Declared[]): Promise<void> => {
    using _ = defer(() => (building = undefined));
    try {
      await declareIndexes(store, declared, {});
    } catch (cause) {
      if (!isMisfit(cause)) throw cause;
      // Rebuilding the missing index has failed on an existing record that does not fit it. The error is wrapped, so
      // that the program does not blame the record that it is writing.
      const { collection, index } = cause.facts;
      const reason = `was removed, and cannot be built again: ${cause.message}; correct that record through a handle with anyShape: true`;
      throw new IndexError("ERR_HOLDFAST_INDEX_UNKNOWN", { collection, index }, reason, { cause });
    }
  };
  return (declared) => {
    building ??= build(declared);
    void Promise.allSettled([building]);
    return building;
  };
}

/** Builds a new copy of each index. The old copy answers queries until the new one is ready. */
export async function rebuildIndexes(store: CollectionStore, options: CollectionWorkOptions): Promise<void> {
  const { signal } = options;
  // The ids of all present indexes, which are to be replaced. One that is still being built may be damaged like the
  // others, so its build is finished first, and then it is replaced too.
  const old = new Set((await store.read(readIndexes, { signal })).map(({ id }) => id));
  const nextBuild = async (items: Writes): Promise<string | undefined> => {
    items.put(GARBAGE, encodeJson(newId()));
    const indexes = await readIndexes(items);
    return (
      firstBuildOf(indexes) ??
      firstBuildOf(
        await beginBuild(
          store,
          items,
          indexes.filter(({ id }) => old.has(id)),
        ),
      )
    );
  };
  for (;;) {
    const build = await store.transact(nextBuild, { signal });
    if (build === undefined) return await sweep(store, { signal });
    await runBuild(store, build, options);
  }
}

/** Removes the chosen indexes with their entries. False if there were none. */
export async function dropIndexes(
  store: CollectionStore,
  isChosen: (index: Index) => boolean,
  options: SignalOptions,
): Promise<boolean> {
  const hasDropped = await store.transact(
    async (items) => await removeIndexes(items, await readIndexes(items), isChosen),
    options,
  );
  await sweep(store, options);
  return hasDropped;
}

export function checkIndexesCount(indexes: readonly Declared[]): void {
  if (new Set(indexes.flatMap((index) => (isNotes(index) ? [] : index.name))).size > INDEXES_MAX)
    throw new RangeError(
      `a collection can have at most ${INDEXES_MAX} indexes: remove unused ones with dropIndex()`,
    );
}

/** Adds the definitions of a new build. Resolves with all indexes, old and new. */
async function beginBuild(
  subject: Subject,
  items: Writes,
  added: readonly Declared[],
): Promise<readonly Index[]> {
  const build = newId();
  const indexes = [
    ...(await readIndexes(items)),
    ...added.map((index) => ({ ...index, id: newId(), build, types: undefined, isSparse: undefined })),
  ];
  checkIndexesCount(indexes);
  if (added.length === 0) return indexes;
  await writeIndexes(items, indexes);
  storePosition(subject, items, { build, isBlind: true, position: { doneCount: 0 } });
  return indexes;
}

async function runBuild(
  store: CollectionStore,
  build: string,
  options: CollectionWorkOptions,
): Promise<void> {
  try {
    await fillIndexes(store, build, options);
  } catch (error) {
    if (isMisfit(error))
      await dropIndexes(store, (index) => index.build === build, { signal: options.signal });
    throw error;
  }
}

function firstBuildOf(indexes: readonly Index[]): string | undefined {
  return indexes.find(({ build }) => build !== undefined)?.build;
}

function isMisfit(error: unknown): error is NotUniqueError | NotIndexableError {
  return error instanceof NotUniqueError || error instanceof NotIndexableError;
}
