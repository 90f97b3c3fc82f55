/*
 * The memtables: the active one takes committed items, and the frozen one is being flushed.
 *
 * An epoch is one memtable and one half of the journal. Freezing ends an epoch; the next one starts with an empty table in the other half.
 * A frozen table stays readable and dirty until its segments are recorded. Only then does the manifest have its items, and
 * only then may its journal half be reused. At most one table is frozen, so a transaction that needs room waits for the flush. This is the
 * store's back-pressure. It also waits while the memtables of all stores that share a budget have used it up.
 *
 * If the volume has no room for the frozen table, the flush is retried until it succeeds (shortage.ts). Meanwhile an eighth of the other
 * journal half is reserved for transactions that only delete, so that a full volume can be emptied.
 *
 * A store that has written little for a while returns its spare blocks and shrinks its journal.
 *
 * Freezing takes the same mutex as each group commit, so every group of an epoch is in that epoch's table.
 */
import { type Cancel, type Mutex, invariant } from "@holdfast/environment";
import { CHUNK_BLOCKS, STORED_VALUE_BYTES_MAX } from "@holdfast/segment/internal";
import type { Key, KeyRange } from "@holdfast/wire-format";
import { ItemTable } from "../memtable/item-table.ts";
import type { ItemStoreExtent, ItemStoreSpace, StorePorts } from "../ports/item-store-ports.ts";
import { Admission, type BlockNeed } from "./admission.ts";
import { type BlockRequest, BlockWait } from "./block-wait.ts";
import type { Journal } from "../journal/journal.ts";
import type { JournalSize } from "../journal/journal-size.ts";
import { type Writes, KeptDeletions } from "./kept-deletions.ts";
import { type Lookup, type ReadCache, UNKNOWN } from "../caching/read-cache.ts";
import type { ManifestRefresh } from "./manifest-refresh.ts";
import { FLUSH_FAILURES_MAX, isShortOfSpace, Shortage } from "./shortage.ts";
import { blocksForLayers, blocksToWrite, endBlocksFor, itemsBytesOf } from "./write-segments.ts";
import { writeWithRetries } from "./write-with-retries.ts";

/** The default size at which the active memtable is flushed. */
export const MEMTABLE_BYTES_MAX: number = 8 * 1024 * 1024;

/** A smaller memtable is not flushed because of the shared write budget, and makes no writer wait: its segments would be tiny. */
const BUDGETED_BYTES_MIN = 512 * 1024;

/** This many deletions trigger an early flush, because scans must skip them until compaction has dropped them. */
const DELETIONS_MAX = 1000;

/** The delay, in milliseconds, of the early flush that a memtable with many deletions gets. */
const DELETIONS_MS = 500;

/**
 * When the server asks members to free space, a memtable of at least this many blocks is flushed: its items may replace
 * as many blocks of older ones, which compaction can then free.
 */
const WORTHWHILE_BLOCKS = 64;

/**
 * A memtable is flushed once it has this many layers (sets of overwritten rows that snapshots may need), because each
 * layer becomes a segment of level 0.
 */
const LAYERS_DUE = 3;

/**
 * A memtable with this many layers (sets of overwritten rows that snapshots may need) takes no more writes, so that the
 * segments of two journal epochs fit one commit.
 */
const LAYERS_MAX = 15;

/** Delay, in milliseconds, from a write to the check whether the store is idle. */
const REST_MS = 30_000;

/** A store counts as idle if it writes at most this many journal blocks within {@link REST_MS}. */
const RESTING_BLOCKS = 32;

/**
 * How long a transaction waits for blocks while it holds the commit mutex, in milliseconds. A server that has blocks
 * answers sooner.
 */
const UNDER_MUTEX_MS_MAX = 100;

/**
 * A memory limit that the memtables of several stores share. They are flushed when half of it is used, and writers wait
 * when all of it is.
 */
export interface WriteBudget {
  bytesMax: number;
  usedBytes: number;
}

/** The dependencies and options of {@link Memtables}. */
export interface MemtableOptions {
  readonly ports: StorePorts;
  readonly journal: Journal;
  readonly size: JournalSize;
  readonly cache: ReadCache;
  readonly renewal: ManifestRefresh;
  /** The mutex that each group commit holds. */
  readonly commitMutex: Mutex;
  readonly bytesMax: number;
  readonly budget: WriteBudget;
  /** Called once when a flush has failed. Nothing can be written afterwards. */
  failed(error: unknown): void;
  /** Throws if the item store has been closed or has failed. */
  check(): void;
}

/** The sizes that determine how much space a journal entry needs. */
export interface EntrySize {
  readonly itemsBytes: number;
  readonly longestValueBytes: number;
  readonly isDeletesOnly: boolean;
}

interface Frozen {
  readonly table: ItemTable;
  readonly space: CountedSpace;
  readonly recorded: Promise<void>;
}

/** Wraps the member's pool of free blocks, and counts the blocks that a flush takes from it. */
class CountedSpace implements ItemStoreSpace {
  takenBlocks = 0;
  readonly #space: ItemStoreSpace;

  constructor(space: ItemStoreSpace) {
    this.#space = space;
  }

  async take(blocks: number): Promise<ItemStoreExtent> {
    const extent = await this.#space.take(blocks);
    this.takenBlocks += extent.lengthBlocks;
    return extent;
  }

  put(extent: ItemStoreExtent): void {
    this.takenBlocks -= extent.lengthBlocks;
    this.#space.put(extent);
  }

  async takeRun(blocks: number): Promise<ItemStoreExtent> {
    const extent = await (this.#space.takeRun?.(blocks) ?? this.#space.take(blocks));
    this.takenBlocks += extent.lengthBlocks;
    return extent;
  }

  abandon(extent: ItemStoreExtent): void {
    this.takenBlocks -= extent.lengthBlocks;
    this.#space.abandon?.(extent);
  }
}

/** Holds the memtables of one store, and flushes them to segments. */
export class Memtables {
  readonly keptDeletions: KeptDeletions;
  readonly #options: MemtableOptions;
  readonly #shortage: Shortage;
  readonly #admission: Admission;
  #active: ItemTable = new ItemTable(STORED_VALUE_BYTES_MAX);
  #frozen: Frozen | undefined;
  /**
   * True while a transaction holds the commit mutex and waits for free blocks. No group commit is half done then, so
   * the memtable may be frozen without the mutex.
   */
  #isAdmitting = false;
  /** The newest wait of a transaction for free blocks, until its request for them is answered. */
  #wait: BlockWait | undefined;
  /** An extent that was allocated to make the journal long enough for the first queued transaction. */
  #run: ItemStoreExtent | undefined;
  #hasEnded = false;
  /** The bytes that this store's memtables have charged to the write budget that several stores share. */
  #countedBytes = 0;
  #cancelDeletions: Cancel | undefined;
  #cancelRest: Cancel | undefined;
  /** The journal's count of written blocks at the last check whether the store is idle. */
  #writtenBlocks = 0;
  /** Serializes the calls of `#rest`. */
  #resting: Promise<void> = Promise.resolve();

  constructor(options: MemtableOptions) {
    this.#options = options;
    this.keptDeletions = new KeptDeletions(options.ports);
    this.#shortage = new Shortage(options.ports.clock, () => options.check());
    const { space, clock } = options.ports;
    this.#admission = new Admission({ space, clock, check: () => options.check() });
  }

  /** The table that committed items go into. */
  get active(): ItemTable {
    return this.#active;
  }

  /** The tables whose items are not yet in the manifest, newest first. */
  get tables(): readonly ItemTable[] {
    return this.#frozen === undefined ? [this.#active] : [this.#active, this.#frozen.table];
  }

  /** Bytes of items in no manifest yet. */
  get sizeBytes(): number {
    return this.#active.sizeBytes + (this.#frozen?.table.sizeBytes ?? 0);
  }

  /**
   * Looks up the newest version of `key` in the memtables: the active one, then the one being flushed. `hash` is the
   * key's hash.
   */
  find(key: Key, hash: number): Lookup {
    const row = this.#active.find(key, hash);
    if (row >= 0) return this.#active.read(row);
    const frozen = this.#frozen?.table;
    if (frozen === undefined) return UNKNOWN;
    const frozenRow = frozen.find(key, hash);
    return frozenRow >= 0 ? frozen.read(frozenRow) : UNKNOWN;
  }

  /**
   * Resolves when everything that is committed now is in the manifest.
   *
   * @throws the error of a full volume, after {@link FLUSH_FAILURES_MAX} attempts; the flush continues in the
   * background.
   */
  async flush(): Promise<void> {
    this.#shortage.retryNow();
    const wait = (recorded: Promise<void>): Promise<void> =>
      this.#shortage.awaitFlush(recorded, FLUSH_FAILURES_MAX);
    if (this.#active.rowCount > 0) await this.#flushThrough(this.#options.journal.epoch, wait);
    else if (this.#frozen !== undefined) await wait(this.#frozen.recorded);
  }

  /** Like {@link flush}, but only for items that were written under a cut (snapshot epoch) below `cut`. */
  async flushBefore(cut: number): Promise<void> {
    if (this.#active.hasRowsBefore(cut)) await this.flush();
    else if (this.#frozen?.table.hasRowsBefore(cut) === true)
      await this.#shortage.awaitFlush(this.#frozen.recorded, FLUSH_FAILURES_MAX);
  }

  /**
   * Delays a new snapshot while flushes lag behind. Each snapshot can add a layer of overwritten rows to the memtable,
   * and at {@link LAYERS_MAX} layers writers would have to wait. Throws like {@link flush}.
   */
  async keepUpWithCuts(): Promise<void> {
    if (this.#active.layers.length >= LAYERS_DUE && this.#frozen !== undefined)
      await this.#shortage.awaitFlush(this.#frozen.recorded, FLUSH_FAILURES_MAX);
  }

  /**
   * Resolves when all items committed so far in `range` are flushed to segments in the manifest. On a full volume it
   * keeps waiting, because no other member may lock the range before that.
   */
  async flushRange(range: KeyRange): Promise<void> {
    const isInActive = this.#active.hasIn(range);
    if (!isInActive && this.#frozen?.table.hasIn(range) !== true) return;
    this.#shortage.retryNow();
    if (isInActive) await this.#flushThrough(this.#options.journal.epoch, (recorded) => recorded);
    else await this.#frozen?.recorded;
  }

  /**
   * Flushes the writes that may hide older items, so that compaction can free space.
   *
   * @returns Blocks to keep in the pool for the remaining items.
   */
  async writeOut(): Promise<number> {
    const { journal, commitMutex, size } = this.#options;
    size.giveWay();
    if (this.#isResting && !this.#isAwaitingBlocks) await this.#shrinkJournal();
    const isWorthwhile =
      this.#active.tombstoneCount > 0 || blocksToWrite(itemsBytesOf(this.#active)) >= WORTHWHILE_BLOCKS;
    if (isWorthwhile && this.#frozen === undefined) {
      // A transaction that waits for blocks holds the commit mutex and depends on this flush: taking the mutex would
      // deadlock.
      if (this.#isAdmitting) this.#freeze();
      else await commitMutex.run(async () => this.#freezeIf(journal.epoch));
    }
    await this.#frozen?.recorded;
    // No free block may be returned to the server while a waiting transaction is still collecting blocks.
    if (this.#isAwaitingBlocks) return Number.POSITIVE_INFINITY;
    return this.#active.rowCount === 0 && this.#frozen === undefined ? 0 : this.#neededBlocks(0);
  }

  /** Writes everything out, like {@link flush}; afterwards nothing is asked of the server any more. */
  async close(): Promise<void> {
    await this.flush();
    this.#cancelRest?.();
    await this.#resting;
  }

  /** Cancels the timers and wakes the writes that wait for free space. Called once the item store has ended. */
  ended(): void {
    this.#hasEnded = true;
    this.#count();
    this.#options.renewal.ended();
    this.#shortage.retryNow();
    this.#cancelDeletions?.();
    this.#cancelRest?.();
  }

  /**
   * True if the journal and the volume have room for a journal entry now.
   *
   * @param added - The writes of the entry's last transaction; the earlier transactions were already checked.
   */
  hasRoom(entry: EntrySize, added: Writes): boolean {
    const { itemsBytes, isDeletesOnly } = entry;
    if (!this.#hasJournalRoom(itemsBytes, isDeletesOnly)) return false;
    return isDeletesOnly ? this.#mayDelete(itemsBytes, added) : this.#admission.isAdmitted(this.#need(entry));
  }

  #mayDelete(itemsBytes: number, deletions: Writes): boolean {
    return (
      this.keptDeletions.suspects(deletions).length === 0 ||
      this.#options.ports.space.freeBlocks >= this.#neededBlocks(itemsBytes)
    );
  }

  #admit(entry: EntrySize, writes: Writes, isWanted: () => boolean): Promise<void> {
    const { itemsBytes, isDeletesOnly } = entry;
    if (!isDeletesOnly) return this.#admission.admit(() => this.#need(entry), isWanted);
    return this.#admission.askUntil(
      () => !isWanted() || this.#mayDelete(itemsBytes, writes),
      () => this.keptDeletions.reserve(this.#neededBlocks(itemsBytes), writes),
    );
  }

  #hasJournalRoom(itemsBytes: number, isDeletesOnly: boolean): boolean {
    const { journal, budget } = this.#options;
    if (this.#active.layers.length >= LAYERS_MAX) return false;
    const isReserveKept = this.#frozen !== undefined && !isDeletesOnly;
    if (isReserveKept && budget.usedBytes >= budget.bytesMax && this.#active.sizeBytes >= BUDGETED_BYTES_MIN)
      return false;
    return journal.hasRoom(itemsBytes, isReserveKept ? journal.reserveBlocks : 0);
  }

  /**
   * Makes room in the journal for the items of an entry, waiting for a flush if necessary, and reserves blocks for them. The caller holds
   * the commit mutex.
   *
   * @returns A pending wait, if blocks do not arrive soon. The caller releases the mutex until it is over, and then calls again.
   * @throws the error of a full volume, after repeated refusals.
   */
  async makeRoom(entry: EntrySize, writes: Writes): Promise<BlockWait | undefined> {
    const { itemsBytes, isDeletesOnly } = entry;
    while (!this.hasRoom(entry, writes)) {
      let wait: BlockWait | undefined;
      if (this.#hasJournalRoom(itemsBytes, isDeletesOnly))
        wait = await this.#waitBriefly((isWanted) => this.#admit(entry, writes, isWanted));
      else if (this.#frozen !== undefined) await this.#shortage.awaitFlushBriefly(this.#frozen.recorded);
      else if (this.#active.rowCount === 0) wait = await this.#growJournal(itemsBytes);
      else this.#freeze();
      if (wait !== undefined) return wait;
    }
    this.#returnRun();
    return undefined;
  }

  /** Takes one step towards a journal half that is long enough for `itemsBytes`. */
  async #growJournal(itemsBytes: number): Promise<BlockWait | undefined> {
    const { size, ports } = this.#options;
    const run = this.#run;
    this.#run = undefined;
    if (run !== undefined) {
      await this.#whileAdmitting(() => size.moveTo(run));
      return undefined;
    }
    const blocks = await this.#whileAdmitting(() => size.growFor(itemsBytes));
    if (blocks === 0) return undefined;
    return await this.#waitBriefly(async (isWanted) => {
      if (!isWanted()) return;
      const taken = await ports.space.takeRun?.(blocks);
      invariant(taken !== undefined, "a journal that moves to runs has a pool that gives them");
      if (isWanted()) this.#run = taken;
      else ports.space.put(taken);
    });
  }

  #returnRun(): void {
    if (this.#run !== undefined) this.#options.ports.space.put(this.#run);
    this.#run = undefined;
  }

  get #isAwaitingBlocks(): boolean {
    return this.#isAdmitting || this.#wait?.isOver === false;
  }

  /**
   * Waits up to {@link UNDER_MUTEX_MS_MAX} for requested free blocks. Returns the pending wait if they have not come by
   * then, and otherwise undefined.
   */
  async #waitBriefly(request: BlockRequest): Promise<BlockWait | undefined> {
    const wait = new BlockWait(request, this.#wait?.answered);
    this.#wait = wait;
    void wait.answered.finally(() => {
      if (this.#wait === wait) this.#wait = undefined;
    });
    await this.#whileAdmitting(() => wait.pause(this.#options.ports.clock, UNDER_MUTEX_MS_MAX));
    wait.check();
    return wait.isOver ? undefined : wait;
  }

  /**
   * Releases the space that {@link makeRoom} took for a transaction that was then refused or cancelled. The caller
   * holds the commit mutex.
   */
  async giveUpRoom(): Promise<void> {
    const { size, journal } = this.#options;
    this.#returnRun();
    if (this.#active.rowCount === 0 && this.#frozen === undefined) await size.cutBack(journal.epoch);
  }

  async #whileAdmitting<T>(wait: () => Promise<T>): Promise<T> {
    this.#isAdmitting = true;
    try {
      return await wait();
    } finally {
      this.#isAdmitting = false;
    }
  }

  #need({ itemsBytes, longestValueBytes }: EntrySize): BlockNeed {
    const longest = Math.max(
      longestValueBytes,
      this.#active.longestValueBytes,
      this.#frozen?.table.longestValueBytes ?? 0,
    );
    return { blocks: this.#neededBlocks(itemsBytes), endBlocks: endBlocksFor(longest, itemsBytes) };
  }

  /** Blocks needed to flush all tables and `itemsBytes` more, with a reserve for deletions. */
  #neededBlocks(itemsBytes: number): number {
    const spareBlocks = Math.ceil(this.#options.journal.reserveBlocks);
    const ownBlocks =
      blocksToWrite(itemsBytesOf(this.#active) + itemsBytes) + blocksForLayers(this.#active) + spareBlocks;
    if (this.#frozen === undefined) return ownBlocks;
    const { table, space } = this.#frozen;
    return (
      ownBlocks + Math.max(0, blocksToWrite(itemsBytesOf(table)) + blocksForLayers(table) - space.takenBlocks)
    );
  }

  /** Called under the commit mutex after a group was applied. Starts a flush if one is due and none is running. */
  applied(): void {
    this.#options.size.wrote();
    this.#restSoon();
    const [{ budget, bytesMax }, { sizeBytes }] = [this.#options, this.#active];
    if (sizeBytes >= BUDGETED_BYTES_MIN) this.#count();
    const isDue =
      sizeBytes >= bytesMax ||
      (sizeBytes >= BUDGETED_BYTES_MIN && 2 * budget.usedBytes >= budget.bytesMax) ||
      this.#options.journal.isNearlyFull ||
      this.#active.layers.length >= LAYERS_DUE;
    if (isDue && this.#frozen === undefined) this.#freeze();
    this.#writeDeletionsSoon();
  }

  #count(): void {
    const sizeBytes = this.#hasEnded || this.sizeBytes < BUDGETED_BYTES_MIN ? 0 : this.sizeBytes;
    this.#options.budget.usedBytes += sizeBytes - this.#countedBytes;
    this.#countedBytes = sizeBytes;
  }

  /**
   * Schedules an early flush if there are many deletions. It is also called after each flush, since a running flush
   * prevents freezing.
   */
  #writeDeletionsSoon(): void {
    if (this.#active.tombstoneCount < DELETIONS_MAX || this.#hasEnded) return;
    const { commitMutex, journal, ports } = this.#options;
    this.#cancelDeletions ??= ports.clock.at(ports.clock.now() + DELETIONS_MS, () => {
      this.#cancelDeletions = undefined;
      commitMutex
        .run(async () => {
          if (this.#active.tombstoneCount >= DELETIONS_MAX) this.#freezeIf(journal.epoch);
        })
        .catch((error: unknown) => this.#options.failed(error));
    });
  }

  get #isResting(): boolean {
    return this.#options.journal.writtenBlocks - this.#writtenBlocks <= RESTING_BLOCKS;
  }

  #restSoon(): void {
    const { clock } = this.#options.ports;
    this.#cancelRest ??= clock.at(clock.now() + REST_MS, () => {
      this.#cancelRest = undefined;
      const isResting = this.#isResting;
      this.#writtenBlocks = this.#options.journal.writtenBlocks;
      if (!isResting) return this.#restSoon();
      this.#resting = this.#resting
        .then(() => this.#rest())
        .catch((error: unknown) => {
          if (isShortOfSpace(error)) this.#restSoon();
          else this.#options.failed(error);
        });
    });
  }

  /** Shrinks the journal of an idle store, and returns the free blocks that it does not need to the server. */
  async #rest(): Promise<void> {
    await this.#shrinkJournal();
    // Rounds up to whole chunks, the unit of allocation, so that the next small write need not request blocks.
    const keptBlocks = Math.ceil(this.#neededBlocks(0) / CHUNK_BLOCKS) * CHUNK_BLOCKS;
    await this.#options.ports.space.release?.(keptBlocks);
  }

  async #shrinkJournal(): Promise<void> {
    const { size, commitMutex } = this.#options;
    if (!size.isLong) return;
    await this.flush();
    await commitMutex.run(async () => {
      this.#options.check();
      if (this.#active.rowCount === 0 && this.#frozen === undefined) await size.shrink();
    });
  }

  /** Freezes the active table if it still belongs to `epoch` and no table is frozen. The caller holds the commit mutex. */
  #freezeIf(epoch: bigint): void {
    this.#options.check();
    if (this.#frozen === undefined && this.#options.journal.epoch === epoch && this.#active.rowCount > 0)
      this.#freeze();
  }

  async #flushThrough(epoch: bigint, wait: (recorded: Promise<void>) => Promise<void>): Promise<void> {
    const { journal, commitMutex } = this.#options;
    while (journal.recordedEpoch < epoch) {
      if (this.#frozen !== undefined) {
        await wait(this.#frozen.recorded);
        continue;
      }
      // Another flush, or the commit itself, may have frozen this epoch while the mutex was awaited.
      await commitMutex.run(async () => this.#freezeIf(epoch));
    }
  }

  #freeze(): void {
    invariant(this.#frozen === undefined, "one memtable is frozen at a time");
    invariant(this.#active.rowCount > 0, "an empty epoch is not recorded");
    const table = this.#active;
    const { journal } = this.#options;
    const epoch = journal.epoch;
    this.#active = new ItemTable(STORED_VALUE_BYTES_MAX);
    this.#options.size.ending();
    journal.rotate();
    const space = new CountedSpace(this.#options.ports.space);
    const recorded = this.#record(table, epoch, space);
    this.#frozen = { table, space, recorded };
    // The flush may have no waiter, so its failure is reported through the store.
    recorded.catch((error: unknown) => this.#options.failed(error));
  }

  async #record(table: ItemTable, epoch: bigint, space: ItemStoreSpace): Promise<void> {
    const { ports, journal, cache } = this.#options;
    const segments = await this.#shortage.retry(() => writeWithRetries(table, { ...ports, space }));
    invariant(segments.length > 0, "an epoch is recorded with the segments that hold its items");
    invariant(epoch === journal.recordedEpoch + 1n, "the server gets the epochs of a journal in order");
    invariant(
      segments.every(({ level }) => level === 0),
      "the newest items go above all others",
    );
    // Each retry of recording the flushed segments in the manifest names the same segments. A server may have recorded
    // them already, so their blocks cannot be given back.
    await this.#shortage.retry(() => ports.recordSegments(segments, epoch));
    await this.#leaveDoubtfulHalf(epoch);
    await this.#options.size.cutBack(epoch);
    await this.#options.size.growIfBusy(epoch);
    const adoption = cache.adoptInSteps(table);
    while (adoption.next().done !== true) await ports.clock.yield();
    // The frozen memtable is dropped here with no further await, so that a reader always finds the flushed items either
    // in that memtable or in the manifest.
    invariant(this.#frozen?.table === table, "a memtable stays readable until the manifest has its items");
    journal.recorded(epoch);
    this.#frozen = undefined;
    this.#count();
    this.#options.renewal.flushed();
    this.#writeDeletionsSoon();
  }

  /**
   * Moves a half of the journal to new blocks if a write to it was sent to the device twice. The duplicate could arrive
   * late, and overwrite the entries of the next epoch.
   */
  async #leaveDoubtfulHalf(epoch: bigint): Promise<void> {
    const { ports, journal } = this.#options;
    const half = journal.doubtfulHalf(epoch);
    if (half === undefined) return;
    const moved = await this.#shortage.retry(async () =>
      ports.moveJournal?.(half, this.#options.size.usualBlocks(epoch)),
    );
    invariant(moved !== undefined, "only a journal that can move has doubtful halves");
    journal.moved(epoch, moved);
  }
}
