/*
 * Reads a range page by page, from an explicit snapshot or through a view of the live dataset.
 */
import type { Bytes, Dataset, Entry, Snapshot } from "holdfast";
import { throwIfAborted } from "./errors.ts";
import type { Range } from "./range.ts";
import type { Rounds } from "./rounds.ts";
import type { SharedSnapshot } from "./shared-snapshot.ts";
import type { View } from "./views.ts";

/** Entries that are read at the start and after a seek, where callers often want only a few. */
const FIRST_ENTRIES = 16;

/** A call for many entries reads no further page once it has so many bytes of values. */
const BUFFER_BYTES_MAX = 1024 * 1024;

/** What to read. */
export interface CursorOptions {
  readonly range: Range;
  /** −1: none. */
  readonly limit: number;
  readonly signal?: AbortSignal | null | undefined;
}

interface Scan {
  readonly source: Dataset | Snapshot;
  readonly pages: AsyncIterator<readonly Entry[], void>;
  /** Entries until its limit. */
  leftCount: number;
}

/** A position in a range. Its entries are lent: callers copy what they give away. */
export class Cursor {
  readonly #rounds: Rounds;
  readonly #range: Range;
  readonly #explicit: SharedSnapshot | undefined;
  readonly #view: View | undefined;
  readonly #signal: AbortSignal | undefined;
  readonly #limit: number;
  /** Undefined at the end. */
  #unread: Range | undefined;
  #scan: Scan | undefined;
  #isFirstScan = true;
  #entries: Entry[] = [];
  #place = 0;

  constructor(rounds: Rounds, options: CursorOptions, explicit: SharedSnapshot | undefined) {
    this.#rounds = rounds;
    this.#range = options.range;
    this.#unread = this.#range;
    this.#explicit = explicit;
    this.#signal = options.signal ?? undefined;
    this.#limit = options.limit < 0 ? Infinity : options.limit;
    this.#view = explicit === undefined ? rounds.view(this.#range) : undefined;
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
    this.#scan = undefined;
    this.#isFirstScan = true;
    this.#entries = [];
    this.#place = 0;
  }

  /** Promises not to seek back to this key or before it, so writes there need no images. */
  leaveBehind(key: Uint8Array): void {
    if (this.#view !== undefined) [, this.#view.range] = this.#range.splitAfter(key);
  }

  async close(): Promise<void> {
    if (this.#view !== undefined) await this.#rounds.views.close(this.#view);
  }

  async #fill(count: number): Promise<void> {
    this.#entries = this.#entries.slice(this.#place);
    this.#place = 0;
    try {
      await this.#view?.ready;
      let sizeBytes = 0;
      while (this.#unread !== undefined && this.#entries.length < count && sizeBytes < BUFFER_BYTES_MAX) {
        const unread = this.#unread;
        for (const entry of await this.#rounds.connection.read((dataset) =>
          this.#page(dataset, unread, count),
        )) {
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
  async #page(dataset: Dataset, unread: Range, count: number): Promise<readonly Entry[]> {
    const snapshot = this.#snapshot;
    const source = snapshot === undefined ? dataset : await snapshot.items;
    const scan = this.#scan?.source === source ? this.#scan : this.#begin(source, unread, count);
    // A scan that has thrown would seem complete at the next call.
    this.#scan = undefined;
    const step = await scan.pages.next();
    // The view has moved meanwhile, so this page may show writes that have no images.
    if (snapshot !== this.#snapshot) return [];
    if (step.done === true) {
      this.#unread = undefined;
      return this.#undo(unread, []);
    }
    scan.leftCount -= step.value.length;
    if (scan.leftCount > 0) this.#scan = scan;
    const finalIndex = step.value.length - 1;
    const page = step.value.filter(({ key }, index) => (index > 0 && index < finalIndex) || unread.has(key));
    const final = page.at(-1);
    if (final === undefined) return [];
    const [covered, rest] = unread.splitAfter(final.key);
    this.#unread = rest;
    return this.#undo(covered, page);
  }

  #undo(range: Range, entries: readonly Entry[]): readonly Entry[] {
    return this.#view?.images.undo(range, entries) ?? entries;
  }

  #begin(source: Scan["source"], range: Range, count: number): Scan {
    const wanted = this.#limit === Infinity ? Math.max(count, FIRST_ENTRIES) : this.#limit;
    // One more, for a key at the bound that is left out.
    const limit = this.#isFirstScan && wanted < Number.MAX_SAFE_INTEGER ? wanted + 1 : Infinity;
    this.#isFirstScan = false;
    const signal = this.#signal;
    return {
      source,
      leftCount: limit,
      pages: source.pages({ ...range.scan, limit, ...(signal === undefined ? {} : { signal }) }),
    };
  }
}
