/* Queries by an index. Each query reads the index's definition, its entries and their records from one consistent state. */
import { Buffer } from "node:buffer";
import {
  andThen,
  copyBytes,
  defer,
  type MaybePromise,
  optionsOf,
  SIGNAL_OPTIONS,
  type SignalOptions,
} from "@holdfast/environment/internal";
import { USER_KEY_BYTES_MAX } from "@holdfast/item-store/internal";
import { cursorOf } from "./cursors.ts";
import type { Declared } from "./declared.ts";
import { checkDeclared, type Index, named, readIndexes, readyIndex } from "./definitions.ts";
import { entriesOf, hasEntry } from "./entries.ts";
import { damageOf } from "./errors.ts";
import {
  countMatches,
  type Found,
  isMatch,
  paceOf,
  readLimitOf,
  readMatches,
  SCAN_PAGE_COUNT,
  type Stretch,
  withinOneCall,
} from "./filter.ts";
import { checkNoneWaits } from "./index-entries.ts";
import { ownerOf } from "./included.ts";
import { decodeRecord, RECORDS, VALUES_END } from "./layout.ts";
import { type OpenScan, openScan } from "./open-scans.ts";
import { INDEX_PAGE, INDEX_QUERY, INDEX_RANGE, pageOptionsOf } from "./options.ts";
import { type Matches, pageOf } from "./pages.ts";
import type { Item, QueryReads, ReadAccess, Reads } from "./ports.ts";
import {
  afterCursor,
  beginningOf,
  countSpan,
  type ItemRanges,
  readPage,
  scanSpan,
  spanHas,
  spanOfIndex,
} from "./ranges.ts";
import type {
  CursorOptions,
  FilterOptions,
  IndexRange,
  IndexValue,
  KeyedRecord,
  RecordPage,
} from "./types.ts";
import { checkTypes, type Query } from "./value-types.ts";

/** An open scan of index entries. `first` has the entries that were read already. */
interface BegunScan {
  readonly index: Index;
  readonly span: ItemRanges;
  readonly entries: AsyncGenerator<Item, void, void>;
  readonly first: readonly Item[];
}

/** The range of a scan, which may begin after a cursor. */
interface ScanRange extends IndexRange<readonly unknown[]> {
  readonly limit: number;
  readonly cursor?: CursorOptions["cursor"];
  /** How many records the caller may well be content with. The reads of a snapshot begin with so many, and double. */
  readonly likelyCount?: number;
  /** If true, a read that does not reach the end of the range loads no results. */
  readonly isAllOrNone?: boolean;
}

type Stretches<R> = AsyncGenerator<Stretch<R>, void, void>;
type Loaded<R> = readonly Found<R>[];

/** Makes the results of a scan from its entries. */
interface Loader<R> {
  /** For entries that `items` has just read. */
  now(items: QueryReads, index: Index, entries: readonly Item[], scan?: OpenScan): MaybePromise<Loaded<R>>;
  /** For entries of an earlier moment. */
  later(scan: BegunScan, entries: readonly Item[], options: SignalOptions): MaybePromise<Loaded<R>>;
}

const KEYS: Loader<string> = {
  now: (_items, _index, entries) => keysOf(entries),
  later: (_scan, entries) => keysOf(entries),
};

/** The records of a collection in the order of one index. */
export class CollectionIndex<
  T = unknown,
  Values extends readonly unknown[] = readonly (IndexValue | null)[],
> {
  readonly #access: ReadAccess;
  readonly #name: string;
  readonly #declared: readonly Declared[];
  readonly #records: Loader<KeyedRecord<T>> = {
    now: (items, index, entries, scan) => this.#recordsOf(items, index, entries, scan),
    later: (scan, entries, options) =>
      this.#access.read((items) => this.#recordsWithin(items, scan, entries), options),
  };
  /** True for the reads of a filtered page, which compares the bytes of records. */
  #keepsBytes = false;

  /** @internal */
  constructor(access: ReadAccess, name: string, declared: readonly Declared[]) {
    this.#access = access;
    this.#name = name;
    this.#declared = declared;
  }

  /** Finds the record with this value, or with these values of all fields. If the index is not unique, it finds the one with the lowest key. */
  get(
    values: Values | (1 extends Values["length"] ? Values[0] : never),
    options?: SignalOptions,
  ): Promise<KeyedRecord<T> | undefined> {
    const prefix = Array.isArray(values) ? [...values] : [values];
    const find = (items: QueryReads, index: Index): MaybePromise<Loaded<KeyedRecord<T>>> => {
      if (prefix.length !== index.fields.length)
        throw new TypeError(
          `get needs a value for each of ${index.fields.join(", ")}: page() takes fewer as its prefix`,
        );
      if (!index.unique)
        return andThen(
          this.#stretch(items, index, { prefix, limit: 1 }, this.#records),
          ({ matches }) => matches,
        );
      const key = beginningOf(index, "prefix", prefix) + VALUES_END;
      return andThen(Buffer.byteLength(key) > USER_KEY_BYTES_MAX ? undefined : items.get(key), (value) =>
        value === undefined
          ? andThen(this.#checkTypes(items, { index, range: { prefix }, isEmpty: true }), () => [])
          : this.#recordsOf(items, index, [{ key, value }]),
      );
    };
    return this.#call("get", () =>
      andThen(this.#query(find, optionsOf(options, SIGNAL_OPTIONS)), ([first]) => first?.result),
    );
  }

  /** Reads some records of a range. */
  page(options: IndexRange<Values> & FilterOptions<T> & CursorOptions): Promise<RecordPage<T>>;
  page(options: IndexRange<readonly unknown[]> & FilterOptions<T> & CursorOptions): Promise<RecordPage<T>> {
    return this.#call("page", () => {
      const own = pageOptionsOf(options, INDEX_PAGE);
      const { filter, limit, signal } = own;
      if (filter === undefined)
        return this.#query((items, index) => this.#page(items, index, own), { signal });
      return this.#inSteps(async (index) => {
        index.#keepsBytes = true;
        return await pageOf(own, (request) => {
          const range = { ...own, ...request, likelyCount: 2 * (limit + 1) };
          const scan = (most: number): Stretches<KeyedRecord<T>> =>
            index.#stretches("scan", { ...range, limit: most }, index.#records);
          return readMatches(scan, { filter, limit, signal });
        });
      });
    });
  }

  /** Iterates over a range as it was when the iteration began. It does not block writers. */
  scan(options?: IndexRange<Values> & FilterOptions<T>): AsyncGenerator<KeyedRecord<T>, void, void>;
  async *scan(
    options?: IndexRange<readonly unknown[]> & FilterOptions<T>,
  ): AsyncGenerator<KeyedRecord<T>, void, void> {
    const { filter, limit = Infinity, ...range } = optionsOf(options, INDEX_QUERY);
    const [read, pace] = [{ ...range, limit: readLimitOf({ filter, limit }) }, paceOf(range)];
    let count = 0;
    for await (const { matches } of this.#stretches("scan", read, this.#records)) {
      await pace(matches.length);
      for (const { result } of matches) {
        if (filter !== undefined && !isMatch(filter, result)) continue;
        yield result;
        if ((count += 1) === limit) return;
      }
    }
  }

  /** Like `scan`, but it gives only the keys of the records, and reads no record. */
  keys(options?: IndexRange<Values>): AsyncGenerator<string, void, void>;
  async *keys(options?: IndexRange<readonly unknown[]>): AsyncGenerator<string, void, void> {
    const { limit = Infinity, ...range } = optionsOf(options, INDEX_RANGE);
    const pace = paceOf(range);
    for await (const { matches } of this.#stretches("keys", { ...range, limit }, KEYS)) {
      await pace(matches.length);
      for (const { result } of matches) yield result;
    }
  }

  /** The number of records that a scan would give. It reads each of their entries. Without a filter, it reads no record. */
  count(options?: IndexRange<Values> & FilterOptions<T>): Promise<number>;
  count(options?: IndexRange<readonly unknown[]> & FilterOptions<T>): Promise<number> {
    const access = this.#access;
    return this.#call("count", async () => {
      const { filter, ...range } = optionsOf(options, INDEX_QUERY);
      if (filter !== undefined) {
        const filtering = { filter, limit: range.limit ?? Infinity, signal: range.signal };
        const read = { ...range, limit: readLimitOf(filtering) };
        return await this.#inSteps((index) =>
          countMatches(index.#stretches("scan", read, index.#records), filtering),
        );
      }
      // The count uses no transaction, which would read the range twice and delay writers. It is repeated if the index
      // was replaced meanwhile.
      return await access.loosely(async (items) => {
        for (;;) {
          const index = await this.#index(items);
          const count = await countSpan(items, this.#spanOf(index, range));
          await this.#checkTypes(items, { index, range, isEmpty: count === 0 });
          if ((await this.#index(items)).id === index.id) return count;
        }
      }, range);
    });
  }

  /** @internal A page within a transaction. */
  protected pageIn(
    items: QueryReads,
    range: IndexRange<readonly unknown[]> & CursorOptions,
  ): MaybePromise<RecordPage<T>> {
    return andThen(this.#index(items), (index) => this.#page(items, index, range));
  }

  /** Gives `work` an index whose reads are the steps of one filtered page or count. */
  #inSteps<R>(work: (index: CollectionIndex<T>) => Promise<R>): Promise<R> {
    return withinOneCall(this.#access, (steps) =>
      work(new CollectionIndex<T>(steps, this.#name, this.#declared)),
    );
  }

  /** Scans a range in the way that this access allows. */
  async *#stretches<R>(call: string, range: ScanRange, load: Loader<R>): Stretches<R> {
    const { takeReadView, attempt } = this.#access;
    if (attempt !== undefined) return yield* this.#scanInTransaction(call, range, load);
    const { limit, likelyCount = SCAN_PAGE_COUNT, signal } = range;
    // Most scans are short, and a single query is cheaper than a read view. For a longer one, that query reads no record.
    const short =
      limit > SCAN_PAGE_COUNT + 1 ? { ...range, limit: SCAN_PAGE_COUNT, isAllOrNone: true } : range;
    const first = await this.#call(call, () =>
      this.#query((items, index) => this.#stretch(items, index, short, load), { signal }),
    );
    if (!first.hasMore || short === range) return yield first;
    if (takeReadView === undefined) return yield* this.#scanEntries(call, range, load);
    const readView = await takeReadView({ signal });
    using _ = defer(() => readView.release());
    for (let [leftCount, count, { cursor }] = [limit, likelyCount, range]; leftCount > 0; count *= 2) {
      const next = { ...range, cursor, limit: Math.min(leftCount, count, SCAN_PAGE_COUNT) };
      const stretch: Matches<R> = await readView.read(
        (items) => andThen(this.#index(items), (index) => this.#stretch(items, index, next, load)),
        { signal },
      );
      yield stretch;
      if (!stretch.hasMore) return;
      cursor = cursorOf(stretch.order, stretch.matches.at(-1)?.place ?? "");
      leftCount -= stretch.matches.length;
    }
  }

  /**
   * Each record that a transaction reads can cause a conflict. So the scan reads one record first, and doubles that
   * number as the loop goes on.
   */
  async *#scanInTransaction<R>(call: string, range: ScanRange, load: Loader<R>): Stretches<R> {
    const access = this.#access;
    let open: (Omit<BegunScan, "first"> & { scan: OpenScan }) | undefined;
    const readSome = async (items: Reads, count: number): Promise<Stretch<R> & { isLast: boolean }> => {
      if (open === undefined) {
        const index = await this.#index(items);
        const span = afterCursor(this.#spanOf(index, range), range.cursor);
        open = { index, span, entries: scanSpan(items, span), scan: openScan(access) };
      }
      const { index, span, entries, scan } = open;
      const found = await take(entries, count);
      if (count === 1) await this.#checkTypes(items, { index, range, found, isEmpty: found.length === 0 });
      return {
        order: span,
        matches: await load.now(items, index, found, scan),
        isLast: found.length < count,
      };
    };
    try {
      for (let count = 1; ; count = Math.min(2 * count, SCAN_PAGE_COUNT)) {
        const stretch = await this.#call(call, () => access.read((items) => readSome(items, count)));
        yield stretch;
        if (stretch.isLast) return;
      }
    } finally {
      open?.scan.close();
      await open?.entries.return();
    }
  }

  /**
   * The scan for a client, which has no read view. One scan of the entries fixes the set of records and their order,
   * so no concurrent write makes a record appear twice. The records are read page by page, and a record that has left
   * the range by then is skipped.
   */
  async *#scanEntries<R>(
    call: string,
    { limit, cursor, ...range }: ScanRange,
    load: Loader<R>,
  ): Stretches<R> {
    const [access, { signal }] = [this.#access, range];
    const begin = async (items: Reads): Promise<BegunScan> => {
      for (;;) {
        const index = await this.#index(items);
        const span = spanOfIndex(access.name, index, range);
        const entries = scanSpan(items, afterCursor(span, cursor));
        const first = await take(entries, Math.min(limit, SCAN_PAGE_COUNT));
        // A rebuild may have replaced the index, and deleted its entries, before this scan began.
        const [now] = await Promise.allSettled([this.#index(items)]);
        if (now.status === "fulfilled" && now.value.id === index.id) return { index, span, entries, first };
        await entries.return();
        if (now.status === "rejected") throw now.reason;
      }
    };
    const scan = await this.#call(call, () => access.loosely(begin, { signal }));
    await using _ = scan.entries;
    let [found, leftCount] = [scan.first, limit];
    do {
      const page = found;
      const matches = await this.#call(call, () => load.later(scan, page, { signal }));
      yield { order: scan.span, matches };
      leftCount -= matches.length;
      found = await take(scan.entries, Math.min(leftCount, SCAN_PAGE_COUNT));
    } while (found.length > 0);
  }

  /**
   * Reads the current records for index entries that a scan has read earlier. Records that have left the scan's range
   * since are skipped.
   */
  async #recordsWithin(
    items: Reads,
    { index, span }: BegunScan,
    entries: readonly Item[],
  ): Promise<Loaded<KeyedRecord<T>>> {
    const keys = entries.map(({ value }) => ownerOf(value));
    const values = await items.getMany(keys.map((key) => RECORDS + key));
    const doubted: Item[] = [];
    const results = entries.flatMap((entry, at) => {
      const [key = "", bytes] = [keys[at], values[at]];
      // The cast relies on the program, which declares the type of its records.
      const record = bytes && { key, value: decodeRecord(key, bytes) as T };
      const own = record && entriesOf(index, record);
      if (!Array.isArray(own) || !own.includes(entry.key)) doubted.push(entry);
      if (!record || !Array.isArray(own) || !own.some((each) => spanHas(span, each))) return [];
      return [{ place: entry.key, result: record, bytes }];
    });
    // Index entries that do not match their records may be damage. They are examined only if the index is still
    // current: once a rebuild has replaced it, writers no longer maintain its entries.
    if (doubted.length > 0 && (await this.#index(items)).id === index.id)
      await this.#checkEnded(items, index, doubted);
    return results;
  }

  #call<R>(name: string, work: () => MaybePromise<R>): Promise<R> {
    return this.#access.call(name, undefined, work);
  }

  /** Runs `body` on one consistent state, with the definition that the index has in that state. */
  #query<R>(
    body: (items: QueryReads, index: Index) => MaybePromise<R>,
    options: SignalOptions,
  ): MaybePromise<R> {
    const { read, query = read } = this.#access;
    return query((items) => andThen(this.#index(items), (index) => body(items, index)), options);
  }

  #index(items: QueryReads): MaybePromise<Index> {
    return andThen(readIndexes(items), (indexes) => {
      const index = readyIndex(this.#access, indexes, this.#name);
      checkDeclared(this.#access, index, this.#declared);
      return index;
    });
  }

  #checkTypes(items: QueryReads, query: Query): MaybePromise<void> {
    const { mixedTypes = query.index.mixedTypes } = named(this.#declared, this.#name) ?? {};
    return mixedTypes === true ? undefined : checkTypes(items, query);
  }

  #spanOf(index: Index, range: IndexRange<readonly unknown[]>): ItemRanges {
    const span = spanOfIndex(this.#access.name, index, range);
    if (this.#access.attempt !== undefined) checkNoneWaits(this.#access, (entry) => spanHas(span, entry));
    return span;
  }

  #page(
    items: QueryReads,
    index: Index,
    range: IndexRange<readonly unknown[]> & CursorOptions,
  ): MaybePromise<RecordPage<T>> {
    return pageOf(range, (request) => this.#stretch(items, index, { ...range, ...request }, this.#records));
  }

  #stretch<R>(items: QueryReads, index: Index, range: ScanRange, load: Loader<R>): MaybePromise<Matches<R>> {
    const order = this.#spanOf(index, range);
    return andThen(readPage(items, order, range), ({ found, hasMore }) => {
      if (hasMore && range.isAllOrNone === true) return { order, matches: [], hasMore };
      const checked = this.#checkTypes(items, { index, range, found, isEmpty: found.length === 0 });
      return andThen(
        andThen(checked, () => load.now(items, index, found)),
        (matches) => {
          if (!hasMore || matches.length === found.length) return { order, matches, hasMore };
          // Records have expired since their entries were read. Later ones fill their room.
          const cursor = cursorOf(order, found.at(-1)?.key ?? "");
          const rest = this.#stretch(
            items,
            index,
            { ...range, cursor, limit: range.limit - matches.length },
            load,
          );
          return andThen(rest, (more) => ({ ...more, matches: [...matches, ...more.matches] }));
        },
      );
    });
  }

  /** Reads the records of entries. Each record is checked against its entry, so that a damaged index never returns a wrong record. */
  #recordsOf(
    items: QueryReads,
    index: Index,
    entries: readonly Item[],
    scan?: OpenScan,
  ): MaybePromise<Loaded<KeyedRecord<T>>> {
    const keys = entries.map(({ value }) => ownerOf(value));
    return andThen(items.getMany(keys.map((key) => RECORDS + key)), (values) => {
      const loaded: Found<KeyedRecord<T>>[] = [];
      const doubted: Item[] = [];
      entries.forEach((entry, at) => {
        const key = keys[at] ?? "";
        const bytes = scan?.replaced.get(key) ?? values[at];
        // The cast relies on the program, which declares the type of its records.
        const record = bytes && { key, value: decodeRecord(key, bytes) as T };
        if (record !== undefined && hasEntry(index, record, entry.key))
          loaded.push({
            place: entry.key,
            result: record,
            bytes: this.#keepsBytes ? bytes && copyBytes(bytes) : undefined,
          });
        else doubted.push(entry);
      });
      return doubted.length === 0 ? loaded : andThen(this.#checkEnded(items, index, doubted), () => loaded);
    });
  }

  /**
   * Examines entries that do not match their records. An entry may have expired since it was read, or belong to another
   * record by now. If it is still there unchanged, the index is damaged.
   */
  #checkEnded(items: QueryReads, index: Index, entries: readonly Item[]): MaybePromise<void> {
    return andThen(items.getMany(entries.map(({ key }) => key)), (values) => {
      const owner = values.find(
        (value, at) => value && ownerOf(value) === ownerOf(entries[at]?.value ?? value),
      );
      if (owner !== undefined) throw damageOf(this.#access.name, index.name, ownerOf(owner));
    });
  }
}

function keysOf(entries: readonly Item[]): Loaded<string> {
  return entries.map(({ key, value }) => ({ place: key, result: ownerOf(value) }));
}

async function take(items: AsyncGenerator<Item, void, void>, count: number): Promise<Item[]> {
  const found: Item[] = [];
  for (let step; found.length < count && (step = await items.next()).done !== true;) found.push(step.value);
  return found;
}
