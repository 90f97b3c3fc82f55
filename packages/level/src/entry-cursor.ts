/*
 * Reads a range page by page, from an explicit snapshot or through a view of the live dataset.
 *
 * A scan of the live dataset that fails after its first page is not continued, because no other scan has its read view.
 */
import { hasCode } from "@holdfast/environment/internal";
import type { Bytes, Entry } from "@holdfast/item-store";
import type { Calls } from "./calls.ts";
import { isFenced, throwIfAborted } from "./errors.ts";
import type { Range } from "./range.ts";
import { SharedSnapshot } from "./shared-snapshot.ts";
import type { View } from "./views.ts";

/** Entries that are read at the start and after a seek, where callers often want only a few. */
const FIRST_ENTRIES = 16;

/** A call for many entries reads no further page once it has so many bytes of values. */
const BUFFER_BYTES_MAX = 1024 * 1024;

/** What to read. */
export interface EntryCursorOptions {
  readonly range: Range;
  /** −1: none. */
  readonly limit: number;
  readonly signal?: AbortSignal | null | undefined;
  /** True if the entries need not be of one moment. */
  readonly mayResume?: boolean;
}

type Step = IteratorResult<readonly Entry[], void>;

interface Scan {
  readonly pages: AsyncIterator<readonly Entry[], void>;
  /** False if it reads a snapshot. */
  readonly isLive: boolean;
  /** The images that were kept until its first page was read. Later ones hide writes that it does not show. */
  readonly imagesCount: number;
  /** Its first step, until that is used. */
  first: Step | undefined;
  /** The next step, if it has been asked for. A failed one stays, since the scan would seem complete afterwards. */
  step: Promise<Step> | undefined;
  /** Entries until its limit. */
  leftCount: number;
}

/** A position in a range. Its entries are lent: callers copy what they give away. */
export class EntryCursor {
  readonly #calls: Calls;
  readonly #range: Range;
  readonly #explicit: SharedSnapshot | undefined;
  readonly #view: View | undefined;
  readonly #signal: AbortSignal | undefined;
  readonly #limit: number;
  readonly #mayResume: boolean;
  /** Undefined at the end. */
  #unread: Range | undefined;
  #scan: Promise<Scan> | undefined;
  #isFirstScan = true;
  #entries: Entry[] = [];
  #place = 0;

  constructor(calls: Calls, options: EntryCursorOptions, source: SharedSnapshot | View) {
    this.#calls = calls;
    this.#range = options.range;
    this.#unread = this.#range;
    this.#explicit = source instanceof SharedSnapshot ? source : undefined;
    this.#signal = options.signal ?? undefined;
    this.#limit = options.limit < 0 ? Infinity : options.limit;
    this.#view = source instanceof SharedSnapshot ? undefined : source;
    this.#mayResume = options.mayResume === true;
    if (this.#view !== undefined) this.#view.begin = () => this.#beginEarly();
  }

  /** The next entry, if it has been read already. */
  takeBuffered(): Entry | undefined {
    return this.#place < this.#entries.length ? this.#entries[this.#place++] : undefined;
  }

  /** Up to `count` entries; none only at the end. */
  async take(count: number): Promise<readonly Entry[]> {
    if (this.#entries.length - this.#place < count) await this.#fill(count);
    const taken = this.#entries.slice(this.#place, this.#place + count);
    this.#place += taken.length;
    return taken;
  }

  seek(target: Bytes): void {
    this.#unread = this.#range.from(target);
    void this.#endScan();
    this.#isFirstScan = true;
    this.#entries = [];
    this.#place = 0;
  }

  /** Promises not to seek back to this key or before it, so writes there need no images. */
  leaveBehind(key: Uint8Array): void {
    if (this.#view !== undefined) [, this.#view.range] = this.#range.splitAfter(key);
  }

  async close(): Promise<void> {
    this.#unread = undefined;
    if (this.#scan !== undefined) await this.#endScan();
    if (this.#view !== undefined) await this.#calls.views.close(this.#view);
  }

  async #fill(count: number): Promise<void> {
    this.#entries = this.#entries.slice(this.#place);
    this.#place = 0;
    try {
      if (this.#view?.ready !== undefined) await this.#view.ready;
      let sizeBytes = 0;
      while (this.#unread !== undefined && this.#entries.length < count && sizeBytes < BUFFER_BYTES_MAX) {
        for (const entry of await this.#page(this.#unread, count)) {
          this.#entries.push(entry);
          sizeBytes += entry.value.length;
        }
      }
    } catch (error) {
      throwIfAborted(this.#signal);
      throw error;
    }
    throwIfAborted(this.#signal);
  }

  get #snapshot(): SharedSnapshot | undefined {
    return this.#explicit ?? this.#view?.snapshot;
  }

  /** Reads on. The result may be empty before the end. */
  async #page(unread: Range, count: number): Promise<readonly Entry[]> {
    const scan = await (this.#scan ??= this.#begin(unread, count)).catch((error: unknown) => {
      this.#scan = undefined;
      throw error;
    });
    let step: Step;
    try {
      step = scan.first ?? (await this.#calls.connection.read(() => (scan.step ??= scan.pages.next())));
    } catch (error) {
      if (this.#mayResume || !scan.isLive) this.#scan = undefined;
      if (this.#mayResume && (isFenced(error) || hasCode(error, "ERR_HOLDFAST_SCAN_EXPIRED"))) return [];
      throw error;
    }
    scan.first = undefined;
    scan.step = undefined;
    const undo = (range: Range, entries: readonly Entry[]): readonly Entry[] =>
      this.#view?.images.undo(range, entries, scan.imagesCount) ?? entries;
    if (step.done === true) {
      this.#unread = undefined;
      return undo(unread, []);
    }
    scan.leftCount -= step.value.length;
    if (scan.leftCount === 0) {
      this.#scan = undefined;
      await scan.pages.return?.();
    }
    const page = within(unread, step.value);
    const final = page.at(-1);
    if (final === undefined) return [];
    const [covered, rest] = unread.splitAfter(final.key);
    this.#unread = rest;
    return undo(covered, page);
  }

  /** An error goes to the next read. */
  async #beginEarly(): Promise<void> {
    if (this.#unread !== undefined) await Promise.allSettled([(this.#scan ??= this.#begin(this.#unread, 1))]);
  }

  /** Reads the first page of a scan. */
  #begin(range: Range, count: number): Promise<Scan> {
    const isFirst = this.#isFirstScan;
    this.#isFirstScan = false;
    const { connection } = this.#calls;
    return connection.read(async () => {
      for (;;) {
        const snapshot = this.#snapshot;
        const source = snapshot === undefined ? connection : await snapshot.items;
        const limit = isFirst ? this.#firstLimit(range, count) : Infinity;
        // A scan that ends with its first page is the cheapest, so a known limit goes before the hint.
        const expectedItems = Math.max(count + 1, limit === Infinity ? FIRST_ENTRIES : limit);
        const pages = source.pages(range.scan({ limit, expectedItems, signal: this.#signal }));
        const first = await pages.next();
        const imagesCount = this.#view?.images.count ?? 0;
        if (snapshot === this.#snapshot)
          return {
            pages,
            first,
            step: undefined,
            imagesCount,
            isLive: snapshot === undefined,
            leftCount: limit,
          };
        // The view has moved meanwhile, so this page may show writes that have no images.
        await pages.return();
      }
    });
  }

  /** A scan of the live dataset has a limit only if no second scan can follow it. */
  #firstLimit(range: Range, count: number): number {
    const isUntouched = range === this.#range && this.#view?.images.count === 0;
    let wanted = isUntouched ? this.#limit : Infinity;
    if (this.#snapshot !== undefined)
      wanted = this.#limit === Infinity ? Math.max(count, FIRST_ENTRIES) : this.#limit;
    // One more, for a key at the bound that is left out.
    return wanted < Number.MAX_SAFE_INTEGER ? wanted + 1 : Infinity;
  }

  /** Frees the moment of the scan. One that failed to begin has none. */
  async #endScan(): Promise<void> {
    const beginning = this.#scan;
    if (beginning === undefined) return;
    this.#scan = undefined;
    const [begun] = await Promise.allSettled([beginning]);
    if (begun.status === "fulfilled") await begun.value.pages.return?.();
  }
}

/** Only the entries at the ends of a page can lie outside the range of its scan. */
function within(range: Range, page: readonly Entry[]): readonly Entry[] {
  const isOutside = (entry: Entry | undefined): boolean => entry !== undefined && !range.has(entry.key);
  const start = isOutside(page[0]) ? 1 : 0;
  const end = page.length - (isOutside(page.at(-1)) ? 1 : 0);
  return end - start === page.length ? page : page.slice(start, end);
}
