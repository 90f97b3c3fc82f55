/*
 * Takes the locks for reading ranges of keys: spans (one lock over adjacent lock ranges) where nobody else writes, and single locks
 * elsewhere (docs/internals/protocols/scans.md).
 *
 * The server refuses a span rather than take a lock from a writer, and names the lock ranges in its way. These are the dataset's holes from
 * then on, so later spans go around them.
 *
 * Spans are fetched while the call holds no lock (W18). They are taken from the cache, after all its single locks and without a wait. So
 * they need no place in the order of locks. A call that keeps losing its spans takes single locks only.
 */
import type { LockMode } from "@holdfast/lock-protocol";
import type { Key, KeyRange } from "@holdfast/wire-format";
import {
  acquireAll,
  type CachedRange,
  datasetOfItemLock,
  FAMILY_BYTES,
  familyNameOf,
  type HeldLocks,
  type ItemStoreLockHold,
  type ItemStoreLocks,
  keysOfSpan,
  LOCK_RANGES_PER_FAMILY,
  type LockRanges,
  type LockRun,
  releaseAll,
  runOf,
  spanLockOf,
  tryAcquireAll,
  want,
} from "@holdfast/item-store/internal";
import type { RequestBudget } from "./request-budget.ts";

/** The minimum number of lock ranges in a span. Fewer are locked singly, since single locks also serve gets and the read cache. */
const SPAN_RANGES_MIN = 3;

/** A call with more than this many locks tries to replace them with one span for the next call. */
const HANDFUL = 8;

/**
 * A member tries ever more rarely to merge many locks into one span, but at least once in this many calls. It backs off
 * because an active writer breaks the span up again.
 */
const MERGE_CALLS_MAX = 64;

/**
 * The number of attempts to get spans, before a call falls back to single locks. Served ranges and writers each cost
 * one refusal.
 */
const ROUNDS_MAX = 8;

/** The maximum number of datasets whose spans and holes are remembered. Forgetting the oldest costs it a request or two. */
const DATASETS_MAX = 32_768;

/** The locks that a call needs. */
export interface Locking {
  readonly wanted: ReadonlyMap<CachedRange, LockMode>;
  /** Key ranges that the call also reads, each within one dataset. */
  readonly scanned?: readonly KeyRange[] | undefined;
  /** Lock ranges within `scanned` whose locks are neither needed nor requested. */
  readonly except?: readonly CachedRange[] | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** A scan's range and direction. */
interface Course {
  readonly range: KeyRange;
  readonly isReverse: boolean;
}

interface LockSpan extends LockRun {
  /** The span's key in a call's map of held locks. No items are cached under it. */
  readonly lock: CachedRange;
  readonly dataset: Known;
}

/**
 * What a member knows about the locks for scanning one dataset: its cached spans, and the holes, which are lock ranges
 * for which the server has refused a span.
 */
interface Known {
  /** The dataset's spans whose locks this member has cached. None lies within another. */
  spans: readonly LockSpan[];
  readonly holes: Set<number>;
  /** The number of calls that needed more than {@link HANDFUL} locks. */
  crowdedCount: number;
}

/** Adjacent lock ranges, in the dataset of `key`, for which a span must still be fetched. */
interface Gap extends LockRun {
  readonly key: Key;
}

interface Plan {
  /** The locks that the call asked for, plus single locks for scanned ranges that no span covers. */
  readonly wanted: Map<CachedRange, LockMode>;
  readonly spans: LockSpan[];
  /** The runs of lock ranges for which a span must still be fetched. */
  readonly gaps: Gap[];
  /** The scanned ranges that need more than {@link HANDFUL} locks. */
  readonly crowded: KeyRange[];
}

/** The spans of one store. */
export class Spans {
  readonly #locks: ItemStoreLocks;
  readonly #ranges: LockRanges;
  readonly #budget: RequestBudget;
  readonly #datasets: Map<string, Known> = new Map();

  constructor(locks: ItemStoreLocks, ranges: LockRanges, budget: RequestBudget) {
    this.#locks = locks;
    this.#ranges = ranges;
    this.#budget = budget;
  }

  /**
   * Takes the locks of a call if all are cached; otherwise returns undefined.
   * @param take - Takes the locks that no span covers. It gets a copy of the call that lists them all in `wanted`.
   */
  tryHold<C extends Locking>(call: C, take: (singles: C) => HeldLocks | undefined): HeldLocks | undefined {
    const plan = this.#plan(call, SPAN_RANGES_MIN);
    if (plan.gaps.length > 0) return undefined;
    const held = take({ ...call, wanted: plan.wanted, scanned: undefined });
    return held && this.#complete(call, plan, held);
  }

  /** The one lock that has all of `range`, if it is cached: that of a lock range, or a span. */
  tryHoldOne(range: KeyRange): ItemStoreLockHold | undefined {
    const { first, last } = runOf(range);
    const known = first === last ? undefined : this.#datasets.get(familyNameOf(range.start));
    const lock =
      first === last
        ? this.#ranges.at(range.start, first)
        : known?.spans.find((span) => span.first <= first && last <= span.last)?.lock;
    return lock && this.#locks.tryAcquire(lock.range, "read");
  }

  /**
   * Takes the locks of a call like {@link tryHold}, but first requests missing spans from the server. `take` takes the
   * locks of the ranges that no span covers; if it returns without locks, its result is returned unchanged.
   */
  async hold<C extends Locking, T extends { readonly held?: HeldLocks | undefined }>(
    call: C,
    take: (singles: C) => Promise<T>,
  ): Promise<T> {
    for (let round = 1; ; round += 1) {
      const plan = this.#plan(call, round <= ROUNDS_MAX ? SPAN_RANGES_MIN : Infinity);
      if (plan.gaps.length > 0) {
        await this.#askAll(plan.gaps, call.signal);
        continue;
      }
      const taken = await take({ ...call, wanted: plan.wanted, scanned: undefined });
      if (taken.held === undefined) return taken;
      const held = this.#complete(call, plan, taken.held);
      if (held !== undefined) return { ...taken, held };
    }
  }

  /**
   * Takes the locks of a call, using spans where it can. If all are cached, it resolves as soon as {@link acquireAll}
   * would; the server relies on that to keep its writes in order.
   */
  async acquire(call: Locking): Promise<HeldLocks> {
    const cached = this.tryHold(call, ({ wanted }) => tryAcquireAll(this.#locks, wanted));
    if (cached !== undefined) return cached;
    const take = async ({ wanted, signal }: Locking): Promise<{ held: HeldLocks }> => ({
      held: await acquireAll(this.#locks, wanted, signal),
    });
    return (await this.hold(call, take)).held;
  }

  /** Fetches the spans of a range into the cache, as far as the server grants them. No writer loses a lock by it. */
  async prefetch(range: KeyRange, signal: AbortSignal | undefined): Promise<void> {
    for (let round = 1; round <= ROUNDS_MAX; round += 1) {
      const { gaps } = this.#plan({ wanted: new Map(), scanned: [range] }, SPAN_RANGES_MIN);
      if (gaps.length === 0) return;
      await this.#askAll(gaps, signal);
    }
  }

  /**
   * Returns how many lock ranges a scan should lock next, after it found too few items in `lockCount` of them. The scan
   * extends over the cached spans that follow, or else by `singleCount` ranges, whose locks may be taken from writers.
   * When it adds several, it also adds the cached ones after them.
   */
  widened({ range, isReverse }: Course, lockCount: number, singleCount: number): number {
    const { first, last } = runOf(range);
    const [total, known] = [last - first + 1, this.#datasets.get(familyNameOf(range.start))];
    const byteAt = (count: number): number => (isReverse ? last - count : first + count);
    const passSpans = (from: number): number => {
      const span = from < total ? known && spanAt(known, byteAt(from)) : undefined;
      if (span === undefined) return from;
      return passSpans(isReverse ? last - span.first + 1 : span.last - first + 1);
    };
    let count = passSpans(lockCount);
    if (count > lockCount || singleCount === 1) return Math.min(Math.max(count, lockCount + 1), total);
    for (let left = singleCount; count < total; left -= 1) {
      if (left <= 0 && !this.#isCached(range.start, byteAt(count))) break;
      count = passSpans(count + 1);
    }
    return Math.min(count, total);
  }

  /** Called when the member loses a lock. Returns true if the lock is a span. */
  revoked(lock: KeyRange): boolean {
    const keys = keysOfSpan(lock);
    if (keys === undefined) return false;
    const [known, { first, last }] = [this.#datasets.get(familyNameOf(keys.start)), runOf(keys)];
    if (known !== undefined)
      known.spans = known.spans.filter((span) => span.first !== first || span.last !== last);
    return true;
  }

  /** @param spanMin - The fewest lock ranges in a new span. With Infinity no span is used. */
  #plan({ wanted, scanned = [], except }: Locking, spanMin: number): Plan {
    const plan: Plan = { wanted: new Map(wanted), spans: [], gaps: [], crowded: [] };
    for (const range of scanned) {
      const before = plan.wanted.size + plan.spans.length;
      const maySpan = spanMin !== Infinity && this.#locks.acquireSpan !== undefined;
      for (const run of runsOf(range, except)) this.#cover(plan, run, maySpan ? spanMin : Infinity);
      if (maySpan && plan.wanted.size + plan.spans.length - before > HANDFUL) plan.crowded.push(range);
    }
    return plan;
  }

  #cover(plan: Plan, { key, first, last }: Gap, spanMin: number): void {
    const known = spanMin === Infinity ? undefined : this.#datasets.get(familyNameOf(key));
    for (let at = first; at <= last;) {
      const span = known && spanAt(known, at);
      if (span !== undefined) {
        plan.spans.push(span);
        at = span.last + 1;
        continue;
      }
      const end = known === undefined ? last : Math.min(last, endOfGap(known, at));
      if (end - at + 1 >= spanMin && isOfItems(key)) plan.gaps.push({ key, first: at, last: end });
      else for (let byte = at; byte <= end; byte += 1) want(plan.wanted, this.#ranges.at(key, byte), "read");
      at = end + 1;
    }
  }

  /**
   * Takes the planned spans from the lock cache, in addition to the single locks that are already held. If a span is no
   * longer cached, it releases everything and returns undefined.
   */
  #complete(call: Locking, { spans, crowded }: Plan, singles: HeldLocks): HeldLocks | undefined {
    for (const range of crowded) this.#mergeSoon(range, call.except);
    if (spans.length === 0) return singles;
    const held = new Map(singles);
    for (const { lock, dataset } of spans) {
      const hold = held.get(lock) ?? this.#locks.tryAcquire(lock.range, "read");
      if (hold === undefined) {
        dataset.spans = dataset.spans.filter((span) => span.lock !== lock);
        releaseAll(held);
        return undefined;
      }
      held.set(lock, hold);
    }
    return held;
  }

  /**
   * Tries in the background to replace the many locks of a scanned range with one span. The writers whose locks
   * prevented a span have just released them, and may have finished.
   */
  #mergeSoon(range: KeyRange, except: Locking["except"]): void {
    if (!isOfItems(range.start)) return;
    const known = this.#knownOf(range.start);
    const count = (known.crowdedCount += 1);
    if ((count & (count - 1)) !== 0 && count % MERGE_CALLS_MAX !== 0) return;
    const gaps = runsOf(range, except).filter(({ first, last }) => last - first + 1 >= SPAN_RANGES_MIN);
    // A failure to fetch the merged spans is ignored, since they are only an optimization. A call that needs a lock
    // gets the same error.
    this.#askAll(gaps, undefined).catch(() => {});
  }

  #askAll(gaps: readonly Gap[], signal: AbortSignal | undefined): Promise<void> {
    return this.#budget.run(() => gaps.map((gap) => this.#askOne(gap, signal)), signal);
  }

  async #askOne({ key, first, last }: Gap, signal: AbortSignal | undefined): Promise<void> {
    const range = spanLockOf(key, { first, last });
    const answer = await this.#locks.acquireSpan?.(range, signal);
    if (answer === undefined) return;
    const dataset = this.#knownOf(key);
    if ("obstacles" in answer) {
      for (const byte of answer.obstacles) dataset.holes.add(byte);
      return;
    }
    const span = { first, last, dataset, lock: { range, validFrom: Infinity, completeFrom: Infinity } };
    for (const hole of dataset.holes) if (first <= hole && hole <= last) dataset.holes.delete(hole);
    if (!dataset.spans.some((other) => isWithin(span, other)))
      dataset.spans = [...dataset.spans.filter((other) => !isWithin(other, span)), span];
    answer.release();
  }

  #isCached(key: Key, byte: number): boolean {
    const hold = this.#locks.tryAcquire(this.#ranges.at(key, byte).range, "read");
    hold?.release();
    return hold !== undefined;
  }

  #knownOf(key: Key): Known {
    return this.#datasets.getOrInsertComputed(familyNameOf(key), () => {
      const [oldest] = this.#datasets.keys();
      if (oldest !== undefined && this.#datasets.size >= DATASETS_MAX) this.#datasets.delete(oldest);
      return { spans: [], holes: new Set<number>(), crowdedCount: 0 };
    });
  }
}

/** The lock ranges of `range` without those of `except`, in order. */
function runsOf(range: KeyRange, except: Locking["except"]): readonly Gap[] {
  const [key, { first, last }] = [range.start, runOf(range)];
  if (except === undefined) return [{ key, first, last }];
  const family = familyNameOf(key);
  const cuts = except
    .filter(({ range: { id } }) => id.startsWith(family))
    .map(({ range: { id } }) => id.charCodeAt(FAMILY_BYTES))
    .filter((byte) => first <= byte && byte <= last)
    .toSorted((a, b) => a - b);
  return [...cuts, last + 1].map((cut, index) => ({
    key,
    first: (cuts[index - 1] ?? first - 1) + 1,
    last: cut - 1,
  }));
}

function spanAt({ spans }: Known, byte: number): LockSpan | undefined {
  return spans.find(({ first, last }) => first <= byte && byte <= last);
}

/**
 * The last lock range of the stretch that begins at `from` and ends before the next cached span or hole (a lock range
 * for which the server refused a span). A hole is a stretch of its own.
 */
function endOfGap({ spans, holes }: Known, from: number): number {
  if (holes.has(from)) return from;
  let next = LOCK_RANGES_PER_FAMILY;
  for (const { first } of spans) if (first > from) next = Math.min(next, first);
  let end = from;
  while (end + 1 < next && !holes.has(end + 1)) end += 1;
  return end;
}

function isWithin(inner: LockRun, outer: LockRun): boolean {
  return outer.first <= inner.first && inner.last <= outer.last;
}

function isOfItems(key: Key): boolean {
  return datasetOfItemLock({ start: key, end: key }) !== undefined;
}
