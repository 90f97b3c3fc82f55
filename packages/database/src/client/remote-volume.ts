/* The client that programs get. It adds collections to that of the package `remote`, which runs without Node.js. */
import type { CollectionRehearsal, IndexDeclarations } from "@holdfast/collection";
import { endsWithin, settling, signalOf, type SignalOptions } from "@holdfast/environment/internal";
import {
  Across,
  type AttemptGuard,
  type IndependenceOptions,
  type VolumeTransaction,
} from "@holdfast/datasets/internal";
import { AttemptWeight } from "@holdfast/item-store/internal";
import { guardOf, type HandleGuard } from "@holdfast/mistakes";
import { nodeClock } from "@holdfast/platform-node";
import {
  acrossClient,
  type ClientItems,
  Connection,
  type ConnectOptions,
  RemoteVolume as DatasetsVolume,
  settingsOf,
} from "@holdfast/remote";
import { clientPorts } from "@holdfast/volume-node";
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
  readonly #guard: HandleGuard;
  /** Its transactions wait for the writes to collections, and run again after the repair of an index. */
  readonly #across: Across<ClientItems>;
  /** Undefined until a collection is opened, so that other clients do not pay for the call order. */
  #client: Client | undefined;

  /** @internal */
  constructor(connection: Connection, fsid: bigint, connectTimeoutMs: number) {
    const [guard, port] = [guardOf({ location: "VOLUME", format: connection }), acrossClient(connection)];
    super(connection, fsid, guard);
    this.#connection = connection;
    this.#guard = guard;
    this.#connectTimeoutMs = connectTimeoutMs;
    const transaction: typeof port.transaction = (run, signal) =>
      this.#afterWrites(() => withRepairs(() => port.transaction(run, signal), signal), signal);
    this.#across = new Across({ ...port, transaction }, guard);
  }

  override destroyDataset(...call: Parameters<DatasetsVolume["destroyDataset"]>): Promise<void> {
    const destroy = (): Promise<void> => super.destroyDataset(...call);
    return this.#guard.call("destroyDataset", undefined, () => this.#guard.afterHeld(call[1], destroy));
  }

  override objects(
    name: string,
    options?: Parameters<DatasetsVolume["objects"]>[1] & IndependenceOptions,
  ): ReturnType<DatasetsVolume["objects"]> {
    return this.#guard.store(options, (own) => super.objects(name, own));
  }

  override dropObjectStore(name: string, options?: SignalOptions): Promise<boolean> {
    const drop = (): Promise<boolean> => super.dropObjectStore(name, options);
    return this.#guard.call("dropObjectStore", undefined, () => this.#guard.afterHeld(options, drop));
  }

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
    const begin = (inner: VolumeTransaction, attempt: AttemptGuard): Promise<T> => {
      const weight = new AttemptWeight();
      const later = new LaterWork(weight);
      return later.behind(() => attempt.run(run, withCollections(inner, later))).finally(() => weight.end());
    };
    return this.#across.transaction(run, options, begin);
  }

  override async snapshot(
    ...call: Parameters<DatasetsVolume["snapshot"]>
  ): ReturnType<DatasetsVolume["snapshot"]> {
    // A validator's write would wait for this call, and this call for that write.
    this.#guard.checks.unconfined("snapshot");
    return await this.#guard.afterHeld(call[2], () => this.#afterWrites(() => super.snapshot(...call)));
  }

  /** Also finishes the writes to collections that were begun. */
  override async close(options?: SignalOptions): Promise<void> {
    const signal = signalOf(options);
    const begun = [
      this.#guard.volume.held.passed,
      this.#client?.line.afterWrites(async () => {}, undefined),
    ].filter((one) => one !== undefined);
    if (begun.length > 0)
      await endsWithin(Promise.all(begun), { clock: nodeClock, ms: this.#connectTimeoutMs, signal });
    await super.close(options);
  }

  async #open(checking: Checking): Promise<Record<string, unknown>> {
    this.#guard.checks.unconfined("collection");
    const code = await import("./open-collection.ts");
    this.#client ??= clientOf(this, this.#connection, this.#guard.volume);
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

function clientOf(
  volume: RemoteVolume,
  connection: Connection,
  surroundings: Client["surroundings"],
): Client {
  const reporter: Client["reporter"] = {
    run: (call, _counting, work) => outcomeOfCall(call, settling(work)),
  };
  return { volume, connection, line: new CallLine(), surroundings, reporter };
}

function withCollections(inner: VolumeTransaction, later: LaterWork): RemoteTransaction {
  // Each collection gets one handle for each run of the transaction, however often `in` is called, so that its index
  // definitions are read only once.
  const joined = new Map<object, unknown>();
  const within = (items: Parameters<VolumeTransaction["in"]>[0] | ClientJoinable<unknown>): unknown =>
    isCollection(items)
      ? joined.getOrInsertComputed(items, () => items[JOIN_CLIENT](inner, later))
      : inner.in(items);
  // The cast is safe: each overload passes its argument to a function of the same type.
  return { in: within as RemoteTransaction["in"] };
}

function isCollection(items: unknown): items is ClientJoinable<unknown> {
  return JOIN_CLIENT in Object(items);
}
