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
import { type Page, readPage } from "../reading/page.ts";
import type { ScanItem } from "../types/items.ts";
import { hasUserKeyAt } from "../keys/user-key.ts";
import { ALL_KEYS, passed, rest } from "../keys/key-ranges.ts";
import type { Moment } from "./moment.ts";

/** How a range is read. */
export interface WalkOptions {
  readonly isReverse: boolean;
  /** True: only the items that users see. It leaves out those that have ended, and those that no user key names. */
  readonly isLiving: boolean;
  /** "lent": the caller only reads the values, which saves copying them. */
  readonly values?: "copied" | "lent" | undefined;
  /** Told of each item that is left out because no user key names it. */
  readonly onKeyless?: ((valueBytes: number) => void) | undefined;
}

/** One walk. */
export class Walk {
  readonly moment: Moment;
  readonly #options: WalkOptions;
  readonly #shows: ((position: ItemPosition) => boolean | Promise<boolean>) | undefined;
  /** Undefined at the end. */
  #left: KeyRange | undefined;
  #cursor: PositionedCursor | undefined;
  /** This walk's remaining share of the read cache. */
  #keptBytesLeft: number;
  #hasOmitted = false;

  constructor(moment: Moment, range: KeyRange, options: WalkOptions) {
    this.moment = moment;
    this.#options = options;
    this.#left = range;
    this.#keptBytesLeft = moment.sources.cache.scanBytesMax;
    this.#shows = options.isLiving ? (position) => this.#isShown(position) : undefined;
  }

  get isOver(): boolean {
    return this.#left === undefined;
  }

  /** The next items, which may be none before the end. @throws {@link StaleSegmentError}; the next call reads the same items again. */
  async next(itemsMax: number): Promise<readonly ScanItem[]> {
    const { sources } = this.moment;
    const [left, { isReverse }] = [this.#left, this.#options];
    if (left === undefined) return [];
    const cursor = this.#cursor ?? this.moment.cursor(left, isReverse);
    this.#cursor = undefined;
    const page = await readPage(cursor, itemsMax, this.#shows, this.#options.values);
    this.#cursor = cursor;
    sources.check();
    const last = page.items.at(-1)?.key;
    if (page.isLast) this.#keep(page, left);
    else if (last !== undefined) this.#keep(page, passed(left, last, isReverse));
    // Computed before the page is given out: the consumer may change its keys.
    this.#left = page.isLast ? undefined : rest(left, last, isReverse);
    if (sources.pace.isDueAfter(page)) await sources.ports.clock.yield();
    return page.items;
  }

  /** The remaining pages, up to `limit` items. None is empty. @throws as {@link inSameMoment}. */
  async *pages(limit: number, pageItemsMax: number): AsyncGenerator<readonly ScanItem[], void, void> {
    for (let missing = limit; missing > 0 && !this.isOver;) {
      const itemsMax = Math.min(missing, pageItemsMax);
      const items = await inSameMoment(this.moment, () => this.next(itemsMax));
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
    const isAlive = lifetime === undefined || this.moment.isAlive(lifetime);
    if (isAlive !== true) this.#hasOmitted = true;
    return isAlive;
  }

  /**
   * Caches the lock ranges that a page has whole, until the walk has filled its share. What is cached already counts, so that a repeated
   * scan does not fill share after share. A row that was left out must not pass for absent.
   */
  #keep({ items }: Page, covered: KeyRange): void {
    const { sources, stamp } = this.moment;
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

  /** W19: only the loss of a range's own lock drops it from the cache. */
  #hasOwnLock({ range }: CachedRange): boolean {
    const hold = this.moment.sources.ports.locks.tryAcquire(range, "read");
    hold?.release();
    return hold !== undefined;
  }
}

/**
 * W7: makes a read of a moment of which the caller has seen a part, so that no other moment will do. A read that meets a stale segment is
 * repeated once, because the device may have returned wrong bytes.
 *
 * @throws {@link ScanExpiredError} `ERR_HOLDFAST_SCAN_EXPIRED`; {@link ManifestDamagedError} `ERR_HOLDFAST_MANIFEST_DAMAGED`.
 */
export async function inSameMoment<T>({ sources }: Moment, read: () => Promise<T>): Promise<T> {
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

/** A segment that the newest manifest still lists has not lost its space. */
async function lossOf({ ports }: Moment["sources"], cause: StaleSegmentError): Promise<Error> {
  await ports.refreshManifest();
  const { version, view } = ports.manifest();
  const isListed = view.sourcesIn(ALL_KEYS).some(({ id }) => id === cause.facts.segment);
  return isListed ? new ManifestDamagedError(version, { cause }) : new ScanExpiredError({ cause });
}

function isBeforeLock(item: ScanItem | undefined, lockStart: Uint8Array): boolean {
  return item !== undefined && !isInLock(item, lockStart) && compareBytes(item.key, lockStart) < 0;
}

function isInLock({ key }: ScanItem, lockStart: Uint8Array): boolean {
  return key[LOCK_PREFIX_BYTES - 1] === lockStart[LOCK_PREFIX_BYTES - 1];
}
