/*
 * The item store of one member: ordered items under cluster locks, durable by the member's own journal.
 *
 * Write: take the WRITE locks in key order, append to the group commit (whose order is the order of effect), journal,
 * check, apply, answer; the locks are held until the items are applied. Read: take the READ lock, then memtables, read
 * cache, segments. The lock client calls `invalidate` before it gives a lock away: what is dirty under it is recorded
 * first. Nothing is acknowledged that the replay of this member's journal would not find.
 *
 * A call whose range is served goes to the server instead (routing/router.ts), or reads what the server publishes (following/).
 */
import {
  type Cancel,
  checkFunction,
  checkLive,
  copyBytes,
  integerIn,
  keepOutcome,
  settling,
  wrongType,
} from "@holdfast/environment/internal";
import { LOCK_MODE_NUMBERS, type LockMode } from "@holdfast/lock-protocol/internal";
import { checkKey, copyRange, type Key, type KeyRange } from "@holdfast/wire-format/internal";
import {
  acquireAll,
  ASCII_END,
  type CachedRange,
  checkedSizeBytes,
  copyOf,
  DatasetGates,
  type DatasetKeys,
  datasetOfGate,
  type HeldLocks,
  IdPools,
  isSmallVolume,
  type LaneCall,
  type LaneVerdict,
  Lifetimes,
  type LiveItemStore,
  type LivingTransaction,
  LogReader,
  type Lookup,
  type Operation,
  OutcomeUnknownError,
  ownOperations,
  Past,
  PastItems,
  type ProcedureCall,
  type ReadViewReader,
  Reaper,
  type Receipt,
  type Scan,
  type ScanAttempt,
  type ScanItem,
  type ScanOptions,
  type ShortScan,
  StoreClosedError,
  type StorePorts,
  submit,
  type TrustingTransaction,
  UNKNOWN,
  Wakes,
  want,
} from "@holdfast/item-store/internal";
import type { ManifestView } from "@holdfast/compaction";
import { takeReadViewReader } from "../transactions/read-view-reader.ts";
import { checkStoreOptions, guardedTransaction, ownScanOptions } from "./arguments.ts";
import type { ItemStoreOptions } from "./item-store-options.ts";
import { ItemStoreParts } from "./item-store-parts.ts";
import { scanPages, stepwisePages } from "../scans/paged-scan.ts";
import { tryShortScan } from "../scans/try-short-scan.ts";
import { runTransaction } from "../transactions/run-transaction.ts";
import type { TransactionSources } from "../transactions/sources.ts";

/** Cached reads yield to the event loop after this many, so that a tight loop of them cannot block a lock's revocation. */
const WARM_READS_PER_ITERATION = 1000;

/** The current resource use of a store. */
export interface ItemStoreStats {
  /** Bytes of items that are in no manifest yet. */
  readonly memtableBytes: number;
  readonly readCacheBytes: number;
  /** Bytes in all caches: items, data blocks, indexes and filters. */
  readonly cachedBytes: number;
  /** The journal's epoch, and the last recorded one. */
  readonly journalEpoch: bigint;
  readonly recordedEpoch: bigint;
}

/**
 * An ordered, transactional item store. Once it has ended, every call rejects with the error that ended it.
 *
 * Arguments are copied before a call returns, and results are copies, so callers may change their arrays.
 */
export class ItemStore implements LiveItemStore {
  /** Tells a `DatasetPort` that this is the store of a member. */
  readonly isLive = true;
  /** Prevents writes from overlapping with the destruction of their dataset. */
  readonly gates: DatasetGates;
  /** Ids that were reserved in advance. */
  readonly idPools: IdPools = new IdPools(() => this.#check());
  /** Access to snapshots and changes; undefined without `ports.past`. */
  readonly past: Past | undefined;
  /** The directory of datasets, if the store has a server. */
  readonly directory: StorePorts["directory"];
  /** Evaluates item lifetimes for the port of a dataset. The store's own calls accept and return values in their stored form. */
  readonly lifetimes: Lifetimes;
  /** Deletes items whose lifetime has ended; undefined without `ports.lifetimes`. */
  readonly reaper: Reaper | undefined;
  /** Reads changes for watchers; undefined without `ports.watch`. */
  readonly logReader: LogReader | undefined;
  /**
   * The callers of the shipped procedure that wait to be woken by a write of certain keys.
   */
  readonly wakes: Wakes;
  readonly #ports: StorePorts;
  readonly #parts: ItemStoreParts;
  #failure: unknown;
  #closing: Promise<void> | undefined;
  #isClosed = false;
  #warmReadCount = 0;

  /** @throws RangeError when the journal's halves are too small or too large. */
  constructor(ports: StorePorts, options: ItemStoreOptions) {
    checkStoreOptions(options);
    this.#ports = ports;
    this.directory = ports.directory;
    this.wakes = new Wakes(ports.server);
    this.gates = new DatasetGates({ locks: ports.locks, settled: () => this.settled() });
    const parts = new ItemStoreParts(ports, options, {
      check: () => this.#check(),
      checkFailure: () => this.#checkFailure(),
      checkEnded: () => this.#checkEnded(),
      obstacle: () => this.obstacle(),
      known: (key) => this.#known(key),
      onLifetime: (lifetime) => this.reaper?.expect(lifetime),
      failed: (error) => {
        if (this.#failure !== undefined) return;
        this.#fail(error);
        options.onFailed?.(error);
      },
    });
    const { lifetimes } = parts;
    this.#parts = parts;
    this.lifetimes = lifetimes;
    this.reaper =
      ports.lifetimes &&
      new Reaper({
        store: this,
        ports,
        member: ports.lifetimes,
        lifetimes,
        readers: this.#parts.segments.readers,
        tables: () => this.#parts.memtables.tables,
      });
    const items = new PastItems(this.#parts.segments.readers);
    this.past =
      ports.past &&
      new Past({ ports: ports.past, items, lifetimes, clock: ports.clock, check: () => this.#check() });
    this.logReader = ports.watch && new LogReader(ports.watch, () => this.#check());
    ports.server?.offer(this.#parts.executor);
  }

  /**
   * The value of `key`; undefined if there is none.
   *
   * @throws {@link CancelledError} `ERR_HOLDFAST_CANCELLED`; {@link ManifestDamagedError} `ERR_HOLDFAST_MANIFEST_DAMAGED`;
   *   {@link StoreClosedError} `ERR_HOLDFAST_STORE_CLOSED`; {@link DeviceError}.
   */
  get(key: Key, signal?: AbortSignal): Promise<Uint8Array | undefined> {
    return this.view(key, copyOf, signal);
  }

  /**
   * Passes the value of `key` to `read` and returns the result: {@link get} without a copy.
   *
   * @param read - Receives the value, or undefined if the key is absent. It must not modify the value, or keep a reference after returning.
   * @throws as {@link get}, and any error that `read` throws.
   */
  view<T>(key: Key, read: (value: Uint8Array | undefined) => T, signal?: AbortSignal): Promise<T> {
    try {
      checkKey("key", key);
      checkFunction("read", read);
      return Promise.resolve(this.viewSoon(key, read, signal));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Like {@link view}, without a promise if the value is in memory. The caller has checked the arguments. */
  viewSoon<T>(
    key: Key,
    read: (value: Uint8Array | undefined) => T,
    signal: AbortSignal | undefined,
  ): T | Promise<T> {
    checkLive(signal, "the read");
    if (this.#isOver) return this.#refuse();
    this.#warmReadCount += 1;
    if (this.#warmReadCount % WARM_READS_PER_ITERATION === 0)
      return this.#viewAfterYield(copyBytes(key), read, signal);
    const known = this.#atOnce(key);
    return known === UNKNOWN ? this.#viewLater(copyBytes(key), read, signal) : read(known);
  }

  /**
   * The fast path of a get: looks a value up by the user's text key. The value is a view, as in
   * {@link view}. Only valid keys are found. No lock is taken, because the entries of a range are removed before its
   * lock is given away.
   *
   * @param mayYield - False for a synchronous call, which must not advance the counter by which asynchronous gets yield
   * to the event loop.
   */
  findText(keys: DatasetKeys, text: string, mayYield: boolean): Lookup {
    const { ranges, follower, cache, deadlines, meter } = this.#parts;
    const firstCode = text.charCodeAt(0);
    // Every so many cached reads, one takes the slow path. That path yields to the event loop if the call is
    // asynchronous, and tells the lock client that the lock is still in use.
    const isYieldDue =
      ((mayYield ? this.#warmReadCount : meter.cachedReadsCount) + 1) % WARM_READS_PER_ITERATION === 0;
    if (!(firstCode < ASCII_END) || isYieldDue || this.#isOver) return UNKNOWN;
    const range = ranges.at(keys.all.start, firstCode);
    // On a large volume a range does not begin to cache items by their string keys: most keys would miss, and each get
    // would pay for the extra look-up.
    if (range.texts === undefined && !isSmallVolume(this.#ports.manifest().view)) return UNKNOWN;
    let value: Lookup = range.isReadLocked === true ? UNKNOWN : follower.findText(keys, text, range);
    if (value === UNKNOWN) {
      value = cache.findText(text, range);
      if (value === UNKNOWN || deadlines.hasAny || !this.#ports.lease.isValid) return UNKNOWN;
    }
    if (mayYield) this.#warmReadCount += 1;
    meter.cachedReadsCount += 1;
    return value;
  }

  /** Runs synchronous reads so that they see one moment (W29). Undefined if that needs a wait. */
  tryAtOneMoment<T>(reads: () => T): T | undefined {
    const { following } = this.#parts.follower;
    const { lease } = this.#ports;
    const look = following?.hasFile === true ? (): T | undefined => following.withOneLook(reads) : reads;
    return lease.withOneCheck === undefined ? look() : lease.withOneCheck(look);
  }

  async #viewAfterYield<T>(
    key: Key,
    read: (value: Uint8Array | undefined) => T,
    signal: AbortSignal | undefined,
  ): Promise<T> {
    await this.#ports.clock.yield();
    this.#check();
    const known = this.#atOnce(key);
    return known === UNKNOWN ? await this.#viewLater(key, read, signal) : read(known);
  }

  async #viewLater<T>(
    key: Key,
    read: (value: Uint8Array | undefined) => T,
    signal: AbortSignal | undefined,
  ): Promise<T> {
    return read(await this.#parts.meter.time("read", this.#parts.meter.begin(), this.#get(key, signal)));
  }

  /** A synchronous {@link get} for warm paths. Returns undefined if a block is not cached, or if the range is neither locked here nor followed. */
  tryGet(key: Key): { readonly value: Uint8Array | undefined } | undefined {
    checkKey("key", key);
    this.#check();
    const known = this.#atOnce(key);
    return known === UNKNOWN ? undefined : { value: copyOf(known) };
  }

  /** Looks a key up synchronously: through the shared file of the server's feed, or under a cached lock. */
  #atOnce(key: Key): Lookup {
    const range = this.#parts.ranges.of(key);
    const followed = range.isReadLocked === true ? UNKNOWN : this.#parts.follower.tryGet(key, range);
    const known = followed === UNKNOWN ? this.#known(key, range) : followed;
    if (known !== UNKNOWN) this.#parts.meter.cachedReadsCount += 1;
    return known;
  }

  async #get(key: Key, signal: AbortSignal | undefined): Promise<Uint8Array | undefined> {
    const { lease } = this.#ports;
    const range = this.#parts.ranges.of(key);
    for (;;) {
      const hold =
        this.#parts.router.tryRead(key, range) ?? (await this.#parts.router.read(key, range, signal));
      if ("value" in hold) return hold.value;
      try {
        const value = await this.#parts.reads.get(key, range);
        this.#check();
        // The lease is checked after the fetch, because it may have ended while the process was paused.
        if (lease.isValid) return value;
      } finally {
        hold.release();
      }
      await lease.valid(signal);
    }
  }

  /** Looks a key up in memory, if its lock is cached and the lease is valid. */
  #known(key: Key, range: CachedRange = this.#parts.ranges.of(key)): Lookup {
    const mayRead = this.#ports.locks.mayRead?.(range.range) === true;
    const hold = mayRead ? undefined : this.#parts.router.tryRead(key, range);
    if (!mayRead && hold === undefined) return UNKNOWN;
    const value = this.#parts.reads.tryGet(key, range);
    hold?.release();
    return this.#ports.lease.isValid ? value : UNKNOWN;
  }

  /**
   * Writes all operations atomically, and resolves when they are durable and visible to all members. If a key is written twice, the last write wins.
   *
   * @throws {@link CancelledError} `ERR_HOLDFAST_CANCELLED`, which may come when the write is already under way;
   *   {@link TransactionTooLargeError} `ERR_HOLDFAST_TRANSACTION_TOO_LARGE`; {@link ValueTooLongError}
   *   `ERR_HOLDFAST_VALUE_TOO_LONG`; {@link CommitQueueFullError} `ERR_HOLDFAST_COMMIT_QUEUE_FULL`: try again;
   *   `ERR_HOLDFAST_NO_SPACE` or `ERR_HOLDFAST_SPACE_FRAGMENTED` on a full volume: nothing of it was written, delete or
   *   wait, and try again; {@link JournalWriteError} `ERR_HOLDFAST_JOURNAL_WRITE`: outcome unknown, the store has ended.
   */
  transact(given: readonly Operation[], signal?: AbortSignal): Promise<void> {
    return settling(() => this.#transact(this.copyOf(given), signal));
  }

  #transact(operations: readonly Operation[], signal: AbortSignal | undefined): Promise<void> {
    checkLive(signal, "the commit");
    if (this.#isOver) return this.#refuse();
    if (operations.length === 0) return Promise.resolve();
    const itemsBytes = checkedSizeBytes(operations, this.#parts.itemsBytesMax);
    const wanted = new Map<CachedRange, LockMode>();
    const ranges = operations.map(({ key }) => this.#parts.ranges.of(key));
    for (const range of ranges) want(wanted, range, "write");
    const commit = (held: HeldLocks): Promise<void> => {
      const seqs = ranges.map((range) => held.get(range)?.writeSeq ?? 0n);
      const committed = submit(
        this.#parts.commits,
        this.#parts.logs.withRows({ operations, seqs, itemsBytes, held }),
        signal,
      );
      this.#parts.watches.touched(operations);
      return committed;
    };
    if (this.#ports.server === undefined) return acquireAll(this.#ports.locks, wanted, signal).then(commit);
    const beganMs = this.#parts.meter.beginCommit();
    const call = { wanted, shipment: { reads: [], writes: operations }, itemsBytes, signal };
    const written = this.#parts.order.write(call, commit);
    // Timing the write marks its rejection as handled. So the caller gets a derived promise, whose ignored error is
    // still an unhandled rejection.
    return beganMs === undefined ? written : this.#parts.meter.time("write", beganMs, written).then();
  }

  /** False if no write would take the lane (the fast path to the server) now. */
  get hasLane(): boolean {
    return !this.#isOver && this.#parts.lane?.isOfUse === true;
  }

  /**
   * Tries to write through the lane (the fast path to the server). The port of a dataset calls it while {@link hasLane} is
   * true. The result is undefined, at once or as a promise, if nothing was written.
   */
  tryLane(call: LaneCall): Promise<LaneVerdict> | undefined {
    const { lane, meter, valueBytesMax } = this.#parts;
    for (const { value } of call.writes)
      if (value !== undefined && value.length > valueBytesMax) return undefined;
    const beganMs = meter.beginCommit();
    const verdict = lane?.tryCall(call);
    if (verdict === undefined || beganMs === undefined) return verdict;
    const executed = verdict.then((found) => found && [found]);
    void meter.timeAttempt(call.isIncrement ? "transaction" : "write", beganMs, executed);
    return verdict;
  }

  /** True if the server executes the writes of this key. */
  isServed(key: Key): boolean {
    return !this.#isOver && this.#parts.router.shipsWrites(this.#parts.ranges.of(key));
  }

  /** Asks the server to increment a counter. Resolves with the previous live item, or undefined if nothing was written. */
  shipIncrement(increment: Operation, signal: AbortSignal | undefined): Promise<Operation | undefined> {
    const shipped = this.#parts.router.increment(increment, this.#parts.ranges.of(increment.key), signal);
    return this.#parts.meter.time("transaction", this.#parts.meter.beginCommit(), shipped);
  }

  /**
   * Asks the server to run the stored procedure that all members share. Resolves with
   * the reply, or undefined if nothing was written.
   */
  shipCall(call: ProcedureCall, signal: AbortSignal | undefined): Promise<Uint8Array | undefined> {
    if (this.#isOver) return this.#refuse();
    const shipped = this.#parts.router.call(call, this.#parts.ranges.of(call.key), signal);
    return this.#parts.meter.time("transaction", this.#parts.meter.beginCommit(), shipped);
  }

  /** The factor by which a lack of processor time slows the server down. */
  slowdown(): number {
    return this.#ports.server?.slowdown ?? 1;
  }

  /** A copy of operations, checked against this store's limits. @throws as {@link transact} does for their size. */
  copyOf(operations: readonly Operation[]): readonly Operation[] {
    return ownOperations(operations, this.#parts.itemsBytesMax, this.#parts.valueBytesMax);
  }

  /** Resolves when every write in progress has either taken effect or failed for good, including writes whose callers cancelled. */
  async settled(): Promise<void> {
    await Promise.all([
      this.#parts.commits.settled(this.#parts.commits.position),
      this.#parts.shipping.settled(),
    ]);
  }

  /**
   * Runs `run` so that all its reads and writes happen as if at one moment; it may run several times.
   *
   * @throws {@link ConflictError} `ERR_HOLDFAST_CONFLICT` when every attempt conflicted with other writes; otherwise as
   *   {@link transact}, and whatever `run` throws.
   */
  async transaction<T>(run: (tx: LivingTransaction) => Promise<T>, signal?: AbortSignal): Promise<T> {
    checkFunction("run", run);
    return await this.trustingTransaction((transaction) => run(guardedTransaction(transaction)), signal);
  }

  /** Like {@link transaction}, without checks and copies; for the port of a dataset. */
  async trustingTransaction<T>(
    run: (tx: TrustingTransaction) => Promise<T>,
    signal: AbortSignal | undefined,
  ): Promise<T> {
    checkLive(signal, "the transaction");
    if (this.#isOver) await this.#refuse();
    this.#warmReadCount += 1;
    if (this.#warmReadCount % WARM_READS_PER_ITERATION === 0) await this.#ports.clock.yield();
    const sources = this.#sourcesWith(signal, "the transaction");
    const beganMs = this.#parts.meter.beginCommit();
    return await this.#parts.meter.time("transaction", beganMs, runTransaction(sources, run, signal));
  }

  /** Keeps the caches from growing, until the returned function is called. */
  holdCaches(): Cancel {
    return this.#parts.budget.hold();
  }

  /** Waits while compaction lags so far behind that more bulk writes would soon block all writers. */
  async awaitMerges(signal: AbortSignal | undefined): Promise<void> {
    if (this.#isOver) await this.#refuse();
    await this.#parts.mergePace.awaitRoom(signal);
  }

  /** Takes a read view of a range, for any number of reads. */
  async takeReadView(range: KeyRange, signal: AbortSignal | undefined): Promise<ReadViewReader> {
    if (this.#isOver) await this.#refuse();
    return await takeReadViewReader(this.#sourcesWith(signal, "the scan"), range, signal);
  }

  /**
   * Asks the server to postpone reusing the segments that another reader's `manifest` lists in `range`, until the
   * request is cancelled or `manifest` is garbage-collected.
   */
  async spare(manifest: { readonly view: ManifestView }, range: KeyRange): Promise<Cancel> {
    this.#check();
    return (await this.#parts.spared.hold(manifest, range, undefined)).release;
  }

  /** Raises the store's limits after the volume has grown. */
  raiseLimits(
    limits: Pick<ItemStoreOptions, "journalHalfBlocksMax" | "transactionBlocksMax" | "valueBytesMax">,
  ): void {
    this.#parts.raiseLimits(limits);
  }

  /**
   * Reads the given slots of a removed member, which record the outcomes of its shipped writes, for that member's
   * receipt.
   */
  readSlots(rid: bigint, slots: readonly number[]): Promise<Receipt["slots"]> {
    return this.#parts.shipping.readSlots(rid, slots);
  }

  /**
   * The items of a range in key order, page by page, all as of the moment of the first step.
   *
   * @throws RangeError when the range leaves one dataset; {@link ScanExpiredError} `ERR_HOLDFAST_SCAN_EXPIRED`.
   */
  scan(range: KeyRange, options: ScanOptions = {}): AsyncGenerator<readonly ScanItem[]> {
    return this.#scan(
      keepOutcome(() => {
        const [own, given] = [copyRange("range", range), ownScanOptions(options)];
        return { ...given, range: own, isReverse: given.isReverse === true, isLiving: false };
      }),
    );
  }

  /**
   * Like {@link scan}, but leaves out the items that users do not see, such as expired ones. The caller has
   * checked the arguments.
   */
  scanLiving(given: Omit<Scan, "isLiving">): AsyncGenerator<readonly ScanItem[]> {
    const scan = { ...given, isLiving: true };
    return this.#isOver || scan.signal?.aborted === true ? this.#scan(() => scan) : this.#pages(scan);
  }

  /** The fast path of {@link scanLiving}: tries to read all entries of a short scan in one pass. */
  tryScanLiving(scan: ShortScan): ScanAttempt {
    if (this.#isOver) return undefined;
    const beganMs = this.#ports.server && this.#parts.meter.begin();
    const attempt = tryShortScan(this.#parts.sources, scan);
    return beganMs === undefined ? attempt : this.#parts.meter.timeAttempt("scan", beganMs, attempt);
  }

  /** Scans all rows of a range, reading each page at a separate point in time. The scan cannot expire, so it suits work that frees space. */
  scanStepwise(range: KeyRange, signal?: AbortSignal): AsyncGenerator<readonly ScanItem[]> {
    return stepwisePages(this.#sourcesWith(signal, "the scan"), copyRange("range", range), signal);
  }

  async *#scan(given: () => Scan): AsyncGenerator<readonly ScanItem[]> {
    const scan = given();
    checkLive(scan.signal, "the scan");
    if (this.#isOver) await this.#refuse();
    yield* this.#pages(scan);
  }

  #pages(scan: Scan): AsyncGenerator<readonly ScanItem[]> {
    const pages = scanPages(this.#sourcesWith(scan.signal, "the scan"), scan);
    return this.#ports.server === undefined ? pages : this.#parts.meter.timeScan(pages);
  }

  /**
   * Resolves when everything acknowledged before the call is in segments of a committed manifest.
   *
   * @throws `ERR_HOLDFAST_NO_SPACE` or `ERR_HOLDFAST_SPACE_FRAGMENTED` when the volume stays full; the store goes on
   *   trying, and nothing is lost.
   */
  async flush(): Promise<void> {
    this.#checkFailure();
    await this.#parts.memtables.flush();
  }

  /** Resolves when the writes that any member has acknowledged are durable. @throws {@link JournalWriteError} */
  async flushWrites(): Promise<void> {
    if (this.#isOver) await this.#refuse();
    if (this.#ports.device.isCached === true) await this.#parts.commits.flush();
  }

  /**
   * True while relaxed writes may resolve before they are on the disk; false if they are as durable as strict ones.
   */
  mayRelax(): boolean {
    return this.#ports.mayRelax?.() ?? false;
  }

  /** Like {@link flush}, but only for writes made under cuts lower than `cut`. */
  async flushBefore(cut: number): Promise<void> {
    integerIn(0, 0xffff_ffff)("cut", cut);
    this.#checkFailure();
    await this.#parts.memtables.flushBefore(cut);
  }

  /**
   * Prepares for a snapshot: resolves when it is final which of this member's writes precede the current cut
   * (`ports.cut`), even if its journal is replayed later. Writes continue during the call.
   * @throws as {@link flush}.
   */
  async enterCut(): Promise<void> {
    this.#checkFailure();
    await this.#parts.commits.settleCuts();
    await this.#parts.memtables.keepUpWithCuts();
  }

  /**
   * Helps to free space: commits the writes that may hide older items to the manifest, so that compaction can drop those items.
   *
   * @returns Free blocks that this store needs in its pool. The rest may be returned.
   */
  async makeRoom(): Promise<number> {
    this.#checkFailure();
    return await this.#parts.memtables.writeOut();
  }

  /**
   * Prepares for lowering a lock to mode `to`: resolves when the memtables' items in its range are flushed into the
   * manifest. For the mode `null`, the range is also dropped from the cache. The lock has no local holder during the
   * call.
   */
  async invalidate(given: KeyRange, to: LockMode): Promise<void> {
    const lock = copyRange("range", given);
    if (typeof to !== "string" || !Object.hasOwn(LOCK_MODE_NUMBERS, to))
      throw wrongType("to", "a mode of locks", to);
    this.#checkFailure();
    // A span (one READ lock over several lock ranges) has no writes and no cached items of its own, so there is
    // nothing to flush or drop (W19).
    if (this.#parts.router.spans.revoked(lock)) {
      this.#parts.cache.refuseRunningReads();
      this.#parts.publisher.revoked(lock);
      return this.#checkFailure();
    }
    const range = this.#parts.router.parts.revoked(lock);
    if (to === "null") this.#givingUp(range);
    await this.#parts.memtables.flushRange(range);
    if (to !== "null") return;
    this.#parts.cache.drop(range, this.#parts.ranges);
    this.#parts.publisher.revoked(range);
    this.#parts.executor.sleepers.revoked(range.start);
    this.#checkFailure();
  }

  #givingUp({ start }: KeyRange): void {
    this.#parts.ranges.of(start).isReadLocked = false;
    this.gates.revoked(start);
    this.#parts.logs.revoked(start);
    const dataset = datasetOfGate({ start });
    if (dataset !== undefined) this.wakes.wake(dataset);
  }

  /** Stops the reads that rely on the current server's locks. Call this before the member reports to a new server. */
  leaveServer(): void {
    this.#parts.follower.stop();
  }

  /**
   * Writes everything out and refuses further calls. Idempotent.
   *
   * @throws `ERR_HOLDFAST_NO_SPACE` or `ERR_HOLDFAST_SPACE_FRAGMENTED` when the volume stays full: the store has ended,
   *   and what it could not write out is in its journal, for the server to replay when this member is evicted.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /**
   * Ends the store at once: waiting and later calls reject with `error`. If the store has already ended by itself, its pending calls got
   * the original error, and `error` replaces that for later calls.
   */
  fail(error: Error): void {
    this.#fail(error);
    this.#failure = error;
  }

  /** Describes any known reason why locks are not being granted. The errors of cancelled calls include this text. */
  obstacle(): string | undefined {
    return this.#ports.locks.obstacle?.();
  }

  /** Returns the current resource use of the store. */
  stats(): ItemStoreStats {
    return {
      memtableBytes: this.#parts.memtables.sizeBytes,
      cachedBytes: this.#parts.budget.usedBytes,
      readCacheBytes: this.#parts.cache.sizeBytes,
      journalEpoch: this.#parts.journal.epoch,
      recordedEpoch: this.#parts.journal.recordedEpoch,
    };
  }

  async #close(): Promise<void> {
    this.reaper?.stop();
    this.#parts.spared.close();
    this.#parts.executor.close();
    this.#parts.follower.close();
    this.#parts.commits.close(new StoreClosedError());
    this.wakes.wakeAll();
    await this.#parts.shipping.settled();
    await this.#parts.commits.settled(this.#parts.commits.position);
    this.#checkFailure();
    // Makes relaxed writes durable first, because writing the segments may fail on a full volume.
    if (this.#parts.journal.hasUnflushed) await this.#parts.commits.flush();
    try {
      await this.#parts.memtables.close();
    } catch (error) {
      // The final flush has failed, for example on a full volume. Failing the store ends its retries, because nothing
      // may be written after `close` has rejected. The remaining items are in the journal.
      this.#fail(error);
      throw error;
    }
    this.#isClosed = true;
    this.#parts.memtables.ended();
    this.#parts.segments.forget();
    this.#parts.budget.close();
  }

  #fail(error: unknown): void {
    if (this.#failure !== undefined) return;
    this.#failure = error;
    this.#parts.executor.close();
    this.#parts.follower.close();
    this.reaper?.stop();
    this.#parts.spared.close();
    const receipt = this.#expectReceipt(error);
    this.#parts.shipping.relyOn(receipt);
    this.#parts.commits.fail(error, receipt);
    this.wakes.wakeAll();
    this.#parts.memtables.ended();
    this.#parts.budget.close();
  }

  #expectReceipt(failure: unknown): Promise<Receipt> | undefined {
    return this.#ports.expectReceipt?.(failure, this.#parts.shipping.openSlots).catch((cause: unknown) => {
      throw new OutcomeUnknownError(this.#ports.term(), { cause }, "under way when its member ended");
    });
  }

  /** The dependencies for a long-running call. Their `check` also tests the caller's signal. */
  #sourcesWith(signal: AbortSignal | undefined, what: string): TransactionSources {
    if (signal === undefined) return this.#parts.sources;
    const check = (): void => {
      checkLive(signal, what);
      this.#check();
    };
    return { ...this.#parts.sources, check };
  }

  /** True when calls are refused from now on. */
  get #isOver(): boolean {
    return this.#failure !== undefined || this.#closing !== undefined;
  }

  /** Refuses a call after yielding. Otherwise a caller that retries in a loop would starve the event loop, and this store could never close. */
  async #refuse(): Promise<never> {
    await this.#ports.clock.yield();
    this.#checkFailure();
    throw new StoreClosedError();
  }

  #check(): void {
    this.#checkFailure();
    if (this.#closing !== undefined) throw new StoreClosedError();
  }

  /**
   * Throws if the store has failed or is completely closed. Background work uses this check, because it continues while
   * the store is closing.
   */
  #checkEnded(): void {
    this.#checkFailure();
    if (this.#isClosed) throw new StoreClosedError();
  }

  #checkFailure(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }
}
