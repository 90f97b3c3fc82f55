/*
 * Tells which rows of a memtable or a segment have ended. A row that was reported is forgotten.
 *
 * These indexes exist only in memory and are built from the rows, so no write, merge, clone or replay has to keep one up to date.
 */
import { copyBytes } from "@holdfast/environment/internal";
import {
  hasLifetime,
  keyAt,
  type Lifetime,
  lifetimeAt,
  OWNED_END_MS,
  type PositionedCursor,
  readLifetime,
  type SegmentRef,
} from "@holdfast/segment/internal";
import type { Key } from "@holdfast/wire-format";
import type { ItemTable } from "../memtable/item-table.ts";
import { type Ends, hasEnded } from "../lifetimes/lifetimes.ts";

/** Rows of a segment between two turns of other events. */
const ROWS_PER_TURN = 4096;

/** The rows of a memtable that have not ended yet. */
export class TableExpiryIndex {
  /** The owners that these rows wait for. */
  readonly owners: Set<bigint> = new Set();
  readonly #table: ItemTable;
  #waiting: (Lifetime & { readonly row: number })[] = [];
  #seenCount = 0;

  constructor(table: ItemTable) {
    this.#table = table;
  }

  /** No row ends by time before this. */
  get nextEndMs(): number {
    return this.#waiting.reduce((firstMs, { endMs }) => Math.min(firstMs, endMs), Infinity);
  }

  /** Enters the rows that were written since the last call. */
  catchUp(): void {
    for (; this.#seenCount < this.#table.rowCount; this.#seenCount += 1) {
      const stored = this.#table.valueAt(this.#seenCount);
      if (!hasLifetime(stored)) continue;
      const { endMs, owner } = readLifetime(stored);
      this.#waiting.push({ endMs, owner, row: this.#seenCount });
      if (owner !== undefined) this.owners.add(owner);
    }
  }

  /** Removes the rows that have ended, and returns their keys. */
  take(ends: Ends): readonly Key[] {
    const ended = this.#waiting.filter((item) => hasEnded(item, ends));
    if (ended.length > 0) this.#waiting = this.#waiting.filter((item) => !hasEnded(item, ends));
    for (const owner of ends.owners) this.owners.delete(owner);
    return ended.map(({ row }) => this.#table.keyAt(row));
  }
}

/** How a segment is read. */
export interface ExpiryReading {
  readonly ends: Ends;
  /** How many of the next rows to remember. */
  readonly keptMax: number;
  readonly pause: () => Promise<void>;
}

/** The next rows of a segment to end. The segment is read again when they are used up, or when one of its owners ends. */
export class SegmentExpiryIndex {
  readonly ref: SegmentRef;
  /** The owners that its rows wait for. */
  owners: ReadonlySet<bigint> = new Set();
  /** By the monotonic clock: after a failed read the segment is left alone until then. */
  restsUntilMs: number = -Infinity;
  /** Earliest first. */
  #next: { readonly key: Key; readonly endMs: number }[] = [];
  /** No other row ends by time before this. */
  #readAtMs: number;
  /** The rows that had ended by this are reported. */
  #reported: Ends = { nowMs: 0, owners: new Set() };

  constructor(ref: SegmentRef) {
    this.ref = ref;
    this.#readAtMs = ref.firstEndMs ?? Infinity;
  }

  /** True if rows may have ended that {@link take} has not given. */
  needsReading(ends: Ends): boolean {
    return this.nextEndMs <= ends.nowMs || this.mayHaveLostOwner(ends);
  }

  /** True if one of its owners has ended, or they are still unknown. */
  mayHaveLostOwner(ends: Ends): boolean {
    if (this.#readAtMs === OWNED_END_MS) return true;
    return ends.owners.size > 0 && [...this.owners].some((owner) => ends.owners.has(owner));
  }

  /** Removes remembered rows that have ended, and returns their keys. */
  take({ nowMs }: Ends, countMax: number): readonly Key[] {
    const count = this.#next.findIndex(({ endMs }, index) => endMs > nowMs || index >= countMax);
    const taken = this.#next.splice(0, count < 0 ? Infinity : count);
    this.#reported = { nowMs: Math.min(nowMs, this.nextEndMs - 1), owners: this.#reported.owners };
    return taken.map(({ key }) => key);
  }

  /** No row ends by time before this. */
  get nextEndMs(): number {
    return this.#next[0]?.endMs ?? this.#readAtMs;
  }

  /** Walks the whole segment, and returns the keys of the rows that have ended. A failure changes nothing. */
  async read(cursor: PositionedCursor, { ends, keptMax, pause }: ExpiryReading): Promise<readonly Key[]> {
    const ended: Key[] = [];
    const next: { readonly key: Key; readonly endMs: number }[] = [];
    const [living, gone] = [new Set<bigint>(), new Set(this.#reported.owners)];
    let readAtMs = Infinity;
    const trim = (): void => {
      readAtMs = next.sort((a, b) => a.endMs - b.endMs).splice(keptMax)[0]?.endMs ?? readAtMs;
    };
    for (let count = 1; cursor.nextSync() ?? (await cursor.next()); count += 1) {
      if (count % ROWS_PER_TURN === 0) await pause();
      const lifetime = lifetimeAt(cursor.position);
      if (lifetime === undefined || hasEnded(lifetime, this.#reported)) continue;
      const { endMs, owner } = lifetime;
      if (owner !== undefined) (ends.owners.has(owner) ? gone : living).add(owner);
      if (hasEnded(lifetime, ends)) ended.push(copyBytes(keyAt(cursor.position)));
      else if (endMs < readAtMs) next.push({ key: copyBytes(keyAt(cursor.position)), endMs });
      if (next.length >= 2 * keptMax) trim();
    }
    trim();
    [this.#next, this.#readAtMs, this.owners] = [next, readAtMs, living];
    this.#reported = { nowMs: ends.nowMs, owners: gone };
    return ended;
  }
}
