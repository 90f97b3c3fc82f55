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
  both,
  type Cancel,
  type Clock,
  DeviceError,
  DONE,
  hexId,
  invariant,
  isError,
  type Logger,
  makeAborter,
  onAbort,
  type Transport,
  utf8,
} from "@holdfast/environment/internal";
import {
  ITEM_VALUE_BYTES_MAX,
  ItemStore,
  JournalLostError,
  type JournalRegion,
  LONG_VALUE_BYTES_MAX,
  type Receipt,
} from "@holdfast/item-store/internal";
import { executeQueueRequest } from "@holdfast/job-queue/internal";
import type { NamedLockClient } from "@holdfast/lock-client";
import type { Respond } from "@holdfast/net-reliable";
import { ObjectCommand, PinReport } from "@holdfast/object-store/internal";
import {
  type CommitRecord,
  Patience,
  type Peer,
  type Suspect,
  CorruptionError,
  type QuorumRegion,
  RECORD_ADDRESS_BYTES_MAX,
  findBeacon,
  readNewestRecord,
} from "@holdfast/quorum/internal";
import { SegmentRef } from "@holdfast/segment";
import type { OwnVote } from "./awaited-server.ts";
import { checkCommitted } from "./client/commit-check.ts";
import { answerCut, isCutCommand } from "./client/cut-requests.ts";
import { answerWriteOut } from "./client/space-reader.ts";
import { nearTransport } from "./client/near-transport.ts";
import { NewestSeen } from "./client/newest-seen.ts";
import { OperationLink } from "./client/operation-link.ts";
import { RecordedServer } from "./client/recorded-server.ts";
import { foreignVolume } from "./client/same-volume.ts";
import { isForgotten } from "./client/farewell-check.ts";
import { CompactionWorker } from "./client/compaction-worker.ts";
import { DamageLink } from "./client/damage-link.ts";
import { DatasetSweeper } from "./client/dataset-sweeper.ts";
import { ItemOwners } from "./client/item-owners.ts";
import { LongWaitNotices } from "./client/long-wait-notices.ts";
import { ManifestFollower } from "./client/manifest-follower.ts";
import { MemberGrowth } from "./client/member-growth.ts";
import { MemberJournal } from "./client/member-journal.ts";
import { MemberSpace } from "./client/member-space.ts";
import { Monitoring } from "./client/monitoring.ts";
import { ServerDirectory } from "./client/server-directory.ts";
import { ServerLink } from "./client/server-link.ts";
import { SparedBlocks } from "./client/spared-blocks.ts";
import { StallWatch } from "./client/stall-watch.ts";
import { TermStatusReader } from "./client/term-status-reader.ts";
import { UnsharedDevice } from "./client/unshared-device.ts";
import { watchLink } from "./client/watch-link.ts";
import { withLossWatch } from "./client/loss-watch.ts";
import { withWriteGuard } from "./client/write-guard.ts";
import { WriteWatch } from "./client/write-watch.ts";
import {
  segmentsOfMember,
  ClosedError,
  EvictedError,
  FlushFailedError,
  NoSpaceError,
  sizesFor,
  sparseHalfBlocksFor,
  SPARES_MAX,
  VOLUME_FORMAT_HASH,
  memberTimesOf,
  Command,
  EMPTY_BODY,
  type JoinReply,
  FENCE_TAG_BYTES_MAX,
  MACHINE_ID_BYTES_MAX,
  NAME_BYTES_MAX,
  RecordSegmentsRequest,
  Refusal,
  LongWait,
  ServerLeaves,
  type MemberTiming,
  FORMAT_VERSION,
  type VolumeLayout,
  layoutFor,
  longLimitsFor,
  livingVoters,
  type MemberProcess,
  ownProcess,
  quorumRegionOf,
  type VolumeSizes,
  VolumeGeometry,
  grownLayout,
  truncationOf,
  type SuperBlock,
  newerFormatError,
  readNewestHints,
  readSuper,
  PaceOrder,
  RollCallReply,
  DamageCommand,
  JournalRequest,
  VolumeState,
} from "@holdfast/volume/internal";
import { ErrorMemory } from "./client/error-memory.ts";
import { followLink } from "./client/follow-link.ts";
import { Draining } from "./draining/draining.ts";
import { EndedMembers } from "./draining/ended-members.ts";
import { WriteGate } from "./draining/write-gate.ts";
import { createLockClient } from "./locks/lock-client-driver.ts";
import type { LockClientDriver } from "./locks/locking.ts";
import { LockRelay } from "./locks/lock-relay.ts";
import { createNamedLocks } from "./locks/named-locks.ts";
import { TENURE_MS } from "./locks/tenures.ts";
import type { OpenMemberOptions } from "./member-options.ts";
import { type Listening, openWitness } from "./member-socket.ts";
import { MemberObjects } from "./objects/member-objects.ts";
import { fetchReceipt } from "./receipts/fetch-receipt.ts";
import type { Receipts } from "./receipts/receipts.ts";
import { MemberRuns } from "./receiving/member-runs.ts";
import { Reign } from "./reign.ts";
import { SnapshotClient } from "./snapshots/snapshot-client.ts";
import {
  DEFAULT_COMPACTOR_LIMITS,
  SharedListener,
  ProcessWatch,
  type Rescue,
} from "@holdfast/server/internal";
import { spareHoldMs } from "./spare-hold.ts";
import { Standby } from "./standby.ts";
import { knockAt, probeAnswerOf, probeVoter } from "./voter-probe.ts";

/** So many of the longest values may wait for the journal. The usual queue would refuse the fifth. */
const LONG_VALUES_QUEUED_MAX = 64;

/** Idle locks kept before the oldest is given back, one per acquire. A thousand datasets with hexadecimal keys need 18,000. */
const IDLE_LOCKS_MAX = 32_768;

/** The device is watched for the time in which a live server writes this many hints. */
const HINTS_WATCHED = 3;

/** The exchanges of a greeting: the challenge, the beacon, the look for it, and the welcome. */
const GREETING_EXCHANGES = 4;

/** The warning for a copy that is opened while its original is in use. */
const COPY_MESSAGE = "this is a copy of a volume that is in use; it goes on as a volume of its own";

/**
 * Reads the super block, listens if the member votes, and creates the parts. They search for a server at once.
 *
 * @throws as {@link Member.open}, after releasing everything.
 */
export async function openParts(options: OpenMemberOptions, timing: MemberTiming): Promise<MemberParts> {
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

const SMALL_RESCUE: Rescue = { fenced: new Set(), isOnlyWhileSmall: true };

function rescueOf({ growsToBlocks, fencesFirst, givesUpJournals }: OpenMemberOptions): Rescue | undefined {
  if (growsToBlocks === undefined && fencesFirst === undefined && givesUpJournals === undefined)
    return undefined;
  return { fenced: fencesFirst?.fenced ?? new Set(), growsToBlocks };
}

function checkLength(what: string, text: string, bytesMax: number): void {
  const { length } = utf8.encode(text);
  if (length > bytesMax) throw new RangeError(`${what} must have at most ${bytesMax} bytes, not ${length}`);
}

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
  readonly damage: DamageLink;
  readonly runs: MemberRuns;
  readonly sweeper: DatasetSweeper;
  readonly reign: Reign | undefined;
  readonly timing: MemberTiming;
  readonly clock: Clock;
  readonly log: Logger;
  readonly #options: OpenMemberOptions;
  /** The caller's device, without the {@link WriteWatch}. */
  readonly #device: BlockDevice;
  readonly #listener: SharedListener | undefined;
  readonly #listening: Listening | undefined;
  readonly #region: QuorumRegion;
  readonly #sizes: VolumeSizes;
  readonly #termStatus: TermStatusReader;
  readonly #newestSeen: NewestSeen = new NewestSeen();
  readonly #recordedServer: RecordedServer = new RecordedServer();
  readonly #errors: ErrorMemory;
  readonly #longWaits: LongWaitNotices;
  readonly #unshared: UnsharedDevice;
  readonly #patience: Patience;
  readonly #stalls: StallWatch;
  readonly #standby: Standby;
  readonly #manifest: ManifestFollower;
  readonly #spared: SparedBlocks;
  readonly #locks: LockClientDriver;
  readonly #operations: OperationLink;
  /** The newest server, by its term. */
  readonly #servers: Map<bigint, MemberProcess> = new Map();
  /** The last server found. */
  #serverAt: (Suspect & { readonly address: string; readonly term: bigint }) | undefined;
  readonly #serverWatch: ProcessWatch;
  readonly #writes: WriteWatch;
  readonly #draining: Draining;
  /** True once a server may have recorded this member. */
  #hasMetServer = false;
  /** Votes that a campaign needs, as far as this member knows. */
  #votes: number;
  /** The pause before a campaign that the newest record calls for. */
  #spareHoldMs = 0;
  #serverRelease: string | undefined;
  #wonTerm = 0n;
  /** The last term in which this process has met lifetimes in the manifest that it served. */
  #reapingTerm: bigint | undefined;
  #lastSegmentId = 0n;
  /** True if the device is a copy, should the last server found not share it. */
  #mayBeCopy = false;
  #hasWarnedOfCopy = false;
  #areCachesFilled = false;
  #store: ItemStore | undefined;
  #objects: MemberObjects | undefined;
  #areObjectsClosed = false;
  #awaitsReceipt = false;
  #cancelCheck: Cancel = () => {};
  /** True once the farewell was answered and no write of this member can still land. */
  #isForgotten = false;
  #journal: MemberJournal | undefined;
  /** The resignation that follows a refused opening. */
  #resigned: Promise<unknown> | undefined;

  constructor(given: OpenMemberOptions, { rid, timing, superBlock, listener, listening }: Prepared) {
    const { fsid, termsMax } = superBlock;
    const layout = layoutFor(blockOffset(superBlock.blockCount), termsMax);
    this.#region = quorumRegionOf(superBlock, layout);
    const { hintsBlock, hintsCount } = this.#region;
    const { heartbeatMs } = timing.quorum;
    this.#patience = new Patience({ clock: given.clock, heartbeatMs, processes: given.processes });
    this.#stalls = new StallWatch(given.device, {
      clock: this.#patience.clock,
      link: () => this.link,
      rests: given.rests ?? false,
      limitMs: () => this.reign?.stallMs ?? timing.quorum.deviceStallMs + this.#patience.slackMs,
    });
    const watched = withLossWatch(this.#stalls.device, (error) => this.link.fail(error));
    const guarded = withWriteGuard(watched, () => ({
      ...given,
      superBlock,
      rid,
      region: this.#region,
      link: this.link,
      wonTerm: this.#wonTerm,
    }));
    this.#writes = new WriteWatch(guarded, {
      isHint: (offset) =>
        offset >= blockOffset(hintsBlock) && offset < blockOffset(hintsBlock + BigInt(hintsCount)),
      startBytes: blockOffset(layout.dataBlock),
      endBytes: blockOffset(layout.dataBlock + layout.dataCount),
      grownFromBytes: blockOffset(layout.blockCount),
    });
    const gate = new WriteGate(this.#writes.device);
    this.#errors = new ErrorMemory(given.log, given.clock);
    const options = { ...given, device: gate.device, clock: this.#patience.clock, log: this.#errors.log };
    const { device, clock, log, processes } = options;
    this.#options = options;
    this.#device = watched;
    this.#serverWatch = new ProcessWatch({
      clock,
      processes,
      own: ownProcess(processes, device),
      memberOf: (term) => Promise.resolve(this.#servers.get(term)),
      isAwaited: (term) => this.#servers.has(term) && !this.link.isConnected,
      onGone: (term) => this.reign?.vacated(term),
    });
    this.timing = timing;
    this.clock = clock;
    this.log = log;
    this.#votes = superBlock.votes;
    this.#listener = listener;
    this.#listening = listening;
    this.superBlock = superBlock;
    this.geometry = new VolumeGeometry(layout);
    this.#termStatus = new TermStatusReader(this.#region, { device, clock });
    this.#unshared = new UnsharedDevice({
      device,
      clock,
      region: this.#region,
      heartbeatMs,
      slackMs: () => this.#patience.slackMs,
      postponeCampaign: (term) => this.reign?.heard(term),
      leave: (error) => this.link.close(error),
    });
    this.#standby = new Standby({
      clock,
      lapseMs: timing.quorum.electionTimeoutMs,
      onChange: (isStandingBy) => {
        this.link.lease.isStandingBy = isStandingBy;
        this.reign?.standBy(isStandingBy);
      },
    });
    this.rid = rid;
    this.#longWaits = new LongWaitNotices(options, device.url);
    this.#draining = this.#makeDraining(gate);
    this.link = this.#makeLink(timing);
    const { name = hexId(rid), lockLeaseMs: leaseMs } = options;
    this.namedLocks = createNamedLocks(this.link, rid, {
      clock,
      log,
      name,
      leaseMs,
      stretcher: leaseMs === undefined ? this.#patience.stretcher() : undefined,
    });
    this.itemOwners = new ItemOwners(rid, this.link, log);
    this.lockRelay = new LockRelay(this.link.call, this.superBlock.key, options.cryptography);
    this.#manifest = new ManifestFollower(options, fsid, this.link);
    this.damage = new DamageLink(this.link, this.#manifest);
    this.#spared = new SparedBlocks(this.link, this.#manifest);
    this.#sizes = this.geometry.sizes;
    const pool = new MemberPool(this.#sizes.pool);
    const onGrown = (): void => {
      pool.setMarks(this.#sizes.pool);
      this.#store?.raiseLimits(this.#storeLimits());
    };
    this.growth = new MemberGrowth({ device, geometry: this.geometry, log, onGrown });
    this.space = new MemberSpace(pool, this.link, log, this.#writes.doubtful);
    this.worker = new CompactionWorker({
      device,
      fsid,
      rid,
      clock,
      link: this.link,
      log,
      merges: given.merges,
      damage: this.damage,
    });
    this.#locks = this.#makeLocks();
    this.directory = new ServerDirectory(this.link, () => {
      invariant(this.#store !== undefined, "datasets are used through a store");
      return this.#store;
    });
    this.monitoring = new Monitoring({
      clock,
      link: this.link,
      directory: this.directory,
      cachedBytes: () => this.#store?.stats().cachedBytes ?? 0,
    });
    this.runs = new MemberRuns({
      device,
      fsid,
      rid,
      clock,
      log,
      link: this.link,
      directory: this.directory,
      doubtful: this.#writes.doubtful,
      sizes: this.#sizes,
      valueBytesMax: () => this.#receivedValueBytesMax(),
      limits: options.receiveLimits,
      receipts: options.receipts,
      nextSegmentId: () => this.#nextSegmentId(),
    });
    this.sweeper = new DatasetSweeper({
      directory: this.directory,
      link: this.link,
      clock,
      log,
      closeMs: timing.closeMs,
      ownTerm: () => (this.reign?.isServing === true ? this.#wonTerm : undefined),
      refreshManifest: () => this.#manifest.refresh(),
    });
    this.#operations = new OperationLink({ rid, link: this.link, locks: this.#locks, log });
    this.#operations.onDatasetDestroyed = () => this.sweeper.destroyed();
    this.#operations.onLifetimes = (term) => this.#reapIn(term);
    this.reign = this.#makeReign(timing, layout);
  }

  /** Creates the store after the member has joined. */
  makeStore(reply: JoinReply): ItemStore {
    const { device, clock, random, receipts } = this.#options;
    this.growth.follow(reply.addedBlocks ?? 0n);
    const { link, rid, space, log } = this;
    const restingBlocks = device.isLocal ? 0 : this.#sizes.restingHalfBlocks;
    if (!device.isLocal) space.askSparingly();
    const journal = new MemberJournal(journalOf(reply), { space, link, log, restingBlocks });
    this.#journal = journal;
    this.#lastSegmentId = segmentsOfMember(reply.number);
    const store = new ItemStore(
      {
        device,
        fsid: this.superBlock.fsid,
        rid,
        clock,
        random,
        locks: this.#locks,
        server: this.#operations,
        procedure: executeQueueRequest,
        directory: this.directory,
        past: new SnapshotClient(link, this.#manifest, (restore) => this.runs.restore(restore)),
        lifetimes: { owners: this.itemOwners, log, reapsSegments: () => this.reapsSegments },
        watch: watchLink(link, this.#manifest, { clock, rid: this.rid }),
        following: followLink(link, {
          files: this.#options.sharedFiles,
          log,
          isServing: () => this.#operations.server !== undefined,
        }),
        meter: this.monitoring.meter,
        lease: link.lease,
        space,
        term: () => link.term,
        cut: () => link.cut,
        manifest: () => this.#manifest.current,
        refreshManifest: () => this.#manifest.refresh(),
        reportDamage: (segment) => this.damage.report(segment),
        spareBlocks: (extents) => this.#spared.replace(extents),
        checkCommitted: () => this.#checkCommitted(),
        claimReceipt: receipts && ((failure, slots) => this.#claimReceipt(receipts, failure, slots)),
        moveJournal: (half, lengthBlocks) => journal.move(half, lengthBlocks),
        moveJournalTo: (half, run) => journal.moveTo(half, run),
        resizeJournal: (half, lengthBlocks) => journal.resize(half, lengthBlocks),
        sparseHalfBlocks: () => this.#sparseHalfBlocks(),
        recordSegments: (segments, journalEpoch) => this.#recordSegments(segments, journalEpoch),
        nextSegmentId: () => this.#nextSegmentId(),
      },
      {
        ...this.#storeLimits(),
        journal: journal.region,
        // A member that cannot write must leave: it would check healthy and keep its locks. A lost journal keeps its own error, because
        // `FlushFailedError` promises a replay.
        onFailed: (cause) =>
          link.close(cause instanceof JournalLostError ? cause : new FlushFailedError(rid, { cause })),
      },
    );
    this.#store = store;
    receipts?.joined(rid, (claim) => fetchReceipt({ link, store }, claim));
    this.sweeper.start(store);
    if (this.reapsSegments) store.reaper?.wake();
    return store;
  }

  /** The object stores, created at their first use. */
  async objects(): Promise<MemberObjects> {
    if (this.#areObjectsClosed) throw new ClosedError();
    this.#objects ??= new MemberObjects({
      ...this.#options,
      link: this.link,
      doubtful: this.#writes.doubtful,
      refillBlocks: () => this.#sizes.pool.refillBlocks,
      onDamage: (object) => this.damage.reportObject(object),
    });
    return this.#objects;
  }

  /** Ends the use of objects, if there was any. */
  async closeObjects(): Promise<void> {
    this.#areObjectsClosed = true;
    await this.#objects?.close();
  }

  /** Hands over the server role, disconnects and stops listening. {@link release} must follow. */
  async leave(): Promise<void> {
    let isInOrder = false;
    try {
      isInOrder = (await this.reign?.resign()) ?? true;
    } finally {
      await this.#end();
      await (isInOrder && this.#isForgotten ? this.#listening?.close() : this.#listening?.abandon());
    }
  }

  /** Tells the server that this member's writes have ended, unless it has left no blocks. The wait ends when `signal` aborts. */
  async release(signal?: AbortSignal): Promise<void> {
    if (!this.#leavesBlocks) return;
    const told = this.#draining.tell();
    const unwatch = onAbort(signal, () => this.#draining.giveUp());
    await told.finally(unwatch);
  }

  /** Ends the attempt to tell the server. The notice stays with this process. */
  giveUpRelease(): void {
    this.#draining.giveUp();
  }

  /** Whether this process votes, and how many votes a campaign needs, as far as it knows. */
  get ownVote(): OwnVote {
    return { isVoter: this.reign !== undefined, votes: this.#options.votes ?? this.#votes };
  }

  /** True while this member serves, or its deputy does. */
  get isServing(): boolean {
    const { isConnected, lease } = this.link;
    const isByDeputy = isConnected && lease.deputy !== undefined && lease.deputy === this.#serverAt?.rid;
    return isByDeputy || this.reign?.isServing === true;
  }

  /** True while this member deletes the ended items of all segments (Z4). */
  get reapsSegments(): boolean {
    return this.#reapingTerm === this.link.term;
  }

  /** True if this member was evicted, and its last writes may wait for the next one. */
  get awaitsReceipt(): boolean {
    return this.#awaitsReceipt;
  }

  /** True while a write of this member may still land. */
  get mayStillWrite(): boolean {
    return this.#writes.mayStillLand;
  }

  /** Says farewell; see {@link ServerLink.farewell}. */
  async farewell(): Promise<void> {
    this.monitoring.reportLast();
    const isServing = (await this.reign?.quiet()) ?? false;
    // A server's writes in flight belong to its reign.
    const mayBeWritten = this.#writes.hasFailed || (this.#writes.isWriting && !isServing);
    if (mayBeWritten) {
      await this.#journal?.shrink();
      await this.space.drain();
    }
    await this.link.farewell({ mayBeWritten, isServing });
    this.#isForgotten = !mayBeWritten;
  }

  /** Leaves without a farewell. */
  async abandon(): Promise<void> {
    this.#draining.giveUp();
    await this.#end();
    await (this.link.hasJoined ? this.#listening?.abandon() : this.#listening?.close());
  }

  /**
   * Only an eviction makes writes wait. A device that has failed may fail the next member too, and none follows one that closes. The claim
   * then only has the receipt dropped.
   */
  #claimReceipt(receipts: Receipts, failure: unknown, slots: readonly number[]): Promise<Receipt> {
    if (failure instanceof ClosedError) return Promise.reject(failure);
    this.#awaitsReceipt = failure instanceof EvictedError && this.ending.signal.reason === failure;
    const receipt = receipts.claim(this.rid, this.#awaitsReceipt ? slots : []);
    return this.#awaitsReceipt ? receipt : Promise.reject(failure);
  }

  /** With receipts, the membership ends before the call gets the error: only then are the writes under way claimed. */
  #goneError(): Error {
    const error = this.link.goneError();
    if (this.#options.receipts !== undefined && error instanceof EvictedError)
      void Promise.resolve().then(() => this.link.fail(error));
    return error;
  }

  #storeLimits(): NonNullable<OpenMemberOptions["storeLimits"]> {
    const { longValues = false, storeLimits } = this.#options;
    const { transactionBlocks, valueBytesMax } = longValues
      ? longLimitsFor(this.geometry.layout.dataCount)
      : this.#sizes;
    return {
      journalHalfBlocksMax: this.#sizes.journalHalfBlocks,
      transactionBlocksMax: transactionBlocks,
      valueBytesMax,
      ...(longValues && { queueBytesMax: LONG_VALUES_QUEUED_MAX * LONG_VALUE_BYTES_MAX }),
      ...storeLimits,
    };
  }

  /** The server's member writes for all others. A volume of a fixed size keeps these blocks for data. */
  #sparseHalfBlocks(): number {
    const isAllowed = this.#options.grower !== undefined && this.reign?.isServing === true;
    return isAllowed ? sparseHalfBlocksFor(this.geometry.layout.dataCount) : 0;
  }

  /** The sender has chosen the lengths. So every member takes long values from it, unless the volume is too small for its own ones. */
  #receivedValueBytesMax(): number {
    const { valueBytesMax = ITEM_VALUE_BYTES_MAX } = this.#storeLimits();
    return valueBytesMax === ITEM_VALUE_BYTES_MAX ? LONG_VALUE_BYTES_MAX : valueBytesMax;
  }

  async #end(): Promise<void> {
    this.#serverWatch.close();
    this.#cancelCheck();
    this.link.close(new ClosedError());
    if (this.#resigned !== undefined) await this.#resigned;
    try {
      await this.reign?.stop();
    } finally {
      if (this.#leavesBlocks) void this.#draining.end();
      else this.#draining.close();
    }
  }

  /** True if this member's end leaves blocks in quarantine, or with its record. */
  get #leavesBlocks(): boolean {
    return (this.#hasMetServer && !this.#isForgotten) || this.reign?.hasUnreleasedGrants === true;
  }

  #makeDraining(gate: WriteGate): Draining {
    const { endedMembers = new EndedMembers(), log } = this.#options;
    const { rid, superBlock, timing } = this;
    return new Draining({
      ...this.#options,
      rid,
      superBlock,
      timing,
      region: this.#region,
      ended: endedMembers,
      gate,
      doubts: () => this.#writes.doubts,
      ask: (command, body) => this.link.request(command, body),
      // The socket was kept as evidence of this process's end.
      onConfirmed: () => {
        this.#listening
          ?.closeSocket()
          .catch((error: unknown) =>
            log.info({ event: "member.socket-stays", err: error }, "a socket stays"),
          );
      },
    });
  }

  /** Waits until the link has left the former server, which does not know the newest owners. */
  #reapIn(term: bigint): void {
    if (term <= (this.#reapingTerm ?? 0n)) return;
    this.#reapingTerm = term;
    this.link.termAfter(term - 1n).then(
      () => this.#store?.reaper?.wake(),
      // The membership has ended, which is reported elsewhere.
      () => {},
    );
  }

  #makeLink(timing: MemberTiming): ServerLink {
    const { name = "", machineId, fenceAgent, clock, device } = this.#options;
    return new ServerLink(
      {
        superBlock: this.superBlock,
        rid: this.rid,
        join: {
          isVoter: this.#listener !== undefined,
          address: this.#listener?.address ?? "",
          name,
          process: ownProcess(this.#options.processes, device),
          times: { ...memberTimesOf(timing), deputy: this.#options.deputy },
          wantsShortJournal: !device.isLocal,
          machineId: machineId === "" ? undefined : machineId,
          fenceTag: fenceAgent?.tag,
          wantsReceipt: this.#options.receipts === undefined ? undefined : true,
        },
        timing,
        rests: this.#options.rests ?? false,
        url: device.url,
        beforeJoin: rescueOf(this.#options) && ((ask) => this.#rescue(ask)),
        findServer: (term) => this.#findServer(term),
        isForgotten: (term) => isForgotten({ device, clock, region: this.#region, rid: this.rid }, term),
        findBeacon: (id) => findBeacon(this.#region, device, id),
        patience: this.#patience,
        isServerExcused: (overdueMs, isGreeting) =>
          this.#serverAt !== undefined &&
          this.#patience.extensionMs(this.#serverAt, overdueMs, isGreeting ? GREETING_EXCHANGES : 1) > 0,
        onOtherDevice: (address) => this.#foundOtherDevice(address),
        isServerHere: () => this.#isServerHere(),
        onShortage: this.#options.grower?.onShortage,
        onVotes: (votes) => {
          this.#votes = votes;
        },
        handle: (_server, command, body, respond) => this.#handle(command, body, respond),
        serverRelease: () => this.#serverRelease,
        scopeReport: () => this.itemOwners.report(),
        sparedReport: () => this.#spared.report(),
        onServer: (term) => {
          this.#store?.leaveServer();
          this.#unshared.reset();
          this.namedLocks.meet(term);
          this.damage.meet();
          this.monitoring.meet({ term, rid: this.#serverAt?.rid ?? 0n });
        },
        onContact: (ask) => {
          this.#hasMetServer = true;
          this.#draining.meet(ask);
        },
        onCountedIn: (term) => void this.reign?.releaseBelow(term, () => this.#draining.releaseReigns(term)),
        onHeard: (term) => {
          this.#patience.heard(this.#serverAt?.rid ?? 0n);
          this.reign?.heard(term);
        },
        onDisconnected: () => this.#standby.disconnected(),
        onLost: (error) => this.#lost(error),
      },
      () => this.#locks,
      {
        ...this.#options,
        transport: this.#transportToServers(),
      },
    );
  }

  /** The requests of an operator who mends the volume. */
  async #rescue(ask: (command: number, body: Uint8Array) => Promise<Uint8Array>): Promise<void> {
    const { growsToBlocks, fencesFirst, givesUpJournals = [], knownDamage } = this.#options;
    for (const request of givesUpJournals)
      await ask(DamageCommand.giveUpJournal, JournalRequest.encode(request));
    if (growsToBlocks === undefined) await fencesFirst?.ask(ask);
    else await this.growth.request(growsToBlocks, ask);
    if (knownDamage !== undefined) throw knownDamage;
  }

  /** Reaches this process's own server in memory, and any other server by its socket or its address. */
  #transportToServers(): Transport {
    const { clock, transport, sockets, rests = false } = this.#options;
    const ridAt = (address: string): bigint | undefined =>
      this.#serverAt?.address === address ? this.#serverAt.rid : undefined;
    const remote = sockets === undefined ? transport : nearTransport(transport, sockets, ridAt);
    const listener = this.#listener;
    if (listener === undefined) return remote;
    return {
      // The rid decides: servers in two containers may have the same address.
      dial: (address, signal) =>
        ridAt(address) === this.rid
          ? listener.connectInMemory(clock, signal, { needsNoHeartbeat: rests })
          : remote.dial(address, signal),
      listen: (address, accept) => remote.listen(address, accept),
    };
  }

  /** Reads the server's address from the newest record, and notes how many votes replace that server. */
  async #findServer(term: bigint): Promise<string | undefined> {
    const { device, clock } = this.#options;
    // The server may be missing because the file was truncated or replaced.
    await this.#device.checkName?.();
    const record = await readNewestRecord(this.#region, { device, clock }, term);
    if (record === undefined) {
      const error = await foreignVolume(device, this.superBlock);
      if (error !== undefined) this.link.close(error);
      return undefined;
    }
    const state = VolumeState.decode(record.payload);
    const unusable =
      state.formatVersion > FORMAT_VERSION
        ? newerFormatError(state, device.url)
        : await truncationOf(device, grownLayout(this.geometry.layout, state.addedBlocks));
    if (unusable !== undefined) {
      this.link.close(unusable);
      return undefined;
    }
    const { votes, server, release } = state;
    this.#votes = votes;
    this.#serverRelease = release;
    const { openTimeoutMs = Infinity, grower } = this.#options;
    const limitMs = this.link.hasJoined ? Infinity : openTimeoutMs;
    // The few spares of a small volume need not be saved if a growth brings more.
    const { sparesCount } = sizesFor(grownLayout(this.geometry.layout, state.addedBlocks).dataCount);
    const isSaving = sparesCount === SPARES_MAX || grower?.mayGainSpares() !== true;
    this.#spareHoldMs = isSaving ? spareHoldMs(state, limitMs) : 0;
    if (record.address === "") {
      this.#foundVacant(record);
      return undefined;
    }
    const mayBeCopy = this.#options.isCopyOf?.(server) ?? (device.isLocal && server.isDeviceLocal);
    if (!mayBeCopy && record.writer !== this.rid) await this.#fillCaches();
    this.#mayBeCopy = mayBeCopy;
    this.#recordedServer.found(record);
    if (this.#recordedServer.isElsewhere) return undefined;
    this.#watchServer(record.term, { rid: record.writer, process: server });
    this.#serverAt = { address: record.address, rid: record.writer, term: record.term, process: server };
    return record.address;
  }

  /** B10: a cache that has not met the hints yet would show the first beacon, and hide later writes. */
  async #fillCaches(): Promise<void> {
    if (this.#areCachesFilled) return;
    this.#areCachesFilled = true;
    try {
      await readNewestHints(this.#region, this.#options.device);
    } catch (error) {
      // One bad sector among the hints must not keep a member out.
      if (!(error instanceof DeviceError)) throw error;
    }
  }

  /** Campaigns at once, but only if one vote is enough. With more votes, it takes time to tell live voters from departed ones. */
  #foundVacant({ term, writer }: CommitRecord): void {
    if (this.link.term === 0n && (this.#options.votes ?? this.#votes) <= 1) this.reign?.vacant(term, writer);
  }

  /** This device does not show the recorded server's beacon. A copy has no server, so a voter need not wait for a timeout. */
  #foundOtherDevice(address: string): void {
    const { record } = this.#recordedServer;
    if (address !== record.address) return;
    if (!this.#mayBeCopy) return this.#unshared.refused(record);
    if (!this.#recordedServer.refused(address)) return;
    this.#warnOfCopy(address);
    this.reign?.vacated(record.term);
  }

  /** Recognizes a server of this device by its changing hints. The beacons of another release may be unreadable. */
  async #isServerHere(): Promise<boolean> {
    const { device, clock } = this.#options;
    const { writer, address } = this.#recordedServer.record;
    const watchMs = HINTS_WATCHED * this.timing.quorum.heartbeatMs + this.#patience.slackMs;
    if (!this.#mayBeCopy) this.#unshared.refused(this.#recordedServer.record);
    const voters = await livingVoters(this.#region, { device, clock }, watchMs);
    const isHere = voters.some(({ rid }) => rid === writer);
    if (!isHere && this.#mayBeCopy) this.#warnOfCopy(address);
    return isHere;
  }

  #warnOfCopy(address: string): void {
    if (this.#hasWarnedOfCopy) return;
    this.#hasWarnedOfCopy = true;
    const { log, device } = this.#options;
    log.warn({ event: "volume.is-copy", device: device.url, address }, COPY_MESSAGE);
  }

  /** Watches the process of a missing server. If it has ended on this host, the election need not wait for a timeout. */
  #watchServer(term: bigint, server: MemberProcess): void {
    if (this.reign === undefined) return;
    const { log } = this.#options;
    this.#servers.clear();
    this.#servers.set(term, server);
    this.#serverWatch.watch(term).catch((error: unknown) => {
      log.warn(
        { event: "server.watch-failed", term, err: error },
        "the server's process cannot be looked at",
      );
    });
  }

  /** Also stops the server role: without a membership, this process's locks could not be revoked, nor its blocks reclaimed. */
  #lost(error: Error): void {
    const { log, onLost } = this.#options;
    const isDeliberate = error instanceof ClosedError;
    if (this.link.hasJoined && !isDeliberate)
      log.error(
        { event: "member.lost", rid: this.rid, err: error },
        "this process is no longer a member of the volume",
      );
    this.ending.abort(error);
    this.#unshared.reset();
    this.#standby.close();
    this.#stalls.close();
    this.sweeper.stop();
    this.#locks.loseAll(error);
    this.namedLocks.fail(error);
    this.#store?.fail(error);
    this.#objects?.fail(error);
    this.worker.cancel();
    // A process that was refused holds nothing. Its server resigns, or each refusal would leave a grant in quarantine.
    const isRefused =
      !this.link.hasJoined && (error instanceof NoSpaceError || error === this.#options.knownDamage);
    const stopped = (isRefused ? this.reign?.resign() : this.reign?.stop())?.catch((cause: unknown) =>
      log.error({ event: "server.stop-failed", rid: this.rid, err: cause }, "the server did not stop"),
    );
    if (isRefused) this.#resigned = stopped;
    if (this.link.hasJoined && !isDeliberate) void Promise.resolve(stopped).then(() => this.release());
    // Before the member has joined, the opening rejects with the error instead.
    if (this.link.hasJoined && !isDeliberate) onLost?.(error);
  }

  #makeLocks(): LockClientDriver {
    const { clock, log } = this.#options;
    const { link, rid } = this;
    const manifest = this.#manifest;
    return createLockClient({
      call: link.call,
      commandLock: Command.lock,
      commandLockUnlessServed: Command.lockUnlessServed,
      checkWritable: (range) => this.directory.checkWritable(range),
      goneError: () => this.#goneError(),
      obstacle: () => this.#longWaits.text,
      tenureMs: TENURE_MS,
      idleLimit: IDLE_LOCKS_MAX,
      // Before there is a store there is no lock, and nothing to write back.
      flush: (range, to) => this.#store?.invalidate(range, to) ?? Promise.resolve(),
      onGrant: (_range, _mode, version) =>
        manifest.current.version < version ? manifest.reach(version) : undefined,
      onError: (error) => link.close(new FlushFailedError(rid, { cause: error })),
      clock,
      log,
    });
  }

  #makeReign(timing: MemberTiming, layout: VolumeLayout): Reign | undefined {
    const { compactorLimits = DEFAULT_COMPACTOR_LIMITS } = this.#options;
    const listener = this.#listener;
    if (listener === undefined) return undefined;
    const { transport, address: listenAddress } = listener;
    const {
      device,
      clock,
      random,
      cryptography,
      log,
      processes,
      fenceAgent,
      sockets,
      onStanding,
      name = "",
    } = this.#options;
    const { superBlock, rid } = this;
    const { bootId, hostName } = ownProcess(processes, device);
    // Containers of one host have names of their own, but one boot.
    const host = bootId === "" ? hostName : bootId;
    listener.answerWith(() => (this.reign?.isProbing === true ? probeAnswerOf(rid) : undefined));
    listener.watchArrivals(() => this.reign?.wake());
    const knock = async (other: bigint): Promise<boolean> =>
      knockAt(this.#options.transport, await sockets?.addressOf(other));
    return Reign.start({
      mayRest: this.#options.rests === true ? () => this.#mayRest() : undefined,
      knock: (server) => knock(server.rid),
      isServerHeldUp: (term) => this.#isServerHeldUp(term),
      hasDeputy: () => this.link.lease.deputy !== undefined,
      network: {
        host,
        isHostOnly: listener.isHostOnly,
        probe: (peer, signal) => this.#probe(peer, signal),
      },
      // An operator who mends the volume is not kept waiting.
      holdMs: () => (rescueOf(this.#options) === undefined ? this.#spareHoldMs : 0),
      server: {
        onlyHost: listener.isHostOnly ? host : undefined,
        device,
        clock,
        random,
        transport,
        cryptography,
        log,
        superBlock,
        layout,
        rid,
        listenAddress,
        checkAddress: (signal) => listener.checkAddress(signal),
        timing,
        compactorLimits,
        operationHost: this.#operations,
        onShortage: this.#options.grower?.onShortage,
        onCompany: onStanding && ((hasCompany) => onStanding(hasCompany ? "needed" : "alone")),
        onLeases: this.#options.onLeases,
        patience: this.#patience,
        knock,
        recentErrors: () => this.#errors.recent,
        name,
        process: ownProcess(processes, device),
        processes,
        fenceAgent,
        sockets,
        rescue:
          rescueOf(this.#options) ??
          (this.#options.grower?.mayGainSpares() === true ? SMALL_RESCUE : undefined),
      },
      region: this.#region,
      votes: () => this.#options.votes ?? this.#votes,
      onServing: () => {
        this.link.seek();
        this.sweeper.look();
      },
      onEnded: () => onStanding?.("member"),
      onWon: (term) => {
        this.#wonTerm = term;
        this.link.lease.won(term);
      },
      onHalted: (error, isForGood) => this.#halted(error, isForGood),
    });
  }

  /** A member that a new server still waits for must go on writing hints (Y9). */
  async #mayRest(): Promise<boolean> {
    const { sockets } = this.#options;
    const server = this.#serverAt?.rid;
    if (server === undefined || !this.link.isCountedIn) return false;
    if (sockets === undefined) return true;
    const addresses = await Promise.all(
      [...new Set([this.rid, server])].map((rid) => sockets.addressOf(rid)),
    );
    return !addresses.includes(undefined);
  }

  /** Dials a voter as this member would if that voter served. */
  #probe(peer: Peer, signal: AbortSignal): Promise<boolean> {
    const { transport, sockets } = this.#options;
    const way = sockets === undefined ? transport : nearTransport(transport, sockets, () => peer.rid);
    return probeVoter(way, peer, signal);
  }

  /** This process cannot be elected. If no other server appears, the opening fails with the reason, or the member leaves. */
  #halted(error: unknown, isForGood: boolean): void {
    const { link } = this;
    if (!isError(error)) return;
    // The volume is gone, so no server will ever appear.
    if (error instanceof CorruptionError && error.code === "ERR_HOLDFAST_TERMS_FOREIGN") link.close(error);
    if (isForGood) this.#leaveIfAlone(error, false);
    else
      this.#afterRecovery(() => {
        if (link.term === 0n && !link.isConnected) link.close(error);
      });
  }

  /** @param wasAlone - The previous check found no server either. A member that has joined waits twice, to leave time for an election. */
  #leaveIfAlone(error: Error, wasAlone: boolean): void {
    const { link } = this;
    this.#afterRecovery(() => {
      const isAlone = !link.isConnected;
      if (isAlone && (wasAlone || link.term === 0n)) link.close(error);
      else this.#leaveIfAlone(error, isAlone);
    });
  }

  #afterRecovery(check: () => void): void {
    const { clock, timing, link } = this;
    this.#cancelCheck = clock.at(clock.now() + timing.recoveryMs, () => {
      if (link.failure === undefined) check();
    });
  }

  #handle(command: number, body: Uint8Array, respond: Respond): void {
    if (command === Command.invalidate) this.#locks.handleInvalidate(body, respond);
    else if (command === Command.compact) this.worker.accept(body, respond);
    else if (command === Command.makeRoom) this.#makeRoom(respond);
    else if (command === Command.writeOut) answerWriteOut(this.#store, respond);
    else if (command === Command.reportActivity) respond(0, this.monitoring.report());
    else if (command === Command.measureDevice || command === Command.grown)
      this.growth.answer(command, body, respond);
    else if (command === Command.serverLeaves) this.#serverLeaves(body, respond);
    else if (command === Command.awaited) this.#awaited(body, respond);
    else if (command === Command.standBy || command === Command.callUp) this.#takeOrder(command, respond);
    else if (command === Command.pace) this.#takePace(body, respond);
    else if (command === Command.rollCall) void this.#answerRollCall(respond);
    else if (command === ObjectCommand.reportPins) void this.#reportPins(respond);
    else if (isCutCommand(command))
      answerCut({ link: this.link, store: this.#store }, { command, body }, respond);
    else respond(Refusal.unknownCommand, EMPTY_BODY);
  }

  #awaited(body: Uint8Array, respond: Respond): void {
    this.#longWaits.take(LongWait.decode(body));
    respond(0, EMPTY_BODY);
  }

  #takeOrder(command: number, respond: Respond): void {
    this.#standby.order(command === Command.standBy);
    respond(0, EMPTY_BODY);
  }

  #takePace(body: Uint8Array, respond: Respond): void {
    this.link.idleMs = PaceOrder.decode(body).idleMs;
    respond(0, EMPTY_BODY);
  }

  /** While heartbeats are rare, the session judges the server's silence. */
  #isServerHeldUp(term: bigint): boolean {
    const server = this.#serverAt;
    if (server === undefined || server.term < term) return false;
    return (this.link.idleMs > 0 && this.link.isConnected) || this.#patience.isHeldUp(server);
  }

  async #answerRollCall(respond: Respond): Promise<void> {
    const isDeviceWorking = await this.#stalls.isAnswered(
      async () => await this.#termStatus.read(this.link.term),
    );
    respond(0, RollCallReply.encode({ wonTerm: this.#wonTerm, isDeviceWorking }));
  }

  async #reportPins(respond: Respond): Promise<void> {
    respond(0, PinReport.encode({ pins: (await this.#objects?.pins()) ?? [] }));
  }

  /** The server disconnects after this message, and the search for the next one begins. A voter need not wait for a timeout. */
  #serverLeaves(body: Uint8Array, respond: Respond): void {
    const { term, isVacant, successor } = ServerLeaves.decode(body);
    respond(0, EMPTY_BODY);
    if (isVacant) this.reign?.vacated(term, successor);
  }

  /** Returns blocks that other members need. The server goes on after the answer, or after a timeout. */
  #makeRoom(respond: Respond): void {
    const made = async (): Promise<void> => this.space.release((await this.#store?.makeRoom()) ?? 0);
    Promise.all([made(), this.#objects?.makeRoom()]).then(
      () => respond(0, EMPTY_BODY),
      // The store or the membership has ended. Both are reported elsewhere.
      () => respond(Refusal.busy, EMPTY_BODY),
    );
  }

  #checkCommitted(): Promise<void> {
    const committed = checkCommitted({
      link: this.link,
      newestSeen: this.#newestSeen,
      readTermStatus: (term) => this.#termStatus.read(term, this.reign?.settledSeq(term)),
    });
    // Writes to a file that was removed or replaced must not be acknowledged.
    return both(committed, this.#device.checkName?.() ?? DONE);
  }

  #nextSegmentId(): bigint {
    this.#lastSegmentId += 1n;
    return this.#lastSegmentId;
  }

  async #recordSegments(segments: readonly SegmentRef[], journalEpoch: bigint): Promise<void> {
    const encoded = segments.map((segment) => SegmentRef.encode(segment));
    await this.link.operation(Command.recordSegments, (operation) =>
      RecordSegmentsRequest.encode({ ...operation, segments: encoded, journalEpoch }),
    );
    await this.#manifest.refresh();
  }
}

function journalOf(reply: JoinReply): JournalRegion {
  const [first, second] = reply.journal;
  if (first === undefined || second === undefined) throw new RangeError("a journal has two halves");
  return { first, second };
}
