/*
 * Reads the items of a store that no member has open, through its last manifest and without locks, journals or leases.
 *
 * A writer may start at any moment. The owner therefore checks the device after each read, before the result is returned. If no writer had
 * started by then, the result is valid. A scan needs that only for its first page: its point in time is then fixed, and checksums detect
 * overwritten segments.
 */
import {
  type BlockDevice,
  type Clock,
  checkLive,
  copyBytes,
  HoldfastError,
} from "@holdfast/environment/internal";
import { mergeCursors, StaleSegmentError } from "@holdfast/segment";
import type { Key, KeyRange } from "@holdfast/wire-format";
import { ReadCacheBudget } from "../caching/read-cache-budget.ts";
import { ManifestDamagedError, ScanExpiredError } from "../errors/store-errors.ts";
import { Lifetimes } from "../lifetimes/lifetimes.ts";
import type { ManifestView } from "@holdfast/compaction";
import { type Page, readPage } from "../reading/page.ts";
import type { ScanItem } from "../types/items.ts";
import { Past } from "../past/past.ts";
import { PastItems } from "../past/past-items.ts";
import type { PastPorts } from "../ports/past-ports.ts";
import type { ScanOptions } from "../scans/scan.ts";
import { ScanPace } from "../scans/scan-pace.ts";
import { SegmentLookup } from "../reading/segment-lookup.ts";

/** Options of {@link ItemsAtRest}. */
export interface ItemsAtRestOptions {
  readonly device: BlockDevice;
  readonly fsid: bigint;
  readonly clock: Clock;
  readonly manifest: { readonly version: bigint; readonly view: ManifestView };
  /** The caches to use, which the caller closes. By default, private caches are created. */
  readonly budget?: ReadCacheBudget | undefined;
  /** Without this port, snapshots cannot be read. */
  readonly past?: PastPorts;
  /** Resolves if no writer had started before the call. Its error replaces the result of the read. */
  readonly confirm: () => Promise<void>;
}

/** Reads the items of a volume that no member has open. */
export class ItemsAtRest {
  /** A snapshot never changes, so its reads need no check for a new writer. */
  readonly past: Past | undefined;
  /** No member has the volume open, so all ephemeral items have ended. */
  readonly lifetimes: Lifetimes;
  /** The one manifest that is read. */
  readonly fixedManifest: ItemsAtRestOptions["manifest"];
  readonly #options: ItemsAtRestOptions;
  readonly #pace: ScanPace = new ScanPace();
  readonly #segments: SegmentLookup;

  constructor(options: ItemsAtRestOptions) {
    this.#options = options;
    this.fixedManifest = options.manifest;
    this.#segments = new SegmentLookup({
      device: options.device,
      fsid: options.fsid,
      budget: options.budget ?? new ReadCacheBudget(),
    });
    this.lifetimes = new Lifetimes({ clock: options.clock });
    const items = new PastItems(this.#segments.readers);
    this.past =
      options.past &&
      new Past({
        ports: options.past,
        items,
        lifetimes: this.lifetimes,
        clock: options.clock,
        check: () => {},
      });
  }

  /** The value of a key, undefined if there is none. */
  async get(key: Key, signal?: AbortSignal): Promise<Uint8Array | undefined> {
    checkLive(signal, "the read");
    const { view } = this.#options.manifest;
    const value = await this.#confirmed(() => this.#segments.get(key, view));
    return value && copyBytes(value);
  }

  /** The items of a range in order, page by page. @throws {@link ScanExpiredError} if a new writer has used their space again. */
  async *scan(range: KeyRange, options: ScanOptions = {}): AsyncGenerator<readonly ScanItem[]> {
    const { isReverse = false, limit = Infinity, pageItemsMax = Infinity, signal } = options;
    const cursors = this.#segments.cursors(this.#options.manifest.view, { range, isReverse });
    const cursor = mergeCursors(cursors, { dropTombstones: false, isReverse, isByAge: true });
    for (let [missing, isFirst] = [limit, true]; missing > 0;) {
      checkLive(signal, "the scan");
      const read = (): Promise<Page> => readPage(cursor, Math.min(missing, pageItemsMax));
      const page = await (isFirst ? this.#confirmed(read) : this.#inSameReadView(read));
      if (this.#pace.isDueAfter(page)) await this.#options.clock.yield();
      missing -= page.items.length;
      isFirst &&= page.items.length === 0;
      if (page.items.length > 0) yield page.items;
      if (page.isLast) return;
    }
  }

  async #inSameReadView(read: () => Promise<Page>): Promise<Page> {
    try {
      return await read();
    } catch (cause) {
      return await this.#confirmed(() => Promise.reject(cause)).catch((error: unknown) => {
        const hasWriter = error instanceof HoldfastError && error.code === "ERR_HOLDFAST_NO_REST";
        if (!hasWriter) throw error;
        throw cause instanceof StaleSegmentError ? new ScanExpiredError({}, { cause }) : cause;
      });
    }
  }

  /** A new writer is reported before damage, because its writes may look like damage. */
  async #confirmed<T>(read: () => Promise<T>): Promise<T> {
    const { confirm, manifest } = this.#options;
    let result: T;
    try {
      result = await read();
    } catch (error) {
      await confirm();
      throw error instanceof StaleSegmentError
        ? new ManifestDamagedError({ version: manifest.version }, { cause: error })
        : error;
    }
    await confirm();
    return result;
  }
}
