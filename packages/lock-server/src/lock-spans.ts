/*
 * READ locks that stand for a run of neighbouring locks (docs/internals/protocols/scans.md). A span's name says what it covers, so a new server needs
 * nothing beyond the reports of the holders.
 */
import type { LockEntry } from "./lock-entry.ts";

/** The position of a lock among the numbered locks of one group. A span covers those from `first` to `last`, inclusive. */
export interface LockPlace {
  /** Names the group. Locks of different groups never overlap. */
  readonly row: string;
  readonly first: number;
  readonly last: number;
  readonly isSpan: boolean;
}

type Places = Map<LockEntry, LockPlace>;

/** The spans in one lock table, and the locks that they may cover. */
export class LockSpans {
  readonly #places: Places = new Map();
  readonly #spansByRow: Map<string, Places> = new Map();
  readonly #singlesByRow: Map<string, Places> = new Map();

  /** A lock has entered the table. */
  add(lock: LockEntry, place: LockPlace): void {
    const byRow = place.isSpan ? this.#spansByRow : this.#singlesByRow;
    byRow.getOrInsertComputed(place.row, () => new Map()).set(lock, place);
    this.#places.set(lock, place);
  }

  /** A lock has left the table. */
  delete(lock: LockEntry): void {
    const place = this.#places.get(lock);
    if (place === undefined) return;
    const byRow = place.isSpan ? this.#spansByRow : this.#singlesByRow;
    const places = byRow.get(place.row);
    this.#places.delete(lock);
    places?.delete(lock);
    if (places?.size === 0) byRow.delete(place.row);
  }

  isSpan(lock: LockEntry): boolean {
    return this.#places.get(lock)?.isSpan === true;
  }

  /** The spans over a single lock, or the single locks under a span. */
  across(lock: LockEntry): readonly LockEntry[] {
    const place = this.#places.get(lock);
    if (place === undefined) return [];
    const found: LockEntry[] = [];
    const others = (place.isSpan ? this.#singlesByRow : this.#spansByRow).get(place.row);
    for (const [other, { first, last }] of others ?? [])
      if (first <= place.last && place.first <= last) found.push(other);
    return found;
  }

  /** The places under a span at which a member other than `rid` holds WRITE or waits for it. */
  obstaclesOf(span: LockEntry, rid: bigint): readonly number[] {
    const written = this.across(span).filter((lock) => lock.hasOtherWriter(rid));
    return [...new Set(written.flatMap((lock) => this.#places.get(lock)?.first ?? []))];
  }
}
