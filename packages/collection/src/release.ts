/*
 * Brings collections to what a program declares: compare, rehearse, migrate, and build. Nothing is written before all
 * rehearsals have passed.
 */
import { hasCode, HoldfastError } from "@holdfast/environment/internal";
import { checkIndexesCount, declareIndexes, hasIncluded } from "./builds.ts";
import { type Declared, isNotes } from "./declared.ts";
import { checkDeclared, type Index, named, readIndexes, writeIndexes } from "./definitions.ts";
import { ifWritable, MigrationStoppedError } from "./errors.ts";
import { KeptResults } from "./kept-results.ts";
import { GARBAGE, MIGRATING, newId } from "./layout.ts";
import {
  type Begun,
  checkFinished,
  type Migration,
  pendingOf,
  readBegun,
  renewEdition,
  storeOrder,
} from "./migration-list.ts";
import { type Migrating, runMigrations } from "./migrations.ts";
import { packedOf } from "./packer.ts";
import type { CollectionStore, MigrationHost, Writes } from "./ports.ts";
import { type Findings, rehearse, type Rehearsal, type Stage } from "./rehearsal.ts";
import type { CollectionProgress, CollectionRehearsal, CollectionWorkOptions } from "./types.ts";

/** What a program declares for one collection. A tool has no `migrations`, and works on records of any shape. */
export interface Release extends Omit<Migrating, "migrations">, CollectionWorkOptions {
  readonly stage: Stage;
  readonly indexes: readonly Declared[];
  readonly migrations: readonly Migration[] | undefined;
  /** Present with `migrations`. */
  readonly host?: MigrationHost | undefined;
  readonly hasValidator?: boolean;
  /** If true, nothing runs. The collection must need no migration, and agree with the declaration. */
  readonly isReadOnly?: boolean;
}

/** The work that a release needs. */
interface Plan extends Pick<Rehearsal, "kept" | "added"> {
  readonly release: Release;
  readonly begun: Begun;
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

/** Ends after the rehearsals. Resolves with their results, by the names of the collections. */
export async function tryReleases(releases: readonly Release[]): Promise<Map<string, CollectionRehearsal>> {
  const [plans, tried] = [await Array.fromAsync(releases, planOf), new Map<string, CollectionRehearsal>()];
  for (const plan of plans) {
    const { stage, hasValidator = false } = plan.release;
    const findings = await findingsOf(stage, { ...rehearsalOf(plan, plans), isValidating: hasValidator });
    tried.set(stage.name, { migrations: namesOf(plan.pending), indexes: namesOf(plan.added), ...findings });
  }
  return tried;
}

/**
 * Resolves when the migrations have run, and the indexes are built.
 *
 * @param create - Called when `releases` have passed their rehearsals. It creates the other collections of the call.
 */
export async function applyReleases(
  releases: readonly Release[],
  create: () => Promise<readonly Release[]> = async () => [],
): Promise<void> {
  await using shelves = new AsyncDisposableStack();
  const [plans, rehearsals]: [Plan[], Map<Plan, Rehearsal>] = [[], new Map()];
  const rehearseAll = async (some: readonly Release[]): Promise<void> => {
    const own = await Array.fromAsync(some, planOf);
    for (const { release, pending } of own)
      if (release.isReadOnly === true) checkFinished(release.stage, pending);
    plans.push(...own);
    for (const plan of own.filter(({ release }) => release.isReadOnly !== true)) {
      const { stage, host } = plan.release;
      const shelf = plan.pending.length === 0 ? undefined : host?.shelf();
      const results = shelf && shelves.use(new KeptResults(shelf, plan.kept));
      const rehearsal = { ...rehearsalOf(plan, plans), results };
      await findingsOf(stage, rehearsal);
      rehearsals.set(plan, rehearsal);
    }
  };
  await rehearseAll(releases);
  await rehearseAll(await create());
  for (const [plan, rehearsal] of rehearsals) await apply(plan, rehearsal, plans);
}

async function apply(plan: Plan, { results, ...rehearsal }: Rehearsal, all: readonly Plan[]): Promise<void> {
  const { release, pending, lacksOrder, lacksMixing, lacksIncluded, hasGarbage } = plan;
  const { stage } = release;
  const change = (body: (items: Writes) => Promise<void>): Promise<void> =>
    ifWritable(stage.transact(body, { signal: release.signal }));
  if (lacksMixing)
    await change(async (items) => {
      await writeIndexes(items, withMixing(await readIndexes(items), release.indexes));
    });
  const [first] = pending;
  if (first === undefined || results === undefined) {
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
  const others = all.flatMap((other) =>
    other === plan ? [] : other.pending.slice(0, 1).map(({ name }) => [other.release.stage.name, name]),
  );
  const beside = others.length === 0 ? undefined : Object.fromEntries(others);
  try {
    await runMigrations(stage, { ...rehearsal, results, beside, onProgress });
    // The builds may need the space.
    await results[Symbol.asyncDispose]();
    isFinished = true;
    await declareIndexes(stage, release.indexes, release);
  } catch (cause) {
    const hasBegun =
      doneCount > 0 || all.slice(0, all.indexOf(plan)).some((other) => other.pending.length > 0);
    if (!hasBegun || !(cause instanceof HoldfastError) || isOrderlyEnd(cause)) throw cause;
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
  return applyReleases([{ ...options, stage, indexes, migrations: undefined, packer }]);
}

async function planOf(release: Release): Promise<Plan> {
  const { stage: store, migrations, signal } = release;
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
  return {
    release,
    begun: begun ?? new Map(),
    kept: pending.length === 0 ? [] : stored.filter(({ build }) => build === undefined),
    added,
    pending,
    lacksOrder: [...(begun?.values() ?? [])].some(({ order }) => order === undefined),
    lacksMixing: stored.some((index, at) => index !== found[at]),
    lacksIncluded: release.indexes.some(
      (index) => !stored.some((own) => own.build === undefined && hasIncluded(store, own, index)),
    ),
    hasGarbage: garbage !== undefined,
  };
}

/**
 * The functions may not read a collection that the same release migrates, because a restart would show them its other shape. So that also
 * holds for one whose migrations have finished before a kill.
 */
function rehearsalOf({ release, pending, kept, added }: Plan, all: readonly Plan[]): Rehearsal {
  const { stage, migrations = [], host } = release;
  const isOfRelease = (other: Plan): boolean =>
    other.pending.length > 0 ||
    other.begun.values().some(({ beside }) => pending.some(({ name }) => name === beside?.[stage.name]));
  const unreadable = new Set(all.filter(isOfRelease).map((other) => other.release.stage.name));
  const watched = ({ change, ...entry }: Migration): Migration => ({
    ...entry,
    change: change && host && ((record, key) => host.watch(unreadable, () => change(record, key))),
  });
  return {
    ...release,
    migrations: pending.length === 0 ? [] : migrations.map(watched),
    kept,
    added,
    names: namesOf([...pending, ...added]),
    isValidating: false,
    results: undefined,
  };
}

async function findingsOf(stage: Stage, rehearsal: Rehearsal): Promise<Findings> {
  return rehearsal.names.length > 0 || rehearsal.isValidating ? await rehearse(stage, rehearsal) : NOTHING;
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

/** True if the program itself, or a later release, has ended the work; or if the error says already how far it has come. */
function isOrderlyEnd(error: HoldfastError): boolean {
  return hasCode(
    error,
    "ERR_HOLDFAST_CANCELLED",
    "ERR_HOLDFAST_CLOSED",
    "ERR_HOLDFAST_STORE_CLOSED",
    "ERR_HOLDFAST_DATASET_DESTROYED",
    "ERR_HOLDFAST_MIGRATION_LIST",
    "ERR_HOLDFAST_MIGRATION_STOPPED",
  );
}

function namesOf(all: readonly { readonly name: string }[]): string[] {
  return all.flatMap((each) => (isNotes(each) ? [] : each.name));
}
