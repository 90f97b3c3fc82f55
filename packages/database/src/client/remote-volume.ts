/* The client that programs get. It adds collections to that of the package `remote`, which runs without Node.js. */
import type { CollectionRehearsal, IndexDeclarations } from "@holdfast/collection";
import {
  checkFunction,
  endsWithin,
  settling,
  signalOf,
  type SignalOptions,
} from "@holdfast/environment/internal";
import { AttemptWeight } from "@holdfast/item-store/internal";
import { nodeClock } from "@holdfast/platform-node";
import {
  Connection,
  type ConnectOptions,
  RemoteDataset,
  type RemoteTransaction as DatasetsTransaction,
  RemoteVolume as DatasetsVolume,
  settingsOf,
} from "@holdfast/remote";
import type { RecordedDataset } from "@holdfast/values";
import {
  CallChecks,
  clientPorts,
  type DatasetOptions,
  datasetOptionsOf,
  type IndependenceOptions,
  VolumeChecks,
} from "@holdfast/volume-node";
import { outcomeOfCall } from "../calls/call-errors.ts";
import type { Checking } from "../collection/options.ts";
import type {
  CollectionDeclarations,
  CollectionOptions,
  CollectionRehearsals,
  CollectionsOptions,
  DryRunOptions,
  IndexesOf,
  RecordOf,
} from "../collection/types.ts";
import { LaterWork } from "../transactions/later-work.ts";
import { CallLine } from "../order/call-line.ts";
import { withRepairs } from "../calls/remedies.ts";
import type { Client } from "./open-collection.ts";
import { type ClientJoinable, JOIN_CLIENT, type RemoteCollection, type RemoteTransaction } from "./types.ts";

/**
 * Connects to a volume through one of its members, for a program that cannot reach the disk.
 * When that member fails, the client continues with the next address.
 *
 * @param address - `tls://HOST:PORT`; several as an array, or with commas between them.
 * @example
 * await using volume = await connect("tls://db-1:7720,tls://db-2:7720", { key: await readFile("shop.key") });
 * const visits = await (await volume.dataset()).increment("visits");
 * @throws {@link ClientError} `ERR_HOLDFAST_CLIENT_REFUSED`, `ERR_HOLDFAST_CLIENT_LIMIT`, `ERR_HOLDFAST_CLIENT_UNREACHABLE`.
 */
export async function connect(
  address: string | readonly string[],
  options: ConnectOptions,
): Promise<RemoteVolume> {
  const settings = settingsOf(address, options, clientPorts);
  const connection = new Connection(settings, clientPorts);
  return new RemoteVolume(connection, (await connection.open()).fsid, settings.connectTimeoutMs);
}

/** The `Volume` methods that a client without the disk has, and collections. Lists omit entries that its key may not read. */
export class RemoteVolume extends DatasetsVolume {
  readonly #connection: Connection;
  readonly #connectTimeoutMs: number;
  readonly #checks: VolumeChecks;
  /** Undefined until a collection is opened, so that other clients do not pay for the call order. */
  #client: Client | undefined;

  /** @internal */
  constructor(connection: Connection, fsid: bigint, connectTimeoutMs: number) {
    super(connection, fsid);
    this.#connection = connection;
    this.#checks = new VolumeChecks({ location: "VOLUME", format: connection });
    this.#connectTimeoutMs = connectTimeoutMs;
  }

  override async dataset(name?: string, options?: DatasetOptions): Promise<RemoteDataset> {
    const { independent, signal } = datasetOptionsOf(options);
    return await this.#checks.dataset(await super.dataset(name, { signal }), recordedOf, {
      independent,
      signal,
    });
  }

  override async createDataset(...call: Parameters<DatasetsVolume["createDataset"]>): Promise<RemoteDataset> {
    return await this.#checks.dataset(await super.createDataset(...call), recordedOf);
  }

  override destroyDataset(...call: Parameters<DatasetsVolume["destroyDataset"]>): Promise<void> {
    return this.#checks.call("destroyDataset", call[1], () => super.destroyDataset(...call));
  }

  override objects(
    name: string,
    options?: Parameters<DatasetsVolume["objects"]>[1] & IndependenceOptions,
  ): ReturnType<DatasetsVolume["objects"]> {
    return this.#checks.store(options, (own) => super.objects(name, own));
  }

  override dropObjectStore(name: string, options?: SignalOptions): Promise<boolean> {
    return this.#checks.call("dropObjectStore", options, () => super.dropObjectStore(name, options));
  }

  override batch: DatasetsVolume["batch"] = (
    changes: Parameters<DatasetsVolume["batch"]>[0],
    options?: SignalOptions,
  ) => this.#checks.batch(changes, options, (own, given) => super.batch(own, given));

  /** Rehearses the pending migrations and the new indexes, gives each record to the validator, and writes nothing. */
  collection<
    Value = Record<string, unknown>,
    const Indexes extends IndexDeclarations<Value> = IndexDeclarations<Value>,
  >(name: string, options: DryRunOptions<Value, Indexes>): Promise<CollectionRehearsal>;
  /** Opens a collection as `Database.collection` does. A key that may only read creates nothing, runs no migration, and builds no index. */
  collection<
    Value = Record<string, unknown>,
    const Indexes extends IndexDeclarations<Value> = IndexDeclarations<Value>,
  >(name: string, options?: CollectionOptions<Value, Indexes>): Promise<RemoteCollection<Value, Indexes>>;
  async collection(name: string, options?: CollectionOptions): Promise<unknown> {
    return (
      await outcomeOfCall(
        "collection",
        this.#open(({ openingOf }) => [openingOf(name, options)]),
      )
    )[name];
  }

  /** Rehearses the release of several collections, and writes nothing. */
  collections<const All extends object>(
    collections: CollectionDeclarations<All>,
    options: CollectionsOptions & { readonly dryRun: true },
  ): Promise<CollectionRehearsals<All>>;
  /** Opens several collections as `Database.collections` does. */
  collections<const All extends object>(
    collections: CollectionDeclarations<All>,
    options?: CollectionsOptions & { readonly dryRun?: false | undefined },
  ): Promise<{ [Name in keyof All]: RemoteCollection<RecordOf<All[Name]>, IndexesOf<All[Name]>> }>;
  async collections(collections: object, options?: CollectionsOptions): Promise<unknown> {
    return await outcomeOfCall(
      "collections",
      this.#open(({ openingsOf }) => openingsOf(collections, options)),
    );
  }

  /** Runs a transaction, after the earlier writes to collections. `run` may be called several times. */
  override transaction<T>(
    run: (transaction: RemoteTransaction) => Promise<T>,
    options?: SignalOptions,
  ): Promise<T> {
    const checks = this.#checks;
    const body = (inner: DatasetsTransaction): Promise<T> => {
      const weight = new AttemptWeight();
      const later = new LaterWork(weight);
      return later
        .behind(() => checks.run(run, transactionOf({ inner, later, checks }), options))
        .finally(() => weight.end());
    };
    return checks.call("transaction", options, async () => {
      checkFunction("run", run);
      const signal = signalOf(options);
      const transact = (): Promise<T> => super.transaction(body, { signal });
      return await this.#afterWrites(() => withRepairs(transact, signal), signal);
    });
  }

  override async snapshot(
    ...call: Parameters<DatasetsVolume["snapshot"]>
  ): ReturnType<DatasetsVolume["snapshot"]> {
    // A validator's write would wait for this call, and this call for that write.
    new CallChecks(this.#checks, { of: "volume" }).unconfined("snapshot");
    return await this.#checks.inTurn(() => this.#afterWrites(() => super.snapshot(...call)), call[2]);
  }

  /** Also finishes the writes to collections that were begun. */
  override async close(options?: SignalOptions): Promise<void> {
    const signal = signalOf(options);
    const begun = [
      this.#checks.held.passed,
      this.#client?.line.afterWrites(async () => {}, undefined),
    ].filter((one) => one !== undefined);
    if (begun.length > 0)
      await endsWithin(Promise.all(begun), { clock: nodeClock, ms: this.#connectTimeoutMs, signal });
    await super.close(options);
  }

  async #open(checking: Checking): Promise<Record<string, unknown>> {
    new CallChecks(this.#checks, { of: "volume" }).unconfined("collection");
    const code = await import("./open-collection.ts");
    this.#client ??= clientOf(this, this.#connection, this.#checks);
    return await code.openCollections(this.#client, checking(code));
  }

  /**
   * Runs `work` after the earlier writes to collections. A transaction must wait before it begins: a client has a
   * limited number of open transactions, and those writes may need one.
   */
  #afterWrites<R>(work: () => Promise<R>, signal?: AbortSignal): Promise<R> {
    return this.#client === undefined ? work() : this.#client.line.afterWrites(work, signal);
  }
}

function recordedOf(dataset: RemoteDataset): RecordedDataset {
  return {
    info: (options) => dataset.info(options),
    count: (options) => dataset.count(options),
    addProperties: (user, signal) => RemoteDataset.addProperties(dataset, user, signal),
  };
}

function clientOf(volume: RemoteVolume, connection: Connection, surroundings: VolumeChecks): Client {
  const reporter: Client["reporter"] = {
    run: (call, _counting, work) => outcomeOfCall(call, settling(work)),
  };
  return { volume, connection, line: new CallLine(), surroundings, reporter };
}

function transactionOf({
  inner,
  later,
  checks,
}: {
  readonly inner: DatasetsTransaction;
  readonly later: LaterWork;
  readonly checks: VolumeChecks;
}): RemoteTransaction {
  // Each collection gets one handle for each run of the transaction, however often `in` is called, so that its index
  // definitions are read only once.
  const joined = new Map<object, unknown>();
  const join = (collection: ClientJoinable<unknown>): unknown => {
    joined.getOrInsertComputed(collection, () => collection[JOIN_CLIENT](inner, later));
    return joined.get(collection);
  };
  const within = (items: Parameters<DatasetsTransaction["in"]>[0] | ClientJoinable<unknown>): unknown =>
    isCollection(items) ? join(items) : checks.part(inner.in(items), items, transaction);
  // The cast is safe: each overload passes its argument to a function of the same type.
  const transaction: RemoteTransaction = { in: within as RemoteTransaction["in"] };
  return transaction;
}

function isCollection(items: unknown): items is ClientJoinable<unknown> {
  return JOIN_CLIENT in Object(items);
}
