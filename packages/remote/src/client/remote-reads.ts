/* The reads of a dataset or a snapshot through a member. */
import { checkLive } from "@holdfast/environment/internal";
import {
  beginningAgain,
  type Bytes,
  type DatasetScanOptions as ScanOptions,
  type Entry,
  type ItemRangeOptions,
  itemsOf,
  type Pages,
  type PagesPort,
} from "@holdfast/item-store/internal";
import { getValue, getValues } from "../calls/item-calls.ts";
import type { PageRange, Source, Values } from "../messages/item-messages.ts";
import { firstRange } from "../messages/page-range.ts";
import { askValues } from "./ask-values.ts";
import type { BegunScan, ScanOrder } from "./asked-scans.ts";
import type { Connection } from "./connection.ts";
import { ownKey, ownKeys } from "./item-arguments.ts";
import { scanThrough, valuesThrough } from "./scan-through.ts";

type Signal = AbortSignal | undefined;

/** Reads through a member. */
export class RemoteReads implements PagesPort {
  readonly opening: Connection;
  readonly #isSnapshot: boolean;
  readonly #find: (signal: Signal) => Promise<Source>;
  #source: Source | undefined;

  /** @param source - A function finds a snapshot, at the first read. */
  constructor(connection: Connection, source: Source | ((signal: Signal) => Promise<Source>)) {
    this.opening = connection;
    this.#isSnapshot = typeof source === "function";
    this.#find = typeof source === "function" ? source : async () => source;
    this.#source = typeof source === "function" ? undefined : source;
  }

  async view<T>(key: Bytes, read: (value: Uint8Array | undefined) => T, signal: Signal): Promise<T> {
    const request = { key: ownKey(key), source: (this.#source ??= await this.#find(signal)) };
    return read((await this.opening.calls.ask(getValue, request, { signal })).value);
  }

  async getMany(keys: readonly Bytes[], signal: Signal): Promise<(Uint8Array | undefined)[]> {
    checkLive(signal, "the read");
    const [own, { calls, scans }] = [ownKeys(keys), this.opening];
    const source = (this.#source ??= await this.#find(signal));
    const ask = (part: readonly Uint8Array[]): Promise<Values> =>
      calls.ask(getValues, { source, keys: part }, { signal });
    if (this.#isSnapshot || own.length === 0) return await askValues(own, ask);
    const read = { dataset: source.dataset, keys: own };
    return await scans.values(() => valuesThrough(calls, read, signal), signal);
  }

  pages(range: ScanOptions): Pages {
    return this.opening.scans.pages(this.#order(range, { isCount: false }));
  }

  scan<T>(range: ScanOptions, itemOf: (entry: Entry) => T): AsyncGenerator<T, void, void> {
    return itemsOf(this.pages(range), itemOf);
  }

  count(range: ItemRangeOptions): Promise<number> {
    const order = this.#order(range, { isCount: true });
    return beginningAgain(() => this.opening.scans.count(order, range.onProgress));
  }

  #order(scan: ScanOptions, { isCount }: { readonly isCount: boolean }): ScanOrder {
    const { signal } = scan;
    const begin = async (range: PageRange): Promise<BegunScan> => {
      const source = (this.#source ??= await this.#find(signal));
      return await scanThrough(this.opening.calls, { source, range, isCount }, signal);
    };
    return { range: firstRange(scan), signal, isFixed: this.#isSnapshot, begin };
  }
}
