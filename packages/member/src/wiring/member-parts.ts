/*
 * Creates the parts of one member and connects them.
 *
 * There are two cycles. The locks call the server through the link, and the link reports the locks. A revoked lock makes the store
 * write back, and the store takes locks. In each cycle, the part that is created first reaches the other through a callback.
 */
import { MemberPool } from "@holdfast/alloc-extent";
import {
  type Aborter,
  type BlockDevice,
  blockOffset,
  type Clock,
  hexId,
  invariant,
  type Logger,
  makeAborter,
  utf8,
  DONE,
} from "@holdfast/environment/internal";
import type { ItemStore } from "@holdfast/sharing";
import type { NamedLockClient } from "@holdfast/lock-client";
import { findBeacon, Patience, type QuorumRegion, RECORD_ADDRESS_BYTES_MAX } from "@holdfast/quorum/internal";
import { SharedListener } from "@holdfast/server/internal";
import {
  FORMAT_VERSION,
  ClosedError,
  Command,
  EvictedError,
  FENCE_TAG_BYTES_MAX,
  FlushFailedError,
  type JoinReply,
  layoutFor,
  MACHINE_ID_BYTES_MAX,
  memberTimesOf,
  type MemberTiming,
  NAME_BYTES_MAX,
  ownProcess,
  quorumRegionOf,
  readSuper,
  type SuperBlock,
  VOLUME_FORMAT_HASH,
  VolumeGeometry,
} from "@holdfast/volume/internal";
import { MemberSortedRuns } from "../receiving/member-sorted-runs.ts";
import type { OwnVote } from "../status/awaited-server.ts";
import { CompactionWorker } from "../manifest/compaction-worker.ts";
import { DamageLink } from "../manifest/damage-link.ts";
import { DatasetSweeper } from "../items/dataset-sweeper.ts";
import { ErrorMemory } from "../status/error-memory.ts";
import { isForgotten } from "../leaving/farewell-check.ts";
import { ItemOwners } from "../items/item-owners.ts";
import { LaneLink } from "../items/lane-link.ts";
import { LongWaitNotices } from "../status/long-wait-notices.ts";
import { withLossWatch } from "../guards/loss-watch.ts";
import { ManifestFollower } from "../manifest/manifest-follower.ts";
import { MemberGrowth } from "../space/member-growth.ts";
import { MemberSpace } from "../space/member-space.ts";
import { BackupLink } from "../backup/backup-link.ts";
import { watchUnsent } from "../backup/unsent-watch.ts";
import { WriteNotices } from "../snapshots/write-notices.ts";
import { Monitoring } from "../status/monitoring.ts";
import { OperationLink } from "../items/operation-link.ts";
import { ServerDirectory } from "../items/server-directory.ts";
import { ServerLink } from "../link/server-link.ts";
import { SparedBlocks } from "../manifest/spared-blocks.ts";
import { StallWatch } from "../guards/stall-watch.ts";
import { TermStatusReader } from "../guards/term-status-reader.ts";
import { withWriteGuard } from "../guards/write-guard.ts";
import { WriteWatch } from "../space/write-watch.ts";
import { WriteGate } from "../leaving/write-gate.ts";
import { createLockClient } from "../locks/lock-client-driver.ts";
import { LockRelay } from "../locks/lock-relay.ts";
import type { LockClientDriver } from "../link/locking.ts";
import { createNamedLocks } from "../locks/named-locks.ts";
import { HOLD_TIME_MS } from "../locks/hold-times.ts";
import { MemberItemStorePorts } from "./item-store-ports.ts";
import type { OpenMemberOptions } from "./member-options.ts";
import { type Listening, openWitness } from "./member-socket.ts";
import { MemberObjects } from "../stores/member-objects.ts";
import { Departure } from "./departure.ts";
import { rescue, rescueOf } from "./rescue.ts";
import { ServerRequests } from "./server-requests.ts";
import { ServerSearch } from "./server-search.ts";
import { Voting } from "./voting.ts";
import { fetchReceipt } from "../receipts/fetch-receipt.ts";
import type { Reign } from "../voter/reign.ts";
import { Standby } from "../voter/standby.ts";
import { restingConnection } from "./resting-connection.ts";

/** Idle locks kept before the oldest is given back, one per acquire. A thousand datasets with hexadecimal keys need 18,000. */
const IDLE_LOCKS_MAX = 32_768;

/**
 * Reads the super block, listens if the member votes, and creates the parts. They search for a server at once.
 *
 * @throws as {@link Member.open}, after releasing everything.
 */
export async function openParts(options: PartsOptions, timing: MemberTiming): Promise<MemberParts> {
  const { device, transport, log, random, sockets, expectedFsid, listenAddress, name = "" } = options;
  checkLength("a name", name, NAME_BYTES_MAX);
  checkLength("a machine id", options.machineId ?? "", MACHINE_ID_BYTES_MAX);
  checkLength("a fence tag", options.fenceAgent?.tag ?? "", FENCE_TAG_BYTES_MAX);
  const { superBlock, damagedCopies } = await readSuper(device, VOLUME_FORMAT_HASH, expectedFsid);
  for (const block of damagedCopies)
    log.warn({ event: "super.damaged", block }, "one super block is damaged, the other one serves");
  const listener =
    listenAddress === undefined ? undefined : await SharedListener.open(transport, listenAddress);
  let listening: Listening | undefined = listener;
  try {
    checkLength("an address", listener?.address ?? "", RECORD_ADDRESS_BYTES_MAX);
    const rid = options.rid ?? random.u64() | 1n;
    if (sockets !== undefined) await listener?.openSocket(sockets, rid);
    if (sockets !== undefined) listening ??= await openWitness(sockets, rid);
    return new MemberParts(options, { rid, timing, superBlock, listener, listening });
  } catch (error) {
    await listening?.close();
    throw error;
  }
}

function checkLength(what: string, text: string, bytesMax: number): void {
  const { length } = utf8.encode(text);
  if (length > bytesMax) throw new RangeError(`${what} must have at most ${bytesMax} bytes, not ${length}`);
}

type PartsOptions = OpenMemberOptions & { readonly onCountedIn: () => void };

/** The values that {@link openParts} prepares. */
interface Prepared {
  readonly rid: bigint;
  readonly timing: MemberTiming;
  readonly superBlock: SuperBlock;
  /** Where this member listens; undefined when it does not vote. */
  readonly listener: SharedListener | undefined;
  /** The listener, or the socket of a member without one. */
  readonly listening: Listening | undefined;
}

/** The parts of one member. */
export class MemberParts {
  readonly search: ServerSearch;
  readonly voting: Voting;
  readonly departure: Departure;
  readonly storePorts: MemberItemStorePorts = new MemberItemStorePorts(this);
  readonly #requests: ServerRequests = new ServerRequests(this);
  readonly rid: bigint;
  readonly superBlock: SuperBlock;
  readonly geometry: VolumeGeometry;
  readonly growth: MemberGrowth;
  readonly link: ServerLink;
  readonly space: MemberSpace;
  readonly namedLocks: NamedLockClient;
  readonly itemOwners: ItemOwners;
  readonly lockRelay: LockRelay;
  /** Aborts when the member begins to leave, or is lost. */
  readonly ending: Aborter = makeAborter();
  readonly worker: CompactionWorker;
  readonly directory: ServerDirectory;
  readonly monitoring: Monitoring;
  readonly notices: WriteNotices;
  readonly backup: BackupLink;
  readonly damage: DamageLink;
  readonly runs: MemberSortedRuns;
  readonly sweeper: DatasetSweeper;
  readonly reign: Reign | undefined;
  readonly timing: MemberTiming;
  readonly clock: Clock;
  readonly log: Logger;
  readonly options: OpenMemberOptions;
  /** The device as the caller passed it, without the {@link WriteWatch} that tracks whether writes may still land. */
  readonly ownDevice: BlockDevice;
  readonly listener: SharedListener | undefined;
  readonly region: QuorumRegion;
  readonly termStatus: TermStatusReader;
  readonly #errors: ErrorMemory;
  readonly longWaits: LongWaitNotices;
  readonly patience: Patience;
  readonly stalls: StallWatch;
  readonly standby: Standby;
  readonly manifest: ManifestFollower;
  readonly spared: SparedBlocks;
  readonly locks: LockClientDriver;
  readonly operations: OperationLink;
  readonly lane: LaneLink;
  readonly #writes: WriteWatch;
  /** The last term in which this process, as the server, found expiring items in the manifest. */
  #reapingTerm: bigint | undefined;
  store: ItemStore | undefined;
  usedObjects: MemberObjects | undefined;
  #areObjectsClosed = false;

  constructor(given: PartsOptions, { rid, timing, superBlock, listener, listening }: Prepared) {
    const { fsid, termsMax } = superBlock;
    const layout = layoutFor(blockOffset(superBlock.blockCount), termsMax);
    this.region = quorumRegionOf(superBlock, layout);
    const { hintsBlock, hintsCount } = this.region;
    const { heartbeatMs } = timing.quorum;
    this.patience = new Patience({ clock: given.clock, heartbeatMs, processes: given.processes });
    const isHint = (offset: bigint): boolean =>
      offset >= blockOffset(hintsBlock) && offset < blockOffset(hintsBlock + BigInt(hintsCount));
    this.stalls = new StallWatch(given.device, {
      isHint,
      onFailure: () => given.waitObserver?.deviceFailed(),
      clock: this.patience.clock,
      link: () => this.link,
      rests: given.rests ?? false,
      probe: async () => await this.termStatus.read(this.link.term),
      limitMs: () => this.reign?.stallMs ?? timing.quorum.deviceStallMs + this.patience.slackMs,
    });
    const watched = withLossWatch(this.stalls.device, (error) => this.link.fail(error));
    const guarded = withWriteGuard(watched, () => ({
      ...given,
      superBlock,
      rid,
      region: this.region,
      link: this.link,
      wonTerm: this.voting.wonTerm,
    }));
    this.#writes = new WriteWatch(guarded, {
      isHint,
      startBytes: blockOffset(layout.dataBlock),
      endBytes: blockOffset(layout.dataBlock + layout.dataCount),
      grownFromBytes: blockOffset(layout.blockCount),
    });
    const gate = new WriteGate(this.#writes.device);
    this.#errors = new ErrorMemory(given.log, given.clock);
    const options = { ...given, device: gate.device, clock: this.patience.clock, log: this.#errors.log };
    const { device, clock, log } = options;
    this.options = options;
    this.ownDevice = watched;
    this.timing = timing;
    this.clock = clock;
    this.log = log;
    this.listener = listener;
    this.superBlock = superBlock;
    this.geometry = new VolumeGeometry(layout);
    this.termStatus = new TermStatusReader(this.region, { device, clock });
    this.standby = new Standby({
      clock,
      lapseMs: timing.quorum.electionTimeoutMs,
      onChange: (isStandingBy) => {
        this.link.lease.isStandingBy = isStandingBy;
        this.reign?.standBy(isStandingBy);
      },
    });
    this.rid = rid;
    this.longWaits = new LongWaitNotices(options, device.url);
    this.search = new ServerSearch(this);
    this.voting = new Voting(this, this.search);
    this.departure = new Departure(this, {
      gate,
      writes: this.#writes,
      listening,
      returnBlocks: () => this.storePorts.returnBlocks(),
      onEnd: () => {
        this.search.close();
        this.voting.close();
      },
    });
    const link = this.#makeLink(given);
    this.link = link;
    const { name = hexId(rid), lockLeaseMs: leaseMs } = options;
    this.namedLocks = createNamedLocks(link, rid, {
      clock,
      log,
      name,
      leaseMs,
      stretcher: leaseMs === undefined ? this.patience.stretcher() : undefined,
    });
    this.itemOwners = new ItemOwners(rid, link, log);
    this.lockRelay = new LockRelay(link.call, superBlock.key, options.cryptography);
    this.manifest = new ManifestFollower(options, fsid, link);
    this.damage = new DamageLink(link, this.manifest);
    this.spared = new SparedBlocks(link, this.manifest);
    const pool = new MemberPool(this.geometry.sizes.pool);
    const onGrown = (): void => {
      pool.setMarks(this.geometry.sizes.pool);
      this.store?.raiseLimits(this.storePorts.storeLimits());
    };
    this.growth = new MemberGrowth({ device, geometry: this.geometry, log, onGrown });
    this.space = new MemberSpace(pool, link, log, this.#writes.doubtful);
    const common = { device, fsid, rid, clock, log, link };
    this.worker = new CompactionWorker({ ...common, merges: given.merges, damage: this.damage });
    this.locks = this.#makeLocks();
    this.directory = new ServerDirectory(link, () => {
      invariant(this.store !== undefined, "datasets are used through a store");
      return this.store;
    });
    this.notices = new WriteNotices(link, clock);
    this.backup = new BackupLink(
      link,
      this.notices,
      options.rests === true ? () => watchUnsent(link, clock, timing.memberTimeoutMs) : undefined,
    );
    this.monitoring = new Monitoring({
      clock,
      link,
      directory: this.directory,
      cachedBytes: () => this.store?.stats().cachedBytes ?? 0,
      writtenBytes: this.#writes.writtenBytes,
      mayRelax: () => this.store?.mayRelax() ?? false,
    });
    this.runs = new MemberSortedRuns({
      ...common,
      directory: this.directory,
      doubtful: this.#writes.doubtful,
      sizes: this.geometry.sizes,
      valueBytesMax: () => this.storePorts.receivedValueBytesMax(),
      limits: options.receiveLimits,
      receipts: options.receipts,
      nextSegmentId: () => this.storePorts.nextSegmentId(),
    });
    this.sweeper = new DatasetSweeper({
      directory: this.directory,
      link,
      clock,
      log,
      closeMs: timing.closeMs,
      ownTerm: () => (this.reign?.isServing === true ? this.voting.wonTerm : undefined),
      refreshManifest: () => this.manifest.refresh(),
    });
    this.operations = new OperationLink({
      rid,
      link,
      locks: this.locks,
      log,
      servesDatasets: options.servesDatasets,
    });
    this.lane = new LaneLink({
      link,
      clock,
      log,
      operations: this.operations,
      dial: () => this.search.dialNear(this.ending.signal),
    });
    this.operations.onDatasetDestroyed = () => this.sweeper.destroyed();
    this.operations.onOwnerEnded = () => this.store?.reaper?.reviewOwners();
    this.itemOwners.onEnded = this.operations.onOwnerEnded;
    this.operations.onLifetimes = (term) => this.#reapIn(term);
    this.reign = this.voting.start(layout, {
      operationHost: this.operations,
      recentErrors: () => this.#errors.recent,
      onServing: () => this.sweeper.look(),
    });
  }

  /** Creates the store after the member has joined. */
  makeStore(reply: JoinReply): ItemStore {
    const { receipts } = this.options;
    this.growth.follow(reply.addedBlocks ?? 0n);
    const { link, rid } = this;
    const store = this.storePorts.makeStore(reply);
    this.store = store;
    receipts?.joined(rid, (awaited) => fetchReceipt({ link, store }, awaited));
    this.sweeper.start(store);
    if (this.reapsSegments) store.reaper?.wake();
    return store;
  }

  /** The object stores, created at their first use. */
  async objects(): Promise<MemberObjects> {
    if (this.#areObjectsClosed) throw new ClosedError();
    this.usedObjects ??= new MemberObjects({
      ...this.options,
      link: this.link,
      doubtful: this.#writes.doubtful,
      refillBlocks: () => this.geometry.sizes.pool.refillBlocks,
      onDamage: (object) => this.damage.reportObject(object),
    });
    return this.usedObjects;
  }

  /** Sends this member's last monitoring report to the server, and then ends the membership in order. */
  farewell(): Promise<void> {
    this.monitoring.reportLast();
    return this.departure.farewell();
  }

  /** Closes this member's object stores, if it has used any. */
  async closeObjects(): Promise<void> {
    this.#areObjectsClosed = true;
    await this.usedObjects?.close();
  }

  /** Whether this process votes, and how many votes a campaign needs, as far as it knows. */
  get ownVote(): OwnVote {
    return { isVoter: this.reign !== undefined, votes: this.search.neededVotes };
  }

  /** True while this member serves, or its deputy does. */
  get isServing(): boolean {
    const { isConnected, lease } = this.link;
    const isByDeputy =
      isConnected && lease.deputy !== undefined && lease.deputy === this.search.serverAt?.rid;
    return isByDeputy || this.reign?.isServing === true;
  }

  /** True while this member deletes the expired items of all segments (Z4). */
  get reapsSegments(): boolean {
    return this.#reapingTerm === this.link.term;
  }

  /** True while a write of this member may still land. */
  get mayStillWrite(): boolean {
    return this.#writes.mayStillLand;
  }

  /**
   * The error for a lock that was refused because the membership has ended. After an eviction it also fails the link to
   * the server, before the caller sees the error, because only that claims the receipt for the writes in flight.
   */
  #goneError(): Error {
    const error = this.link.goneError();
    if (this.options.receipts !== undefined && error instanceof EvictedError)
      void Promise.resolve().then(() => this.link.fail(error));
    return error;
  }

  /**
   * Starts deleting expired items, now that this process is the server of `term`. It first waits until this member has
   * left the former server, which does not know the newest owners of ephemeral items.
   */
  #reapIn(term: bigint): void {
    if (term < (this.#reapingTerm ?? 0n)) return;
    this.#reapingTerm = term;
    this.link.termAfter(term - 1n).then(
      () => this.store?.reaper?.wake(),
      // The wait for the server fails only if the membership has ended, which is reported elsewhere.
      () => {},
    );
  }

  #makeLink({ device: given, onCountedIn }: PartsOptions): ServerLink {
    const { options, superBlock, rid, timing, listener, region, search } = this;
    const { name = "", machineId, fenceAgent, clock, device } = options;
    return new ServerLink(
      {
        superBlock,
        rid,
        join: {
          isVoter: listener !== undefined,
          address: listener?.address ?? "",
          name,
          process: ownProcess(options.processes, device),
          times: { ...memberTimesOf(timing), deputy: options.deputy },
          wantsShortJournal: !device.isLocal || options.grower?.isTight === true,
          machineId: machineId === "" ? undefined : machineId,
          fenceTag: fenceAgent?.tag,
          formatVersion: options.keepsFormat === true ? superBlock.formatVersion : FORMAT_VERSION,
          wantsReceipt: options.receipts === undefined ? undefined : true,
        },
        timing,
        rests: options.rests ?? false,
        sleep: restingConnection(this, this.standby, () => search.neededVotes),
        url: device.url,
        beforeJoin: rescueOf(options) && ((ask) => rescue(options, this.growth, ask)),
        // Each lease renewal checks that the volume's file was not deleted or replaced. Cached reads never touch the
        // file, so they would not notice.
        beforeRenewal: device.isLocal ? () => this.ownDevice.checkName?.() ?? DONE : undefined,
        volumeCheck:
          options.rests === true && device.isLocal
            ? { isCheap: () => given.isCached === true, run: this.storePorts.makeCheck("reads") }
            : undefined,
        findServer: (term) => search.findServer(term),
        isForgotten: (term) => isForgotten({ device, clock, region, rid }, term),
        findBeacon: (id) => findBeacon(region, device, id),
        patience: this.patience,
        isServerExcused: (overdueMs, isGreeting) => search.isServerExcused(overdueMs, isGreeting),
        onOtherDevice: (address) => search.foundOtherDevice(address),
        isServerHere: () => search.isServerHere(),
        onShortage: options.grower?.onShortage,
        withRoom: options.grower?.withRoom,
        onVotes: (votes) => {
          search.votes = votes;
        },
        handle: (_server, command, body, respond) => this.#requests.handle(command, body, respond),
        serverRelease: () => search.serverRelease,
        scopeReport: () => this.itemOwners.report(),
        sparedReport: () => this.spared.report(),
        onServer: (term, tell) => {
          this.store?.leaveServer();
          this.store?.reaper?.reviewOwners();
          this.lane.reset();
          search.settle();
          this.namedLocks.meet(term);
          this.damage.meet();
          this.backup.meet(tell);
          this.monitoring.meet({ term, rid: search.serverAt?.rid ?? 0n });
        },
        onContact: (ask) => this.departure.metServer(ask),
        onCountedIn: (term) => {
          onCountedIn();
          this.departure.countedIn(term);
        },
        onHeard: (term) => {
          this.patience.heard(search.serverAt?.rid ?? 0n);
          this.reign?.heard(term);
          if (this.standby.isSuspended) this.standby.suspend(false);
        },
        onDisconnected: () => {
          this.reign?.trust(false);
          this.standby.disconnected();
        },
        onLost: (error) => this.#lost(error),
      },
      () => this.locks,
      { ...options, transport: search.transportToServers() },
    );
  }

  #lost(error: Error): void {
    if (this.link.hasJoined && !(error instanceof ClosedError))
      this.log.error(
        { event: "member.lost", rid: this.rid, err: error },
        "this process is no longer a member of the volume",
      );
    this.ending.abort(error);
    this.search.settle();
    this.standby.close();
    this.stalls.close();
    this.sweeper.stop();
    this.locks.loseAll(error);
    this.namedLocks.fail(error);
    this.store?.fail(error);
    this.lane.close();
    this.backup.setSender(undefined);
    this.usedObjects?.fail(error);
    this.worker.cancel();
    this.departure.lost(error);
  }

  #makeLocks(): LockClientDriver {
    const { link, rid, manifest, clock, log } = this;
    return createLockClient({
      call: link.call,
      commandLock: Command.lock,
      commandLockUnlessServed: Command.lockUnlessServed,
      checkWritable: (range) => this.directory.checkWritable(range).then(() => this.backup.checkWritable()),
      goneError: () => this.#goneError(),
      obstacle: () => this.longWaits.text,
      holdTimeMs: HOLD_TIME_MS,
      idleLimit: IDLE_LOCKS_MAX,
      // Until the store exists, this member holds no lock and has nothing to write back.
      flush: (range, to) => this.store?.invalidate(range, to) ?? Promise.resolve(),
      onGrant: (_range, _mode, version) =>
        manifest.current.version < version ? manifest.reach(version) : undefined,
      onError: (error) => link.close(new FlushFailedError({ rid }, { cause: error })),
      clock,
      log,
    });
  }
}
