/*
 * Reads a range of one moment, page by page.
 */
import {
  lifetimeAt,
  type ItemPosition,
  type PositionedCursor,
  StaleSegmentError,
} from "@holdfast/segment/internal";
import { compareBytes, type KeyRange } from "@holdfast/wire-format/internal";
import { ManifestDamagedError, ScanExpiredError } from "../errors/store-errors.ts";
import { ROW_BYTES } from "../memtable/item-table.ts";
import { type CachedRange, LOCK_PREFIX_BYTES } from "../keys/lock-ranges.ts";
import { COUNTED, hasValues, type Page, readPage, type ScanValues } from "../reading/page.ts";
import type { ScanItem } from "../types/items.ts";
import { hasUserKeyAt } from "../keys/user-key.ts";
import { ALL_KEYS, passed, rest } from "../keys/key-ranges.ts";
import type { ReadView } from "./read-view.ts";

/** How a range is read. */
export interface WalkOptions {
  readonly isReverse: boolean;
  /** If true, expired items and items without a valid user key are omitted. */
  readonly isLiving: boolean;
  readonly values?: ScanValues | undefined;
  /** Called for each item that is omitted because it has no valid user key. */
  readonly onKeyless?: ((valueBytes: number) => void) | undefined;
}

/** A paged read of one range at one moment. */
export class Walk {
  readonly readView: ReadView;
  readonly #options: WalkOptions;
  readonly #shows: ((position: ItemPosition) => boolean | Promise<boolean>) | undefined;
  /** The part of the range that is still to be read; undefined at the end. */
  #left: KeyRange | undefined;
  #cursor: PositionedCursor | undefined;
  /** This walk's remaining share of the read cache. */
  #keptBytesLeft: number;
  #hasOmitted = false;

  constructor(readView: ReadView, range: KeyRange, options: WalkOptions) {
    this.readView = readView;
    this.#options = options;
    this.#left = range;
    this.#keptBytesLeft = hasValues(options.values) ? readView.sources.cache.scanBytesMax : 0;
    this.#shows = options.isLiving ? (position) => this.#isShown(position) : undefined;
  }

  get isOver(): boolean {
    return this.#left === undefined;
  }

  /**
   * Reads the next page, which may be empty even before the end.
   * @throws {@link StaleSegmentError}; the next call reads the same items again.
   */
  async next(itemsMax: number): Promise<readonly ScanItem[]> {
    const { sources } = this.readView;
    const [left, { isReverse }] = [this.#left, this.#options];
    if (left === undefined) return [];
    const cursor = this.#cursor ?? this.readView.cursor(left, isReverse, this.#options.values);
    this.#cursor = undefined;
    const page = await readPage(cursor, itemsMax, this.#shows, this.#options.values);
    this.#cursor = cursor;
    sources.check();
    // A retry must begin behind the omitted rows. Otherwise it succeeds on them, and meets the same stale segment for ever.
    const last = page.readUpTo ?? page.items.at(-1)?.key;
    if (this.#options.values === "counted") {
      const key = page.readUpTo ?? (isReverse ? left.start : left.end);
      if (page.items.length > 0) page.items[page.items.length - 1] = { ...COUNTED, key };
    } else if (page.isLast) this.#keep(page, left);
    else if (last !== undefined) this.#keep(page, passed(left, last, isReverse));
    // Computed before the page is given out: the consumer may change its keys.
    this.#left = page.isLast ? undefined : rest(left, last, isReverse);
    if (sources.pace.isDueAfter(page)) await sources.ports.clock.yield();
    return page.items;
  }

  /** The remaining pages, up to `limit` items. None is empty. @throws as {@link inSameReadView}. */
  async *pages(limit: number, pageItemsMax: number): AsyncGenerator<readonly ScanItem[], void, void> {
    for (let missing = limit; missing > 0 && !this.isOver;) {
      const itemsMax = Math.min(missing, pageItemsMax);
      const items = await inSameReadView(this.readView, () => this.next(itemsMax));
      missing -= items.length;
      if (items.length > 0) yield items;
    }
  }

  #isShown(position: ItemPosition): boolean | Promise<boolean> {
    if (!hasUserKeyAt(position)) {
      this.#hasOmitted = true;
      this.#options.onKeyless?.(position.valueLength);
      return false;
    }
    const lifetime = lifetimeAt(position);
    const isAlive = lifetime === undefined || this.readView.isAlive(lifetime);
    if (isAlive !== true) this.#hasOmitted = true;
    return isAlive;
  }

  /**
   * Caches the lock ranges that a page covers completely, up to the walk's share of the cache. Ranges that are already cached count too,
   * so that repeating a scan does not take ever more. After an omitted row nothing is cached, because that row would seem absent.
   */
  #keep({ items }: Page, covered: KeyRange): void {
    const { sources, stamp } = this.readView;
    if (this.#hasOmitted || this.#keptBytesLeft <= 0 || stamp === undefined) return;
    const ordered = this.#options.isReverse ? items.toReversed() : items;
    let to = 0;
    for (const part of sources.ranges.knownWithin(covered)) {
      const { start, end } = part.range;
      while (isBeforeLock(ordered[to], start)) to += 1;
      const from = to;
      let sizeBytes = 0;
      for (let item = ordered[to]; item !== undefined && isInLock(item, start); item = ordered[to]) {
        sizeBytes += item.key.length + item.value.length + ROW_BYTES;
        to += 1;
      }
      const isWhole = compareBytes(covered.start, start) <= 0 && compareBytes(end, covered.end) <= 0;
      if (!isWhole || sizeBytes > this.#keptBytesLeft || !this.#hasOwnLock(part)) continue;
      this.#keptBytesLeft -= sizeBytes;
      sources.cache.addRange(ordered.slice(from, to), part, stamp);
    }
  }

  /** A range may be cached only under its own lock, because losing a span does not invalidate the cache (W19). */
  #hasOwnLock({ range }: CachedRange): boolean {
    const hold = this.readView.sources.ports.locks.tryAcquire(range, "read");
    hold?.release();
    return hold !== undefined;
  }
}

/**
 * Continues reading a read view of which the caller has already seen a part, so that it cannot switch to a newer one (W7). A read that meets
 * a stale segment is retried once, because the device may have returned wrong bytes.
 *
 * @throws {@link ScanExpiredError} `ERR_HOLDFAST_SCAN_EXPIRED`; {@link ManifestDamagedError} `ERR_HOLDFAST_MANIFEST_DAMAGED`.
 */
export async function inSameReadView<T>({ sources }: ReadView, read: () => Promise<T>): Promise<T> {
  // Several segments may fail, and in any order.
  const staleIds = new Set<bigint>();
  for (;;) {
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof StaleSegmentError)) throw error;
      const { segment } = error.facts;
      sources.segments.forget(segment);
      if (staleIds.has(segment)) throw await lossOf(sources, error);
      staleIds.add(segment);
    }
  }
}

/**
 * Chooses the error for an unreadable segment. If the newest manifest still lists it, it is damaged. Otherwise the scan
 * has expired.
 */
async function lossOf({ ports }: ReadView["sources"], cause: StaleSegmentError): Promise<Error> {
  await ports.refreshManifest();
  const { version, view } = ports.manifest();
  const isListed = view.sourcesIn(ALL_KEYS).some(({ id }) => id === cause.facts.segment);
  return isListed ? new ManifestDamagedError({ version }, { cause }) : new ScanExpiredError({}, { cause });
}

function isBeforeLock(item: ScanItem | undefined, lockStart: Uint8Array): boolean {
  return item !== undefined && !isInLock(item, lockStart) && compareBytes(item.key, lockStart) < 0;
}

function isInLock({ key }: ScanItem, lockStart: Uint8Array): boolean {
  return key[LOCK_PREFIX_BYTES - 1] === lockStart[LOCK_PREFIX_BYTES - 1];
}
