/*
 * Reads several keys and ranges consistently, without a transaction (W29 in docs/internals/protocols/scans.md).
 *
 * No write is applied and no lock is given away while synchronous code runs. So the reads of one synchronous pass are
 * consistent, provided that they share one reading of the feed, and that the lease is still valid afterwards. A pass
 * that would have to wait is abandoned.
 */
import { keepOutcome, type MaybePromise } from "@holdfast/environment/internal";
import {
  type DatasetPort,
  type Entry,
  isWaiting,
  planOf,
  readEach,
  type DatasetScanOptions as ScanOptions,
} from "@holdfast/item-store/internal";

const GIVEN_UP = new Error("the pass would have to wait");

/**
 * The reads of one synchronous pass over data in memory, which are consistent without a transaction. Their values are
 * views of caches, and are valid only until the pass ends.
 */
export class PresentItems {
  /**
   * Set when a synchronous pass over the keys is abandoned because some data is not in memory. `fetching` is the read
   * that loads that data.
   */
  lack: { readonly fetching: Promise<unknown> | undefined } | undefined;
  doneCount = 0;
  readonly #port: DatasetPort;

  constructor(port: DatasetPort) {
    this.#port = port;
  }

  get(key: string): Uint8Array | undefined {
    return this.#now(this.#port.view(key, asItIs, undefined));
  }

  getMany(keys: readonly string[]): (Uint8Array | undefined)[] {
    return this.#now(readEach(keys, (key) => this.#port.view(key, asItIs, undefined)));
  }

  page(range: ScanOptions): readonly Entry[] {
    const plan = planOf(this.#port.keys, range, "lent");
    const entries = plan.range === undefined ? [] : this.#port.tryScan(plan);
    return entries === undefined || isWaiting(entries) ? this.#giveUp(entries) : this.#now(entries);
  }

  #now<T>(result: MaybePromise<T>): T {
    if (result instanceof Promise) return this.#giveUp(result);
    this.doneCount += 1;
    return result;
  }

  #giveUp(fetching: Promise<unknown> | undefined): never {
    // An error of the read that fetches the missing data is ignored here. It recurs when the reads are tried again, or
    // in the transaction that they fall back to.
    this.lack = { fetching: fetching && Promise.allSettled([fetching]) };
    throw GIVEN_UP;
  }
}

/**
 * Calls `body` until one pass completes without waiting, and returns or throws what that pass does. `body` must not call
 * code of the program, whose reads would not be checked.
 *
 * @param otherwise - Does the same reads in a transaction. It is used when a pass gets no further than the one before.
 */
export function readPresent<R>(
  port: DatasetPort,
  body: (items: PresentItems) => MaybePromise<R>,
  otherwise: () => Promise<R>,
): MaybePromise<R> {
  const pass = (reachedCount: number): MaybePromise<R> => {
    const items = new PresentItems(port);
    const outcome = port.live?.tryAtOneMoment(() => {
      const kept = keepOutcome(() => body(items));
      return items.lack === undefined ? kept : undefined;
    });
    if (outcome !== undefined) return outcome();
    const fetching = items.doneCount > reachedCount ? items.lack?.fetching : undefined;
    return fetching?.then(() => pass(items.doneCount)) ?? otherwise();
  };
  return pass(-1);
}

function asItIs(value: Uint8Array | undefined): Uint8Array | undefined {
  return value;
}
