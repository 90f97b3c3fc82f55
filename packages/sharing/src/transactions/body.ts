/*
 * One attempt of a transaction's body: it records what the body reads and writes. No lock is kept, and nothing is
 * validated here.
 */
import { andThen, type MaybePromise, Semaphore } from "@holdfast/environment/internal";
import { hasLifetime, type Lifetime, LIFETIME_BYTES, readLifetime } from "@holdfast/segment/internal";
import type { Key, KeyRange } from "@holdfast/wire-format";
import {
  AliveTally,
  type AttemptWeight,
  type CachedRange,
  checkStoredLength,
  type Durability,
  hasEnded,
  inSameReadView,
  type ItemStoreLockHold,
  keyName,
  type Lookup,
  type Operation,
  outlasts,
  type PastRead,
  type RangeRead,
  ScanExpiredError,
  type ScanItem,
  TRANSACTION_READS_MAX,
  type TransactionCursor,
  type TransactionScan,
  type TrustingTransaction,
  UNKNOWN,
  Walk,
  WEIGHTS,
} from "@holdfast/item-store/internal";
import type { Following } from "../following/following.ts";
import { scanPages } from "../scans/paged-scan.ts";
import type { Watcher } from "./conflicts.ts";
import type { LastingReadView } from "./lasting-read-view.ts";
import { RangeCursor } from "./range-cursor.ts";
import type { TransactionSources } from "./sources.ts";
import { WriteSet } from "./write-set.ts";

/** Further reads of one attempt wait for their turn, because a read takes three times the heap while it runs. */
const LOADS_AT_ONCE_MAX = 256;

/**
 * What an attempt of a transaction inherits, mostly from the failed attempt before it. The attempt reads these values
 * in preference to the store.
 */
export interface Given {
  readonly values: ReadonlyMap<string, PastRead>;
  /**
   * True if the values that this attempt inherits were all current at one moment during the transaction. Otherwise they
   * are a guess.
   */
  readonly isOfOneMoment: boolean;
  /** The id of the reservation of keys that the server holds for this attempt. */
  readonly reservation?: bigint | undefined;
  readonly lasting?: LastingReadView | undefined;
  /** The future time to which this attempt looks ahead (Z13). Items that expire by then count as expired already. */
  readonly fromMs?: number | undefined;
}

/** The transaction object that one attempt of a body gets. */
export class Body implements TrustingTransaction, Watcher {
  overtakenAt: string | undefined;
  weight: AttemptWeight | undefined;
  readonly reads: Map<string, PastRead> = new Map();
  writes: WriteSet = new WriteSet();
  /** The requests that travel with the commit (D51). */
  enclosed: Operation[] = [];
  readonly alive: AliveTally;
  /** The key ranges that the scans of this attempt were asked to cover, however far they have read. */
  readonly scanned: KeyRange[] = [];
  /** The position of the commit queue when the last read of a key began. Validation waits for the writes up to it. */
  readPosition = 0;
  /**
   * True while all reads of this attempt were answered by values that it inherited and that were current at one moment.
   * Such reads need no validation.
   */
  isOfOneMoment: boolean;
  /** True if a read failed because the volume has reused the blocks of its read view. */
  hasExpired = false;
  usesReserve = false;
  /** The reservations of enclosing transactions. Defined only if another transaction's body waits for this attempt. */
  outerReservations: readonly bigint[] | undefined;
  readonly #sources: TransactionSources;
  readonly #given: Given;
  readonly #signal: AbortSignal | undefined;
  readonly #watched: Set<string> = new Set();
  readonly #cursors: RangeCursor[] = [];
  /**
   * Caches, for each item lifetime that this attempt has met, whether it had not yet ended. So two reads of one key
   * agree.
   */
  #judged: Map<string, Promise<boolean>> | undefined;
  /** The feed that this attempt has already caught up with. Once is enough, because the commit validates all reads. */
  #looked: Following | undefined;
  #loads: Semaphore | undefined;
  #isEnded = false;

  constructor(sources: TransactionSources, given: Given, signal: AbortSignal | undefined) {
    this.#sources = sources;
    this.#given = given;
    this.alive = new AliveTally(given.fromMs);
    this.#signal = signal;
    this.isOfOneMoment = given.isOfOneMoment;
  }

  /** True if the body has read a key whose item has a lifetime. */
  get hasJudged(): boolean {
    return this.#judged !== undefined;
  }

  /**
   * The ranges that the body has read. Call this before reading {@link alive}, because it adds the lifetimes of their
   * items there.
   */
  rangeReads(): readonly RangeRead[] {
    return this.#cursors.flatMap(({ dependency }) => dependency ?? []);
  }

  useReserve(): void {
    this.usesReserve = true;
  }

  enclose(request: Operation): void {
    this.#checkOpen();
    this.enclosed.push(request);
  }

  keepEachWrite(): void {
    this.writes.keepEach();
  }

  goAlone(outerReservations: readonly bigint[] = []): void {
    this.outerReservations = outerReservations;
  }

  reservations(): readonly bigint[] {
    return (this.outerReservations ?? []).concat(this.#given.reservation ?? []);
  }

  get(key: Key): MaybePromise<Uint8Array | undefined> {
    return andThen(this.#find(key, keyName(key)), ({ value }) => value);
  }

  /** Like {@link get}, for the commit, which holds the key's lock. Any other route could wait for that lock. */
  async getLocked(key: Key): Promise<Uint8Array | undefined> {
    const { ranges, reads } = this.#sources;
    const [name, range] = [keyName(key), ranges.of(key)];
    const known = this.writes.get(name) ?? this.reads.get(name);
    if (known !== undefined) return known.value;
    this.#beginRead(name);
    return this.#record(name, { key, range, value: await reads.get(key, range) }).value;
  }

  getLiving(key: Key): MaybePromise<Uint8Array | undefined> {
    const name = keyName(key);
    const isOwn = this.writes.get(name) !== undefined;
    return andThen(this.#find(key, name), (item) => {
      const stored = item.value;
      if (!hasLifetime(stored)) return stored;
      return isOwn
        ? this.#ownWrite(item).value
        : this.#isAlive(stored).then((isAlive) => (isAlive ? stored : undefined));
    });
  }

  scanLiving(scan: TransactionScan): TransactionCursor<ScanItem> {
    this.#checkOpen();
    this.#checkRoom();
    const { fromMs } = this.#given;
    const cursor = new RangeCursor({
      ...scan,
      writes: this.writes.within(scan.range).map((write) => this.#ownWrite(write)),
      scan: (limit) =>
        fromMs === undefined
          ? this.#committedPages({ ...scan, limit })
          : pagesOutlasting(this.#committedPages({ ...scan, limit: Infinity }), fromMs),
      alive: this.alive,
      check: () => this.#checkOpen(),
      fail: (error) => this.#fail(error),
    });
    this.#cursors.push(cursor);
    return cursor;
  }

  put(key: Key, value: Uint8Array, durability?: Durability): void {
    checkStoredLength(value, this.#sources.valueBytesMax());
    this.#write({ key, value, isRelaxed: durability === "relaxed" || undefined });
  }

  del(key: Key, durability?: Durability): void {
    this.#write({ key, isRelaxed: durability === "relaxed" || undefined });
  }

  /**
   * Ends this attempt of a transaction: stops watching its keys for conflicts, and closes its scans. Its reads and
   * writes fail from now on. Idempotent.
   */
  end(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    // Reads that nobody has awaited begin now, so that none begins after the store has closed.
    this.#loads?.give(Infinity);
    this.#sources.watches.unwatch(this.#watched, this);
    this.#sources.watches.unwatchRanges(this);
    // Closing a scan's cursor is not awaited: it only releases segments that were protected from reuse, and cannot
    // fail.
    for (const cursor of this.#cursors) void cursor.close();
  }

  /** Lets go of the writes after the commit has ended. The stack of its error keeps this attempt alive during a retry. */
  forgetWrites(): void {
    this.writes = new WriteSet();
    this.enclosed = [];
  }

  #write(write: Operation): void {
    this.#checkOpen();
    const { count } = this.writes;
    this.writes.set(write);
    if (this.writes.count > count) this.weight?.add(WEIGHTS.key);
  }

  #find(key: Key, name: string): Operation | Promise<Operation> {
    this.#checkOpen();
    const known = this.writes.get(name) ?? this.reads.get(name);
    if (known !== undefined) return known;
    this.#beginRead(name);
    const given = this.#given.values.get(name);
    if (given !== undefined) return this.#record(name, given);
    const range = this.#sources.ranges.of(key);
    const value = this.#given.lasting === undefined ? this.#inMemory(key, range) : UNKNOWN;
    if (value === UNKNOWN) return this.#load(name, key, range);
    this.isOfOneMoment = false;
    return this.#record(name, { key, range, value });
  }

  #beginRead(name: string): void {
    const { watches, commits } = this.#sources;
    this.#checkRoom();
    this.weight?.add(WEIGHTS.key);
    this.#watched.add(name);
    watches.watch(name, this);
    this.readPosition = commits.position;
  }

  /** Reads from a feed or under a cached lock, if that needs no wait. */
  #inMemory(key: Key, range: CachedRange): Lookup {
    const { follower, router, reads } = this.#sources;
    const near = this.#looked === undefined ? follower.near(range) : undefined;
    if (near?.readFile() === true) this.#looked = near;
    const followed = this.#looked === undefined ? UNKNOWN : follower.known(this.#looked, key, range);
    const hold = followed === UNKNOWN ? router.tryRead(key, range) : undefined;
    try {
      return hold === undefined ? followed : reads.tryGet(key, range);
    } finally {
      hold?.release();
    }
  }

  /**
   * Records a transaction's read of a key, and returns the first read that was recorded for it. Concurrent reads of one
   * key must agree, because only one value is validated.
   */
  #record(name: string, read: PastRead): PastRead {
    return this.reads.getOrInsert(name, read);
  }

  async #load(name: string, key: Key, range: CachedRange): Promise<PastRead> {
    const { router, reads, follower, watches } = this.#sources;
    const { lasting } = this.#given;
    let hold: Pick<ItemStoreLockHold, "release"> | undefined;
    const loads = (this.#loads ??= new Semaphore(LOADS_AT_ONCE_MAX));
    const turn = loads.take(1);
    try {
      if (turn !== undefined) await turn;
      const readView = lasting?.covering(range.range);
      if (readView !== undefined) {
        const value = await inSameReadView(readView, () => readView.get(key)).catch((error: unknown) =>
          this.#fail(error),
        );
        return this.#record(name, { key, range, value });
      }
      this.isOfOneMoment = false;
      const { following } = follower;
      hold = router.tryRead(key, range);
      const fetching = hold === undefined ? follower.get(key, range, this.#signal) : UNKNOWN;
      const followed = fetching === UNKNOWN ? UNKNOWN : await fetching;
      if (followed !== UNKNOWN) {
        if (lasting === undefined) this.#looked = following;
        return this.#record(name, { key, range, value: followed });
      }
      const route = hold ?? (await router.read(key, range, this.#signal));
      if ("value" in route) return this.#record(name, { key, range, value: route.value });
      hold = route;
      return this.#record(name, { key, range, value: await reads.get(key, range) });
    } finally {
      hold?.release();
      loads.give(1);
      // If the transaction's body ended without awaiting this read, the key must be removed from conflict detection
      // here.
      if (this.#isEnded) watches.unwatch([name], this);
    }
  }

  #isAlive(stored: Uint8Array): Promise<boolean> {
    const header = keyName(stored.subarray(0, LIFETIME_BYTES));
    this.#judged ??= new Map();
    if (!outlasts(stored, this.#given.fromMs)) return Promise.resolve(false);
    return this.#judged.getOrInsertComputed(header, () => this.#judge(readLifetime(stored)));
  }

  #committedPages(scan: TransactionScan): AsyncGenerator<readonly ScanItem[]> {
    const { range, isReverse, limit, signal = this.#signal } = scan;
    this.scanned.push(range);
    const readView = this.#given.lasting?.covering(range);
    if (readView !== undefined)
      return new Walk(readView, range, { isReverse, isLiving: true }).pages(limit, Infinity);
    this.isOfOneMoment = false;
    return scanPages(this.#sources, { range, isReverse, limit, signal, isLiving: true });
  }

  async #judge(lifetime: Lifetime): Promise<boolean> {
    const readView = this.isOfOneMoment ? this.#given.lasting?.readView : undefined;
    const isAlive = await (readView?.isAlive(lifetime) ?? this.#livesNow(lifetime));
    if (isAlive) this.alive.add(lifetime);
    return isAlive;
  }

  async #livesNow(lifetime: Lifetime): Promise<boolean> {
    const owners = new Set(lifetime.owner === undefined ? [] : [lifetime.owner]);
    const isAlive = !hasEnded(lifetime, await this.#sources.lifetimes.ends(owners, this.#signal));
    // An item that is expired now may have had its lifetime extended since the moment from which this attempt inherited
    // it. So the attempt's reads must be validated (Z12).
    if (!isAlive) this.isOfOneMoment = false;
    return isAlive;
  }

  /**
   * Returns what a transaction reads from its own uncommitted write: a deletion, if the written item has expired
   * already. The commit does not depend on that expiry.
   */
  #ownWrite(write: Operation): Operation {
    const { key, value } = write;
    return hasLifetime(value) && readLifetime(value).endMs <= this.#sources.lifetimes.nowMs ? { key } : write;
  }

  #fail(error: unknown): never {
    this.hasExpired ||= error instanceof ScanExpiredError;
    throw error;
  }

  #checkRoom(): void {
    if (this.#watched.size + this.#cursors.length >= TRANSACTION_READS_MAX)
      throw new RangeError(`a transaction can read at most ${TRANSACTION_READS_MAX} keys and ranges`);
  }

  #checkOpen(): void {
    if (this.#isEnded) throw new TypeError("the transaction has ended");
    this.#sources.check();
  }
}

async function* pagesOutlasting(
  pages: AsyncGenerator<readonly ScanItem[]>,
  fromMs: number,
): AsyncGenerator<readonly ScanItem[]> {
  for await (const page of pages) yield page.filter(({ value }) => outlasts(value, fromMs));
}
