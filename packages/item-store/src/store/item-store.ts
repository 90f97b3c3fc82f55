/*
 * The item store of one member: ordered items under cluster locks, durable by the member's own journal.
 *
 * Write: take the WRITE locks in key order, append to the group commit (whose order is the order of effect), journal,
 * check, apply, answer; the locks are held until the items are applied. Read: take the READ lock, then memtables, read
 * cache, segments. The lock client calls `invalidate` before it gives a lock away: what is dirty under it is recorded
 * first. Nothing is acknowledged that the replay of this member's journal would not find.
 *
 * A call whose range is served goes to the server instead (served/router.ts), or reads what the server publishes (following/).
 */
import {
  type Cancel,
  checkFunction,
  checkLive,
  checkRetiredOptions,
  copyBytes,
  integerIn,
  keepOutcome,
  Mutex,
  settling,
  wrongType,
} from "@holdfast/environment/internal";
import { LOCK_MODE_NUMBERS, type LockMode } from "@holdfast/lock-protocol/internal";
import { readLifetime } from "@holdfast/segment/internal";
import { checkKey, copyRange, type Key, type KeyRange } from "@holdfast/wire-format/internal";
import { checkStoreOptions, guardedTransaction, ownOperations, ownScanOptions } from "./arguments.ts";
import { datasetOfGate } from "../keys/dataset-locks.ts";
import { DatasetGates } from "../datasets/gates.ts";
import { IdPools } from "../datasets/id-pools.ts";
import { CacheBudget, type CacheLimits } from "../caching/cache-budget.ts";
import { OutcomeUnknownError, StoreClosedError } from "../errors/store-errors.ts";
import { FEED_BYTES } from "../following/feed.ts";
import { Follower } from "../following/follower.ts";
import { Publisher } from "../following/publisher.ts";
import { COMMIT_QUEUE_BYTES_MAX, GroupCommit } from "../writing/group-commit.ts";
import { ITEM_VALUE_BYTES_MAX, type Operation } from "../types/operation.ts";
import { Journal } from "../journal/journal.ts";
import type { JournalRegion } from "../types/journal-region.ts";
import { JournalSize } from "../journal/journal-size.ts";
import { CommitDeadlines } from "../lifetimes/deadlines.ts";
import { Lifetimes } from "../lifetimes/lifetimes.ts";
import { Reaper } from "./reaper.ts";
import { type CachedRange, LockRanges } from "../keys/lock-ranges.ts";
import { ManifestRenewal } from "../reading/manifest-renewal.ts";
import { MEMTABLE_BYTES_MAX, Memtables } from "../flushing/memtables.ts";
import { CallMeter } from "../metering/call-meter.ts";
import type { ScanItem } from "../types/items.ts";
import { Past } from "../past/past.ts";
import { PastItems } from "../past/past-items.ts";
import type { HeldLocks, StoreManifestView, StorePorts } from "../ports/store-ports.ts";
import { Wakes } from "../procedures/wakes.ts";
import { type Lookup, type ReadCache, UNKNOWN } from "../caching/read-cache.ts";
import { Reads } from "../reading/reads.ts";
import type { Receipt } from "../ports/receipt.ts";
import { ScanPace } from "../scans/scan-pace.ts";
import { type Scan, type ScanOptions, scanPages, type ScanSources, stepwisePages } from "../scans/scan.ts";
import { type ScanAttempt, type ShortScan, tryShortScan } from "../scans/short-scan.ts";
import { SparedSegments } from "../scans/spared-segments.ts";
import { SegmentLookup } from "../reading/segment-lookup.ts";
import { Executor } from "../served/executor.ts";
import type { ProcedureCall } from "../ports/served-messages.ts";
import { Router } from "../served/router.ts";
import { Shipping } from "../served/shipping.ts";
import { WriteOrder } from "../served/write-order.ts";
import { acquireAll, checkedSizeBytes, submit, want } from "../writing/submit.ts";
import { runTransaction } from "../transactions/run-transaction.ts";
import type { LivingTransaction, TransactionSources } from "../transactions/transaction.ts";
import { KeyTurns } from "../transactions/key-turns.ts";
import { takesLongValues } from "../keys/value-limit.ts";
import { Watches } from "../transactions/conflicts.ts";
import { LogReader } from "../watch/log-reader.ts";
import { LogWriter } from "../watch/log-writer.ts";

/** Warm reads between two turns of other events: a loop of them must let an invalidation in. */
const WARM_READS_PER_TURN = 1000;

/** D17: an epoch with writes of other members ends at this size, because they all wait for its replay if this member dies. */
const SERVING_MEMTABLE_BYTES_MAX = 4 * 1024 * 1024;

/** Settings of a store, each with its default. */
export interface ItemStoreOptions extends CacheLimits {
  /** This member's journal; nothing was written to it under this rid. */
  readonly journal: JournalRegion;
  /**
   * Blocks that half the journal grows to while much is written, or for a long transaction; it shrinks again afterwards. Needs
   * `resizeJournal` and `moveJournal` of the ports. By default the journal stays as it is.
   */
  readonly journalHalfBlocksMax?: number | undefined;
  /** Blocks that half the journal may take for one transaction, until that is flushed. Default `journalHalfBlocksMax`. */
  readonly transactionBlocksMax?: number | undefined;
  /** Bytes of the longest value: 1 MiB by default, at most 16 MiB. */
  readonly valueBytesMax?: number | undefined;
  /** Bytes of items gathered before they are written out; default {@link MEMTABLE_BYTES_MAX}. */
  readonly memtableBytesMax?: number | undefined;
  /** Bytes of transactions that may wait for the journal; default {@link COMMIT_QUEUE_BYTES_MAX}. */
  readonly queueBytesMax?: number | undefined;
  /** Bytes of the feed while this member serves followers; default {@link FEED_BYTES}. */
  readonly feedBytes?: number | undefined;
  /**
   * Called once when the store has ended because a write or its check failed. This member cannot write any more, so the store's owner must
   * leave the volume and pass the reason to {@link ItemStore.fail}.
   */
  readonly onFailed?: ((error: unknown) => void) | undefined;
}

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
export class ItemStore {
  /** Keep writes apart from the destruction of their dataset; for {@link Catalog}. */
  readonly gates: DatasetGates;
  /** Ids that were drawn in advance; for {@link Dataset}. */
  readonly idPools: IdPools = new IdPools(() => this.#check());
  /** Snapshots and changes; undefined without their port. */
  readonly past: Past | undefined;
  /** Knows the datasets, if the store has a server; for {@link Catalog}. */
  readonly directory: StorePorts["directory"];
  /** Judges the items that end by themselves; for {@link Dataset}. The calls of the store take and give values as they are stored. */
  readonly lifetimes: Lifetimes;
  /** Deletes the items that have ended; undefined without its port. */
  readonly reaper: Reaper | undefined;
  /** Reads changes for watchers; undefined without their port. */
  readonly logReader: LogReader | undefined;
  /** The callers of the procedure that wait for writes; for {@link Dataset}. */
  readonly wakes: Wakes;
  readonly #ports: StorePorts;
  readonly #meter: CallMeter;
  readonly #journal: Journal;
  readonly #budget: CacheBudget;
  readonly #cache: ReadCache;
  readonly #ranges: LockRanges;
  readonly #segments: SegmentLookup;
  readonly #scanPace: ScanPace = new ScanPace();
  readonly #renewal: ManifestRenewal;
  readonly #memtables: Memtables;
  readonly #commits: GroupCommit;
  readonly #deadlines: CommitDeadlines;
  readonly #spared: SparedSegments;
  readonly #reads: Reads;
  /** What scans and transactions work with. */
  readonly #sources: TransactionSources;
  readonly #watches: Watches = new Watches();
  readonly #logs: LogWriter;
  readonly #turns: KeyTurns;
  readonly #shipping: Shipping;
  readonly #router: Router;
  readonly #order: WriteOrder;
  readonly #executor: Executor;
  readonly #publisher: Publisher;
  readonly #follower: Follower;
  readonly #journalSize: JournalSize;
  #itemsBytesMax: number;
  /** The last epoch in which a shipped write arrived. */
  #servingEpoch: bigint | undefined;
  #valueBytesMax: number;
  #failure: unknown;
  #closing: Promise<void> | undefined;
  #isClosed = false;
  #warmReadCount = 0;
  #hasOwnedRows = false;

  /** @throws RangeError when the journal's halves are too small or too great. */
  constructor(ports: StorePorts, options: ItemStoreOptions) {
    checkRetiredOptions(ports);
    checkStoreOptions(options);
    const { device, fsid, rid } = ports;
    const turn = new Mutex();
    this.#ports = ports;
    this.#meter = ports.meter ?? new CallMeter(ports.clock);
    this.directory = ports.directory;
    this.wakes = new Wakes(ports.server);
    this.gates = new DatasetGates({ locks: ports.locks, settled: () => this.settled() });
    this.#turns = new KeyTurns(ports.clock);
    this.#journal = new Journal({
      device,
      fsid,
      rid,
      region: options.journal,
      canMove: ports.moveJournal !== undefined,
    });
    const size = new JournalSize({
      journal: this.#journal,
      ports,
      clock: ports.clock,
      halfBlocksMax: options.journalHalfBlocksMax ?? 0,
      transactionBlocksMax: options.transactionBlocksMax ?? 0,
    });
    this.#journalSize = size;
    this.#itemsBytesMax = size.itemsBytesMax;
    this.#valueBytesMax = options.valueBytesMax ?? ITEM_VALUE_BYTES_MAX;
    this.#budget = new CacheBudget(options);
    const cache = this.#budget.items;
    this.#cache = cache;
    this.#ranges = new LockRanges(() => cache.nextStamp());
    this.#renewal = new ManifestRenewal(ports);
    this.#segments = new SegmentLookup({
      device,
      fsid,
      budget: this.#budget,
      onSuspect: (segment) => ports.reportDamage?.(segment),
      isListed: (ref) => ports.manifest().view.has?.(ref) ?? true,
    });
    const lifetimes = new Lifetimes({
      clock: ports.clock,
      owners: ports.lifetimes?.owners,
      valueBytesMax: () => this.#valueBytesMax,
    });
    this.lifetimes = lifetimes;
    this.reaper =
      ports.lifetimes &&
      new Reaper({
        store: this,
        ports,
        member: ports.lifetimes,
        lifetimes,
        readers: this.#segments.readers,
        tables: () => this.#memtables.tables,
      });
    const items = new PastItems(this.#segments.readers);
    this.past =
      ports.past &&
      new Past({ ports: ports.past, items, lifetimes, clock: ports.clock, check: () => this.#check() });
    const failed = (error: unknown): void => {
      if (this.#failure !== undefined) return;
      this.#fail(error);
      options.onFailed?.(error);
    };
    const { memtableBytesMax = MEMTABLE_BYTES_MAX } = options;
    const isServing = (): boolean => this.#servingEpoch === this.#journal.epoch;
    this.#memtables = new Memtables({
      ports,
      journal: this.#journal,
      size,
      cache,
      turn,
      get bytesMax() {
        return isServing() ? Math.min(memtableBytesMax, SERVING_MEMTABLE_BYTES_MAX) : memtableBytesMax;
      },
      failed,
      check: () => this.#checkEnded(),
    });
    this.#publisher = new Publisher({
      ports,
      ranges: this.#ranges,
      journal: this.#journal,
      memtables: this.#memtables,
      feedBytes: options.feedBytes ?? FEED_BYTES,
      failed,
    });
    this.#commits = new GroupCommit({
      journal: this.#journal,
      memtables: this.#memtables,
      turn,
      clock: ports.clock,
      space: ports.space,
      queueBytesMax: options.queueBytesMax ?? COMMIT_QUEUE_BYTES_MAX,
      checkCommitted: () => ports.checkCommitted(),
      cut: () => ports.cut?.() ?? 0,
      publish: (group) => {
        this.#publisher.committed(group);
        for (const { items } of group) this.#executor.sleepers.committed(items.operations);
      },
      onLifetime: (stored) => {
        this.#hasOwnedRows ||= readLifetime(stored).owner !== undefined;
        this.reaper?.wake();
      },
      failed,
    });
    const deadlines = new CommitDeadlines({
      clock: ports.clock,
      lifetimes,
      commits: this.#commits,
      onDue: (dueMs) => this.#publisher.due(dueMs),
    });
    this.#deadlines = deadlines;
    this.#spared = new SparedSegments(ports);
    this.#reads = new Reads({
      ports,
      memtables: this.#memtables,
      cache,
      segments: this.#segments,
      deadlines,
      coversWhole: ({ range }) => {
        const hold = ports.locks.tryAcquire(range, "read");
        hold?.release();
        return hold !== undefined;
      },
    });
    this.#shipping = new Shipping({
      ports,
      ranges: this.#ranges,
      reads: this.#reads,
      commits: this.#commits,
      check: () => this.#check(),
      checkFailure: () => this.#checkFailure(),
    });
    this.#logs = new LogWriter(ports, this.#ranges, {
      itemsBytesMax: () => this.#itemsBytesMax,
      takesLongValues: () => takesLongValues(this.#valueBytesMax),
    });
    this.logReader = ports.watch && new LogReader(ports.watch, () => this.#check());
    this.#follower = new Follower({
      ports,
      ranges: this.#ranges,
      segments: this.#segments,
      budget: this.#budget,
    });
    this.#router = new Router(ports, {
      shipping: this.#shipping,
      logs: this.#logs,
      follower: this.#follower,
      ranges: this.#ranges,
    });
    this.#order = new WriteOrder(this.#router, options.queueBytesMax ?? COMMIT_QUEUE_BYTES_MAX, () =>
      this.obstacle(),
    );
    this.#sources = this.#makeSources();
    const unleased: ScanSources = {
      ...this.#sources,
      ports: { ...ports, lease: { isValid: true, valid: () => Promise.resolve() } },
      route: async (call) => ({ held: await this.#router.insist(call) }),
    };
    this.#executor = new Executor({
      ...this.#sources,
      unleased,
      publisher: this.#publisher,
      known: (key) => this.#known(key),
      scan: (range, signal) => stepwisePages(unleased, range, signal),
      onWrite: () => {
        this.#servingEpoch = this.#journal.epoch;
      },
    });
    ports.server?.offer(this.#executor);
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
   * @param read - Is lent the value, undefined if there is none, while it runs. It does not write to it or keep it.
   * @throws as {@link get}, and what `read` throws.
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

  /** Like {@link view}, without a promise if the value is in memory; for {@link Dataset}, which has checked the arguments. */
  viewSoon<T>(
    key: Key,
    read: (value: Uint8Array | undefined) => T,
    signal: AbortSignal | undefined,
  ): T | Promise<T> {
    checkLive(signal, "the read");
    if (this.#isOver) return this.#refuse();
    this.#warmReadCount += 1;
    if (this.#warmReadCount % WARM_READS_PER_TURN === 0)
      return this.#viewNextTurn(copyBytes(key), read, signal);
    const known = this.#atOnce(key);
    return known === UNKNOWN ? this.#viewLater(copyBytes(key), read, signal) : read(known);
  }

  async #viewNextTurn<T>(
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
    return read(await this.#meter.time("read", this.#meter.begin(), this.#get(key, signal)));
  }

  /** Like {@link get}, but synchronous: undefined if a block is not cached, or neither is the lock and the range is not followed. For warm paths. */
  tryGet(key: Key): { readonly value: Uint8Array | undefined } | undefined {
    checkKey("key", key);
    this.#check();
    const known = this.#atOnce(key);
    return known === UNKNOWN ? undefined : { value: copyOf(known) };
  }

  /** Reads from the file of a feed, or under a cached lock. */
  #atOnce(key: Key): Lookup {
    const range = this.#ranges.of(key);
    const followed = this.#follower.tryGet(key, range);
    const known = followed === UNKNOWN ? this.#known(key, range) : followed;
    if (known !== UNKNOWN) this.#meter.cachedReadsCount += 1;
    return known;
  }

  async #get(key: Key, signal: AbortSignal | undefined): Promise<Uint8Array | undefined> {
    const { lease } = this.#ports;
    const range = this.#ranges.of(key);
    for (;;) {
      const hold = this.#router.tryRead(key, range) ?? (await this.#router.read(key, range, signal));
      if ("value" in hold) return hold.value;
      try {
        const value = await this.#reads.get(key, range);
        this.#check();
        // Looked at after the data was fetched: a pause in between may have outlived the lease.
        if (lease.isValid) return value;
      } finally {
        hold.release();
      }
      await lease.valid(signal);
    }
  }

  /** Looks a key up in memory, if its lock is cached and the lease is valid. */
  #known(key: Key, range: CachedRange = this.#ranges.of(key)): Lookup {
    const hold = this.#router.tryRead(key, range);
    if (hold === undefined) return UNKNOWN;
    const value = this.#reads.tryGet(key, range);
    hold.release();
    return this.#ports.lease.isValid ? value : UNKNOWN;
  }

  /**
   * Writes all operations, or none; resolves when that is durable and everybody will see it. Of several writes to one key
   * the last counts.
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
    const itemsBytes = checkedSizeBytes(operations, this.#itemsBytesMax);
    const wanted = new Map<CachedRange, LockMode>();
    const ranges = operations.map(({ key }) => this.#ranges.of(key));
    for (const range of ranges) want(wanted, range, "write");
    const commit = (held: HeldLocks): Promise<void> => {
      const seqs = ranges.map((range) => held.get(range)?.writeSeq ?? 0n);
      const committed = submit(
        this.#commits,
        this.#logs.withRows({ operations, seqs, itemsBytes, held }),
        signal,
      );
      this.#watches.touched(operations);
      return committed;
    };
    if (this.#ports.server === undefined) return acquireAll(this.#ports.locks, wanted, signal).then(commit);
    const beganMs = this.#meter.begin();
    const call = { wanted, shipment: { reads: [], writes: operations }, itemsBytes, signal };
    const written = this.#order.write(call, commit);
    // The meter handles a rejection, so the caller gets a promise of its own: an error that it ignores is still reported.
    return beganMs === undefined ? written : this.#meter.time("write", beganMs, written).then();
  }

  /** True if the server executes the writes of this key; for {@link Dataset}. */
  isServed(key: Key): boolean {
    return !this.#isOver && this.#router.shipsWrites(this.#ranges.of(key));
  }

  /** Has the server add to a counter; for {@link Dataset}. Resolves with the living item before, or undefined if nothing was written. */
  shipIncrement(increment: Operation, signal: AbortSignal | undefined): Promise<Operation | undefined> {
    const shipped = this.#router.increment(increment, this.#ranges.of(increment.key), signal);
    return this.#meter.time("transaction", this.#meter.begin(), shipped);
  }

  /** Has the server run the procedure; for {@link Dataset}. Resolves with its reply, or undefined if nothing was written. */
  shipCall(call: ProcedureCall, signal: AbortSignal | undefined): Promise<Uint8Array | undefined> {
    if (this.#isOver) return this.#refuse();
    const shipped = this.#router.call(call, this.#ranges.of(call.key), signal);
    return this.#meter.time("transaction", this.#meter.begin(), shipped);
  }

  /** The factor by which the server is starved; for {@link Dataset}. */
  slowdown(): number {
    return this.#ports.server?.slowdown ?? 1;
  }

  /** A copy of operations, checked against this store's limits. @throws as {@link transact} does for their size. */
  copyOf(operations: readonly Operation[]): readonly Operation[] {
    return ownOperations(operations, this.#itemsBytesMax, this.#valueBytesMax);
  }

  /** Resolves when the writes that are under way have taken effect or never will, also those whose callers gave up. */
  async settled(): Promise<void> {
    await Promise.all([this.#commits.settled(this.#commits.position), this.#shipping.settled()]);
  }

  /**
   * Runs `run` so that all its reads and writes happen as if at one moment; it may run several times.
   *
   * @throws {@link ConflictError} `ERR_HOLDFAST_CONFLICT` when others were faster in every attempt; otherwise as
   *   {@link transact}, and whatever `run` throws.
   */
  async transaction<T>(run: (tx: LivingTransaction) => Promise<T>, signal?: AbortSignal): Promise<T> {
    checkFunction("run", run);
    checkLive(signal, "the transaction");
    if (this.#isOver) await this.#refuse();
    this.#warmReadCount += 1;
    if (this.#warmReadCount % WARM_READS_PER_TURN === 0) await this.#ports.clock.yield();
    const sources = this.#sourcesWith(signal, "the transaction");
    const beganMs = this.#meter.begin();
    const running = runTransaction(
      sources,
      (transaction) => run(guardedTransaction(transaction, this.#valueBytesMax)),
      signal,
    );
    return await this.#meter.time("transaction", beganMs, running);
  }

  /** Has the segments that another reader's manifest lists in `range` spared, until the result is called or `manifest` is collected. */
  async spare(manifest: { readonly view: StoreManifestView }, range: KeyRange): Promise<Cancel> {
    this.#check();
    return (await this.#spared.hold(manifest, range, undefined)).release;
  }

  /** The values of slots of a member that is removed, for its receipt. */
  readSlots(rid: bigint, slots: readonly number[]): Promise<Receipt["slots"]> {
    return this.#shipping.readSlots(rid, slots);
  }

  /** Takes the higher limits of a volume that has grown. */
  raiseLimits(
    limits: Pick<ItemStoreOptions, "journalHalfBlocksMax" | "transactionBlocksMax" | "valueBytesMax">,
  ): void {
    const {
      journalHalfBlocksMax = 0,
      transactionBlocksMax = 0,
      valueBytesMax = ITEM_VALUE_BYTES_MAX,
    } = limits;
    this.#journalSize.raise({ halfBlocksMax: journalHalfBlocksMax, transactionBlocksMax });
    this.#itemsBytesMax = this.#journalSize.itemsBytesMax;
    this.#valueBytesMax = valueBytesMax;
  }

  #makeSources(): TransactionSources {
    return {
      router: this.#router,
      spans: this.#router.spans,
      ports: this.#ports,
      ranges: this.#ranges,
      reads: this.#reads,
      commits: this.#commits,
      watches: this.#watches,
      logs: this.#logs,
      turns: this.#turns,
      memtables: this.#memtables,
      cache: this.#cache,
      segments: this.#segments,
      pace: this.#scanPace,
      renewal: this.#renewal,
      lifetimes: this.lifetimes,
      deadlines: this.#deadlines,
      spared: this.#spared,
      route: (call) => this.#router.route(call),
      tryRoute: (call) => this.#router.tryAcquire(call),
      follower: this.#follower,
      lockUnlessServed: (call) => this.#router.lockUnlessServed(call),
      hasOwnedRows: () => this.#hasOwnedRows,
      itemsBytesMax: () => this.#itemsBytesMax,
      check: () => this.#check(),
    };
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

  /** Like {@link scan}, without the items that users do not see; for {@link Dataset}, which has checked the arguments. */
  scanLiving({
    range,
    limit,
    expectedItems,
    isReverse,
    signal,
    onKeyless,
    moment,
    onMoment,
    values,
  }: Omit<Scan, "isLiving">): AsyncGenerator<readonly ScanItem[]> {
    const scan = {
      range,
      limit,
      expectedItems,
      isReverse,
      signal,
      onKeyless,
      moment,
      onMoment,
      values,
      isLiving: true,
    };
    return this.#isOver || signal?.aborted === true ? this.#scan(() => scan) : this.#pages(scan);
  }

  /** Tries to find all entries of {@link scanLiving} in one pass. */
  tryScanLiving(scan: ShortScan): ScanAttempt {
    if (this.#isOver) return undefined;
    const beganMs = this.#ports.server && this.#meter.begin();
    const attempt = tryShortScan(this.#sources, scan);
    return beganMs === undefined ? attempt : this.#meter.timeAttempt("scan", beganMs, attempt);
  }

  /** All rows of a range, each page as of its own moment. It cannot expire, so it suits work that frees space. */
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
    return this.#ports.server === undefined ? pages : this.#meter.timeScan(pages);
  }

  /**
   * Resolves when everything acknowledged before the call is in segments of a committed manifest.
   *
   * @throws `ERR_HOLDFAST_NO_SPACE` or `ERR_HOLDFAST_SPACE_FRAGMENTED` when the volume stays full; the store goes on
   *   trying, and nothing is lost.
   */
  async flush(): Promise<void> {
    this.#checkFailure();
    await this.#memtables.flush();
  }

  /** Like {@link flush}, for what was written under lower cuts. */
  async flushBefore(cut: number): Promise<void> {
    integerIn(0, 0xffff_ffff)("cut", cut);
    this.#checkFailure();
    await this.#memtables.flushBefore(cut);
  }

  /**
   * Resolves when it is final, also for a replay, which writes lie before the cut that the port `cut` tells now. Writes go on meanwhile.
   *
   * @throws as {@link flush}.
   */
  async enterCut(): Promise<void> {
    this.#checkFailure();
    await this.#commits.settleCuts();
    await this.#memtables.keepUpWithCuts();
  }

  /**
   * Helps to free space: commits the writes that may hide older items to the manifest, so that compaction can drop those items.
   *
   * @returns Free blocks that this store needs in its pool. The rest may be returned.
   */
  async makeRoom(): Promise<number> {
    this.#checkFailure();
    return await this.#memtables.writeOut();
  }

  /**
   * Prepares for lowering a lock to mode `to`. Resolves when the dirty items of `range` are recorded; for NULL the range is also dropped
   * from the cache. The lock has no local holder during the call.
   */
  async invalidate(given: KeyRange, to: LockMode): Promise<void> {
    const lock = copyRange("range", given);
    if (typeof to !== "string" || !Object.hasOwn(LOCK_MODE_NUMBERS, to))
      throw wrongType("to", "a mode of locks", to);
    this.#checkFailure();
    // W19. Nothing is written or cached under a span.
    if (this.#router.spans.revoked(lock)) return this.#cache.refuseRunningReads();
    const range = this.#router.parts.revoked(lock);
    if (to === "null") this.#givingUp(range);
    await this.#memtables.flushRange(range);
    if (to !== "null") return;
    this.#cache.drop(range, this.#ranges);
    this.#publisher.revoked(range);
    this.#executor.sleepers.revoked(range.start);
    this.#checkFailure();
  }

  #givingUp({ start }: KeyRange): void {
    this.gates.revoked(start);
    this.#logs.revoked(start);
    const dataset = datasetOfGate({ start });
    if (dataset !== undefined) this.wakes.wake(dataset);
  }

  /** Ends the reads under a server's locks. Call it before the member reports to a new server. */
  leaveServer(): void {
    this.#follower.stop();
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

  /** What is known to keep locks from being granted, for the errors of cancelled calls. */
  obstacle(): string | undefined {
    return this.#ports.locks.obstacle?.();
  }

  /** What the store uses now. */
  stats(): ItemStoreStats {
    return {
      memtableBytes: this.#memtables.sizeBytes,
      cachedBytes: this.#budget.usedBytes,
      readCacheBytes: this.#cache.sizeBytes,
      journalEpoch: this.#journal.epoch,
      recordedEpoch: this.#journal.recordedEpoch,
    };
  }

  async #close(): Promise<void> {
    this.reaper?.stop();
    this.#spared.close();
    this.#executor.close();
    this.#follower.close();
    this.#commits.close(new StoreClosedError());
    this.wakes.wakeAll();
    await this.#shipping.settled();
    await this.#commits.settled(this.#commits.position);
    this.#checkFailure();
    try {
      await this.#memtables.close();
    } catch (error) {
      // Stop retrying: nothing may be written after `close` has failed on a full volume. The remaining items are in the journal.
      this.#fail(error);
      throw error;
    }
    this.#isClosed = true;
    this.#memtables.ended();
    this.#segments.forget();
  }

  #fail(error: unknown): void {
    if (this.#failure !== undefined) return;
    this.#failure = error;
    this.#executor.close();
    this.#follower.close();
    this.reaper?.stop();
    this.#spared.close();
    const receipt = this.#claimReceipt(error);
    this.#shipping.relyOn(receipt);
    this.#commits.fail(error, receipt);
    this.wakes.wakeAll();
    this.#memtables.ended();
  }

  #claimReceipt(failure: unknown): Promise<Receipt> | undefined {
    return this.#ports.claimReceipt?.(failure, this.#shipping.openSlots).catch((cause: unknown) => {
      throw new OutcomeUnknownError(this.#ports.term(), { cause }, "under way when its member ended");
    });
  }

  /** The sources for a call that goes on for a while, and so checks the caller's signal too. */
  #sourcesWith(signal: AbortSignal | undefined, what: string): TransactionSources {
    if (signal === undefined) return this.#sources;
    const check = (): void => {
      checkLive(signal, what);
      this.#check();
    };
    return { ...this.#sources, check };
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

  /** The check for background work, which continues until closing is complete. */
  #checkEnded(): void {
    this.#checkFailure();
    if (this.#isClosed) throw new StoreClosedError();
  }

  #checkFailure(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }
}

function copyOf(value: Uint8Array | undefined): Uint8Array | undefined {
  return value && copyBytes(value);
}
