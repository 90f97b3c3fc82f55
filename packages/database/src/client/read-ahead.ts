/*
 * Prefetches what writes will read. Otherwise each write would read its record and its unique entries in separate round
 * trips.
 *
 * The writes first make a dry run, in which each unknown item reads as missing and is noted. The noted items are then
 * fetched together. A wrong guess costs only time, because the real run reads whatever is still missing.
 */
import type { Writes } from "@holdfast/collection";
import type { ItemLifetime } from "@holdfast/item-store/internal";
import { HEADER } from "../collection/called-store.ts";

/**
 * The most dry runs by which writes find the items to prefetch. The first finds the records and their new index
 * entries, and the second finds the lifetimes and the old entries.
 */
const REHEARSALS_MAX = 2;

/** @param bodies - They must not call code of the program. */
export async function readAhead(
  items: Writes,
  bodies: readonly ((items: Writes) => Promise<unknown>)[],
): Promise<Writes> {
  const values = new Map<string, Uint8Array | undefined>();
  for (const key of HEADER) values.set(key, await items.get(key));
  const lifetimes = new Map<string, ItemLifetime | undefined>();
  for (let count = 0, isGuessed = true; isGuessed && count < REHEARSALS_MAX; count += 1) {
    const wanted = { values: new Set<string>(), lifetimes: new Set<string>() };
    const guess = (key: string): Uint8Array | undefined => {
      if (!values.has(key)) wanted.values.add(key);
      return values.get(key);
    };
    const rehearsal: Writes = {
      ...items,
      get: async (key) => guess(key),
      getMany: async (keys) => keys.map(guess),
      async lifetime(key) {
        wanted.lifetimes.add(key);
        return { ephemeral: false };
      },
      put: () => {},
      delete: () => {},
    };
    // This is a dry run that only finds the keys to prefetch. Its errors are ignored, because the real writes report
    // them.
    await Promise.allSettled(bodies.map((body) => body(rehearsal)));
    await Promise.all([
      ...Array.from(wanted.values, async (key) => values.set(key, await items.get(key))),
      ...Array.from(wanted.lifetimes, async (key) => lifetimes.set(key, await items.lifetime(key))),
    ]);
    isGuessed = [...wanted.values].some((key) => values.get(key) !== undefined);
  }
  const get = async (key: string): ReturnType<Writes["get"]> =>
    values.has(key) ? values.get(key) : await items.get(key);
  const forget = (key: string): void => {
    values.delete(key);
    lifetimes.delete(key);
  };
  return {
    ...items,
    get,
    getMany: (keys) => Promise.all(keys.map(get)),
    lifetime: async (key) => (lifetimes.has(key) ? lifetimes.get(key) : await items.lifetime(key)),
    put(key, value, options) {
      forget(key);
      items.put(key, value, options);
    },
    delete(key) {
      forget(key);
      items.delete(key);
    },
  };
}
