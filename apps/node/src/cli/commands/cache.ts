/* `holdfast cache create`, `status` and `drop`. */
import {
  type CacheStatus,
  ObjectError,
  type ObjectStore,
  type ObjectStoreOptions,
} from "@holdfast/object-store";
import { formatDuration, formatSize, parseDuration, parseSize, tableLines, UsageError } from "@holdfast/text";
import { withOrigin } from "../options/origin-flags.ts";
import { print } from "../output/output.ts";
import { type StoreCommand, type StoresCommand, withStores } from "../reach/with-stores.ts";
import type { StoresVolume } from "../reach/stores-volume.ts";
import { deleteObjects } from "./object-names.ts";

/** The options of `create`. */
export interface CreateFlags {
  readonly origin: string;
  readonly limit?: string;
  readonly maxAge?: string;
  readonly fillOnly?: boolean;
}

/** Creates a cache, without contacting its origin. */
export function runCacheCreate(command: StoreCommand, flags: CreateFlags): Promise<void> {
  const { store, isJson } = command;
  const { limit, maxAge, fillOnly = false } = flags;
  const limitBytes = limit === undefined ? undefined : limit === "none" ? Infinity : parseSize(limit);
  const maxAgeMs = maxAge === undefined ? undefined : parseAge(maxAge);
  return withOrigin(flags, (origin) =>
    withStores(command, async (volume, { signal }) => {
      const former = (await volume.objectStores({ signal })).find(({ name }) => name === store);
      const isNew = former === undefined;
      if (fillOnly && former?.origin !== undefined)
        throw new UsageError(`the volume already holds the origin of cache "${store}": drop the cache first`);
      const fetching = fillOnly ? { fetch: false } : { origin };
      const cache = await volume.objects(store, { ...fetching, limitBytes, maxAgeMs, signal });
      const status = await cache.cacheStatus({ signal });
      const source = status.origin === undefined ? "for fillers" : `of ${status.origin}`;
      await print(isJson, { ...documentOf(store, status), isNew }, [
        `${isNew ? "created" : "updated"} cache "${store}" ${source}`,
      ]);
    }),
  );
}

/** Shows one cache, or all. */
export function runCacheStatus(command: StoresCommand, store: string | undefined): Promise<void> {
  return withStores(command, async (volume, { signal }) => {
    const show = async (name: string): Promise<{ document: object; lines: readonly string[] }> => {
      const status = await (await openCache(volume, name, { signal })).cacheStatus({ signal });
      return { document: documentOf(name, status), lines: linesOf(name, status) };
    };
    if (store !== undefined) {
      const { document, lines } = await show(store);
      return print(command.isJson, document, lines);
    }
    const shown = [];
    for (const { name, isCache } of await volume.objectStores({ signal }))
      if (isCache) shown.push(await show(name));
    const lines = shown.flatMap((cache) => ["", ...cache.lines]).slice(1);
    return print(
      command.isJson,
      { caches: shown.map(({ document }) => document) },
      lines.length === 0 ? ["no caches"] : lines,
    );
  });
}

/** Deletes a cache, or the named objects in it. It needs no confirmation, because it refuses a store whose objects have no origin. */
export function runCacheDrop(command: StoreCommand, names: readonly string[]): Promise<void> {
  const { store, isJson } = command;
  return withStores(command, async (volume, { signal }) => {
    const cache = await openCache(volume, store, { signal });
    if (names.length > 0)
      return print(isJson, { store, ...(await deleteObjects(cache, names, { signal })) }, []);
    await volume.dropObjectStore(store, { signal });
    return print(isJson, { store }, [`dropped cache "${store}"`]);
  });
}

/** Opens a store that must exist and be a cache. */
export async function openCache(
  volume: StoresVolume,
  store: string,
  options: ObjectStoreOptions,
): Promise<ObjectStore> {
  const cache = await volume.objects(store, { ...options, create: false });
  if ((await cache.usage({ signal: options.signal })).isCache) return cache;
  throw new ObjectError(
    "ERR_HOLDFAST_OBJECT_STORE_KIND",
    { store },
    'is not a cache: "holdfast object --help" lists the commands for it',
  );
}

function parseAge(text: string): number {
  if (text === "forever") return Infinity;
  return /^\d+s?$/.test(text) ? 1000 * Number.parseInt(text, 10) : parseDuration(text);
}

function documentOf(store: string, status: CacheStatus): object {
  // JSON has no Infinity.
  return { store, ...status, ...(status.maxAgeMs === Infinity ? { maxAgeMs: "forever" } : {}) };
}

function linesOf(store: string, status: CacheStatus): readonly string[] {
  const { limitBytes, maxAgeMs, waitingCount } = status;
  const age =
    maxAgeMs === undefined
      ? "as the origin says"
      : maxAgeMs === Infinity
        ? "forever"
        : formatDuration(maxAgeMs);
  return tableLines([
    ["cache", store],
    ["origin", status.origin ?? "known to fillers only"],
    ["objects", String(status.objectsCount)],
    [
      "used",
      formatSize(status.usedBytes) + (limitBytes === undefined ? "" : ` of ${formatSize(limitBytes)}`),
    ],
    ["max age", age],
    ["fillers", String(status.fillersCount)],
    ["fetching", String(status.fetchingCount)],
    [
      "waiting",
      waitingCount === 0 ? "0" : `${waitingCount}, the longest for ${formatDuration(status.oldestWaitMs)}`,
    ],
    [
      "this term",
      `${formatSize(status.fetchedBytes)} fetched, ${formatSize(status.evictedBytes)} evicted, ` +
        `${status.retriesCount} retried, ${status.takeOversCount} taken over, ${status.damagedCount} damaged`,
    ],
    ...status.troubles.map(({ name, message, forMs }) => [
      "trouble",
      `"${name}" for ${formatDuration(forMs)}: ${message}`,
    ]),
  ]);
}
