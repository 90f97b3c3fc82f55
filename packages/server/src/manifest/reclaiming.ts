/*
 * Frees space for requests that find no free blocks. Each waits for one attempt (a *round*): members flush the writes
 * that hide older items and return unused blocks, then rewrites free as much as they can. A round lasts as long as it
 * makes progress, that is, as long as compaction jobs end.
 */
import type { Cancel } from "@holdfast/environment";
import { Command, EMPTY_BODY } from "@holdfast/volume/internal";
import type { CompactorOptions } from "./compactor-options.ts";

/** Interval at which members are asked to make room while free space is short. */
const ASK_AGAIN_MS = 3000;

/**
 * An attempt to free space ends if no compaction job has ended for this long. The longest job takes less, even on a
 * slow disk.
 */
const STALL_MS = 30_000;

/**
 * An attempt to free space that frees nothing ends after this time in any case, because other writers and backups may
 * cause compaction jobs for ever.
 */
const ROUND_MS_MAX = 60_000;

/**
 * A request for blocks counts compaction as making progress if a job has ended within this time, even before the
 * request came, because one write may make several requests.
 */
const RECENT_MS = 2000;

/** A warning is logged when a request has waited this long for free blocks. */
const NOTABLE_MS = 10_000;

/** After an attempt to free space has freed nothing, another attempt is assumed to be useless for this long. */
const FUTILE_MS = 3000;

/** Longest wait for a member that was asked to make room. */
const MAKE_ROOM_MS = 3000;

/**
 * After a writer has got blocks, the volume is not reported as full for this long, unless it refuses a writer. The
 * members are asked to make room meanwhile.
 */
const SERVED_MS = ASK_AGAIN_MS + RECENT_MS;

/** The callbacks through which an attempt to free space reaches the planner of compactions. */
export interface ReclaimingPlanner {
  readonly lookForWork: () => void;
  /** True while a plan or a job may still free blocks. */
  readonly mayGain: () => boolean;
  /** Grows a folder, and resolves with false if that was refused. Undefined if space is to be reclaimed instead. */
  readonly grow: () => Promise<boolean> | undefined;
  /** Resolves when a compaction job starts or ends, when the plans change, or when `wake` is called. */
  readonly change: () => Promise<void>;
  readonly wake: () => void;
}

/** The state of one request that waits for free blocks, kept across all attempts to free space for it. */
export class SpaceWait {
  sinceMs: number = Infinity;
  /** The most blocks that were free while this request waited for space. */
  freeBlocksMax: number = 0;
  /** The number of failed attempts since `freeBlocksMax` last rose. */
  vainCount: number = 0;
}

/** Runs a server's attempts to free space for waiting requests, and judges whether the volume is full. */
export class Reclaiming {
  readonly #options: CompactorOptions;
  readonly #planner: ReclaimingPlanner;
  /** Counts how often blocks were freed. */
  #gainCount = 0;
  #progressMs = Number.NEGATIVE_INFINITY;
  #toldMs = Number.NEGATIVE_INFINITY;
  /**
   * The last attempt to free space that freed nothing: {@link #gainCount} at that time, and until when further attempts
   * count as useless.
   */
  #futileRound: { readonly gainCount: number; readonly untilMs: number } | undefined;
  /** True from when the volume is found full until it has room again, or a writer has got blocks. */
  #isFull = false;
  #servedMs = Number.NEGATIVE_INFINITY;
  /** Requests that wait for blocks. */
  #wantedCount = 0;
  #makingRoom: { readonly asked: PromiseWithResolvers<void>; readonly done: Promise<void> } | undefined;
  #askAgain: Cancel | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(options: CompactorOptions, planner: ReclaimingPlanner) {
    this.#options = options;
    this.#planner = planner;
  }

  /** True while a request waits for blocks. */
  get isWanted(): boolean {
    return this.#wantedCount > 0;
  }

  /** Blocks have come free. */
  gained(): void {
    this.#gainCount += 1;
    this.progressed();
  }

  /** Notes that a compaction job has ended. Even one that frees nothing counts as progress, because it leaves fewer segments to try. */
  progressed(): void {
    this.#progressMs = this.#options.clock.now();
  }

  /** True if a waiting request can expect blocks soon. */
  isPromising({ sinceMs }: SpaceWait): boolean {
    const nowMs = this.#options.clock.now();
    const isStalled = nowMs - Math.max(sinceMs, this.#progressMs) >= STALL_MS;
    return !isStalled && (this.#isAtWork || this.#progressMs > Math.min(sinceMs, nowMs - RECENT_MS));
  }

  get #isAtWork(): boolean {
    return this.#planner.mayGain() || this.#options.isSpaceComing();
  }

  /** Forgets that the last attempt to free space freed nothing, because the next one may succeed. */
  forgetFutility(): void {
    this.#futileRound = undefined;
  }

  stop(error: unknown): void {
    this.#failure ??= { error };
    this.#askAgain?.();
    this.#makingRoom?.asked.resolve();
  }

  /**
   * Makes one attempt to free space for a request that found no free blocks. Resolves with true as soon as blocks were
   * freed, with false if none were.
   *
   * @param isForFlush - True if a member needs the blocks for a flush. The attempt then must not wait for members to
   * flush.
   */
  async reclaim(isForFlush: boolean, wait: SpaceWait = new SpaceWait()): Promise<boolean> {
    const { clock, committer } = this.#options;
    const { freeBlocks } = committer.committed.free;
    wait.sinceMs = Math.min(wait.sinceMs, clock.now());
    if (freeBlocks > wait.freeBlocksMax) wait.vainCount = 0;
    wait.freeBlocksMax = Math.max(wait.freeBlocksMax, freeBlocks);
    const before = this.#gainCount;
    // Blocks that the latest changes freed become available with their commit.
    if (await committer.settleFreed()) return true;
    if ((await this.#options.shrinkCaches?.()) === true) return true;
    const growing = this.#planner.grow();
    if (growing !== undefined && (await growing)) return true;
    const beganMs = clock.now();
    this.#wantedCount += 1;
    this.#options.onSpaceWanted?.();
    try {
      if (!isForFlush) await this.#makeRoom();
      this.#planner.lookForWork();
      while (this.#failure === undefined && this.#gainCount === before && this.#isAtWork) {
        const endMs = Math.min(Math.max(beganMs, this.#progressMs) + STALL_MS, beganMs + ROUND_MS_MAX);
        if (clock.now() >= endMs) break;
        this.#tellIfLong(wait.sinceMs);
        const cancel = clock.at(Math.min(endMs, clock.now() + NOTABLE_MS), this.#planner.wake);
        await this.#planner.change();
        cancel();
      }
    } finally {
      this.#wantedCount -= 1;
    }
    if (this.#failure !== undefined) throw this.#failure.error;
    const isGain = this.#gainCount !== before;
    if (isGain || isForFlush) return isGain;
    this.#futileRound = { gainCount: before, untilMs: clock.now() + FUTILE_MS };
    this.#isFull = true;
    return false;
  }

  /** Notes that a writer has got blocks for new data, so the volume is not full. */
  served(): void {
    this.#isFull = false;
    this.#servedMs = this.#options.clock.now();
  }

  /** A member has been told that there is no space. */
  refused(): void {
    this.#isFull = true;
  }

  /**
   * Decides whether the volume counts as full, given whether it lacks room now. Compaction jobs may still free blocks,
   * and so may the next flush of a writer. So it becomes full only once no job can free more, and no writer has got
   * blocks lately. It then stays full until there is room, even while new jobs run, because a full volume starts jobs
   * again and again.
   */
  judge(lacksRoom: boolean): boolean {
    const isAtRest = !this.#planner.mayGain() && this.#options.clock.now() - this.#servedMs >= SERVED_MS;
    return (this.#isFull = lacksRoom && (this.#isFull || isAtRest));
  }

  #tellIfLong(sinceMs: number): void {
    const { clock, log } = this.#options;
    const nowMs = clock.now();
    if (nowMs - Math.max(sinceMs, this.#toldMs) < NOTABLE_MS) return;
    this.#toldMs = nowMs;
    const waitsFor = this.#planner.mayGain() ? "merges" : "the space of ended members or deleted objects";
    const facts = { event: "space.awaited", waitedMs: Math.round(nowMs - sinceMs), waitsFor };
    log.warn(facts, "the volume is full, and a write waits while space is reclaimed");
  }

  /** True if a recent attempt to free space freed nothing, and no block has been freed since. */
  get isFutile(): boolean {
    if (this.#futileRound === undefined) return false;
    const { gainCount, untilMs } = this.#futileRound;
    return gainCount === this.#gainCount && this.#options.clock.now() < untilMs;
  }

  /** Asks members periodically to make room while space is short, so that requests need not wait for it. */
  askSoon(): void {
    const { clock } = this.#options;
    if (this.#askAgain !== undefined || this.#failure !== undefined) return;
    this.#askAgain = clock.at(clock.now() + ASK_AGAIN_MS, () => {
      this.#askAgain = undefined;
      this.#options.onSpaceWanted?.();
      void this.#makeRoom().then(() => this.#planner.lookForWork());
    });
  }

  /**
   * Asks members to flush the writes that hide older items and to return unused blocks. Concurrent callers share one
   * set of requests.
   */
  #makeRoom(): Promise<void> {
    if (this.#makingRoom !== undefined) return this.#makingRoom.done;
    const { clock, call, workers } = this.#options;
    const asked = Promise.withResolvers<void>();
    const members = workers();
    let leftCount = members.length;
    const cancel = clock.at(clock.now() + MAKE_ROOM_MS, () => asked.resolve());
    const done = asked.promise.then(() => {
      cancel();
      this.#makingRoom = undefined;
    });
    this.#makingRoom = { asked, done };
    if (leftCount === 0) asked.resolve();
    for (const member of members)
      call(member, Command.makeRoom, EMPTY_BODY, () => {
        leftCount -= 1;
        if (leftCount === 0) asked.resolve();
      });
    return done;
  }
}
