/*
 * A request that finds no blocks waits for one round of reclaiming: members flush the writes that hide older items and return unused
 * blocks, then rewrites free as much as they can.
 */
import { type Cancel, type Deferred, deferred } from "@holdfast/environment";
import { Command, EMPTY_BODY } from "@holdfast/volume/internal";
import type { CompactorOptions } from "./compactor-options.ts";

/** Interval at which members are asked to make room while free space is short. */
const ASK_AGAIN_MS = 3000;

/** Longest wait of a request for one round of reclaiming, regardless of the members. */
const RECLAIM_MS = 10_000;

/** How long after a round without gain another round is assumed to be useless. */
const FUTILE_MS = 3000;

/** Longest wait for a member that was asked to make room. */
const MAKE_ROOM_MS = 3000;

/** The callbacks through which a round of reclaiming reaches the planner. */
export interface ReclaimingPlanner {
  readonly lookForWork: () => void;
  /** True while a plan or a job may still free blocks. */
  readonly mayGain: () => boolean;
  /** Resolves at the next change of jobs or plans, or at `wake`. */
  readonly change: () => Promise<void>;
  readonly wake: () => void;
}

/** The rounds of one server. */
export class Reclaiming {
  readonly #options: CompactorOptions;
  readonly #planner: ReclaimingPlanner;
  /** Counts how often blocks were freed. */
  #gainCount = 0;
  /** The last round without gain: {@link #gainCount} at that time, and when this finding expires. */
  #futileRound: { readonly gainCount: number; readonly untilMs: number } | undefined;
  /** Requests that wait for blocks. */
  #wantedCount = 0;
  #makingRoom: { readonly asked: Deferred<void>; readonly done: Promise<void> } | undefined;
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
  }

  /** Forgets that the last round freed nothing, because the next one may succeed. */
  forgetFutility(): void {
    this.#futileRound = undefined;
  }

  stop(error: unknown): void {
    this.#failure ??= { error };
    this.#askAgain?.();
    this.#makingRoom?.asked.resolve();
  }

  /**
   * Runs a round of reclaiming for a request that found no free blocks. Resolves with true as soon as blocks were freed, with false if the
   * round freed none.
   *
   * @param isForFlush - True if a member needs the blocks for a flush. The round then must not wait for members to flush.
   */
  async reclaim(isForFlush: boolean): Promise<boolean> {
    const { clock, committer, isSpaceComing } = this.#options;
    const before = this.#gainCount;
    // Blocks that the latest changes freed become available with their commit.
    if (await committer.settleFreed()) return true;
    if ((await this.#options.shrinkCaches?.()) === true) return true;
    const deadline = clock.now() + RECLAIM_MS;
    const cancel = clock.at(deadline, () => this.#planner.wake());
    this.#wantedCount += 1;
    this.#options.onSpaceWanted?.();
    try {
      if (!isForFlush) await this.#makeRoom();
      this.#planner.lookForWork();
      while (
        this.#failure === undefined &&
        this.#gainCount === before &&
        clock.now() < deadline &&
        (this.#planner.mayGain() || isSpaceComing())
      )
        await this.#planner.change();
    } finally {
      this.#wantedCount -= 1;
      cancel();
    }
    if (this.#failure !== undefined) throw this.#failure.error;
    const isGain = this.#gainCount !== before;
    if (!isGain && !isForFlush) this.#futileRound = { gainCount: before, untilMs: clock.now() + FUTILE_MS };
    return isGain;
  }

  /** True if a recent round freed nothing, and no block has been freed since. */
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

  /** Asks members to flush the writes that hide older items and to return unused blocks. Concurrent callers share one round. */
  #makeRoom(): Promise<void> {
    if (this.#makingRoom !== undefined) return this.#makingRoom.done;
    const { clock, call, workers } = this.#options;
    const asked = deferred<void>();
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
