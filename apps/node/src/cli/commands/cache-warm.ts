/* `holdfast cache warm`. An object that fails does not keep the others from being fetched. */
import { OriginError } from "@holdfast/environment";
import {
  checkObjectName,
  type ListFolderOptions,
  ObjectError,
  type ObjectProgress,
  type ObjectStore,
} from "@holdfast/object-store/internal";
import { formatSize, NotFoundError, UsageError } from "@holdfast/text";
import { transferText, withByteProgress } from "../output/byte-progress.ts";
import { warnOfLeftOut } from "../output/left-out.ts";
import { type OriginFlags, withOrigin } from "../options/origin-flags.ts";
import { print, printError, printWarning } from "../output/output.ts";
import { type CallOptions, type StoreCommand, withStores } from "../reach/with-stores.ts";
import { openCache } from "./cache.ts";

/** The options of `warm`. */
export interface WarmFlags extends OriginFlags {
  readonly prefix?: string;
}

/** Concurrent fetches hide the round trips of small objects. */
const OBJECTS_AT_A_TIME = 8;

/** Fetches the named objects, or those with a prefix. */
export function runCacheWarm(
  command: StoreCommand,
  names: readonly string[],
  flags: WarmFlags,
): Promise<void> {
  const { store, isJson, isQuiet } = command;
  const { prefix } = flags;
  if (names.length > 0 === (prefix !== undefined))
    throw new UsageError(
      'give either names of objects or --prefix; --prefix "" selects everything that the origin lists',
    );
  for (const name of names) checkObjectName("a name", name);
  return withOrigin(flags, (origin) =>
    withStores(command, async (volume, options) => {
      const cache = await openCache(volume, store, { origin, signal: options.signal });
      const before = await cache.cacheStatus({ signal: options.signal });
      let leftOutCount = 0;
      const onLeftOut: ListFolderOptions["onLeftOut"] = (entry) => {
        leftOutCount += 1;
        warnOfLeftOut(isJson, entry);
      };
      const wanted = (async function* () {
        yield* new Set(names);
        if (prefix !== undefined)
          for await (const { name } of cache.list({ ...options, prefix, cached: false, onLeftOut }))
            yield name;
      })();
      const [{ failure: lastFailure, ...counts }, transfer] = await withByteProgress(
        store,
        command,
        (report) => warmAll(cache, wanted, { options, report, isJson }),
      );
      const { objectsCount, size } = counts;
      const failure = lastFailure ?? (leftOutCount === 0 ? undefined : incomplete(store, leftOutCount));
      if (objectsCount === 0)
        throw (
          failure ??
          new NotFoundError(
            `cache "${store}" lists no object that begins with "${prefix}"; an HTTP origin cannot be listed, so give names for it`,
          )
        );
      const line = `warmed ${objectsCount} ${objectsCount === 1 ? "object" : "objects"} of ${formatSize(size)}; fetched ${transferText(transfer)}`;
      await print(isJson, { store, ...counts, leftOutCount, ...transfer }, isQuiet ? [] : [line]);
      const { usedBytes, evictedBytes } = await cache.cacheStatus({ signal: options.signal });
      if (evictedBytes > before.evictedBytes && usedBytes < size)
        printWarning(
          isJson,
          `the cache holds only ${formatSize(usedBytes)} of that: raise its --limit, or free space on the volume`,
        );
      if (failure !== undefined) throw failure;
    }),
  );
}

function incomplete(store: string, count: number): Error {
  const names = count === 1 ? "1 name of its origin was" : `${count} names of its origin were`;
  return new NotFoundError(`cache "${store}" is incomplete: ${names} left out`);
}

interface Warming {
  readonly options: CallOptions;
  readonly report: (progress: ObjectProgress) => void;
  readonly isJson: boolean;
}

interface Outcome {
  objectsCount: number;
  failedCount: number;
  size: number;
  /** The last failure. Earlier ones are printed. */
  failure?: Error;
}

/** Progress counts only bytes that were missing, so that the rate is that of the origin. */
async function warmAll(
  cache: ObjectStore,
  names: AsyncGenerator<string>,
  { options, report, isJson }: Warming,
): Promise<Outcome> {
  const outcome: Outcome = { objectsCount: 0, failedCount: 0, size: 0 };
  let [doneBytes, totalBytes, isTotalKnown] = [0, 0, false];
  const warmOne = async (name: string): Promise<void> => {
    const before = await cache.stat(name, options);
    let filledBytes = before?.filledBytes ?? 0;
    totalBytes += (before?.size ?? 0) - filledBytes;
    const advanceTo = (bytes: number): void => {
      doneBytes += Math.max(0, bytes - filledBytes);
      filledBytes = Math.max(filledBytes, bytes);
      report({ doneBytes, totalBytes: isTotalKnown ? totalBytes : undefined });
    };
    const { size } = await cache.warm(name, {
      ...options,
      onProgress: (progress) => advanceTo(progress.doneBytes),
    });
    advanceTo(size);
    outcome.objectsCount += 1;
    outcome.size += size;
  };
  const noteFailure = (error: unknown): void => {
    if (!(
      error instanceof OriginError ||
      (error instanceof ObjectError && error.code !== "ERR_HOLDFAST_OBJECT_STORE_UNKNOWN")
    ))
      throw error;
    if (outcome.failure !== undefined) printError(isJson, outcome.failure);
    outcome.failure = error;
    outcome.failedCount += 1;
  };
  await Promise.all(
    Array.from({ length: OBJECTS_AT_A_TIME }, async () => {
      for await (const name of names) await warmOne(name).catch(noteFailure);
      isTotalKnown = true;
    }),
  );
  return outcome;
}
