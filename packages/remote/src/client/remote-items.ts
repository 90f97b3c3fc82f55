/* The reads of a dataset or a snapshot through a member. */
import { checkLive, keepOutcome, signalOf, type SignalOptions } from "@holdfast/environment/internal";
import {
  beginningAgain,
  type Bytes,
  type DatasetScanOptions as ScanOptions,
  type Entry,
  itemRangeOf,
  type ItemRangeOptions,
  scanOptionsOf,
} from "@holdfast/item-store/internal";
import { getValue, getValues } from "../calls/item-calls.ts";
import type { PageRange, Source, Values } from "../messages/item-messages.ts";
import { firstRange } from "../messages/page-range.ts";
import { askValues } from "./ask-values.ts";
import type { AskedScans, BegunScan, ScanOrder } from "./asked-scans.ts";
import type { CallQueue } from "./call-queue.ts";
import type { Connection } from "./connection.ts";
import { ownKey, ownKeys } from "./item-arguments.ts";
import { scanThrough, valuesThrough } from "./scan-through.ts";

/** The calls of a `Snapshot` that read items. */
export class RemoteItems {
  readonly #calls: CallQueue;
  readonly #scans: AskedScans;
  readonly #isSnapshot: boolean;
  readonly #find: (signal: AbortSignal | undefined) => Promise<Source>;
  #source: Source | undefined;

  /** @param source - A function finds a snapshot, at the first read. */
  constructor(
    connection: Connection,
    source: Source | ((signal: AbortSignal | undefined) => Promise<Source>),
  ) {
    this.#calls = connection.calls;
    this.#scans = connection.scans;
    this.#isSnapshot = typeof source === "function";
    this.#find = typeof source === "function" ? source : async () => source;
    this.#source = typeof source === "function" ? undefined : source;
  }

  async get(key: Bytes, options?: SignalOptions): Promise<Uint8Array | undefined> {
    const signal = signalOf(options);
    const request = { key: ownKey(key), source: (this.#source ??= await this.#find(signal)) };
    return (await this.#calls.ask(getValue, request, { signal })).value;
  }

  async getMany(keys: readonly Bytes[], options?: SignalOptions): Promise<(Uint8Array | undefined)[]> {
    const signal = signalOf(options);
    checkLive(signal, "the read");
    const own = ownKeys(keys);
    const source = (this.#source ??= await this.#find(signal));
    const ask = (part: readonly Uint8Array[]): Promise<Values> =>
      this.#calls.ask(getValues, { source, keys: part }, { signal });
    if (this.#isSnapshot || own.length === 0) return await askValues(own, ask);
    const read = { dataset: source.dataset, keys: own };
    return await this.#scans.values(() => valuesThrough(this.#calls, read, signal), signal);
  }

  pages(options?: ScanOptions): AsyncGenerator<readonly Entry[], void, void> {
    return this.#scans.pages(keepOutcome(() => this.#order(scanOptionsOf(options), { isCount: false })));
  }

  scan(options?: ScanOptions): AsyncGenerator<Entry, void, void> {
    return entriesOf(this.pages(options));
  }

  /** The number of items that a scan would find. */
  async count(options?: ItemRangeOptions): Promise<number> {
    const { onProgress, ...scan } = itemRangeOf(options);
    const order = this.#order(scan, { isCount: true });
    return await beginningAgain(() => this.#scans.count(order, onProgress));
  }

  #order(scan: ScanOptions, { isCount }: { readonly isCount: boolean }): ScanOrder {
    const { signal } = scan;
    const begin = async (range: PageRange): Promise<BegunScan> => {
      const source = (this.#source ??= await this.#find(signal));
      return await scanThrough(this.#calls, { source, range, isCount }, signal);
    };
    return { range: firstRange("options", scan), signal, isFixed: this.#isSnapshot, begin };
  }
}

async function* entriesOf(pages: AsyncIterable<readonly Entry[]>): AsyncGenerator<Entry, void, void> {
  for await (const page of pages) yield* page;
}
