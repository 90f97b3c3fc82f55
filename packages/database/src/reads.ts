/* The reads of one dataset, in bytes. Each is ordered with the other calls on its keys, and is retried after a rejoin. */
import { type Cancellation, signalOf } from "@holdfast/environment";
import {
  type ByteReads,
  type Bytes,
  countRange,
  type Dataset,
  type Entry,
  isWaiting,
  type ItemLifetime,
  type ItemRangeOptions,
  pagesOf,
  ScanExpiredError,
  type DatasetScanOptions as ScanOptions,
  type ScanWays,
  viewSoon,
  type Watcher,
  type WatchOptions,
} from "@holdfast/item-store/internal";
import type { BoundHandle, Work } from "@holdfast/volume-node/light";
import { errorOfCall } from "./calls/call-errors.ts";
import type { CallReporter } from "./calls/call-reporter.ts";
import { entriesOf, lastingWays } from "./lasting-scan.ts";
import { lastingWatch } from "./lasting-watch.ts";
import type { ReplacingOptions } from "./replacing.ts";
import { type CallKeys, type CallLine, type ReadTurn, readyUnlessAborted } from "./order/call-line.ts";
import { type KeyBounds, overlaps } from "./order/extents.ts";
import type { DatasetParts } from "./transaction-types.ts";

/** Expects arguments that are already checked, and that the caller cannot change. */
export class ItemReads implements ByteReads {
  readonly #parts: DatasetParts;
  readonly #reporter: CallReporter | undefined;

  /** @param reporter - Reports the calls of {@link view} directly, so that a read from memory needs no further promise. */
  constructor(parts: DatasetParts, reporter?: CallReporter) {
    this.#reporter = reporter;
    this.#parts = parts;
  }

  get(key: Bytes, options?: Cancellation): Promise<Uint8Array | undefined> {
    return this.readInOrder([key], (dataset) => dataset.get(key, options), signalOf(options));
  }

  view<T>(key: Bytes, read: (value: Uint8Array | undefined) => T, options?: Cancellation): Promise<T> {
    const { scope, dataset, line } = this.#parts;
    const { now } = dataset;
    const signal = signalOf(options);
    if (now === undefined || scope.isClosed || !line.isKeyReadable(key))
      return this.#reported(this.readInOrder([key], (items) => items.view(key, read, signal), signal));
    // Most reads complete synchronously here, so they need no place in the call order, and nothing needs to keep the
    // process alive.
    let outcome: T | Promise<T>;
    try {
      outcome = viewSoon(now.value, key, read, signal);
    } catch (error) {
      outcome = Promise.reject(error);
    }
    if (!(outcome instanceof Promise)) {
      this.#reporter?.answered("get");
      return Promise.resolve(outcome);
    }
    const first = { value: outcome, membership: now.membership };
    return this.#reported(
      this.#finish(key, first, () => dataset.repeat((items) => items.view(key, read, signal), signal)),
    );
  }

  getMany(keys: readonly Bytes[], options?: Cancellation): Promise<(Uint8Array | undefined)[]> {
    return this.readInOrder(keys, (dataset) => dataset.getMany(keys, options), signalOf(options));
  }

  lifetime(key: Bytes, options?: Cancellation): Promise<ItemLifetime | undefined> {
    return this.readInOrder([key], (dataset) => dataset.lifetime(key, options), signalOf(options));
  }

  async count(options: ItemRangeOptions = {}): Promise<number> {
    const { scope, dataset, line } = this.#parts;
    const pages = (scan?: ScanOptions): ReturnType<ItemReads["pages"]> =>
      pagesOf(inOrder(lastingWays(undefined, dataset, scan ?? {}), line, options));
    scope.begin();
    try {
      for (;;) {
        const membership = dataset.now?.membership;
        try {
          return await countRange({ pages }, options);
        } catch (error) {
          // The scan's snapshot was reclaimed while this process was paused. A count can simply restart on a newer one.
          if (!(error instanceof ScanExpiredError) || membership?.isOver === false) throw error;
        }
      }
    } finally {
      scope.end();
    }
  }

  scan(options: ScanOptions = {}): AsyncGenerator<Entry, void, void> {
    return entriesOf(this.pages(options));
  }

  /** The values are borrowed views and not copies, as in {@link view}. */
  pages(options: ScanOptions = {}): AsyncGenerator<readonly Entry[], void, void> {
    const { scope, dataset, line } = this.#parts;
    return pagesOf(inOrder(lastingWays(scope, dataset, options), line, options));
  }

  watch(options: WatchOptions & ReplacingOptions = {}): Watcher {
    return lastingWatch(this.#parts, options);
  }

  /** Runs an idempotent read of these keys in call order, and retries it after a rejoin. */
  readInOrder<R>(
    keys: CallKeys,
    work: Work<Dataset, Promise<R>>,
    signal: AbortSignal | undefined,
  ): Promise<R> {
    const { scope, dataset, line } = this.#parts;
    return scope.call(() => line.read(keys, () => dataset.repeat(work, signal), { signal }));
  }

  #reported<R>(read: Promise<R>): Promise<R> {
    return this.#reporter?.run("get", "other", () => read) ?? read;
  }

  /** Awaits a read that could not complete synchronously, and retries it if the membership was lost. */
  async #finish<R>(key: Bytes, first: BoundHandle<Promise<R>>, again: () => Promise<R>): Promise<R> {
    const { scope, dataset, line } = this.#parts;
    scope.begin();
    const [place, release] = [line.turn([key]), dataset.hold()];
    try {
      return await first.value;
    } catch (error) {
      if (!(await first.membership.isLostWith(error))) throw error;
      return await again();
    } finally {
      place.end();
      release();
      scope.end();
    }
  }
}

/**
 * Orders a scan, so that it sees the writes called before its first step and none called later. Later writes wait only until the scan has
 * its first page.
 *
 * A scan with a limit reads few of the keys within its bounds. So it first tries a single optimistic pass, which is valid if no earlier
 * pending write touches the range that it has read.
 */
function inOrder(ways: ScanWays, line: CallLine, options: ScanOptions): ScanWays {
  let place: ReadTurn | undefined;
  const finish = async (attempt: Promise<readonly Entry[] | undefined>): typeof attempt => {
    const earlier = line.places.writesIn(line.extentOf(options));
    place = line.turn(options);
    try {
      const entries = await attempt;
      const reached = entries && earlier.length > 0 ? line.extentOf(reachedBy(entries, options)) : [];
      if (entries === undefined || earlier.some((extent) => overlaps(extent, reached))) return undefined;
      place.end();
      return entries;
    } catch (error) {
      place.end();
      throw errorOfCall("scan", error);
    }
  };
  return {
    tryAll() {
      let attempt: ReturnType<ScanWays["tryAll"]>;
      try {
        attempt = ways.tryAll();
      } catch (error) {
        throw errorOfCall("scan", error);
      }
      if (isWaiting(attempt)) return finish(attempt);
      if (attempt === undefined || !line.places.hasWrites) return attempt;
      return line.isReadable(reachedBy(attempt, options)) ? attempt : undefined;
    },
    async *pages() {
      place ??= line.turn(options);
      let rest: ReturnType<ScanWays["pages"]> | undefined;
      try {
        if (place.ready !== undefined) await readyUnlessAborted(place, options);
        // A scan that must queue here retries the single pass, because the scans ahead of it will have fetched the
        // locks.
        const isCrowded = line.firstPages.waitersCount > 0;
        const begin = (): Promise<IteratorResult<readonly Entry[]>> =>
          (rest = isCrowded ? pagesOf(ways) : ways.pages()).next();
        const first = await line.firstPages.run(begin, options.signal);
        place.end();
        if (first.done === true || rest === undefined) return;
        yield first.value;
        yield* rest;
      } catch (error) {
        throw errorOfCall("scan", error);
      } finally {
        place.end();
        await rest?.return();
      }
    },
  };
}

/** The keys on which the whole result of a scan depends. */
function reachedBy(entries: readonly Entry[], options: ScanOptions): KeyBounds {
  const { from, to, prefix, limit, reverse } = options;
  const last = entries.length === limit ? entries.at(-1)?.key : undefined;
  return reverse === true ? { from: last ?? from, to, prefix } : { from, to: last ?? to, prefix };
}
