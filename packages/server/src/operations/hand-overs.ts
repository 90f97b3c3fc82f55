/*
 * Notices members that keep taking locks from each other (D2).
 *
 * Hand-overs are counted per dataset. Members that write at random into 256 ranges spend all their time on hand-overs, although each single
 * lock moves rarely.
 */
import { LOCK_PREFIX_BYTES } from "@holdfast/item-store/internal";
import type { LockRange } from "@holdfast/lock-protocol";
import { SILENCE_MS } from "./range-policy.ts";

/** This many consecutive hand-overs, each to a different member than the last, count as contention. */
const STREAK_MIN = 4;

/** A pause of this length between two hand-overs ends a streak. A hand-over itself may take any time. */
const PAUSE_MS = 300;

/**
 * On a slow device, a pause ends a streak only if it also lasts as long as this many hand-overs. Transactions wait for their other locks
 * in between.
 */
const PAUSE_HAND_OVERS = 4;

/** If the server writes a range for two members within this time, their reads should not take the lock from it. */
const SHIPPED_PAUSE_MS = 5000;

/**
 * Once writers in a dataset have taken locks back from readers this many times, each within `SILENCE_MS` of the last, that counts as
 * contention.
 */
const RETURNS_MIN = 3;

/** Ranges whose writer is remembered. Beyond this all are forgotten, which only delays a decision. */
const WRITERS_MAX = 65_536;

interface Writer {
  readonly rid: bigint;
  readonly atMs: number;
  /** The last other member that has requested READ since this write request. */
  reader?: bigint;
}

interface Streak {
  taker: bigint | undefined;
  count: number;
  pendingCount: number;
  /** When the streak ends, unless a hand-over is under way. */
  untilMs: number;
}

/** A request for WRITE. */
export interface HandOver {
  readonly isContended: boolean;
  /** Call it when the request is answered. */
  end(now: number): void;
}

export const NO_HAND_OVER: HandOver = { isContended: false, end: () => {} };

/** The hand-overs of one reign. */
export class HandOvers {
  readonly #isPresent: (rid: bigint) => boolean;
  readonly #writers: Map<string, Writer> = new Map();
  /** How often writers have taken locks back from readers, by the key prefix of the dataset. */
  readonly #returns: Map<string, { readonly count: number; readonly atMs: number }> = new Map();
  readonly #streaks: Map<string, Streak> = new Map();

  constructor(isPresent: (rid: bigint) => boolean) {
    this.#isPresent = isPresent;
  }

  /** A member asks for READ. */
  read(rid: bigint, { id }: LockRange): void {
    const writer = this.#writers.get(id);
    if (writer !== undefined && writer.rid !== rid && writer.rid !== -rid) writer.reader = rid;
  }

  /** A member asks for WRITE on a delegated range. A negated `rid` stands for the server on that member's behalf. */
  begin(rid: bigint, { id }: LockRange, now: number): HandOver {
    const writer = this.#writers.get(id);
    const family = id.slice(0, LOCK_PREFIX_BYTES - 1);
    if (this.#writers.size >= WRITERS_MAX)
      for (const map of [this.#writers, this.#streaks, this.#returns]) map.clear();
    this.#writers.set(id, { rid, atMs: now });
    const isReturn =
      writer?.reader !== undefined &&
      writer.reader !== rid &&
      now - writer.atMs < SILENCE_MS &&
      this.#isPresent(writer.reader);
    if (isReturn && this.#countReturn(family, now) >= RETURNS_MIN)
      return { ...NO_HAND_OVER, isContended: true };
    if (
      writer === undefined ||
      writer.rid === rid ||
      !this.#isPresent(writer.rid < 0n ? -writer.rid : writer.rid)
    )
      return NO_HAND_OVER;
    if (rid < 0n && writer.rid < 0n)
      return { ...NO_HAND_OVER, isContended: now - writer.atMs < SHIPPED_PAUSE_MS };
    const streak = this.#streaks.getOrInsertComputed(family, () => ({
      taker: undefined,
      count: 0,
      pendingCount: 0,
      untilMs: now,
    }));
    if (streak.pendingCount === 0 && now >= streak.untilMs) streak.count = 0;
    // Two overlapping hand-overs count as contention at once.
    if (streak.taker !== rid || streak.count === 0) streak.count += streak.pendingCount > 0 ? STREAK_MIN : 1;
    streak.taker = rid;
    streak.pendingCount += 1;
    const end = (endedMs: number): void => {
      streak.pendingCount -= 1;
      streak.untilMs = Math.max(
        streak.untilMs,
        endedMs + Math.max(PAUSE_MS, PAUSE_HAND_OVERS * (endedMs - now)),
      );
    };
    return { isContended: streak.count >= STREAK_MIN, end };
  }

  /** Forgets a range's writer, so that the first request after serving is no hand-over. */
  forget({ id }: LockRange): void {
    this.#writers.delete(id);
  }

  /**
   * Counts that a writer takes a lock back from readers. Each time costs the writer a flush and the readers their caches, so even rare
   * cases count.
   */
  #countReturn(family: string, now: number): number {
    const last = this.#returns.get(family);
    const count = last !== undefined && now - last.atMs < SILENCE_MS ? last.count + 1 : 1;
    this.#returns.set(family, { count, atMs: now });
    return count;
  }
}
