/* The snapshots of a database's dataset. A change that is retried after a rejoin may already have been made. */
import { checkText, settling, type SignalOptions } from "@holdfast/environment/internal";
import {
  type Dataset,
  type EncodedEntry,
  type EncodedSnapshot,
  type DatasetScanOptions as ScanOptions,
  type Snapshot,
  type SnapshotInfo,
  snapshotView,
} from "@holdfast/item-store/internal";
import { keyOf, keysOf } from "./arguments.ts";
import { type CallReporter, reportCalls } from "./calls/call-reporter.ts";
import { lastingPastScan } from "./lasting-scan.ts";
import { type KeyRangeOptions, onlySignal, type PageOptions, rangeOf } from "./options.ts";
import { change } from "./remedies.ts";
import { keysOfScan, pageOf, scanOf, UNREAD } from "./scan-of.ts";
import type { DatasetParts, ItemsParts } from "./transaction-types.ts";

/** Takes a snapshot, which is ordered as a read of all keys. */
export function takeSnapshot(
  { scope, dataset: lasting, line }: DatasetParts,
  name: string,
  signal: AbortSignal | undefined,
): Promise<SnapshotInfo> {
  let hasBegun = false;
  const take = async (dataset: Dataset): Promise<SnapshotInfo> => {
    const find = async (): Promise<SnapshotInfo | undefined> =>
      (await dataset.snapshots({ signal })).find((snapshot) => snapshot.name === name);
    const found = await find();
    if (found !== undefined && hasBegun) return found;
    hasBegun = found === undefined;
    return await dataset.snapshot(name, { signal });
  };
  return scope.write(() => line.read({}, () => scope.shared.change(lasting, take, signal), { signal }));
}

/** Rolls a dataset back. Like any write, it is retried only if it is known to have had no effect. */
export function rollBack(
  { scope, dataset }: DatasetParts,
  name: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { growth } = scope.shared;
  return change(dataset, (items) => items.rollback(name, { signal }), { kind: "write", growth, signal });
}

/** Destroys a snapshot. */
export function destroySnapshot(
  { scope, dataset: lasting }: DatasetParts,
  name: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  let guid: string | undefined;
  const destroy = async (dataset: Dataset): Promise<void> => {
    const found = (await dataset.snapshots({ signal })).find((snapshot) => snapshot.name === name);
    // On a retry, a newer snapshot with the same name must not be destroyed.
    if (guid !== undefined && found?.guid !== guid) return;
    guid = found?.guid;
    await dataset.destroySnapshot(name, { signal });
  };
  return scope.write(() => scope.shared.change(lasting, destroy, signal));
}

/** The items of a snapshot. */
export class PastItems<T = unknown> {
  readonly #view: EncodedSnapshot<T>;
  readonly #keys: EncodedSnapshot<unknown>;
  readonly #checks: ItemsParts<T>["checks"];
  readonly #reporter: CallReporter | undefined;

  static {
    reportCalls<PastItems>(this.prototype, (items) => items.#reporter, {
      other: ["get", "getMany", "page", "count"],
    });
  }

  /** @internal */
  constructor({ scope, dataset, encoding, checks }: ItemsParts<T>, name: string, reporter?: CallReporter) {
    this.#reporter = reporter;
    this.#checks = checks;
    checkText("snapshot", name);
    let guid: string | undefined;
    // Pins the snapshot by its GUID, because after a rejoin the name may refer to another snapshot.
    const past = dataset.derive(async (current) => {
      const snapshot = current.at(name, guid === undefined ? {} : { guid });
      guid ??= (await snapshot.info()).guid;
      return snapshot;
    });
    const read = <R>(work: (snapshot: Snapshot) => Promise<R>, signal: unknown): Promise<R> =>
      // The calls of this class pass a bare signal, or options with one.
      scope.call(() => past.repeat(work, signal as AbortSignal | undefined));
    const reads: Parameters<typeof snapshotView>[0] = {
      get: (key, signal) => read((snapshot) => snapshot.get(key, signal), signal),
      getMany: (keys, signal) => read((snapshot) => snapshot.getMany(keys, signal), signal),
      count: (options: ScanOptions = {}) => read((snapshot) => snapshot.count(options), options.signal),
      scan: (options: ScanOptions = {}) => lastingPastScan(scope, past, options),
    };
    this.#view = snapshotView(reads, encoding);
    this.#keys = snapshotView(reads, UNREAD);
  }

  /** The value that a key had. */
  get<Value extends T = T>(key: string, options?: SignalOptions): NoInfer<Promise<Value | undefined>>;
  get<_ extends T = T>(key: string, options?: SignalOptions): Promise<T | undefined>;
  async get(key: string, options?: SignalOptions): Promise<T | undefined> {
    return await this.#view.get(keyOf(key), onlySignal(options));
  }

  /** The values that several keys had, in their order. */
  getMany<Value extends T = T>(
    keys: readonly string[],
    options?: SignalOptions,
  ): NoInfer<Promise<(Value | undefined)[]>>;
  getMany<_ extends T = T>(keys: readonly string[], options?: SignalOptions): Promise<(T | undefined)[]>;
  async getMany(keys: readonly string[], options?: SignalOptions): Promise<(T | undefined)[]> {
    return await this.#view.getMany(keysOf(keys), onlySignal(options));
  }

  /** The items in key order. */
  scan<Value extends T = T>(
    options?: KeyRangeOptions,
  ): NoInfer<AsyncGenerator<EncodedEntry<Value>, void, void>>;
  scan<_ extends T = T>(options?: KeyRangeOptions): AsyncGenerator<EncodedEntry<T>, void, void>;
  scan(options?: KeyRangeOptions): AsyncGenerator<EncodedEntry<T>, void, void> {
    const scan = scanOf(this.#view, options, () => this.#checks?.given(PastItems.prototype, "scan", options));
    return this.#reporter?.steps("scan", scan) ?? scan;
  }

  /** The items of a scan as an array. */
  page<Value extends T = T>(options: PageOptions): NoInfer<Promise<EncodedEntry<Value>[]>>;
  page<_ extends T = T>(options: PageOptions): Promise<EncodedEntry<T>[]>;
  page(options: PageOptions): Promise<EncodedEntry<T>[]> {
    return settling(() => {
      this.#checks?.given(PastItems.prototype, "page", options);
      return pageOf({ scan: (range) => scanOf(this.#view, range) }, options);
    });
  }

  /** Like {@link scan}, but yields only the keys, and decodes no value. */
  keys(options?: KeyRangeOptions): AsyncGenerator<string, void, void> {
    const keys = keysOfScan(
      scanOf(this.#keys, options, () => this.#checks?.given(PastItems.prototype, "keys", options)),
    );
    return this.#reporter?.steps("keys", keys) ?? keys;
  }

  /** The number of items that a scan would find. */
  async count(options?: KeyRangeOptions): Promise<number> {
    this.#checks?.given(PastItems.prototype, "count", options);
    return await this.#view.count(rangeOf(options));
  }
}
