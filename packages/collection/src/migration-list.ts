/*
 * A program's list of migrations, and the rule that ties it to the data: a program uses a collection only if it knows
 * every migration that has begun there.
 *
 * Each migration that has begun stores its position, and its place in the list that began it.
 */
import {
  andThen,
  checkBoolean,
  checkFunction,
  encodeJson,
  integerIn,
  type MaybePromise,
  objectWith,
  optionsOf,
  wrongType,
} from "@holdfast/environment/internal";
import { parseJson } from "@holdfast/datasets/internal";
import { MigrationListError, MigrationPendingError } from "./errors.ts";
import { EDITION, MIGRATIONS, newId } from "./layout.ts";
import { checkedLater, checkName, MIGRATIONS_MAX } from "./options.ts";
import type { Position } from "./pass.ts";
import type { Item, QueryReads, Subject, Writes } from "./ports.ts";
import type { CollectionMigration } from "./types.ts";

/** A checked entry of the list. One without a function is upcoming or retired. */
export interface Migration {
  readonly name: string;
  readonly change?: ((record: never, key: string) => unknown) | undefined;
  readonly upcoming?: boolean | undefined;
  readonly retired?: boolean | undefined;
}

/** How far a migration has come. Releases up to 0.6 stored no `order`. */
export interface MigrationPosition extends Position {
  readonly order?: number | undefined;
  /** For each other collection that the same release migrates, its first pending migration. */
  readonly beside?: Readonly<Record<string, string>> | undefined;
}

/** The migrations that have begun, by name. */
export type Begun = ReadonlyMap<string, MigrationPosition>;

/** A listed migration that some records have still to pass. */
export interface Pending extends Migration {
  readonly position: MigrationPosition;
}

const ENTRY = { name: checkedLater, change: checkedLater, upcoming: checkBoolean, retired: checkBoolean };

/** A checked copy of the option `migrations`. */
export function migrationsOf(given: readonly CollectionMigration[] = []): readonly Migration[] {
  if (!Array.isArray(given)) throw wrongType("migrations", "an array of { name, change }", given);
  integerIn(0, MIGRATIONS_MAX)("migrations.length", given.length);
  const names = new Set<string>();
  let isAfterUpcoming = false;
  return Array.from(given, (entry: Migration, at) => {
    const place = `migrations[${at}]`;
    objectWith()(place, entry);
    const { name, change, upcoming = false, retired = false } = optionsOf(entry, ENTRY, place);
    checkName(`${place}.name`, name);
    if (change !== undefined) checkFunction(`${place}.change`, change);
    if (Number(change !== undefined) + Number(upcoming) + Number(retired) !== 1)
      throw new TypeError(
        `${place}.change must be a function, or be left out for either upcoming: true or retired: true`,
      );
    if (names.has(name))
      throw new RangeError(
        `${place} repeats the name "${name}", and would never run: give it a name of its own`,
      );
    if (isAfterUpcoming && !upcoming)
      throw new RangeError(`${place} follows an upcoming migration, but those must stand at the end`);
    names.add(name);
    isAfterUpcoming = upcoming;
    return { name, change, upcoming, retired };
  });
}

export function readBegun(items: QueryReads): MaybePromise<Begun> {
  return andThen(items.page({ prefix: MIGRATIONS, limit: Infinity }), begunIn);
}

export function begunIn(items: readonly Item[]): Begun {
  // The cast is safe: only this package writes the positions of migrations.
  return new Map(
    items.map(({ key, value }) => [key.slice(MIGRATIONS.length), parseJson(value) as MigrationPosition]),
  );
}

/**
 * The migrations of the list that are not finished, without the upcoming ones.
 *
 * @throws {@link MigrationListError} unless the list begins with all migrations that have begun.
 */
export function pendingOf(subject: Subject, list: readonly Migration[], begun: Begun): readonly Pending[] {
  const names = new Set(list.map(({ name }) => name));
  const [first] = [...begun]
    .filter(([name, { order }]) => (order === undefined ? !names.has(name) : list[order]?.name !== name))
    .sort(([, one], [, other]) => (one.order ?? MIGRATIONS_MAX) - (other.order ?? MIGRATIONS_MAX));
  if (first !== undefined) {
    const [migration, { order }] = first;
    const listed = order === undefined ? undefined : list[order]?.name;
    throw new MigrationListError({ collection: subject.name, migration }, { order, listed });
  }
  return list.flatMap((migration, order) => {
    const position = { doneCount: 0, ...begun.get(migration.name), order };
    return migration.upcoming === true || position.isDone === true ? [] : [{ ...migration, position }];
  });
}

/** @throws {@link MigrationPendingError} if any migration is pending. */
export function checkFinished({ name }: Subject, [first]: readonly Pending[]): void {
  if (first !== undefined) throw new MigrationPendingError({ collection: name, migration: first.name });
}

/** Stores the order of the migrations that an earlier release has begun. From then on, each list must keep it. */
export function storeOrder(items: Writes, list: readonly Migration[], begun: Begun): void {
  for (const [order, { name }] of list.entries()) {
    const position = begun.get(name);
    if (position !== undefined && position.order === undefined)
      items.put(MIGRATIONS + name, encodeJson({ ...position, order }));
  }
}

/** Tells the open handles of all processes that a migration has begun or ended, so that they compare their lists again. */
export function renewEdition(items: Writes): void {
  items.put(EDITION, newId());
}
