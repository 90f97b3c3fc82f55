/* The calls of a member's datasets, in terms of `DatasetPort` and `TransactionPort`. */
import { checkLive, ownBytes } from "@holdfast/environment/internal";
import {
  type AcrossPort,
  type AllocateIdsOptions,
  type Bytes,
  type Change,
  checkMarkKept,
  DatasetDestroyedError,
  type DatasetDirectory,
  type DatasetExistence,
  type DatasetInfo,
  type DatasetPort,
  type DatasetProperties,
  deleteRange,
  isSameValue,
  type ItemLifetime,
  type ItemRangeOptions,
  type ItemsPort,
  namesMark,
  type OpenedDataset,
  type PartPort,
  pastOf,
  type PastPort,
  PortReads,
  type PutOptions,
  runAttempts,
  TransactionPort,
  watchDataset,
  type Watcher,
  type WatchOptions,
  writeChanges,
  writeDuring,
  type WriteOptions,
} from "@holdfast/item-store/internal";
import { increment } from "../calls/counters.ts";

type Signal = AbortSignal | undefined;

/** A dataset of a member, or of a volume at rest. */
export class MemberItems extends PortReads implements ItemsPort {
  get dataset(): OpenedDataset {
    return { id: this.port.id, name: this.port.name };
  }

  get opening(): object {
    return this.port.store;
  }

  get past(): PastPort {
    return pastOf(this.port);
  }

  lifetime(key: Bytes, signal: Signal): Promise<ItemLifetime | undefined> {
    return this.port.lifetime(key, signal);
  }

  put(key: Bytes, value: Bytes, options: PutOptions): Promise<void> {
    const { expiresMs, expiresAtMs, ephemeral, keepLifetime, signal } = options;
    if (keepLifetime !== true) {
      const operation = this.port.operationOf({ key, value, expiresMs, expiresAtMs, ephemeral });
      return this.port.write([operation], signal);
    }
    const [ownKey, ownValue] = [ownBytes("key", key), ownBytes("value", value)];
    return this.transaction(async (part) => part.put(ownKey, ownValue, options), signal);
  }

  write(changes: readonly Change[], signal: Signal): Promise<void> {
    return writeChanges(this.port, changes, signal);
  }

  compareAndSet(
    key: Bytes,
    expected: Bytes | undefined,
    value: Bytes | undefined,
    options: PutOptions,
  ): Promise<boolean> {
    this.port.checkPlain();
    const own = ownBytes("key", key);
    const before = expected === undefined ? undefined : ownBytes("expected", expected);
    const after = value === undefined ? undefined : ownBytes("value", value);
    return this.transaction(async (part) => {
      if (!(await part.view(own, (found) => isSameValue(found, before), undefined))) return false;
      if (after !== undefined) part.put(own, after, options);
      else if (before !== undefined) part.delete(own);
      return true;
    }, options.signal);
  }

  increment(key: Bytes, by: number, options: WriteOptions): Promise<number> {
    const [{ port }, { signal }] = [this, options];
    const own = port.keys.key(key);
    port.checkPlain();
    checkLive(signal, "the increment");
    return increment(port, own, { by, lifetime: port.lifetimes.begin(options), signal });
  }

  deleteRange(range: ItemRangeOptions): Promise<number> {
    this.port.checkPlain();
    return deleteRange(
      range,
      (scan) => this.pages(scan, "omitted"),
      (changes) => this.write(changes, range.signal),
    );
  }

  transaction<T>(run: (part: PartPort) => Promise<T>, signal: Signal): Promise<T> {
    return runAttempts(this.port.store, (attempt) => run(new TransactionPort(attempt, this.port)), signal);
  }

  watch(options: WatchOptions | undefined): Watcher {
    return watchDataset(this.port, options);
  }

  async info(signal: Signal): Promise<DatasetInfo> {
    const info = await this.#directory(signal).find(this.port.id, signal);
    if (info === undefined) throw new DatasetDestroyedError(this.port.name);
    return info;
  }

  async setProperties(properties: DatasetProperties, signal: Signal): Promise<void> {
    const [directory, { user }] = [this.#directory(signal), properties];
    if (user !== undefined && namesMark(user)) checkMarkKept(await this.info(signal), user);
    await directory.editor().setProperties(this.dataset, properties, signal);
  }

  async addProperties(user: NonNullable<DatasetProperties["user"]>, signal: Signal): Promise<DatasetInfo> {
    const editor = this.#directory(signal).editor();
    await editor.setProperties({ ...this.dataset, keepsPresent: true }, { user }, signal);
    return await this.info(signal);
  }

  promote(signal: Signal): Promise<void> {
    return this.#directory(signal).editor().promote(this.dataset, signal);
  }

  /** Without `pooled`, the count has no limit: an import must catch up with ids that have jumped after a restore. */
  async allocateIds(count: number, { pooled = false, signal }: AllocateIdsOptions): Promise<bigint> {
    const { id, live, life } = this.port;
    const editor = this.#directory(signal).editor();
    const draw = editor.allocateIds.bind(editor, this.dataset);
    if (!pooled || live === undefined) return await draw(count, signal);
    await life?.confirm(signal);
    return await live.idPools.take(id, { count, signal, draw });
  }

  beside(clone: OpenedDataset): MemberItems {
    return new MemberItems(this.port.beside({ ...clone, kind: this.port.kind }));
  }

  #directory(signal: Signal): DatasetDirectory {
    checkLive(signal, "the call on the dataset");
    const { directory } = this.port.store;
    if (directory === undefined) throw new TypeError("this call needs a dataset of a volume");
    return directory;
  }
}

/** The calls over several datasets of a store. */
export function acrossStore(store: DatasetPort["store"]): AcrossPort<MemberItems> {
  return {
    opening: store,
    transaction: (run, signal) =>
      runAttempts(store, (attempt) => run(({ port }) => new TransactionPort(attempt, port)), signal),
    write(ports, changes, signal) {
      const lives = new Set<DatasetExistence>();
      const operations = ports.map(({ port }, index) => {
        port.checkPlain();
        if (port.life !== undefined) lives.add(port.life);
        // The cast is safe: both lists have the same length.
        return { ...port.operationOf(changes[index] as Change), isRelaxed: false };
      });
      return writeDuring(lives, { store, operations }, signal);
    },
  };
}
