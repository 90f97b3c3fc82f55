/* Tells whether a call comes from the running body (function) of a transaction on the same database. */
import { type BodyRun, follow, running } from "./running-functions.ts";

/** Follows the functions (bodies) of the transactions of one database, volume or client. */
export class WatchedBodies {
  /** The execution of a transaction's body from which the current call is made. */
  get calling(): BodyRun | undefined {
    let run = running.getStore()?.body;
    while (run !== undefined && (run.database !== this || run.isOver)) run = run.outer;
    return run;
  }

  /** Calls a transaction's function, and watches it for calls that bypass the transaction. */
  run<A, R>(body: (argument: A) => R | Promise<R>, argument: A): R | Promise<R> {
    const around = running.getStore();
    let outer = around?.body;
    while (outer?.isOver === true) ({ outer } = outer);
    const run: BodyRun = { database: this, outer, isConfined: false, isOver: false };
    return follow(run, { body: run, migration: around?.migration }, () => body(argument));
  }

  /** Calls program code that a write waits for, such as a validator. A call on the database could deadlock with that write. */
  confine<R>(work: () => R | Promise<R>): R | Promise<R> {
    const run: BodyRun = { database: this, outer: undefined, isConfined: true, isOver: false };
    return follow(run, { body: run, migration: running.getStore()?.migration }, work);
  }
}
