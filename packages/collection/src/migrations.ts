/* Applies all pending migrations together, in one pass that writes only the records that change. */
import { Buffer } from "node:buffer";
import { described, encodeJson } from "@holdfast/environment/internal";
import { isThenable } from "@holdfast/item-store/internal";
import { checkFormat } from "@holdfast/values";
import { MIXING } from "./declaration.ts";
import { readIndexes } from "./definitions.ts";
import { InvalidRecordError, MigrationFailedError, MigrationPendingError } from "./errors.ts";
import { decodeRecord, MIGRATING, MIGRATIONS, RECORDS } from "./layout.ts";
import {
  type Migration,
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

/** The list of a program, and the check that the results of its migrations must pass. */
export interface Migrating {
  readonly migrations: readonly Migration[];
  readonly packer: Packer;
}

interface Run extends Migrating, CollectionWorkOptions {
  /** Asked once the migrations have begun. If it resolves with the number of the records, none of them needs a change. */
  readonly countIfUnchanged?: (() => Promise<number | undefined>) | undefined;
}

/** An estimate of the bytes that one index entry, or the record's own key, adds to a commit. */
const ENTRY_BYTES = 160;

/** A migration that makes no step for this long counts as abandoned. */
const STEP_WAIT_MS = 15_000;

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
  { key, bytes, value }: PassedRecord,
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
  const { migrations, onProgress, signal } = run;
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
    const entriesBytes = ENTRY_BYTES * (await readIndexes(items)).length;
    const changes: Change[] = [];
    const visit = async (stored: PassedRecord): Promise<number> => {
      const { key, bytes, expiresAtMs } = stored;
      const record = await migrated(store, stored, isLevel ? pending : dueFor(pending, key), run.packer);
      if (Buffer.compare(record.bytes, bytes) === 0) return bytes.length;
      // The functions may have changed the value that they were given.
      const value = entriesBytes === 0 ? undefined : decodeRecord(key, bytes);
      changes.push({ key, record, expiresAtMs, before: { key, bytes, value, expiresAtMs } });
      return ENTRY_BYTES + bytes.length + record.bytes.length + entriesBytes;
    };
    const write = async (reached: Position): Promise<void> => {
      storeOrder(items, migrations, begun);
      if (pending.some(({ name }) => !begun.has(name))) renewEdition(items);
      storePositions(store, items, pending, reached);
      await applyChanges(store, items, changes, MIXING);
    };
    return { position, step: { visit, write } };
  };
  const report = (doneCount: number): void => onProgress?.({ task: "migration", names, doneCount });
  const shortcut = async (): Promise<void> => {
    const doneCount = await run.countIfUnchanged?.();
    if (doneCount === undefined) return;
    await store.transact(
      async (items) => {
        const begun = await readBegun(items);
        const pending = pendingOf(store, migrations, begun).filter(({ name }) => begun.has(name));
        storePositions(store, items, pending, { doneCount, isDone: true });
      },
      { signal },
    );
    report(doneCount);
  };
  await runPass(store, { stepIn, report, afterFirstStep: shortcut, signal });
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
  reached: Position,
): void {
  for (const { name, position } of pending) {
    const isBehind = reached.isDone === true || isBefore(position.after, reached.after);
    items.put(MIGRATIONS + name, encodeJson(isBehind ? { ...reached, order: position.order } : position));
  }
  if (reached.isDone !== true)
    return items.put(MIGRATING, "true", { expiresAtMs: Math.ceil(subject.wallMs()) + STEP_WAIT_MS });
  items.delete(MIGRATING);
  renewEdition(items);
}

/** Compares the keys of items as the store does. Undefined stands before all keys. */
function isBefore(one: string | undefined, other: string | undefined): boolean {
  if (one === undefined || other === undefined) return other !== undefined;
  return Buffer.compare(Buffer.from(one), Buffer.from(other)) < 0;
}
