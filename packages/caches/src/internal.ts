/* For the packages of this repository. Any release may change these names. */
export { type CacheOptions, cacheSettings } from "./cache-settings.ts";
export { DEFAULT_FILL_LIMITS } from "./fill-limits.ts";
export { Filling, type FillingOptions, type OriginOpeners } from "./filling.ts";
