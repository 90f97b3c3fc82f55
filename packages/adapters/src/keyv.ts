/*
 * A store for Keyv: with a limit, it is a cache that drops its oldest entries when it is full.
 *
 * The store implements the interface of Keyv 5. Keyv 6 wraps such a store and passes it relative times too, as long as it declares
 * no `capabilities`.
 */
import { EventEmitter } from "node:events";
import { checkText, numberIn, type OptionChecks } from "@holdfast/environment/internal";
import { checkAwaited } from "@holdfast/item-store/internal";
import { pendingCalls } from "@holdfast/volume-node/light";
import { Keyv } from "keyv";
import type { ItemLifetimeOptions, Transaction } from "@holdfast/database";
import { checkLimit, type AdapterItems } from "@holdfast/database/internal";
import { KeySpace } from "./key-space.ts";
import { likeKeyv5 } from "./keyv-6.ts";
import { checksOf, IS_KEYV_5, type Method, READS, WRITES } from "./keyv-calls.ts";
import { OwnItems } from "./own-items.ts";
import { argumentsOf, type OtherOptions, type Source, SOURCE_OPTIONS, type SourceOptions } from "./source.ts";

/** Options of {@link KeyvHoldfast}. */
export interface KeyvHoldfastOptions extends SourceOptions {
  /**
   * The size limit of the dataset, for all namespaces together. The oldest entries are dropped to keep it. It is saved in the database, and `Infinity` removes it. A new dataset has no limit.
   */
  readonly limitBytes?: number | undefined;
}

/** Options of {@link createKeyv}. */
export interface CreateKeyvOptions extends KeyvHoldfastOptions {
  /** Keyv's option. */
  readonly namespace?: string | undefined;
  /** Keyv's option: the default time to live of an entry, in milliseconds. */
  readonly ttl?: number | undefined;
}

/** One entry of `setMany`. */
export interface KeyvHoldfastEntry {
  readonly key: string;
  readonly value: unknown;
  readonly ttl?: number | undefined;
}

interface Stored {
  /** The original key. It is stored only if the item key had to be hashed. */
  readonly key?: string;
  readonly value: unknown;
}

const OPTIONS: OptionChecks<KeyvHoldfastOptions> = { ...SOURCE_OPTIONS, limitBytes: checkLimit };

const CREATE_OPTIONS: OptionChecks<CreateKeyvOptions> = {
  ...OPTIONS,
  namespace: checkText,
  ttl: numberIn(0, Infinity),
};

/** An entry with a longer TTL, such as `Infinity`, never expires. */
const TTL_MS_MAX = 1000 * 365 * 86_400_000;

const SHARED_STORE =
  "this store already belongs to a Keyv, and has only one namespace, so two Keyv would clear each other: " +
  "give each Keyv a store of its own, as createKeyv does";

/**
 * A Keyv store that all processes share.
 *
 * @example
 * const cache = new Keyv(new KeyvHoldfast("./data"));
 */
export class KeyvHoldfast extends EventEmitter {
  readonly #opts = { dialect: "holdfast", url: "" };
  readonly #items: OwnItems<Stored>;
  #namespace: string | undefined;
  #isOfKeyv6 = false;
  /**
   * Keyv does not announce itself. Version 5 adds an error listener, assigns its namespace once, and then reads `opts`; a program may do the
   * first two as well. Version 6 reads `capabilities` and then adds the listener. This is the latest step of an unfinished sequence.
   */
  #step: "listener" | "namespace" | "capabilities" | undefined;
  /** Restored if the Keyv that has replaced it is refused. */
  #formerNamespace: string | undefined;
  #hasKeyv = false;

  constructor(options: KeyvHoldfastOptions);
  constructor(source: Source, options?: OtherOptions<KeyvHoldfastOptions>);
  constructor(first: Source | KeyvHoldfastOptions, second?: OtherOptions<KeyvHoldfastOptions>) {
    super();
    this.on("newListener", (event) => event === "error" && this.#noteErrorListener());
    const { source, dataset = "keyv", limitBytes, durability } = argumentsOf([first, second], OPTIONS);
    const limit = limitBytes === undefined ? {} : ({ limitBytes, whenFull: "drop-oldest" } as const);
    this.#items = new OwnItems({
      source,
      dataset,
      open: (db) => db.dataset<Stored>(dataset, { encoding: "json", durability, ...limit }),
    });
  }

  /**
   * Only Keyv 6 reads this property. The store uses that to detect the version, because the application may use a different copy of Keyv
   * than this module finds.
   */
  get capabilities(): undefined {
    this.#isOfKeyv6 = true;
    this.#step = "capabilities";
    return undefined;
  }

  /** The namespace, which Keyv assigns. */
  get namespace(): string | undefined {
    return this.#namespace;
  }

  set namespace(namespace: string | undefined) {
    if (!this.#isOfKeyv6) this.#step = this.#step === "listener" ? "namespace" : undefined;
    [this.#formerNamespace, this.#namespace] = [this.#namespace, namespace];
  }

  /** Keyv reads both fields. */
  get opts(): { readonly dialect: string; readonly url: string } {
    if (this.#step === "namespace") {
      if (this.#hasKeyv) this.#namespace = this.#formerNamespace;
      this.#admitKeyv();
    }
    return this.#opts;
  }

  /** Undefined for a miss. Its error is emitted too, because Keyv 5 takes it for a miss. */
  async get<Value>(key: string): Promise<Value | undefined> {
    try {
      const itemKey = this.#keys.itemKeyOf(key);
      const stored = await this.#use((items) => items.get(itemKey));
      // The caller declares the type of its entries.
      return stored?.value as Value | undefined;
    } catch (error) {
      if (!this.#isOfKeyv6) this.emit("error", error);
      throw error;
    }
  }

  /** The values in the order of the keys. */
  async getMany<Value>(keys: readonly string[]): Promise<(Value | undefined)[]> {
    const itemKeys = this.#itemKeysOf(keys);
    const found = await this.#use((items) => items.getMany(itemKeys));
    // The caller declares the type of its entries.
    return found.map((stored) => stored?.value as Value | undefined);
  }

  /** True if the key has an entry. */
  async has(key: string): Promise<boolean> {
    const itemKey = this.#keys.itemKeyOf(key);
    return await this.#use((items) => items.has(itemKey));
  }

  /** Returns for each key whether it has an entry. */
  async hasMany(keys: readonly string[]): Promise<boolean[]> {
    const itemKeys = this.#itemKeysOf(keys);
    return await this.#use((items) => Promise.all(itemKeys.map((key) => items.has(key))));
  }

  /** `ttl` is in milliseconds; without it, or with 0, the entry does not expire. */
  async set(key: string, value: unknown, ttl?: number): Promise<boolean> {
    checkAwaited("value", value);
    const keys = this.#keys;
    const itemKey = keys.itemKeyOf(key);
    const stored = keys.frameworkKey(itemKey) === undefined ? { key, value } : { value };
    await this.#use((items) => items.put(itemKey, stored, lifeOf(ttl)));
    return true;
  }

  /** Returns for each entry whether it was stored, and emits the errors of the entries that were not. */
  setMany(entries: readonly KeyvHoldfastEntry[]): Promise<boolean[]> & Promise<void> {
    const setOne = ({ key, value, ttl }: KeyvHoldfastEntry): Promise<boolean> =>
      this.set(key, value, ttl).catch((error: unknown) => {
        this.emit("error", error);
        return false;
      });
    // Keyv 5 declares that a store returns nothing, but passes the store's result on.
    return Promise.all(entries.map(setOne)) as Promise<boolean[]> & Promise<void>;
  }

  /** True if the key had an entry. */
  async delete(key: string): Promise<boolean> {
    const itemKey = this.#keys.itemKeyOf(key);
    return await this.#use((items) => take(items, itemKey));
  }

  /** True if each key had an entry. Keyv 6 gets an array with the answer for each key. */
  async deleteMany(keys: readonly string[]): Promise<boolean> {
    const itemKeys = this.#itemKeysOf(keys);
    const existed = await this.#use((items) => Promise.all(itemKeys.map((key) => take(items, key))));
    // The cast is needed because the class declares the store interface of Keyv 5.
    return this.#isOfKeyv6 ? (existed as unknown as boolean) : existed.every(Boolean);
  }

  /** Deletes the entries of the namespace. */
  async clear(): Promise<void> {
    const { prefix } = this.#keys;
    await this.#use((items) => items.deleteRange({ prefix }));
  }

  /** The keys and values of a namespace, by default of the store's own. */
  async *iterator<Value>(
    namespace: string | undefined = this.namespace,
  ): AsyncGenerator<[string, Awaited<Value>], void> {
    const keys = new KeySpace(namespace ?? "");
    const { entries, first } = await this.#use(async (items) => {
      const scan = items.scan({ prefix: keys.prefix });
      return { entries: scan, first: await scan.next() };
    });
    try {
      for (let step = first; step.done !== true; step = await entries.next()) {
        const { key, value } = step.value;
        // The caller declares the type of its entries.
        yield [keys.frameworkKey(key) ?? value.key ?? key, value.value as Awaited<Value>];
      }
    } finally {
      await entries.return();
    }
  }

  /** Waits for running calls, and closes the database if the store opened it. A process may also exit without calling it. */
  close(): Promise<void> {
    return this.#items.close();
  }

  /** Keyv's name for {@link close}. */
  disconnect(): Promise<void> {
    return this.close();
  }

  /** Throws a refusal at once, so that the caller's async function keeps nothing while Keyv passes on further calls. */
  #use<R>(work: (items: AdapterItems<Stored>) => Promise<R>): Promise<R> {
    const refusal = pendingCalls.errorOf("keyv");
    if (refusal !== undefined) throw refusal;
    return this.#items.use(work);
  }

  #noteErrorListener(): void {
    if (this.#step === "capabilities") this.#admitKeyv();
    else if (!this.#isOfKeyv6) this.#step = "listener";
  }

  #admitKeyv(): void {
    this.#step = undefined;
    if (this.#hasKeyv) throw new TypeError(SHARED_STORE);
    this.#hasKeyv = true;
  }

  get #keys(): KeySpace {
    return new KeySpace(this.namespace ?? "");
  }

  #itemKeysOf(keys: readonly string[]): readonly string[] {
    const space = this.#keys;
    return keys.map((key) => space.itemKeyOf(key));
  }
}

/** @alias */
export default KeyvHoldfast;

/**
 * Keyv 5 passes `set` to its store one microtask later than other calls, because it awaits the serialization. So a later `delete` would
 * overtake it. This store delays the other calls equally.
 */
class OrderedStore extends KeyvHoldfast {
  constructor(source: Source, options: OtherOptions<KeyvHoldfastOptions>) {
    super(source, options);
    // Hides `setMany`, which Keyv would forward even later than `set`. Keyv then falls back to its own `set`.
    Object.assign(this, { setMany: undefined });
  }

  override get<Value>(key: string): Promise<Value | undefined> {
    return Promise.resolve().then(() => super.get<Value>(key));
  }

  override getMany<Value>(keys: readonly string[]): Promise<(Value | undefined)[]> {
    return Promise.resolve().then(() => super.getMany<Value>(keys));
  }

  override has(key: string): Promise<boolean> {
    return Promise.resolve().then(() => super.has(key));
  }

  override hasMany(keys: readonly string[]): Promise<boolean[]> {
    return Promise.resolve().then(() => super.hasMany(keys));
  }

  override delete(key: string): Promise<boolean> {
    return Promise.resolve().then(() => super.delete(key));
  }

  override deleteMany(keys: readonly string[]): Promise<boolean> {
    return Promise.resolve().then(() => super.deleteMany(keys));
  }

  override clear(): Promise<void> {
    return Promise.resolve().then(() => super.clear());
  }

  override async *iterator<Value>(namespace?: string): AsyncGenerator<[string, Awaited<Value>], void> {
    await Promise.resolve();
    yield* super.iterator<Value>(namespace);
  }

  override close(): Promise<void> {
    return Promise.resolve().then(() => super.close());
  }
}

/**
 * Creates a Keyv with a new store. Unlike `new Keyv(store)` in Keyv 5, the result has `iterator`, and later calls never overtake a `set`
 * that was not awaited.
 *
 * @example
 * const cache = createCache({ stores: [createKeyv("./data")] });
 */
export function createKeyv(options: CreateKeyvOptions): Keyv;
export function createKeyv(source: Source, options?: OtherOptions<CreateKeyvOptions>): Keyv;
export function createKeyv(
  first: Source | CreateKeyvOptions,
  second?: OtherOptions<CreateKeyvOptions>,
): Keyv {
  const { source, dataset, limitBytes, durability, namespace, ttl } = argumentsOf(
    [first, second],
    CREATE_OPTIONS,
  );
  const store = new (IS_KEYV_5 ? OrderedStore : KeyvHoldfast)(source, { dataset, limitBytes, durability });
  const keyv = new Keyv({
    store,
    ...(namespace === undefined ? {} : { namespace }),
    ...(ttl === undefined ? {} : { ttl }),
  });
  if (!IS_KEYV_5) return likeKeyv5(keyv);
  const checked = checksOf(keyv);
  for (const name of READS.union(WRITES)) {
    const inherited: Method = (...words) => Reflect.get(Keyv.prototype, name).apply(keyv, words);
    if (name in keyv)
      Object.defineProperty(keyv, name, {
        value: checked(name, inherited),
        writable: true,
        configurable: true,
      });
  }
  // Keyv 5 provides `iterator` only for the stores that it knows by name.
  keyv.iterator = Reflect.get(keyv, "generateIterator").call(keyv, (name?: string) => store.iterator(name));
  return keyv;
}

/** Deletes an entry. True if there was one. */
function take(items: AdapterItems<Stored>, key: string): Promise<boolean> {
  const deleteIfFound = async (item: Transaction<Stored>): Promise<boolean> => {
    const isFound = await item.has(key);
    if (isFound) item.delete(key);
    return isFound;
  };
  return items.update(key, deleteIfFound, { isDeletion: true });
}

function lifeOf(ttl: number | undefined): ItemLifetimeOptions {
  if (typeof ttl !== "number" || ttl === 0 || !(ttl <= TTL_MS_MAX)) return {};
  return ttl < 0 ? { expiresAtMs: 0 } : { expiresMs: Math.ceil(ttl) };
}
