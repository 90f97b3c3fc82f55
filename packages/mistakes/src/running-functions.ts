/*
 * Tells which functions of the program make the current call: those of transactions, and that of a migration.
 *
 * A function is followed into all that it starts, also into its timers, streams and sockets. A pool that it has started may outlast
 * it, so a run counts only until its function has ended.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { isThenable } from "@holdfast/datasets/internal";
import type { Run } from "./bypasses.ts";

/** One execution of a transaction's function (its body), or of code that a write waits for. */
export interface BodyRun extends Run {
  /** What the handles of its database have in common. */
  readonly database: object;
  /** The run from which this one was started, perhaps on another database. */
  readonly outer: BodyRun | undefined;
  /** True for code that a write waits for while it blocks later calls on its keys, such as a validator. */
  readonly isConfined: boolean;
}

/** The collections of one database that a function may not read, because the same release migrates them. */
export interface Unreadable {
  readonly database: object;
  readonly names: ReadonlySet<string>;
}

/** One execution of the function of a migration. */
export interface MigrationRun extends Run {
  readonly unreadable: Unreadable;
}

/** The innermost runs that have started the caller. They may be over. */
export interface Running {
  readonly body: BodyRun | undefined;
  readonly migration: MigrationRun | undefined;
}

/** The one tracer of a thread. */
export const running: AsyncLocalStorage<Running | undefined> = new AsyncLocalStorage();

/** Calls the function of `run`. A call that is refused fails it, even if it catches the error or does not await the call. */
export function follow<R>(run: Run, runs: Running, work: () => R | PromiseLike<R>): R | Promise<R> {
  const accept = (result: R): R => {
    run.isOver = true;
    if (run.refusal !== undefined) throw run.refusal;
    return result;
  };
  const fail = (error: unknown): never => {
    run.isOver = true;
    throw error;
  };
  let result: R | PromiseLike<R>;
  try {
    result = running.run(runs, work);
  } catch (error) {
    return fail(error);
  }
  return isThenable(result) ? Promise.resolve(result).then(accept, fail) : accept(result);
}

/**
 * Calls code that is independent of any transaction or migration, such as a job's handler or a listener, even if the
 * function of one has triggered it.
 */
export function outsideBodies<R>(work: () => R): R {
  return running.run(undefined, work);
}
