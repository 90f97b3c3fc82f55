/*
 * Publishes what the server's store writes, so that other members read under its locks (docs/internals/protocols/served-ranges.md).
 *
 * A dataset is *fed* once a follower has asked for one of its ranges: all later writes there enter the feed. A flush then moves the earlier
 * ones to the manifest. From then on a range of the dataset *begins* when the store is seen to hold its lock, and *ends* with that lock.
 * A whole dataset begins under a span, beside which no other member can write there (W17, D49). It ends with any of the store's locks in it.
 */
import { invariant } from "@holdfast/environment";
import type { LockRange } from "@holdfast/lock-protocol";
import type { KeyRange } from "@holdfast/wire-format";
import {
  familyOf,
  FED_RANGES_MAX,
  type FeedStart,
  type FollowReply,
  type FollowRequest,
  type Journal,
  keysOfRun,
  keysOfSpan,
  LOCK_RANGES_PER_FAMILY,
  type LockRanges,
  type LookReply,
  type LookRequest,
  type Memtables,
  type Operation,
  OutcomeUnknownError,
  spanLockOf,
  type StorePorts,
} from "@holdfast/item-store/internal";
import { Feed } from "./feed.ts";
import { type FeedRecord, RecordKind } from "./feed-format.ts";

const WHOLE_FAMILY = { first: 0, last: LOCK_RANGES_PER_FAMILY - 1 };

/** The dependencies of a {@link Publisher}. */
export interface PublisherSources {
  readonly ports: StorePorts;
  readonly ranges: LockRanges;
  readonly journal: Pick<Journal, "epoch" | "recordedEpoch">;
  readonly memtables: Pick<Memtables, "flushRange">;
  readonly feedBytes: number;
  /** Ends the store. */
  readonly failed: (error: unknown) => void;
}

/** Beyond this many whole datasets in a feed, the one that began or was written longest ago ends. */
const WHOLE_DATASETS_MAX = 2048;

/** A feed with its followers, datasets and ranges. */
interface Publication {
  readonly feed: Feed;
  readonly followers: Set<bigint>;
  /** The datasets whose writes enter the feed, by the name of their lock family. */
  readonly fed: Map<string, { readonly range: KeyRange; isFlushed: boolean }>;
  /** The ranges that followers may read, by lock name. */
  readonly begun: Map<string, LockRange>;
  /** The spans of the datasets that they may read whole, by the name of their family. No single range of those has begun. */
  readonly whole: Map<string, LockRange>;
}

/** The feed of one store. It exists only while it has followers. */
export class Publisher {
  readonly #sources: PublisherSources;
  #publication: Publication | undefined;
  #dueMs = Infinity;
  #isClosed = false;

  constructor(sources: PublisherSources) {
    this.#sources = sources;
  }

  /**
   * Adds a follower, or further ranges for an existing one.
   * @throws the error that ended the store.
   */
  async follow(rid: bigint, { feed, wanted, isWhole }: FollowRequest): Promise<FollowReply> {
    const isNew = feed === undefined || feed !== this.#publication?.feed.id;
    if (this.#isClosed || (isNew && wanted.length === 0)) return { start: undefined };
    const publication = (this.#publication ??= this.#open());
    const { followers, fed } = publication;
    const ranges = wanted.map((key) => this.#sources.ranges.of(key).range);
    followers.add(rid);
    for (const range of ranges)
      fed.getOrInsertComputed(familyOf(range), () => ({
        range: keysOfRun(range.start, WHOLE_FAMILY),
        isFlushed: false,
      }));
    const start = isNew ? this.#startOf(publication) : undefined;
    // A new follower lacks all entries before its start, so those writes must first be flushed to the manifest (D38).
    const unflushed = [...fed.values()].filter(({ isFlushed }) => isNew || !isFlushed);
    await Promise.all(unflushed.map(({ range }) => this.#sources.memtables.flushRange(range)));
    if (publication !== this.#publication) return { start: undefined };
    for (const family of unflushed) family.isFlushed = true;
    if (isWhole === true) for (const range of ranges) await this.#beginWhole(publication, range);
    if (publication !== this.#publication) return { start: undefined };
    const records: FeedRecord[] = [];
    for (const range of ranges) this.#begin(publication, range, records);
    if (records.length > 0) this.#append(records);
    return { start };
  }

  /** Answers a follower's request to read the feed. */
  look(request: LookRequest): LookReply {
    const feed = this.#publication?.feed;
    return { piece: feed?.id === request.feed ? this.#orFail(() => feed.pieceFor(request)) : undefined };
  }

  /** Removes a follower. The feed ends with its last follower. */
  unfollow(rid: bigint): void {
    const followers = this.#publication?.followers;
    if (followers?.delete(rid) === true && followers.size === 0) this.end();
  }

  /** Called for each group after its check, synchronously with applying it (D31, D32). */
  committed(group: readonly { readonly items: { readonly operations: readonly Operation[] } }[]): void {
    const publication = this.#publication;
    if (publication === undefined) return;
    const records: FeedRecord[] = [];
    let last: LockRange | undefined;
    for (const { items } of group)
      for (const { key, value } of items.operations) {
        const { range } = this.#sources.ranges.of(key);
        if (range !== last && !publication.begun.has(range.id)) {
          if (!publication.fed.has(familyOf(range))) continue;
          this.#begin(publication, range, records);
        }
        last = range;
        records.push({ kind: value === undefined ? RecordKind.deletion : RecordKind.value, key, value });
      }
    if (records.length > 0) this.#append(records);
  }

  /** Called when the store releases a lock, after its items were flushed (D35). Ends the range in the feed, or its whole dataset. */
  revoked(lock: KeyRange): void {
    if (this.#publication === undefined) return;
    const spanned = keysOfSpan(lock);
    const { range } = this.#sources.ranges.of((spanned ?? lock).start);
    if (this.#endWhole(this.#publication, familyOf(range)) || spanned !== undefined) return;
    if (this.#publication.begun.delete(range.id)) this.#append([{ kind: RecordKind.end, key: range.start }]);
  }

  /**
   * Publishes the earliest deadline among the commits in flight that depend on an item's lifetime; `Infinity` if
   * there is none (D39).
   */
  due(dueMs: number): void {
    if (dueMs === this.#dueMs) return;
    this.#dueMs = dueMs;
    this.#append([]);
  }

  /** Ends the feed for all followers. They may ask for a new one. */
  end(): void {
    const feed = this.#publication?.feed;
    this.#publication = undefined;
    this.#orFail(() => feed?.close());
  }

  /** Like {@link end}, but permanently. */
  close(): void {
    this.#isClosed = true;
    this.end();
  }

  #open(): Publication {
    const { ports, feedBytes } = this.#sources;
    invariant(ports.following !== undefined, "only a store that can follow is asked for a feed");
    const { files, log } = ports.following;
    const feed = new Feed({ sizeBytes: feedBytes, files, log, clock: ports.clock, random: ports.random });
    return { feed, followers: new Set(), fed: new Map(), begun: new Map(), whole: new Map() };
  }

  #startOf({ feed, begun, whole }: Publication): FeedStart {
    return {
      feed: feed.id,
      secret: feed.secret,
      sizeBytes: this.#sources.feedBytes,
      position: feed.end,
      ranges: [...begun.values(), ...whole.values()].map(({ start }) => start),
      dueMs: this.#dueMs === Infinity ? undefined : Math.max(0, Math.floor(this.#dueMs)),
    };
  }

  /** Announces a range to followers if the store holds its whole lock. A lock on a part, or one being revoked, is not enough. */
  #begin({ fed, begun, whole }: Publication, range: LockRange, records: FeedRecord[]): void {
    const family = familyOf(range);
    const span = whole.get(family);
    if (span !== undefined) {
      whole.delete(family);
      whole.set(family, span);
    }
    if (span !== undefined || begun.has(range.id) || begun.size + whole.size >= FED_RANGES_MAX) return;
    if (fed.get(family)?.isFlushed !== true) return;
    const hold = this.#sources.ports.locks.tryAcquire(range, "read");
    if (hold === undefined) return;
    begun.set(range.id, range);
    records.push({ kind: RecordKind.begin, key: range.start });
    hold.release();
  }

  /** The span is refused while another member may write in the dataset. Followers then get single ranges, and ask again for the next one. */
  async #beginWhole(publication: Publication, range: LockRange): Promise<void> {
    const [{ begun, whole }, family] = [publication, familyOf(range)];
    if (whole.has(family)) return;
    const span = spanLockOf(range.start, WHOLE_FAMILY);
    const hold = await this.#sources.ports.locks.acquireSpan?.(span);
    if (hold === undefined || "obstacles" in hold) return;
    if (publication === this.#publication && !whole.has(family) && begun.size + whole.size < FED_RANGES_MAX) {
      const singles = [...begun.values()].filter((single) => familyOf(single) === family);
      for (const { id } of singles) begun.delete(id);
      whole.set(family, span);
      this.#append([
        ...singles.map(({ start }) => ({ kind: RecordKind.end, key: start })),
        { kind: RecordKind.begin, key: span.start },
      ]);
      const [oldest = family] = whole.keys();
      if (whole.size > WHOLE_DATASETS_MAX) this.#endWhole(publication, oldest);
    }
    hold.release();
  }

  /** False if the dataset had not begun whole. */
  #endWhole({ whole }: Publication, family: string): boolean {
    const span = whole.get(family);
    if (span === undefined) return false;
    whole.delete(family);
    this.#append([{ kind: RecordKind.end, key: span.start }]);
    return true;
  }

  #append(records: readonly FeedRecord[]): void {
    const { journal, ports } = this.#sources;
    const feed = this.#publication?.feed;
    if (feed === undefined) return;
    const state = {
      epoch: Number(journal.epoch),
      recordedEpoch: Number(journal.recordedEpoch),
      version: ports.manifest().version,
      dueMs: this.#dueMs,
    };
    if (this.#orFail(() => feed.append(state, records)) === false) this.end();
  }

  /**
   * Ends the store if the feed's file cannot be emptied (D37). Followers would keep reading that stale file, so this
   * store must not acknowledge another write or give up a lock.
   */
  #orFail<T>(step: () => T): T | undefined {
    try {
      return step();
    } catch (cause) {
      this.#publication = undefined;
      const { ports, failed } = this.#sources;
      failed(new OutcomeUnknownError(ports.term(), { cause }, "under way when the feed could not be ended"));
      return undefined;
    }
  }
}
