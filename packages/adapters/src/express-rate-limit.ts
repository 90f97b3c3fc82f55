/*
 * A store for express-rate-limit: one counter for each client, which expires with its window.
 *
 * An update reads the count and the expiry atomically, so both belong to the same window. Hits that wait at one key
 * share a commit.
 */
import { type Cancel, checkText, numberIn, type OptionChecks } from "@holdfast/environment/internal";
import type { Transaction } from "@holdfast/database";
import { type Limiter, takePrefix } from "./default-prefix.ts";
import { KeySpace } from "./key-space.ts";
import { OwnItems } from "./own-items.ts";
import { argumentsOf, type OtherOptions, type Source, SOURCE_OPTIONS, type SourceOptions } from "./source.ts";

/** Options of {@link HoldfastStore}. */
export interface HoldfastStoreOptions extends SourceOptions {
  /**
   * Limiters with the same prefix share their counters. By default each limiter has its own prefix, built from its `windowMs`, its
   * `limit`, and its index among the limiters with the same values.
   */
  readonly prefix?: string | undefined;
}

/** A client's hits in its present window. */
export interface ClientHits {
  readonly totalHits: number;
  /** When the window ends. */
  readonly resetTime: Date;
}

/** The limiter options that the store uses. */
export interface LimiterOptions {
  readonly windowMs: number;
  readonly limit?: unknown;
}

type Step = 1 | -1;

const OPTIONS: OptionChecks<HoldfastStoreOptions> = { ...SOURCE_OPTIONS, prefix: checkText };

/** A century, so that the end of a window always fits into a `Date`. */
const WINDOW_MS_MAX = 100 * 365 * 86_400_000;

/**
 * Counts the hits of all processes together. Each limiter needs a store of its own.
 *
 * @example
 * app.use(rateLimit({ windowMs: 60_000, limit: 100, store: new HoldfastStore("./data") }));
 */
export class HoldfastStore {
  /** Distinguishes this limiter's counters from those of others. */
  prefix: string;
  /** The database and dataset within which the default prefix must be unique. Undefined if the prefix was given. */
  readonly #place: Omit<Limiter, "settings"> | undefined;
  readonly #items: OwnItems<number>;
  #windowMs: number | undefined;
  #releasePrefix: Cancel | undefined;

  constructor(options: HoldfastStoreOptions);
  constructor(source: Source, options?: OtherOptions<HoldfastStoreOptions>);
  constructor(first: Source | HoldfastStoreOptions, second?: OtherOptions<HoldfastStoreOptions>) {
    const {
      source,
      dataset = "express-rate-limit",
      prefix,
      durability,
    } = argumentsOf([first, second], OPTIONS);
    this.prefix = prefix ?? "";
    this.#place = prefix === undefined ? { source, dataset } : undefined;
    this.#items = new OwnItems({
      source,
      dataset,
      onlyCounts: true,
      open: (db) => db.dataset<number>(dataset, { encoding: "json", durability }),
    });
  }

  /** Called by express-rate-limit with the limiter's options. */
  init({ windowMs, limit }: LimiterOptions): void {
    numberIn(1, WINDOW_MS_MAX)("windowMs", windowMs);
    this.#windowMs = windowMs;
    if (this.#place === undefined) return;
    this.#releasePrefix?.();
    const settings = `${typeof limit === "number" ? limit : "some"}-in-${windowMs}ms`;
    const { prefix, release } = takePrefix({ ...this.#place, settings });
    this.prefix = prefix;
    this.#releasePrefix = release;
  }

  /** Returns a client's hits, or undefined if the client has no current window. */
  async get(key: string): Promise<ClientHits | undefined> {
    const itemKey = this.#itemKeyOf(key);
    return await this.#items.use((items) => items.update(itemKey, (item) => hitsOf(item, itemKey)));
  }

  /** Counts a hit. The first one begins the client's window. */
  increment(key: string): Promise<ClientHits> {
    return this.#count(key, 1);
  }

  /** Subtracts a hit. It does not start a window, or change when the current window ends. */
  async decrement(key: string): Promise<void> {
    await this.#count(key, -1);
  }

  /** Ends a client's window. */
  async resetKey(key: string): Promise<void> {
    const itemKey = this.#itemKeyOf(key);
    await this.#items.use((items) => items.delete(itemKey));
  }

  /** Ends the windows of all clients of this prefix. */
  async resetAll(): Promise<void> {
    const { prefix } = new KeySpace(this.prefix);
    await this.#items.use((items) => items.deleteRange({ prefix }));
  }

  /** Waits for running calls, and closes the database if the store opened it. A process may also exit without calling it. */
  close(): Promise<void> {
    this.#releasePrefix?.();
    return this.#items.close();
  }

  /** The framework's name for {@link close}. */
  shutdown(): Promise<void> {
    return this.close();
  }

  /**
   * Converts any key to a string, as the built-in store does. A key generator may return a numeric user id, or
   * undefined for a missing header.
   */
  #itemKeyOf(key: unknown): string {
    return new KeySpace(this.prefix).itemKeyOf(String(key));
  }

  async #count(clientKey: string, step: Step): Promise<ClientHits> {
    const [key, windowMs] = [this.#itemKeyOf(clientKey), this.#windowMs];
    if (windowMs === undefined) throw new TypeError("the store has no windowMs: pass it to rateLimit first");
    const count = async (item: Transaction<number>, nowMs: number): Promise<ClientHits> => {
      const before = await hitsOf(item, key);
      const totalHits = Math.max(0, (before?.totalHits ?? 0) + step);
      const endMs = before?.resetTime.getTime() ?? Math.ceil(nowMs + windowMs);
      if (totalHits !== (before?.totalHits ?? 0)) item.put(key, totalHits, { expiresAtMs: endMs });
      return { totalHits, resetTime: new Date(endMs) };
    };
    return await this.#items.useInSteps(async (items) => {
      const hit =
        step === 1
          ? await items.increment(key, 1, { expiresMs: Math.ceil(windowMs), withLifetime: true })
          : undefined;
      // A counter without an expiry was not written by this store. The update below restarts it with a new window.
      if (hit?.expiresAtMs !== undefined)
        return { totalHits: hit.value, resetTime: new Date(hit.expiresAtMs) };
      return await items.update(key, (item) => count(item, items.wallMs()), { isCounting: true });
    });
  }
}

/** @alias */
export default HoldfastStore;

async function hitsOf(transaction: Transaction<number>, key: string): Promise<ClientHits | undefined> {
  const totalHits = await transaction.get(key);
  const endMs = totalHits === undefined ? undefined : (await transaction.lifetime(key))?.expiresAtMs;
  return totalHits === undefined || endMs === undefined
    ? undefined
    : { totalHits, resetTime: new Date(endMs) };
}
