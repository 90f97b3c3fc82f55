/* The reads of records by their keys. A collection, a transaction and a snapshot share them. */
import {
  checkText,
  optionsOf,
  SIGNAL_OPTIONS,
  type SignalOptions,
  wrongType,
} from "@holdfast/environment/internal";
import type { ItemLifetime } from "@holdfast/item-store";
import type { Declared } from "./declared.ts";
import { infosOf, named, readIndexes } from "./definitions.ts";
import { countMatches, isMatch, readLimitOf, readMatches, type Stretch, withinOneCall } from "./filter.ts";
import { CollectionIndex } from "./index-reader.ts";
import type { WritableIndex } from "./index-writer.ts";
import { decodeRecord, itemKeyOf, recordKeyOf } from "./layout.ts";
import { pageOptionsOf, RECORD_PAGE, RECORD_QUERY } from "./options.ts";
import { pageOf } from "./pages.ts";
import type { Item, ReadAccess, Reads } from "./ports.ts";
import { afterCursor, rangeOfRecords, readPage, scanSpan, spanOfRecords } from "./ranges.ts";
import type {
  CursorOptions,
  FilterOptions,
  IndexDeclarations,
  IndexInfo,
  KeyedRecord,
  KnownIndexes,
  RecordPage,
  RecordRange,
  ValuesOf,
} from "./types.ts";

/**
 * The result type of `by`, which is declared once for readers and writers. If the writer overrode `by`, a handle with
 * typed indexes would not be assignable to one without.
 */
type IndexOf<Handle, T, Values extends readonly unknown[]> = "deleteRange" extends keyof Handle
  ? WritableIndex<T, Values>
  : CollectionIndex<T, Values>;

/** The reads of a collection. Keys are text of 1 to 1,023 bytes. */
export class RecordReader<T = unknown, Indexes extends KnownIndexes = IndexDeclarations<T>> {
  /** The name of the collection, and of its dataset. */
  readonly name: string;
  readonly #access: ReadAccess;
  readonly #declared: readonly Declared[];
  readonly #indexes: Map<string, CollectionIndex> = new Map();

  /** @hidden Only other packages of Holdfast call it. */
  constructor(access: ReadAccess, declared: readonly Declared[]) {
    this.name = access.name;
    this.#access = access;
    this.#declared = declared;
  }

  /** The queries of an index. That of a handle which can write also has `deleteRange`. */
  by<Name extends keyof Indexes & string>(
    index: Name,
  ): IndexOf<this, T, ValuesOf<T, Indexes[Name]["fields"]>>;
  by(index: string): unknown {
    const known = this.#indexes.get(index);
    if (known !== undefined) return known;
    checkText("index", index);
    const made = this.indexNamed(index);
    // Only declared indexes are cached. Other names may come from user input, so their number is unbounded.
    if (named(this.#declared, index) !== undefined) this.#indexes.set(index, made);
    return made;
  }

  /** The record of a key, or undefined if there is none. */
  get(key: string, options?: SignalOptions): Promise<T | undefined> {
    return this.#read("get", options, async (items) => {
      const itemKey = itemKeyOf(key);
      const value = await items.get(itemKey, signalOptionsOf(options));
      return value && this.#recordOf({ key: itemKey, value }).value;
    });
  }

  /** The records that several keys have at one moment, in the order of `keys`. */
  getMany(keys: readonly string[], options?: SignalOptions): Promise<(T | undefined)[]> {
    return this.#read("getMany", options, async (items) => {
      if (!Array.isArray(keys)) throw wrongType("keys", "an array", keys);
      const itemKeys = Array.from(keys, (key: string) => itemKeyOf(key));
      const values = await items.getMany(itemKeys, signalOptionsOf(options));
      return values.map((value, at) => value && this.#recordOf({ key: itemKeys[at] ?? "", value }).value);
    });
  }

  /** True if the key has a record. */
  has(key: string, options?: SignalOptions): Promise<boolean> {
    return this.#read(
      "has",
      options,
      async (items) => (await items.lifetime(itemKeyOf(key), signalOptionsOf(options))) !== undefined,
    );
  }

  /** The remaining lifetime of a record, or undefined if there is no such record. */
  lifetime(key: string, options?: SignalOptions): Promise<ItemLifetime | undefined> {
    return this.#read("lifetime", options, (items) =>
      items.lifetime(itemKeyOf(key), signalOptionsOf(options)),
    );
  }

  /** Iterates over the records in key order, as they were when the iteration began. */
  async *scan(options?: RecordRange & FilterOptions<T>): AsyncGenerator<KeyedRecord<T>, void, void> {
    const { first, rest, filter, limit } = await this.#read("scan", options, async (items) => {
      const { filter, limit = Infinity, ...range } = optionsOf(options, RECORD_QUERY);
      const scan = items.scan(rangeOfRecords({ ...range, limit: readLimitOf({ filter, limit }) }));
      return { first: await scan.next(), rest: scan, filter, limit };
    });
    await using _ = rest;
    for (let [step, count] = [first, 0]; step.done !== true; step = await rest.next()) {
      const record = this.#recordOf(step.value);
      if (filter !== undefined && !isMatch(filter, record)) continue;
      yield record;
      if ((count += 1) === limit) return;
    }
  }

  /** Reads some records in key order. */
  page(options: RecordRange & FilterOptions<T> & CursorOptions): Promise<RecordPage<T>> {
    const access = this.#access;
    return access.call("page", options, async () => {
      const { filter, ...own } = pageOptionsOf(options, RECORD_PAGE);
      return await withinOneCall(access, async (steps) =>
        pageOf(own, (request) => {
          const range = { ...own, ...request };
          if (filter !== undefined)
            return readMatches((limit) => this.#stretches(steps, { ...range, limit }), { ...own, filter });
          return steps.direct(async (items) => {
            const order = spanOfRecords(this.name, range);
            const { found, hasMore } = await readPage(items, order, range);
            const matches = found.map((item) => ({ place: item.key, result: this.#recordOf(item) }));
            return { order, matches, hasMore };
          });
        }),
      );
    });
  }

  /** The number of records that a scan would find. It takes as long as that scan. */
  count(options?: RecordRange & FilterOptions<T>): Promise<number> {
    const access = this.#access;
    return access.call("count", options, () => {
      const { filter, ...range } = optionsOf(options, RECORD_QUERY);
      if (filter === undefined) return access.direct((items) => items.count(rangeOfRecords(range)));
      const filtering = { filter, limit: range.limit ?? Infinity, signal: range.signal };
      return withinOneCall(access, (steps) =>
        countMatches(this.#stretches(steps, { ...range, limit: readLimitOf(filtering) }), filtering),
      );
    });
  }

  /** The stored indexes, also those that this handle has not declared. */
  indexes(options?: SignalOptions): Promise<IndexInfo[]> {
    const access = this.#access;
    return access.call("indexes", undefined, async () =>
      infosOf(await access.read(readIndexes, optionsOf(options, SIGNAL_OPTIONS))),
    );
  }

  /** @internal */
  protected indexNamed(name: string): CollectionIndex {
    return new CollectionIndex(this.#access, name, this.#declared);
  }

  #read<R>(call: string, options: object | undefined, body: (items: Reads) => Promise<R>): Promise<R> {
    return this.#access.call(call, options, () => this.#access.direct(body));
  }

  async *#stretches(
    access: ReadAccess,
    range: RecordRange & Pick<CursorOptions, "cursor">,
  ): AsyncGenerator<Stretch<KeyedRecord<T>>, void, void> {
    const span = { ...afterCursor(spanOfRecords(this.name, range), range.cursor), limit: range.limit };
    const { first, rest } = await access.direct(async (items) => {
      const scan = scanSpan(items, span);
      return { first: await scan.next(), rest: scan };
    });
    await using _ = rest;
    if (first.done === true) return yield { order: span, matches: [] };
    for (let step: IteratorResult<Item, void> = first; step.done !== true; step = await rest.next()) {
      const { key: place, value: bytes } = step.value;
      yield { order: span, matches: [{ place, result: this.#recordOf(step.value), bytes }] };
    }
  }

  #recordOf(item: Item): KeyedRecord<T> {
    const key = recordKeyOf(item.key);
    // The cast relies on the program, which declares the type of its records.
    return { key, value: decodeRecord(key, item.value) as T };
  }
}

function signalOptionsOf(given: SignalOptions | undefined): SignalOptions | undefined {
  return given === undefined ? undefined : optionsOf(given, SIGNAL_OPTIONS);
}
