/* A dataset through a member. */
import {
  checkFunction,
  keepOutcome,
  optionsOf,
  ownBytes,
  signalOf,
  type SignalOptions,
  wrongType,
} from "@holdfast/environment/internal";
import {
  type AllocateIdsOptions,
  begun,
  type BookmarkInfo,
  type Bytes,
  type ByteTypes,
  type Change,
  type ChangedEntry,
  type ChangesEstimate,
  type ChangesOptions,
  checkDatasetName,
  checkIdCount,
  checkPromotion,
  checkSnapshotName,
  checkStep,
  CLONE_OPTIONS,
  type CloneOptions,
  type Codec,
  type DatasetInfo,
  type DatasetProperties,
  type DatasetScanOptions as ScanOptions,
  deletedRangeOf,
  DESTROY_OPTIONS,
  type DestroySnapshotOptions,
  EncodedDataset,
  type Encoding,
  type Entry,
  IDENTITY_OPTIONS,
  type IdentityOptions,
  IDS_OPTIONS,
  type ItemCalls,
  type ItemLifetime,
  type ItemRangeOptions,
  type OpenedDataset,
  ownOptions,
  type PromoteOptions,
  propertiesOf,
  type PutOptions,
  putOptionsOf,
  ROLLBACK_OPTIONS,
  type RollbackOptions,
  SNAPSHOT_OPTIONS,
  type SnapshotInfo,
  type SnapshotOptions,
  type TransactionPart,
  type WantedBase,
  wantedBase,
  wantedSnapshot,
  type Watcher,
  type WatchOptions,
  type WriteOptions,
  writeOptionsOf,
} from "@holdfast/item-store/internal";
import type { Call } from "../calls/call.ts";
import { allocateIds, describeDataset, promote, setProperties } from "../calls/dataset-calls.ts";
import {
  compareAndSet,
  getLifetime,
  increment,
  putKeepingLifetime,
  writeItems,
} from "../calls/item-calls.ts";
import { deleteItems, watchItems } from "../calls/range-calls.ts";
import { cloneSnapshot, rollBack } from "../calls/restore-calls.ts";
import {
  createBookmark,
  destroyBookmark,
  destroySnapshot,
  listBookmarks,
  listSnapshots,
  setHold,
  takeSnapshot,
} from "../calls/snapshot-calls.ts";
import { checkItem } from "../check-item.ts";
import { forMembers } from "../errors.ts";
import type { InDataset } from "../messages/in-dataset.ts";
import { checkWrites, type SentChange } from "../messages/item-messages.ts";
import { firstRange } from "../messages/page-range.ts";
import type { Connection } from "./connection.ts";
import { lifetimeOf, ownDeletion, ownKey, ownPut } from "./item-arguments.ts";
import { ownChanges, ownLifetime } from "./own-changes.ts";
import { RemoteChanges } from "./remote-changes.ts";
import { RemoteItems } from "./remote-items.ts";
import { RemoteSnapshot } from "./remote-snapshot.ts";
import { transact } from "./remote-transaction.ts";
import { sentProperties } from "./sent-properties.ts";
import { watchThrough } from "./watch-through.ts";

/** Only a member can skip damage. */
type RemoteChangesOptions = Omit<ChangesOptions, "onDamage">;

/** The `Dataset` methods that a client supports, with the same arguments and results. An ephemeral item ends with the client's session. */
export class RemoteDataset implements ItemCalls<ByteTypes> {
  /** The name under which the dataset was opened. */
  readonly name: string;
  readonly #connection: Connection;
  readonly #dataset: OpenedDataset;
  readonly #items: RemoteItems;

  constructor(connection: Connection, dataset: OpenedDataset) {
    this.name = dataset.name;
    this.#connection = connection;
    this.#dataset = dataset;
    this.#items = new RemoteItems(connection, { dataset, snapshot: undefined });
  }

  /** Identifies `dataset` in requests; `what` names the argument in errors. @throws TypeError unless it is a dataset of this client. */
  static nameIn(connection: Connection, what: string, dataset: unknown): OpenedDataset {
    if (dataset instanceof RemoteDataset && dataset.#connection === connection) return dataset.#dataset;
    throw wrongType(what, "a dataset of this client", dataset);
  }

  /** Atomically sets those user properties that the dataset lacks, and describes the result. */
  static addProperties(
    dataset: RemoteDataset,
    user: NonNullable<DatasetProperties["user"]>,
    signal: AbortSignal | undefined,
  ): Promise<DatasetInfo> {
    const request = { ...dataset.#dataset, changes: sentProperties({ user }), keepsPresent: true };
    return dataset.#ask(setProperties, request, signal);
  }

  /** A view of the same items with text keys, and values in this encoding. */
  as(encoding: "text"): EncodedDataset<string>;
  as(encoding: "bytes"): EncodedDataset<Uint8Array>;
  as<T = unknown>(encoding?: "structured" | "json" | Codec<T>): EncodedDataset<T>;
  as<T>(encoding: Encoding<T> = "structured"): EncodedDataset<T> {
    return new EncodedDataset(this, encoding);
  }

  get(key: Bytes, options?: SignalOptions): Promise<Uint8Array | undefined> {
    return this.#items.get(key, options);
  }

  async view<T>(key: Bytes, read: (value: Uint8Array | undefined) => T, options?: SignalOptions): Promise<T> {
    checkFunction("read", read);
    return read(await this.#items.get(key, options));
  }

  getMany(keys: readonly Bytes[], options?: SignalOptions): Promise<(Uint8Array | undefined)[]> {
    return this.#items.getMany(keys, options);
  }

  /**
   * Items in key order, as they were at one moment.
   *
   * @throws {@link ClientError} `ERR_HOLDFAST_SCAN_INTERRUPTED` if the session ends after the first items.
   */
  scan(options?: ScanOptions): AsyncGenerator<Entry, void, void> {
    return this.#items.scan(options);
  }

  pages(options?: ScanOptions): AsyncGenerator<readonly Entry[], void, void> {
    return this.#items.pages(options);
  }

  async lifetime(key: Bytes, options?: SignalOptions): Promise<ItemLifetime | undefined> {
    const request = { dataset: this.#dataset, key: ownKey(key) };
    return lifetimeOf(await this.#connection.calls.ask(getLifetime, request, { signal: signalOf(options) }));
  }

  async put(key: Bytes, value: Bytes, options?: PutOptions): Promise<void> {
    const { signal, ...given } = putOptionsOf(options);
    const change = ownPut(key, value, given);
    if (change.keepLifetime !== true) await this.#write([change], signal);
    else await this.#connection.calls.ask(putKeepingLifetime, { dataset: this.#dataset, change }, { signal });
  }

  async delete(key: Bytes, options?: SignalOptions): Promise<void> {
    await this.#write([ownDeletion(key)], signalOf(options));
  }

  async batch(changes: readonly Change[], options?: SignalOptions): Promise<void> {
    const own = ownChanges(changes);
    const index = changes.findIndex(
      (change) =>
        "dataset" in change &&
        change.dataset instanceof RemoteDataset &&
        change.dataset.#dataset.id !== this.#dataset.id,
    );
    if (index >= 0)
      throw new TypeError(`changes[${index}].dataset is another dataset: volume.batch() writes to several`);
    await this.#write(own, signalOf(options));
  }

  async compareAndSet(
    key: Bytes,
    expected: Bytes | undefined,
    value: Bytes | undefined,
    options?: PutOptions,
  ): Promise<boolean> {
    const given = putOptionsOf(options);
    const change = value === undefined ? ownDeletion(key) : ownPut(key, value, given);
    const before = expected === undefined ? undefined : ownBytes("expected", expected);
    checkItem(change.key, before);
    const request = { dataset: this.#dataset, expected: before, change };
    return (await this.#connection.calls.ask(compareAndSet, request, { signal: given.signal })).isSet;
  }

  async increment(key: Bytes, by: number = 1, options?: WriteOptions): Promise<number> {
    const given = writeOptionsOf(options);
    checkStep("by", by);
    const request = { dataset: this.#dataset, key: ownKey(key), by, lifetime: ownLifetime(given) };
    return (await this.#connection.calls.ask(increment, request, { signal: given.signal })).sum;
  }

  count(options?: ItemRangeOptions): Promise<number> {
    return this.#items.count(options);
  }

  async deleteRange(options: ItemRangeOptions): Promise<number> {
    const { signal, onProgress, ...scan } = deletedRangeOf(options);
    let total = 0;
    for (let range = firstRange("options", scan); ;) {
      const request = { dataset: this.#dataset, range };
      const { count, after } = await this.#connection.calls.ask(deleteItems, request, { signal });
      total += count;
      onProgress?.(total);
      if (after === undefined) return total;
      range = { ...range, after, limit: range.limit - count };
    }
  }

  /** Runs a transaction. `run` may be called several times; a change of session also causes a retry. */
  async transaction<T>(
    run: (transaction: TransactionPart) => Promise<T>,
    options?: SignalOptions,
  ): Promise<T> {
    checkFunction("run", run);
    return await transact(this.#connection, (partOf) => run(partOf(this.#dataset)), signalOf(options));
  }

  /** Watches the changes in order. If the member fails, the watch waits without limit for another member, and resumes without a gap. */
  watch(options?: WatchOptions): Watcher {
    const { calls, watches } = this.#connection;
    return watchThrough(
      (request, signal) => calls.ask(watchItems, { ...request, dataset: this.#dataset }, { signal }),
      options,
      (ended) => watches.take(ended),
    );
  }

  async snapshot(name: string, options?: Omit<SnapshotOptions, "ephemeral">): Promise<SnapshotInfo> {
    checkSnapshotName("name", name);
    const { recursive = false, signal } = optionsOf<SnapshotOptions>(options, {
      ...SNAPSHOT_OPTIONS,
      ephemeral: forMembers,
    });
    return await this.#ask(takeSnapshot, { ...this.#within, name, recursive }, signal);
  }

  async snapshots(options?: SignalOptions): Promise<readonly SnapshotInfo[]> {
    return (await this.#ask(listSnapshots, this.#within, signalOf(options))).found;
  }

  async destroySnapshot(name: string, options?: DestroySnapshotOptions): Promise<void> {
    const { guid, recursive = false, signal } = optionsOf(options, DESTROY_OPTIONS);
    await this.#ask(destroySnapshot, { ...this.#snapshot("name", name, guid), recursive }, signal);
  }

  async bookmark(snapshot: string, name: string, options?: IdentityOptions): Promise<BookmarkInfo> {
    const { guid, signal } = optionsOf(options, IDENTITY_OPTIONS);
    wantedBase(this.#dataset, { argument: "snapshot", text: snapshot, guid });
    wantedBase(this.#dataset, { argument: "name", text: name, guid });
    return await this.#ask(createBookmark, { ...this.#within, source: snapshot, name, guid }, signal);
  }

  async bookmarks(options?: SignalOptions): Promise<readonly BookmarkInfo[]> {
    return (await this.#ask(listBookmarks, this.#within, signalOf(options))).found;
  }

  async destroyBookmark(name: string, options?: IdentityOptions): Promise<void> {
    const { guid, signal } = optionsOf(options, IDENTITY_OPTIONS);
    wantedBase(this.#dataset, { argument: "name", text: name, guid });
    await this.#ask(destroyBookmark, { ...this.#within, name, guid }, signal);
  }

  async hold(snapshot: string, tag: string, options?: IdentityOptions): Promise<void> {
    await this.#setHold(snapshot, { tag, isHeld: true }, options);
  }

  async release(snapshot: string, tag: string, options?: IdentityOptions): Promise<void> {
    await this.#setHold(snapshot, { tag, isHeld: false }, options);
  }

  /** Reads the snapshot that has this name at the first read. */
  at(snapshot: string, options?: IdentityOptions): RemoteSnapshot {
    const { guid } = ownOptions(options, IDENTITY_OPTIONS, "the read");
    const wanted = wantedSnapshot(this.#dataset, { argument: "snapshot", text: snapshot, guid });
    return new RemoteSnapshot(this.#connection, wanted);
  }

  changes(options: RemoteChangesOptions): AsyncGenerator<ChangedEntry, void, void> {
    return begun(keepOutcome(() => this.#changes(options).entries()));
  }

  changePages(options: RemoteChangesOptions): AsyncGenerator<readonly ChangedEntry[], void, void> {
    return begun(keepOutcome(() => this.#changes(options).pages()));
  }

  async estimateChanges(options: RemoteChangesOptions): Promise<ChangesEstimate> {
    return await this.#changes(options).estimate();
  }

  /** Like `Dataset.rollback`, but `onProgress` is not called. */
  async rollback(snapshot: string, options?: RollbackOptions): Promise<void> {
    const { guid, demote = false, signal } = optionsOf(options, ROLLBACK_OPTIONS);
    await this.#ask(rollBack, { ...this.#snapshot("snapshot", snapshot, guid), demote }, signal);
  }

  /** Like `Dataset.clone`, but `onProgress` is not called. */
  async clone(snapshot: string, newName: string, options?: CloneOptions): Promise<RemoteDataset> {
    checkDatasetName("newName", newName);
    const { guid, signal } = optionsOf(options, CLONE_OPTIONS);
    const request = { ...this.#snapshot("snapshot", snapshot, guid), newName };
    const { id } = await this.#ask(cloneSnapshot, request, signal);
    return new RemoteDataset(this.#connection, { name: newName, id });
  }

  async info(options?: SignalOptions): Promise<DatasetInfo> {
    return await this.#ask(describeDataset, this.#dataset, signalOf(options));
  }

  async setProperties(properties: DatasetProperties, options?: SignalOptions): Promise<void> {
    const changes = sentProperties(propertiesOf("properties", properties));
    await this.#ask(setProperties, { ...this.#dataset, changes }, signalOf(options));
  }

  async promote(options?: PromoteOptions): Promise<void> {
    await this.#ask(promote, this.#dataset, await checkPromotion(this, options));
  }

  /** With `pooled`, the ids come from the pool of the member that answers. */
  async allocateIds(count: number, options?: AllocateIdsOptions): Promise<bigint> {
    checkIdCount(count);
    const { pooled = false, signal } = optionsOf(options, IDS_OPTIONS);
    return (await this.#ask(allocateIds, { dataset: this.#dataset, count, pooled }, signal)).first;
  }

  get #within(): InDataset {
    return { dataset: this.name, id: this.#dataset.id };
  }

  /** Checks the argument that names a snapshot. */
  #snapshot(
    argument: string,
    text: string,
    guid: string | undefined,
  ): InDataset & Pick<WantedBase, "name" | "guid"> {
    return { ...this.#within, name: wantedSnapshot(this.#dataset, { argument, text, guid }).name, guid };
  }

  #changes(options: ChangesOptions): RemoteChanges {
    return new RemoteChanges(this.#connection.calls, this.#dataset, options);
  }

  async #setHold(
    snapshot: string,
    hold: { readonly tag: string; readonly isHeld: boolean },
    options: IdentityOptions | undefined,
  ): Promise<void> {
    const { guid, signal } = optionsOf(options, IDENTITY_OPTIONS);
    checkSnapshotName("tag", hold.tag);
    await this.#ask(setHold, { ...this.#snapshot("snapshot", snapshot, guid), ...hold }, signal);
  }

  #ask<Request, Reply>(
    call: Call<Request, Reply>,
    request: NoInfer<Request>,
    signal: AbortSignal | undefined,
  ): Promise<Reply> {
    return this.#connection.calls.ask(call, request, { signal });
  }

  #write(changes: readonly SentChange[], signal: AbortSignal | undefined): Promise<object> {
    const writes = [{ dataset: this.#dataset, changes }];
    checkWrites(writes);
    return this.#connection.calls.ask(writeItems, { writes }, { signal });
  }
}
