/* Queries by an index. Each query reads the index's definition, its entries and their records from one consistent state. */
import { Buffer } from "node:buffer";
import {
  andThen,
  described,
  type MaybePromise,
  optionsOf,
  SIGNAL_OPTIONS,
  type SignalOptions,
} from "@holdfast/environment/internal";
import { USER_KEY_BYTES_MAX } from "@holdfast/item-store/internal";
import { checkNoneWaits } from "./claims.ts";
import type { Declared } from "./declared.ts";
import { checkDeclared, type Index, named, readIndexes, readyIndex } from "./definitions.ts";
import { entriesOf, hasEntry } from "./entries.ts";
import { IndexError } from "./errors.ts";
import { decodeRecord, ownerOf, RECORDS, VALUES_END } from "./layout.ts";
import { type OpenScan, openScan } from "./open-scans.ts";
import { INDEX_PAGE, INDEX_RANGE, pageOptionsOf } from "./options.ts";
import type { Item, QueryReads, ReadAccess, Reads } from "./ports.ts";
import {
  beginningOf,
  countSpan,
  type ItemRanges,
  readPage,
  scanSpan,
  spanHas,
  spanOfIndex,
} from "./ranges.ts";
import type { CursorOptions, IndexRange, IndexValue, KeyedRecord, RecordPage } from "./types.ts";
import { checkTypes, type Query } from "./value-types.ts";

/** A scan holds this many records at a time. */
const SCAN_PAGE_COUNT = 100;

/** An open scan of index entries. `first` has the entries that were read already. */
interface BegunScan {
  readonly index: Index;
  readonly span: ItemRanges;
  readonly entries: AsyncGenerator<Item, void, void>;
  readonly first: readonly Item[];
}

/** The records of a collection in the order of one index. */
export class CollectionIndex<
  T = unknown,
  Values extends readonly unknown[] = readonly (IndexValue | null)[],
> {
  readonly #access: ReadAccess;
  readonly #name: string;
  readonly #declared: readonly Declared[];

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
    const find = (items: QueryReads, index: Index): MaybePromise<readonly KeyedRecord<T>[]> => {
      if (prefix.length !== index.fields.length)
        throw new TypeError(
          `get needs a value for each of ${index.fields.join(", ")}: page() takes fewer as its prefix`,
        );
      if (!index.unique) return andThen(this.#page(items, index, { prefix, limit: 1 }), (page) => page.items);
      const key = beginningOf(index, "prefix", prefix) + VALUES_END;
      return andThen(Buffer.byteLength(key) > USER_KEY_BYTES_MAX ? undefined : items.get(key), (value) =>
        value === undefined
          ? andThen(this.#checkTypes(items, { index, range: { prefix }, isEmpty: true }), () => [])
          : this.#recordsOf(items, index, [{ key, value }]),
      );
    };
    return this.#call("get", () =>
      andThen(this.#query(find, optionsOf(options, SIGNAL_OPTIONS)), ([first]) => first),
    );
  }

  /** Reads some records of a range. */
  page(options: IndexRange<Values> & CursorOptions): Promise<RecordPage<T>>;
  page(options: IndexRange<readonly unknown[]> & CursorOptions): Promise<RecordPage<T>> {
    return this.#call("page", () => {
      const own = pageOptionsOf(options, INDEX_PAGE);
      return this.#query((items, index) => this.#page(items, index, own), { signal: own.signal });
    });
  }

  /** Iterates over a range as it was when the iteration began. It does not block writers. */
  scan(options?: IndexRange<Values>): AsyncGenerator<KeyedRecord<T>, void, void>;
  async *scan(options?: IndexRange<readonly unknown[]>): AsyncGenerator<KeyedRecord<T>, void, void> {
    const { takeMoment, attempt } = this.#access;
    if (attempt !== undefined) return yield* this.#scanInTransaction(optionsOf(options, INDEX_RANGE));
    const { limit = Infinity, ...range } = optionsOf(options, INDEX_RANGE);
    const { signal } = range;
    // The first page is read by a single query. Most scans end there, which is cheaper than holding a read snapshot.
    const firstCount = Math.min(limit, SCAN_PAGE_COUNT);
    const first = await this.#call("scan", () =>
      this.#query((items, index) => this.#page(items, index, { ...range, limit: firstCount }), { signal }),
    );
    if (first.cursor === undefined || firstCount === limit) return yield* first.items;
    if (takeMoment === undefined) return yield* this.#scanEntries(range, limit);
    const moment = await takeMoment({ signal });
    try {
      let cursor: string | undefined = "";
      for (let leftCount = limit; leftCount > 0 && cursor !== undefined;) {
        const next = { ...range, cursor, limit: Math.min(leftCount, SCAN_PAGE_COUNT) };
        const page: RecordPage<T> = await moment.read((items) => this.pageIn(items, next), { signal });
        ({ cursor } = page);
        leftCount -= page.items.length;
        yield* page.items;
      }
    } finally {
      moment.release();
    }
  }

  /** The number of records that a scan would give. It reads each of their entries, but no record. */
  count(options?: IndexRange<Values>): Promise<number>;
  count(options?: IndexRange<readonly unknown[]>): Promise<number> {
    const access = this.#access;
    return this.#call("count", async () => {
      const range = optionsOf(options, INDEX_RANGE);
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

  /**
   * Each record that a transaction reads can cause a conflict. So the scan reads one record first, and doubles that
   * number as the loop goes on.
   */
  async *#scanInTransaction(
    range: IndexRange<readonly unknown[]>,
  ): AsyncGenerator<KeyedRecord<T>, void, void> {
    const access = this.#access;
    let open: { index: Index; entries: AsyncGenerator<Item, void, void>; scan: OpenScan } | undefined;
    const readSome = async (
      items: Reads,
      count: number,
    ): Promise<{ records: KeyedRecord<T>[]; isLast: boolean }> => {
      if (open === undefined) {
        const index = await this.#index(items);
        open = { index, entries: scanSpan(items, this.#spanOf(index, range)), scan: openScan(access) };
      }
      const { index, entries, scan } = open;
      const found = await take(entries, count);
      if (count === 1) await this.#checkTypes(items, { index, range, found, isEmpty: found.length === 0 });
      return { records: await this.#recordsOf(items, index, found, scan), isLast: found.length < count };
    };
    try {
      for (let count = 1; ; count = Math.min(2 * count, SCAN_PAGE_COUNT)) {
        const { records, isLast } = await this.#call("scan", () =>
          access.read((items) => readSome(items, count)),
        );
        yield* records;
        if (isLast) return;
      }
    } finally {
      open?.scan.close();
      await open?.entries.return();
    }
  }

  /**
   * The scan for a client, which has no read snapshot. One scan of the entries fixes the set of records and their order,
   * so no concurrent write makes a record appear twice. The records are read page by page, and a record that has left
   * the range by then is skipped.
   */
  async *#scanEntries(
    range: IndexRange<readonly unknown[]>,
    limit: number,
  ): AsyncGenerator<KeyedRecord<T>, void, void> {
    const [access, { signal }] = [this.#access, range];
    const begin = async (items: Reads): Promise<BegunScan> => {
      for (;;) {
        const index = await this.#index(items);
        const span = spanOfIndex(this.#access.name, index, range);
        const entries = scanSpan(items, span);
        const first = await take(entries, Math.min(limit, SCAN_PAGE_COUNT));
        // A rebuild may have replaced the index, and deleted its entries, before this scan began.
        const [now] = await Promise.allSettled([this.#index(items)]);
        if (now.status === "fulfilled" && now.value.id === index.id) return { index, span, entries, first };
        await entries.return();
        if (now.status === "rejected") throw now.reason;
      }
    };
    const scan = await this.#call("scan", () => access.loosely(begin, { signal }));
    try {
      for (let [found, leftCount] = [scan.first, limit]; found.length > 0;) {
        const page = found;
        const records = await this.#call("scan", () =>
          access.read((items) => this.#recordsWithin(items, scan, page), { signal }),
        );
        yield* records;
        leftCount -= records.length;
        found = await take(scan.entries, Math.min(leftCount, SCAN_PAGE_COUNT));
      }
    } finally {
      await scan.entries.return();
    }
  }

  /**
   * Reads the current records for index entries that a scan has read earlier. Records that have left the scan's range
   * since are skipped.
   */
  async #recordsWithin(
    items: Reads,
    { index, span }: BegunScan,
    entries: readonly Item[],
  ): Promise<KeyedRecord<T>[]> {
    const keys = entries.map(({ value }) => ownerOf(value));
    const values = await items.getMany(keys.map((key) => RECORDS + key));
    const doubted: Item[] = [];
    const records = entries.flatMap((entry, at) => {
      const [key = "", bytes] = [keys[at], values[at]];
      // The cast relies on the program, which declares the type of its records.
      const record = bytes && { key, value: decodeRecord(this.#access, key, bytes) as T };
      const own = record && entriesOf(index, record);
      if (!Array.isArray(own) || !own.includes(entry.key)) doubted.push(entry);
      return record && Array.isArray(own) && own.some((each) => spanHas(span, each)) ? [record] : [];
    });
    // Index entries that do not match their records may be damage. They are examined only if the index is still
    // current: once a rebuild has replaced it, writers no longer maintain its entries.
    if (doubted.length > 0 && (await this.#index(items)).id === index.id)
      await this.#checkEnded(items, index, doubted);
    return records;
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
    return named(this.#declared, this.#name)?.mixedTypes === true ? undefined : checkTypes(items, query);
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
    return andThen(readPage(items, this.#spanOf(index, range), range), ({ found, cursor }) => {
      const checked = this.#checkTypes(items, { index, range, found, isEmpty: found.length === 0 });
      return andThen(checked, () =>
        andThen(this.#recordsOf(items, index, found), (records) => ({ items: records, cursor })),
      );
    });
  }

  /** Reads the records of entries. Each record is checked against its entry, so that a damaged index never returns a wrong record. */
  #recordsOf(
    items: QueryReads,
    index: Index,
    entries: readonly Item[],
    scan?: OpenScan,
  ): MaybePromise<KeyedRecord<T>[]> {
    const keys = entries.map(({ value }) => ownerOf(value));
    return andThen(items.getMany(keys.map((key) => RECORDS + key)), (values) => {
      const records: KeyedRecord<T>[] = [];
      const doubted: Item[] = [];
      entries.forEach((entry, at) => {
        const key = keys[at] ?? "";
        const bytes = scan?.replaced.get(key) ?? values[at];
        // The cast relies on the program, which declares the type of its records.
        const record = bytes && { key, value: decodeRecord(this.#access, key, bytes) as T };
        if (record !== undefined && hasEntry(index, record, entry.key)) records.push(record);
        else doubted.push(entry);
      });
      return doubted.length === 0 ? records : andThen(this.#checkEnded(items, index, doubted), () => records);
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
      if (owner === undefined) return;
      throw new IndexError(
        "ERR_HOLDFAST_INDEX_DAMAGED",
        { collection: this.#access.name, index: index.name },
        `does not agree with the record ${described(ownerOf(owner))}: call rebuild(), or run "holdfast reindex"`,
      );
    });
  }
}

async function take(items: AsyncGenerator<Item, void, void>, count: number): Promise<Item[]> {
  const found: Item[] = [];
  for (let step; found.length < count && (step = await items.next()).done !== true;) found.push(step.value);
  return found;
}
