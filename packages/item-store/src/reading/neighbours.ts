/*
 * Caches the other items of a data block that a get has found its key in. They cost a tenth of a miss each, and unlike the block they
 * outlast merges. That pays only in a process that reads much: a young one that also writes would spend its first seconds on it.
 *
 * An item is cached as if it had been read in the same step: under the lock of its whole range, and only if neither a memtable nor a
 * newer segment may have its key. Each block is taken once.
 */
import {
  type BlockRows,
  KeyProbe,
  noPosition,
  type SegmentReader,
  valueAt,
} from "@holdfast/segment/internal";
import type { Key } from "@holdfast/wire-format";
import { type CachedRange, LOCK_PREFIX_BYTES } from "../keys/lock-ranges.ts";
import { hashKey } from "../memtable/item-table.ts";
import type { Memtables } from "../flushing/memtables.ts";
import type { OpenSegments } from "./open-segments.ts";
import type { StorePorts } from "../ports/store-ports.ts";
import { isWorthCachingWhole } from "../caching/cache-budget.ts";
import { type ReadCache, UNKNOWN } from "../caching/read-cache.ts";

/** A process that has read only a few keys may never want more. It takes no block before it has made so many lookups for each. */
const FINDS_PER_BLOCK = 1 / 8;

/**
 * A process that also writes waits so long after its first miss, until its code is compiled. It must not wait for many lookups instead:
 * where many processes share a processor, these take each of them half a minute.
 */
const YOUNG_MS = 5000;

/** So many blocks are taken in a few milliseconds. */
const CHEAP_BLOCKS = 256;

// Never used across an await.
const [FIRST, PROBE] = [new KeyProbe(), new KeyProbe()];
const [ROW, NEWER_ROW] = [noPosition(), noPosition()];

/** What {@link Neighbours} works with. */
export interface NeighbourSources {
  readonly ports: Pick<StorePorts, "manifest" | "clock">;
  readonly memtables: Pick<Memtables, "find" | "tables">;
  readonly cache: ReadCache;
  readonly readers: OpenSegments;
  /** False under the lock of a part: other members write the rest of the range. */
  readonly coversWhole: (range: CachedRange) => boolean;
}

/** Fills one cache. */
export class Neighbours {
  readonly #sources: NeighbourSources;
  /** The numbers of the blocks that were taken. */
  readonly #taken: WeakMap<SegmentReader, Set<number>> = new WeakMap();
  #grownMs: number | undefined;

  constructor(sources: NeighbourSources) {
    this.#sources = sources;
  }

  /** Caches the items of `range` in a block of the present manifest. True if the block cache need not keep the block. */
  take(range: CachedRange, reader: SegmentReader, number: number, rows: BlockRows): boolean {
    const { ports, memtables, cache, coversWhole } = this.#sources;
    if (rows.itemCount === 1 || !cache.hasRoom) return false;
    const { view } = ports.manifest();
    if (!isWorthCachingWhole(view)) return true;
    if (!this.#pays((view.blocks ?? 0) - CHEAP_BLOCKS)) return false;
    const taken = this.#taken.get(reader) ?? new Set();
    const newer = taken.has(number) || !coversWhole(range) ? undefined : this.#newerThan(reader, rows);
    if (newer === undefined) return false;
    this.#taken.set(reader, taken.add(number));
    const hasWrites = memtables.tables.some(({ rowCount }) => rowCount > 0);
    for (let row = 0; row < rows.itemCount; row += 1) {
      rows.pointAt(row, ROW);
      const { key } = PROBE.setAt(ROW);
      if (ROW.valueLength < 0 || !isIn(range, key) || !isAbsentIn(newer)) continue;
      if (!hasWrites || memtables.find(key, hashKey(key)) === UNKNOWN)
        cache.addUnlessKnown(key, valueAt(ROW), range);
    }
    return true;
  }

  #pays(costlyBlocks: number): boolean {
    const { ports, memtables, cache } = this.#sources;
    if (costlyBlocks <= 0) return true;
    const nowMs = ports.clock.now();
    this.#grownMs ??= nowMs + YOUNG_MS;
    const isQuiet = memtables.tables[0]?.rowCount === 0;
    return (isQuiet || nowMs >= this.#grownMs) && cache.findsTotal >= FINDS_PER_BLOCK * costlyBlocks;
  }

  /** The segments that may have newer items for these rows; undefined unless all are open. */
  #newerThan({ ref }: SegmentReader, rows: BlockRows): readonly SegmentReader[] | undefined {
    const { ports, readers } = this.#sources;
    rows.pointAt(0, ROW);
    const start = FIRST.setAt(ROW).key;
    rows.pointAt(rows.itemCount - 1, ROW);
    const newer: SegmentReader[] = [];
    for (const source of ports.manifest().view.sourcesIn({ start, end: PROBE.setAt(ROW).key })) {
      if (source.id === ref.id) return newer;
      const reader = readers.find(source);
      if (reader === undefined) break;
      newer.push(reader);
    }
    return undefined;
  }
}

function isIn({ range }: CachedRange, key: Key): boolean {
  const { start } = range;
  for (let index = 0; index < LOCK_PREFIX_BYTES; index += 1) if (key[index] !== start[index]) return false;
  return true;
}

function isAbsentIn(readers: readonly SegmentReader[]): boolean {
  for (const reader of readers) if (reader.locate(PROBE, NEWER_ROW) !== "absent") return false;
  return true;
}
