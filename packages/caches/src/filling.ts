/* The caches of one member, and the origins that it has opened for them. */
import type { Origin } from "@holdfast/environment";
import type { ObjectStore, ObjectStoreOptions, PlainStore } from "@holdfast/object-store/internal";
import type { CacheOptions } from "./cache-settings.ts";
import { CacheStore } from "./cache-store.ts";
import { DEFAULT_FILL_LIMITS, type FillLimits } from "./fill-limits.ts";
import { type CachePorts, MemberCache } from "./member-cache.ts";

/** Opens origins by their addresses. The member closes them. */
export interface OriginOpeners {
  /** Opens an address that the program has given. */
  readonly given: (address: string) => Origin;
  /** Opens an address that is stored on the volume. Undefined if this process must not contact it. */
  readonly stored: (address: string) => Origin | undefined;
}

/** The options of a member that concern caches. */
export interface FillingOptions {
  /** Without it, the member fetches only from origins that are passed as objects. */
  readonly origins?: OriginOpeners;
  readonly fillLimits?: Partial<FillLimits>;
}

/** The caches of one member. */
export class Filling {
  readonly #ports: CachePorts;
  readonly #openers: OriginOpeners | undefined;
  readonly #caches: Map<number, MemberCache> = new Map();
  readonly #opened: Readonly<Record<keyof OriginOpeners, Map<string, Origin | undefined>>> = {
    given: new Map(),
    stored: new Map(),
  };
  #closing: Promise<void> | undefined;

  constructor(options: FillingOptions & Omit<CachePorts, "limits">) {
    this.#ports = { ...options, limits: { ...DEFAULT_FILL_LIMITS, ...options.fillLimits } };
    this.#openers = options.origins;
  }

  /** Opens an origin that was given by its address. */
  withOrigin({ origin, ...others }: ObjectStoreOptions): CacheOptions {
    if (typeof origin !== "string") return { ...others, origin };
    if (this.#openers === undefined)
      throw new TypeError("options.origin must be an object: this member has no way to open an address");
    return { ...others, origin: this.#open("given", origin) };
  }

  /** The store itself, or the cache that builds on it. */
  storeOf(plain: PlainStore, options: CacheOptions): ObjectStore {
    const { settings } = plain.state;
    if (settings.note === undefined) return plain;
    if (this.#ports.ended.aborted) throw this.#ports.ended.reason;
    const cache = this.#caches.getOrInsertComputed(plain.id, () => new MemberCache(plain, this.#ports));
    cache.learn(settings);
    if (options.fetch !== false) {
      const origin = options.origin ?? cache.fetcher?.origin ?? this.#open("stored", settings.origin);
      if (origin !== undefined) cache.fetchFrom(origin);
    }
    return new CacheStore(cache, options);
  }

  /** Fails all waits, gives claims back and closes origins. Idempotent; never rejects. */
  close(error: Error): Promise<void> {
    this.#closing ??= this.#close(error);
    return this.#closing;
  }

  async #close(error: Error): Promise<void> {
    await Promise.all(Array.from(this.#caches.values(), (cache) => cache.close(error)));
    const origins = [...this.#opened.given.values(), ...this.#opened.stored.values()];
    for (const outcome of await Promise.allSettled(origins.map(async (origin) => origin?.close?.()))) {
      // Only log the error: the member must still leave cleanly.
      if (outcome.status === "rejected")
        this.#ports.log.warn(
          { event: "origin.not-closed", err: outcome.reason },
          "an origin could not be closed",
        );
    }
  }

  #open(how: keyof OriginOpeners, address: string | undefined): Origin | undefined {
    if (address === undefined) return undefined;
    const opened = this.#opened[how];
    return opened.getOrInsertComputed(address, () => this.#openers?.[how](address));
  }
}
