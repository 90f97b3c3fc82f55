/* A snapshot through a member. */
import { signalOf, type SignalOptions } from "@holdfast/environment/internal";
import {
  type Bytes,
  type Codec,
  type DatasetScanOptions as ScanOptions,
  type EncodedSnapshot,
  type Encoding,
  type Entry,
  type ItemRangeOptions,
  SnapshotError,
  type SnapshotInfo,
  snapshotView,
  unknownBase,
  type WantedBase,
} from "@holdfast/item-store/internal";
import { listSnapshots } from "../calls/snapshot-calls.ts";
import type { Connection } from "./connection.ts";
import { RemoteItems } from "./remote-items.ts";

/** The methods of a `Snapshot`. The first call resolves the name, and the handle then stays bound to that snapshot. */
export class RemoteSnapshot {
  readonly name: string;
  readonly #connection: Connection;
  readonly #wanted: WantedBase;
  readonly #items: RemoteItems;
  #guid: string | undefined;

  constructor(connection: Connection, wanted: WantedBase) {
    const { dataset, name } = wanted;
    this.name = name;
    this.#connection = connection;
    this.#wanted = wanted;
    this.#items = new RemoteItems(connection, async (signal) => ({
      dataset,
      snapshot: { name, guid: this.#guid ?? (await this.info({ signal })).guid },
    }));
  }

  /** The snapshot's identity and its present holds. */
  async info(options?: SignalOptions): Promise<SnapshotInfo> {
    const { dataset, name } = this.#wanted;
    const request = { dataset: dataset.name, id: dataset.id };
    const { found } = await this.#connection.calls.ask(listSnapshots, request, { signal: signalOf(options) });
    const guid = this.#guid ?? this.#wanted.guid;
    const info = found.find((other) => other.name === name && (guid === undefined || other.guid === guid));
    if (info === undefined)
      throw this.#guid === undefined
        ? unknownBase(this.#wanted)
        : new SnapshotError("ERR_HOLDFAST_SNAPSHOT_DESTROYED", { dataset: dataset.name, name });
    this.#guid = info.guid;
    return info;
  }

  get(key: Bytes, options?: SignalOptions): Promise<Uint8Array | undefined> {
    return this.#items.get(key, options);
  }

  getMany(keys: readonly Bytes[], options?: SignalOptions): Promise<(Uint8Array | undefined)[]> {
    return this.#items.getMany(keys, options);
  }

  scan(options?: ScanOptions): AsyncGenerator<Entry, void, void> {
    return this.#items.scan(options);
  }

  pages(options?: ScanOptions): AsyncGenerator<readonly Entry[], void, void> {
    return this.#items.pages(options);
  }

  count(options?: ItemRangeOptions): Promise<number> {
    return this.#items.count(options);
  }

  /** A view of the same items with text keys, and values in this encoding. */
  as(encoding: "text"): EncodedSnapshot<string>;
  as(encoding: "bytes"): EncodedSnapshot<Uint8Array>;
  as<T = unknown>(encoding?: "structured" | "json" | Codec<T>): EncodedSnapshot<T>;
  as<T>(encoding: Encoding<T> = "structured"): EncodedSnapshot<T> {
    return snapshotView(this, encoding);
  }
}
