/*
 * The handle for reading a snapshot. It has the same port as `Dataset`, so keys, options and results are exactly those of live reads.
 */
import { type Logger, signalOf, type SignalOptions } from "@holdfast/environment/internal";
import { copyOf, DatasetPort, type HandleKind } from "../handles/dataset-port.ts";
import type { Key } from "@holdfast/wire-format";
import type { Bytes, Entry, ItemRangeOptions, ScanOptions } from "../types/items.ts";
import type { Codec, Encoding } from "../values/codecs.ts";
import { type EncodedSnapshot, snapshotView } from "../values/encoded-snapshot.ts";
import { ownOptions, PAST_OPTIONS } from "./arguments.ts";
import { SnapshotError } from "../errors/past-errors.ts";
import { itemsOf as rowsOf, pastPages } from "./past-pages.ts";
import type { WantedBase } from "../ports/past-ports.ts";
import { type PastSources, Reading } from "./reading.ts";
import type { PastOptions, SnapshotInfo } from "../types/past.ts";
import type { ReadOnlyItemStore } from "../handles/stores.ts";
import { countRange, scanPagesOf } from "../handles/ranges.ts";
import { itemsOf, ownEntryOf } from "../scans/scan-steps.ts";

/**
 * A read-only view of a dataset at one point in time. Reads take no locks, and the handle need not be closed.
 *
 * The first call looks up the name, and rejects with `ERR_HOLDFAST_SNAPSHOT_UNKNOWN` if no such snapshot exists. The handle then stays bound to that
 * snapshot. Calls reject with `ERR_HOLDFAST_SNAPSHOT_DESTROYED` within a second of its destruction; until then their results are correct.
 */
export class Snapshot {
  readonly name: string;
  readonly #wanted: WantedBase;
  readonly #reading: Reading;
  readonly #port: DatasetPort;

  constructor(sources: PastSources, wanted: WantedBase, log: Logger, kind: HandleKind = "plain") {
    this.name = wanted.name;
    this.#wanted = wanted;
    this.#reading = new Reading(sources, { to: wanted });
    const { id, name } = wanted.dataset;
    const { lifetimes } = sources;
    this.#port = new DatasetPort(storeOf(this.#reading), { id, name, kind }, { lifetimes, log });
  }

  /** Returns the snapshot's identity and its current holds. */
  async info(options?: PastOptions): Promise<SnapshotInfo> {
    const own = ownOptions(options, PAST_OPTIONS, "looking the snapshot up");
    const [reading, { dataset, name }] = [this.#reading, this.#wanted];
    const all = await reading.attempt(() => reading.sources.ports.snapshots(dataset, own), own.signal);
    const info = all.find((other) => other.name === name && other.guid === reading.guid);
    if (info === undefined)
      throw new SnapshotError("ERR_HOLDFAST_SNAPSHOT_DESTROYED", { dataset: dataset.name, name });
    return info;
  }

  /** Returns the value of a key in the snapshot, or undefined if the key did not exist. */
  async get(key: Bytes, options?: SignalOptions): Promise<Uint8Array | undefined> {
    return await this.#port.view(key, copyOf, signalOf(options));
  }

  /** Returns the values of `keys` in the same order. */
  async getMany(keys: readonly Bytes[], options?: SignalOptions): Promise<(Uint8Array | undefined)[]> {
    return await this.#port.getMany(keys, signalOf(options));
  }

  /** Like {@link Dataset.scan}. */
  scan(options?: ScanOptions): AsyncGenerator<Entry, void, void> {
    return itemsOf(scanPagesOf(this.#port, options, "lent"), ownEntryOf);
  }

  /** Like {@link Dataset.pages}. */
  pages(options?: ScanOptions): AsyncGenerator<readonly Entry[], void, void> {
    return scanPagesOf(this.#port, options, "copied");
  }

  /** Like {@link Dataset.count}. */
  count(options?: ItemRangeOptions): Promise<number> {
    return countRange(this.#port, options);
  }

  /** Returns a view of the same items with string keys, and with values in the given encoding. */
  as(encoding: "text"): EncodedSnapshot<string>;
  as(encoding: "bytes"): EncodedSnapshot<Uint8Array>;
  as<T = unknown>(encoding?: "structured" | "json" | Codec<T>): EncodedSnapshot<T>;
  as<T>(encoding: Encoding<T> = "structured"): EncodedSnapshot<T> {
    return snapshotView(this, encoding);
  }
}

function storeOf(reading: Reading): ReadOnlyItemStore {
  const { items, pace } = reading.sources;
  const get = async (key: Key, signal?: AbortSignal): Promise<Uint8Array | undefined> => {
    const value = await reading.attempt(({ view, to }) => items.get(view, key, to), signal);
    if (pace.isDueAfter({ sizeBytes: value?.length ?? 0, items: [] })) await reading.pause(signal);
    return value;
  };
  return {
    get,
    view: async (key, read, signal) => read(await get(key, signal)),
    tryGet: () => undefined,
    scan: (range, options) => rowsOf(pastPages(reading, range, options)),
    transact: refuseWrite,
    transaction: refuseWrite,
  };
}

function refuseWrite(): Promise<never> {
  return Promise.reject(new TypeError("a snapshot cannot be changed"));
}
