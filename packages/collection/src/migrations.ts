/*
 * Runs migrations: a single one by `migrate`, or the list that a handle runs before it builds its indexes. A migration
 * stores its position under its name.
 */
import {
  checkFunction,
  integerIn,
  objectWith,
  optionsOf,
  type SignalOptions,
  wrongType,
} from "@holdfast/environment/internal";
import { parseJson } from "@holdfast/item-store/internal";
import type { Declaration } from "./declaration.ts";
import { readIndexes } from "./definitions.ts";
import { MIGRATIONS } from "./layout.ts";
import { nameRecord } from "./migration-errors.ts";
import { checkedLater, checkName, MIGRATIONS_MAX } from "./options.ts";
import { type Packed, type Packer, returnedBy } from "./packer.ts";
import { type PassStep, type Position, runPass } from "./pass.ts";
import type { Store, WriteAccess, Writes } from "./ports.ts";
import type { CollectionMigration, CollectionWorkOptions } from "./types.ts";
import { applyChanges, type Change } from "./upkeep.ts";
import { packerOf } from "./validator.ts";
import { warnOnce } from "./warnings.ts";

/** A migration whose name and function have been validated. */
export interface Migration {
  readonly name: string;
  readonly change: (record: never, key: string) => unknown;
}

/** An estimate of the bytes that one index entry, or the record's own key, adds to a commit. */
const ENTRY_BYTES = 160;

/** A checked copy of the option `migrations`. */
export function migrationsOf(given: readonly CollectionMigration[] = []): readonly Migration[] {
  if (!Array.isArray(given)) throw wrongType("migrations", "an array of { name, change }", given);
  integerIn(0, MIGRATIONS_MAX)("migrations.length", given.length);
  const names = new Set<string>();
  return Array.from(given, (migration: Migration, at) => {
    const place = `migrations[${at}]`;
    objectWith()(place, migration);
    const { name, change } = optionsOf(migration, { name: checkedLater, change: checkedLater }, place);
    checkName(`${place}.name`, name);
    checkFunction(`${place}.change`, change);
    if (names.has(name))
      throw new RangeError(
        `${place} repeats the name "${name}", and would never run: give it a name of its own`,
      );
    names.add(name);
    return { name, change };
  });
}

/** Those of the migrations that no process has finished. */
export async function unfinishedOf(
  store: Store,
  migrations: readonly Migration[],
  { signal }: SignalOptions,
): Promise<readonly Migration[]> {
  if (migrations.length === 0) return migrations;
  const keys = migrations.map(({ name }) => MIGRATIONS + name);
  const values = await store.read((items) => items.getMany(keys), { signal });
  // The cast is safe: only this package writes the items that store how far each migration has come.
  const positions = values.map((bytes) => bytes && (parseJson(bytes) as Position));
  const unfinished = migrations.filter((_, at) => positions[at]?.isDone !== true);
  const [first] = unfinished;
  const lastBegun = positions.findLastIndex((position) => position !== undefined);
  if (first !== undefined && migrations.indexOf(first) < lastBegun) {
    const text = `the migration "${first.name}" of "${store.name}" runs after "${migrations[lastBegun]?.name}", which has run already, although the list has it earlier: add new migrations at the end`;
    warnOnce("migration.late", text);
  }
  return unfinished;
}

/**
 * Runs migrations in their order. Only the results of the last one are checked by `packer`, because earlier ones produce
 * the shapes of earlier releases of the program.
 */
export async function runMigrations(
  store: Store & WriteAccess,
  { migrations, packer }: { readonly migrations: readonly Migration[]; readonly packer: Packer },
  options: CollectionWorkOptions,
): Promise<void> {
  for (const migration of migrations) {
    const own = migration === migrations.at(-1) ? packer : packerOf(store, undefined);
    // The stored indexes are maintained. The declared ones are not required yet, because they may be on fields that a
    // migration has still to add.
    const declaration = { indexes: [], packer: own, dropped: new Set<string>() };
    await store.call("migrate", undefined, () => runMigration(store, { migration, declaration }, options));
  }
}

/** Resolves with the number of records, once this process or another one has migrated them all. */
export function runMigration(
  store: Store,
  { migration, declaration }: { readonly migration: Migration; readonly declaration: Declaration },
  { onProgress, signal }: CollectionWorkOptions,
): Promise<number> {
  const { name, change } = migration;
  const stepIn = async (items: Writes): Promise<PassStep> => {
    const changes: Change[] = [];
    const entriesBytes = ENTRY_BYTES * (await readIndexes(items)).length;
    return {
      visit: async ({ key, bytes, value, expiresAtMs }) => {
        const run = async (): Promise<Packed> =>
          await declaration.packer(key, await returnedBy((old) => change(old, key), value));
        const record = await run().catch((error: unknown) => {
          nameRecord(store, error, { name, key });
          throw error;
        });
        changes.push({ key, record, expiresAtMs });
        return ENTRY_BYTES + bytes.length + record.bytes.length + entriesBytes;
      },
      async write() {
        await applyChanges(store, items, changes, declaration).catch((error: unknown) => {
          nameRecord(store, error, { name });
          throw error;
        });
      },
    };
  };
  return runPass(store, {
    positionKey: MIGRATIONS + name,
    stepIn,
    report: (doneCount) => onProgress?.({ task: "migration", names: [name], doneCount }),
    signal,
  });
}
