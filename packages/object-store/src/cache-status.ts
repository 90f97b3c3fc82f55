/** Why a request of a cache waits. */
export type CacheWaitReason = "no-fetcher" | "origin" | "space" | "poison" | "busy";

/** A long wait of a request to a cache. */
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

/** The contents and activity of a cache. `fetchedBytes` and the counters after it restart at 0 when the server changes. */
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
