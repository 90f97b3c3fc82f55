/*
 * Eviction ends the membership of a member that did not say farewell.
 *
 *   1. A commit marks the member as evicted, and records its identity and any evidence of its death (fencing/). No later journal write can
 *      be acknowledged: either its check finds the mark, or the write was on the device before step 2.
 *   2. The server reads the journal, and writes the items that no segment holds yet as level-0 segments.
 *   3. Every block that the member could write to goes into quarantine. The last commit of this step records the segments and removes the
 *      member. It also records the receipt, if the member wants one (W12).
 *   4. The member's locks are released.
 *
 * A damaged journal ends the reign in step 2, unless an operator has accepted exactly its loss (V23).
 *
 * If the server dies, its successor can repeat any step, starting from the mark. A server runs steps 2 and 3 at most once at a time for
 * each member. They write to blocks of the server's own member, which therefore does not leave before they end. If that member cannot
 * join, the server still removes those whose journal is empty: their blocks may be the room that it lacks.
 */
import { defer, invariant, Mutex, type Processes, Semaphore } from "@holdfast/environment/internal";
import {
  hasUserKey,
  isUnreadableJournal,
  type ItemStoreSpace,
  JournalDamagedError,
  lostItemsText,
  type ReplayedJournal,
  replayJournal,
  salvageJournal,
  userKeyBytes,
  SpaceFragmentedError,
  writeSegments,
} from "@holdfast/item-store/internal";
import type { SegmentRef } from "@holdfast/segment";
import {
  segmentsOfReplay,
  type StoredExtent,
  type Evidence,
  NO_EVIDENCE,
  ownerOf,
  GRANTS_PER_COMMIT,
  type MemberRecord,
  NoSpaceError,
} from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { endLogging } from "../watches/logging.ts";
import { Deadlines } from "./deadlines.ts";
import type { CoreContext } from "../core-context.ts";

/** Options of {@link Evictions}. */
export interface EvictionsOptions extends Pick<
  CoreContext,
  "device" | "fsid" | "clock" | "committer" | "onFatal" | "log"
> {
  /** The server's own member: writes the segments. */
  readonly rid: bigint;
  readonly term: bigint;
  readonly processes?: Processes | undefined;
  /** Resolves when the server's own member is present. Replays write to blocks granted to that member. */
  readonly ownMember: Promise<void>;
  /** Step 4: called when the member is removed and its locks may be released. */
  readonly onDone: (rid: bigint) => void;
  /** Called when an eviction has to wait for space, or for the server's own member. */
  readonly onStalled?: (rid: bigint) => void;
  /** True if fencing would free no quarantined blocks, because the processes that own them are alive on this host. */
  readonly isQuarantineOfLiving?: () => boolean;
  /**
   * Runs each replay of a journal, which holds that journal in memory. A process with many volumes uses this callback to queue their
   * replays.
   */
  readonly inTurn?: (<T>(replay: () => Promise<T>) => Promise<T>) | undefined;
  /** Called each time that a replay finds no space. */
  readonly onShortage?: (() => void) | undefined;
  /** Called for each dataset after a damaged journal was given up. */
  readonly onReplaced?: (dataset: bigint) => void;
}

/** Delay before an eviction that lacked space is retried. */
const RETRY_MS = 1000;

/** The most concurrent replays. Each holds a journal in memory, and many members may be evicted at once. */
export const REPLAYS_MAX = 8;

/** Members that one line of the log names. */
const WAITING_LOGGED_MAX = 64;

/** The contents of a journal. */
interface ReadJournal extends ReplayedJournal {
  /** True if damaged entries of the journal were skipped, so their writes are lost. */
  readonly hasLoss: boolean;
}

/** The output of a replay. Only the grants of its blocks are committed so far. */
interface Replayed extends Omit<ReadJournal, "table"> {
  readonly itemCount: number;
  readonly segments: readonly SegmentRef[];
  /** Granted blocks that hold nothing. */
  readonly unused: readonly StoredExtent[];
}

/** Evicts members. */
export class Evictions {
  readonly #options: EvictionsOptions;
  readonly #running: Map<bigint, Promise<void>> = new Map();
  /** The extents that running replays write to, by evicted member. */
  readonly #written: Map<bigint, StoredExtent[]> = new Map();
  /** Evictions that wait for space, those that wait longest first. */
  readonly #waiting: Set<bigint> = new Set();
  readonly #retries: Deadlines;
  /** Resolves when the server's own member is present, or evictions are to go on without it. */
  readonly #mayBegin: PromiseWithResolvers<void> = Promise.withResolvers();
  /** Evictions that wait for the server's own member, because they have items to write. */
  readonly #needingOwn: Set<bigint> = new Set();
  /** Serialises the journal reads that happen before the server's own member is present. */
  readonly #looking: Mutex = new Mutex();
  /** By evicted member, the number that identifies the damaged journal entries whose loss an operator has accepted. */
  readonly #accepted: Map<bigint, number> = new Map();
  /** The other member of a process whose eviction has begun. */
  #partner: bigint | undefined;
  #lookCount = 0;
  #hasOwn = false;
  readonly #replays: Semaphore = new Semaphore(REPLAYS_MAX);
  #isClosing = false;

  constructor(options: EvictionsOptions) {
    this.#options = options;
    options.ownMember.then(
      () => {
        this.#hasOwn = true;
        this.#needingOwn.clear();
        this.#mayBegin.resolve();
      },
      (error: unknown) => this.#mayBegin.reject(error),
    );
    // Avoid an unhandled rejection when the reign ends and nothing awaits this promise.
    this.#mayBegin.promise.catch(() => {});
    this.#retries = new Deadlines(options.clock, (rid) => {
      this.finish(rid).catch((error: unknown) => options.onFatal(error));
    });
  }

  /** True while a replay is under way; one that waits for space is not. */
  get isRunning(): boolean {
    return this.#running.size > 0;
  }

  /** True while the journals of evicted members are being read, to find those that have nothing to replay. */
  get isLooking(): boolean {
    return this.#lookCount > 0;
  }

  /** True if an eviction cannot end before the server's own member has joined. */
  needsOwnMember(rid: bigint): boolean {
    return this.#needingOwn.has(rid);
  }

  /** From now on, evictions that have nothing to write do not wait for the server's own member. */
  goOnAlone(): void {
    this.#mayBegin.resolve();
  }

  /**
   * Notes the deputy or the principal of a member whose eviction begins. The end of their process is one event for an operator, so the
   * partner's eviction will be no warning.
   */
  notePartner(partner: bigint): void {
    this.#partner = partner;
  }

  /** Lets a member's eviction continue without the damaged entries that `mark` identifies. Undefined withdraws that consent. */
  acceptLoss(rid: bigint, mark: number | undefined): void {
    if (mark === undefined) this.#accepted.delete(rid);
    else this.#accepted.set(rid, mark);
  }

  /** True if a replay that is under way may write to these blocks of the server's own member. */
  isWritingTo({ start }: StoredExtent): boolean {
    return [...this.#written.values()]
      .flat()
      .some((extent) => start >= extent.start && start < extent.start + BigInt(extent.lengthBlocks));
  }

  /**
   * Step 1 of an eviction: commits the mark that a member is evicted. False if there is no such member, or it is
   * already marked.
   */
  mark(rid: bigint, evidence: Evidence = NO_EVIDENCE): Promise<boolean> {
    const { committer, clock } = this.#options;
    return committer.mutate(async (trees) => {
      const record = await trees.members.get(rid);
      if (record === undefined || record.isEvicted) return false;
      await trees.members.putOwner(rid, ownerOf(record, { wallMs: clock.wallMs(), evidence }));
      await trees.members.put(rid, { ...record, isEvicted: true });
      trees.amend({ evictGeneration: trees.state.evictGeneration + 1n });
      return true;
    });
  }

  /**
   * Finishes the eviction of a marked member (steps 2 to 4): replays its journal, removes it, and releases its locks.
   * Without space this is retried later. Concurrent calls share the work.
   */
  async finish(rid: bigint): Promise<void> {
    const { ownMember, onStalled } = this.#options;
    await this.#mayBegin.promise;
    if (!this.#hasOwn && (await this.#hasItems(rid)) && !this.#hasOwn) {
      this.#needingOwn.add(rid);
      onStalled?.(rid);
      await ownMember;
    }
    const running = this.#running.get(rid);
    if (running !== undefined) return await running;
    if (this.#isClosing) return;
    const started = this.#reclaim(rid).finally(() => {
      this.#running.delete(rid);
      this.#written.delete(rid);
    });
    this.#running.set(rid, started);
    await started;
  }

  /** Starts no further eviction, and resolves when the running ones have ended. */
  async close(): Promise<void> {
    this.#isClosing = true;
    this.#retries.close();
    await Promise.allSettled(this.#running.values());
  }

  async #hasItems(rid: bigint): Promise<boolean> {
    this.#lookCount += 1;
    using _ = defer(() => (this.#lookCount -= 1));
    try {
      return await this.#looking.run(async () => {
        const record = await this.#options.committer.read((trees) => trees.members.get(rid));
        if (record === undefined) return false;
        const { table, hasLoss } = await this.#readJournal(rid, record);
        return hasLoss || table.rowCount > 0;
      });
    } catch (error) {
      // A damaged or unreadable journal counts as one with items to replay, and does not end this server's reign yet.
      // The server may still release the blocks of other members, which a repair may need.
      if (error instanceof JournalDamagedError || isUnreadableJournal(error)) return true;
      throw error;
    }
  }

  async #readJournal(rid: bigint, record: MemberRecord): Promise<ReadJournal> {
    const { device, fsid } = this.#options;
    const replay = { device, fsid, rid, region: record.journal, sinceEpoch: record.journalEpoch };
    const salvaged = this.#accepted.has(rid) ? await salvageJournal(replay) : undefined;
    if (salvaged !== undefined && salvaged.mark === this.#accepted.get(rid))
      return { ...salvaged, hasLoss: salvaged.gaps.length > 0 };
    return { ...(await replayJournal(replay)), hasLoss: false };
  }

  async #reclaim(rid: bigint): Promise<void> {
    const { committer, onDone } = this.#options;
    const record = await committer.read((trees) => trees.members.get(rid));
    if (record !== undefined) {
      invariant(record.isEvicted, "a member is marked as evicted before its journal is replayed");
      const replayed = await this.#replayInTurn(rid, record);
      if (replayed === undefined) return this.#retries.arm(rid, RETRY_MS);
      await this.#quarantineGrants(rid);
      for (const dataset of await this.#remove(rid, record, replayed)) this.#options.onReplaced?.(dataset);
      this.#logLoss(rid, replayed);
      this.#logEviction(rid, record, replayed);
    }
    // The member leaves the set of evictions that wait for space, even if its record was already gone. Only the first
    // member in that set logs the warning for all, so a stale entry would suppress it.
    this.#waiting.delete(rid);
    this.#accepted.delete(rid);
    onDone(rid);
  }

  #logEviction(rid: bigint, { name }: MemberRecord, { itemCount, segments }: Replayed): void {
    this.#options.log[rid === this.#partner ? "info" : "warn"](
      { event: "member.evicted", rid, memberName: name, items: itemCount, segments: segments.length },
      "a member was evicted",
    );
  }

  /**
   * Replays an evicted member's journal once the limit on concurrent replays allows it. If the server begins to close
   * during that wait, the replay is skipped. The next server finds the member marked as evicted, and replays it.
   */
  async #replayInTurn(rid: bigint, record: MemberRecord): Promise<Replayed | undefined> {
    const { inTurn } = this.#options;
    const unlessClosing = async (): Promise<Replayed | undefined> =>
      this.#isClosing ? undefined : await this.#replay(rid, record);
    const turn = this.#replays.take(1);
    using _ = defer(() => this.#replays.give(1));
    if (turn === undefined && inTurn === undefined) return await this.#replay(rid, record);
    if (turn !== undefined) await turn;
    return await (inTurn?.(unlessClosing) ?? unlessClosing());
  }

  /**
   * Step 2 of an eviction: writes the items of the member's journal as segments. Undefined if there is no space;
   * nothing is left of the attempt then.
   */
  async #replay(rid: bigint, record: MemberRecord): Promise<Replayed | undefined> {
    const { device, fsid, rid: server, term, clock } = this.#options;
    const { table, ...found } = await this.#readJournal(rid, record);
    const taken: StoredExtent[] = [];
    const written: StoredExtent[] = [];
    this.#written.set(rid, written);
    const unused: StoredExtent[] = [];
    const space: ItemStoreSpace = {
      take: async (blocks) => {
        const extent = await this.#take(blocks, written);
        taken.push(extent);
        return extent;
      },
      takeRun: async (blocks) => {
        const extent = await this.#take(blocks, written, "whole");
        taken.push(extent);
        return extent;
      },
      put: (extent) => unused.push(extent),
    };
    let id = segmentsOfReplay(record.number);
    const nextSegmentId = (): bigint => {
      id += 1n;
      return id;
    };
    try {
      const target = { device, fsid, rid: server, clock, space, term: () => term, nextSegmentId };
      const segments = await writeSegments(table, target);
      return { ...found, itemCount: table.rowCount, segments, unused };
    } catch (error) {
      if (!(error instanceof NoSpaceError) && !(error instanceof SpaceFragmentedError)) throw error;
      // The replay has run out of space. The blocks that it took can be freed at once, because all its writes to them
      // have completed.
      await this.#giveBack(taken);
      this.#logWaiting(rid, error);
      this.#options.onShortage?.();
      this.#options.onStalled?.(rid);
      return undefined;
    }
  }

  #logLoss(rid: bigint, { hasLoss, cutOff }: Replayed): void {
    const { log } = this.#options;
    if (hasLoss)
      log.warn({ event: "journal.repaired", rid }, "the damaged entries of a journal are given up");
    if (cutOff === undefined) return;
    const keys = cutOff.keys.filter(hasUserKey).map(userKeyBytes);
    const detail = lostItemsText({ keys, unknownCount: 0 });
    log.warn(
      { event: "journal.cut-off", rid, block: cutOff.block, detail },
      "the last write of a dead member is not whole, and is left out",
    );
  }

  /** Logs one line with all waiting evictions and the remedy, instead of one line per dead member and second. */
  #logWaiting(rid: bigint, error: NoSpaceError | SpaceFragmentedError): void {
    const { committer, log } = this.#options;
    this.#waiting.add(rid);
    const [longest] = this.#waiting;
    if (longest !== rid) return;
    const { blocks: quarantinedBlocks } = committer.committed.quarantine;
    const release =
      this.#options.isQuarantineOfLiving?.() === true ? "let paused processes go on" : "holdfast fence";
    log.error(
      {
        event: "member.eviction-waits",
        rid,
        waitingCount: this.#waiting.size,
        waiting: [...this.#waiting].slice(0, WAITING_LOGGED_MAX),
        quarantinedBlocks,
        remedy: quarantinedBlocks > 0 ? release : "delete items",
        err: error,
      },
      "no space to replay the journals of dead members: their locks stay held, and after a fail-over no lock is granted",
    );
  }

  /** Commits a grant of blocks to the server's own member. `written` lists the earlier grants for the same replay. */
  #take(blocks: number, written: StoredExtent[], length: "whole" | "any" = "any"): Promise<StoredExtent> {
    const { committer, rid } = this.#options;
    const what = "the replay of a journal";
    return committer.mutate(async (trees) => {
      // Without the server's own member, no blocks can be granted, so the replay must wait. This happens if a late
      // write has filled a journal that was empty when it was first read.
      if (!this.#hasOwn) throw new NoSpaceError(blocks, what);
      let extent: StoredExtent;
      if (length === "whole") extent = await trees.takeRun(blocks, what);
      else if (written.length === 0) extent = await trees.takeForRecovery(blocks, what);
      else extent = await trees.takeMoreForRecovery(blocks, what);
      await trees.members.grant(rid, extent);
      written.push(extent);
      return extent;
    });
  }

  #giveBack(extents: readonly StoredExtent[]): Promise<void> {
    const { committer, rid } = this.#options;
    return committer.mutate(async (trees) => {
      for (const extent of extents) {
        await trees.members.revoke(rid, extent);
        await trees.free.add(extent);
      }
    });
  }

  /**
   * Moves all blocks that were granted to an evicted member into quarantine. It may take several commits, because a
   * member may hold more extents than one commit should touch.
   */
  async #quarantineGrants(rid: bigint): Promise<void> {
    const { committer, term } = this.#options;
    let isMore = true;
    while (isMore) {
      isMore = await committer.mutate(async (trees) => {
        const held = await trees.members.grants(rid);
        for (const extent of held.slice(0, GRANTS_PER_COMMIT)) {
          await trees.members.revoke(rid, extent);
          await trees.quarantine(extent, rid, term);
        }
        return held.length > GRANTS_PER_COMMIT;
      });
    }
  }

  /**
   * True if the evicted member wants a receipt and its process may still be alive to read it. Call it before the
   * member's record is removed: until then a closed socket proves an exit, but afterwards a living process closes its
   * socket too.
   */
  async #isReceiptAwaited(
    { members }: VolumeTrees,
    rid: bigint,
    { process }: MemberRecord,
  ): Promise<boolean> {
    if (!(await members.wantsReceipt(rid))) return false;
    return (await this.#options.processes?.hasExited?.(process, rid)) !== true;
  }

  /**
   * Commits the replayed segments and the removal of the evicted member. Resolves with the datasets that may have lost
   * items.
   */
  #remove(rid: bigint, record: MemberRecord, replayed: Replayed): Promise<bigint[]> {
    const { committer, rid: server, term } = this.#options;
    const { segments, unused, hasLoss, lastEpoch: epoch, entryCount } = replayed;
    return committer.mutate(async (trees) => {
      await assertRemovable(trees, rid, record);
      // No receipt is written if the journal was damaged. The number of its entries is then unknown, and so is the
      // outcome of the member's last writes.
      if (entryCount !== undefined && (await this.#isReceiptAwaited(trees, rid, record))) {
        const { evictGeneration } = trees.state;
        await trees.members.putReceipt(rid, { epoch, entryCount, evictGeneration, process: record.process });
      }
      for (const segment of segments) {
        await trees.members.revoke(server, segment.extent);
        await trees.manifest.add(segment);
      }
      for (const extent of unused) {
        await trees.members.revoke(server, extent);
        await trees.free.add(extent);
      }
      if (segments.length > 0) trees.amend({ manifestVersion: trees.state.manifestVersion + 1n });
      const { first, second } = record.journal;
      for (const extent of [first, second]) await trees.quarantine(extent, rid, term);
      await trees.members.remove(rid);
      const datasets: bigint[] = [];
      if (hasLoss) for await (const { id } of trees.datasets.all()) datasets.push(id);
      // If journal entries were lost, the change logs that watches read are ended for all datasets, because any of them
      // may now have a gap (V20).
      for (const dataset of datasets) await endLogging(trees, dataset);
      return datasets;
    });
  }
}

/**
 * Asserts that an evicted member may be removed. Otherwise the removal would lose blocks, or add older items above
 * newer ones.
 */
async function assertRemovable({ members }: VolumeTrees, rid: bigint, replayed: MemberRecord): Promise<void> {
  const record = await members.get(rid);
  invariant(record?.isEvicted === true, "a member stays marked until its eviction removes it");
  invariant(record.journalEpoch === replayed.journalEpoch, "a marked member records no further flush");
  invariant((await members.grants(rid)).length === 0, "a member has no grant left at its removal");
}
