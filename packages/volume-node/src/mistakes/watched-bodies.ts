/*
 * Tells whether a call comes from the running body (function) of a transaction.
 *
 * A body is traced through its promises only, because calls from the timers, sockets and servers that it starts are not
 * part of it.
 */
import { types } from "node:util";
import type { Run } from "./bypasses.ts";
import { outsideMigration } from "./migration-calls.ts";
import { promiseContext, type PromiseContext } from "./promise-context.ts";

/** One execution of a transaction's function (its body) that is watched for calls which bypass the transaction. */
export interface WatchedRun extends Run {
  readonly bodies: WatchedBodies;
  /** The execution of a transaction's body from which this one was started, perhaps on another database. */
  readonly outer: WatchedRun | undefined;
  /** True for code that a write waits for while it blocks later calls on its keys, such as a validator. */
  readonly isConfined?: boolean;
  isOver: boolean;
}

const runs: PromiseContext<WatchedRun> = promiseContext();

/** Follows the functions (bodies) of the transactions of one database, volume or client. */
export class WatchedBodies {
  /** The execution of a transaction's body from which the current call is made. */
  get calling(): WatchedRun | undefined {
    let run = runs.current;
    while (run !== undefined && (run.bodies !== this || run.isOver)) run = run.outer;
    return run;
  }

  /** Calls a transaction's function, and watches it for calls that bypass the transaction. */
  async run<A, R>(body: (argument: A) => R | Promise<R>, argument: A): Promise<R> {
    const { current } = runs;
    const run: WatchedRun = {
      bodies: this,
      outer: current?.isOver === false ? current : undefined,
      isOver: false,
    };
    runs.begin();
    try {
      const result = await runs.within(run, () => body(argument));
      if (run.refusal !== undefined) throw run.refusal;
      return result;
    } finally {
      end(run);
    }
  }

  /** Calls program code that a write waits for, such as a validator. A call on the database could deadlock with that write. */
  confine<R>(work: () => R | Promise<R>): R | Promise<R> {
    const run: WatchedRun = { bodies: this, outer: undefined, isConfined: true, isOver: false };
    const accept = (result: R): R => {
      if (run.refusal !== undefined) throw run.refusal;
      return result;
    };
    let isPending = false;
    runs.begin();
    try {
      const result = runs.within(run, work);
      if (!types.isPromise(result)) return accept(result);
      isPending = true;
      return result.then(accept).finally(() => end(run));
    } finally {
      if (!isPending) end(run);
    }
  }
}

/**
 * Calls code that is independent of any transaction or migration, such as a job's handler or a listener, even if the
 * function of one has triggered it.
 */
export function outsideBodies<R>(work: () => R): R {
  return runs.within(undefined, () => outsideMigration(work));
}

function end(run: WatchedRun): void {
  run.isOver = true;
  runs.end();
}
