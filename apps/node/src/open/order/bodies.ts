/*
 * Finds a write that a transaction's body makes through the database instead of the transaction.
 *
 * If the body has read that key, the write conflicts with the transaction, which runs again and repeats the write. `AsyncLocalStorage` can
 * tell where a write comes from, but on Node.js 20 it slows every promise of the process. So a run is traced only if this thread has written
 * one of its keys during the run before. Such a write thus happens once at most.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { type Extent, isSpan, overlaps, type Span } from "./extents.ts";

/** Writes that are remembered for the running bodies. A body that outlasts more is traced if it runs again. */
const WRITES_MAX = 4096;

const WRONG_HANDLE =
  "the body of a transaction has written through the database to a key that it has read, so the transaction would repeat that write " +
  "and never commit: write through the argument of the body, as in transaction.put(key, value)";

const traced: AsyncLocalStorage<BodyTrace> = new AsyncLocalStorage();
let tracedCount = 0;

interface Write {
  readonly extent: Extent;
  /** The number of runs that had begun when it was called. */
  readonly runsCount: number;
}

/** The bodies that run on one location, and the writes of this thread meanwhile. */
export class Bodies {
  #writes: Write[] = [];
  /** The writes before the remembered ones. */
  #forgottenCount = 0;
  #runsCount = 0;
  #runningCount = 0;

  /** False if a write need not be reported. */
  get areRunning(): boolean {
    return this.#runningCount > 0;
  }

  /** Reports a plain write at its call. Returns the error that refuses it, if it must not be made. */
  called(extent: Extent): TypeError | undefined {
    const refusal = callingBody(this)?.refusalOf(extent);
    if (refusal === undefined) this.remember({ extent, runsCount: this.#runsCount });
    return refusal;
  }

  remember(write: Write): void {
    if (!this.areRunning) return;
    if (this.#writes.length === WRITES_MAX) this.#forget();
    this.#writes.push(write);
  }

  get runsCount(): number {
    return this.#runsCount;
  }

  /** Counts a run. The result ends it, and gives the writes that were called and made meanwhile; undefined if they were too many. */
  begin(): () => readonly Extent[] | undefined {
    const [from, runsCount] = [this.#forgottenCount + this.#writes.length, (this.#runsCount += 1)];
    this.#runningCount += 1;
    return () => {
      const writes =
        from < this.#forgottenCount ? undefined : this.#writes.slice(from - this.#forgottenCount);
      this.#runningCount -= 1;
      if (this.#runningCount === 0) this.#forget();
      return writes?.filter((write) => write.runsCount >= runsCount).map(({ extent }) => extent);
    };
  }

  #forget(): void {
    this.#forgottenCount += this.#writes.length;
    if (this.#writes.length > 0) this.#writes = [];
  }
}

/** The runs of one transaction's body. */
export class BodyTrace {
  readonly bodies: Bodies;
  /** The body in which this transaction was called, if that is known. */
  readonly #outer: BodyTrace | undefined;
  readonly #runsCount: number;
  /** What all runs so far have read: a run may write a key before it reads it. */
  readonly #names: Set<string> = new Set();
  readonly #spans: Span[] = [];
  #written: Extent[] = [];
  #isSuspect = false;
  #isTraced = false;
  #refusal: TypeError | undefined;

  constructor(bodies: Bodies) {
    this.bodies = bodies;
    this.#outer = callingBody(bodies);
    this.#runsCount = bodies.runsCount;
  }

  reads(extent: Extent): void {
    if (isSpan(extent)) this.#spans.push(extent);
    else for (const name of extent) this.#names.add(name);
  }

  /** @throws TypeError if this transaction is itself a write through the wrong handle. */
  writes(extent: Extent): void {
    const refusal = this.#outer?.refusalOf(extent);
    if (refusal !== undefined) throw refusal;
    this.#written.push(extent);
  }

  /** One run. @throws TypeError if it has written through the wrong handle, even if it has caught that error. */
  async run<R>(body: () => Promise<R>): Promise<R> {
    const end = this.bodies.begin();
    const isTraced = this.#isSuspect;
    [this.#written, this.#refusal, this.#isTraced] = [[], undefined, isTraced];
    if (isTraced) tracedCount += 1;
    try {
      const result = await (isTraced ? traced.run(this, body) : body());
      if (this.#refusal !== undefined) throw this.#refusal;
      return result;
    } finally {
      this.#isTraced = false;
      if (isTraced && (tracedCount -= 1) === 0) traced.disable();
      const writes = end();
      this.#isSuspect ||= writes?.some((extent) => this.#hasRead(extent)) ?? true;
    }
  }

  /** Reports the writes to the bodies that have run since before this transaction was called. */
  committed(): void {
    for (const extent of this.#written) this.bodies.remember({ extent, runsCount: this.#runsCount });
  }

  /** The error for a write from within the body. One that comes after its end is an ordinary write. */
  refusalOf(extent: Extent): TypeError | undefined {
    if (!this.#isTraced || !this.#hasRead(extent)) return undefined;
    return (this.#refusal ??= new TypeError(WRONG_HANDLE));
  }

  #hasRead(extent: Extent): boolean {
    if (this.#spans.some((span) => overlaps(span, extent))) return true;
    return isSpan(extent) ? overlaps([...this.#names], extent) : extent.some((name) => this.#names.has(name));
  }
}

function callingBody(bodies: Bodies): BodyTrace | undefined {
  const body = tracedCount === 0 ? undefined : traced.getStore();
  return body?.bodies === bodies ? body : undefined;
}
