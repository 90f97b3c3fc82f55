/*
 * Creates, rebuilds and drops indexes. A new index is first maintained by all writers, then filled by a pass over the
 * existing records, and only then used by queries.
 *
 * The indexes that one call adds form one *build*. They become ready together, or are removed together if a record
 * violates one of them.
 */
import type { SignalOptions } from "@holdfast/environment";
import { defer, encodeJson } from "@holdfast/environment/internal";
import type { Declared } from "./declared.ts";
import { checkDeclared, type Index, named, readIndexes, writeIndexes } from "./definitions.ts";
import { IndexError, NotIndexableError, NotUniqueError } from "./errors.ts";
import { fillIndexes } from "./fill.ts";
import { GARBAGE, newId, positionKeysOf } from "./layout.ts";
import { INDEXES_MAX } from "./options.ts";
import type { CollectionStore, Writes } from "./ports.ts";
import { sweep } from "./sweep.ts";
import type { CollectionWorkOptions } from "./types.ts";

/** Resolves when all declared indexes are ready. It never drops or redefines one, because two releases of a program would undo each other. */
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
      items,
      declared.filter(({ name }) => named(indexes, name) === undefined),
    );
  };
  for (;;) {
    const indexes = await store.transact(addMissing, { signal });
    const [build] = declared.flatMap(({ name }) => named(indexes, name)?.build ?? []);
    if (build === undefined) return await sweep(store, { signal });
    await runBuild(store, build, options).catch((error: unknown) => {
      // An index build may have been begun by another process, and fail because a record does not fit an index that
      // only that process has declared. That error is ignored, and the loop begins a build of this process's own
      // indexes.
      if (!isMisfit(error) || named(declared, error.facts.index) !== undefined) throw error;
    });
  }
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
      const reason = `was removed, and cannot be built again: ${cause.message}; correct that record through a handle without the index`;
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
  const hasDropped = await store.transact(async (items) => {
    const indexes = await readIndexes(items);
    const kept = indexes.filter((index) => !isChosen(index));
    if (kept.length === indexes.length) return false;
    for (const { build } of indexes)
      if (build !== undefined && !kept.some((index) => index.build === build))
        for (const key of positionKeysOf(build)) items.delete(key);
    await writeIndexes(items, kept);
    return true;
  }, options);
  await sweep(store, options);
  return hasDropped;
}

export function checkIndexesCount(indexes: readonly Declared[]): void {
  if (new Set(indexes.map(({ name }) => name)).size > INDEXES_MAX)
    throw new RangeError(
      `a collection can have at most ${INDEXES_MAX} indexes: remove unused ones with dropIndex()`,
    );
}

/** Adds the definitions of a new build. Resolves with all indexes, old and new. */
async function beginBuild(items: Writes, added: readonly Declared[]): Promise<readonly Index[]> {
  const build = newId();
  const indexes = [
    ...(await readIndexes(items)),
    ...added.map((index) => ({ ...index, id: newId(), build, types: undefined })),
  ];
  checkIndexesCount(indexes);
  if (added.length > 0) await writeIndexes(items, indexes);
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
