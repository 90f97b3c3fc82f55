/*
 * Reads under the server's locks, from one feed (docs/internals/protocols/served-ranges.md).
 *
 * A read needs a look (one reading of the feed to its end) that began after the call (D33). Its result is valid only if, after its data
 * was fetched, the lease still runs and this member has not reported to a later server (D34).
 */
import { cancellable } from "@holdfast/environment/internal";
import { type SegmentRef, StaleSegmentError } from "@holdfast/segment";
import type { Key, KeyRange } from "@holdfast/wire-format";
import {
  type CachedRange,
  type FeedStart,
  type FollowPorts,
  LOCK_PREFIX_BYTES,
  type LockRanges,
  type Lookup,
  overlapOf,
  type ReadCache,
  Reads,
  type ReadViewTable,
  type SegmentLookup,
  type StorePorts,
  UNKNOWN,
} from "@holdfast/item-store/internal";
import { FeedReader } from "./feed-reader.ts";
import { Overlay } from "./overlay.ts";

/**
 * How often a follower tries to read the feed without the wall clock ticking meanwhile. After that many failures, it
 * asks the server for the time.
 */
const TIMED_LOOKS_MAX = 3;

/** The dependencies of {@link Following}. */
export interface FollowingSources {
  readonly ports: StorePorts;
  readonly link: FollowPorts;
  readonly ranges: LockRanges;
  readonly segments: SegmentLookup;
  readonly cache: ReadCache;
  /** Called when the feed has ended for this member, or cannot be read. */
  onEnd(error?: unknown): void;
}

/** The result of one reading of the feed to its end, which was at `position`. */
export interface Sight {
  readonly position: number;
  /** The wall-clock time at which the feed was read to its end. */
  readonly nowMs: number;
  /**
   * The version of this member's manifest just before it read the feed. A later manifest may contain writes that were
   * not yet in the feed then.
   */
  readonly version: bigint;
}

/** One feed, as one member follows it. */
export class Following {
  readonly feed: bigint;
  readonly overlay: Overlay;
  /** The reading of the feed that the current synchronous reads share. Their scans use its time to decide which items have expired. */
  sharedSight: Sight | undefined;
  readonly #sources: FollowingSources;
  readonly #reader: FeedReader;
  readonly #reads: Reads;
  /** The next reading of the feed, and the next request for it. Callers can share each until it has begun. */
  #nextLook: Promise<boolean> | undefined;
  #nextRequest: Promise<Sight | undefined> | undefined;
  #lastRequest: Promise<unknown> = Promise.resolve();
  #refreshing: Promise<void> | undefined;
  #isOver = false;

  /**
   * @param start - The server's description of where the feed starts. The member must have refreshed its manifest since
   * it got this.
   */
  constructor(start: FeedStart, sources: FollowingSources) {
    const { ports, link, ranges, segments, cache } = sources;
    this.feed = start.feed;
    this.#sources = sources;
    this.overlay = new Overlay(start, ranges, cache);
    this.#reader = new FeedReader(start, { ...link, clock: ports.clock }, this.overlay);
    this.#reads = new Reads({
      ports,
      memtables: this.overlay,
      cache,
      segments,
      isMerged: (ref, error) => this.#isMerged(ref, error),
    });
    this.#catchUp();
  }

  /** True if the range was readable from the feed when the feed was last read. */
  has(range: CachedRange): boolean {
    return this.overlay.followed(range) !== undefined;
  }

  /** True while the feed is read from a shared file, which usually needs no request. */
  get hasFile(): boolean {
    return this.#reader.file !== undefined;
  }

  /**
   * The value of a key, if it is available synchronously. The caller must have read the feed to its end since its own
   * call began.
   */
  known(key: Key, range: CachedRange): Lookup {
    const followed = this.overlay.followed(range);
    if (followed === undefined || this.#isOverdue()) return UNKNOWN;
    const value = this.#reads.tryGet(key, followed);
    return this.#counts() ? value : UNKNOWN;
  }

  /** Looks up a value cached by its text, and validates a hit by reading the feed's file. A miss does not read the file. */
  findText(text: string, range: CachedRange): Lookup {
    const { overlay } = this;
    const { position } = this.#reader;
    const { cache } = this.#sources;
    const followed = overlay.followed(range);
    if (followed === undefined) return UNKNOWN;
    const before = cache.findText(text, followed);
    if (before === UNKNOWN || !this.readFile() || this.#isOverdue()) return UNKNOWN;
    // If the feed had new entries, the cache is asked again: they may have written the key or ended its range, and
    // either removes the cached value.
    const value = this.#reader.position === position ? before : cache.findText(text, followed);
    return this.#counts() ? value : UNKNOWN;
  }

  /** Reads a key, whose bytes the caller must not modify. Returns {@link UNKNOWN} if the server must be asked. */
  async get(key: Key, range: CachedRange, signal: AbortSignal | undefined): Promise<Lookup> {
    if (!(await this.look(signal))) return UNKNOWN;
    const followed = this.overlay.followed(range);
    if (followed === undefined || this.#isOverdue()) return UNKNOWN;
    const value = await this.#reads.get(key, followed);
    return this.#counts() && followed.validFrom !== Infinity ? value : UNKNOWN;
  }

  /**
   * Reads the feed to its end. Resolves with true when the overlay has every entry that existed at the call. Calls made
   * in the same tick share one reading.
   */
  look(signal?: AbortSignal): Promise<boolean> {
    this.#nextLook ??= Promise.resolve().then(this.#lookNow);
    return cancellable(this.#nextLook, signal, "the read");
  }

  /** Reads new entries from the feed's file, at no cost to the server. False if there is no file, or its end was not reached. */
  readFile(): boolean {
    if (this.sharedSight !== undefined) return true;
    const hasReachedEnd = this.#reader.readFile();
    if (this.overlay.isBehind) this.#catchUp();
    return hasReachedEnd;
  }

  /**
   * Reads the feed's file to its end once, and then runs the synchronous `reads`, which all use that state (D33).
   * Returns undefined, without running them, if the server must be asked for the feed.
   */
  withOneLook<T>(reads: () => T): T | undefined {
    this.sharedSight = this.trySight();
    try {
      return this.sharedSight && reads();
    } finally {
      this.sharedSight = undefined;
    }
  }

  /**
   * Reads the feed's file to its end, and returns the position reached and the wall-clock time. Undefined if the server
   * must be asked instead, by {@link askForSight}.
   */
  trySight(): Sight | undefined {
    if (this.sharedSight !== undefined) return this.sharedSight;
    const { ports } = this.#sources;
    for (let count = 0; count < TIMED_LOOKS_MAX; count += 1) {
      const nowMs = ports.clock.wallMs();
      if (!this.readFile()) return undefined;
      if (ports.clock.wallMs() === nowMs)
        return { position: this.#reader.position, nowMs, version: ports.manifest().version };
    }
    return undefined;
  }

  /** Reads the feed by a request that is sent after this call. Undefined if the feed has ended. */
  askForSight(signal: AbortSignal | undefined): Promise<Sight | undefined> {
    if (this.#nextRequest === undefined) {
      this.#nextRequest = this.#lastRequest.then(() => this.#ask());
      this.#lastRequest = this.#nextRequest;
    }
    return cancellable(this.#nextRequest, signal, "the read");
  }

  /**
   * True if this follower has applied no feed entry, and loaded no newer manifest, since the given reading of the feed.
   */
  shows({ position, version }: Sight): boolean {
    return position === this.#reader.position && version === this.#sources.ports.manifest().version;
  }

  /**
   * Captures the follower's copy of the server's memtables for a scan of `ranges`. It is called directly after the feed
   * was read at `nowMs`. Undefined if that copy may not be used, for example because the lease has run out (D34).
   */
  capture(ranges: readonly CachedRange[], nowMs: number): readonly ReadViewTable[] | undefined {
    const { overlay } = this;
    if (overlay.dueMs <= nowMs) return undefined;
    for (const range of ranges) if (!overlay.covers(range)) return undefined;
    const runs = ranges.length === 1 ? ranges : runsOf(ranges);
    const tables: ReadViewTable[] = [];
    for (const table of overlay.tables) {
      const cursorOf = table.snapshot();
      // Each cursor is clipped to the scanned `ranges`, because a follower's copy of a memtable may have stale rows of
      // other ranges.
      for (const run of runs)
        tables.push((range, isReverse) => cursorOf(overlapOf(range, run.range), isReverse));
    }
    return this.#counts() ? tables : undefined;
  }

  /** Resolves when the manifest is new enough to read all ranges that the feed has announced. */
  async caughtUp(): Promise<void> {
    while (this.#refreshing !== undefined) await this.#refreshing;
  }

  close(): void {
    this.#isOver = true;
    this.#reader.close();
  }

  readonly #lookNow = (): boolean | Promise<boolean> => {
    this.#nextLook = undefined;
    return this.readFile() || this.askForSight(undefined).then((sight) => sight !== undefined);
  };

  #counts(): boolean {
    return !this.#isOver && this.#sources.ports.lease.isValid;
  }

  /**
   * True if the feed shows that a commit in flight at the server has passed its deadline. A follower must then send its
   * reads to the server, which delays them (D39).
   */
  #isOverdue(): boolean {
    const { dueMs } = this.overlay;
    return dueMs !== Infinity && dueMs <= this.#sources.ports.clock.wallMs();
  }

  /**
   * True if a read failed because its segment was compacted away. That is common, since a follower gets no lock grants
   * that announce new manifests.
   */
  async #isMerged(ref: SegmentRef, error: unknown): Promise<boolean> {
    if (!(error instanceof StaleSegmentError)) return false;
    const { ports } = this.#sources;
    const isListed = (): boolean =>
      ports
        .manifest()
        .view.sourcesFor(ref.first)
        .some(({ id }) => id === ref.id);
    if (isListed()) await ports.refreshManifest();
    return !isListed();
  }

  async #ask(): Promise<Sight | undefined> {
    this.#nextRequest = undefined;
    if (this.#isOver) return undefined;
    const { version } = this.#sources.ports.manifest();
    try {
      const told = await this.#reader.ask();
      this.#catchUp();
      if (told !== undefined) return { position: told.end, nowMs: told.nowMs, version };
      this.#end();
    } catch (error) {
      this.#end(error);
    }
    return undefined;
  }

  #catchUp(): void {
    if (!this.overlay.isBehind || this.#isOver) return;
    const { ports } = this.#sources;
    this.overlay.reach(ports.manifest().version);
    if (!this.overlay.isBehind || this.#refreshing !== undefined) return;
    this.#refreshing = ports
      .refreshManifest()
      .catch((error: unknown) => this.#end(error))
      .then(() => {
        this.#refreshing = undefined;
        this.#catchUp();
      });
  }

  #end(error?: unknown): void {
    if (!this.#isOver) this.#sources.onEnd(error);
  }
}

/** Merges adjacent lock ranges into contiguous key ranges, in key order. */
function runsOf(ranges: readonly CachedRange[]): readonly { readonly range: KeyRange }[] {
  const runs: { range: KeyRange }[] = [];
  for (const { range } of ranges.toSorted((a, b) => (a.range.id < b.range.id ? -1 : 1))) {
    const last = runs.at(-1);
    if (last !== undefined && areNeighbours(last.range.end, range.start))
      last.range = { start: last.range.start, end: range.end };
    else runs.push({ range });
  }
  return runs;
}

function areNeighbours(left: Key, right: Key): boolean {
  const last = LOCK_PREFIX_BYTES - 1;
  return left.subarray(0, LOCK_PREFIX_BYTES).every((byte, at) => right[at] === byte + Number(at === last));
}
