/* A store with an origin (docs/copies/caches.md). Arguments have been checked before they arrive here. */
import { cancellable, hasCode, invariant, OriginError, unlessError } from "@holdfast/environment/internal";
import {
  type CacheStatus,
  type DeleteOptions,
  type FetchOptions,
  type FillOptions,
  type FolderEntry,
  type ListFolderOptions,
  type ListObjectsOptions,
  ObjectError,
  type ObjectHead,
  type ObjectInfo,
  ObjectRefusal,
  type ObjectStore,
  type ObjectStoreInfo,
  type OpenObject,
  type OpenObjectOptions,
  readByName,
  type ReadOptions,
  refusalError,
  storeInfo,
  streamByName,
  type WaitOptions,
  type WarmOptions,
} from "@holdfast/object-store/internal";
import {
  ActivityRequest,
  CacheActivity,
  CacheNote,
  cacheNoteOf,
  ClaimCommand,
  isFresh,
  maxAgeFor,
  noteOf,
  objectInfo,
} from "@holdfast/on-demand/internal";
import type { CacheOptions } from "./cache-settings.ts";
import { isUnverified } from "./digest-checks.ts";
import { wholeMs } from "./failures.ts";
import { folderEntries, limited, type ListingSources, objectsBelow } from "./listing.ts";
import type { MemberCache } from "./member-cache.ts";
import { ObjectGaps } from "./object-gaps.ts";
import { type CachedObject, warmObject } from "./warming.ts";

/** The most versions that one call tries while the origin keeps replacing the object. */
const VERSIONS_MAX = 3;

/** One handle of a cache. */
export class CacheStore implements ObjectStore {
  readonly name: string;
  readonly #cache: MemberCache;
  readonly #mayFetch: boolean;
  readonly #verifiesFirst: boolean;

  constructor(cache: MemberCache, { fetch = true, verify }: CacheOptions) {
    this.name = cache.plain.name;
    this.#cache = cache;
    this.#mayFetch = fetch;
    this.#verifiesFirst = verify === "first";
  }

  put(name: string): Promise<never> {
    return Promise.reject(refusalError(ObjectRefusal.wrongKind, { store: this.name, name }));
  }

  append(name: string): Promise<never> {
    return this.put(name);
  }

  async stat(name: string, options: FetchOptions = {}): Promise<ObjectInfo | undefined> {
    const maxAgeMs = await this.#cache.maxAgeMs(options);
    for (let hasAsked = false; ; hasAsked = true) {
      const head = await this.#cache.plain.head(name, options);
      if (head !== undefined && (hasAsked || this.#isFresh(head, maxAgeMs))) return objectInfo(name, head);
      if ((await this.#describe({ name, stale: head }, options)) !== undefined) return undefined;
    }
  }

  list(options: ListObjectsOptions = {}): AsyncIterableIterator<ObjectInfo> {
    if (this.#listsVolume(options)) return this.#cache.plain.list(options);
    return limited(objectsBelow(this.#sources(options), options), options.limit);
  }

  listFolder(prefix: string, options: ListFolderOptions = {}): AsyncIterableIterator<FolderEntry> {
    if (this.#listsVolume(options)) return this.#cache.plain.listFolder(prefix, options);
    return limited(folderEntries(this.#sources(options), prefix, options), options.limit);
  }

  async canList(options: FetchOptions = {}): Promise<boolean> {
    const { fetcher } = this.#cache;
    if (fetcher !== undefined) return fetcher.origin.list !== undefined;
    const wish = { name: "", after: "", mayFetch: this.#mayFetch, hasFallback: true };
    const { page, outage } = await this.#cache.wait(wish, options);
    if (outage === undefined) return page !== undefined;
    // No fetcher reaches the origin, so decide by its address: only web servers cannot list.
    return !/^https?:/.test(this.#cache.plain.state.settings.origin ?? "");
  }

  open(name: string, options: OpenObjectOptions = {}): Promise<OpenObject> {
    return withNewestVersion(async () => {
      const cached = await this.#open(name, options);
      try {
        if (await this.#mustNotKeep(cached.object, options)) await this.#unname(cached.object, options);
        if (this.#verifiesFirst && isUnverified(cached.gaps.head))
          await warmObject(this.#cache, cached, { signal: options.signal, onWait: options.onWait });
        return cached.object;
      } catch (error) {
        await cached.object.close();
        throw error;
      }
    });
  }

  read(name: string, options?: ReadOptions): Promise<Uint8Array> {
    return withNewestVersion(() => readByName(this, name, options));
  }

  async *stream(name: string, options?: ReadOptions): AsyncGenerator<Uint8Array, void, void> {
    // After its first chunk, a stream is bound to that version.
    const { first, rest } = await withNewestVersion(async () => {
      const chunks = streamByName(this, name, options);
      return { first: await chunks.next(), rest: chunks };
    });
    await using _ = rest;
    if (first.done !== true) yield first.value;
    yield* rest;
  }

  delete(name: string, options?: DeleteOptions): Promise<boolean> {
    return this.#cache.plain.delete(name, options);
  }

  usage(options?: WaitOptions): Promise<ObjectStoreInfo> {
    return this.#cache.plain.usage(options);
  }

  warm(name: string, options: WarmOptions = {}): Promise<ObjectInfo> {
    return withNewestVersion(async () => {
      const cached = await this.#open(name, options);
      await using _ = cached.object;
      if (await this.#mustNotKeep(cached.object, options))
        throw new OriginError(
          "ERR_HOLDFAST_ORIGIN_INVALID",
          `the origin forbids shared caches to keep ${JSON.stringify(name)}; give the cache a maximum age to keep it all the same`,
          { name },
        );
      await warmObject(this.#cache, cached, options);
      return objectInfo(name, (await this.#cache.plain.head(name, options)) ?? cached.gaps.head);
    });
  }

  async fill(options: FillOptions = {}): Promise<void> {
    const { fetcher } = this.#cache;
    if (fetcher === undefined || !this.#mayFetch)
      throw new ObjectError(
        "ERR_HOLDFAST_OBJECT_STORE_KIND",
        { store: this.name },
        "cannot be filled by this process: name its origin",
      );
    try {
      if (!cacheNoteOf(this.#cache.plain.state.settings).expectsFiller)
        await cancellable(this.#announceFiller(), options.signal, "filling");
    } catch (error) {
      if (!hasCode(error, "ERR_HOLDFAST_CANCELLED")) throw error;
    }
    await fetcher.fill(options);
  }

  async cacheStatus(options: WaitOptions = {}): Promise<CacheStatus> {
    const { link } = this.#cache;
    const state = await this.#cache.state(options);
    const activity = await link.request(
      ClaimCommand.activity,
      ActivityRequest.encode({ store: link.store }),
      options.signal,
    );
    const { origin, limitBytes, usedBytes, objectsCount } = storeInfo(state, 0);
    const { maxAgeMs } = cacheNoteOf(state.settings);
    return {
      origin,
      limitBytes,
      maxAgeMs: maxAgeMs === Number.MAX_SAFE_INTEGER ? Infinity : maxAgeMs,
      usedBytes,
      objectsCount,
      ...CacheActivity.decode(activity),
    };
  }

  async #announceFiller(): Promise<void> {
    const { name, settings } = await this.#cache.state({});
    const note = CacheNote.encode({ ...cacheNoteOf(settings), expectsFiller: true });
    await this.#cache.ports.client.putStore(
      { name, settings: { ...settings, note }, mayCreate: false, mayChange: true },
      { place: { store: name } },
    );
  }

  /** The sources for one listing. After an outage the listing uses only the volume, so that it waits once instead of once per folder. */
  #sources({ cached, onPartial }: ListFolderOptions): ListingSources {
    let isPartial = false;
    return {
      volume: this.#cache.plain,
      page: async (place, options) => {
        if (isPartial) return undefined;
        const wish = { ...place, mayFetch: this.#mayFetch, hasFallback: cached !== false };
        const { page, outage } = await this.#cache.wait(wish, options);
        if (outage === undefined) return page;
        isPartial = true;
        this.#cache.notePartial(place.name, outage.message);
        onPartial?.(outage.message);
        return undefined;
      },
    };
  }

  #listsVolume({ cached }: ListFolderOptions): boolean {
    const { fetcher } = this.#cache;
    return cached === true || (fetcher !== undefined && fetcher.origin.list === undefined);
  }

  #isFresh(head: ObjectHead, maxAgeMs: number | undefined, wanted: OpenObjectOptions = {}): boolean {
    const note = noteOf(head);
    const ageMs = maxAgeFor(note, { maxAgeMs, wantedAgeMs: wanted.maxAgeMs });
    return isFresh(note, ageMs, this.#cache.ports.clock.wallMs());
  }

  /** True if the origin forbids caching this object. A maximum age that the cache's owner has set overrides that. */
  async #mustNotKeep({ reuse }: ObjectInfo, options: WaitOptions): Promise<boolean> {
    return reuse === "never" && (await this.#cache.maxAgeMs(options)) === undefined;
  }

  /**
   * Removes the name of an open object, so that no later reader finds it. It is still filled, and its space is freed when it is closed or
   * its member dies.
   */
  async #unname({ name, version }: ObjectInfo, { signal }: WaitOptions): Promise<void> {
    await unlessError(
      this.#cache.plain.delete(name, { ifVersion: version, signal }),
      "ERR_HOLDFAST_OBJECT_VERSION",
    );
  }

  /** Fetches and records the origin's current version of a name. Resolves with the origin's error if it has no such object. */
  async #describe(
    { name, stale }: { readonly name: string; readonly stale: ObjectHead | undefined },
    options: OpenObjectOptions,
  ): Promise<ErrorOptions | undefined> {
    const refusesStale = options.allowStale === false;
    const hasStale = stale !== undefined && noteOf(stale).reuse === undefined && !refusesStale;
    const wish = { name, hasStale, refusesStale, wantedAgeMs: wholeMs(options.maxAgeMs) };
    try {
      await this.#cache.wait({ ...wish, mayFetch: this.#mayFetch }, options);
      return undefined;
    } catch (error) {
      if (hasCode(error, "ERR_HOLDFAST_ORIGIN_NOT_FOUND")) return { cause: error };
      throw error;
    }
  }

  /** A version that the caller names needs no confirmation by the origin. */
  async #open(name: string, options: OpenObjectOptions): Promise<CachedObject> {
    const { version } = options;
    const place = { store: this.name, name };
    const maxAgeMs = await this.#cache.maxAgeMs(options);
    for (let hasAsked = false; ; hasAsked = true) {
      const cached = await this.#openPresent(name, options);
      if (cached !== undefined) {
        const isCurrent = hasAsked || this.#isFresh(cached.gaps.head, maxAgeMs, options);
        if (version === undefined ? isCurrent : version === cached.object.version) return cached;
        await cached.object.close();
        if (isCurrent) throw refusalError(ObjectRefusal.otherVersion, place);
      }
      const missing = await this.#describe({ name, stale: cached?.gaps.head }, options);
      if (missing !== undefined)
        throw new ObjectError("ERR_HOLDFAST_OBJECT_UNKNOWN", place, "does not exist at the origin", missing);
    }
  }

  async #openPresent(name: string, { signal }: WaitOptions): Promise<CachedObject | undefined> {
    const made: { gaps?: ObjectGaps } = {};
    const gaps = (head: ObjectHead): ObjectGaps =>
      (made.gaps = new ObjectGaps(this.#cache, head, { name, mayFetch: this.#mayFetch }));
    try {
      const inner = await this.#cache.plain.open(name, { signal, gaps });
      invariant(made.gaps !== undefined, "an object of a cache is opened with its gaps");
      return { object: this.#cache.digests.guard(inner, made.gaps.head), gaps: made.gaps };
    } catch (error) {
      if (hasCode(error, "ERR_HOLDFAST_OBJECT_UNKNOWN")) return undefined;
      throw error;
    }
  }
}

/** Retries `work` if the origin has replaced or removed the version. The server has discarded that version by then. */
async function withNewestVersion<T>(work: () => Promise<T>): Promise<T> {
  for (let count = 1; ; count += 1) {
    try {
      return await work();
    } catch (error) {
      const isOutdated =
        hasCode(error, "ERR_HOLDFAST_ORIGIN_CHANGED") || hasCode(error, "ERR_HOLDFAST_ORIGIN_NOT_FOUND");
      if (!isOutdated || count === VERSIONS_MAX) throw error;
    }
  }
}
