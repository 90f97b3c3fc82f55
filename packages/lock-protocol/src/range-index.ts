/*
 * Disjoint ranges in order, to refuse a range that overlaps one already there under another name.
 *
 * A sorted list in chunks: O(log n) to look, O(CHUNK_RANGES_MAX) to change.
 */
import { invariant } from "@holdfast/environment";
import { partitionPoint } from "@holdfast/environment/stable";
import type { LockRange } from "./lock-range.ts";

// Half of this many entries move per change on average: a fraction of a microsecond, and 1 M ranges make 2 k chunks.
const CHUNK_RANGES_MAX = 512;

/** A set of ranges of which no two share a key. */
export class RangeIndex {
  #chunks: LockRange[][] = [];

  /** The range in the set that shares a key with `range`; the last such range if there are several. */
  overlapping(range: LockRange): LockRange | undefined {
    const chunk = this.#chunks[this.#chunkFor(range.endId)];
    if (chunk === undefined) return undefined;
    const last = chunk[upperBound(chunk, range.endId) - 1];
    return last !== undefined && last.endId >= range.id ? last : undefined;
  }

  /** Adds a range, which must not overlap a range in the set. */
  add(range: LockRange): void {
    const at = Math.max(0, this.#chunkFor(range.id));
    const chunk = this.#chunks[at];
    if (chunk === undefined) {
      this.#chunks.push([range]);
      return;
    }
    chunk.splice(upperBound(chunk, range.id), 0, range);
    if (chunk.length > CHUNK_RANGES_MAX) this.#chunks.splice(at + 1, 0, chunk.splice(CHUNK_RANGES_MAX / 2));
  }

  /** Removes the range that has the same start as `range`. */
  delete(range: LockRange): void {
    const at = this.#chunkFor(range.id);
    const chunk = this.#chunks[at];
    const index = chunk === undefined ? -1 : upperBound(chunk, range.id) - 1;
    invariant(chunk?.[index]?.id === range.id, "a range that leaves the index is in it");
    chunk.splice(index, 1);
    if (chunk.length === 0) this.#chunks.splice(at, 1);
  }

  /** The last chunk whose first range starts at or before `id`, or −1. */
  #chunkFor(id: string): number {
    return partitionPoint(this.#chunks.length, (at) => startsBy(this.#chunks[at]?.[0], id)) - 1;
  }
}

/** How many ranges of the chunk start at or before `id`. */
function upperBound(chunk: readonly LockRange[], id: string): number {
  return partitionPoint(chunk.length, (at) => startsBy(chunk[at], id));
}

function startsBy(range: LockRange | undefined, id: string): boolean {
  return range !== undefined && range.id <= id;
}
