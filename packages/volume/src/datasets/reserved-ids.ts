/*
 * Ids that a dataset's record counts as used, and that the server has not handed out yet (X8 in docs/internals/protocols/datasets.md).
 *
 * They are known only in memory. So forgetting them at any moment leaves a gap, and never repeats an id.
 */
import type { DatasetRecord } from "./dataset-records.ts";

/** Ids stay below this, so they fit signed columns of 64 bits. */
export const IDS_END: bigint = 1n << 63n;

/** The most ids that are reserved in advance, and so the longest gap that a crash leaves. */
const AHEAD_IDS_MAX = 4096n;

interface Reserve {
  /** The first id that was handed out since the record was last exact. */
  readonly first: bigint;
  readonly next: bigint;
  /** The `nextId` of the stored record. */
  readonly end: bigint;
}

/** The reserves of one server. */
export class ReservedIds {
  readonly #reserves: Map<bigint, Reserve> = new Map();

  /** The datasets whose stored records are ahead of their next ids. */
  get datasets(): readonly bigint[] {
    return [...this.#reserves].flatMap(([id, { next, end }]) => (next < end ? id : []));
  }

  /** A stored record, with the id that is really next. */
  exact(stored: DatasetRecord): DatasetRecord {
    const reserve = this.#of(stored);
    return reserve === undefined ? stored : { ...stored, nextId: reserve.next };
  }

  /** Uses up `count` ids, and returns the `nextId` that the record must store. It reserves as many as were used before. */
  take(stored: DatasetRecord, count: bigint): bigint {
    const { nextId } = stored;
    const { first, next, end } = this.#of(stored) ?? { first: nextId, next: nextId, end: nextId };
    const ahead = [next - first, AHEAD_IDS_MAX, IDS_END - next - count].reduce((a, b) => (a < b ? a : b));
    const reserve = { first, next: next + count, end: next + count <= end ? end : next + count + ahead };
    this.#reserves.set(stored.id, reserve);
    return reserve.end;
  }

  forget(dataset: bigint): void {
    this.#reserves.delete(dataset);
  }

  /** A reserve counts only while the record covers it, because the change that made it may have been undone. */
  #of({ id, nextId }: DatasetRecord): Reserve | undefined {
    const reserve = this.#reserves.get(id);
    return reserve?.end === nextId ? reserve : undefined;
  }
}
