/*
 * Reads one key. The caller holds a READ or WRITE lock until the value has arrived.
 *
 * A read searches the memtables, then the read cache, then the segments of the manifest. The first two and the manifest are
 * looked at with no await in between: a flush that ends moves items from a memtable to the manifest and updates the cache in
 * one step, so they are seen in one of them. After the await of a segment's read, memory is searched again, since a local
 * commit may have come in between. Before all these come the items that are cached by their text, which no memtable can hide.
 *
 * A key that an overdue commit writes is not known until that commit is applied (Z10).
 *
 * A stale segment means that the manifest is older than the reuse of its space: it is fetched again and the read starts over. A
 * second failure with the same manifest means damage.
 */
import { StaleSegmentError } from "@holdfast/segment";
import type { Key } from "@holdfast/wire-format";
import { ManifestDamagedError } from "../errors/store-errors.ts";
import { hashKey } from "../memtable/item-table.ts";
import type { CommitDeadlines } from "../lifetimes/deadlines.ts";
import type { CachedRange } from "../keys/lock-ranges.ts";
import { textIn } from "../keys/text-key.ts";
import type { Memtables } from "../flushing/memtables.ts";
import type { StorePorts } from "../ports/item-store-ports.ts";
import type { IsMerged } from "./open-segments.ts";
import { type Lookup, type ReadCache, UNKNOWN } from "../caching/read-cache.ts";
import type { MemoryRows, SegmentLookup } from "./segment-lookup.ts";

/** The maximum number of manifests that one read tries after stale segments, before it fails with a retryable error. */
const STALE_READS_MAX = 32;

/** The dependencies of {@link Reads}. */
export interface ReadSources {
  readonly ports: StorePorts;
  readonly memtables: Pick<Memtables, "find" | "tables">;
  readonly cache: ReadCache;
  readonly segments: SegmentLookup;
  /**
   * The deadlines of commits in flight, which can delay a read of their keys. Absent for reads from the server's feed,
   * because only the server commits in a followed range.
   */
  readonly deadlines?: Pick<CommitDeadlines, "overdueAt">;
  readonly isMerged?: IsMerged;
}

/** Reads keys. */
export class Reads {
  readonly #ports: StorePorts;
  readonly #memtables: ReadSources["memtables"];
  readonly #cache: ReadCache;
  readonly #segments: SegmentLookup;
  readonly #deadlines: ReadSources["deadlines"];
  readonly #isMerged: IsMerged | undefined;
  readonly #memory: MemoryRows = (range) =>
    this.#memtables.tables.map((table) => table.snapshot()(range, false));

  constructor({ ports, memtables, cache, segments, deadlines, isMerged }: ReadSources) {
    this.#isMerged = isMerged;
    this.#deadlines = deadlines;
    this.#ports = ports;
    this.#memtables = memtables;
    this.#cache = cache;
    this.#segments = segments;
  }

  /** Looks `key` up in memory, including the blocks of segments that the page cache gives at once. */
  tryGet(key: Key, range: CachedRange): Lookup {
    return this.#deadlines?.overdueAt(key) === undefined ? this.#inMemory(key, range) : UNKNOWN;
  }

  /**
   * The value of `key`, undefined if it is absent.
   *
   * @throws {@link ManifestDamagedError} `ERR_HOLDFAST_MANIFEST_DAMAGED`; {@link DeviceError}.
   */
  async get(key: Key, range: CachedRange): Promise<Uint8Array | undefined> {
    const overdue = this.#deadlines?.overdueAt(key);
    if (overdue !== undefined) await overdue;
    const retry = new StaleRetry(this.#ports, this.#segments);
    for (;;) {
      const known = this.#inMemory(key, range);
      if (known !== UNKNOWN) return known;
      const stamp = this.#cache.stamp;
      const { version, view } = this.#ports.manifest();
      try {
        const value = await this.#segments.get(key, view, this.#memory, this.#isMerged);
        const newer = this.#remembered(key, range);
        if (newer !== UNKNOWN) return newer;
        this.#cache.add(key, value, range, stamp);
        return value;
      } catch (error) {
        await retry.after(error, version);
      }
    }
  }

  #inMemory(key: Key, range: CachedRange): Lookup {
    const cache = this.#cache;
    const text = textIn(range, key);
    const byText = text === undefined ? UNKNOWN : cache.findText(text, range);
    if (byText !== UNKNOWN) return byText;
    const known = this.#remembered(key, range);
    const value =
      known === UNKNOWN ? this.#segments.tryGet(key, this.#ports.manifest().view.sourcesFor(key)) : known;
    if (value !== UNKNOWN && !cache.addText(text, value, range) && known === UNKNOWN)
      cache.add(key, value, range, cache.stamp);
    return value;
  }

  #remembered(key: Key, range: CachedRange): Lookup {
    const hash = hashKey(key);
    const fresh = this.#memtables.find(key, hash);
    return fresh === UNKNOWN ? this.#cache.find(key, range, hash) : fresh;
  }
}

/** The retry policy of one read that hits stale segments. */
export class StaleRetry {
  readonly #ports: StorePorts;
  readonly #segments: SegmentLookup;
  #staleVersion: bigint | undefined;
  #count = 0;

  constructor(ports: StorePorts, segments: SegmentLookup) {
    this.#ports = ports;
    this.#segments = segments;
  }

  /**
   * Fetches a newer manifest after a read through manifest `version` met a stale segment. Rethrows any other error.
   *
   * @throws {@link ManifestDamagedError} `ERR_HOLDFAST_MANIFEST_DAMAGED` when that version is still the newest.
   */
  async after(error: unknown, version: bigint): Promise<void> {
    if (!(error instanceof StaleSegmentError) || this.#count >= STALE_READS_MAX) throw error;
    if (this.#staleVersion === version) throw new ManifestDamagedError({ version }, { cause: error });
    this.#count += 1;
    this.#staleVersion = version;
    this.#segments.forget(error.facts.segment);
    await this.#ports.refreshManifest();
  }
}
