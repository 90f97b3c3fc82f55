/** Why a request of a cache waits. */
export type CacheWaitReason = "no-fetcher" | "origin" | "space" | "poison" | "busy";

/** A wait that lasts. */
export interface CacheWait {
  readonly reason: CacheWaitReason;
  readonly message: string;
  readonly waitedMs: number;
}

/** An object whose readers wait. */
export interface CacheTrouble {
  readonly name: string;
  readonly reason: CacheWaitReason;
  readonly message: string;
  readonly forMs: number;
}

/** What a cache holds and does. The counters from `fetchedBytes` on start at 0 with each server. */
export interface CacheStatus {
  readonly origin: string | undefined;
  readonly limitBytes: number | undefined;
  readonly maxAgeMs: number | undefined;
  readonly usedBytes: number;
  readonly objectsCount: number;
  readonly fillersCount: number;
  readonly fetchingCount: number;
  readonly waitingCount: number;
  readonly oldestWaitMs: number;
  readonly fetchedBytes: number;
  readonly evictedBytes: number;
  readonly retriesCount: number;
  readonly takeOversCount: number;
  readonly damagedCount: number;
  readonly troubles: readonly CacheTrouble[];
}
