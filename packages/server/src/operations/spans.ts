/*
 * Finds out whether the members in a served range keep to separate keys, and where to split it (D21).
 */
import { copyBytes } from "@holdfast/environment/internal";
import { hullOf, partLockName, type RangePart } from "@holdfast/item-store/internal";
import { compareBytes, type KeyRange } from "@holdfast/wire-format/internal";

/** Most parts of one range. More members gain more from sharing the server's journal writes. */
const PARTS_MAX = 64;

/** The fewest operations per member before a split, so that their keys are unlikely to be disjoint by chance. */
const OPERATIONS_PER_PART_MIN = 8;

/** The least and the greatest key that each member has used since some time. */
export class UsedKeyBounds {
  readonly sinceMs: number;
  readonly #spans: Map<bigint, KeyRange> = new Map();
  #operationCount = 0;

  constructor(sinceMs: number) {
    this.sinceMs = sinceMs;
  }

  /** True once enough operations were seen to decide on a split, and at least `countMin`. */
  isConclusive(countMin: number): boolean {
    const partsCount = Math.min(this.#spans.size, PARTS_MAX);
    return this.#operationCount >= Math.max(countMin, OPERATIONS_PER_PART_MIN * partsCount);
  }

  /** Counts one operation. */
  add(rid: bigint, keys: KeyRange): void {
    this.#operationCount += 1;
    this.#spans.set(rid, hullOf(this.#spans.get(rid) ?? keys, keys));
  }

  /** One part for each member. The parts are disjoint and cover `whole`. Undefined if the spans overlap. */
  divide(whole: KeyRange, split: bigint): ReadonlyMap<bigint, RangePart> | undefined {
    if (this.#spans.size < 2 || this.#spans.size > PARTS_MAX) return undefined;
    const ordered = [...this.#spans].toSorted(([, a], [, b]) => compareBytes(a.start, b.start));
    const parts = new Map<bigint, RangePart>();
    let from: Uint8Array = new Uint8Array(0);
    for (const [number, [rid, { end }]] of ordered.entries()) {
      const next = ordered[number + 1]?.[1].start;
      if (next !== undefined && compareBytes(next, end) <= 0) return undefined;
      const before = next && separator(end, next);
      parts.set(rid, { lock: partLockName(whole, split, number), from, before });
      from = before ?? from;
    }
    return parts;
  }
}

/** The shortest prefix of `right` that sorts after `left`: "user:2" between "user:1:57" and "user:2:30". */
function separator(left: Uint8Array, right: Uint8Array): Uint8Array {
  return copyBytes(right.subarray(0, right.findIndex((byte, index) => byte !== left[index]) + 1));
}
