/* A dataset through a member. */
import {
  checkBoolean,
  checkFunction,
  checkOptions,
  checkSignal,
  integerIn,
  invariant,
  ownBytes,
  wrongType,
} from "@holdfast/environment";
import {
  type ByteItems,
  type Bytes,
  type Change,
  checkDeletedRange,
  checkGuid,
  checkItemRange,
  checkSnapshotName,
  type Codec,
  type DatasetCallOptions,
  type DatasetScanOptions as ScanOptions,
  EncodedDataset,
  type Encoding,
  type Entry,
  type ItemLifetime,
  type ItemRangeOptions,
  SnapshotError,
  type SnapshotInfo,
  type SnapshotOptions,
  type TransactionPart,
  type Watcher,
  type WatchOptions,
  type WriteOptions,
  writeOptionsOf,
} from "@holdfast/item-store";
import type { AdminChange } from "../../admin/admin-protocol.ts";
import { ownChanges, ownLifetime } from "../../admin/own-changes.ts";
import { firstRange } from "../../admin/scan-pages.ts";
import { listSnapshots, takeSnapshots } from "../../calls/snapshot-calls.ts";
import { watchThrough } from "../../calls/watch-calls.ts";
import { checkItem } from "../../check-item.ts";
import { compareAndSet, getLifetime, increment, writeItems } from "../calls/item-calls.ts";
import { checkWrites, type DatasetName } from "../calls/item-messages.ts";
import { lent } from "../calls/lent-calls.ts";
import { countItems, deleteItems, type StepCall, watchItems } from "../calls/range-calls.ts";
import { forMembers } from "../errors.ts";
import type { Connection } from "./connection.ts";
import { ownDeletion, ownKey, ownPut } from "./item-arguments.ts";
import { RemoteItems } from "./remote-items.ts";
import { transact } from "./remote-transaction.ts";

const checkStep = integerIn(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);

/** The calls of a `Dataset` that a client has, with the same arguments and results. An ephemeral item ends with the client's session. */
export class RemoteDataset implements ByteItems {
  /** The name under which it was opened. */
  readonly name: string;
  readonly #connection: Connection;
  readonly #dataset: DatasetName;
  readonly #items: RemoteItems;

  constructor(connection: Connection, dataset: DatasetName) {
    this.name = dataset.name;
    this.#connection = connection;
    this.#dataset = dataset;
    this.#items = new RemoteItems(connection.calls, { dataset, snapshot: undefined });
  }

  /** What the argument `what` is called in requests. @throws TypeError unless it is a dataset of this client. */
  static nameIn(connection: Connection, what: string, dataset: unknown): DatasetName {
    if (dataset instanceof RemoteDataset && dataset.#connection === connection) return dataset.#dataset;
    throw wrongType(what, "a dataset of this client", dataset);
  }

  /** A view of the same items with text keys, and values in this encoding. */
  as(encoding: "text"): EncodedDataset<string>;
  as<T = unknown>(encoding: "json" | Codec<T>): EncodedDataset<T>;
  as<T>(encoding: Encoding<T>): EncodedDataset<T> {
    return new EncodedDataset(this, encoding);
  }

  get(key: Bytes, signal?: AbortSignal): Promise<Uint8Array | undefined> {
    return this.#items.get(key, signal);
  }

  getMany(keys: readonly Bytes[], signal?: AbortSignal): Promise<(Uint8Array | undefined)[]> {
    return this.#items.getMany(keys, signal);
  }

  /** Items in key order. Each page of up to 512 items is a scan of its own; for one moment, scan a snapshot. */
  scan(options?: ScanOptions): AsyncGenerator<Entry, void, void> {
    return this.#items.scan(options);
  }

  pages(options?: ScanOptions): AsyncGenerator<readonly Entry[], void, void> {
    return this.#items.pages(options);
  }

  async lifetime(key: Bytes, signal?: AbortSignal): Promise<ItemLifetime | undefined> {
    const request = { dataset: this.#dataset, key: ownKey(key) };
    const { lifetime } = await this.#connection.calls.ask(getLifetime, request, { signal });
    return lifetime && { ...lifetime, ephemeral: lifetime.ephemeral === true };
  }

  async put(key: Bytes, value: Bytes, options?: WriteOptions | AbortSignal): Promise<void> {
    const given = writeOptionsOf(options);
    await this.#write([ownPut(key, value, given)], given.signal);
  }

  async delete(key: Bytes, signal?: AbortSignal): Promise<void> {
    await this.#write([ownDeletion(key)], signal);
  }

  async batch(changes: readonly Change[], signal?: AbortSignal): Promise<void> {
    const own = ownChanges(changes);
    const index = changes.findIndex(
      (change) =>
        "dataset" in change &&
        change.dataset instanceof RemoteDataset &&
        change.dataset.#dataset.id !== this.#dataset.id,
    );
    if (index >= 0)
      throw new TypeError(`changes[${index}].dataset is another dataset: volume.batch() writes to several`);
    await this.#write(own, signal);
  }

  async compareAndSet(
    key: Bytes,
    expected: Bytes | undefined,
    value: Bytes | undefined,
    options?: WriteOptions | AbortSignal,
  ): Promise<boolean> {
    const given = writeOptionsOf(options);
    const change = value === undefined ? ownDeletion(key) : ownPut(key, value, given);
    const before = expected === undefined ? undefined : ownBytes("expected", expected);
    checkItem(change.key, before);
    const request = { dataset: this.#dataset, expected: before, change };
    return (await this.#connection.calls.ask(compareAndSet, request, { signal: given.signal })).isSet;
  }

  async increment(key: Bytes, by: number = 1, options?: WriteOptions | AbortSignal): Promise<number> {
    const given = writeOptionsOf(options);
    checkStep("by", by);
    const request = { dataset: this.#dataset, key: ownKey(key), by, lifetime: ownLifetime(given) };
    return (await this.#connection.calls.ask(increment, request, { signal: given.signal })).sum;
  }

  async count(options: ItemRangeOptions = {}): Promise<number> {
    checkItemRange(options);
    return await this.#stepThrough(countItems, options);
  }

  async deleteRange(options: ItemRangeOptions): Promise<number> {
    checkDeletedRange(options);
    return await this.#stepThrough(deleteItems, options);
  }

  /** `run` may run several times, also because the session has changed. */
  async transaction<T>(run: (transaction: TransactionPart) => Promise<T>, signal?: AbortSignal): Promise<T> {
    checkFunction("run", run);
    return await transact(this.#connection, (partOf) => run(partOf(this.#dataset)), signal);
  }

  /** The changes in their order. The watch goes on without a gap through the next member, and waits for one without limit. */
  watch(options: WatchOptions = {}): Watcher {
    const { calls } = this.#connection;
    return watchThrough(
      (request, signal) => calls.ask(watchItems, { ...request, dataset: this.#dataset }, { signal }),
      options,
    );
  }

  async snapshot(name: string, options: Omit<SnapshotOptions, "ephemeral"> = {}): Promise<SnapshotInfo> {
    checkSnapshotName("name", name);
    checkOptions<SnapshotOptions>("options", options, {
      signal: checkSignal,
      recursive: checkBoolean,
      ephemeral: forMembers,
    });
    const { recursive = false, signal } = options;
    const { found } = await this.#connection.calls.ask(
      lent(takeSnapshots),
      { datasets: [this.name], name, recursive },
      { signal },
    );
    const own = found.find(({ dataset }) => dataset === this.name);
    invariant(own !== undefined, "a snapshot is taken of each named dataset");
    return own;
  }

  async snapshots(options: DatasetCallOptions = {}): Promise<readonly SnapshotInfo[]> {
    checkOptions<DatasetCallOptions>("options", options, { signal: checkSignal });
    return (
      await this.#connection.calls.ask(
        lent(listSnapshots),
        { dataset: this.name },
        { signal: options.signal },
      )
    ).found;
  }

  /** Reads the snapshot that has this name at the first read. */
  at(name: string, options: { readonly guid?: string | undefined } = {}): RemoteItems {
    checkSnapshotName("snapshot", name);
    checkOptions<typeof options>("options", options, { guid: checkGuid });
    const given = options.guid;
    return new RemoteItems(this.#connection.calls, async (signal) => {
      const guid =
        given ?? (await this.snapshots({ signal })).find((snapshot) => snapshot.name === name)?.guid;
      if (guid === undefined)
        throw new SnapshotError("ERR_HOLDFAST_SNAPSHOT_UNKNOWN", { dataset: this.name, name });
      return { dataset: this.#dataset, snapshot: { name, guid } };
    });
  }

  #write(changes: readonly AdminChange[], signal: AbortSignal | undefined): Promise<object> {
    const writes = [{ dataset: this.#dataset, changes }];
    checkWrites(writes);
    return this.#connection.calls.ask(writeItems, { writes }, { signal });
  }

  async #stepThrough(call: StepCall, options: ItemRangeOptions): Promise<number> {
    const { signal, onProgress } = options;
    let total = 0;
    for (let range = firstRange("options", options); ;) {
      const { count, after } = await this.#connection.calls.ask(
        call,
        { dataset: this.#dataset, range },
        { signal },
      );
      total += count;
      onProgress?.(total);
      if (after === undefined) return total;
      range = { ...range, after, limit: range.limit - count };
    }
  }
}
