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
import { countMatches, readLimitOf, readMatches, type Stretch, withinOneCall } from "./filter.ts";
import { CollectionIndex } from "./index-reader.ts";
import type { WritableIndex } from "./index-writer.ts";
import { decodeRecord, itemKeyOf, recordKeyOf } from "./layout.ts";
import { pageOptionsOf } from "./options.ts";
import { pageOf } from "./pages.ts";
import type { Item, ReadAccess, Reads } from "./ports.ts";
import { answer } from "./queries/answers.ts";
import {
  COUNT_OPTIONS,
  type CountOptions,
  EXPLAIN_OPTIONS,
  PAGE_OPTIONS,
  scanOf,
  TOTALS_OPTIONS,
} from "./queries/calls.ts";
import { type QueryOptions, queryOf } from "./queries/query.ts";
import { sortedPageOf } from "./queries/sorted-pages.ts";
import type {
  GroupField,
  ListOptions,
  ListPageOptions,
  QueryPlan,
  TotalsOptions,
  TotalsRow,
  WhereOptions,
} from "./queries/types.ts";
import { afterCursor, rangeOfRecords, readPage, scanSpan, spanOfRecords } from "./ranges.ts";
import type {
  CursorOptions,
  FieldOf,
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

  /** Iterates over the matches of a query, as they were when the iteration began. Without `orderBy` they come in key order. */
  scan(options?: ListOptions<T> & FilterOptions<T>): AsyncGenerator<KeyedRecord<T>, void, void>;
  scan(options?: object): AsyncGenerator<KeyedRecord, void, void> {
    return scanOf(this.#access, "scan", options);
  }

  /** Like `scan`, but it gives only the keys. It reads no record if an index has all that the query needs. */
  async *keys(options?: ListOptions<T> & FilterOptions<T>): AsyncGenerator<string, void, void> {
    for await (const { key } of scanOf(this.#access, "keys", options)) yield key;
  }

  /** Reads some matches of a query. A page is full, or it is the last. */
  page(options: ListPageOptions<T>): Promise<RecordPage<T>>;
  page(options: CursorOptions): Promise<RecordPage> {
    const access = this.#access;
    return access.call("page", options, async (trace) => {
      const { filter, ...own } = pageOptionsOf<ListPageOptions>(options, PAGE_OPTIONS);
      if ([own.where, own.orderBy, own.offset].some((option) => option !== undefined))
        return await sortedPageOf(access, { ...own, filter }, trace);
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

  /** The number of records that a scan would find. */
  count(options?: RecordRange & WhereOptions<T> & FilterOptions<T>): Promise<number>;
  count(options?: object): Promise<number> {
    const access = this.#access;
    return access.call("count", options, (trace) => {
      const { filter, ...range } = optionsOf<CountOptions>(options, COUNT_OPTIONS);
      if (range.where !== undefined) {
        const query = queryOf({ ...range, filter }, false);
        return answer(access, trace, (answersTo) => answersTo(query).count(range.limit ?? Infinity));
      }
      if (filter === undefined) return access.direct((items) => items.count(rangeOfRecords(range)));
      const filtering = { filter, limit: range.limit ?? Infinity, signal: range.signal };
      return withinOneCall(access, (steps) =>
        countMatches(this.#stretches(steps, { ...range, limit: readLimitOf(filtering) }), filtering),
      );
    });
  }

  /** Counts and sums the matches of a query, and finds their least and greatest values. It gives one row for each group, in their order. */
  totals<
    const By extends readonly GroupField<T>[] = readonly [],
    Sum extends FieldOf<T> = never,
    Min extends FieldOf<T> = never,
    Max extends FieldOf<T> = never,
  >(options?: TotalsOptions<T, By, Sum, Min, Max>): Promise<TotalsRow<T, By, Sum, Min, Max>[]>;
  totals(options?: object): Promise<unknown> {
    return this.#access.call("totals", options, (trace) => {
      const query = queryOf(optionsOf<object>(options, TOTALS_OPTIONS), false);
      return answer(this.#access, trace, (answersTo) => answersTo(query).totals());
    });
  }

  /** Tells how a query would be answered. It takes the options of `totals`, or those of `page`. Without `orderBy` and `limit` they mean a count. */
  explain(options?: Partial<ListPageOptions<T>> & TotalsOptions<T>): Promise<QueryPlan>;
  explain(options?: object): Promise<QueryPlan> {
    return this.#access.call("explain", options, () => {
      const own = optionsOf<QueryOptions & Partial<ListPageOptions>>(options, EXPLAIN_OPTIONS);
      const query = queryOf(own, (own.orderBy ?? own.limit) !== undefined);
      return answer(this.#access, undefined, (answersTo) => answersTo(query).explain());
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
