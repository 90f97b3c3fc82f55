/* Which store is a cache, and of which origin. Both are decided when the store is created. */
import {
  isSameOrigin,
  type Origin,
  ORIGIN_ADDRESS_BYTES_MAX,
  outOfRange,
  utf8,
} from "@holdfast/environment/internal";
import { ObjectError, type ObjectStoreOptions, type StoreSettings } from "@holdfast/object-store";
import { CacheNote, cacheNoteOf } from "@holdfast/on-demand/internal";
import { wholeMs } from "./failures.ts";

/** The options of a store, with the origin opened. */
export interface CacheOptions extends ObjectStoreOptions {
  readonly origin?: Origin | undefined;
}

/** The origin and the note that a store is to have. `stored` is undefined for a new store. */
export function cacheSettings(
  store: string,
  stored: StoreSettings | undefined,
  { origin, maxAgeMs, fetch }: CacheOptions,
): StoreSettings {
  const refuse = (predicate: string): ObjectError =>
    new ObjectError("ERR_HOLDFAST_OBJECT_STORE_KIND", { store }, predicate);
  const isCache = stored === undefined ? origin !== undefined || fetch === false : stored.note !== undefined;
  if (!isCache) {
    if (origin !== undefined) throw refuse("exists and is not a cache: drop it, or choose another name");
    if (maxAgeMs !== undefined) throw refuse("has no origin, so it cannot have a maximum age");
    return {};
  }
  const address = origin?.address;
  if (address !== undefined && utf8.encode(address).length > ORIGIN_ADDRESS_BYTES_MAX)
    throw outOfRange("origin.address", `at most ${ORIGIN_ADDRESS_BYTES_MAX} bytes`, address);
  // Two origins may use the same version for different bytes.
  if (address !== undefined && stored?.origin !== undefined && !isSameOrigin(address, stored.origin))
    throw refuse(`is a cache of ${stored.origin}, not of ${address}: drop it, or choose another name`);
  const note = cacheNoteOf(stored ?? {});
  return {
    origin: stored === undefined ? address : stored.origin,
    note: CacheNote.encode({ ...note, maxAgeMs: wholeMs(maxAgeMs) ?? note.maxAgeMs }),
  };
}
