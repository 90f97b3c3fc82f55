/* A volume through its members. */
import {
  checkBoolean,
  checkLive,
  checkSignal,
  checkText,
  onAbort,
  optionsOf,
  signalOf,
  type SignalOptions,
  textUpTo,
} from "@holdfast/environment/internal";
import {
  Across,
  type AnyChange,
  AnyDataset,
  type BatchChanges,
  DATASET_OPTIONS,
  type DatasetOptions,
  type Guard,
  UNGUARDED,
  type VolumeChange,
  type VolumeTransaction,
} from "@holdfast/datasets/internal";
import {
  checkDatasetName,
  checkSnapshotDatasets,
  checkSnapshotName,
  collectionRefusal,
  type CreateDatasetOptions,
  createOptionsOf,
  DatasetError,
  type DatasetInfo,
  type DatasetInfosOptions,
  type DestroyDatasetOptions,
  isCollection,
  isDatasetName,
  type OpenedDataset,
  type RenameDatasetOptions,
  SNAPSHOT_OPTIONS,
  type SnapshotInfo,
  type SnapshotOptions,
} from "@holdfast/item-store/internal";
import {
  checkLockName,
  type LeaderOptions,
  LIST_LOCKS_OPTIONS,
  type ListLocksOptions,
  type Lock,
  type LockOptions,
  type RelayedLocks,
  type TryLockOptions,
} from "@holdfast/lock-client/internal";
import type { LockList } from "@holdfast/lock-protocol";
import { type SpaceOptions, spaceOptionsOf } from "@holdfast/member/internal";
import type { ObjectStore, ObjectStoreInfo, ObjectStoreOptions } from "@holdfast/object-store";
import type { StatusReply, VolumeSpace, VolumeStatfs } from "@holdfast/volume";
import {
  createDataset,
  describeDatasets,
  destroyDataset,
  measureSpace,
  readStatfs,
  renameDataset,
} from "../calls/dataset-calls.ts";
import { listLocks } from "../calls/lock-calls.ts";
import { takeSnapshots } from "../calls/snapshot-calls.ts";
import { dropStore, listStores, openStore } from "../calls/store-calls.ts";
import { readStatus } from "../calls/volume-calls.ts";
import { forMembers } from "../errors.ts";
import { NAME_LENGTH_MAX } from "../limits.ts";
import { toWrite, type WrittenRights } from "../rights.ts";
import { Connection } from "./connection.ts";
import { sentProperties } from "./item-arguments.ts";
import { acrossClient, ClientItems } from "./remote-dataset.ts";
import { remoteStore } from "./remote-store.ts";

/** The `Volume` methods that a client without the disk has, with the same arguments and results. Lists omit entries that its key may not read. */
export class RemoteVolume implements AsyncDisposable {
  /** Identity of the volume. */
  readonly fsid: bigint;
  readonly #connection: Connection;
  readonly #guard: Guard;
  readonly #across: Across<ClientItems>;

  constructor(connection: Connection, fsid: bigint, guard: Guard = UNGUARDED) {
    this.#guard = guard;
    this.#across = new Across(acrossClient(connection), guard);
    this.#connection = connection;
    this.fsid = fsid;
  }

  /** The address of the member that the client is connected to; undefined while it is not connected. */
  get address(): string | undefined {
    return this.#connection.address;
  }

  /** The rights of the client's key. */
  get rights(): WrittenRights {
    return this.#connection.rights.grants;
  }

  /** @throws TypeError for a collection, whose stored items are not its records. */
  async dataset(name: string = "main", options?: DatasetOptions): Promise<AnyDataset> {
    const own = optionsOf(options, DATASET_OPTIONS);
    const info = await findDataset(this.#connection, name, own.signal);
    if (isCollection(info)) throw collectionRefusal(name, "volume");
    return await this.#handleOf({ name, id: info.id }, own);
  }

  async createDataset(name: string, options?: CreateDatasetOptions): Promise<AnyDataset> {
    checkDatasetName("name", name);
    const { parents = false, properties = {}, signal } = createOptionsOf(options);
    const changes = sentProperties(properties);
    await this.#connection.calls.ask(createDataset, { name, parents, changes }, { signal });
    const { id } = await findDataset(this.#connection, name, signal);
    return await this.#handleOf({ name, id });
  }

  async renameDataset(name: string, newName: string, options?: RenameDatasetOptions): Promise<void> {
    textUpTo(NAME_LENGTH_MAX)("name", name);
    checkDatasetName("newName", newName);
    const { parents = false, signal } = optionsOf<RenameDatasetOptions>(options, {
      parents: checkBoolean,
      signal: checkSignal,
    });
    await this.#connection.calls.ask(renameDataset, { name, newName, parents }, { signal });
  }

  async destroyDataset(name: string, options?: DestroyDatasetOptions): Promise<void> {
    textUpTo(NAME_LENGTH_MAX)("name", name);
    const { recursive = false, signal } = optionsOf<DestroyDatasetOptions>(options, {
      recursive: checkBoolean,
      signal: checkSignal,
    });
    await this.#connection.calls.ask(destroyDataset, { name, recursive }, { signal });
  }

  async snapshot(
    datasets: readonly string[],
    name: string,
    options?: Omit<SnapshotOptions, "ephemeral">,
  ): Promise<readonly SnapshotInfo[]> {
    checkSnapshotDatasets(datasets);
    checkSnapshotName("name", name);
    const { recursive = false, signal } = optionsOf<SnapshotOptions>(options, {
      ...SNAPSHOT_OPTIONS,
      ephemeral: forMembers,
    });
    return (await this.#connection.calls.ask(takeSnapshots, { datasets, name, recursive }, { signal })).found;
  }

  async datasets(options?: SignalOptions): Promise<readonly string[]> {
    return (await this.datasetInfos({ signal: signalOf(options) })).map(({ name }) => name).toSorted();
  }

  async datasetInfos(options?: DatasetInfosOptions): Promise<readonly DatasetInfo[]> {
    const { under, signal } = optionsOf<DatasetInfosOptions>(options, {
      under: checkText,
      signal: checkSignal,
    });
    return (await this.#connection.calls.ask(describeDatasets, { name: under, recursive: true }, { signal }))
      .infos;
  }

  /** Runs a transaction. `run` may be called several times; a change of session also causes a retry. */
  transaction<T>(run: (transaction: VolumeTransaction) => Promise<T>, options?: SignalOptions): Promise<T> {
    return this.#across.transaction(run, options);
  }

  batch(changes: readonly VolumeChange[], options?: SignalOptions): Promise<void>;
  /** An overload for views. */
  batch<Values extends readonly unknown[]>(
    changes: BatchChanges<Values>,
    options?: SignalOptions,
  ): Promise<void>;
  batch(changes: readonly AnyChange[], options?: SignalOptions): Promise<void> {
    return this.#across.batch(changes, options);
  }

  /** Opens a store. By default a missing store is created if the client's key may write to it. */
  async objects(name: string, given?: Pick<ObjectStoreOptions, "create" | "signal">): Promise<ObjectStore> {
    textUpTo(NAME_LENGTH_MAX)("name", name);
    const options = optionsOf<ObjectStoreOptions>(given, {
      create: checkBoolean,
      signal: checkSignal,
      origin: forMembers,
      limitBytes: forMembers,
      maxAgeMs: forMembers,
      verify: forMembers,
      fetch: forMembers,
    });
    const { calls, rights } = this.#connection;
    const { create = rights.allows(toWrite("store", name)), signal } = options;
    await calls.ask(openStore, { store: name, create }, { signal });
    return remoteStore(this.#connection, name);
  }

  async objectStores(options?: SignalOptions): Promise<readonly ObjectStoreInfo[]> {
    return (await this.#connection.calls.ask(listStores, {}, { signal: signalOf(options) })).stores;
  }

  async dropObjectStore(name: string, options?: SignalOptions): Promise<boolean> {
    textUpTo(NAME_LENGTH_MAX)("name", name);
    const signal = signalOf(options);
    return (await this.#connection.calls.ask(dropStore, { store: name }, { signal })).hasExisted;
  }

  /** Acquires a named lock. The lock stays held if the client switches to another member before its lease ends. */
  async lock(name: string, options?: LockOptions): Promise<Lock> {
    return await this.#locksFor(name).lock(name, options);
  }

  async tryLock(name: string, options?: TryLockOptions): Promise<Lock | undefined> {
    return await this.#locksFor(name).tryLock(name, options);
  }

  async leader(name: string, options?: LeaderOptions): Promise<Lock> {
    return await this.#locksFor(name).leader(name, options);
  }

  async locks(options?: ListLocksOptions): Promise<LockList> {
    const { prefix = "", signal } = optionsOf(options, LIST_LOCKS_OPTIONS);
    return await this.#connection.calls.ask(listLocks, { prefix }, { signal });
  }

  /** Returns the size and the free space of the volume. The key needs the right to read "*". */
  async statfs(options?: SignalOptions): Promise<VolumeStatfs> {
    return await this.#connection.calls.ask(readStatfs, {}, { signal: signalOf(options) });
  }

  /** Returns how the volume's space is used. The key needs the rights to read "*" and "store:*". No key allows `exact`. */
  async space(options?: SpaceOptions): Promise<VolumeSpace> {
    const { exact: isExact = false, signal } = spaceOptionsOf(options);
    return await this.#connection.calls.ask(measureSpace, { isExact }, { signal });
  }

  /** Returns the status of the volume. The key needs the right to read "*". */
  async status(options?: SignalOptions): Promise<StatusReply> {
    return await this.#connection.calls.ask(readStatus, {}, { signal: signalOf(options) });
  }

  /**
   * Finishes the writes that were begun, then frees the locks and ends the ephemeral items. It is idempotent.
   *
   * @throws {@link CancelledError} when `signal` aborts. The client then leaves at once, and its locks end with their lease.
   */
  async close(options?: SignalOptions): Promise<void> {
    const signal = signalOf(options);
    const closing = this.#connection.close();
    const unwatch = onAbort(signal, () => this.#connection.abandon());
    await closing.finally(unwatch);
    checkLive(signal, "closing the client");
  }

  /** For `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #handleOf(dataset: OpenedDataset, options?: DatasetOptions): Promise<AnyDataset> {
    const port = new ClientItems(this.#connection, dataset);
    return new AnyDataset(port, await this.#guard.dataset(port, options));
  }

  /** Checks the right to the lock here. The member would refuse too, but its refusal is only a number, without a message. */
  #locksFor(name: string): RelayedLocks["client"] {
    checkLockName(name);
    this.#connection.rights.check([toWrite("lock", name)]);
    return this.#connection.locks.client;
  }
}

/** The dataset that has this name now. @throws {@link DatasetError} `ERR_HOLDFAST_DATASET_UNKNOWN` */
export async function findDataset(
  { calls }: Connection,
  name: string,
  signal: AbortSignal | undefined,
): Promise<DatasetInfo> {
  const request = { name, recursive: false };
  const [info] = isDatasetName(name) ? (await calls.ask(describeDatasets, request, { signal })).infos : [];
  if (info === undefined) throw new DatasetError("ERR_HOLDFAST_DATASET_UNKNOWN", name);
  return info;
}
