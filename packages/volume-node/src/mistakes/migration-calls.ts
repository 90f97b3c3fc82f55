/*
 * Keeps the function of a migration to reads. It also runs in a dry run and in a rehearsal that fails, so its writes would stay although
 * its results do not. The rule holds for all databases of the thread, and for independent handles.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { isThenable, refusalOf } from "@holdfast/item-store/internal";
import { failRun, type Run } from "./bypasses.ts";

/** The collections of one database that a function may not read, because the same release migrates them. */
export interface Unreadable {
  readonly database: object;
  readonly names: ReadonlySet<string>;
}

interface MigrationRun extends Run {
  readonly unreadable: Unreadable;
  isOver: boolean;
}

const READS: ReadonlySet<string> = new Set(
  "changePages changes check count estimateChanges explain get getMany has indexes keys lifetime page pages scan totals tryGet tryGetMany view watch".split(
    " ",
  ),
);

const WRITING =
  "is called in the function of a migration, which may only read: return the new record, and make other changes before or after the release";

const runs: AsyncLocalStorage<MigrationRun | undefined> = new AsyncLocalStorage();

/** Calls the function of a migration. A call that is refused fails it, even if it catches the error or does not await the call. */
export function asMigration(unreadable: Unreadable, work: () => unknown): unknown {
  const run: MigrationRun = { unreadable, isOver: false, refusal: undefined };
  const accept = (result: unknown): unknown => {
    if (run.refusal !== undefined) throw run.refusal;
    return result;
  };
  let isPending = false;
  try {
    const result = runs.run(run, work);
    isPending = isThenable(result);
    if (!isPending) return accept(result);
    return Promise.resolve(result)
      .then(accept)
      .finally(() => (run.isOver = true));
  } finally {
    run.isOver = !isPending;
  }
}

/** True if the caller is the running function of a migration. */
export function isInMigration(): boolean {
  return runs.getStore()?.isOver === false;
}

/** Calls code that is no part of a migration's function, although that may have started it. */
export function outsideMigration<R>(work: () => R): R {
  return isInMigration() ? runs.run(undefined, work) : work();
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
  const run = runs.getStore();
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
