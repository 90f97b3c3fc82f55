/*
 * The items of a store at one moment: its memtables and its manifest, captured without an await in between, and the time. The
 * captured data is immutable, so a read view needs no lock. It is valid for the lock ranges that were held at the capture (W6).
 */
import type { Clock } from "@holdfast/environment";
import {
  type ItemCursor,
  type Lifetime,
  mergeCursors,
  OWNED_END_MS,
  type PositionedCursor,
} from "@holdfast/segment/internal";
import type { Key, KeyRange } from "@holdfast/wire-format";
import type { ManifestRefresh } from "../flushing/manifest-refresh.ts";
import type { ItemTable, ReadViewTable } from "../memtable/item-table.ts";
import type { CommitDeadlines } from "../lifetimes/deadlines.ts";
import type { Lifetimes } from "../lifetimes/lifetimes.ts";
import type { ManifestView } from "@holdfast/compaction";
import type { StorePorts } from "../ports/item-store-ports.ts";
import type { Census } from "../types/lifetimes.ts";
import type { LockRanges } from "../keys/lock-ranges.ts";
import type { Memtables } from "../flushing/memtables.ts";
import { type Lookup, type ReadCache, UNKNOWN } from "../caching/read-cache.ts";
import type { DeletedStretches, ReadViewRows } from "./deleted-stretches.ts";
import type { ScanPace } from "./scan-pace.ts";
import type { ScanValues } from "../reading/page.ts";
import type { SegmentLookup } from "../reading/segment-lookup.ts";
import type { SparedSegments } from "./spared-segments.ts";

/** The dependencies for capturing and reading a {@link ReadView}. */
export interface ReadViewSources {
  readonly ports: StorePorts;
  readonly ranges: LockRanges;
  readonly memtables: Memtables;
  readonly cache: ReadCache;
  readonly segments: SegmentLookup;
  readonly renewal: ManifestRefresh;
  readonly pace: ScanPace;
  readonly stretches: DeletedStretches;
  readonly lifetimes: Lifetimes;
  readonly deadlines: CommitDeadlines;
  readonly spared: SparedSegments;
  /** False if this store has never written an ephemeral item. */
  hasOwnedRows(): boolean;
  /** Throws if the store has ended or the call is cancelled. */
  check(): void;
}

/** The time and the live owners by which a read view decides whether items have expired. */
export interface ReadViewEnds {
  readonly nowMs: ReturnType<Clock["wallMs"]>;
  /** The live owners of ephemeral items. If undefined, all owners are assumed alive, which {@link ReadView.isExact} verifies. */
  readonly census: Census | undefined;
  /**
   * For a read through the server's feed: all in-memory tables that the read view reads, in place of this member's
   * memtables.
   */
  readonly overlay?: {
    readonly tables: readonly ReadViewTable[];
    /** The tables from which `tables` are made, unless the read view reads different ones for different keys. */
    readonly origins: readonly ItemTable[] | undefined;
    readonly hasOwnedRows: boolean;
  };
}

/** A consistent view of a store at one point in time. */
export class ReadView {
  readonly sources: ReadViewSources;
  readonly signal: AbortSignal | undefined;
  readonly view: ManifestView;
  readonly version: bigint;
  /**
   * The read cache's logical time (stamp) when this snapshot was captured. A snapshot of another store or of followed
   * ranges has none, and adds nothing to the cache.
   */
  readonly stamp: number | undefined;
  readonly ends: ReadViewEnds;
  readonly #tables: readonly ReadViewTable[];
  readonly #rows: ReadViewRows | undefined;
  #assumed: Set<bigint> | undefined;
  /**
   * Whether an owner of ephemeral items has ended, for the owners that the fetched list of live owners does not cover.
   * The answer is cached, so that all items of an owner agree.
   */
  #asked: Map<bigint, boolean> | undefined;

  /**
   * @param when - For a new read view of the present state: the time and the live owners that decide which items have
   * expired. Or an existing read view of another store of the volume, to be read through `sources` from now on.
   */
  constructor(sources: ReadViewSources, when: ReadViewEnds | ReadView, signal: AbortSignal | undefined) {
    this.sources = sources;
    this.signal = signal;
    if (when instanceof ReadView) {
      ({ ends: this.ends, view: this.view, version: this.version } = when);
      this.#tables = when.#tables;
      this.#asked = when.#asked;
      return;
    }
    this.ends = when;
    this.#tables = when.overlay?.tables ?? sources.memtables.tables.map((table) => table.snapshot());
    ({ view: this.view, version: this.version } = sources.ports.manifest());
    this.stamp = when.overlay === undefined ? sources.cache.stamp : undefined;
    const origins = when.overlay === undefined ? sources.memtables.tables : when.overlay.origins;
    this.#rows = origins && {
      version: this.version,
      tables: origins.map((table) => ({ table, rowCount: table.rowCount })),
    };
  }

  /** A cursor over the rows of `range`. It has the deletions that it passes too, so that a reader can count them as work, and pause. */
  cursor(range: KeyRange, isReverse: boolean, values: ScanValues | undefined): PositionedCursor {
    const open = (left: KeyRange): PositionedCursor => this.#merged(left, isReverse, values === "counted");
    return this.#rows === undefined
      ? open(range)
      : this.sources.stretches.cursor(this.#rows, range, isReverse, open);
  }

  #merged(range: KeyRange, isReverse: boolean, isPassing: boolean): PositionedCursor {
    const { segments, renewal } = this.sources;
    const cursors: ItemCursor[] = [];
    for (const cursorOf of this.#tables) cursors.push(cursorOf(range, isReverse));
    segments.cursors(
      this.view,
      { range, isReverse, isPassing, memory: (gap) => this.#inMemory(gap), renewal },
      cursors,
    );
    return mergeCursors(cursors, { dropTombstones: false, isReverse, isByAge: true, hasDistinctKeys: true });
  }

  /** The stored value of a key. */
  async get(key: Key): Promise<Uint8Array | undefined> {
    const known = this.#inTables(key);
    return known === UNKNOWN
      ? await this.sources.segments.get(key, this.view, (range) => this.#inMemory(range))
      : known;
  }

  /** Like {@link get}; {@link UNKNOWN} if that takes a wait. */
  tryGet(key: Key): Lookup {
    const known = this.#inTables(key);
    return known === UNKNOWN ? this.sources.segments.tryGet(key, this.view.sourcesFor(key)) : known;
  }

  /** True if an item with this lifetime was alive at this moment (Z11). */
  isAlive({ endMs, owner }: Lifetime): boolean | Promise<boolean> {
    const { nowMs, census } = this.ends;
    if (endMs <= nowMs) return false;
    if (owner === undefined) return true;
    if (census === undefined) (this.#assumed ??= new Set()).add(owner);
    const hasEnded = census === undefined ? false : (census.hasEnded(owner) ?? this.#asked?.get(owner));
    return hasEnded === undefined ? this.#ask(owner) : !hasEnded;
  }

  /**
   * True if all owners of ephemeral items that this read view assumed to be alive still are, and so were when it
   * was captured.
   */
  isExact(): true | Promise<boolean> {
    if (this.#assumed === undefined) return true;
    return this.sources.lifetimes.ends(this.#assumed, this.signal).then(({ owners }) => owners.size === 0);
  }

  /** False if no item of `range` is ephemeral. */
  mayHaveOwners(range: KeyRange): boolean {
    return (
      this.sources.hasOwnedRows() ||
      this.ends.overlay?.hasOwnedRows === true ||
      this.view.sourcesIn(range).some(({ firstEndMs }) => firstEndMs === OWNED_END_MS)
    );
  }

  #inTables(key: Key): Lookup {
    for (const cursorOf of this.#tables) {
      const cursor = cursorOf({ start: key, end: key }, false);
      if (cursor.nextSync()) return cursor.value;
    }
    return UNKNOWN;
  }

  #inMemory(range: KeyRange): readonly PositionedCursor[] {
    return this.#tables.map((cursorOf) => cursorOf(range, false));
  }

  async #ask(owner: bigint): Promise<boolean> {
    const { owners } = await this.sources.lifetimes.ends(new Set([owner]), this.signal);
    this.#asked ??= new Map();
    return !this.#asked.getOrInsertComputed(owner, () => owners.has(owner));
  }
}
