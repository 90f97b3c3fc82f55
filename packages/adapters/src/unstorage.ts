/* A driver for unstorage, the storage of Nuxt and Nitro. It imports nothing of that package. */
import { isUtf8 } from "node:buffer";
import { checkText, isBytes, numberIn, type OptionChecks, utf8 } from "@holdfast/environment/internal";
import type { ItemLifetimeOptions, Items } from "@holdfast/database";
import { AdapterWatch } from "./adapter-watch.ts";
import { KeySpace } from "./key-space.ts";
import { OwnItems } from "./own-items.ts";
import { argumentsOf, type OtherOptions, type Source, SOURCE_OPTIONS, type SourceOptions } from "./source.ts";

/** Options of {@link holdfastDriver}. */
export interface HoldfastDriverOptions extends SourceOptions {
  /** Drivers with different bases have separate items. */
  readonly base?: string | undefined;
  /** The default time to live of an item, in seconds. Without this option, items do not expire. */
  readonly ttl?: number | undefined;
  /** Nitro passes the name of the driver on. */
  readonly driver?: string | undefined;
}

/** The options of a write that the driver reads. */
export interface WriteOptions {
  /** The time to live of the item, in seconds. With 0 the item does not expire. */
  readonly ttl?: number | undefined;
}

/** The calls that unstorage makes. */
export interface HoldfastDriver {
  readonly name: string;
  readonly flags: { readonly ttl: boolean };
  hasItem(key: string): Promise<boolean>;
  getItem(key: string): Promise<string | null>;
  getItemRaw(key: string): Promise<unknown>;
  /** `ttl` is the remaining lifetime in seconds, if the item expires. */
  getMeta(key: string): Promise<{ ttl?: number } | null>;
  setItem(key: string, value: string, options?: WriteOptions): Promise<void>;
  setItemRaw(key: string, value: unknown, options?: WriteOptions): Promise<void>;
  removeItem(key: string): Promise<void>;
  getKeys(base?: string): Promise<string[]>;
  clear(base?: string): Promise<void>;
  /** Calls `listener` for each change by any process. */
  watch(listener: (event: "update" | "remove", key: string) => void): Promise<() => Promise<void>>;
  dispose(): Promise<void>;
}

interface Stored {
  /** The original key. It is stored only if the item key had to be hashed. */
  readonly key?: string;
  readonly value: unknown;
}

const checkTtl = numberIn(0, Infinity);

const OPTIONS: OptionChecks<HoldfastDriverOptions> = {
  ...SOURCE_OPTIONS,
  base: checkText,
  ttl: checkTtl,
  driver: checkText,
};

/** An item with a longer TTL, such as `Infinity`, never expires. */
const TTL_MAX = 1000 * 365 * 86_400;

/**
 * Creates an unstorage driver whose items all processes share.
 *
 * @example
 * const storage = createStorage({ driver: holdfastDriver({ location: "./data" }) });
 */
export function holdfastDriver(options: HoldfastDriverOptions): HoldfastDriver;
export function holdfastDriver(source: Source, options?: OtherOptions<HoldfastDriverOptions>): HoldfastDriver;
export function holdfastDriver(
  first: Source | HoldfastDriverOptions,
  second?: OtherOptions<HoldfastDriverOptions>,
): HoldfastDriver {
  const {
    source,
    dataset = "unstorage",
    base = "",
    ttl = 0,
    durability,
  } = argumentsOf([first, second], OPTIONS);
  const keys = new KeySpace(base);
  const own = new OwnItems({
    source,
    dataset,
    open: (db) => db.dataset<Stored>(dataset, { encoding: "structured", durability }),
  });
  const watches = new Set<AdapterWatch<Stored>>();
  const read = async (key: string): Promise<unknown> =>
    (await own.use((items) => items.get(keys.itemKeyOf(key))))?.value ?? null;
  const write = async (key: string, value: unknown, options?: WriteOptions): Promise<void> => {
    const itemKey = keys.itemKeyOf(key);
    const stored = keys.frameworkKey(itemKey) === undefined ? { key, value } : { value };
    await own.use((items) => items.put(itemKey, stored, lifeOf(options?.ttl ?? ttl)));
  };
  const list = async (items: Items<Stored>, start: string): Promise<string[]> => {
    const found: string[] = [];
    for await (const { key, value } of items.scan({ prefix: keys.prefixOf(start) }))
      found.push(keys.frameworkKey(key) ?? value.key ?? key);
    return found.filter((key) => key.startsWith(start));
  };
  const remove = (items: Items<Stored>, key: string): Promise<void> => items.delete(keys.itemKeyOf(key));
  return {
    name: "holdfast",
    flags: { ttl: true },
    hasItem: (key) => own.use((items) => items.has(keys.itemKeyOf(key))),
    getItem: async (key) => decodedIfText(await read(key)),
    getItemRaw: read,
    async getMeta(key) {
      const life = await own.use((items) => items.lifetime(keys.itemKeyOf(key)));
      if (life === undefined) return null;
      return life.expiresMs === undefined ? {} : { ttl: life.expiresMs / 1000 };
    },
    setItem: write,
    setItemRaw: write,
    removeItem: (key) => own.use((items) => remove(items, key)),
    getKeys: (start = "") => own.useInSteps((items) => list(items, start)),
    async clear(start = "") {
      const prefix = keys.prefixOf(start);
      await own.useInSteps(async (items) => {
        if (prefix === keys.prefix + start) await items.deleteRange({ prefix });
        else await Promise.all((await list(items, start)).map((key) => remove(items, key)));
      });
    },
    async watch(listener) {
      const watch = new AdapterWatch(own, { prefix: keys.prefix }, ({ key: itemKey, value }) => {
        const key = keys.frameworkKey(itemKey) ?? value?.key;
        if (key !== undefined) listener(value === undefined ? "remove" : "update", key);
      });
      watches.add(watch);
      await watch.ready;
      return () => watch.close().finally(() => watches.delete(watch));
    },
    async dispose() {
      await Promise.all(Array.from(watches, (watch) => watch.close()));
      await own.close();
    },
  };
}

/** @alias */
export default holdfastDriver;

function lifeOf(ttl: number): ItemLifetimeOptions {
  checkTtl("ttl", ttl);
  return ttl === 0 || ttl > TTL_MAX ? {} : { expiresMs: Math.ceil(ttl * 1000) };
}

/** Decodes UTF-8 bytes that were stored raw, so that unstorage can parse them. Any other value is returned unchanged. */
function decodedIfText(value: unknown): string | null {
  // The driver interface allows only strings and null, but unstorage's own memory driver returns other values too.
  return (isBytes(value) && isUtf8(value) ? utf8.decode(value) : value) as string | null;
}
