/*
 * The only interface between a dataset's handles and the rows of a store: read keys, scan by a plan, write. `Dataset`,
 * `Snapshot` and the handles of `open` are facades over it. They check the types and options, and the port relies on
 * that. It encodes keys itself, and so refuses those of a wrong length. A method may throw synchronously instead of
 * rejecting.
 *
 * A row is returned only if it has not expired, and if its dataset still exists after the row was fetched.
 */
import {
  andThen,
  type Cancel,
  checkBytes,
  checkLive,
  copyBytes,
  invariant,
  type Logger,
  sealedBytes,
  SILENT_LOGGER,
  type MaybePromise,
  wrongType,
} from "@holdfast/environment/internal";
import type { Key } from "@holdfast/wire-format";
import { UNKNOWN } from "../caching/read-cache.ts";
import { DatasetReadOnlyError } from "../errors/dataset-errors.ts";
import { ScanExpiredError } from "../errors/store-errors.ts";
import { collectionRefusal } from "../keys/collection-mark.ts";
import { rest } from "../keys/key-ranges.ts";
import { DatasetKeys } from "../keys/user-key.ts";
import { Lifetimes } from "../lifetimes/lifetimes.ts";
import { storedEntryOf, userValueOf } from "../lifetimes/stored-value.ts";
import type { ReadView } from "../scans/read-view.ts";
import { isWaiting, type ScanAttempt } from "../scans/short-scan.ts";
import type { Bytes, Change, Entry } from "../types/items.ts";
import type { ItemLifetime } from "../types/lifetimes.ts";
import type { Durability, Operation } from "../types/operation.ts";
import { encodeChanges } from "../writing/write-size.ts";
import { type DatasetExistence, duringAll, existenceOf } from "./existence.ts";
import { pendingCalls, WEIGHTS } from "../metering/pending-calls.ts";
import { readEach, readInIsolation } from "./get-many.ts";
import { ownOperations } from "./own-operations.ts";
import { hasRange, type ScanPlan } from "./scan-options.ts";
import { isLive, type LiveItemStore, type ReadOnlyItemStore } from "./stores.ts";
import { unchangingPages } from "./unchanging-scan.ts";
import { MAIN_DATASET } from "../keys/dataset-names.ts";

/** Holds back the first value that a handle finds, until the handle knows how to decode it. */
export interface ValueGate {
  isClosed(): boolean;
  open(signal: AbortSignal | undefined): Promise<void>;
}

/**
 * What a handle may do with the items. A collection has three kinds of handles:
 *
 *   records     everything. It belongs to the code that keeps the indexes
 *   collection  reads, and transactions that have read the definitions. It serves `openVolume`, clients and commands
 *   sealed      nothing. It is the handle that `open` returns if "main" holds a collection
 */
export type HandleKind = "plain" | "records" | "collection" | "sealed";

/** Identifies a dataset of a volume. Ids are never reused. */
export interface DatasetIdentity {
  readonly id: bigint;
  /** The name under which it was opened. */
  readonly name: string;
  /** The kind of the dataset's handles, which decides what they may do with its items. "plain" by default. */
  readonly kind?: HandleKind;
}

type PortItemStore = ReadOnlyItemStore & Partial<LiveItemStore>;
type Signal = AbortSignal | undefined;
type Value = Uint8Array | undefined;

type PortSettings = Partial<Pick<DatasetPort, "durability" | "log" | "life" | "lifetimes">>;

/** The items of one dataset in one store. */
export class DatasetPort {
  readonly store: PortItemStore;
  /** `store` if it is a live one, and undefined while the volume is read at rest. */
  readonly live: LiveItemStore | undefined;
  readonly id: bigint;
  readonly name: string;
  readonly kind: HandleKind;
  /** True if the handle refuses plain writes, which would bypass the indexes. */
  readonly holdsCollection: boolean;
  readonly keys: DatasetKeys;
  readonly lifetimes: Lifetimes;
  readonly durability: Durability;
  readonly log: Logger;
  /** Tracks whether the dataset still exists. Undefined if the dataset cannot be destroyed. */
  readonly life: DatasetExistence | undefined;
  valueGate: ValueGate | undefined;
  #hasWarned = false;

  constructor(
    store: PortItemStore,
    { id, name, kind = "plain" }: DatasetIdentity,
    { durability = "strict", log = SILENT_LOGGER, life, lifetimes }: PortSettings = {},
  ) {
    this.store = store;
    this.live = isLive(store) ? store : undefined;
    [this.id, this.name, this.kind] = [id, name, kind];
    [this.durability, this.log, this.life] = [durability, log, life];
    this.lifetimes = lifetimes ?? store.lifetimes ?? Lifetimes.NONE;
    this.holdsCollection = this.kind === "collection" || this.kind === "sealed";
    this.keys = new DatasetKeys(this.id);
  }

  /** The port of any dataset in the same store. No request is sent: its first call finds out whether the dataset still exists. */
  beside(identity: DatasetIdentity, durability: Durability = "strict"): DatasetPort {
    const { id, name, kind = "plain" } = identity;
    const life = id === MAIN_DATASET ? undefined : existenceOf(this.store, name, id, kind !== "plain");
    return new DatasetPort(this.store, identity, { durability, log: this.log, life });
  }

  /** Another port of the same dataset, whose writes have this durability. */
  withDurability(durability: Durability): DatasetPort {
    return new DatasetPort(this.store, this, { durability, log: this.log, life: this.life });
  }

  /** @throws TypeError for a sealed handle. */
  checkReadable(): void {
    if (this.kind === "sealed") throw collectionRefusal(this.name);
  }

  /** @throws {@link DatasetReadOnlyError} for a collection. */
  checkPlain(): void {
    if (this.holdsCollection) throw new DatasetReadOnlyError(this.name, "collection");
  }

  /** Returns what was read, once the dataset is known to exist. */
  confirmed<T>(read: T, signal: Signal): MaybePromise<T> {
    return this.life?.isCertain === false ? this.life.confirm(signal).then(() => read) : read;
  }

  /**
   * Passes a key's value to `read`, as a view that it must not change or keep. A hit in the text cache avoids encoding
   * the key. @param own - The key, if it is encoded already.
   */
  view<T>(key: Bytes, read: (value: Value) => T, signal: Signal, own?: Key): MaybePromise<T> {
    this.checkReadable();
    const { store, live, keys } = this;
    const stored =
      typeof key === "string" && live !== undefined && signal?.aborted !== true
        ? live.findText(keys, key, true)
        : UNKNOWN;
    if (stored !== UNKNOWN && this.#isPlain(stored)) return read(stored && userValueOf(stored));
    const encoded = own ?? keys.key(key);
    const checked = (row: Value): MaybePromise<T> =>
      this.#isPlain(row)
        ? read(row && userValueOf(row))
        : this.#unlessExpired(encoded, copyOf(row), signal).then((alive) =>
            read(alive && userValueOf(alive)),
          );
    if (stored !== UNKNOWN) return checked(stored);
    // The cast is safe, because nested promises are flattened.
    return (
      live === undefined ? store.view(encoded, checked, signal) : live.viewSoon(encoded, checked, signal)
    ) as MaybePromise<T>;
  }

  /**
   * The values that several keys have at one moment (W29). Keys that are in memory share one reading of the feed and one check of the lease.
   * @param isLent - If true, the values are views of caches, which stay valid and must not be changed. Otherwise they
   * are copies.
   */
  getMany(given: readonly Bytes[], signal: Signal, isLent: boolean = false): MaybePromise<Value[]> {
    const take = isLent ? (value: Value): Value => value : copyOf;
    checkLive(signal, "the read");
    const keys = this.keysOf(given);
    const read = (): MaybePromise<Value[]> =>
      readEach(keys, ([key, own]) => this.view(key, take, signal, own));
    const { live } = this;
    if (live === undefined || keys.length <= 1)
      return andThen(read(), (values) => this.confirmed(values, signal));
    let first: MaybePromise<Value[]> = [];
    const valid = live.tryAtOneMoment(() => (first = read()));
    if (Array.isArray(valid)) return this.confirmed(valid, signal);
    // Reads that have waited are of several moments, but have brought their rows into memory. Errors count only under a valid lease.
    const fetched = valid ?? Promise.allSettled([Promise.resolve(first)]);
    return fetched.then(async () => {
      const own = keys.map(([, key]) => key);
      const rows =
        this.#tryRows(live, own) ??
        (await readInIsolation(live, { keys: own, range: this.keys.all }, signal));
      await this.confirmed(rows, signal);
      if (rows.some((row) => row !== undefined)) await this.settled(signal);
      return rows.map((row) => row && userValueOf(row));
    });
  }

  /** Call it after a value was found, and before it is decoded. */
  settled(signal: Signal): Promise<void> | undefined {
    return this.valueGate?.isClosed() === true ? this.valueGate.open(signal) : undefined;
  }

  /** Each key as it was given, and encoded. All are encoded before the first read, because the caller may change its bytes. */
  keysOf(keys: readonly Bytes[]): (readonly [given: Bytes, own: Key])[] {
    if (!Array.isArray(keys)) throw wrongType("keys", "an array", keys);
    const keysMax = pendingCalls.limit / WEIGHTS.key;
    if (keys.length > keysMax)
      throw new RangeError(
        `a call reads at most ${keysMax} keys with this size of the JavaScript heap, this one has ${keys.length}: read them in parts`,
      );
    return Array.from(keys, (key: Bytes, index) => [key, this.keys.key(key, `keys[${index}]`)]);
  }

  async lifetime(key: Bytes, signal: Signal): Promise<ItemLifetime | undefined> {
    const own = this.keys.key(key);
    const stored = await this.#unlessExpired(own, await this.store.get(own, signal), signal);
    return stored && this.lifetimes.remaining(stored);
  }

  /** A copy of a row that is in memory, if the dataset is known to exist. */
  tryRow(key: Bytes): ReturnType<PortItemStore["tryGet"]> {
    this.checkReadable();
    const { life, live, store, keys } = this;
    const stored = typeof key === "string" && live !== undefined ? live.findText(keys, key, false) : UNKNOWN;
    const known = stored === UNKNOWN ? store.tryGet(keys.key(key)) : { value: copyOf(stored) };
    return life?.isCertain === false ? undefined : known;
  }

  /** Tries to find all entries of a scan in one pass. A cancelled scan or a destroyed dataset is left to {@link pages}, which reports that. */
  tryScan(plan: ScanPlan): ScanAttempt {
    this.checkReadable();
    const counts = (): boolean => plan.signal?.aborted !== true && this.life?.isCertain !== false;
    const attempt = hasRange(plan) && counts() ? this.live?.tryScanLiving(plan) : undefined;
    const passes = (entries: readonly Entry[] | undefined): boolean =>
      entries?.length === 0 || this.valueGate?.isClosed() !== true;
    if (!isWaiting(attempt)) return passes(attempt) ? attempt : undefined;
    return attempt.then((entries) => (counts() && passes(entries) ? entries : undefined));
  }

  /**
   * Yields the pages of a scan, and advances `plan` past each. After a rejoin, the port of the new membership can thus
   * continue the scan from the same read view (W15).
   */
  async *pages(plan: ScanPlan): AsyncGenerator<readonly Entry[], void, void> {
    this.checkReadable();
    const { life, live } = this;
    const { range, isReverse, signal } = plan;
    let readView: ReadView | undefined;
    const scan = range && {
      ...plan,
      range,
      onMoment: (taken: ReadView | undefined) => void (readView = taken),
      onKeyless: (bytes: number) => this.#warn(bytes),
    };
    try {
      for await (const page of (scan && (live?.scanLiving(scan) ?? unchangingPages(this, scan))) ?? []) {
        if (life?.isCertain === false) await life.confirm(signal);
        if (this.valueGate?.isClosed() === true) await this.settled(signal);
        // Advances the plan, so that a resumed scan continues after this page. A scan without a read view has only
        // one page, so nothing of it remains.
        plan.range = readView && plan.range && rest(plan.range, page.at(-1)?.key, isReverse);
        plan.limit -= page.length;
        plan.readView = readView;
        yield plan.values === "counted" ? page : page.map(storedEntryOf);
      }
    } catch (error) {
      // Destroying a dataset also expires its scans. In that case the destruction is the more useful error.
      if (error instanceof ScanExpiredError) await life?.confirm(signal);
      throw error;
    }
    // A scan that ended early because its dataset was destroyed must fail, not look complete.
    if (life?.isCertain === false) await life.confirm(signal);
  }

  /**
   * Asks the server to postpone reusing the blocks that the given port reads, until the returned function is called.
   * That port was opened while the volume had no member, and its scan can thus go on after writers have opened the
   * volume. Blocks that were already reused stay lost. Undefined if this port has no server either.
   */
  async spareFor({ store, keys }: DatasetPort): Promise<Cancel | undefined> {
    const manifest = isLive(store) ? undefined : store.fixedManifest;
    invariant(manifest !== undefined, "only a volume at rest has a fixed manifest");
    return await this.live?.spare(manifest, keys.all);
  }

  /** Keeps the member's caches from growing, until the returned function is called. */
  holdCaches(): Cancel | undefined {
    return this.live?.holdCaches();
  }

  /** Waits while compaction lags so far behind that more bulk writes would soon block all writers. */
  async awaitMerges(signal: AbortSignal | undefined): Promise<void> {
    await this.live?.awaitMerges(signal);
  }

  /**
   * Converts a user's change to an operation of the store. The change's lifetime must have been checked. Bytes are not
   * copied here, because the store does that.
   */
  operationOf(change: Change): Operation {
    const key = this.keys.key(change.key);
    const value =
      change.value === undefined
        ? undefined
        : this.lifetimes.wrap(encodeBytes("value", change.value), change);
    return { key, value, isRelaxed: this.durability === "relaxed" };
  }

  /** Applies operations atomically. */
  write(operations: readonly Operation[], signal: Signal): Promise<void> {
    this.checkPlain();
    const { store, life } = this;
    if (life === undefined) return store.transact(operations, signal);
    return (
      life.tryDuring(() => store.transact(operations, signal)) ??
      writeDuring([life], { store, operations }, signal)
    );
  }

  /** Copies of rows that are in memory, if none needs a check of its lifetime. */
  #tryRows(live: LiveItemStore, keys: readonly Key[]): Value[] | undefined {
    return live.tryAtOneMoment(() => {
      const rows: Value[] = [];
      for (const key of keys) {
        const known = live.tryGet(key);
        if (known === undefined || !this.lifetimes.isPlain(known.value)) return undefined;
        rows.push(known.value);
      }
      return rows;
    });
  }

  /** Returns a fetched row unless it has expired. Rejects if the dataset no longer exists. */
  async #unlessExpired(key: Key, stored: Value, signal: Signal): Promise<Value> {
    this.checkReadable();
    const row = await this.lifetimes.living(stored, { readAgain: () => this.store.get(key, signal), signal });
    await this.life?.confirm(signal);
    if (row !== undefined) await this.settled(signal);
    return row;
  }

  /** True if a row that was just fetched needs no check of its lifetime, and its dataset is known to exist. */
  #isPlain(stored: Value): boolean {
    const { life, lifetimes } = this;
    return (
      life?.isCertain !== false &&
      lifetimes.isPlain(stored) &&
      (stored === undefined || this.valueGate?.isClosed() !== true)
    );
  }

  /**
   * Warns once that scans skip an item that has no valid user key. Release 0.1.0 wrote such items when it was given a
   * number as a key.
   */
  #warn(valueBytes: number): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.log.warn(
      { event: "item.without-key", dataset: this.name, valueBytes },
      "an item has no key that anybody could name: scans leave it out",
    );
  }
}

/** Applies changes atomically. Their fields have been checked. */
export async function writeChanges(
  port: DatasetPort,
  changes: readonly Change[],
  signal: Signal,
): Promise<void> {
  await port.write(
    encodeChanges(changes, (change) => port.operationOf(change)),
    signal,
  );
}

/** Writes inside the gates of the datasets. The values are copied first, because entering may have to wait. */
export function writeDuring(
  lives: Iterable<DatasetExistence>,
  { store, operations }: { readonly store: PortItemStore; readonly operations: readonly Operation[] },
  signal: Signal,
): Promise<void> {
  const own = store.copyOf?.(operations) ?? ownOperations(operations);
  checkLive(signal, "the commit");
  return duringAll(lives, () => store.transact(own, signal), signal);
}

/** Encodes text as UTF-8, and returns bytes as they are. */
export function encodeBytes(name: string, value: Bytes): Uint8Array {
  if (typeof value === "string") return sealedBytes(name, value);
  checkBytes(name, value, "a string or a Uint8Array");
  return value;
}

/** Copies a borrowed value. */
export function copyOf(value: Value): Value {
  return value && copyBytes(value);
}
