/*
 * A store for Keyv: with a limit, it is a cache that drops its oldest entries when it is full.
 *
 * The store implements the interface of Keyv 5. Keyv 6 wraps such a store and passes it relative times too, as long as it declares
 * no `capabilities`.
 */
import { EventEmitter } from "node:events";
import { checkText, numberIn, type OptionChecks, wrongType } from "@holdfast/environment/internal";
import { checkAwaited } from "@holdfast/datasets/internal";
import { pendingCalls } from "@holdfast/memory-budget";
import { Keyv } from "keyv";
import { type AdapterItems, adapterItemsOf, checkLimit, type ItemLifetimeOptions } from "@holdfast/database";
import { likeKeyv5 } from "./keyv-6.ts";
import { checksOf, IS_KEYV_5, type Method, READS, WRITES } from "./keyv-calls.ts";
import { type Entries, KeyvEntries, type Stored, UpgradedEntries } from "./keyv-entries.ts";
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
  /** The namespace in which the opening has found no entry of Keyv 5. */
  #withoutFormer: string | undefined;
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
      open: async (db) => {
        const items = await db.dataset<Stored>(dataset, { encoding: "json", durability, ...limit });
        await this.#lookForFormer(adapterItemsOf(items));
        return items;
      },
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
      const stored = await this.#call((entries, items) => entries.get(items, key));
      // The caller declares the type of its entries.
      return stored?.value as Value | undefined;
    } catch (error) {
      if (!this.#isOfKeyv6) this.emit("error", error);
      throw error;
    }
  }

  /** The values in the order of the keys. */
  async getMany<Value>(keys: readonly string[]): Promise<(Value | undefined)[]> {
    const own = keysOf(keys);
    const found = await this.#call((entries, items) => entries.getMany(items, own));
    // The caller declares the type of its entries.
    return found.map((stored) => stored?.value as Value | undefined);
  }

  /** True if the key has an entry. */
  async has(key: string): Promise<boolean> {
    return await this.#call((entries, items) => entries.has(items, key));
  }

  /** Returns for each key whether it has an entry. */
  async hasMany(keys: readonly string[]): Promise<boolean[]> {
    const own = keysOf(keys);
    return await this.#call((entries, items) => Promise.all(own.map((key) => entries.has(items, key))));
  }

  /** `ttl` is in milliseconds; without it, or with 0, the entry does not expire. */
  async set(key: string, value: unknown, ttl?: number): Promise<boolean> {
    checkAwaited("value", value);
    await this.#call((entries, items) => entries.put(items, { key, value, life: lifeOf(ttl) }));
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
    return await this.#call((entries, items) => entries.take(items, key));
  }

  /** True if each key had an entry. Keyv 6 gets an array with the answer for each key. */
  async deleteMany(keys: readonly string[]): Promise<boolean> {
    const own = keysOf(keys);
    const existed = await this.#call((entries, items) =>
      Promise.all(own.map((key) => entries.take(items, key))),
    );
    // The cast is needed because the class declares the store interface of Keyv 5.
    return this.#isOfKeyv6 ? (existed as unknown as boolean) : existed.every(Boolean);
  }

  /** Deletes the entries of the namespace. */
  async clear(): Promise<void> {
    await this.#call((entries, items) => entries.clear(items));
  }

  /** The keys and values of a namespace, by default of the store's own. */
  async *iterator<Value>(
    namespace: string | undefined = this.namespace,
  ): AsyncGenerator<[string, Awaited<Value>], void> {
    const { entries, first } = await this.#use(async (items) => {
      const scan = this.#entriesOf(namespace).scan(items);
      return { entries: scan, first: await scan.next() };
    });
    try {
      for (let step = first; step.done !== true; step = await entries.next()) {
        const [key, { value }] = step.value;
        // The caller declares the type of its entries.
        yield [key, value as Awaited<Value>];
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

  #entriesOf(namespace: string | undefined): Entries {
    if (!this.#isOfKeyv6) return new KeyvEntries(namespace, 5);
    const isPlain = this.#withoutFormer === (namespace ?? "");
    return isPlain ? new KeyvEntries(namespace, 6) : new UpgradedEntries(namespace);
  }

  /** Runs a call on the entries of the namespace that the store has now. */
  #call<R>(work: (entries: Entries, items: AdapterItems<Stored>) => Promise<R>): Promise<R> {
    const namespace = this.#namespace;
    return this.#use((items) => work(this.#entriesOf(namespace), items));
  }

  /** Spares a namespace without entries of Keyv 5 the second place of each key. */
  async #lookForFormer(items: AdapterItems<Stored>): Promise<void> {
    const namespace = this.#namespace;
    if (this.#isOfKeyv6 && !(await new UpgradedEntries(namespace).isNeeded(items)))
      this.#withoutFormer = namespace ?? "";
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

/** A checked copy, because the call may wait for the opening. */
function keysOf(keys: readonly string[]): readonly string[] {
  for (const key of keys) if (typeof key !== "string") throw wrongType("key", "a string", key);
  return [...keys];
}

function lifeOf(ttl: number | undefined): ItemLifetimeOptions {
  if (typeof ttl !== "number" || ttl === 0 || !(ttl <= TTL_MS_MAX)) return {};
  return ttl < 0 ? { expiresAtMs: 0 } : { expiresMs: Math.ceil(ttl) };
}
