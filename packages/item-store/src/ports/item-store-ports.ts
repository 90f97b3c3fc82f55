/*
 * The services that an item store needs from its member: a device, locks, space and the manifest. Two more involve the
 * server: the check after a journal write, and the recording of segments.
 */
import type { ManifestView } from "@holdfast/compaction";
import type { BlockDevice, BlockExtent, Clock, Random } from "@holdfast/environment";
import type { LockMode, LockRange } from "@holdfast/lock-protocol";
import type { SegmentRef } from "@holdfast/segment";
import type { KeyRange } from "@holdfast/wire-format";
import type { DatasetDirectory } from "./directory.ts";
import type { FollowPorts } from "./follow-ports.ts";
import type { JournalHalf } from "../types/journal-region.ts";
import type { LifetimePorts } from "../types/lifetimes.ts";
import type { CallMeter } from "../metering/call-meter.ts";
import type { LaneRequest, LaneVerdict } from "./lane-frames.ts";
import type { PastPorts } from "./past-ports.ts";
import type { EnclosedProcedure, Procedure } from "./procedure.ts";
import type { Receipt } from "./receipt.ts";
import type { OperationExecutor } from "./executor-port.ts";
import type { OperateReply, OperateRequest, WakeReply, WakeRequest } from "./served-messages.ts";
import type { WatchPorts } from "./watch-ports.ts";
import type { CachedRange } from "../keys/lock-ranges.ts";

/** A lock that is held until it is released. */
export interface ItemStoreLockHold {
  /** The number of the grant. Items written under this lock get it as their `seq`. */
  readonly writeSeq: bigint;
  /** True while another member waits for this lock. */
  readonly isDemanded?: boolean;
  release(): void;
}

/** Cluster locks on key ranges. Holders at one member do not exclude each other; the store orders them itself. */
export interface ItemStoreLocks {
  /** Describes any known reason why locks are not being granted. The errors of cancelled calls include this text. */
  obstacle?(): string | undefined;
  /** Returns the lock if this member already has it. The call sends no message and does not wait. */
  tryAcquire(range: KeyRange, mode: LockMode): ItemStoreLockHold | undefined;
  /** True if {@link tryAcquire} would give READ. A synchronous read needs no hold, because no lock is given away before it ends. */
  mayRead?(range: KeyRange): boolean;
  /** Acquires the lock, with a request to the server if necessary. When the call resolves, the manifest is at least as new as the grant. */
  acquire(range: KeyRange, mode: LockMode, signal?: AbortSignal): Promise<ItemStoreLockHold>;
  /**
   * Acquires READ on a span, or returns the lock ranges that conflict with it, each as the first byte of its user keys.
   * Without this method, scans lock each range separately.
   */
  acquireSpan?(
    span: KeyRange,
    signal?: AbortSignal,
  ): Promise<ItemStoreLockHold | { readonly obstacles: Uint8Array }>;
}

/** A server that executes operations on contended ranges. */
export interface ItemStoreServer {
  /** Like {@link ItemStoreLocks.acquire}; undefined if the range is served. */
  acquireUnlessServed(
    range: LockRange,
    mode: LockMode,
    signal?: AbortSignal,
  ): Promise<ItemStoreLockHold | undefined>;
  /** Sends an operation, and retries it after each fail-over until a server answers. */
  operate(request: OperateRequest): Promise<OperateReply>;
  /** Waits until the server wakes this member, or for some time. It rejects only when the membership has ended. */
  awaitWake?(request: WakeRequest): Promise<WakeReply>;
  /**
   * The factor by which reservations of keys and other policy intervals are lengthened while the server is short of
   * processor time. Default: 1.
   */
  readonly slowdown?: number;
  /** True if the server serves whole datasets, as it does in a folder (D48). */
  readonly servesDatasets?: boolean | undefined;
  /** True if this member is the server and serves the range. */
  isServedHere(range: LockRange): boolean;
  /**
   * Called once, to hand over the executor with which this store runs other members' operations while its member is the
   * server.
   */
  offer(executor: OperationExecutor): void;
  /**
   * Called after a fail-over, when the stored result of a write that the server of `term` did not answer has shown
   * whether that server executed it.
   */
  onResolved?(facts: { readonly term: bigint; readonly wasExecuted: boolean }): void;
}

/** The transport for the lane, the fast path of plain writes to the server. */
export interface ItemStoreLane {
  /** True if writes may take the lane to the server. False while this member is the server itself. */
  readonly isOpen: boolean;
  /**
   * Sends a batch of writes for the server of the request's term to execute once, and resolves with their outcomes.
   * Undefined means that a later server has answered instead. One request is in flight at a time.
   */
  send(request: LaneRequest): Promise<readonly LaneVerdict[] | undefined>;
}

/** A run of blocks. */
export interface ItemStoreExtent extends BlockExtent {}

/** The time during which this member may trust its cached locks. The store checks the lease after it has fetched the data. */
export interface ItemStoreLease {
  /** True while no server can have given this member's locks to others. Reading this may cost a read of the volume. */
  readonly isValid: boolean;
  /** Resolves when the lease is valid. Rejects if the lease can never become valid again. */
  valid(signal?: AbortSignal): Promise<void>;
  /**
   * Runs synchronous reads during which the lease counts as valid without a check, and checks it once afterwards.
   * Undefined if that check fails.
   */
  withOneCheck?<T>(reads: () => T): T | undefined;
}

/** The member's own free blocks. */
export interface ItemStoreSpace {
  /**
   * Allocates a run of about `blocks` blocks. The run may be longer, or shorter if no run of that length is free.
   *
   * @throws an error with code `ERR_HOLDFAST_NO_SPACE` when no run is free. The flush that needed the run is retried.
   */
  take(blocks: number): Promise<ItemStoreExtent>;
  /** Allocates at least `blocks` contiguous blocks, from a reserve if necessary, for an item that fits no run of {@link take}. Throws like `take`. */
  takeRun?(blocks: number): Promise<ItemStoreExtent>;
  /** Returns blocks to the pool. They must be unreferenced, and no write to them may be in flight. */
  put(extent: ItemStoreExtent): void;
  /**
   * Gives up blocks that a failed write may still reach, so that they are not reused. Without this method such blocks
   * are left for whoever granted them to recover.
   */
  abandon?(extent: ItemStoreExtent): void;
}

/** Free blocks that can also be requested in advance. */
export interface ItemStorePool extends ItemStoreSpace {
  /** Blocks that {@link take} can give without a request to the server. */
  readonly freeBlocks: number;
  /**
   * Resolves once the pool has held at least `blocks` free blocks.
   *
   * @throws an error with code `ERR_HOLDFAST_NO_SPACE` when the volume has too few.
   */
  ensure(blocks: number): Promise<void>;
  /**
   * Counts those of the {@link freeBlocks} that lie in runs of at least twice `endBlocks`, leaving out `endBlocks` at
   * the end of each run.
   */
  blocksInLongRuns?(endBlocks: number): number;
  /**
   * Like {@link ensure}, but counts only free blocks in long contiguous runs, as {@link blocksInLongRuns} does. If a
   * pool lacks these two methods, all its runs count as long.
   */
  ensureLongRuns?(blocks: number, endBlocks: number): Promise<void>;
  /**
   * Like {@link ensure}, for deletions in these datasets. It may answer "needless" instead if none of them has a snapshot or a bookmark.
   * Without this method no deletion reserves blocks.
   */
  ensureForDeletions?(blocks: number, datasets: readonly bigint[]): Promise<"ensured" | "needless">;
  /**
   * Asks the server, without waiting for space, whether a request of this member waits there because the volume is full.
   *
   * @throws an error with code `ERR_HOLDFAST_NO_SPACE` if so.
   */
  checkShortage?(): Promise<void>;
  /** Returns all blocks beyond `keptBlocks`. Called when the store writes little. */
  release?(keptBlocks: number): Promise<void>;
}

/** The external services that an item store depends on. */
export interface StorePorts {
  /** The directory of datasets. Without it, a catalog stores the names of datasets as items. */
  readonly directory?: DatasetDirectory | undefined;
  readonly device: BlockDevice;
  readonly fsid: bigint;
  /** The id of this member. */
  readonly rid: bigint;
  readonly clock: Clock;
  readonly random: Random;
  readonly locks: ItemStoreLocks;
  /** Access to the server for served ranges. Without this port, every call acquires its own locks. */
  readonly server?: ItemStoreServer;
  /** Without this port, no call takes the lane. Requires `server`. */
  readonly lane?: ItemStoreLane;
  /** The procedure that this store runs for requests of other members while it serves them. */
  readonly procedure?: Procedure;
  /** Without this port, transactions cannot enclose requests. */
  readonly enclosedProcedure?: EnclosedProcedure;
  /** True while writes that are marked as relaxed need not wait for the device. That needs a device that `isCached`. */
  readonly mayRelax?: () => boolean;
  /** Measures the calls of a store that has a server. */
  readonly meter?: CallMeter;
  /** The port for snapshots and bookmarks. Without it, the store has none. */
  readonly past?: PastPorts;
  /** Without this port, items cannot have lifetimes. */
  readonly lifetimes?: LifetimePorts;
  /** Without this port, the store has no watches. Requires `server`. */
  readonly watch?: WatchPorts;
  /** Without this port, every read of a served range is sent to the server. Requires `server`. */
  readonly following?: FollowPorts;
  readonly lease: ItemStoreLease;
  readonly space: ItemStorePool;
  /** The newest committed manifest that this member knows. */
  manifest(): { readonly version: bigint; readonly view: ManifestView };
  /** Sets the one function that is called whenever {@link manifest} has changed. Without it, caches grow to their limits. */
  onManifest?(listener: () => void): void;
  /** Fetches the newest committed manifest from the server. */
  refreshManifest(): Promise<void>;
  /**
   * Asks the server to allocate these blocks last; replaces the previous request. Resolves when {@link manifest} no longer lists any segment whose
   * blocks the server may already have reallocated. Without this method, a long scan fails as soon as a segment's space is reused.
   */
  spareBlocks?(extents: readonly ItemStoreExtent[]): Promise<void>;
  /**
   * The check after a journal write (the second step of announce-then-read). It resolves if this member was not evicted
   * before the write was done, and waits through a fail-over. A rejection ends the store.
   */
  checkCommitted(): Promise<void>;
  /**
   * Fetches the receipt, which tells which of an evicted member's last writes took effect. It is called once, when the
   * store ends with `failure`, and writes that may have taken effect wait for it. If it rejects, their outcome is
   * unknown. Any other error of a write, except a cancellation, means that nothing was written.
   * @param slots - The slots (outcome records) of the shipped writes that got no answer.
   */
  expectReceipt?: ((failure: unknown, slots: readonly number[]) => Promise<Receipt>) | undefined;
  /**
   * The newest cut that this member knows; it never falls. It is at least that of the last {@link checkCommitted} and of each lock that
   * was granted. Always 0 by default.
   */
  cut?(): number;
  /**
   * Moves a journal half whose items are no longer needed, because a pending write may still reach its blocks or because the half is too short.
   *
   * Without this method, a journal write is never sent twice: a write that the device would have to repeat fails instead.
   *
   * @param lengthBlocks - Length of the new place; that of the old one by default.
   * @throws an error with code `ERR_HOLDFAST_NO_SPACE` when no such place is free. The move is retried.
   */
  moveJournal?(half: JournalHalf, lengthBlocks?: number): Promise<JournalHalf>;
  /** Like {@link moveJournal}, but to a run from {@link ItemStoreSpace.takeRun}. This lets other writes continue while the store waits for the run. */
  moveJournalTo?(half: JournalHalf, run: ItemStoreExtent): Promise<JournalHalf>;
  /**
   * Resizes a journal half whose items are no longer needed to about `lengthBlocks`. The half shrinks in place, or moves in order to grow. Resizing
   * is optional, so the call neither waits for blocks nor takes them when they are scarce.
   *
   * @returns The resulting half, which may be unchanged.
   */
  resizeJournal?(half: JournalHalf, lengthBlocks: number): Promise<JournalHalf>;
  /**
   * The length in blocks to which a journal half may now grow while its entries are short, each using only part of a
   * block. 0 means that it should keep its usual length.
   */
  sparseHalfBlocks?(): number;
  /** Commits level-0 segments and the epoch that they hold, exactly once; afterwards {@link manifest} has them. */
  recordSegments(segments: readonly SegmentRef[], journalEpoch: bigint): Promise<void>;
  /** Called for each key that is written under a cut above 0, before its write is answered. */
  noteWrite?(key: Uint8Array, cut: number): void;
  /** Reports that a segment differs from the data that was written. The segment is damaged if the newest manifest still lists it. */
  reportDamage?(segment: bigint): void;
  /** Returns the id for a new segment. Ids increase. */
  nextSegmentId(): bigint;
  /** The server's term, which is stored in the seal of each written block. */
  term(): bigint;
}

/** The locks that a transaction holds. */
export type HeldLocks = ReadonlyMap<CachedRange, ItemStoreLockHold>;
