/* The facade that `openVolume` returns. It gives the handles of a program their guard, and nothing of Holdfast reaches through it. */
import type { CheckOptions, CheckReport } from "@holdfast/check";
import {
  cancellable,
  optionsOf,
  settling,
  signalOf,
  type SignalOptions,
} from "@holdfast/environment/internal";
import type {
  AnyChange,
  BatchChanges,
  DatasetOptions,
  IndependenceOptions,
  VolumeChange,
  VolumeTransaction,
} from "@holdfast/datasets";
import type {
  CreateDatasetOptions,
  DatasetInfo,
  DatasetInfosOptions,
  DestroyDatasetOptions,
  ItemOwner,
  RenameDatasetOptions,
  SnapshotInfo,
  SnapshotOptions,
} from "@holdfast/item-store";
import {
  Across,
  acrossStore,
  Dataset,
  DATASET_OPTIONS,
  type Guard,
  MemberItems,
  portOf,
  UNGUARDED,
} from "@holdfast/datasets/internal";
import type { DatasetPort } from "@holdfast/item-store/internal";
import type {
  LeaderOptions,
  ListLocksOptions,
  Lock,
  LockOptions,
  TryLockOptions,
} from "@holdfast/lock-client";
import type { LockList } from "@holdfast/lock-protocol";
import type {
  CloseOptions,
  FenceOptions,
  MemberCalls,
  MemberReport,
  SpaceOptions,
  TuneChange,
} from "@holdfast/member/internal";
import type { HandleGuard } from "@holdfast/mistakes";
import type { Overview } from "@holdfast/monitoring";
import type { EndpointOptions, VolumeEndpoint } from "@holdfast/volume-endpoint";
import type { ObjectStore, ObjectStoreInfo, ObjectStoreOptions } from "@holdfast/object-store";
import type { ClientService, ServeClientsOptions } from "@holdfast/remote";
import type { FenceReply, StatusReply, VolumeSpace, VolumeStatfs } from "@holdfast/volume";
import type { VolumeBackupOptions } from "./checked-backup.ts";
import type { GrowOptions, GrowReport } from "./growing/grow-options.ts";
import type { RepairOptions, RepairReport } from "./repairing/repair-types.ts";
import { startClientService } from "./client-service.ts";
import type { VolumePort } from "./volume-port.ts";

/** An open volume. */
export class Volume implements AsyncDisposable {
  readonly #port: VolumePort;
  readonly #member: MemberCalls;
  readonly #ofProgram: HandleGuard | undefined;
  readonly #guard: Guard;
  #closing: Promise<void> | undefined;

  /** @param guard - Given for a program. The volumes that Holdfast uses itself have none. */
  constructor(port: VolumePort, guard?: HandleGuard) {
    this.#port = port;
    this.#member = port.member;
    this.#ofProgram = guard;
    this.#guard = guard ?? UNGUARDED;
  }

  /** The id of the volume. */
  get fsid(): bigint {
    return this.#member.fsid;
  }

  /** The size of the volume, as last seen by this process. For a read-only volume it is the size of the device. */
  get sizeBytes(): number {
    return this.#port.sizeBytes;
  }

  /** True if the volume was opened with `readOnly`. */
  get isReadOnly(): boolean {
    return this.#port.isReadOnly;
  }

  /** The member id of this handle; 0 if it is read-only. */
  get rid(): bigint {
    return this.#member.rid;
  }

  /** @hidden Only other packages of Holdfast read it. */
  get olderProcesses(): string | undefined {
    return this.#member.olderProcesses;
  }

  /**
   * True while a write by this handle may still reach the device.
   * If it is false after {@link close} has settled, the handle can never write again.
   */
  get mayStillWrite(): boolean {
    return this.#member.mayStillWrite;
  }

  /** True once {@link close} was called, or the membership was lost. */
  get hasEnded(): boolean {
    return this.#port.hasEnded;
  }

  /**
   * A dataset; "main" always exists. The dataset of a collection refuses plain writes.
   *
   * @throws {@link DatasetError} `ERR_HOLDFAST_DATASET_UNKNOWN`
   */
  async dataset(name?: string, options?: DatasetOptions): Promise<Dataset> {
    const own = optionsOf(options, DATASET_OPTIONS);
    return await this.#handleOf(await this.#port.dataset(name, { signal: own.signal }), own);
  }

  /** Creates a dataset. @throws {@link DatasetError} `ERR_HOLDFAST_DATASET_EXISTS` */
  async createDataset(name: string, options?: CreateDatasetOptions): Promise<Dataset> {
    return await this.#handleOf(portOf(await this.#member.createDataset(name, options)));
  }

  /** The datasets with their properties, each directly before those below it. @throws {@link DatasetError} when `under` is unknown. */
  datasetInfos(options?: DatasetInfosOptions): Promise<readonly DatasetInfo[]> {
    return this.#member.datasetInfos(options);
  }

  /** The size and the free space of the volume. It costs the server less than a status. */
  statfs(options?: SignalOptions): Promise<VolumeStatfs> {
    return this.#member.statfs(options);
  }

  /**
   * Creates an owner for `{ ephemeral: owner }`. Its items are deleted when the owner closes or this member ends.
   * An owner costs nothing until its first write.
   */
  itemOwner(): ItemOwner {
    return this.#port.joined().itemOwner();
  }

  /** Gives a dataset another name; its handles keep working. @throws {@link DatasetError} when `name` is unknown or `newName` is taken. */
  renameDataset(name: string, newName: string, options?: RenameDatasetOptions): Promise<void> {
    return this.#member.renameDataset(name, newName, options);
  }

  /** Permanently deletes a dataset and all its items. Its space is freed in the background. @throws {@link DatasetError} when it is unknown. */
  destroyDataset(name: string, options?: DestroyDatasetOptions): Promise<void> {
    const destroy = (): Promise<void> => this.#member.destroyDataset(name, options);
    return this.#guard.call("destroyDataset", undefined, () => this.#inTurn(options, destroy));
  }

  /** Like {@link Dataset.transaction}, over several datasets: `transaction.in(dataset)` reads and writes in one of them. */
  transaction<T>(run: (transaction: VolumeTransaction) => Promise<T>, options?: SignalOptions): Promise<T> {
    return settling(() => this.#across().transaction(run, options));
  }

  /** Applies changes to several datasets atomically. */
  batch(changes: readonly VolumeChange[], options?: SignalOptions): Promise<void>;
  /** Applies changes atomically to views. */
  batch<Values extends readonly unknown[]>(
    changes: BatchChanges<Values>,
    options?: SignalOptions,
  ): Promise<void>;
  batch(changes: readonly AnyChange[], options?: SignalOptions): Promise<void> {
    return settling(() => this.#across().batch(changes, options));
  }

  /** Names of all datasets, in order. */
  datasets(options?: SignalOptions): Promise<readonly string[]> {
    return this.#member.datasets(options);
  }

  /** Takes snapshots of several datasets atomically, at the same point in time; see {@link Dataset.snapshot}. */
  snapshot(
    datasets: readonly string[],
    name: string,
    options?: SnapshotOptions,
  ): Promise<readonly SnapshotInfo[]> {
    const take = (): Promise<readonly SnapshotInfo[]> => this.#member.snapshot(datasets, name, options);
    return this.#inTurn(options, take);
  }

  /** Opens a store of objects of any size, and creates it unless `create` is false. @throws {@link ObjectError} */
  objects(name: string, options?: ObjectStoreOptions & IndependenceOptions): Promise<ObjectStore> {
    const open = (own?: ObjectStoreOptions): Promise<ObjectStore> => this.#member.objects(name, own);
    return this.#ofProgram?.store(options, open) ?? open(options);
  }

  /** All object stores, in the order of their names. */
  objectStores(options?: SignalOptions): Promise<readonly ObjectStoreInfo[]> {
    return this.#member.objectStores(options);
  }

  /** Permanently deletes a store and its objects, and returns false if it did not exist. Its space is freed in the background. */
  dropObjectStore(name: string, options?: SignalOptions): Promise<boolean> {
    const drop = (): Promise<boolean> => this.#member.dropObjectStore(name, options);
    return this.#guard.call("dropObjectStore", undefined, () => this.#inTurn(options, drop));
  }

  /**
   * Waits for a named lock. It excludes all other callers, also those of this process, and is not reentrant.
   *
   * @example
   * await using lock = await volume.lock("invoice-42", { timeoutMs: 10_000 });
   * await send(invoice, { token: lock.token, signal: lock.signal });
   * @throws {@link LockTimeoutError}, {@link DeadlockError}, {@link CancelledError}.
   */
  lock(name: string, options?: LockOptions): Promise<Lock> {
    return this.#port.lock(name, options);
  }

  /** Takes a named lock if it is free, and resolves with undefined otherwise. */
  tryLock(name: string, options?: TryLockOptions): Promise<Lock | undefined> {
    return this.#member.namedLocks.tryLock(name, options);
  }

  /** Waits until the caller is the leader. The caller holds the exclusive lock `name` until it releases the lock or `options.signal` aborts. */
  leader(name: string, options?: LeaderOptions): Promise<Lock> {
    return this.#member.namedLocks.leader(name, options);
  }

  /** Lists the holders and waiters of named locks in the whole cluster. */
  locks(options?: ListLocksOptions): Promise<LockList> {
    return this.#member.namedLocks.locks(options);
  }

  /**
   * Lets programs without the disk use the volume through this process; they call `connect`.
   *
   * @throws {@link TransportError} when this process cannot listen there.
   */
  async serveClients(options: ServeClientsOptions): Promise<ClientService> {
    // A client checks its own calls for mistakes. The member continues its scans, and must not judge those ranges.
    return await startClientService({ volume: new Volume(this.#port), member: this.#port.joined() }, options);
  }

  /** The volume, or a dataset with those below it, as a side for `replicate` of `@holdfast/replication`. */
  endpoint(options?: EndpointOptions): Promise<VolumeEndpoint> {
    return this.#member.endpoint(options);
  }

  /**
   * Returns a consistent backup of the whole volume as a stream of bytes, which `restoreVolume` reads. Writers are not blocked.
   * @throws {@link BackupError}, or `ERR_HOLDFAST_REPLICATION_MIXED` if the volume is an incomplete copy of another.
   */
  backup(options?: VolumeBackupOptions): AsyncGenerator<Uint8Array, void, void> {
    return this.#port.backup(options);
  }

  /** The state of this process as a member. */
  report(): MemberReport {
    return this.#member.report();
  }

  /** The space of each dataset, snapshot and object store; the parts add up to the volume. */
  space(options?: SpaceOptions): Promise<VolumeSpace> {
    return this.#member.space(options);
  }

  /** The figures of the status page, for the whole cluster; waits until there is a server. See docs/guide/operating.md. */
  overview(options?: SignalOptions): Promise<Overview> {
    return this.#port.overview(options);
  }

  /** The status of the volume, from the server. */
  status(options?: SignalOptions): Promise<StatusReply> {
    return this.#member.status(options);
  }

  /**
   * Declares that a member can never write again, so that its blocks are freed. Evicts it first if it is still a member.
   *
   * @throws {@link FenceRefusedError} when it is connected (unless `force`), serves, or is unknown.
   */
  fence(rid: bigint, options: FenceOptions): Promise<FenceReply> {
    return this.#member.fence(rid, options);
  }

  /** Verifies every reference, checksum and block while all members keep running; see {@link checkVolume}. */
  check(options?: CheckOptions): Promise<CheckReport> {
    return this.#port.check(options);
  }

  /**
   * Checks the volume, discards the data that was lost in damaged blocks, and lists it; see docs/guide/damage.md. All members keep
   * running.
   */
  repair(options?: RepairOptions): Promise<RepairReport> {
    return this.#port.repair(options);
  }

  /**
   * Gives the volume more space while all members keep running; see docs/reference/space.md.
   *
   * @example await volume.grow({ sizeBytes: 4 * 1024 ** 3 });
   * @throws {@link GrowRefusedError}; RangeError for a gain below 16 MiB, or a size that a disk or an export does not have.
   */
  grow(options?: GrowOptions): Promise<GrowReport> {
    return this.#port.grow(options);
  }

  /** Changes how many voters must agree before one of them starts an election. @throws {@link TooFewVotersError} */
  tune(change: TuneChange, options?: SignalOptions): Promise<void> {
    return this.#member.tune(change, options);
  }

  /**
   * Writes back pending data, leaves the cluster, and hands over the server role. Idempotent. It waits for other members until
   * `timing.closeMs` has passed without progress, or `signal` aborts. This process then leaves as if it had crashed, and no acknowledged
   * write is lost.
   *
   * @throws {@link CloseTimeoutError} `ERR_HOLDFAST_CLOSE_TIMEOUT`, {@link CancelledError}.
   */
  close(options?: CloseOptions): Promise<void> {
    try {
      const signal = signalOf(options);
      return (this.#closing ??= this.#close({ signal }));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** For `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #handleOf(port: DatasetPort, options?: DatasetOptions): Promise<Dataset> {
    const items = new MemberItems(port);
    return new Dataset(items, await this.#guard.dataset(items, options));
  }

  #across(): Across<MemberItems> {
    return new Across(acrossStore(this.#port.joined().store), this.#guard);
  }

  #inTurn<R>(options: SignalOptions | undefined, work: () => Promise<R>): Promise<R> {
    return this.#ofProgram?.afterHeld(options, work) ?? work();
  }

  async #close(options: CloseOptions): Promise<void> {
    const passed = this.#ofProgram?.volume.held.passed;
    // Leaving reports a cancellation.
    if (passed !== undefined) await Promise.allSettled([cancellable(passed, options.signal, "closing")]);
    await this.#port.close(options);
  }
}
