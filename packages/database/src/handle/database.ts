/* The handle that `open` returns: the dataset "main", and the calls on the whole location. */
import type { CollectionRehearsal, IndexDeclarations } from "@holdfast/collection";
import { refusalOf } from "@holdfast/datasets/internal";
import { outsideBodies } from "@holdfast/mistakes";
import type { DatabaseStatus } from "@holdfast/monitoring";
import type { ValueEncoding } from "@holdfast/values";
import { flushBackup, Volume, type VolumePort } from "@holdfast/volume-node";
import {
  cancellable,
  checkText,
  optionsOf,
  settling,
  signalOf,
  type SignalOptions,
  unlessError,
} from "@holdfast/environment/internal";
import { isLedgerName } from "../limits/ledger-name.ts";
import type { QueueOptions } from "../queue/options.ts";
import { openQueue, type Queue } from "../queue/queue.ts";
import { saveBackup, type SavedBackup, type SaveOptions } from "../backup/backup.ts";
import { CallReporter } from "../calls/call-reporter.ts";
import type {
  Collection,
  CollectionDeclarations,
  CollectionOptions,
  CollectionRehearsals,
  CollectionsOptions,
  DryRunOptions,
  IndexesOf,
  RecordOf,
} from "../collection/types.ts";
import type { Checking } from "../collection/options.ts";
import type { DatabaseLock, Lead } from "../locks/database-lock.ts";
import { destroyWithLedger } from "../items/destroy-dataset.ts";
import { flush } from "./flush.ts";
import { HandleEvents } from "./handle-events.ts";
import { Items } from "../items/items.ts";
import { DatabaseLocks, type LeadOptions, type TakeLockOptions } from "../locks/locks.ts";
import { MEMORY } from "../opening/location.ts";
import { type Objects, type ObjectsOptions, openObjects } from "../objects/objects.ts";
import { MAIN, openItems } from "../items/open-dataset.ts";
import { ITEMS_OPTIONS, type ItemsOptions } from "../calls/options.ts";
import { CallLine } from "../order/call-line.ts";
import type { ReplacingOptions } from "./replacing.ts";
import type { Scope } from "./scope.ts";
import type { DatabaseEvents } from "../opening/shared-volume.ts";
import { statusOf } from "./status.ts";
import type { ItemsParts } from "../transactions/transaction-types.ts";

/** A listener of one event. */
export type DatabaseListener<Event extends keyof DatabaseEvents> = (...facts: DatabaseEvents[Event]) => void;

/** An open database. If its process is paused, calls are delayed but do not fail. */
export class Database<T = unknown> extends Items<T> implements AsyncDisposable {
  readonly #scope: Scope;
  /** The option `encoding` of `open`. */
  readonly #encoding: ValueEncoding<unknown> | undefined;
  readonly #checks: ItemsParts<T>["checks"];
  readonly #reporter: CallReporter;
  readonly #locks: DatabaseLocks;
  readonly #events: HandleEvents;

  /** @internal */
  constructor(parts: ItemsParts<T>, encoding: ValueEncoding<T> | undefined) {
    super(MAIN, { ...parts, isDatabase: true }, new CallReporter(parts.scope.shared, { collection: MAIN }));
    this.#scope = parts.scope;
    this.#encoding = encoding;
    this.#checks = parts.checks;
    this.#reporter = new CallReporter(parts.scope.shared, {});
    this.#locks = new DatabaseLocks(this.#scope);
    this.#events = new HandleEvents(this.#scope);
  }

  /** Opens another dataset, and creates it if it does not exist. */
  dataset(name: string, options: ItemsOptions & { readonly encoding: "bytes" }): Promise<Items<Uint8Array>>;
  dataset(name: string, options: ItemsOptions & { readonly encoding: "text" }): Promise<Items<string>>;
  dataset<Value = unknown>(name: string, options?: ItemsOptions<Value>): Promise<Items<Value>>;
  dataset<Value>(name: string, options?: ItemsOptions<Value>): Promise<Items<Value>> {
    return this.#report("dataset", async () => {
      checkText("name", name);
      const own = optionsOf<ItemsOptions<Value>>(options, ITEMS_OPTIONS);
      this.#checkNamed("dataset()", own, 'the option encoding, which may be "structured"');
      const parts = await openItems(this.#scope, name, { durability: this.durability, ...own });
      return new Items(name, parts, new CallReporter(this.#scope.shared, { collection: name }));
    });
  }

  /** Rehearses the pending migrations and the new indexes, gives each record to the validator, and writes nothing. */
  collection<
    Value = Record<string, unknown>,
    const Indexes extends IndexDeclarations<Value> = IndexDeclarations<Value>,
  >(name: string, options: DryRunOptions<Value, Indexes>): Promise<CollectionRehearsal>;
  /**
   * Opens a collection of records, and creates it if it does not exist. Resolves when the listed migrations have run, and the declared indexes are built.
   *
   * @throws if the list of migrations does not agree with the data, or a record does not pass the rehearsal. Nothing is written then.
   */
  collection<
    Value = Record<string, unknown>,
    const Indexes extends IndexDeclarations<Value> = IndexDeclarations<Value>,
  >(name: string, options?: CollectionOptions<Value, Indexes>): Promise<Collection<Value, Indexes>>;
  collection(name: string, options?: CollectionOptions): Promise<unknown> {
    return this.#report(
      "collection",
      async () => (await this.#open("collection", ({ openingOf }) => [openingOf(name, options)]))[name],
    );
  }

  /** Rehearses the release of several collections, and writes nothing. */
  collections<const All extends object>(
    collections: CollectionDeclarations<All>,
    options: CollectionsOptions & { readonly dryRun: true },
  ): Promise<CollectionRehearsals<All>>;
  /**
   * Opens several collections as {@link collection} does. It rehearses all of them before it creates or writes any.
   *
   * @param collections - The options of each collection, by its name.
   */
  collections<const All extends object>(
    collections: CollectionDeclarations<All>,
    options?: CollectionsOptions & { readonly dryRun?: false | undefined },
  ): Promise<{ [Name in keyof All]: Collection<RecordOf<All[Name]>, IndexesOf<All[Name]>> }>;
  collections(collections: object, options?: CollectionsOptions): Promise<unknown> {
    return this.#report("collections", () =>
      this.#open("collections", ({ openingsOf }) => openingsOf(collections, options)),
    );
  }

  /** Opens a job queue, and creates it if it does not exist. */
  queue<Data = unknown, Result = unknown>(
    name: string,
    options?: QueueOptions,
  ): Promise<Queue<Data, Result>> {
    return this.#report("queue", async () => {
      this.#checkNamed("queue()", options, 'encoding: "structured"');
      return await openQueue(this.#scope, name, options, this.durability);
    });
  }

  /** The names of all datasets, in order. */
  datasets(options?: SignalOptions): Promise<readonly string[]> {
    return this.#report("datasets", async () => {
      const signal = signalOf(options);
      const names = await this.#scope.call(() =>
        this.#scope.volume.repeat((volume) => volume.member.datasets({ signal }), signal),
      );
      return names.filter((name) => !isLedgerName(name));
    });
  }

  /** Permanently deletes a dataset and all its items. */
  destroyDataset(name: string, options?: SignalOptions): Promise<void> {
    return this.#report("destroyDataset", async () => {
      this.#checks?.plain("destroyDataset");
      const signal = signalOf(options);
      const { shared } = this.#scope;
      const { places } = shared.line;
      const { stamp } = places;
      const origin = shared.line.bodies.calling?.origin;
      let id: bigint | undefined;
      const destroy = async (volume: VolumePort): Promise<void> => {
        const listing = volume.member.datasetInfos({ under: name, signal });
        const infos = (await unlessError(listing, "ERR_HOLDFAST_DATASET_UNKNOWN")) ?? [];
        const [found] = infos;
        // On a retry, the earlier attempt may have destroyed the dataset already. A new dataset with that name must stay.
        if (id !== undefined && found?.id !== id) return;
        id = found?.id;
        // The dataset is destroyed only after this thread's earlier calls on it have ended, so that they do not find it
        // gone.
        const extent = id === undefined ? [] : new CallLine(shared.line, id).extentOf({});
        const earlier = places.before(stamp, { extent, kind: undefined, origin });
        if (earlier !== undefined) await cancellable(earlier, signal, "destroying the dataset");
        await destroyWithLedger(volume, { url: shared.found.url, name, infos }, signal);
      };
      await this.#scope.write(() => shared.change(this.#scope.volume, destroy, signal));
    });
  }

  /** Opens a store for objects of any size, such as uploaded files, and creates it if it does not exist. */
  objects(name: string, options?: ObjectsOptions): Promise<Objects> {
    return this.#report("objects", async () => {
      this.#checkNamed("objects()", options, 'encoding: "bytes"');
      return await openObjects(this.#scope, name, options);
    });
  }

  /**
   * Writes a consistent backup of all datasets and objects to a file, while all processes keep running.
   * The file appears only when it is complete and durable.
   * `holdfast restore` and `restoreVolume` read it.
   *
   * @throws {@link FileError} when the file exists or cannot be written.
   */
  backup(path: string | URL, options?: SaveOptions): Promise<SavedBackup> {
    return this.#report("backup", () => saveBackup(this.#scope, path, options));
  }

  /**
   * Makes relaxed writes durable: all that any process has acknowledged, and the earlier ones of this thread that were not awaited.
   * A transaction counts only once it has resolved.
   */
  flush(options?: SignalOptions): Promise<void> {
    return this.#report("flush", async () => {
      const signal = signalOf(options);
      const { line } = this.#scope.shared;
      await this.#scope.call(() => line.afterWrites(() => flush(this.#scope.volume, signal), signal));
    });
  }

  /**
   * Resolves when the continuous backup has all writes that any process has acknowledged, and the earlier ones of this thread that were not awaited.
   *
   * @throws {@link BackupError} with the cause if they cannot be sent now, or if no process sends a backup.
   */
  flushBackup(options?: SignalOptions): Promise<void> {
    return this.#report("flushBackup", async () => {
      const signal = signalOf(options);
      // In a database that has ended, the error of a round names the other database, and the history with the last writes.
      const { line, lasting } = this.#scope.shared;
      await this.#scope.write(() =>
        line.afterWrites(
          () => lasting.repeat((volume) => flushBackup(volume, "for a program", signal), signal),
          signal,
        ),
      );
    });
  }

  /** Health, size, processes, last backup, recent errors and queues, as `holdfast status` shows them. It also answers while the disk or the server does not. */
  status(options?: SignalOptions): Promise<DatabaseStatus> {
    return this.#report("status", async () => {
      const signal = signalOf(options);
      const { shared } = this.#scope;
      const health = await this.#scope.call(() => statusOf(shared, signal));
      return shared.found.free === undefined ? health : { ...health, location: MEMORY };
    });
  }

  /** The URL of the volume, which is equal for all handles of one location. @internal */
  get volumeUrl(): string {
    return this.#scope.shared.found.url;
  }

  /** For the status handler: the volume of the present membership, if there is one. @internal */
  presentVolume(): Volume | undefined {
    const { shared, isClosed } = this.#scope;
    if (isClosed) return undefined;
    shared.needMembership();
    const { now } = shared.lasting;
    if (now?.value.isReadOnly === false) return new Volume(now.value);
    // This process has no membership now, so a dummy read makes it rejoin in the background. A failure shows as an
    // outage on the status page, whose next request retries. On a volume without members, the read detects whether
    // joining is possible now.
    void Promise.allSettled([shared.lasting.repeat((volume) => volume.member.statfs(), undefined)]);
    return undefined;
  }

  /** For the status handler: the disk's error, if the disk is failing requests. @internal */
  get diskFailure(): Error | undefined {
    const { shared, isClosed } = this.#scope;
    return isClosed ? undefined : shared.lasting.waits?.failure;
  }

  /** See `readVolume`. @internal */
  static scopeOf(db: Database): Scope {
    return db.#scope;
  }

  /** Waits for a named lock. It excludes all other callers, also those of this process. */
  lock(name: string, options?: TakeLockOptions): Promise<DatabaseLock> {
    return this.#report("lock", () => this.#locks.lock(name, options));
  }

  /** Takes a named lock if it is free, and resolves with undefined otherwise. */
  tryLock(name: string, options?: TakeLockOptions): Promise<DatabaseLock | undefined> {
    return this.#report("tryLock", () => this.#locks.tryLock(name, options));
  }

  /** Waits until the caller is the leader. The caller holds the lock `name` until the lock is released or lost, or `signal` aborts. */
  leader(name: string, options?: LeadOptions): Promise<DatabaseLock>;
  /**
   * Runs `lead` as the leader, and campaigns again if the leadership is lost.
   * Resolves when `lead` finishes while the caller is still the leader, or after `signal` has stopped it.
   */
  leader(name: string, lead: Lead, options?: LeadOptions): Promise<void>;
  leader(name: string, second?: Lead | LeadOptions, options?: LeadOptions): Promise<DatabaseLock | void> {
    return this.#report<DatabaseLock | void>("leader", () =>
      typeof second === "function"
        ? outsideBodies(() => this.#locks.lead(name, second, options))
        : this.#locks.leader(name, second),
    );
  }

  /** Adds a listener for the event "lost", "rejoined" or "superseded". */
  on<Event extends keyof DatabaseEvents>(
    event: Event,
    listener: DatabaseListener<Event>,
    options?: ReplacingOptions,
  ): this {
    this.#events.add("on", { event, listener }, options);
    return this;
  }

  /** Adds a listener that is called at most once. */
  once<Event extends keyof DatabaseEvents>(
    event: Event,
    listener: DatabaseListener<Event>,
    options?: ReplacingOptions,
  ): this {
    this.#events.add("once", { event, listener }, options);
    return this;
  }

  /** Stops listening. */
  off<Event extends keyof DatabaseEvents>(event: Event, listener: DatabaseListener<Event>): this {
    this.#events.remove({ event, listener });
    return this;
  }

  /**
   * Waits for running calls, jobs and leader functions, and ends this handle's locks, watches and ephemeral items.
   * It makes earlier relaxed writes durable. A process may also exit without calling it.
   * If `signal` aborts, the running jobs return to their queues, and the call rejects.
   */
  close(options?: SignalOptions): Promise<void> {
    const close = async (): Promise<void> => {
      const closed = this.#scope.close({ signal: signalOf(options) });
      this.#locks.releaseCaller();
      await closed;
    };
    return this.#reporter.run("close", "other", close, true);
  }

  /** For `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** True if `open` was given a codec. Adapters cannot use it. @internal */
  get hasCodec(): boolean {
    return typeof this.#encoding === "object";
  }

  #report<R>(name: keyof Database & string, work: () => Promise<R>): Promise<R> {
    return this.#reporter.run(name, "other", () => settling(work));
  }

  #open(call: string, checking: Checking): Promise<Record<string, unknown>> {
    return this.#scope.call(async () => {
      this.#checks?.unconfined(call);
      const code = await import("../collection/open-collection.ts");
      const openings = checking(code);
      for (const own of openings) this.#checkNamed(`${call}()`, own, 'encoding: "structured"');
      return await code.openCollections({ scope: this.#scope, durability: this.durability }, openings);
    });
  }

  /** The codec of `open` may encrypt, so nothing stores values without it unless the program says so. */
  #checkNamed(call: string, options: object | undefined, option: string): void {
    if (!this.hasCodec || Object(options).encoding !== undefined) return;
    const text = `does not inherit the codec of open(), and would store clear text: to allow that, pass ${option}`;
    throw refusalOf({ code: "mistake.encoding", text }, call);
  }
}
