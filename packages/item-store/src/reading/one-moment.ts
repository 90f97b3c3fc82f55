/*
 * Reads the values that several keys have at one moment. The caller holds their locks.
 *
 * The locks exclude other members but not local commits, which put whole groups into the memtable at once. Only values from a single pass
 * without an await are therefore consistent. Values that are not in memory are fetched between passes.
 */
import { type Key, equalBytes } from "@holdfast/wire-format/internal";
import type { CachedRange } from "../keys/lock-ranges.ts";
import { UNKNOWN } from "../caching/read-cache.ts";
import type { Reads } from "./reads.ts";

/** A key with the value that was read, which is undefined if the key was absent. */
export interface PastRead {
  readonly key: Key;
  readonly range: CachedRange;
  readonly value: Uint8Array | undefined;
}

/** The maximum number of passes. Keys that exceed the cache's capacity would never be in memory together. */
const PASSES_MAX = 8;

/** Rereads the keys, so that all values are from one moment during the call. Undefined if they do not fit into memory together. */
export async function readAtOneMoment(
  past: ReadonlyMap<string, PastRead>,
  reads: Reads,
): Promise<ReadonlyMap<string, PastRead> | undefined> {
  for (let pass = 1; pass <= PASSES_MAX; pass += 1) {
    const now = new Map<string, PastRead>();
    const missing: PastRead[] = [];
    for (const [name, read] of past) {
      const value = reads.tryGet(read.key, read.range);
      if (value === UNKNOWN) missing.push(read);
      else now.set(name, { ...read, value });
    }
    if (missing.length === 0) return now;
    for (const { key, range } of missing) await reads.get(key, range);
  }
  return undefined;
}

/** True if both values have the same bytes, or both are undefined. */
export function isSameValue(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  return a === b || equalBytes(a, b);
}
