/* Creates the parts of one item store and connects them. */
import { Mutex } from "@holdfast/environment/internal";
import { type Lifetime, readLifetime } from "@holdfast/segment/internal";
import type { Key } from "@holdfast/wire-format/internal";
import {
  CallMeter,
  COMMIT_QUEUE_BYTES_MAX,
  CommitDeadlines,
  DeletedStretches,
  GroupCommit,
  ITEM_VALUE_BYTES_MAX,
  Journal,
  JournalSize,
  Lifetimes,
  LockRanges,
  LogWriter,
  type Lookup,
  ManifestRefresh,
  MEMTABLE_BYTES_MAX,
  Memtables,
  MergePace,
  type ReadCache,
  ReadCacheBudget,
  Reads,
  ScanPace,
  SegmentLookup,
  SparedSegments,
  type StorePorts,
  takesLongValues,
} from "@holdfast/item-store/internal";
import { FEED_BYTES } from "../following/feed.ts";
import { Follower } from "../following/follower.ts";
import { Publisher } from "../following/publisher.ts";
import { LaneCaller } from "../routing/lane-caller.ts";
import { type ScanSources, stepwisePages } from "../scans/paged-scan.ts";
import { Executor } from "../served/executor.ts";
import { Router } from "../routing/router.ts";
import { Shipping } from "../routing/shipping.ts";
import { WriteOrder } from "../routing/write-order.ts";
import type { TransactionSources } from "../transactions/sources.ts";
import { KeyReservations } from "../transactions/key-reservations.ts";
import { Watches } from "../transactions/conflicts.ts";
import type { ItemStoreOptions } from "./item-store-options.ts";

/**
 * A memtable that holds writes which the server executed for other members is flushed at this size. If the server dies,
 * they all wait for the replay of those writes (D17).
 */
const SERVING_MEMTABLE_BYTES_MAX = 4 * 1024 * 1024;

/** The callbacks through which the parts reach their store. */
export interface ItemStoreHooks {
  /** Throws once the store refuses calls. */
  readonly check: () => void;
  /** Throws once the store has failed. */
  readonly checkFailure: () => void;
  /** Throws once the store has failed or is completely closed. */
  readonly checkEnded: () => void;
  readonly obstacle: () => string | undefined;
  /** Looks a key up in memory. */
  readonly known: (key: Key) => Lookup;
  /** Called when an item with a lifetime is committed. */
  readonly onLifetime: (lifetime: Lifetime) => void;
  /** Called with an error that ends the store. */
  readonly failed: (error: unknown) => void;
}

/** The parts of one store. */
export class ItemStoreParts {
  readonly lifetimes: Lifetimes;
  readonly meter: CallMeter;
  readonly journal: Journal;
  readonly budget: ReadCacheBudget;
  readonly cache: ReadCache;
  readonly ranges: LockRanges;
  readonly segments: SegmentLookup;
  readonly mergePace: MergePace;
  readonly #scanPace: ScanPace = new ScanPace();
  readonly #renewal: ManifestRefresh;
  readonly memtables: Memtables;
  readonly commits: GroupCommit;
  readonly deadlines: CommitDeadlines;
  readonly spared: SparedSegments;
  readonly reads: Reads;
  /** The dependencies of scans and transactions. */
  readonly sources: TransactionSources;
  readonly watches: Watches = new Watches();
  readonly logs: LogWriter;
  readonly #reservations: KeyReservations;
  readonly shipping: Shipping;
  readonly router: Router;
  readonly order: WriteOrder;
  readonly lane: LaneCaller | undefined;
  readonly executor: Executor;
  readonly publisher: Publisher;
  readonly follower: Follower;
  readonly #journalSize: JournalSize;
  itemsBytesMax: number;
  /** The last journal epoch in which this store, at the server, got a write from another member. */
  #servingEpoch: bigint | undefined;
  valueBytesMax: number;
  #hasOwnedRows = false;

  constructor(ports: StorePorts, options: ItemStoreOptions, store: ItemStoreHooks) {
    const { device, fsid, rid } = ports;
    const commitMutex = new Mutex();
    const { failed } = store;
    this.meter = ports.meter ?? new CallMeter(ports.clock);
    this.#reservations = new KeyReservations(ports.clock);
    this.journal = new Journal({
      device,
      fsid,
      rid,
      region: options.journal,
      canMove: ports.moveJournal !== undefined,
    });
    const size = new JournalSize({
      journal: this.journal,
      ports,
      clock: ports.clock,
      halfBlocksMax: options.journalHalfBlocksMax ?? 0,
      transactionBlocksMax: options.transactionBlocksMax ?? 0,
    });
    this.#journalSize = size;
    this.itemsBytesMax = size.itemsBytesMax;
    this.valueBytesMax = options.valueBytesMax ?? ITEM_VALUE_BYTES_MAX;
    this.budget = new ReadCacheBudget(options);
    const cache = this.budget.items;
    this.cache = cache;
    this.ranges = new LockRanges(() => cache.nextStamp());
    this.#renewal = new ManifestRefresh(ports);
    this.mergePace = new MergePace(ports);
    this.segments = new SegmentLookup({
      device,
      fsid,
      budget: this.budget,
      onSuspect: (segment) => ports.reportDamage?.(segment),
      isListed: (ref) => ports.manifest().view.has(ref),
    });
    if (ports.onManifest !== undefined) {
      const fit = (): void => this.budget.fit(ports.manifest().view);
      ports.onManifest(fit);
      fit();
    }
    const lifetimes = new Lifetimes({
      clock: ports.clock,
      owners: ports.lifetimes?.owners,
      valueBytesMax: () => this.valueBytesMax,
    });
    this.lifetimes = lifetimes;
    const { memtableBytesMax = MEMTABLE_BYTES_MAX } = options;
    const isServing = (): boolean => this.#servingEpoch === this.journal.epoch;
    this.memtables = new Memtables({
      ports,
      journal: this.journal,
      size,
      cache,
      renewal: this.#renewal,
      commitMutex,
      budget: options.writeBudget ?? { bytesMax: Infinity, usedBytes: 0 },
      get bytesMax() {
        return isServing() ? Math.min(memtableBytesMax, SERVING_MEMTABLE_BYTES_MAX) : memtableBytesMax;
      },
      failed,
      check: store.checkEnded,
    });
    this.publisher = new Publisher({
      ports,
      ranges: this.ranges,
      journal: this.journal,
      memtables: this.memtables,
      feedBytes: options.feedBytes ?? FEED_BYTES,
      failed,
    });
    this.commits = new GroupCommit({
      journal: this.journal,
      memtables: this.memtables,
      commitMutex,
      clock: ports.clock,
      space: ports.space,
      queueBytesMax: options.queueBytesMax ?? COMMIT_QUEUE_BYTES_MAX,
      checkCommitted: () => ports.checkCommitted(),
      mayRelax: ports.mayRelax,
      cut: () => ports.cut?.() ?? 0,
      publish: (group) => {
        this.publisher.committed(group);
        for (const { items } of group) this.executor.sleepers.committed(items.operations);
      },
      onWritten: (key, takenCut) => {
        if (takenCut > 0) ports.noteWrite?.(key, takenCut);
        if (cache.hasTexts) cache.forgetText(key, this.ranges.of(key), this.memtables.active);
      },
      onLifetime: (stored) => {
        const lifetime = readLifetime(stored);
        this.#hasOwnedRows ||= lifetime.owner !== undefined;
        store.onLifetime(lifetime);
      },
      failed,
    });
    const deadlines = new CommitDeadlines({
      clock: ports.clock,
      lifetimes,
      commits: this.commits,
      onDue: (dueMs) => this.publisher.due(dueMs),
    });
    this.deadlines = deadlines;
    this.spared = new SparedSegments(ports);
    this.reads = new Reads({
      ports,
      memtables: this.memtables,
      cache,
      segments: this.segments,
      deadlines,
    });
    this.shipping = new Shipping({
      ports,
      ranges: this.ranges,
      reads: this.reads,
      commits: this.commits,
      check: store.check,
      checkFailure: store.checkFailure,
    });
    this.logs = new LogWriter(ports, this.ranges, {
      itemsBytesMax: () => this.itemsBytesMax,
      takesLongValues: () => takesLongValues(this.valueBytesMax),
    });
    this.follower = new Follower({
      ports,
      ranges: this.ranges,
      segments: this.segments,
      budget: this.budget,
    });
    this.router = new Router(ports, {
      shipping: this.shipping,
      logs: this.logs,
      follower: this.follower,
      ranges: this.ranges,
    });
    this.order = new WriteOrder(this.router, options.queueBytesMax ?? COMMIT_QUEUE_BYTES_MAX, store.obstacle);
    this.lane =
      ports.lane &&
      new LaneCaller({
        lane: ports.lane,
        ports,
        ranges: this.ranges,
        router: this.router,
        shipping: this.shipping,
      });
    this.sources = this.#makeSources(ports, store.check);
    const unleased: ScanSources = {
      ...this.sources,
      ports: { ...ports, lease: { isValid: true, valid: () => Promise.resolve() } },
      route: async (call) => ({ held: await this.router.insist(call) }),
    };
    this.executor = new Executor({
      ...this.sources,
      unleased,
      publisher: this.publisher,
      known: store.known,
      scan: (range, signal) => stepwisePages(unleased, range, signal),
      onWrite: () => {
        this.#servingEpoch = this.journal.epoch;
      },
    });
  }

  /** Raises the store's size limits for the journal, transactions and values, after the volume has grown. */
  raiseLimits(
    limits: Pick<ItemStoreOptions, "journalHalfBlocksMax" | "transactionBlocksMax" | "valueBytesMax">,
  ): void {
    const {
      journalHalfBlocksMax = 0,
      transactionBlocksMax = 0,
      valueBytesMax = ITEM_VALUE_BYTES_MAX,
    } = limits;
    this.#journalSize.raise({ halfBlocksMax: journalHalfBlocksMax, transactionBlocksMax });
    this.itemsBytesMax = this.#journalSize.itemsBytesMax;
    this.valueBytesMax = valueBytesMax;
  }

  #makeSources(ports: StorePorts, check: () => void): TransactionSources {
    return {
      router: this.router,
      spans: this.router.spans,
      ports,
      ranges: this.ranges,
      reads: this.reads,
      commits: this.commits,
      watches: this.watches,
      logs: this.logs,
      reservations: this.#reservations,
      memtables: this.memtables,
      cache: this.cache,
      segments: this.segments,
      pace: this.#scanPace,
      stretches: new DeletedStretches(),
      renewal: this.#renewal,
      lifetimes: this.lifetimes,
      deadlines: this.deadlines,
      spared: this.spared,
      route: (call) => this.router.route(call),
      tryRoute: (call) => this.router.tryAcquire(call),
      follower: this.follower,
      lockUnlessServed: (call) => this.router.lockUnlessServed(call),
      hasOwnedRows: () => this.#hasOwnedRows,
      itemsBytesMax: () => this.itemsBytesMax,
      valueBytesMax: () => this.valueBytesMax,
      check,
    };
  }
}
