/* The reads of a snapshot. They use a `DatasetPort` too, so keys, options and results are exactly those of live reads. */
import type { Key } from "@holdfast/wire-format";
import { SnapshotError } from "../errors/past-errors.ts";
import { DatasetPort } from "../handles/dataset-port.ts";
import type { SnapshotPort } from "../handles/items-port.ts";
import { PortReads } from "../handles/port-reads.ts";
import type { ReadOnlyItemStore } from "../handles/stores.ts";
import type { WantedBase } from "../ports/past-ports.ts";
import type { SnapshotInfo } from "../types/past.ts";
import { itemsOf as rowsOf, pastPages } from "./past-pages.ts";
import { type PastSources, Reading } from "./reading.ts";

/** A snapshot of a member's dataset. */
export class SnapshotReads extends PortReads implements SnapshotPort {
  readonly #wanted: WantedBase;
  readonly #reading: Reading;

  constructor(sources: PastSources, wanted: WantedBase, dataset: DatasetPort) {
    const reading = new Reading(sources, { to: wanted });
    super(new DatasetPort(storeOf(reading), dataset, { lifetimes: sources.lifetimes, log: dataset.log }));
    this.#wanted = wanted;
    this.#reading = reading;
  }

  async info(signal: AbortSignal | undefined): Promise<SnapshotInfo> {
    const [reading, { dataset, name }] = [this.#reading, this.#wanted];
    const all = await reading.attempt(() => reading.sources.ports.snapshots(dataset, { signal }), signal);
    const info = all.find((other) => other.name === name && other.guid === reading.guid);
    if (info === undefined)
      throw new SnapshotError("ERR_HOLDFAST_SNAPSHOT_DESTROYED", { dataset: dataset.name, name });
    return info;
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
