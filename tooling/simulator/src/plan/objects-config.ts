/*
 * The load on objects and caches in one run.
 */
import type { RandomStream } from "../world/random-stream.ts";

/** Who uses objects, and what goes wrong with them beside the faults of the run. */
export interface ObjectsConfig {
  /** Clients of a plain store. As many others keep its objects open. */
  readonly storeClientCount: number;
  readonly cacheClientCount: number;
  /** 0: the cache has no limit. */
  readonly cacheLimitBytes: number;
  readonly isOriginFailing: boolean;
  /** True: blocks of objects get damaged. */
  readonly isRotting: boolean;
}

/** The loads that can be asked for. */
export const OBJECT_LOADS = ["none", "store", "cache", "both"] as const;

/** One of {@link OBJECT_LOADS}. */
export type ObjectLoadKind = (typeof OBJECT_LOADS)[number];

/** A run without objects. */
export const NO_OBJECTS: ObjectsConfig = {
  storeClientCount: 0,
  cacheClientCount: 0,
  cacheLimitBytes: 0,
  isOriginFailing: false,
  isRotting: false,
};

const SEED_SHARE = 0.3;

/** Draws the load; `wished` decides its kind. */
export function drawObjects(random: RandomStream, wished: ObjectLoadKind | undefined): ObjectsConfig {
  const drawn = random.chance(SEED_SHARE) ? random.pick(["store", "cache", "both", "both"]) : "none";
  const kind = wished ?? drawn;
  if (kind === "none") return NO_OBJECTS;
  return {
    storeClientCount: kind === "cache" ? 0 : random.fork("store").between(2, 4),
    cacheClientCount: kind === "store" ? 0 : random.fork("cache").between(3, 6),
    // The least limit is below the size of some objects.
    cacheLimitBytes: random.fork("limit").pick([0, 0, 0, 500_000, 1_500_000]) ?? 0,
    isOriginFailing: random.fork("origin").chance(0.5),
    isRotting: random.fork("rot").chance(0.25),
  };
}
