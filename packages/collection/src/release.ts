/*
 * Brings a collection to what a program declares: compare, rehearse, migrate, and build. Nothing is written before the
 * rehearsal has passed.
 */
import { hasCode, HoldfastError } from "@holdfast/environment/internal";
import { checkIndexesCount, declareIndexes, hasIncluded } from "./builds.ts";
import { type Declared, isNotes } from "./declared.ts";
import { checkDeclared, type Index, named, readIndexes, writeIndexes } from "./definitions.ts";
import { ifWritable, MigrationStoppedError } from "./errors.ts";
import { GARBAGE, MIGRATING, newId } from "./layout.ts";
import {
  checkFinished,
  type Migration,
  pendingOf,
  readBegun,
  renewEdition,
  storeOrder,
} from "./migration-list.ts";
import { type Migrating, runMigrations } from "./migrations.ts";
import { packedOf } from "./packer.ts";
import type { CollectionStore, Writes } from "./ports.ts";
import { type Findings, rehearse, type Rehearsal, type Stage } from "./rehearsal.ts";
import type { CollectionProgress, CollectionRehearsal, CollectionWorkOptions } from "./types.ts";

/** What a program declares. A tool has no `migrations`, and works on records of any shape. */
export interface Release extends Omit<Migrating, "migrations">, CollectionWorkOptions {
  readonly indexes: readonly Declared[];
  readonly migrations: readonly Migration[] | undefined;
}

/** The work that a release needs. */
interface Plan {
  readonly rehearsal: Rehearsal;
  readonly pending: ReturnType<typeof pendingOf>;
  readonly lacksOrder: boolean;
  /** True if a stored index lacks the `mixedTypes` that its declaration has. */
  readonly lacksMixing: boolean;
  /** True if a ready index lacks a field that its declaration includes. */
  readonly lacksIncluded: boolean;
  /** True if the entries of a dropped index remain. */
  readonly hasGarbage: boolean;
}

const NOTHING: Findings = { recordsCount: 0, changedCount: 0 };

/** For a handle that only reads. @throws unless the collection needs no migration, and agrees with the declaration. */
export async function checkRelease(store: CollectionStore, release: Release): Promise<void> {
  checkFinished(store, (await planOf(store, release)).pending);
}

/** Ends after the rehearsal. */
export async function tryRelease(stage: Stage, release: Release): Promise<CollectionRehearsal> {
  const { rehearsal, pending } = await planOf(stage, release);
  const { recordsCount, changedCount } = await findingsOf(stage, rehearsal);
  const [migrations, indexes] = [namesOf(pending), namesOf(rehearsal.added)];
  return { migrations, indexes, recordsCount, changedCount };
}

/** Resolves when the migrations have run, and the indexes are built. */
export async function applyRelease(stage: Stage, release: Release): Promise<void> {
  const { rehearsal, pending, lacksOrder, lacksMixing, lacksIncluded, hasGarbage } = await planOf(
    stage,
    release,
  );
  const { countIfUnchanged } = await findingsOf(stage, rehearsal);
  const change = (body: (items: Writes) => Promise<void>): Promise<void> =>
    ifWritable(stage.transact(body, { signal: release.signal }));
  if (lacksMixing)
    await change(async (items) => {
      await writeIndexes(items, withMixing(await readIndexes(items), release.indexes));
    });
  const [first] = pending;
  if (first === undefined) {
    if (lacksOrder) await change((items) => recordOrder(stage, items, release.migrations ?? []));
    if (rehearsal.added.length > 0 || hasGarbage) await declareIndexes(stage, release.indexes, release);
    else if (lacksIncluded) await ifWritable(declareIndexes(stage, release.indexes, release));
    return;
  }
  let { doneCount } = first.position;
  let isFinished = false;
  const onProgress = (progress: CollectionProgress): void => {
    ({ doneCount } = progress);
    release.onProgress?.(progress);
  };
  try {
    await runMigrations(stage, { ...rehearsal, onProgress, countIfUnchanged });
    isFinished = true;
    await declareIndexes(stage, release.indexes, release);
  } catch (cause) {
    if (doneCount === 0 || !(cause instanceof HoldfastError) || isOrderlyEnd(cause)) throw cause;
    // This only makes the status say at once that nobody runs the migration. If it fails too, the mark expires.
    if (cause.category === "usage" || cause.category === "conflict")
      await Promise.allSettled([stage.transact((items) => items.delete(MIGRATING))]);
    const facts = { collection: stage.name, migration: first.name, doneCount };
    throw new MigrationStoppedError(facts, { cause, isFinished });
  }
}

/** Builds indexes for a tool, which knows no migrations. */
export function addIndexes(
  stage: Stage,
  indexes: readonly Declared[],
  options: CollectionWorkOptions,
): Promise<void> {
  const packer: Release["packer"] = (_key, value) => packedOf(stage, value);
  return applyRelease(stage, { ...options, indexes, migrations: undefined, packer });
}

async function planOf(store: CollectionStore, release: Release): Promise<Plan> {
  const { migrations, signal } = release;
  const [found, begun, garbage] = await store.read(
    async (items) =>
      [await readIndexes(items), migrations && (await readBegun(items)), await items.get(GARBAGE)] as const,
    { signal },
  );
  const stored = withMixing(found, release.indexes);
  const pending = migrations && begun ? pendingOf(store, migrations, begun) : [];
  for (const index of stored) checkDeclared(store, index, release.indexes);
  const missing = release.indexes.filter(({ name }) => named(stored, name) === undefined);
  checkIndexesCount([...stored, ...missing]);
  // The pass maintains an index that another program has left half built. A copy in a rebuild repeats the ready index.
  const unbuilt = stored.filter(
    (index) =>
      index.build !== undefined &&
      named(stored, index.name) === index &&
      (pending.length > 0 || named(release.indexes, index.name) !== undefined),
  );
  const added = [...unbuilt, ...missing.map((index) => ({ ...index, id: newId() }))];
  const rehearsal = {
    ...release,
    migrations: pending.length === 0 ? [] : (migrations ?? []),
    kept: pending.length === 0 ? [] : stored.filter(({ build }) => build === undefined),
    added,
    names: namesOf([...pending, ...added]),
  };
  return {
    rehearsal,
    pending,
    lacksOrder: [...(begun?.values() ?? [])].some(({ order }) => order === undefined),
    lacksMixing: stored.some((index, at) => index !== found[at]),
    lacksIncluded: release.indexes.some(
      (index) => !stored.some((own) => own.build === undefined && hasIncluded(store, own, index)),
    ),
    hasGarbage: garbage !== undefined,
  };
}

async function findingsOf(stage: Stage, rehearsal: Rehearsal): Promise<Findings> {
  return rehearsal.names.length === 0 ? NOTHING : await rehearse(stage, rehearsal);
}

/** The stored indexes, with the `mixedTypes` of their declarations. None loses it, because two releases of a program would undo each other. */
function withMixing(stored: readonly Index[], declared: readonly Declared[]): readonly Index[] {
  return stored.map((index) =>
    index.mixedTypes !== true && named(declared, index.name)?.mixedTypes === true
      ? { ...index, mixedTypes: true }
      : index,
  );
}

async function recordOrder(store: CollectionStore, items: Writes, list: readonly Migration[]): Promise<void> {
  const begun = await readBegun(items);
  pendingOf(store, list, begun);
  storeOrder(items, list, begun);
  // Earlier releases stored no edition, so open handles would not notice a rollback to one of their snapshots.
  renewEdition(items);
}

/** True if the program itself, or a later release, has ended the work. */
function isOrderlyEnd(error: HoldfastError): boolean {
  return hasCode(
    error,
    "ERR_HOLDFAST_CANCELLED",
    "ERR_HOLDFAST_CLOSED",
    "ERR_HOLDFAST_STORE_CLOSED",
    "ERR_HOLDFAST_DATASET_DESTROYED",
    "ERR_HOLDFAST_MIGRATION_LIST",
  );
}

function namesOf(all: readonly { readonly name: string }[]): string[] {
  return all.flatMap((each) => (isNotes(each) ? [] : each.name));
}
