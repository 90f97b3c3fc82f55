/*
 * A follower's copy of the server's memtables, and the ranges for which it counts.
 *
 * It has a table for each epoch of the server's journal. A table goes to the cache when the manifest has its epoch, and a range counts when
 * the manifest is as new as the server's was at its beginning. Both happen in the order of the feed. So the rows that a range had before it
 * ended have left the tables when it counts again, and are too old for the cache.
 *
 * The cache is not the one for the member's own locks: nothing that was read under the server's locks outlasts them.
 */
import { hasLifetime, readLifetime, STORED_VALUE_BYTES_MAX } from "@holdfast/segment/internal";
import type { Key } from "@holdfast/wire-format";
import { ItemTable } from "../memtable/item-table.ts";
import type { CachedRange, LockRanges } from "../keys/lock-ranges.ts";
import { type Lookup, type ReadCache, UNKNOWN } from "../caching/read-cache.ts";
import { type FeedSink, type FeedState, RecordKind } from "./feed-format.ts";
import type { FeedStart } from "../ports/follow-messages.ts";

/** A step that waits for a version of the manifest. */
interface Due {
  readonly version: bigint;
  readonly step: () => void;
}

/** The items of one feed. */
export class Overlay implements FeedSink {
  /** Newest first. */
  tables: readonly ItemTable[] = [];
  /** When the first commit under way at the server is due. */
  dueMs: number;
  /** True if an ephemeral item has passed. */
  hasOwnedRows = false;
  itemCount = 0;
  readonly #ranges: LockRanges;
  readonly #cache: ReadCache;
  /** By the name of the lock. `validFrom` is `Infinity` while the range does not count. */
  readonly #begun: Map<string, CachedRange> = new Map();
  /** The tables whose epochs are not recorded, oldest first. */
  readonly #unrecorded: { readonly epoch: number; readonly table: ItemTable }[] = [];
  readonly #due: Due[] = [];
  #epoch = 0;
  #version = 0n;

  /** The member must have refreshed its manifest since it got `start`. */
  constructor(start: FeedStart, ranges: LockRanges, cache: ReadCache) {
    this.#ranges = ranges;
    this.#cache = cache;
    this.dueMs = start.dueMs ?? Infinity;
    for (const key of start.ranges) this.#begin(key);
  }

  /** True if steps wait for {@link reach}. */
  get isBehind(): boolean {
    return this.#due.length > 0;
  }

  /** The range as the cache knows it, if it counts. Each beginning has its own. */
  followed({ range }: CachedRange): CachedRange | undefined {
    const begun = this.#begun.get(range.id);
    return begun?.validFrom === Infinity ? undefined : begun;
  }

  /** The newest row of `key`, whose hash is `hash`. */
  find(key: Key, hash: number): Lookup {
    for (const table of this.tables) {
      const row = table.find(key, hash);
      if (row >= 0) return table.read(row);
    }
    return UNKNOWN;
  }

  enter({ epoch, recordedEpoch, version, dueMs }: FeedState): void {
    this.#epoch = epoch;
    this.#version = version;
    this.dueMs = dueMs;
    for (let oldest = this.#unrecorded[0]; oldest !== undefined && oldest.epoch <= recordedEpoch;) {
      const { table } = oldest;
      this.#due.push({ version, step: () => this.#retire(table) });
      this.#unrecorded.shift();
      oldest = this.#unrecorded[0];
    }
  }

  take(kind: number, key: Key, value: Uint8Array): void {
    if (kind === RecordKind.begin) return this.#begin(key);
    if (kind === RecordKind.end) return this.#end(key);
    this.itemCount += 1;
    this.hasOwnedRows ||= hasLifetime(value) && readLifetime(value).owner !== undefined;
    const table = this.#activeTable();
    table.put(key, 0n, kind === RecordKind.value ? value : undefined);
    const begun = this.#cache.hasTexts ? this.followed(this.#ranges.of(key)) : undefined;
    if (begun !== undefined) this.#cache.forgetText(key, begun, table);
  }

  /** The member's manifest has this version. */
  reach(version: bigint): void {
    while (this.#due[0] !== undefined && this.#due[0].version <= version) this.#due.shift()?.step();
  }

  #activeTable(): ItemTable {
    const newest = this.#unrecorded.at(-1);
    if (newest?.epoch === this.#epoch) return newest.table;
    const table = new ItemTable(STORED_VALUE_BYTES_MAX);
    this.#unrecorded.push({ epoch: this.#epoch, table });
    this.tables = [table, ...this.tables];
    return table;
  }

  #retire(table: ItemTable): void {
    this.#cache.adopt(table);
    this.tables = this.tables.filter((other) => other !== table);
  }

  #begin(key: Key): void {
    this.#end(key);
    const { range } = this.#ranges.of(key);
    const begun = { range, validFrom: Infinity, completeFrom: Infinity, texts: undefined };
    this.#begun.set(range.id, begun);
    const step = (): void => {
      if (this.#begun.get(range.id) === begun) begun.validFrom = this.#cache.nextStamp();
    };
    this.#due.push({ version: this.#version, step });
  }

  /** A read that is under way must not cache its result. */
  #end(key: Key): void {
    const { id } = this.#ranges.of(key).range;
    const begun = this.#begun.get(id);
    if (begun === undefined) return;
    begun.validFrom = Infinity;
    this.#cache.forgetTexts(begun);
    this.#begun.delete(id);
  }
}
