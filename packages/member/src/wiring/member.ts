/*
 * The class `Member`: one process's membership in a volume, including the server role that it may take on. It reaches
 * the outside world only through ports.
 */
import {
  bigintIn,
  blockOffset,
  CancelledError,
  defer,
  endsWithin,
  invariant,
  makeAborter,
  onAbort,
  signalOf,
  type SignalOptions,
  U64_MAX,
  unlessAborted,
} from "@holdfast/environment/internal";
import {
  Across,
  acrossStore,
  type AnyChange,
  type BatchChanges,
  Catalog,
  type Dataset,
  type MemberItems,
  UNGUARDED,
  type VolumeChange,
  type VolumeTransaction,
} from "@holdfast/datasets/internal";
import {
  type CreateDatasetOptions,
  type DatasetInfo,
  type DatasetInfosOptions,
  type DestroyDatasetOptions,
  isShortOfSpace,
  type ItemOwner,
  type RenameDatasetOptions,
  type SnapshotInfo,
  type SnapshotOptions,
} from "@holdfast/item-store/internal";
import type { ItemStore } from "@holdfast/sharing";
import { checkLockLease } from "@holdfast/lock-client/internal";
import type { ObjectStore, ObjectStoreInfo, ObjectStoreOptions } from "@holdfast/object-store";
import {
  checkTiming,
  ClosedError,
  Command,
  DatasetCommand,
  DatasetOutcome,
  DEFAULT_MEMBER_TIMING,
  EMPTY_BODY,
  EvictedError,
  fenceRefused,
  FenceReply,
  FenceRequest,
  OpenTimeoutError,
  OperationRefusedError,
  Refusal,
  StatusReply,
  TooFewVotersError,
  TuneOperation,
  type VolumeSpace,
  VolumeStatfs,
} from "@holdfast/volume/internal";
import { AwaitedServer } from "../status/awaited-server.ts";
import type { BackupParts } from "../backup/backup-parts.ts";
import type { BackupOptions } from "../backup/backup-types.ts";
import { writeBackup } from "../backup/write-backup.ts";
import { checkLimitNames } from "./limit-names.ts";
import type { DamageLink } from "../manifest/damage-link.ts";
import type { ItemOwners } from "../items/item-owners.ts";
import type { Monitoring } from "../status/monitoring.ts";
import { type SpaceOptions, SpaceReader } from "../space/space-reader.ts";
import { EndedMembers } from "../leaving/ended-members.ts";
import {
  type EndpointOptions,
  type EndpointParts,
  type VolumeEndpoint,
  volumeEndpoint,
} from "@holdfast/volume-endpoint/internal";
import { CloseTimeoutError, leaveInOrder, type LeavingStep } from "../leaving/leaving.ts";
import type { LockRelay } from "../locks/lock-relay.ts";
import type { NamedLocks } from "../locks/named-locks.ts";
import type { OpenMemberOptions } from "./member-options.ts";
import { type MemberParts, openParts } from "./member-parts.ts";
import { type FenceOptions, fenceOptionsOf, type TuneChange, tuneRequestOf } from "./operator-arguments.ts";
import type { Receiving } from "../receiving/receiving.ts";
import { withDatasetNames } from "../status/served-names.ts";
import { withGrowth } from "../space/with-growth.ts";
import { awaitedRequest, waitsOf } from "./waits-of.ts";

/**
 * The most attempts to open. An opening starts again if it was disconnected until the server forgot or evicted it. Each attempt may
 * leave a journal in quarantine, and repeated failures point to a lasting cause.
 */
export const OPENINGS_MAX = 4;

/** Options of closing a member. */
export interface CloseOptions {
  /** Cancels the wait. */
  readonly signal?: AbortSignal | undefined;
}

const checkRid = bigintIn(0n, U64_MAX);

/** The state of this member, for display. */
export interface MemberReport {
  readonly rid: bigint;
  readonly fsid: bigint;
  readonly label: string;
  readonly term: bigint;
  readonly isConnected: boolean;
  /** True while this process is the server, including when the server runs in a separate thread. */
  readonly isServing: boolean;
}

/** A member of a volume. */
export class Member {
  readonly rid: bigint;
  readonly fsid: bigint;
  readonly label: string;
  readonly store: ItemStore;
  readonly namedLocks: NamedLocks;
  /** Relays the named locks of clients without the disk. */
  readonly lockRelay: LockRelay;
  /** Tracks the owners of ephemeral items for clients without the disk. */
  readonly sessionOwners: Pick<ItemOwners, "identify" | "haveEnded">;
  /** Aborts when this member begins to leave or loses its membership, before its calls start to fail. */
  readonly ending: AbortSignal;
  /** Receives streams of changes from other volumes. */
  readonly receiving: Receiving;
  /** Provides the data for a status page. */
  readonly monitoring: Pick<
    Monitoring,
    "meter" | "servers" | "activity" | "backedUp" | "inventory" | "noteRelaxed" | "noteGrowth"
  >;
  /** The calls with which a repair deals with damage in the volume. */
  readonly damage: Pick<
    DamageLink,
    "reportAt" | "segmentsAt" | "isInSegment" | "examine" | "repair" | "giveUpJournal"
  >;
  /** The datasets, also for the layers that stand on their ports. */
  readonly catalog: Catalog;
  readonly #across: Across<MemberItems>;
  readonly #parts: MemberParts;
  readonly #space: SpaceReader;
  #closing: Promise<void> | undefined;

  private constructor(parts: MemberParts, store: ItemStore) {
    this.#parts = parts;
    this.#space = new SpaceReader({
      request: (command, body, signal) =>
        this.ending.aborted
          ? Promise.reject(this.ending.reason)
          : parts.directory.withTree(() => parts.link.request(command, body, signal), signal),
    });
    this.rid = parts.rid;
    this.fsid = parts.superBlock.fsid;
    this.label = parts.superBlock.label;
    this.store = store;
    this.namedLocks = parts.namedLocks;
    this.lockRelay = parts.lockRelay;
    this.sessionOwners = parts.itemOwners;
    this.ending = parts.ending.signal;
    this.monitoring = parts.monitoring;
    this.damage = parts.damage;
    this.receiving = parts.runs.receiving;
    this.catalog = new Catalog(store, parts.log);
    this.#across = new Across(acrossStore(store), UNGUARDED);
  }

  /**
   * Opens a volume, and resolves once this process is a member. By default the call waits for a server indefinitely. If the server evicts the process
   * during the opening, the process starts again under a new rid. That is safe because it has written nothing yet.
   *
   * @throws {@link EvictedError} when that happened {@link OPENINGS_MAX} times.
   * @throws {@link VolumeError} when the device does not hold the expected volume.
   * @throws {@link TransportError} when this process cannot listen.
   * @throws {@link DeviceNotSharedError} when a live server's writes do not appear on the device, and the device is not known to be a copy.
   * @throws {@link NoSpaceError} when there is no room for its journal.
   * @throws {@link CancelledError} when `signal` aborts; {@link OpenTimeoutError} after `openTimeoutMs`. Both name the cause of the wait.
   * @throws RangeError when the timing is inconsistent, or a name or an address is too long.
   */
  static async open(options: OpenMemberOptions): Promise<Member> {
    checkLimitNames(options);
    const timing = options.timing ?? DEFAULT_MEMBER_TIMING;
    checkTiming(timing);
    if (options.lockLeaseMs !== undefined) checkLockLease("lockLeaseMs", options.lockLeaseMs);
    const { clock, signal, openTimeoutMs = Infinity, endedMembers = new EndedMembers() } = options;
    const untilMs = clock.now() + openTimeoutMs;
    for (let opening = 1; ; opening += 1) {
      const awaited = new AwaitedServer(options.log);
      const parts = await openParts(
        { ...options, endedMembers, log: awaited, onCountedIn: () => awaited.reset() },
        timing,
      );
      const describe = (): string => awaited.describe(parts.ownVote, parts.stalls.failure);
      options.onAwaiting?.(() => ({ text: describe(), isBlocked: awaited.isBlocked(parts.ownVote) }));
      options.waitObserver?.attach(waitsOf(parts, describe));
      const limit = makeAborter();
      const cancelLimit =
        openTimeoutMs === Infinity
          ? undefined
          : clock.at(untilMs, () => limit.abort(new OpenTimeoutError(Math.round(openTimeoutMs), describe())));
      using _watch = defer(
        onAbort(signal, () => {
          const what = `opening the volume, which waited for ${describe()},`;
          limit.abort(new CancelledError(what, { cause: signal?.reason }));
        }),
      );
      using _ = defer(() => cancelLimit?.());
      try {
        const reply = await unlessAborted(parts.link.joined, limit.signal, () => limit.signal.reason);
        const member = new Member(parts, parts.makeStore(reply));
        await parts.link.format.awaitImminent(limit.signal);
        return member;
      } catch (error) {
        await parts.departure.abandon();
        if (!(error instanceof EvictedError) || opening === OPENINGS_MAX || options.rid !== undefined)
          throw error;
        const facts = { event: "member.opens-again", rid: parts.rid, opening, err: error };
        options.log.warn(facts, "the server has given up this process before it was a member");
      }
    }
  }

  /** @hidden The names of the processes for which the volume keeps an earlier format. Undefined once it has that of this release. */
  get olderProcesses(): string | undefined {
    return this.#parts.link.format.olderProcesses;
  }

  /**
   * True while a write of this member may still reach the device. If it is false after the device is closed, the member can never
   * write again.
   */
  get mayStillWrite(): boolean {
    return this.#parts.mayStillWrite;
  }

  /** Opens an existing dataset; "main" always exists. @throws {@link DatasetError} */
  dataset(name = "main", options?: SignalOptions): Promise<Dataset> {
    return this.catalog.open(name, options);
  }

  /** Creates a dataset. @throws {@link DatasetError} when it exists. */
  createDataset(name: string, options?: CreateDatasetOptions): Promise<Dataset> {
    return this.catalog.create(name, options);
  }

  /** Lists the datasets with their properties, each directly before its descendants. @throws {@link DatasetError} when `under` is unknown. */
  datasetInfos(options?: DatasetInfosOptions): Promise<readonly DatasetInfo[]> {
    return this.catalog.infos(options);
  }

  /** Returns the size and the free space of the volume. This is cheaper for the server than {@link status}. */
  async statfs(options?: SignalOptions): Promise<VolumeStatfs> {
    return VolumeStatfs.decode(
      await this.#parts.link.request(DatasetCommand.statfs, EMPTY_BODY, signalOf(options)),
    );
  }

  /** Creates an owner for `{ ephemeral: owner }`. Its items are removed when it closes or this member ends. It costs nothing until its first write. */
  itemOwner(): ItemOwner {
    return this.#parts.itemOwners.create();
  }

  /** Gives a dataset another name; its handles keep working. @throws {@link DatasetError} when `name` is unknown or `newName` is taken. */
  renameDataset(name: string, newName: string, options?: RenameDatasetOptions): Promise<void> {
    return this.catalog.rename(name, newName, options);
  }

  /** Permanently deletes a dataset and all its items. Its space is freed in the background. @throws {@link DatasetError} when it is unknown. */
  destroyDataset(name: string, options?: DestroyDatasetOptions): Promise<void> {
    return this.catalog.destroy(name, options);
  }

  /** Like {@link Dataset.transaction}, over several datasets: `transaction.in(dataset)` reads and writes in one of them. */
  transaction<T>(run: (transaction: VolumeTransaction) => Promise<T>, options?: SignalOptions): Promise<T> {
    return this.#across.transaction(run, options);
  }

  /** Applies changes to several datasets atomically. */
  batch(changes: readonly VolumeChange[], options?: SignalOptions): Promise<void>;
  /** Applies changes atomically to views. */
  batch<Values extends readonly unknown[]>(
    changes: BatchChanges<Values>,
    options?: SignalOptions,
  ): Promise<void>;
  batch(changes: readonly AnyChange[], options?: SignalOptions): Promise<void> {
    return this.#across.batch(changes, options);
  }

  /** Names of all datasets. */
  datasets(options?: SignalOptions): Promise<readonly string[]> {
    return this.catalog.list(options);
  }

  /** Atomically takes snapshots of several datasets at the same point in time; see {@link Dataset.snapshot}. */
  snapshot(
    datasets: readonly string[],
    name: string,
    options?: SnapshotOptions,
  ): Promise<readonly SnapshotInfo[]> {
    const { past } = this.store;
    invariant(past !== undefined, "the store of a member has snapshots");
    return past.take({ datasets, name, options }, (dataset, signal) =>
      this.catalog.port(dataset, { signal }),
    );
  }

  /** Opens a store of objects of any size, and creates it unless `create` is false. @throws {@link ObjectError} */
  async objects(name: string, options?: ObjectStoreOptions): Promise<ObjectStore> {
    return await (await this.#parts.objects()).open(name, options);
  }

  /** All object stores, in the order of their names. */
  async objectStores(options?: SignalOptions): Promise<readonly ObjectStoreInfo[]> {
    return await (await this.#parts.objects()).list(options);
  }

  /** Permanently deletes a store and its objects. Returns false if the store does not exist. Its space is freed in the background. */
  async dropObjectStore(name: string, options?: SignalOptions): Promise<boolean> {
    return await (await this.#parts.objects()).drop(name, options);
  }

  /** The size of the volume in bytes, as last known to this member. */
  get sizeBytes(): number {
    return Number(blockOffset(this.#parts.geometry.layout.blockCount));
  }

  /** Returns the volume, or a dataset and its descendants, as an endpoint for `replicate` of `@holdfast/replication`. */
  async endpoint(options?: EndpointOptions): Promise<VolumeEndpoint> {
    const { clock } = this.#parts;
    const stores: EndpointParts["stores"] = async (signal) =>
      (await this.#parts.objects()).plainStores({ signal });
    const putStore: EndpointParts["putStore"] = async (name, settings, signal) =>
      (await this.#parts.objects()).putStore(name, settings, { signal });
    const parts = { member: this, clock, sizeBytes: this.sizeBytes, stores, putStore };
    return volumeEndpoint({ ...parts, backedUp: (signal) => this.monitoring.backedUp(signal) }, options);
  }

  /** Streams a point-in-time backup of the whole volume, which `restoreVolume` can read. Writers are not blocked. @throws {@link BackupError} */
  async *backup(options?: BackupOptions): AsyncGenerator<Uint8Array, void, void> {
    yield* writeBackup(await this.backupParts(), options);
  }

  /** See `BackupLink.subscribe`. */
  subscribeToBackup(...call: Parameters<BackupParts["continuous"]["subscribe"]>): Promise<void> {
    return this.#parts.backup.subscribe(...call);
  }

  /** Returns the internals that the code for writing and restoring backups needs. */
  async backupParts(): Promise<BackupParts<Member>> {
    const { directory, log, backup } = this.#parts;
    return { member: this, objects: await this.#parts.objects(), directory, log, continuous: backup };
  }

  /** Estimates how many blocks hold deleted items and will be freed by the next merges. */
  async deletedBlocks(): Promise<number> {
    const reply = await this.#parts.link.request(DatasetCommand.deletedBlocks, EMPTY_BODY, undefined);
    return Number(DatasetOutcome.decode(reply).value);
  }

  /** Returns the local state, without a request to the server. */
  report(): MemberReport {
    const { link, isServing } = this.#parts;
    return {
      rid: this.rid,
      fsid: this.fsid,
      label: this.label,
      term: link.term,
      isConnected: link.isConnected,
      isServing,
    };
  }

  /**
   * Appoints another member of this process as this member's deputy, or none if undefined. The status then shows both as one member, and this member
   * gets a server's short lease; see docs/internals/protocols/leaving.md. Resolves with true when a server has recorded the appointment.
   */
  async appoint(deputy: bigint | undefined): Promise<boolean> {
    if (deputy !== undefined) checkRid("deputy", deputy);
    return await this.#parts.link.lease.appoint(deputy);
  }

  /**
   * Resigns as the server in favour of the voter `successor`, and stays a member. An ordinary election follows if that voter does not take over.
   * Returns false and does nothing if this member is not the server, the voter is absent, or changing the server now would be a risk.
   */
  async handOver(successor: bigint): Promise<boolean> {
    checkRid("successor", successor);
    const { reign, operations } = this.#parts;
    if (this.ending.aborted || reign === undefined) return false;
    return await operations.handOver(() => reign.handOver(successor));
  }

  /**
   * For a server that is about to close: hands the server role to the server thread of another process, if that thread
   * is ready in time.
   */
  async handOverToHeir(): Promise<void> {
    const { reign, clock, timing } = this.#parts;
    // Each step of the hand-over may take one second by default, because the process manager pm2 kills a process 1.6 s
    // after asking it to stop.
    const waitMs = timing.closeMs / 30;
    if (this.ending.aborted || reign === undefined) return;
    const prepared = reign.prepareHeir();
    const heir = (await endsWithin(prepared, { clock, ms: waitMs })) ? await prepared : undefined;
    if (heir !== undefined) await endsWithin(this.handOver(heir), { clock, ms: waitMs });
  }

  /** Reports the space used by each dataset, snapshot and object store. The parts add up to the size of the volume. */
  space(options?: SpaceOptions): Promise<VolumeSpace> {
    return this.#space.read(options);
  }

  /** Asks the server for the volume's status; waits until there is a server. @throws {@link CancelledError} when `signal` aborts. */
  async status(options?: SignalOptions): Promise<StatusReply> {
    const signal = signalOf(options);
    const status = StatusReply.decode(await this.#parts.link.request(Command.status, EMPTY_BODY, signal));
    const named = await withDatasetNames(status, this.#parts.directory, this.#parts.clock);
    const { completeStatus, growthRoom } = this.#parts.options;
    return await withGrowth(completeStatus?.(named) ?? named, growthRoom, this.sizeBytes);
  }

  /**
   * Changes how many voters must agree before one campaigns. Members learn the number when they next search for a server.
   *
   * @param change.votes - 1 … 64. A majority of the voters keeps a minority from electing a server.
   * @param change.force - Applies the change even if fewer voters are members.
   * @throws {@link TooFewVotersError} `ERR_HOLDFAST_TOO_FEW_VOTERS`; {@link CancelledError} when `signal` aborts.
   * @throws RangeError when `votes` is out of range.
   */
  async tune(change: TuneChange, options?: SignalOptions): Promise<void> {
    const { votes, isForced } = tuneRequestOf(change);
    const signal = signalOf(options);
    try {
      await this.#parts.link.operation(
        Command.tune,
        (operation) => TuneOperation.encode({ ...operation, votes, isForced }),
        signal,
      );
    } catch (error) {
      const isRefused =
        error instanceof OperationRefusedError && error.facts.refusal === Refusal.tooFewVoters;
      throw isRefused ? new TooFewVotersError({ votes }, { cause: error }) : error;
    }
  }

  /**
   * Grows the volume to `blockCount` blocks. The device must already be that large. Does nothing if the volume already has that many blocks.
   *
   * @throws {@link GrowRefusedError} when a member sees a shorter device; {@link OperationRefusedError} for a gain below 16 MiB.
   */
  async grow(blockCount: bigint, options?: SignalOptions): Promise<void> {
    bigintIn(0n, U64_MAX)("blockCount", blockCount);
    const signal = signalOf(options);
    const { growth, link } = this.#parts;
    await growth.request(blockCount, (command, body) => link.request(command, body, signal));
  }

  /**
   * Declares that a member can never write again. The server evicts it if necessary, and frees its blocks.
   *
   * @throws {@link FenceRefusedError} when the member is connected (unless `force`), serves, or is unknown.
   */
  async fence(rid: bigint, options: FenceOptions): Promise<FenceReply> {
    checkRid("rid", rid);
    const { force: isForced, hasEnded, operator, signal } = fenceOptionsOf(options);
    const body = FenceRequest.encode({ rid, isForced, hasEnded, operator });
    try {
      return FenceReply.decode(await this.#parts.link.request(Command.fence, body, signal));
    } catch (error) {
      if (!(error instanceof OperationRefusedError)) throw error;
      throw fenceRefused(rid, error) ?? error;
    }
  }

  /**
   * Flushes writes, releases locks and blocks, leaves the volume and hands over the server role. Idempotent: only the first call's options apply.
   *
   * The call waits for a server. If too few voters would remain, a voter also waits for others to join or to leave. Both waits are bounded and
   * logged. Acknowledged writes survive every outcome. On a full volume they may stay in the journal, with a warning.
   *
   * @throws {@link CloseTimeoutError} `ERR_HOLDFAST_CLOSE_TIMEOUT` after `timing.closeMs` without progress; {@link CancelledError} when `signal`
   *   aborts. The member then leaves without notifying the server, as in a crash.
   * @throws the error that ended the membership earlier.
   */
  close(options?: CloseOptions): Promise<void> {
    try {
      const signal = signalOf(options);
      return (this.#closing ??= this.#close(signal));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Leaves without notifying the server, as in a crash. All pending calls fail. */
  async abandon(): Promise<void> {
    await this.#parts.departure.abandon();
  }

  /**
   * Flushes and closes the store. If that is slow, it asks the server to hurry: after a bulk load, waiting for merges could exceed the
   * time limit of closing.
   */
  async #writeBack(): Promise<void> {
    const { link, clock, timing } = this.#parts;
    const cancel = clock.at(clock.now() + timing.closeMs / 10, () => {
      if (link.failure === undefined) link.call(Command.hurryFlushes, EMPTY_BODY, () => {});
    });
    await this.store.close().finally(cancel);
  }

  async #close(signal: AbortSignal | undefined): Promise<void> {
    const { link, space, sweeper, worker, reign, departure, clock, log, timing } = this.#parts;
    this.#parts.ending.abort(new ClosedError());
    // This member's holders of named locks are told at once that they have lost them. The server releases the locks
    // only at the farewell, after the writes in flight.
    this.#parts.namedLocks.fail(new ClosedError());
    // Closing waits for the server to trim the change logs of watches. Otherwise a volume that only short-lived
    // commands open would keep them forever.
    const tidied = reign?.tidied();
    const steps: readonly LeavingStep[] = [
      ...(tidied === undefined
        ? []
        : [{ name: "logs of watches", run: () => endsWithin(tidied, { clock, ms: timing.closeMs / 10 }) }]),
      ...sweeper.leave(),
      ...(this.#parts.reapsSegments
        ? [{ name: "ended items", run: async () => await this.store.reaper?.finish() }]
        : []),
      { name: "write-back", run: () => this.#writeBack() },
      { name: "objects", run: () => this.#parts.closeObjects() },
      { name: "receives", run: () => this.#parts.runs.close() },
      { name: "old versions", run: async () => await reign?.finishUpkeep(timing.closeMs / 5) },
      { name: "compactions", run: () => worker.stop(timing.closeMs / 2) },
      { name: "blocks", run: () => space.settled() },
      { name: "farewell", run: () => this.#parts.farewell() },
    ];
    const facts = (): object => ({ rid: this.rid, term: link.term, isConnected: link.isConnected });
    try {
      // The steps of leaving are skipped after an eviction: one could hang on a write whose outcome only this process's
      // next member can determine.
      if (this.#parts.storePorts.awaitsReceipt) throw link.failure;
      await leaveInOrder(steps, {
        clock,
        log,
        waitMs: timing.closeMs,
        slowWritesCount: () => this.#parts.stalls.slowWritesCount,
        awaited: () => (link.isCountedIn ? awaitedRequest(link) : "no server"),
        signal,
        facts,
      });
    } catch (error) {
      // If closing has exceeded its time limit, it does not wait for the release of the member's blocks either.
      if (error instanceof CloseTimeoutError) departure.giveUpRelease();
      if (!isShortOfSpace(error)) throw error;
      // A lack of space while closing is only logged. Thrown, it would suggest that the call had no effect, but this
      // member does end, and its writes are durable.
      log.warn(
        { event: "member.left-journal", rid: this.rid, err: error },
        "the volume has no room to write this member's journal out: its writes stay there, and are replayed when there is room",
      );
    } finally {
      await departure.leave();
      await departure.release(signal);
    }
  }
}

/** Opens a volume; see {@link Member.open}. */
export function openMember(options: OpenMemberOptions): Promise<Member> {
  return Member.open(options);
}
