/* Queries by an index. Each reads the definition, the entries and their records at one moment. */
import { Buffer } from "node:buffer";
import {
  described,
  SIGNAL_OPTIONS,
  type SignalOptions,
  strictOptionsOf,
} from "@holdfast/environment/internal";
import { USER_KEY_BYTES_MAX } from "@holdfast/item-store/internal";
import { checkDeclared, type Declared, type Index, readIndexes, readyIndex } from "./definitions.ts";
import { entryOf } from "./entries.ts";
import { IndexError } from "./errors.ts";
import { decodeRecord, ownerOf, RECORDS, VALUES_END } from "./layout.ts";
import { type OpenScan, openScan } from "./open-scans.ts";
import { INDEX_RANGE, pageOptionsOf } from "./options.ts";
import type { Item, ReadAccess, Reads } from "./ports.ts";
import { beginningOf, countSpan, readPage, scanSpan, spanOfIndex } from "./ranges.ts";
import type { CursorOptions, IndexRange, IndexValue, KeyedRecord, RecordPage } from "./types.ts";
import { checkTypes } from "./value-types.ts";

/** A scan holds this many records at a time. */
const SCAN_PAGE_COUNT = 100;

/** The records of a collection in the order of one index. */
export class CollectionIndex<T = unknown, Values extends readonly unknown[] = readonly IndexValue[]> {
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
    const find = async (items: Reads): Promise<KeyedRecord<T> | undefined> => {
      const index = await this.#index(items);
      if (prefix.length !== index.fields.length)
        throw new TypeError(
          `get needs a value for each of ${index.fields.join(", ")}: page() takes fewer as its prefix`,
        );
      if (!index.unique) return (await this.#page(items, { prefix, limit: 1 })).items[0];
      const key = beginningOf(index, "prefix", prefix) + VALUES_END;
      const value = Buffer.byteLength(key) > USER_KEY_BYTES_MAX ? undefined : await items.get(key);
      if (value !== undefined) return await this.#recordOf(items, index, { key, value });
      await checkTypes(this.#access, items, { index, range: { prefix }, isEmpty: true });
      return undefined;
    };
    return this.#call("get", () => this.#access.read(find, strictOptionsOf(options, SIGNAL_OPTIONS)));
  }

  /** Reads some records of a range. */
  page(options: IndexRange<Values> & CursorOptions): Promise<RecordPage<T>>;
  page(options: IndexRange<readonly unknown[]> & CursorOptions): Promise<RecordPage<T>> {
    return this.#call("page", () => {
      const own = pageOptionsOf(options, INDEX_RANGE);
      return this.#access.read((items) => this.#page(items, own), { signal: own.signal });
    });
  }

  /** Iterates over a range as it was when the iteration began. It does not block writers. */
  scan(options?: IndexRange<Values>): AsyncGenerator<KeyedRecord<T>, void, void>;
  async *scan(options?: IndexRange<readonly unknown[]>): AsyncGenerator<KeyedRecord<T>, void, void> {
    const { read, takeMoment } = this.#access;
    if (takeMoment === undefined)
      return yield* this.#scanInTransaction(strictOptionsOf(options, INDEX_RANGE));
    const { limit = Infinity, ...range } = strictOptionsOf(options, INDEX_RANGE);
    const { signal } = range;
    // Most scans are short, and a transaction is cheaper than a lasting moment.
    const firstCount = Math.min(limit, SCAN_PAGE_COUNT);
    const first = await this.#call("scan", () =>
      read((items) => this.#page(items, { ...range, limit: firstCount }), { signal }),
    );
    if (first.cursor === undefined || firstCount === limit) return yield* first.items;
    const moment = await takeMoment({ signal });
    try {
      let cursor: string | undefined = "";
      for (let leftCount = limit; leftCount > 0 && cursor !== undefined;) {
        const next = { ...range, cursor, limit: Math.min(leftCount, SCAN_PAGE_COUNT) };
        const page: RecordPage<T> = await moment.read((items) => this.#page(items, next), { signal });
        ({ cursor } = page);
        leftCount -= page.items.length;
        yield* page.items;
      }
    } finally {
      moment.release();
    }
  }

  /** The number of records in a range. It reads each of their entries, but no record. */
  count(options?: IndexRange<Values>): Promise<number>;
  count(options?: IndexRange<readonly unknown[]>): Promise<number> {
    const access = this.#access;
    return this.#call("count", async () => {
      const range = strictOptionsOf(options, INDEX_RANGE);
      // A transaction would read the range twice, and delay writers. It is enough that the index has outlasted the count.
      return await access.loosely(async (items) => {
        for (;;) {
          const index = await this.#index(items);
          const count = await countSpan(items, spanOfIndex(index, range));
          await checkTypes(access, items, { index, range, isEmpty: count === 0 });
          if ((await this.#index(items)).id === index.id) return count;
        }
      }, range);
    });
  }

  /** A transaction depends on all that it reads. So the scan begins with one record, and reads more at a time as the loop goes on. */
  async *#scanInTransaction(
    range: IndexRange<readonly unknown[]>,
  ): AsyncGenerator<KeyedRecord<T>, void, void> {
    const access = this.#access;
    let open: { index: Index; entries: AsyncGenerator<Item, void, void>; scan: OpenScan } | undefined;
    const readSome = async (items: Reads, count: number): Promise<(KeyedRecord<T> | undefined)[]> => {
      if (open === undefined) {
        const index = await this.#index(items);
        open = { index, entries: scanSpan(items, spanOfIndex(index, range)), scan: openScan(access) };
      }
      const { index, entries, scan } = open;
      const found: Item[] = [];
      for (let step; found.length < count && (step = await entries.next()).done !== true;)
        found.push(step.value);
      if (count === 1) await checkTypes(access, items, { index, range, found, isEmpty: found.length === 0 });
      return await Promise.all(found.map((entry) => this.#recordOf(items, index, entry, scan)));
    };
    try {
      for (let count = 1; ; count = Math.min(2 * count, SCAN_PAGE_COUNT)) {
        const records = await this.#call("scan", () => access.read((items) => readSome(items, count)));
        yield* records.filter((record) => record !== undefined);
        if (records.length < count) return;
      }
    } finally {
      open?.scan.close();
      await open?.entries.return();
    }
  }

  #call<R>(name: string, work: () => Promise<R>): Promise<R> {
    return this.#access.call(name, undefined, work);
  }

  async #index(items: Reads): Promise<Index> {
    const index = readyIndex(this.#access, await readIndexes(items), this.#name);
    checkDeclared(this.#access, index, this.#declared);
    return index;
  }

  async #page(items: Reads, options: IndexRange<readonly unknown[]> & CursorOptions): Promise<RecordPage<T>> {
    const index = await this.#index(items);
    const { found, cursor } = await readPage(items, spanOfIndex(index, options), options);
    await checkTypes(this.#access, items, { index, range: options, found, isEmpty: found.length === 0 });
    const records = await Promise.all(found.map((entry) => this.#recordOf(items, index, entry)));
    return { items: records.filter((record) => record !== undefined), cursor };
  }

  /** A damaged index must not answer with the wrong record, so the record has to confirm its entry. */
  async #recordOf(
    items: Reads,
    index: Index,
    entry: Item,
    scan?: OpenScan,
  ): Promise<KeyedRecord<T> | undefined> {
    const key = ownerOf(entry.value);
    const bytes = scan?.replaced.get(key) ?? (await items.get(RECORDS + key));
    // The program declares the type of its records.
    const record = bytes && { key, value: decodeRecord(this.#access, key, bytes) as T };
    if (record !== undefined && entryOf(index, record) === entry.key) return record;
    // Both may have expired between the two reads.
    if ((await items.get(entry.key)) === undefined) return undefined;
    throw new IndexError(
      "ERR_HOLDFAST_INDEX_DAMAGED",
      { collection: this.#access.name, index: index.name },
      `does not agree with the record ${described(key)}: call rebuild(), or run "holdfast reindex"`,
    );
  }
}
