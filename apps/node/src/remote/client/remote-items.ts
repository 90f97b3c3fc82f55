/* The reads of a dataset or a snapshot through a member. */
import { type Cancellation, checkLive, keepOutcome, signalOf } from "@holdfast/environment";
import { scanOptionsOf } from "@holdfast/item-store";
import type { Bytes, Entry, ScanOptions } from "@holdfast/member";
import { askPages, firstRange } from "../../admin/scan-pages.ts";
import { getValue, getValues } from "../calls/item-calls.ts";
import type { Source, Values } from "../calls/item-messages.ts";
import { scanItems } from "../calls/range-calls.ts";
import { PAGE_ITEMS_MAX } from "../limits.ts";
import type { CallQueue } from "./call-queue.ts";
import { ownKey, ownKeys } from "./item-arguments.ts";

/** The calls of a `Snapshot` that read items. */
export class RemoteItems {
  readonly #calls: CallQueue;
  readonly #find: (signal: AbortSignal | undefined) => Promise<Source>;
  #source: Source | undefined;

  /** @param source - A function is asked by the first read. */
  constructor(calls: CallQueue, source: Source | ((signal: AbortSignal | undefined) => Promise<Source>)) {
    this.#calls = calls;
    this.#find = typeof source === "function" ? source : async () => source;
    this.#source = typeof source === "function" ? undefined : source;
  }

  async get(key: Bytes, options?: Cancellation): Promise<Uint8Array | undefined> {
    const signal = signalOf(options);
    const request = { key: ownKey(key), source: (this.#source ??= await this.#find(signal)) };
    return (await this.#calls.ask(getValue, request, { signal })).value;
  }

  async getMany(keys: readonly Bytes[], options?: Cancellation): Promise<(Uint8Array | undefined)[]> {
    const signal = signalOf(options);
    checkLive(signal, "the read");
    const own = ownKeys(keys);
    const source = (this.#source ??= await this.#find(signal));
    return await askValues(own, (part) => this.#calls.ask(getValues, { source, keys: part }, { signal }));
  }

  pages(options?: ScanOptions | AbortSignal): AsyncGenerator<readonly Entry[], void, void> {
    const given = keepOutcome(() => {
      const scan = scanOptionsOf(options);
      return { range: firstRange("options", scan), signal: scan.signal };
    });
    return askPages(
      () => given().range,
      async (range) => {
        const { signal } = given();
        const source = (this.#source ??= await this.#find(signal));
        return await this.#calls.ask(scanItems, { source, range }, { signal });
      },
    );
  }

  scan(options?: ScanOptions | AbortSignal): AsyncGenerator<Entry, void, void> {
    return entriesOf(this.pages(options));
  }
}

/** Asks until all keys have their values. */
export async function askValues(
  keys: readonly Uint8Array[],
  ask: (keys: readonly Uint8Array[]) => Promise<Values>,
): Promise<(Uint8Array | undefined)[]> {
  const all: (Uint8Array | undefined)[] = [];
  while (all.length < keys.length)
    all.push(...(await ask(keys.slice(all.length, all.length + PAGE_ITEMS_MAX))).values);
  return all;
}

async function* entriesOf(pages: AsyncIterable<readonly Entry[]>): AsyncGenerator<Entry, void, void> {
  for await (const page of pages) yield* page;
}
