/*
 * Reads under the server's locks, from one feed (docs/protocols/served-ranges.md).
 *
 * D33: a read needs a look that began after the call. D34: it counts only if, after its data was fetched, the lease still runs and this member
 * has not reported to a later server.
 */
import { cancellable } from "@holdfast/environment/internal";
import { type SegmentRef, StaleSegmentError } from "@holdfast/segment";
import type { Key, KeyRange } from "@holdfast/wire-format";
import type { CommitDeadlines } from "../lifetimes/deadlines.ts";
import { type CachedRange, LOCK_PREFIX_BYTES, type LockRanges } from "../keys/lock-ranges.ts";
import type { StorePorts } from "../ports/store-ports.ts";
import { type Lookup, type ReadCache, UNKNOWN } from "../caching/read-cache.ts";
import { Reads } from "../reading/reads.ts";
import { overlapOf } from "../keys/key-ranges.ts";
import type { MomentTable } from "../memtable/item-table.ts";
import type { SegmentLookup } from "../reading/segment-lookup.ts";
import { FeedReader } from "./feed-reader.ts";
import type { FeedStart } from "../ports/follow-messages.ts";
import { Overlay } from "./overlay.ts";
import type { FollowPorts } from "../ports/follow-ports.ts";

/** Looks that a tick of the wall clock may spoil before the server is asked for the time. */
const TIMED_LOOKS_MAX = 3;

/** Only the server has commits under way in a followed range. */
const NO_DEADLINES: Pick<CommitDeadlines, "overdueAt"> = { overdueAt: () => undefined };

/** What following works with. */
export interface FollowingSources {
  readonly ports: StorePorts;
  readonly link: FollowPorts;
  readonly ranges: LockRanges;
  readonly segments: SegmentLookup;
  readonly cache: ReadCache;
  /** The feed is over for this member, or cannot be read. */
  onEnd(error?: unknown): void;
}

/** A moment at which the feed ended at `position`. */
export interface Sight {
  readonly position: number;
  /** On the wall clock. */
  readonly nowMs: number;
  /** The version of this member's manifest before the look. A later version may have writes that the look did not find. */
  readonly version: bigint;
}

/** One feed, as one member follows it. */
export class Following {
  readonly feed: bigint;
  readonly overlay: Overlay;
  readonly #sources: FollowingSources;
  readonly #reader: FeedReader;
  readonly #reads: Reads;
  /** The look and the request that have not begun yet. */
  #nextLook: Promise<boolean> | undefined;
  #nextRequest: Promise<Sight | undefined> | undefined;
  #lastRequest: Promise<unknown> = Promise.resolve();
  #refreshing: Promise<void> | undefined;
  #isOver = false;
  #isLookShared = false;

  /** The member must have refreshed its manifest since it got `start`. */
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
      deadlines: NO_DEADLINES,
      isMerged: (ref, error) => this.#isMerged(ref, error),
    });
    this.#catchUp();
  }

  /** Grows with each entry. */
  get position(): number {
    return this.#reader.position;
  }

  /** True if the range counted at the last look. */
  has(range: CachedRange): boolean {
    return this.overlay.followed(range) !== undefined;
  }

  /** True while a look needs no message, as a rule. */
  get hasFile(): boolean {
    return this.#reader.hasFile;
  }

  /** The value of a key, if that needs no wait. The caller has had a look since its call began. */
  known(key: Key, range: CachedRange): Lookup {
    const followed = this.overlay.followed(range);
    if (followed === undefined || this.#isOverdue()) return UNKNOWN;
    const value = this.#reads.tryGet(key, followed);
    return this.#counts() ? value : UNKNOWN;
  }

  /** The value that is cached by this text, with a look at the file. A miss costs no look. */
  findText(text: string, range: CachedRange): Lookup {
    const { overlay, position } = this;
    const { cache } = this.#sources;
    const followed = overlay.followed(range);
    if (followed === undefined) return UNKNOWN;
    const before = cache.findText(text, followed);
    if (before === UNKNOWN || !this.readFile() || this.#isOverdue()) return UNKNOWN;
    // A write of the key and the end of its range both remove the entry.
    const value = this.position === position ? before : cache.findText(text, followed);
    return this.#counts() ? value : UNKNOWN;
  }

  /** The value of a key that the caller does not change; {@link UNKNOWN} if the server must be asked. */
  async get(key: Key, range: CachedRange, signal: AbortSignal | undefined): Promise<Lookup> {
    if (!(await this.look(signal))) return UNKNOWN;
    const followed = this.overlay.followed(range);
    if (followed === undefined || this.#isOverdue()) return UNKNOWN;
    const value = await this.#reads.get(key, followed);
    return this.#counts() && followed.validFrom !== Infinity ? value : UNKNOWN;
  }

  /** Resolves with true when the overlay has all that was in the feed at the call. Calls of one turn share a look. */
  look(signal?: AbortSignal): Promise<boolean> {
    this.#nextLook ??= Promise.resolve().then(this.#lookNow);
    return cancellable(this.#nextLook, signal, "the read");
  }

  /** Keeps up with a file, at no cost to the server. False without one. */
  readFile(): boolean {
    if (this.#isLookShared) return true;
    const hasReachedEnd = this.#reader.readFile();
    this.#catchUp();
    return hasReachedEnd;
  }

  /** D33: runs synchronous reads after one look at the file, which stands for theirs. Undefined if the look needs a request. */
  withOneLook<T>(reads: () => T): T | undefined {
    this.#isLookShared = this.readFile();
    try {
      return this.#isLookShared ? reads() : undefined;
    } finally {
      this.#isLookShared = false;
    }
  }

  /** A look with its time, without a wait; undefined if it needs {@link askForSight}. */
  trySight(): Sight | undefined {
    const { ports } = this.#sources;
    for (let count = 0; count < TIMED_LOOKS_MAX; count += 1) {
      const nowMs = ports.clock.wallMs();
      if (!this.readFile()) return undefined;
      if (ports.clock.wallMs() === nowMs)
        return { position: this.position, nowMs, version: ports.manifest().version };
    }
    return undefined;
  }

  /** A look by a request that leaves after the call. Undefined if the feed is over. */
  askForSight(signal: AbortSignal | undefined): Promise<Sight | undefined> {
    if (this.#nextRequest === undefined) {
      this.#nextRequest = this.#lastRequest.then(() => this.#ask());
      this.#lastRequest = this.#nextRequest;
    }
    return cancellable(this.#nextRequest, signal, "the read");
  }

  /** True if overlay and manifest are still those of the sight. */
  shows({ position, version }: Sight): boolean {
    return position === this.position && version === this.#sources.ports.manifest().version;
  }

  /** The tables for a moment of `ranges`, directly after a look at `nowMs`. Undefined if they do not count. */
  capture(ranges: readonly CachedRange[], nowMs: number): readonly MomentTable[] | undefined {
    if (!this.#counts() || this.overlay.dueMs <= nowMs || !ranges.every((range) => this.has(range)))
      return undefined;
    const runs = runsOf(ranges);
    const tables: MomentTable[] = [];
    for (const table of this.overlay.tables) {
      const cursorOf = table.snapshot();
      // A table may have old rows of other ranges.
      for (const run of runs) tables.push((range, isReverse) => cursorOf(overlapOf(range, run), isReverse));
    }
    return tables;
  }

  /** Resolves when the ranges that have begun count. */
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

  /** D39: the server makes such reads wait. */
  #isOverdue(): boolean {
    const { dueMs } = this.overlay;
    return dueMs !== Infinity && dueMs <= this.#sources.ports.clock.wallMs();
  }

  /** No lock tells a follower of merges, so it often meets freed segments. */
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

/** The keys of lock ranges, with neighbours joined. */
function runsOf(ranges: readonly CachedRange[]): readonly KeyRange[] {
  if (ranges.length === 1) return ranges.map(({ range }) => range);
  const runs: KeyRange[] = [];
  for (const { range } of ranges.toSorted((a, b) => (a.range.id < b.range.id ? -1 : 1))) {
    const last = runs.at(-1);
    if (last !== undefined && areNeighbours(last.end, range.start))
      runs[runs.length - 1] = { start: last.start, end: range.end };
    else runs.push(range);
  }
  return runs;
}

function areNeighbours(left: Key, right: Key): boolean {
  const last = LOCK_PREFIX_BYTES - 1;
  return left.subarray(0, LOCK_PREFIX_BYTES).every((byte, at) => right[at] === byte + Number(at === last));
}
