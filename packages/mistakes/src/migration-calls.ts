/*
 * Keeps the function of a migration to reads. It also runs in a dry run and in a rehearsal that fails, so its writes would stay although
 * its results do not. The rule holds for all databases of the thread, and for independent handles.
 */
import { refusalOf } from "@holdfast/datasets/internal";
import { failRun } from "./bypasses.ts";
import { follow, type MigrationRun, running, type Unreadable } from "./running-functions.ts";

const READS: ReadonlySet<string> = new Set(
  "changePages changes check count estimateChanges explain get getMany has indexes keys lifetime page pages scan totals tryGet tryGetMany view watch".split(
    " ",
  ),
);

const WRITING =
  "is called in the function of a migration, which may only read: return the new record, and make other changes before or after the release";

/** Calls the function of a migration. */
export function asMigration(unreadable: Unreadable, work: () => unknown): unknown {
  const run: MigrationRun = { unreadable, isOver: false };
  return follow(run, { body: running.getStore()?.body, migration: run }, work);
}

/** True if the caller is the running function of a migration. */
export function isInMigration(): boolean {
  return running.getStore()?.migration?.isOver === false;
}

/** Calls code that is no part of a migration's function, although that may have started it. */
export function outsideMigration<R>(work: () => R): R {
  if (!isInMigration()) return work();
  return running.run({ body: running.getStore()?.body, migration: undefined }, work);
}

/**
 * The error for a call that the running function of a migration may not make.
 *
 * @param call - Undefined for a write whose name is not known.
 * @param collection - Its name, if the call is made on a collection of `database`.
 */
export function refusalInMigration(
  call?: string,
  database?: object,
  collection?: string,
): TypeError | undefined {
  const run = running.getStore()?.migration;
  if (run === undefined || run.isOver) return undefined;
  const refuse = (text: string): TypeError =>
    failRun(
      run,
      refusalOf({ code: "mistake.migration", text }, call === undefined ? "a write" : `${call}()`),
    );
  if (call === undefined || !READS.has(call)) return refuse(WRITING);
  if (database !== run.unreadable.database || !run.unreadable.names.has(collection ?? "")) return undefined;
  return refuse(
    `reads "${collection}" in the function of a migration, but the same release migrates that collection, so its records may have either shape: migrate it in an earlier call, or read what you need before this one`,
  );
}
