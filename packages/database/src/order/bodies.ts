/*
 * Tells which calls a transaction's body makes through the database instead of the transaction.
 *
 * That matters once the body runs again. The server may then hold other writes back until the transaction commits, so the body's calls
 * must not wait for those (W21 in docs/protocols/order.md). And a write to a key that the body has read would make it run again for
 * ever.
 *
 * `AsyncLocalStorage` can tell where a call comes from, but on Node.js 20 it slows every promise of the process. So a first run is never
 * traced, and a later one only if this thread has made other calls meanwhile.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { VolumeTransaction } from "@holdfast/item-store";
import { type Extent, isSpan, overlaps, type Span } from "./extents.ts";
import { Origin, type Places } from "./places.ts";

const WRONG_HANDLE =
  "the body of a transaction has written through the database to a key or a range that it has read, so the transaction would repeat that write " +
  "and never commit: write through the argument of the body, as in transaction.put(key, value)";

const traced: AsyncLocalStorage<BodyTrace> = new AsyncLocalStorage();
let tracedCount = 0;

/** The transactions of one location. */
export class Bodies {
  readonly places: Places;
  /** The transactions that were called. Each has the count before it as its number. */
  calledCount = 0;
  /** The greatest number of those that have committed. */
  lastCommitted = -1;

  constructor(places: Places) {
    this.places = places;
  }

  /** The traced body that makes the present call. A call that comes after the end of its run is an ordinary one. */
  get calling(): BodyTrace | undefined {
    const body = tracedCount === 0 ? undefined : traced.getStore();
    return body?.bodies === this && body.isTraced ? body : undefined;
  }
}

/** The runs of one transaction's body. */
export class BodyTrace {
  readonly bodies: Bodies;
  /** The stamp of the first call after that of the transaction. */
  readonly stamp: number;
  /** The body in which this transaction was called, if that is known. */
  readonly outer: BodyTrace | undefined;
  /** What its calls have in common. Undefined until a run is traced. */
  origin: Origin | undefined;
  isTraced = false;
  /** The present run in the store. The writes that the body makes through the database run within its turns. */
  attempt: VolumeTransaction | undefined;
  readonly #number: number;
  /** What all runs so far have read: a run may write a key before it reads it. */
  readonly #names: Set<string> = new Set();
  readonly #spans: Span[] = [];
  /** The stamp of the first call after the last run that was not traced. */
  #knownFrom: number | undefined;
  /** True if another transaction was called and has committed during one run. */
  #mayNest = false;
  #refusal: TypeError | undefined;

  constructor(bodies: Bodies) {
    this.bodies = bodies;
    this.stamp = bodies.places.stamp;
    this.outer = bodies.calling;
    this.#number = bodies.calledCount;
    bodies.calledCount += 1;
  }

  reads(extent: Extent): void {
    if (isSpan(extent)) this.#spans.push(extent);
    else for (const name of extent) this.#names.add(name);
  }

  /** One run. @throws TypeError if it has written through the wrong handle, even if it has caught that error. */
  async run<R>(attempt: VolumeTransaction, body: () => Promise<R>): Promise<R> {
    this.attempt = attempt;
    const { places, calledCount } = this.bodies;
    if (this.#knownFrom !== undefined && (this.#mayNest || places.stamp !== this.stamp)) {
      this.origin ??= this.outer?.origin ?? new Origin(this.#knownFrom);
      return await this.#runTraced(body);
    }
    try {
      return await body();
    } finally {
      this.#knownFrom = places.stamp;
      this.#mayNest = this.bodies.lastCommitted >= calledCount;
    }
  }

  committed(): void {
    this.bodies.lastCommitted = Math.max(this.bodies.lastCommitted, this.#number);
  }

  /** The error for a write from within the body, if it must not be made. */
  refusalOf(extent: Extent): TypeError | undefined {
    if (!this.isTraced || !this.#hasRead(extent)) return undefined;
    return (this.#refusal ??= new TypeError(WRONG_HANDLE));
  }

  async #runTraced<R>(body: () => Promise<R>): Promise<R> {
    [this.#refusal, this.isTraced] = [undefined, true];
    tracedCount += 1;
    try {
      const result = await traced.run(this, body);
      if (this.#refusal !== undefined) throw this.#refusal;
      return result;
    } finally {
      this.isTraced = false;
      if ((tracedCount -= 1) === 0) traced.disable();
    }
  }

  #hasRead(extent: Extent): boolean {
    if (this.#spans.some((span) => overlaps(span, extent))) return true;
    return isSpan(extent) ? overlaps([...this.#names], extent) : extent.some((name) => this.#names.has(name));
  }
}
