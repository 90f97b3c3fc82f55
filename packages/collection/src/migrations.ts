/*
 * Applies all pending migrations together, in one pass that writes only the records that change. It takes the results of the rehearsal, and
 * calls the functions only for a record that has changed since.
 */
import { Buffer } from "node:buffer";
import { andThen, described, encodeJson, type MaybePromise } from "@holdfast/environment/internal";
import { isThenable } from "@holdfast/datasets/internal";
import { checkFormat } from "@holdfast/values";
import { MIXING } from "./declaration.ts";
import { readIndexes } from "./definitions.ts";
import {
  InvalidRecordError,
  MigrationFailedError,
  MigrationPendingError,
  MigrationStoppedError,
} from "./errors.ts";
import type { KeptResult, KeptResults } from "./kept-results.ts";
import { decodeRecord, MIGRATING, MIGRATIONS, RECORDS } from "./layout.ts";
import {
  type Migration,
  type MigrationPosition,
  type Pending,
  pendingOf,
  readBegun,
  renewEdition,
  storeOrder,
} from "./migration-list.ts";
import { checkReturned, type Packed, type Packer, recordCopyOf } from "./packer.ts";
import { type Pass, type PassedRecord, type Position, runPass } from "./pass.ts";
import type { CollectionStore, Subject, Writes } from "./ports.ts";
import type { CollectionWorkOptions } from "./types.ts";
import { applyChanges, type Change } from "./upkeep.ts";
import { checkUnknown } from "./validator.ts";
import { keepMarked, putMark } from "./work-mark.ts";

/** The list of a program, and the check that the results of its migrations must pass. */
export interface Migrating {
  readonly migrations: readonly Migration[];
  readonly packer: Packer;
}

interface Run extends Migrating, CollectionWorkOptions {
  readonly results: KeptResults;
  readonly beside: MigrationPosition["beside"];
}

/** An estimate of the bytes that one index entry, or the record's own key, adds to a commit. */
const ENTRY_BYTES = 160;

/** Those of the pending migrations that a record has not passed yet. */
export function dueFor(pending: readonly Pending[], key: string): readonly Pending[] {
  return pending.filter(({ position }) => isBefore(position.after, RECORDS + key));
}

/**
 * The record that the migrations make of a stored one, once the validator has accepted it.
 *
 * @throws {@link MigrationFailedError}, {@link InvalidRecordError}; {@link MigrationPendingError} for a retired migration.
 */
export async function migrated(
  subject: Subject,
  { key, bytes, value }: Pick<PassedRecord, "key" | "bytes"> & { readonly value: unknown },
  due: readonly Migration[],
  packer: Packer,
): Promise<Packed> {
  let record = value;
  let packed: ReturnType<Packer> | undefined;
  for (const migration of due) {
    const { name, change } = migration;
    if (change === undefined)
      throw new MigrationPendingError({ collection: subject.name, migration: name }, { isRetired: true });
    try {
      // The cast relies on the program, which declares the type of its records.
      const returned = change(record as never, key);
      record = checkReturned(isThenable(returned) ? await returned : returned);
      // The next function gets what it would have read if this result had been stored.
      if (migration !== due.at(-1)) record = recordCopyOf(record);
      else packed = packer(key, record);
    } catch (cause) {
      throw failureOf(subject, { name, key }, cause);
    }
  }
  const { unknown, ...result } =
    packed instanceof Promise
      ? await packed.catch((cause: unknown) => {
          throw failureOf(subject, { name: due.at(-1)?.name ?? "", key }, cause);
        })
      : (packed ?? { bytes, value, unknown: undefined });
  // A migration runs once, so it must not store the text that other writes store in place of a value of Temporal.
  checkFormat(
    subject.format,
    result.ofNewFormat && `in the migrated record ${described(key)}, ${result.ofNewFormat}`,
  );
  if (unknown !== undefined) checkUnknown(subject, key, unknown, decodeRecord(key, bytes));
  return result;
}

/** Resolves once this process or another one has finished the migrations. */
export async function runMigrations(store: CollectionStore, run: Run): Promise<void> {
  const { migrations, results, onProgress, signal } = run;
  using _ = keepMarked(store, MIGRATING);
  let names: readonly string[] = [];
  const stepIn: Pass["stepIn"] = async (items) => {
    const begun = await readBegun(items);
    const pending = pendingOf(store, migrations, begun);
    const [position = { doneCount: 0 }] = pending
      .map((migration) => migration.position)
      .sort(
        (one, other) => Number(isBefore(other.after, one.after)) - Number(isBefore(one.after, other.after)),
      );
    if (pending.length === 0) return { position };
    names = pending.map(({ name }) => name);
    const isLevel = pending.every((migration) => migration.position.after === position.after);
    const indexes = await readIndexes(items);
    const entriesBytes = ENTRY_BYTES * indexes.length;
    const hasKnownIndexes = indexes.every(({ id }) => results.indexes.some((own) => own.id === id));
    const changes: Change[] = [];
    const replace = ({ key, bytes, expiresAtMs }: PassedRecord, record: Packed): number => {
      if (Buffer.compare(record.bytes, bytes) === 0) return 0;
      const value = entriesBytes === 0 ? undefined : decodeRecord(key, bytes);
      changes.push({ key, record, expiresAtMs, before: { key, bytes, value, expiresAtMs } });
      return ENTRY_BYTES + record.bytes.length + entriesBytes;
    };
    const take = (stored: PassedRecord, { bytes, isAlike }: KeptResult): number => {
      const { key, expiresAtMs } = stored;
      if (bytes.length === 0) return 0;
      if (!isAlike || !hasKnownIndexes)
        return replace(stored, { bytes, value: decodeRecord(key, bytes), ofNewFormat: results.ofNewFormat });
      items.put(RECORDS + key, bytes, expiresAtMs === undefined ? undefined : { expiresAtMs });
      return ENTRY_BYTES + bytes.length;
    };
    const visit = (stored: PassedRecord): MaybePromise<number> => {
      const { key, bytes } = stored;
      const due = isLevel ? pending : dueFor(pending, key);
      return andThen(results.find({ key, bytes, dueCount: due.length }), (result) => {
        if (result === "lost") {
          const facts = { collection: store.name, migration: names[0] ?? "", doneCount: position.doneCount };
          throw new MigrationStoppedError(facts);
        }
        if (result !== undefined) return take(stored, result);
        const anew = migrated(store, { key, bytes, value: decodeRecord(key, bytes) }, due, run.packer);
        return anew.then((record) => replace(stored, record));
      });
    };
    const write = async (reached: Position): Promise<void> => {
      storeOrder(items, migrations, begun);
      if (pending.some(({ name }) => !begun.has(name))) renewEdition(items);
      storePositions(store, items, pending, { ...reached, beside: run.beside });
      await applyChanges(store, items, changes, MIXING);
    };
    return { position, step: { visit, write } };
  };
  const report = (doneCount: number): void =>
    onProgress?.({ collection: store.name, task: "migration", names, doneCount });
  await runPass(store, { stepIn, report, signal });
}

/** The validator's refusal of this record stays what it is. Any other error comes from the program's function. */
function failureOf(subject: Subject, { name, key }: Record<"name" | "key", string>, cause: unknown): Error {
  const isRefusal =
    cause instanceof InvalidRecordError && cause.facts.collection === subject.name && cause.facts.key === key;
  return isRefusal
    ? cause
    : new MigrationFailedError({ collection: subject.name, migration: name, key }, cause);
}

/** Moves each migration to `reached`, unless it has come further already. */
function storePositions(
  subject: Subject,
  items: Writes,
  pending: readonly Pending[],
  reached: MigrationPosition,
): void {
  for (const { name, position } of pending) {
    const isBehind = reached.isDone === true || isBefore(position.after, reached.after);
    const { order, beside = reached.beside } = position;
    items.put(MIGRATIONS + name, encodeJson(isBehind ? { ...reached, order, beside } : position));
  }
  if (reached.isDone !== true) return putMark(subject, items, MIGRATING);
  items.delete(MIGRATING);
  renewEdition(items);
}

/** Compares the keys of items as the store does. Undefined stands before all keys. */
function isBefore(one: string | undefined, other: string | undefined): boolean {
  if (one === undefined || other === undefined) return other !== undefined;
  return Buffer.compare(Buffer.from(one), Buffer.from(other)) < 0;
}
