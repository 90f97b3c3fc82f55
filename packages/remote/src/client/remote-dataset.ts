/* The calls of a client's datasets, as calls to a member. An ephemeral item ends with the client's session. */
import { ownBytes } from "@holdfast/environment/internal";
import type {
  AcrossPort,
  AllocateIdsOptions,
  Bytes,
  Change,
  DatasetInfo,
  DatasetProperties,
  ItemLifetime,
  ItemRangeOptions,
  ItemsPort,
  OpenedDataset,
  PartPort,
  PastPort,
  PutOptions,
  Watcher,
  WatchOptions,
  WriteOptions,
} from "@holdfast/item-store/internal";
import { allocateIds, describeDataset, promote, setProperties } from "../calls/dataset-calls.ts";
import {
  compareAndSet,
  getLifetime,
  increment,
  putKeepingLifetime,
  writeItems,
} from "../calls/item-calls.ts";
import { deleteItems, watchItems } from "../calls/range-calls.ts";
import { checkItem } from "../check-item.ts";
import { firstRange } from "../messages/page-range.ts";
import type { CallQueue } from "./call-queue.ts";
import type { Connection } from "./connection.ts";
import { lifetimeOf, ownChange, ownChanges, ownKey, ownLifetime, sentProperties } from "./item-arguments.ts";
import { remotePast } from "./remote-past.ts";
import { RemoteReads } from "./remote-reads.ts";
import { transact } from "./remote-transaction.ts";
import { watchThrough } from "./watch-through.ts";

type Signal = AbortSignal | undefined;

/** A dataset of a client. */
export class ClientItems extends RemoteReads implements ItemsPort {
  readonly dataset: OpenedDataset;
  readonly past: PastPort;
  readonly #calls: CallQueue;

  constructor(connection: Connection, dataset: OpenedDataset) {
    super(connection, { dataset, snapshot: undefined });
    this.dataset = dataset;
    this.past = remotePast(connection, dataset);
    this.#calls = connection.calls;
  }

  async lifetime(key: Bytes, signal: Signal): Promise<ItemLifetime | undefined> {
    return lifetimeOf(
      await this.#calls.ask(getLifetime, { dataset: this.dataset, key: ownKey(key) }, { signal }),
    );
  }

  put(key: Bytes, value: Bytes, { signal, ...lifetime }: PutOptions): Promise<unknown> {
    if (lifetime.keepLifetime !== true) return this.write([{ ...lifetime, key, value }], signal);
    const change = ownChange({ ...lifetime, key, value });
    return this.#calls.ask(putKeepingLifetime, { dataset: this.dataset, change }, { signal });
  }

  write(changes: readonly Change[], signal: Signal): Promise<unknown> {
    const writes = [{ dataset: this.dataset, changes: ownChanges(changes) }];
    return this.#calls.ask(writeItems, { writes }, { signal });
  }

  async compareAndSet(
    key: Bytes,
    expected: Bytes | undefined,
    value: Bytes | undefined,
    { signal, ...lifetime }: PutOptions,
  ): Promise<boolean> {
    const change = ownChange(value === undefined ? { key } : { ...lifetime, key, value });
    const before = expected === undefined ? undefined : ownBytes("expected", expected);
    checkItem(change.key, before);
    const request = { dataset: this.dataset, expected: before, change };
    return (await this.#calls.ask(compareAndSet, request, { signal })).isSet;
  }

  async increment(key: Bytes, by: number, options: WriteOptions): Promise<number> {
    const request = { dataset: this.dataset, key: ownKey(key), by, lifetime: ownLifetime(options) };
    return (await this.#calls.ask(increment, request, { signal: options.signal })).sum;
  }

  async deleteRange(given: ItemRangeOptions): Promise<number> {
    const [{ dataset }, { signal, onProgress }] = [this, given];
    let total = 0;
    for (let range = firstRange(given); ;) {
      const { count, after } = await this.#calls.ask(deleteItems, { dataset, range }, { signal });
      total += count;
      onProgress?.(total);
      if (after === undefined) return total;
      range = { ...range, after, limit: range.limit - count };
    }
  }

  transaction<T>(run: (part: PartPort) => Promise<T>, signal: Signal): Promise<T> {
    return transact(this.opening, (partIn) => run(partIn(this.dataset)), signal);
  }

  /** If the member fails, the watch waits without limit for another member, and resumes without a gap. */
  watch(options: WatchOptions | undefined): Watcher {
    return watchThrough(
      (request, signal) => this.#calls.ask(watchItems, { ...request, dataset: this.dataset }, { signal }),
      options,
      (ended) => this.opening.watches.take(ended),
    );
  }

  info(signal: Signal): Promise<DatasetInfo> {
    return this.#calls.ask(describeDataset, this.dataset, { signal });
  }

  setProperties(properties: DatasetProperties, signal: Signal): Promise<unknown> {
    return this.#calls.ask(
      setProperties,
      { ...this.dataset, changes: sentProperties(properties) },
      { signal },
    );
  }

  addProperties(user: NonNullable<DatasetProperties["user"]>, signal: Signal): Promise<DatasetInfo> {
    const request = { ...this.dataset, changes: sentProperties({ user }), keepsPresent: true };
    return this.#calls.ask(setProperties, request, { signal });
  }

  promote(signal: Signal): Promise<unknown> {
    return this.#calls.ask(promote, this.dataset, { signal });
  }

  /** With `pooled`, the ids come from the pool of the member that answers. */
  async allocateIds(count: number, { pooled = false, signal }: AllocateIdsOptions): Promise<bigint> {
    return (await this.#calls.ask(allocateIds, { dataset: this.dataset, count, pooled }, { signal })).first;
  }

  beside(clone: OpenedDataset): ClientItems {
    return new ClientItems(this.opening, clone);
  }
}

/** The calls over several datasets of a client. */
export function acrossClient(connection: Connection): AcrossPort<ClientItems> {
  return {
    opening: connection,
    transaction: (run, signal) =>
      transact(connection, (partIn) => run(({ dataset }) => partIn(dataset)), signal),
    write(ports, changes, signal) {
      const own = ownChanges(changes);
      const writes = ports.map(({ dataset }, index) => ({ dataset, changes: own.slice(index, index + 1) }));
      return connection.calls.ask(writeItems, { writes }, { signal });
    },
  };
}
