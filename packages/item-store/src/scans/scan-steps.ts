/*
 * The steps of a scan that may be known whole at its first step. They then pass no generator, which costs more than finding an item.
 */
import { copyBytes } from "@holdfast/environment/internal";
import type { Entry } from "../types/items.ts";
import { isWaiting, type ScanAttempt } from "./short-scan.ts";

type Pages = AsyncGenerator<readonly Entry[], void, void>;

/** The two ways of one scan. At its first step the first is tried, and else the second is taken. */
export interface ScanWays {
  tryAll(): ScanAttempt;
  pages(): Pages;
}

/** The pages of a scan. */
export function pagesOf(ways: ScanWays): Pages {
  return new ScanSteps<readonly Entry[]>(ways, undefined);
}

/** The items of pages of which no step was made. `itemOf` runs at the step that gives its result. */
export function itemsOf<T>(pages: Pages, itemOf: (entry: Entry) => T): AsyncGenerator<T, void, void> {
  return pages instanceof ScanSteps ? new ScanSteps(pages.ways, itemOf) : eachOf(pages, itemOf);
}

/** The same entry with a value in memory of its own. */
export function ownEntryOf(entry: Entry): Entry {
  return { ...entry, value: copyBytes(entry.value) };
}

const NO_ENTRIES: readonly Entry[] = [];

/** It behaves as a generator does. Steps need no queue: either none of them waits, or a generator makes them all. */
class ScanSteps<T> implements AsyncGenerator<T, void, void> {
  readonly ways: ScanWays;
  /** Undefined if the steps are pages. */
  readonly #itemOf: ((entry: Entry) => T) | undefined;
  #known: readonly Entry[] | undefined;
  #place = 0;
  #generator: AsyncGenerator<T, void, void> | undefined;

  constructor(ways: ScanWays, itemOf: ((entry: Entry) => T) | undefined) {
    this.ways = ways;
    this.#itemOf = itemOf;
  }

  next(): Promise<IteratorResult<T, void>> {
    if (this.#generator !== undefined) return this.#generator.next();
    try {
      const known = this.#known ?? this.ways.tryAll();
      if (known === undefined) return this.#goOnWith(this.ways.pages());
      if (isWaiting(known)) return this.#goOnWith(pagesAfter(known, this.ways));
      this.#known = known;
      const entry = known[this.#place];
      if (entry === undefined) return this.return();
      this.#place += 1;
      if (this.#itemOf !== undefined) return Promise.resolve({ value: this.#itemOf(entry), done: false });
      this.#known = NO_ENTRIES;
      // Without `itemOf`, T is a page.
      return Promise.resolve({ value: known as T, done: false });
    } catch (error) {
      return this.throw(error);
    }
  }

  return(value?: void | PromiseLike<void>): Promise<IteratorResult<T, void>> {
    if (this.#generator !== undefined) return this.#generator.return(value);
    this.#known = NO_ENTRIES;
    return value === undefined
      ? Promise.resolve({ value, done: true })
      : Promise.resolve(value).then((given) => ({ value: given, done: true }));
  }

  throw(error: unknown): Promise<IteratorResult<T, void>> {
    if (this.#generator !== undefined) return this.#generator.throw(error);
    this.#known = NO_ENTRIES;
    return Promise.reject(error);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  #goOnWith(pages: Pages): Promise<IteratorResult<T, void>> {
    // Without `itemOf`, T is a page.
    this.#generator =
      this.#itemOf === undefined ? (pages as AsyncGenerator<T, void, void>) : eachOf(pages, this.#itemOf);
    return this.#generator.next();
  }
}

async function* pagesAfter(attempt: ScanAttempt, ways: ScanWays): Pages {
  const entries = await attempt;
  if (entries === undefined) yield* ways.pages();
  else if (entries.length > 0) yield entries;
}

async function* eachOf<T>(pages: Pages, itemOf: (entry: Entry) => T): AsyncGenerator<T, void, void> {
  for await (const page of pages) for (const entry of page) yield itemOf(entry);
}
