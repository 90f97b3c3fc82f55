/*
 * The metadata that an export carries beside the records: the declarations of the indexes, and the position of each
 * migration.
 *
 * A migration's position says which records it has converted, so it must be true of all records of a collection. A
 * collection therefore adopts the positions of an import only while it is empty.
 */
import {
  checkBoolean,
  encodeJson,
  hasCode,
  integerIn,
  objectWith,
  optionsOf,
  utf8,
} from "@holdfast/environment/internal";
import { type Declared, declaredOf, isNotes } from "./declared.ts";
import { checkDeclared, type Index, named, storedIn } from "./definitions.ts";
import { itemKeyOf, MIGRATIONS, recordKeyOf, RECORDS } from "./layout.ts";
import { type Begun, begunIn, type MigrationPosition, readBegun, renewEdition } from "./migration-list.ts";
import { checkName, INDEXES_MAX, MIGRATIONS_MAX } from "./options.ts";
import type { Item, Reads, Subject, Writes } from "./ports.ts";

/** The validated index declarations and migration positions that an export carries beside its records. */
export interface Description {
  readonly indexes: readonly Declared[];
  readonly migrations: Begun;
}

/** How the migrations of a collection differ from those of an import. */
export interface MigrationsMismatch {
  readonly hasRecords: boolean;
  /** The migrations of the import that have another position in the collection. */
  readonly differing: readonly string[];
  /** The migrations that only the collection has. */
  readonly surplus: readonly string[];
}

/**
 * The declarations of the ready indexes, with all their options. Indexes that are being built are left out, because a
 * build may still fail.
 */
export function describeIndexes(definitions: Uint8Array | undefined): object {
  const indexes = definitions === undefined ? [] : storedIn(utf8.decode(definitions)).indexes;
  return Object.fromEntries(
    indexes
      .filter((index) => index.build === undefined && !isNotes(index))
      .map(({ name, id: _id, isSparse: _isSparse, ...declaration }) => [name, declaration]),
  );
}

/** The positions of the migrations, from their stored items. In the result, `after` is the key of a record, and not of its item. */
export function describeMigrations(items: readonly Item[]): object {
  return Object.fromEntries(
    Array.from(begunIn(items), ([name, { after, beside: _beside, ...rest }]) => [
      name,
      { ...rest, after: after && recordKeyOf(after) },
    ]),
  );
}

/** Checks a description as strictly as a declaration. `keyPrefix` will stand before each key. @throws TypeError, RangeError, {@link KeyTooLongError} */
export function descriptionOf(given: object, keyPrefix: string): Description {
  const { indexes, migrations = {} } = optionsOf<{ indexes?: object; migrations?: object }>(
    given,
    { indexes: objectWith(), migrations: objectWith() },
    "it",
  );
  const [declared, positions] = [declaredOf(indexes, { literalPaths: true }), Object.entries(migrations)];
  integerIn(0, INDEXES_MAX)("the number of indexes", declared.length);
  integerIn(0, MIGRATIONS_MAX)("the number of migrations", positions.length);
  return {
    indexes: declared,
    migrations: new Map(positions.map(([name, position]) => [name, positionOf(name, position, keyPrefix)])),
  };
}

/** True if the collection has an index of this name with a different definition. */
export function isNameTaken(subject: Subject, indexes: readonly Index[], declared: Declared): boolean {
  const index = named(indexes, declared.name);
  try {
    if (index !== undefined) checkDeclared(subject, index, [declared]);
    return false;
  } catch (error) {
    if (hasCode(error, "ERR_HOLDFAST_INDEX_DIFFERS")) return true;
    throw error;
  }
}

export async function compareMigrations(items: Reads, wanted: Begun): Promise<MigrationsMismatch> {
  const own = await readBegun(items);
  return {
    hasRecords: (await items.count({ prefix: RECORDS, limit: 1 })) > 0,
    differing: [...wanted.keys()].filter((name) => reachOf(own.get(name)) !== reachOf(wanted.get(name))),
    surplus: [...own.keys()].filter((name) => !wanted.has(name)),
  };
}

/**
 * Replaces the stored positions of a collection's migrations by `wanted`, if the collection has no records. In either
 * case it resolves with how the stored positions differed from `wanted`.
 */
export async function adoptMigrations(items: Writes, wanted: Begun): Promise<MigrationsMismatch> {
  const mismatch = await compareMigrations(items, wanted);
  if (mismatch.hasRecords) return mismatch;
  for (const name of mismatch.surplus) items.delete(MIGRATIONS + name);
  for (const [name, position] of wanted) items.put(MIGRATIONS + name, encodeJson(position));
  if (wanted.size + mismatch.surplus.length > 0) renewEdition(items);
  return mismatch;
}

/** The key of the last item that a migration has converted, or true if it is finished. */
function reachOf(position: MigrationPosition | undefined): string | true | undefined {
  return position?.isDone === true || position?.after;
}

function positionOf(name: string, given: MigrationPosition, keyPrefix: string): MigrationPosition {
  checkName("the name of a migration", name);
  const place = `migrations.${name}`;
  const checks = {
    doneCount: integerIn(0, Number.MAX_SAFE_INTEGER),
    isDone: checkBoolean,
    after: checkKey,
    order: integerIn(0, MIGRATIONS_MAX - 1),
  };
  const {
    doneCount = 0,
    isDone = false,
    after,
    order,
  } = optionsOf<Partial<Omit<MigrationPosition, "beside">>>(given, checks, place);
  if (isDone === (after !== undefined))
    throw new TypeError(`${place} needs either "isDone": true, or the last migrated key as "after"`);
  return after === undefined
    ? { doneCount, isDone, order }
    : { after: itemKeyOf(keyPrefix + after), doneCount, order };
}

function checkKey(name: string, key: unknown): void {
  // The cast is safe: `itemKeyOf` checks the type too.
  itemKeyOf(key as string, name);
}
