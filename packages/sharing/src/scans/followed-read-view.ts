/*
 * Captures a read view of ranges of which some are read from the server's feed (D41 in docs/internals/protocols/served-ranges.md).
 *
 * The member holds the locks of the other ranges from before it reads the feed until the capture, and applies no write of its own in
 * between. So the view is as of that reading. If this is not possible, the caller sends its read to the server, or takes the locks.
 */
import { defer } from "@holdfast/environment/internal";
import type { LockMode } from "@holdfast/lock-protocol";
import { equalBytes, type KeyRange } from "@holdfast/wire-format/internal";
import {
  type CachedRange,
  type Census,
  type HeldLocks,
  ReadView,
  type ReadViewSources,
  releaseAll,
  runOf,
} from "@holdfast/item-store/internal";
import type { Follower } from "../following/follower.ts";
import type { Locking } from "../routing/spans.ts";
import type { Following, Sight } from "../following/following.ts";

/**
 * The most attempts to capture a read view from the server's feed. A local write, a new manifest or the end of an
 * ephemeral item's owner invalidates an attempt.
 */
const ATTEMPTS_MAX = 3;

const NO_WANTS: ReadonlyMap<CachedRange, LockMode> = new Map();
const NO_LOCKS: HeldLocks = new Map();

/** The dependencies for capturing a read view, under locks or from the feed. */
export interface CaptureSources extends ReadViewSources {
  readonly follower: Follower;
  /** Takes the locks of ranges that are read, or none if one of them is served. */
  lockUnlessServed(call: Locking): Promise<HeldLocks | undefined>;
}

/** The ranges and the options of a read from the feed. */
export interface FollowedRead {
  /** The key ranges, each within one dataset. */
  readonly ranges: readonly KeyRange[];
  /** True if the read view must record which owners of ephemeral items are alive. */
  readonly needsCensus: boolean;
  readonly signal: AbortSignal | undefined;
}

/**
 * Captures a read view through the feed. Returns undefined at once if none of the ranges is followed, and resolves with
 * undefined if the capture fails.
 */
export function followedReadView(
  sources: CaptureSources,
  read: FollowedRead,
): Promise<ReadView | undefined> | undefined {
  const { follower, ranges } = sources;
  const { following } = follower;
  if (following === undefined) return undefined;
  const followed = new Set<CachedRange>();
  const rest: KeyRange[] = [];
  let hasOthers = false;
  for (const keys of read.ranges) {
    const whole = following.overlay.wholeOf(keys.start);
    if (whole !== undefined) {
      followed.add(whole);
      follower.scanned(whole, keys);
      continue;
    }
    rest.push(keys);
    const { first, last } = runOf(keys);
    const own = ranges.knownWithin(keys).filter((lock) => following.has(lock));
    hasOthers ||= own.length <= last - first;
    for (const lock of own) {
      followed.add(lock);
      follower.scanned(lock, keys);
    }
  }
  if (followed.size === 0) return undefined;
  return new Capture(sources, { following, followed: [...followed], hasOthers, read }).take(rest);
}

/** A read view of `keys`, which lie in one followed lock range or dataset, if the feed can be read synchronously. It has passed the check of the lease. */
export function tryFollowedReadView(
  sources: CaptureSources,
  lock: CachedRange,
  keys: KeyRange,
): ReadView | undefined {
  const { following } = sources.follower;
  const sight = following?.trySight();
  if (following === undefined || sight === undefined) return undefined;
  sources.follower.scanned(lock, keys);
  const read = { ranges: [keys], needsCensus: false, signal: undefined };
  return readViewAt(sources, { following, followed: [lock], hasOthers: false, read }, sight, undefined);
}

/** Captures the read view directly after the feed was read to its end. */
function readViewAt(
  sources: CaptureSources,
  { following, followed, hasOthers, read }: Subject,
  { nowMs }: Sight,
  census: Census | undefined,
): ReadView | undefined {
  const theirs = following.capture(followed, nowMs);
  if (theirs === undefined || sources.deadlines.overdueIn(read.ranges, nowMs) !== undefined) return undefined;
  const tables = hasOthers
    ? [...sources.memtables.tables.map((table) => table.snapshot()), ...theirs]
    : theirs;
  const origins = hasOthers ? undefined : following.overlay.tables;
  const overlay = { tables, origins, hasOwnedRows: following.overlay.hasOwnedRows };
  return new ReadView(sources, { nowMs, census, overlay }, read.signal);
}

interface Subject {
  readonly following: Following;
  readonly followed: readonly CachedRange[];
  /** True if some of the keys lie outside the followed ranges, so that the member needs their locks. */
  readonly hasOthers: boolean;
  readonly read: FollowedRead;
}

class Capture {
  readonly #sources: CaptureSources;
  readonly #subject: Subject;

  constructor(sources: CaptureSources, subject: Subject) {
    this.#sources = sources;
    this.#subject = subject;
  }

  /**
   * Captures a read view from the feed, while it holds the locks of the ranges that are not followed.
   *
   * @param scanned - The ranges whose datasets are not followed whole.
   */
  async take(scanned: readonly KeyRange[]): Promise<ReadView | undefined> {
    const { followed, hasOthers, read } = this.#subject;
    const call = { wanted: NO_WANTS, scanned, except: followed, signal: read.signal };
    const held = hasOthers ? await this.#sources.lockUnlessServed(call) : NO_LOCKS;
    if (held === undefined) return undefined;
    using _ = defer(() => releaseAll(held));
    for (let count = 0; count < ATTEMPTS_MAX; count += 1) {
      const readView = read.needsCensus ? await this.#withCensus() : await this.#look(undefined);
      if (readView !== "spoiled") return readView;
    }
    return undefined;
  }

  /**
   * Captures a read view from the feed, together with the set of live owners of ephemeral items. The server may
   * commit at any time, so the attempt counts only if that set is the same before and after the feed is read.
   */
  async #withCensus(): Promise<ReadView | "spoiled" | undefined> {
    const [{ lifetimes }, { signal }] = [this.#sources, this.#subject.read];
    const before = await lifetimes.census(signal);
    const readView = await this.#look(before);
    if (!(readView instanceof ReadView) || before.bytes === undefined) return undefined;
    const { bytes } = await lifetimes.census(signal);
    return bytes !== undefined && equalBytes(bytes, before.bytes) ? readView : "spoiled";
  }

  #look(census: Census | undefined): ReadView | undefined | Promise<ReadView | "spoiled" | undefined> {
    const sight = this.#subject.following.trySight();
    return sight === undefined
      ? this.#lookByRequest(census)
      : readViewAt(this.#sources, this.#subject, sight, census);
  }

  async #lookByRequest(census: Census | undefined): Promise<ReadView | "spoiled" | undefined> {
    const [{ memtables }, { following, hasOthers, read }] = [this.#sources, this.#subject];
    const [table, { rowCount }] = [memtables.active, memtables.active];
    const sight = await following.askForSight(read.signal);
    if (sight === undefined) return undefined;
    const hasWritten = hasOthers && (memtables.active !== table || table.rowCount !== rowCount);
    return hasWritten || !following.shows(sight)
      ? "spoiled"
      : readViewAt(this.#sources, this.#subject, sight, census);
  }
}
