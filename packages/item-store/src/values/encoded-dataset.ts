/*
 * A view of a dataset with text keys and decoded values. It needs only the public calls, so it also wraps a client without the disk.
 */
import {
  checkFunction,
  isBytes,
  objectWith,
  ownBytes,
  type SignalOptions,
  wrongType,
} from "@holdfast/environment/internal";
import type { Bytes, Change, Entry, ItemRangeOptions, ScanOptions } from "../types/items.ts";
import type { ItemLifetime, LifetimeOptions, PutOptions, WriteOptions } from "../types/lifetimes.ts";
import { itemsOf } from "../scans/scan-steps.ts";
import type { Watcher, WatchEvent, WatchOptions } from "../types/watch.ts";
import { type Codec, codecOf, type Encoding } from "./codecs.ts";
import {
  decodeEntry,
  decodeLent,
  decodeValue,
  decodeValues,
  decodeWatcher,
  type EncodedEntry,
} from "./decoding.ts";
import { Expectation, type Expected, UnwritableExpectation } from "./expectation.ts";
import { putOptionsOf } from "../lifetimes/lifetime-arguments.ts";
import { checkAwaited } from "./slips.ts";
import type { ByteCalls, ByteTypes, ItemCalls } from "./item-calls.ts";
import { type GatedCodec, VALUE_GATE, type ValueGate } from "./value-gate.ts";
import type { PartOptions, TransactionPart } from "../types/transaction-part.ts";
import { encodeChanges } from "../writing/write-size.ts";

/**
 * The calls on items as bytes, which an encoded view of a dataset wraps. The view only reads the values from `pages`,
 * so they need not be copies.
 */
export type ByteItems = Pick<ByteCalls, Exclude<keyof ItemCalls<ByteTypes>, "transaction" | "watch">> &
  Partial<Pick<ByteCalls, "transaction" | "watch" | "view" | "pages">>;

/** One change in a batch of a view: a put if it has a value, and a deletion otherwise. */
export interface EncodedChange<T> extends LifetimeOptions {
  readonly key: string;
  readonly value?: T | undefined;
}

/** The operations available in a transaction of a view. They match those of `TransactionPart`. */
export interface EncodedTransaction<T> {
  get(key: string, options?: PartOptions): Promise<T | undefined>;
  getMany(keys: readonly string[], options?: PartOptions): Promise<(T | undefined)[]>;
  put(key: string, value: T, options?: PutOptions): void;
  delete(key: string, options?: PartOptions): void;
  scan(options?: ScanOptions): AsyncGenerator<EncodedEntry<T>, void, void>;
  count(options?: ItemRangeOptions): Promise<number>;
  deleteRange(options: ItemRangeOptions): Promise<number>;
  increment(key: string, by?: number, options?: WriteOptions): Promise<number>;
  lifetime(key: string, options?: PartOptions): Promise<ItemLifetime | undefined>;
}

/** The bytes of a value. @throws TypeError if the codec gives none. */
export function encodeWith<T>(codec: Codec<T>, value: T): Bytes {
  checkAwaited("value", value);
  const bytes: Bytes | undefined = codec.encode(value);
  // Undefined is rejected, because a batch would treat it as a deletion.
  if (bytes === undefined) throw wrongType("the result of encode", "a string or a Uint8Array", bytes);
  return bytes;
}

/** Wraps the expected value of `compareAndSet`; undefined means that the item must be missing. */
export function expectationOf<T>(codec: Codec<T>, expected: T | undefined): Expected | undefined {
  if (expected === undefined) return undefined;
  try {
    return new Expectation(codec, encodeWith(codec, expected));
  } catch (refusal) {
    return new UnwritableExpectation(codec, { expected, refusal });
  }
}

/**
 * Returns a transaction's calls for an encoded view of a dataset.
 * @param partOf - Returns the transaction's calls for the dataset that the view wraps.
 */
export function partOfView<T>(
  view: EncodedDataset<T>,
  partOf: (items: unknown) => TransactionPart,
): EncodedTransaction<T> {
  return within(view, partOf);
}

/** A change that names its dataset or view. */
type AddressedChange = (Change | EncodedChange<unknown>) & { readonly dataset: unknown };

/** Converts a change of a view to a change in bytes of the underlying dataset. Any other change is returned as it is. */
export function changeInBytes(change: AddressedChange): Change & { readonly dataset: unknown } {
  // The cast is safe, because only a view's change can have a value other than bytes.
  return change.dataset instanceof EncodedDataset
    ? inBytes(change.dataset, change)
    : (change as Change & AddressedChange);
}

interface EncodedTypes<T> {
  readonly key: string;
  readonly given: T;
  readonly found: T;
  readonly change: EncodedChange<T>;
  readonly entry: EncodedEntry<T>;
  readonly watcher: Watcher<WatchEvent<string, T>>;
  readonly transaction: EncodedTransaction<T>;
}

/** The reads of a dataset or of a transaction, whose options are `O`. */
interface Reads<O> {
  get(key: Bytes, options: O): Promise<Uint8Array | undefined>;
  getMany(keys: readonly Bytes[], options: O): Promise<(Uint8Array | undefined)[]>;
}

/** Assigned in the class's static block, because only code within the class can reach a view's private fields. */
let within: typeof partOfView;
let inBytes: (
  view: EncodedDataset<unknown>,
  change: AddressedChange,
) => Change & { readonly dataset: unknown };

/** A view of a {@link Dataset} with values in one encoding. Reading a value in another encoding rejects with `ERR_HOLDFAST_DECODING`. */
export class EncodedDataset<T> implements ItemCalls<EncodedTypes<T>> {
  readonly #items: ByteItems;
  readonly #codec: GatedCodec<T>;
  readonly #gate: ValueGate | undefined;

  static {
    within = (view, partOf) => view.#within(partOf(view.#items));
    inBytes = (view, change) => {
      // The fields are read by name, because a spread would miss the getters of a class.
      const { key, value, expiresMs, expiresAtMs, ephemeral } = change;
      return {
        ...change,
        dataset: view.#items,
        key,
        value: view.#given(value),
        expiresMs,
        expiresAtMs,
        ephemeral,
      };
    };
  }

  constructor(items: ByteItems, encoding: Encoding<T>) {
    this.#items = items;
    this.#codec = codecOf(encoding);
    this.#gate = this.#codec[VALUE_GATE];
  }

  get(key: string, options?: SignalOptions): Promise<T | undefined> {
    if (this.#gate?.isClosed() === true) return this.#get(this.#items, key, options);
    return (
      this.#items.view?.(key, (lent) => decodeLent(this.#codec, key, lent), options) ??
      this.#get(this.#items, key, options)
    );
  }

  getMany(keys: readonly string[], options?: SignalOptions): Promise<(T | undefined)[]> {
    return this.#getMany(this.#items, keys, options);
  }

  async put(key: string, value: T, options?: PutOptions): Promise<void> {
    await this.#items.put(key, this.#encode(value), options);
  }

  delete(key: string, options?: SignalOptions): Promise<void> {
    return this.#items.delete(key, options);
  }

  async batch(changes: readonly EncodedChange<T>[], options?: SignalOptions): Promise<void> {
    const encoded = encodeChanges(changes, (change, index) => {
      objectWith()(`changes[${index}]`, change);
      return { ...change, key: change.key, value: this.#given(change.value) };
    });
    await this.#items.batch(encoded, options);
  }

  /** Writes `value` if the stored value decodes to `expected`. The order of an object's fields does not count. */
  async compareAndSet(
    key: string,
    expected: T | undefined,
    value: T | undefined,
    options?: PutOptions,
  ): Promise<boolean> {
    const expectation = expectationOf(this.#codec, expected);
    const encoded = this.#given(value);
    // Copies the bytes, because a codec may reuse its array before a retry.
    const own = isBytes(encoded) ? ownBytes("value", encoded) : encoded;
    const swap = (bytes?: Uint8Array): Promise<boolean> =>
      this.#items.compareAndSet(key, bytes, own, options);
    const get = (): Promise<Uint8Array | undefined> =>
      this.#items.get(key, { signal: putOptionsOf(options).signal });
    return await (expectation?.swapIn({ get, swap }) ?? swap());
  }

  increment(key: string, by?: number, options?: WriteOptions): Promise<number> {
    return this.#items.increment(key, by, options);
  }

  lifetime(key: string, options?: SignalOptions): Promise<ItemLifetime | undefined> {
    return this.#items.lifetime(key, options);
  }

  count(options?: ItemRangeOptions): Promise<number> {
    return this.#items.count(options);
  }

  deleteRange(options: ItemRangeOptions): Promise<number> {
    return this.#items.deleteRange(options);
  }

  scan(options?: ScanOptions): AsyncGenerator<EncodedEntry<T>, void, void> {
    const pages = this.#items.pages?.(options);
    if (pages === undefined) return this.#entries(this.#items.scan(options), options);
    const gated = this.#gate?.isClosed() === true ? this.#gatedPages(pages, options) : pages;
    return itemsOf(gated, (entry) => decodeEntry(this.#codec, entry));
  }

  watch(options?: WatchOptions): Watcher<WatchEvent<string, T>> {
    if (this.#items.watch === undefined) throw new TypeError("these items do not support watches");
    return decodeWatcher(this.#codec, this.#items.watch(options), () => this.#settled(options));
  }

  async transaction<R>(
    run: (transaction: EncodedTransaction<T>) => Promise<R>,
    options?: SignalOptions,
  ): Promise<R> {
    checkFunction("run", run);
    if (this.#items.transaction === undefined) throw new TypeError("these items do not support transactions");
    return await this.#items.transaction((inner) => run(this.#within(inner)), options);
  }

  async #get<O>(from: Reads<O>, key: string, options: O): Promise<T | undefined> {
    const value = await from.get(key, options);
    const settling = value && this.#settled(options);
    if (settling !== undefined) await settling;
    return decodeValue(this.#codec, key, value);
  }

  async #getMany<O>(from: Reads<O>, keys: readonly string[], options: O): Promise<(T | undefined)[]> {
    const values = await from.getMany(keys, options);
    const settling = values.some((value) => value !== undefined) ? this.#settled(options) : undefined;
    if (settling !== undefined) await settling;
    return decodeValues(this.#codec, keys, values);
  }

  /** Call it after a value was found, and before it is decoded. @param options - Those of the read, which has checked them. */
  #settled(options: unknown): Promise<void> | undefined {
    return this.#gate?.isClosed() === true ? this.#gate.open(Object(options).signal) : undefined;
  }

  #within(inner: TransactionPart): EncodedTransaction<T> {
    return {
      get: (key, options) => this.#get(inner, key, options),
      getMany: (keys, options) => this.#getMany(inner, keys, options),
      put: (key, value, options) => inner.put(key, this.#encode(value), options),
      delete: (key, options) => inner.delete(key, options),
      scan: (options) => this.#entries(inner.scan(options), options),
      count: (options) => inner.count(options),
      deleteRange: (options) => inner.deleteRange(options),
      increment: (key, by, options) => inner.increment(key, by, options),
      lifetime: (key, options) => inner.lifetime(key, options),
    };
  }

  async *#entries(
    entries: AsyncIterable<Entry>,
    options: ScanOptions | undefined,
  ): AsyncGenerator<EncodedEntry<T>, void, void> {
    for await (const entry of entries) {
      const settling = this.#settled(options);
      if (settling !== undefined) await settling;
      yield decodeEntry(this.#codec, entry);
    }
  }

  async *#gatedPages(
    pages: AsyncIterable<readonly Entry[]>,
    options: ScanOptions | undefined,
  ): AsyncGenerator<readonly Entry[], void, void> {
    for await (const page of pages) {
      if (page.length > 0) await this.#settled(options);
      yield page;
    }
  }

  #given(value: T | undefined): Bytes | undefined {
    return value === undefined ? undefined : this.#encode(value);
  }

  #encode(value: T): Bytes {
    return encodeWith(this.#codec, value);
  }
}
