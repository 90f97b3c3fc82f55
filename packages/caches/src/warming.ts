/* Fetches a range of an object for later readers. */
import { ObjectError, type OpenObject, type WarmOptions } from "@holdfast/object-store";
import { roundDown } from "@holdfast/on-demand/internal";
import { isUnverified } from "./digest-checks.ts";
import type { MemberCache } from "./member-cache.ts";
import type { ObjectGaps } from "./object-gaps.ts";

/** An open object of a cache. */
export interface CachedObject {
  readonly object: OpenObject;
  readonly gaps: ObjectGaps;
}

/** Resolves when each byte of the range has been on the volume. The device is read only to compare a digest. */
export async function warmObject(
  cache: MemberCache,
  { object, gaps }: CachedObject,
  options: WarmOptions,
): Promise<void> {
  const { signal, onWait, onProgress } = options;
  const { client, limits } = cache.ports;
  const place = { store: cache.plain.name, name: object.name };
  const end = Math.min(object.size, Number(options.end ?? Infinity));
  const start = Math.min(end, Number(options.start ?? 0));
  const totalBytes = end - start;
  const { limitBytes = Infinity } = (await cache.state(options)).settings;
  if (totalBytes > limitBytes)
    throw new ObjectError(
      "ERR_HOLDFAST_OBJECT_STORE_FULL",
      place,
      `needs ${totalBytes} bytes at once, but the cache's limit is ${limitBytes}: raise the limit`,
    );
  let at = start;
  onProgress?.({ doneBytes: 0, totalBytes });
  if (totalBytes === object.size && isUnverified(gaps.head)) {
    for await (const { length } of object.stream({ signal, onWait })) {
      at += length;
      onProgress?.({ doneBytes: at, totalBytes });
    }
  }
  while (at < end) {
    const from = at;
    const { extents } = await client.locate({ object: gaps.head.id, start: at, end }, { place, signal });
    for (const { offset, bytes } of extents) if (offset <= at) at = Math.min(end, offset + bytes);
    const aheadEnd = Math.min(end, roundDown(at + limits.aheadBytesMax, limits.pieceBytesMax));
    if (at === from) await gaps.demand({ start: at, end: aheadEnd, runStart: start }, options);
    else onProgress?.({ doneBytes: at - start, totalBytes });
  }
}
