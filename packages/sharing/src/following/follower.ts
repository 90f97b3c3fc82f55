/*
 * Decides when a member follows its server, which means reading served ranges locally from the server's feed
 * (docs/internals/protocols/served-ranges.md).
 *
 * Following costs a flush at its start, and then the work of applying each write. So a member follows only while it reads enough. Only
 * {@link Follower.stop} matters for safety here; scans/followed-read-view.ts has the order of steps for scans.
 *
 * Reads trigger all maintenance. The only timer is the idle timeout, which reads keep extending. A follower of whole datasets has
 * no timer, and reports nothing, because its server keeps no history of ranges (D48).
 */
import { type Cancel, cancellable, copyBytes, HoldfastError } from "@holdfast/environment/internal";
import type { Key, KeyRange } from "@holdfast/wire-format";
import {
  ASKED_RANGES_MAX,
  type CachedRange,
  type DatasetKeys,
  familyOf,
  type FeedStart,
  type FollowPorts,
  hullOf,
  type LockRanges,
  type Lookup,
  type OperateReply,
  overlapOf,
  type ReadCacheBudget,
  type SegmentLookup,
  type StorePorts,
  UNKNOWN,
} from "@holdfast/item-store/internal";
import { Following } from "./following.ts";

/**
 * A member starts following the server's feed after it has sent this many reads to the server within {@link WINDOW_MS}.
 */
const SHIPPED_READS_MIN = 8;
const WINDOW_MS = 1000;

/**
 * A member starts to follow a whole dataset after it has shipped this many reads of it, however far apart. Following
 * begins with a flush, which a script that reads one key should not cause.
 */
const WHOLE_READS_MIN = 3;

/**
 * After this many gets from the feed without a write, the member takes the range's READ lock (D50). That many gets cost
 * about as much as handing the lock over.
 */
const QUIET_READS_MIN = 8192;

/** The most datasets or ranges whose reads are counted. Beyond that, counting starts anew. */
const COUNTED_MAX = 4096;

/** The part of the server's reply to a shipped read that says whether the whole dataset is served. */
type ServedScope = Pick<OperateReply, "isWhole">;

/** The interval at which reads trigger a review of whether following is still worthwhile. */
const REVIEW_MS = 250;

/** A follower reports its reads to the server once per this many writes. The server's range policy waits for twice as many. */
const REPORT_ITEMS = 16;

/** Following stops after this long without a review, that is, without reads. */
const IDLE_MS = 10_000;

/** Applying this many writes costs about as much as sending one read to the server. */
const ITEMS_PER_READ_MAX = 100;

/**
 * A member stops following the feed when it has applied this many more writes than its local reads make up for. Each
 * read makes up for {@link ITEMS_PER_READ_MAX} writes.
 */
const UNPAID_ITEMS_MAX = 50_000;

/**
 * Reads are sampled for the report to the server. With N for this number, the first N reads after each review are
 * noted, and then one in N.
 */
const NOTED_READS = 16;

/** The dependencies of a {@link Follower}. */
export interface FollowerSources {
  readonly ports: StorePorts;
  readonly ranges: LockRanges;
  readonly segments: SegmentLookup;
  readonly budget: Pick<ReadCacheBudget, "lend" | "takeBack">;
}

/** Statistics on the reads from one feed. */
interface Use {
  /** The number of reads since the last review. */
  readCount: number;
  reviewDueMs: number;
  /**
   * How many items the feed had delivered at the last review of whether following pays, and at the last report of reads
   * to the server.
   */
  reviewedItems: number;
  reportedItems: number;
  unpaidItems: number;
  /** For each lock range, the bounds of the keys read since the last report. */
  readonly read: Map<CachedRange, KeyRange>;
  /** The lock ranges that have been reported at least once. */
  readonly reported: WeakSet<CachedRange>;
}

/** The follower of one store. */
export class Follower {
  /** The server's feed that this member is following, if any. */
  following: Following | undefined;
  readonly #sources: FollowerSources;
  /**
   * How often this member has stopped following. The answer to a follow request that was sent before a stop is dropped.
   */
  #stopCount = 0;
  #asking: Promise<void> | undefined;
  #shipped = { sinceMs: -Infinity, count: 0, ranges: new Set<CachedRange>() };
  /** True if the server serves each dataset as a whole, not lock range by lock range. */
  #isWhole = false;
  /**
   * The number of reads sent to the server for each dataset that it serves whole, by the key prefix of the dataset's
   * lock ranges.
   */
  readonly #shippedCounts: Map<string, number> = new Map();
  #use: Use = noUse();
  #cancelIdleEnd: Cancel | undefined;
  #isClosed = false;

  constructor(sources: FollowerSources) {
    this.#sources = sources;
  }

  /** The feed that this member follows, if it covers `range` and can be read from a shared file, without a request. */
  near(range: CachedRange): Following | undefined {
    const { following } = this;
    return following?.hasFile === true && following.has(range) ? following : undefined;
  }

  /** The value of a key, if both the feed and the data can be read synchronously; otherwise {@link UNKNOWN}. */
  tryGet(key: Key, range: CachedRange): Lookup {
    const following = this.near(range);
    return following?.readFile() === true ? this.known(following, key, range) : UNKNOWN;
  }

  /** Looks up a string key with {@link Following.findText}, and counts a hit in the follower's statistics of reads. */
  findText(keys: DatasetKeys, text: string, range: CachedRange): Lookup {
    const { following } = this;
    const value = following?.hasFile === true ? following.findText(text, range) : UNKNOWN;
    if (value !== UNKNOWN && this.#countRead()) this.#noteKey(keys.key(text), range);
    return value;
  }

  /** Looks a key up with {@link Following.known}, and counts a hit in the follower's statistics of reads. */
  known(following: Following, key: Key, range: CachedRange): Lookup {
    const value = following.known(key, range);
    if (value !== UNKNOWN && this.#countRead()) this.#noteKey(copyBytes(key), range);
    return value;
  }

  /** The value of a key; {@link UNKNOWN} if the server must be asked, at once if the range is not followed. */
  get(key: Key, range: CachedRange, signal: AbortSignal | undefined): Promise<Lookup> | typeof UNKNOWN {
    const { following } = this;
    if (following?.has(range) !== true) return UNKNOWN;
    if (this.#countRead()) this.#noteKey(copyBytes(key), range);
    return following.get(key, range, signal);
  }

  /** Counts a scan of these keys in a followed range as a read. */
  scanned(range: CachedRange, keys: KeyRange): void {
    if (this.#countRead()) this.#note(range, overlapOf(range.range, keys));
  }

  /**
   * Counts a read that was shipped to the server. `served` has the start keys of its served ranges. If such reads are
   * frequent, the member starts to follow those ranges.
   */
  shipped(served: readonly Key[], { isWhole = false }: ServedScope = {}): void {
    if (served.length > 0) this.#isWhole = isWhole;
    // Catches up first, because the range may have been added to the feed since the last poll.
    this.following?.readFile();
    const lacking = this.#lacking(served);
    if (lacking.length === 0) return;
    if (isWhole) return this.#shippedWhole(lacking);
    const nowMs = this.#sources.ports.clock.now();
    if (nowMs - this.#shipped.sinceMs > WINDOW_MS * this.#slowdown)
      this.#shipped = { sinceMs: nowMs, count: 0, ranges: new Set() };
    const shipped = this.#shipped;
    shipped.count += 1;
    for (const range of lacking) shipped.ranges.add(range);
    if (shipped.count < SHIPPED_READS_MIN || this.#asking !== undefined) return;
    this.#shipped = { sinceMs: -Infinity, count: 0, ranges: new Set() };
    void this.#ask([...shipped.ranges], []);
  }

  /** Tries to follow these served ranges at once, for a read that is too long to be shipped. */
  async start(
    served: readonly Key[],
    signal: AbortSignal | undefined,
    { isWhole = false }: ServedScope = {},
  ): Promise<void> {
    this.#isWhole = isWhole;
    const askWhenIdle = async (): Promise<void> => {
      while (this.#asking !== undefined) await this.#asking;
      const lacking = this.#lacking(served);
      if (lacking.length > 0) await this.#ask(lacking, []);
    };
    await cancellable(askWhenIdle(), signal, "the read");
  }

  /** Stops following the feed (D36). Called before the member reports to a new server. */
  stop(): void {
    this.#stopCount += 1;
    this.#drop();
  }

  /** Stops following permanently. */
  close(): void {
    this.#isClosed = true;
    this.stop();
  }

  get #slowdown(): number {
    return this.#sources.ports.server?.slowdown ?? 1;
  }

  #lacking(served: readonly Key[]): readonly CachedRange[] {
    const { ports, ranges } = this.#sources;
    if (this.#isClosed || ports.following?.isServing() !== false) return [];
    return served
      .map((key) => ranges.of(key))
      .filter((range) =>
        this.#isWhole
          ? this.following?.overlay.wholeOf(range.range.start) === undefined
          : this.following?.has(range) !== true,
      );
  }

  #shippedWhole(lacking: readonly CachedRange[]): void {
    const counts = this.#shippedCounts;
    if (counts.size >= COUNTED_MAX) counts.clear();
    const due = lacking.filter(({ range }) => {
      const count = (counts.get(familyOf(range)) ?? 0) + 1;
      counts.set(familyOf(range), count);
      return count >= WHOLE_READS_MIN;
    });
    if (due.length > 0 && this.#asking === undefined) void this.#ask(due, []);
  }

  /**
   * Counts a get from the feed. Each such get costs a system call, so the member takes the READ lock of a range
   * that it reads very often and that nobody writes (D50).
   */
  #noteKey(own: Key, range: CachedRange): void {
    this.#note(range, { start: own, end: own });
    const quiet = this.#isWhole ? this.following?.overlay.quietReads : undefined;
    if (quiet === undefined) return;
    if (quiet.size >= COUNTED_MAX) quiet.clear();
    const count = (quiet.get(range) ?? 0) + (this.#use.readCount > NOTED_READS ? NOTED_READS : 1);
    quiet.set(range, count % QUIET_READS_MIN);
    if (count < QUIET_READS_MIN) return;
    this.#sources.ports.locks.acquire(range.range, "read").then(
      (hold) => {
        range.isReadLocked = true;
        hold.release();
      },
      // If the lock is not granted, reads go on from the feed. If the membership has ended, those reads report it.
      () => {},
    );
  }

  /** Counts a read. Returns true if it belongs to the sample that is reported to the server. */
  #countRead(): boolean {
    const count = (this.#use.readCount += 1);
    return count <= NOTED_READS || count % NOTED_READS === 0;
  }

  #note(range: CachedRange, keys: KeyRange): void {
    const { read, reviewDueMs } = this.#use;
    if (!this.#isWhole && read.size < ASKED_RANGES_MAX)
      read.set(range, hullOf(read.get(range) ?? keys, keys));
    const { following } = this;
    if (following === undefined || this.#sources.ports.clock.now() < reviewDueMs) return;
    this.#use.reviewDueMs = Infinity;
    // The review of whether following is still worthwhile runs in a later microtask, because it may close the feed that
    // the current read still uses.
    void Promise.resolve().then(() => this.#review(following));
  }

  /** Sends a follow request. It never rejects, because without a feed reads simply go to the server. */
  #ask(wanted: readonly CachedRange[], read: readonly KeyRange[]): Promise<void> {
    const link = this.#sources.ports.following;
    if (link === undefined) return Promise.resolve();
    const starts = wanted.slice(0, ASKED_RANGES_MAX).map(({ range }) => range.start);
    return (this.#asking = this.#follow(link, { wanted: starts, read })
      .catch((error: unknown) => this.#leave(link, "failed", error))
      .finally(() => (this.#asking = undefined)));
  }

  async #follow(
    link: FollowPorts,
    { wanted, read }: { readonly wanted: readonly Key[]; readonly read: readonly KeyRange[] },
  ): Promise<void> {
    const stopCount = this.#stopCount;
    const { start } = await link.follow({
      feed: this.following?.feed,
      wanted,
      read,
      isWhole: this.#isWhole,
    });
    // A follower refreshes its manifest after a follow request, because under a write load compaction soon reuses the
    // blocks of the segments in an old one.
    if (start !== undefined || read.length > 0) await this.#sources.ports.refreshManifest();
    if (stopCount !== this.#stopCount || wanted.length === 0) return;
    const following = start === undefined ? this.following : this.#begin(link, start);
    await following?.look();
    await following?.caughtUp();
  }

  #begin(link: FollowPorts, start: FeedStart): Following {
    const { ports, ranges, segments, budget } = this.#sources;
    this.#drop();
    const onEnd = (error?: unknown): void =>
      this.#leave(link, error === undefined ? "over" : "failed", error);
    const following = new Following(start, { ports, link, ranges, segments, cache: budget.lend(), onEnd });
    this.following = following;
    this.#use = noUse();
    this.#review(following);
    link.log.debug({ event: "follow.began", feed: start.feed }, "this member follows its server");
    return following;
  }

  #review(following: Following): void {
    const { clock, following: link } = this.#sources.ports;
    if (following !== this.following || link === undefined) return;
    const [use, { itemCount }, nowMs] = [this.#use, following.overlay, clock.now()];
    const leave = (): void => this.#leave(link, "few-reads");
    const paidItems = ITEMS_PER_READ_MAX * use.readCount;
    use.unpaidItems = Math.max(0, use.unpaidItems + itemCount - use.reviewedItems - paidItems);
    if (use.unpaidItems > UNPAID_ITEMS_MAX) return leave();
    use.readCount = 0;
    use.reviewedItems = itemCount;
    use.reviewDueMs = nowMs + REVIEW_MS * this.#slowdown;
    this.#cancelIdleEnd?.();
    if (this.#isWhole) return;
    this.#cancelIdleEnd = clock.at(nowMs + IDLE_MS * this.#slowdown, leave);
    this.#report(itemCount);
  }

  /**
   * Tells the server which keys this follower has read, but only after the feed has brought writes: only then do reads
   * affect whether a range stays served. A range's first report is sent after one write, so that the server waits for
   * further ones.
   */
  #report(itemCount: number): void {
    const { read, reported, reportedItems } = this.#use;
    const itemsMin = [...read.keys()].every((range) => reported.has(range)) ? REPORT_ITEMS : 1;
    if (read.size === 0 || itemCount - reportedItems < itemsMin || this.#asking !== undefined) return;
    void this.#ask([], [...read.values()]);
    for (const range of read.keys()) reported.add(range);
    read.clear();
    this.#use.reportedItems = itemCount;
  }

  #leave(link: FollowPorts, reason: "over" | "failed" | "few-reads", error?: unknown): void {
    if (this.#isClosed) return;
    const level = error === undefined || error instanceof HoldfastError ? "debug" : "warn";
    link.log[level]({ event: "follow.ended", reason, err: error }, "this member follows no more");
    this.stop();
    this.#shippedCounts.clear();
    // The request to stop following fails only if the membership has ended, which is reported elsewhere.
    link.unfollow().catch(() => {});
  }

  #drop(): void {
    if (this.following === undefined) return;
    this.following.close();
    this.following = undefined;
    this.#cancelIdleEnd?.();
    this.#sources.budget.takeBack();
  }
}

function noUse(): Use {
  const counts = { readCount: 0, reviewedItems: 0, reportedItems: 0, unpaidItems: 0 };
  return { ...counts, reviewDueMs: Infinity, read: new Map(), reported: new WeakSet() };
}
