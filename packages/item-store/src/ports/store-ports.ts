/*
 * What an item store needs of its member: a device, locks, space, the manifest, and two things of the server, the
 * check after a journal write and the recording of segments.
 */
import type { ManifestView } from "@holdfast/compaction";
import type { BlockDevice, BlockExtent, Clock, Random, RetiredOptions } from "@holdfast/environment";
import type { LockMode, LockRange } from "@holdfast/lock-protocol";
import type { SegmentRef } from "@holdfast/segment";
import type { KeyRange } from "@holdfast/wire-format";
import type { DatasetDirectory } from "./directory.ts";
import type { FollowPorts } from "./follow-ports.ts";
import type { JournalHalf } from "../types/journal-region.ts";
import type { LifetimePorts } from "../types/lifetimes.ts";
import type { CallMeter } from "../metering/call-meter.ts";
import type { PastPorts } from "./past-ports.ts";
import type { Procedure } from "./procedure.ts";
import type { Receipt } from "./receipt.ts";
import type { OperationExecutor } from "./executor-port.ts";
import type { OperateReply, OperateRequest, WakeReply, WakeRequest } from "./served-messages.ts";
import type { WatchPorts } from "./watch-ports.ts";
import type { CachedRange } from "../keys/lock-ranges.ts";

/** A lock that is held until it is released. */
export interface StoreLockHold {
  /** The grant's number: the `seq` of what is written under it. */
  readonly writeSeq: bigint;
  /** True while another member waits for this lock. */
  readonly isDemanded?: boolean;
  release(): void;
}

/** Cluster locks on key ranges. Holders at one member do not exclude each other; the store orders them itself. */
export interface StoreLocks {
  /** What is known to keep locks from being granted, for the errors of cancelled calls. */
  obstacle?(): string | undefined;
  /** The lock if this member has it already; no message, no wait. */
  tryAcquire(range: KeyRange, mode: LockMode): StoreLockHold | undefined;
  /** The lock, asked for if need be. Once it resolves, the manifest is at least as new as the grant. */
  acquire(range: KeyRange, mode: LockMode, signal?: AbortSignal): Promise<StoreLockHold>;
  /** Like {@link acquire}, for READ on a span; or the first bytes of the lock ranges in its way. Without it scans take single locks. */
  acquireSpan?(
    span: KeyRange,
    signal?: AbortSignal,
  ): Promise<StoreLockHold | { readonly obstacles: Uint8Array }>;
}

/** A server that executes operations on contended ranges. */
export interface StoreServer {
  /** Like {@link StoreLocks.acquire}; undefined if the range is served. */
  acquireUnlessServed(
    range: LockRange,
    mode: LockMode,
    signal?: AbortSignal,
  ): Promise<StoreLockHold | undefined>;
  /** Sends an operation, and repeats it at later servers until one answers. */
  operate(request: OperateRequest): Promise<OperateReply>;
  /** Waits until the server wakes this member, or for some time. It rejects only when the membership has ended. */
  awaitWake?(request: WakeRequest): Promise<WakeReply>;
  /** The factor by which turns and other times of policy are longer, because the server is starved. Default 1. */
  readonly slowdown?: number;
  /** True if this member is the server and serves the range. */
  isServedHere(range: LockRange): boolean;
  /** Called once, with the means to execute operations of other members in this store. */
  offer(executor: OperationExecutor): void;
  /** Called when a slot has shown the outcome of a write that the server of `term` did not answer. */
  onResolved?(facts: { readonly term: bigint; readonly wasExecuted: boolean }): void;
}

/** A run of blocks. */
export interface StoreExtent extends BlockExtent {}

/** How long this member may trust the locks it has cached; looked at after the data was fetched. */
export interface StoreLease {
  /** True while no server can have given this member's locks to others. */
  readonly isValid: boolean;
  /** Resolves when it is valid (again); rejects when it never will be. */
  valid(signal?: AbortSignal): Promise<void>;
}

/** The member's own free blocks. */
export interface StoreSpace {
  /**
   * Takes a run of `blocks` blocks, or fewer if no such run is free, or more.
   *
   * @throws an error with code `ERR_HOLDFAST_NO_SPACE` when there is none: the flush that wanted it is tried again.
   */
  take(blocks: number): Promise<StoreExtent>;
  /** Takes a run of at least `blocks`, also from a reserve: for an item that fits no run of {@link take}. Throws like that. */
  takeRun?(blocks: number): Promise<StoreExtent>;
  /** Gives blocks back that nothing refers to and no write is in flight to. */
  put(extent: StoreExtent): void;
  /** Returns blocks where a failed write may still land. Without this method such blocks are left for their grantor to recover. */
  abandon?(extent: StoreExtent): void;
}

/** Free blocks that can also be requested in advance. */
export interface StorePool extends StoreSpace {
  /** Blocks that {@link take} can give without a request to the server. */
  readonly freeBlocks: number;
  /**
   * Resolves when at least so many blocks were at hand.
   *
   * @throws an error with code `ERR_HOLDFAST_NO_SPACE` when the volume has too few.
   */
  ensure(blocks: number): Promise<void>;
  /** Like {@link freeBlocks}, but only of runs of at least twice `endBlocks`, and without `endBlocks` at the end of each. */
  blocksInLongRuns?(endBlocks: number): number;
  /** Like {@link ensure}, for {@link blocksInLongRuns}. Without these two methods all runs count as long. */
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

/** What reads need of a manifest: the segments that may hold a key or keys of a range, newest first. */
export type StoreManifestView = Pick<ManifestView, "sourcesFor" | "sourcesIn"> &
  Partial<Pick<ManifestView, "walksIn" | "has" | "blocks">>;

/** What the world gives an item store. */
export interface StorePorts extends RetiredOptions {
  /** Without it, a catalog keeps the names of datasets as items. */
  readonly directory?: DatasetDirectory | undefined;
  readonly device: BlockDevice;
  readonly fsid: bigint;
  /** This member. */
  readonly rid: bigint;
  readonly clock: Clock;
  readonly random: Random;
  readonly locks: StoreLocks;
  /** Without it every call takes its locks. */
  readonly server?: StoreServer;
  /** What this store runs for the requests of other members while it serves them. */
  readonly procedure?: Procedure;
  /** Measures the calls of a store that has a server. */
  readonly meter?: CallMeter;
  /** Without it the store has no snapshots. */
  readonly past?: PastPorts;
  /** Without it no item gets a lifetime. */
  readonly lifetimes?: LifetimePorts;
  /** Without it the store has no watches. It needs `server`. */
  readonly watch?: WatchPorts;
  /** Without it every read of a served range is shipped. It needs `server`. */
  readonly following?: FollowPorts;
  readonly lease: StoreLease;
  readonly space: StorePool;
  /** The newest committed manifest that this member knows. */
  manifest(): { readonly version: bigint; readonly view: StoreManifestView };
  /** Fetches the newest committed manifest from the server. */
  refreshManifest(): Promise<void>;
  /**
   * Asks the server to hand out these blocks last, in place of those of the call before. Resolves when {@link manifest} lacks all segments
   * whose blocks it may have handed out earlier. Without it a long scan fails as soon as the space of a segment is used again.
   */
  spareBlocks?(extents: readonly StoreExtent[]): Promise<void>;
  /**
   * The read half of announce-then-read after a journal write: resolves if this member was not evicted before the
   * write was done; waits through a fail-over. A rejection ends the store.
   */
  checkCommitted(): Promise<void>;
  /**
   * Called once, when the store ends with `failure`. The writes that may have taken effect then wait for the receipt instead of failing.
   * If it rejects, their outcome is unknown. Any other error of a write, except a cancellation, means that nothing was written.
   *
   * @param slots - Those of the unanswered writes.
   */
  claimReceipt?: ((failure: unknown, slots: readonly number[]) => Promise<Receipt>) | undefined;
  /**
   * The newest cut that this member knows; it never falls. It is at least that of the last {@link checkCommitted} and of each lock that
   * was granted. Always 0 by default.
   */
  cut?(): number;
  /**
   * Moves half the journal, of which no item is needed, to another place: a write there may still land, or it is too short.
   *
   * Without it no journal write is sent twice: where the device would have to, it fails.
   *
   * @param lengthBlocks - Length of the new place; that of the old one by default.
   * @throws an error with code `ERR_HOLDFAST_NO_SPACE` when there is no such place now: it is tried again.
   */
  moveJournal?(half: JournalHalf, lengthBlocks?: number): Promise<JournalHalf>;
  /** Like {@link moveJournal}, to a run of {@link StoreSpace.takeRun}. With it, other writes go on while such a run is waited for. */
  moveJournalTo?(half: JournalHalf, run: StoreExtent): Promise<JournalHalf>;
  /**
   * Gives half the journal, of which no item is needed, about another length: a shorter one where it is, a longer one elsewhere.
   * The store can do without, so it neither waits for blocks nor takes them where they are scarce.
   *
   * @returns The half as it is now, which may be as before.
   */
  resizeJournal?(half: JournalHalf, lengthBlocks: number): Promise<JournalHalf>;
  /** Blocks that half the journal may have now while its entries are short; 0 if it should keep its usual length. */
  sparseHalfBlocks?(): number;
  /** Commits level-0 segments and the epoch that they hold, exactly once; afterwards {@link manifest} has them. */
  recordSegments(segments: readonly SegmentRef[], journalEpoch: bigint): Promise<void>;
  /** A segment is not what was written. It is damaged if the newest manifest has it. */
  reportDamage?(segment: bigint): void;
  /** Identity for a new segment; rises. */
  nextSegmentId(): bigint;
  /** The server's term, for the seals of what is written. */
  term(): bigint;
}

/** The locks that a transaction holds. */
export type HeldLocks = ReadonlyMap<CachedRange, StoreLockHold>;
