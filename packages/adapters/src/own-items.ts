/*
 * The dataset of an adapter. Frameworks make their stores synchronously, so it opens in the background and calls wait.
 *
 * Waiting calls are not yet ordered by the database. So this class starts them in call order, also relative to the calls of other
 * adapters on that dataset.
 *
 * No failure is final: the calls that waited for a failed opening get its error, and the next call tries again.
 */
import { unlessError } from "@holdfast/environment/internal";
import { WEIGHTS } from "@holdfast/item-store/internal";
import { pendingCalls } from "@holdfast/memory-budget";
import { outsideBodies } from "@holdfast/mistakes";
import { ClosedError } from "@holdfast/volume";
import { type AdapterItems, adapterItemsOf, type Database, type Items, open } from "@holdfast/database";
import { checkNoCodec, isLocation, mayBeSame, type Source } from "./source.ts";

interface Opened<T> {
  readonly db: Database;
  readonly items: AdapterItems<T>;
}

/** Says which dataset of which database an adapter uses, and how to open it. */
export interface Home<T> {
  readonly source: Source;
  readonly dataset: string;
  /** True if the values are counters, which hold nothing of the program that a codec could hide. */
  readonly onlyCounts?: boolean;
  readonly open: (db: Database) => Promise<Items<T>>;
}

/** Calls of one adapter that wait together. They begin in their order, as the handlers of one promise. */
interface Group<T> {
  readonly opening: Promise<Opened<T>>;
  /** Settles as `opening` does, when all earlier calls have begun. */
  readonly turn: Promise<Opened<T>>;
  readonly begun: PromiseWithResolvers<void>;
  /** The entries of {@link waiting} that a call may stand behind and still join this group. */
  readonly places: ReadonlySet<Promise<unknown>>;
  count: number;
}

/** For each adapter whose calls wait, a promise that settles when the last of them has begun. */
const waiting: Map<Pick<Home<unknown>, "source" | "dataset">, Promise<unknown>> = new Map();

/** One adapter's use of a database. */
export class OwnItems<T> {
  readonly #home: Home<T>;
  readonly #calls: Set<Promise<unknown>> = new Set();
  #opening: Promise<Opened<T>> | undefined;
  #items: AdapterItems<T> | undefined;
  #closing: Promise<void> | undefined;
  #group: Group<T> | undefined;
  /** The weight of the calls that wait for the database. Undefined while it is not being opened. */
  #waitingWeight: number | undefined;

  constructor(home: Home<T>) {
    if (home.onlyCounts !== true) checkNoCodec(home.source);
    this.#home = home;
    this.#opened().catch((error: Error) => {
      // A failure to open the database is also emitted as a process warning. Some frameworks hide the errors of later
      // calls, and a wrong location should show at the start.
      if (!(error instanceof ClosedError)) process.emitWarning(error);
    });
  }

  /** Runs a call that `close` waits for. `work` makes its call of the dataset before it awaits anything. */
  async use<R>(work: (items: AdapterItems<T>) => Promise<R>): Promise<R> {
    if (this.#closing !== undefined) throw new ClosedError();
    const earlier = waiting.size === 0 ? [] : this.#earlier();
    let weight = 0;
    const begin = (items: AdapterItems<T>): Promise<R> => {
      const begun = work(items);
      weight = WEIGHTS.light;
      pendingCalls.weight += weight;
      return begun;
    };
    const call =
      this.#items !== undefined && earlier.length === 0 ? begin(this.#items) : this.#later(begin, earlier);
    this.#calls.add(call);
    try {
      return await call;
    } finally {
      this.#calls.delete(call);
      pendingCalls.weight -= weight;
    }
  }

  /** Like {@link use}, for work of several steps. The `close` of the database waits for all of them. */
  useInSteps<R>(work: (items: AdapterItems<T>) => Promise<R>): Promise<R> {
    return this.use((items) => items.asOneCall(work));
  }

  /**
   * Waits for the calls in flight, makes their writes durable, and closes the database if the adapter has opened it.
   * Idempotent.
   */
  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  async #close(): Promise<void> {
    // Closing waits for the opening and for all running calls. Their errors are ignored here, because their callers get
    // them.
    await Promise.allSettled([this.#opening, ...this.#calls]);
    const opened = await this.#opening;
    if (isLocation(this.#home.source)) await opened?.db.close();
    // The database is the program's, so it stays open, and only the adapter's relaxed writes are flushed. If it is
    // closed already, its `close` has flushed them, so that error is ignored.
    else if (opened?.items.durability === "relaxed")
      await unlessError(opened.db.flush(), "ERR_HOLDFAST_CLOSED");
  }

  #earlier(): readonly Promise<unknown>[] {
    const { source, dataset } = this.#home;
    return Array.from(waiting).flatMap(([other, begun]) =>
      other.dataset === dataset && mayBeSame(other.source, source) ? begun : [],
    );
  }

  #later<R>(work: (items: AdapterItems<T>) => Promise<R>, earlier: readonly Promise<unknown>[]): Promise<R> {
    const refusal = pendingCalls.errorOf("open");
    if (refusal !== undefined) throw refusal;
    const group = this.#groupBehind(earlier);
    group.count += 1;
    if (this.#waitingWeight !== undefined) {
      this.#waitingWeight += WEIGHTS.light;
      pendingCalls.weight += WEIGHTS.light;
    }
    return group.turn.then(
      ({ items }) => (this.#leave(group), work(items)),
      (error: unknown) => {
        this.#leave(group);
        throw error;
      },
    );
  }

  /** The latest group, unless calls of another adapter or a new opening have come between. */
  #groupBehind(earlier: readonly Promise<unknown>[]): Group<T> {
    const [opening, latest] = [this.#opened(), this.#group];
    if (latest?.opening === opening && earlier.every((begun) => latest.places.has(begun))) return latest;
    const begun = Promise.withResolvers<void>();
    waiting.set(this.#home, begun.promise);
    const turn = Promise.allSettled([opening, ...earlier]).then(() => opening);
    return (this.#group = { opening, turn, begun, places: new Set([...earlier, begun.promise]), count: 0 });
  }

  #leave(group: Group<T>): void {
    group.count -= 1;
    if (group.count > 0) return;
    group.begun.resolve();
    if (this.#group !== group) return;
    this.#group = undefined;
    waiting.delete(this.#home);
  }

  #opened(): Promise<Opened<T>> {
    return (this.#opening ??= this.#open().catch((error: unknown) => {
      this.#opening = undefined;
      throw error;
    }));
  }

  async #open(): Promise<Opened<T>> {
    const { source } = this.#home;
    let db: Database;
    this.#waitingWeight = 0;
    try {
      db = await (isLocation(source) ? open(source) : source);
    } finally {
      // Otherwise the waiting calls could get the opening of their own dataset refused.
      pendingCalls.weight -= this.#waitingWeight;
      this.#waitingWeight = undefined;
    }
    try {
      if (this.#home.onlyCounts !== true) checkNoCodec(db);
      const items = await outsideBodies(() => this.#home.open(db));
      this.#items = adapterItemsOf(items);
      return { db, items: this.#items };
    } catch (error) {
      // Opening has failed, and that error is thrown. An error from this cleanup would be less useful, and is ignored.
      if (isLocation(source)) await Promise.allSettled([db.close()]);
      throw error;
    }
  }
}
