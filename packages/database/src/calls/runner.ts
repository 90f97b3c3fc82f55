/*
 * Passes the calls of one handle on to the store. It counts them for `close`, keeps their order, and retries them after
 * a rejoin. The arguments are checked already, and the caller cannot change them.
 */
import { andThen, type MaybePromise } from "@holdfast/environment/internal";
import {
  beginningAgain,
  type DatasetPort,
  type DatasetScanOptions as ScanOptions,
  type Entry,
  itemsOf,
  type Pages,
  pagesOf,
  WEIGHTS,
} from "@holdfast/item-store/internal";
import { RUNNING_CALLS_MAX } from "@holdfast/memory-budget";
import type { CallReporter } from "./call-reporter.ts";
import { LastingScan, type Surroundings } from "../items/lasting-scan.ts";
import type { CallKeys } from "../order/call-line.ts";
import type { DatasetParts } from "../transactions/transaction-types.ts";

/** A read that may be repeated. It may throw synchronously instead of rejecting. */
type Read<R> = (port: DatasetPort) => MaybePromise<R>;

/** For a read whose keys are not known. It waits for all earlier writes, and delays no later call. */
export const ANY_KEYS: CallKeys = {};

type Signal = AbortSignal | undefined;

/** Runs the reads of one handle. `Writes` runs its writes, and `transact` its transactions. */
export class Runner {
  readonly #parts: DatasetParts;
  readonly #reporter: CallReporter | undefined;

  /** @param reporter - Absent for the handles that Holdfast uses itself. */
  constructor(parts: DatasetParts, reporter?: CallReporter) {
    this.#parts = parts;
    this.#reporter = reporter;
  }

  /** Reports a read to metrics and traces. One that was answered from memory is only counted, which saves two promises. */
  report<R>(name: string, outcome: MaybePromise<R>): Promise<R> {
    if (outcome instanceof Promise) return this.#reporter?.run(name, "other", () => outcome, true) ?? outcome;
    this.#reporter?.answered(name);
    return Promise.resolve(outcome);
  }

  /** Runs a read after the earlier writes to its keys, and before the later ones. */
  read<R>(keys: string | CallKeys, work: Read<R>, signal: Signal): MaybePromise<R> {
    const { scope, dataset, line } = this.#parts;
    const isFree = typeof keys === "string" ? line.isKeyReadable(keys) : line.isReadable(keys);
    const { shared } = scope;
    const isBehind = shared.callsCount >= RUNNING_CALLS_MAX.reads && shared.readTurns.waitersCount > 0;
    const now = isFree && !isBehind && !scope.isClosed ? dataset.now?.value : undefined;
    const begun = now && begin(work, now);
    // Most reads end here. They need not enter the call order, and nothing needs to keep the process alive.
    if (now !== undefined && !(begun instanceof Promise)) return begun as R;
    // Prevents an unhandled rejection: the read may fail before it is awaited below, or never be awaited.
    if (begun !== undefined) void Promise.allSettled([begun]);
    // The first attempt reuses the read that was already begun on the present dataset handle. After a rejoin there is a
    // new handle, and the read begins anew.
    const attempt = async (on: DatasetPort): Promise<R> => await ((on === now && begun) || begin(work, on));
    // Other reads may wait for a transaction that is being retried, so the reads of its body take no turn.
    const repeat = (): Promise<R> =>
      shared.callsCount < RUNNING_CALLS_MAX.reads || line.bodies.calling !== undefined
        ? dataset.repeat(attempt, signal)
        : shared.readTurns.run(
            () => dataset.repeat(attempt, signal),
            signal,
            Math.min(keysCount, RUNNING_CALLS_MAX.reads),
          );
    const all = typeof keys === "string" ? [keys] : keys;
    const keysCount = ("length" in all && all.length) || 1;
    // A read without a reporter is a step of a larger call, such as one of a collection.
    const weight =
      (this.#reporter === undefined || signal !== undefined ? WEIGHTS.usual : WEIGHTS.light) +
      WEIGHTS.key * (keysCount - 1);
    return scope.call(
      () => (keys === ANY_KEYS ? line.afterWrites(repeat, signal) : line.read(all, repeat, { signal })),
      weight,
    );
  }

  /** The items of a range. `itemOf` gets views of caches as values, and must not keep them. */
  scan<T>(name: string, range: ScanOptions, itemOf: (entry: Entry) => T): AsyncGenerator<T, void, void> {
    const items = itemsOf(pagesOf(new LastingScan(this.#parts, range)), itemOf);
    // A wrapping generator costs time for each item, so it is used only for tracing. The scan annotates its errors itself.
    return this.#reporter?.isTraced === true ? this.#reporter.steps(name, items) : items;
  }

  /** The items of a range as an array. Usually one synchronous pass reads them. Otherwise they are read page by page. */
  page<T>(range: ScanOptions, itemOf: (entry: Entry) => T): MaybePromise<T[]> {
    const { scope, dataset, line } = this.#parts;
    scope.check();
    const scan = new LastingScan({ dataset, line }, range);
    const page = andThen(scan.tryAll(), (entries) => entries?.map(itemOf) ?? collect(scan.pages(), itemOf));
    return page instanceof Promise ? scope.call(() => page) : page;
  }

  count(range: ScanOptions): MaybePromise<number> {
    const { scope, dataset, line } = this.#parts;
    const countIn = (surroundings: Surroundings): Promise<number> =>
      beginningAgain(async () => {
        let count = 0;
        for await (const page of pagesOf(new LastingScan(surroundings, range, "counted")))
          count += page.length;
        return count;
      });
    // Behind a crowd of scans, a count waits as a read. That takes less memory, but later writes wait for its end.
    return line.firstPages.waitersCount < RUNNING_CALLS_MAX.reads
      ? scope.call(() => countIn({ dataset, line }))
      : this.read(range, () => countIn({ dataset }), range.signal);
  }
}

/**
 * Begins a read, and turns a synchronous error into a rejection. The error may mean that the membership has ended, and
 * the read must then be retried.
 */
function begin<R>(work: Read<R>, port: DatasetPort): MaybePromise<R> {
  try {
    return work(port);
  } catch (error) {
    return Promise.reject(error);
  }
}

/** The items of all pages. */
export async function collect<T>(pages: Pages, itemOf: (entry: Entry) => T): Promise<T[]> {
  const items: T[] = [];
  for await (const page of pages) for (const entry of page) items.push(itemOf(entry));
  return items;
}
