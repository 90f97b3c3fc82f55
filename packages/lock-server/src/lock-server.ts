/*
 * The lock service of one term: who holds which range of keys in which mode.
 *
 * The rules that carry it:
 *
 *   1. Requests for one lock are granted in the order they came. The first that conflicts has the holders in its way
 *      invalidated; nothing is granted on that lock until all of them have answered.
 *   2. A member has at most one request and at most one invalidation outstanding per lock, and a grant replaces
 *      whatever it held of that lock. A NULL request revokes nobody else.
 *   3. Nothing is granted while a member that may hold locks from an earlier term has neither reported them nor been
 *      removed. Before `begin-recovery` nobody knows who they are, so nothing is granted either.
 *   4. Locks are given up by their holder, or when the holder is removed; never because a connection is gone.
 *   5. A lock and its parts (lock-families.ts) share one order of requests, and are never held together.
 *   6. A span (lock-spans.ts) is never held beside another member's WRITE under it. The request for WRITE revokes the span. The
 *      request for the span waits for no other member: it is refused.
 *   7. While the table is crowded, each request revokes the oldest locks. Members cache their locks, so a refusal would never end.
 *
 * Effects happen in the order returned, and those for one member reach it in that order: it may see a grant and right
 * behind it the invalidation of that grant. Nothing here reads a clock, a socket or a disk.
 */
import type { OptionChecks } from "@holdfast/environment";
import { bigintIn, checkFields, checkFunction, integerIn, U64_MAX } from "@holdfast/environment/stable";
import {
  conflictTarget,
  covers,
  type LockMode,
  type LockRange,
  RangeIndex,
  writeSeqOf,
} from "@holdfast/lock-protocol";
import { LOCK_REFUSALS } from "@holdfast/lock-protocol/stable";
import { type Holder, LockEntry, type ReportedLock } from "./lock-entry.ts";
import { LockFamilies, type LockPart, type SplitLock } from "./lock-families.ts";
import { type LockPlace, LockSpans } from "./lock-spans.ts";
import { LocksByMember } from "./locks-by-member.ts";

/** Settings of one term's lock service. */
export interface LockServerConfig {
  /** The term it serves. */
  readonly term: bigint;
  /** The maximum number of locks in the table; a request that needs one more is refused. */
  readonly locksMax: number;
  /** Above this number of locks, the oldest are revoked. Eight further holders count as one lock. No limit by default. */
  readonly keptLocksMax?: number | undefined;
  /** Recognizes the locks that stand for a part of another lock. By default there are none. */
  readonly partOf?: ((range: LockRange) => LockPart | undefined) | undefined;
  /** Recognizes spans, and the locks that they may cover. By default there are none. */
  readonly placeOf?: ((range: LockRange) => LockPlace | undefined) | undefined;
  /** Returns the refusal code for a WRITE request that is next in line, or undefined if it may be granted. */
  readonly writeRefusal?: ((rid: bigint, range: LockRange) => number | undefined) | undefined;
}

/** The events that a lock server handles. */
export type LockServerEvent =
  /** A member asks for a mode; `request` is the driver's name for the question. */
  | {
      readonly type: "request";
      readonly rid: bigint;
      readonly request: number;
      readonly range: LockRange;
      readonly mode: LockMode;
    }
  /** A member's waiting request is refused after all; nothing happens without one. */
  | { readonly type: "dismiss"; readonly rid: bigint; readonly range: LockRange; readonly refusal: number }
  /** A member answered an invalidation and now holds `mode`. */
  | {
      readonly type: "invalidated";
      readonly rid: bigint;
      readonly range: LockRange;
      readonly mode: LockMode;
    }
  /** The members that may hold locks from earlier terms. The event is sent once, even if the list is empty. */
  | { readonly type: "begin-recovery"; readonly members: readonly bigint[] }
  /** A part of what an awaited member holds. */
  | { readonly type: "reclaim"; readonly rid: bigint; readonly locks: readonly ReportedLock[] }
  /** An awaited member has reported everything. */
  | { readonly type: "reclaimed"; readonly rid: bigint }
  /** A member said farewell or was evicted; may be repeated. */
  | { readonly type: "remove"; readonly rid: bigint };

/** The effects that a lock server requests from its driver. */
export type LockServerEffect =
  | {
      readonly type: "grant";
      readonly rid: bigint;
      readonly request: number;
      readonly range: LockRange;
      readonly mode: LockMode;
      readonly writeSeq: bigint;
    }
  | {
      readonly type: "refuse";
      readonly rid: bigint;
      readonly request: number;
      readonly refusal: number;
      /** For a span: the places that other members write. */
      readonly obstacles?: readonly number[];
    }
  /** Ask a member to fall to `to`; its answer comes back as `invalidated`. */
  | {
      readonly type: "invalidate";
      readonly rid: bigint;
      readonly range: LockRange;
      readonly to: LockMode;
      readonly writeSeq: bigint;
    }
  /** A report came from a member that is not awaited; answer it so. */
  | { readonly type: "refuse-reclaim"; readonly rid: bigint }
  /** A member broke the protocol: close its connection, or evict it. */
  | { readonly type: "reject-peer"; readonly rid: bigint; readonly reason: string }
  /** Every awaited member has reported or is gone; grants follow. Happens once. */
  | { readonly type: "finish-recovery" };

/** Counts for status pages and metrics. */
export interface LockServerCounts {
  readonly lockCount: number;
  readonly holderCount: number;
  readonly requestCount: number;
  readonly invalidationCount: number;
  readonly grantsTotal: number;
  readonly invalidationsTotal: number;
}

const CONFIG: OptionChecks<LockServerConfig> = {
  term: bigintIn(0n, U64_MAX),
  locksMax: integerIn(0, Infinity),
  keptLocksMax: (name, value) => (value === undefined ? undefined : integerIn(0, Infinity)(name, value)),
  partOf: (name, value) => (value === undefined ? undefined : checkFunction(name, value)),
  placeOf: (name, value) => (value === undefined ? undefined : checkFunction(name, value)),
  writeRefusal: (name, value) => (value === undefined ? undefined : checkFunction(name, value)),
};

/** This many further holders take as much heap as a lock with its first holder. */
const HOLDERS_PER_LOCK = 8;

/** More than the one lock that a request adds, so that a crowded table shrinks. */
const REVOKED_PER_REQUEST = 2;

/** The oldest locks are looked up in batches, because each walk first passes those whose revocation is unanswered. */
const OLDEST_BATCH = 1024;

/** The lock table as one server keeps it. */
export class LockServer {
  readonly #config: LockServerConfig;
  readonly #locks: Map<string, LockEntry> = new Map();
  readonly #ranges: RangeIndex = new RangeIndex();
  readonly #families: LockFamilies = new LockFamilies(this.#locks);
  readonly #spans: LockSpans = new LockSpans();
  readonly #byMember: LocksByMember = new LocksByMember();
  /** Members whose report is awaited. */
  readonly #awaited: Set<bigint> = new Set();
  /** Members whose report was false: awaited until they are removed. */
  readonly #condemned: Set<bigint> = new Set();
  /** The next locks to revoke in a crowded table, the oldest last. */
  #oldest: LockEntry[] = [];
  #phase: "new" | "recovering" | "open" = "new";
  #writeCounter = 0n;
  #requestsTotal = 0;
  #grantsTotal = 0;
  #invalidationsTotal = 0;

  constructor(config: LockServerConfig) {
    checkFields<LockServerConfig>("config", config, CONFIG);
    this.#config = config;
  }

  /** Takes one event and returns the effects it causes, in the order they must happen. */
  handle(event: LockServerEvent): readonly LockServerEffect[] {
    const effects: LockServerEffect[] = [];
    switch (event.type) {
      case "request":
        this.#request(event, effects);
        break;
      case "dismiss":
        this.#dismiss(event, effects);
        break;
      case "invalidated":
        this.#invalidated(event, effects);
        break;
      case "begin-recovery":
        this.#beginRecovery(event.members, effects);
        break;
      case "reclaim":
        this.#reclaim(event.rid, event.locks, effects);
        break;
      case "reclaimed":
        if (!this.#condemned.has(event.rid)) this.#awaited.delete(event.rid);
        this.#finishRecovery(effects);
        break;
      case "remove":
        this.#remove(event.rid, effects);
        break;
    }
    return effects;
  }

  /** True while nothing is granted, since members that may hold locks have not reported them. */
  get isRecovering(): boolean {
    return this.#phase === "recovering";
  }

  /** The members that the recovery is still waiting for. */
  get awaited(): readonly bigint[] {
    return [...this.#awaited];
  }

  /** True while a request waits for this member to give up a lock. */
  isWanted(rid: bigint): boolean {
    return this.#byMember.of(rid).some((lock) => lock.holders.get(rid)?.target !== undefined);
  }

  /** The locks of which members hold parts. */
  get splitLocks(): readonly SplitLock[] {
    return this.#families.list();
  }

  /** The locks that are held for writing, with their holders. Walks the table. */
  *writeLocks(): Generator<{ readonly rid: bigint; readonly range: LockRange }, void, void> {
    for (const { range, holders } of this.#locks.values()) {
      // Several holders are all readers.
      if (holders.size === 1)
        for (const [rid, { mode }] of holders) if (mode === "write") yield { rid, range };
    }
  }

  /** Counts the entries of the lock table. It visits every entry. */
  counts(): LockServerCounts {
    let holderCount = 0;
    let requestCount = 0;
    let invalidationCount = 0;
    for (const lock of this.#locks.values()) {
      holderCount += lock.holders.size;
      requestCount += lock.requests.length;
      invalidationCount += lock.invalidationCount;
    }
    return {
      lockCount: this.#locks.size,
      holderCount,
      requestCount,
      invalidationCount,
      grantsTotal: this.#grantsTotal,
      invalidationsTotal: this.#invalidationsTotal,
    };
  }

  #request(event: LockServerEvent & { type: "request" }, effects: LockServerEffect[]): void {
    const { rid, request, range, mode } = event;
    // Also before a refusal: reports to a new server may have filled the table.
    if (mode !== "null") this.#makeRoom(range, effects);
    const lock = this.#lockFor(range, this.#config.locksMax);
    if (typeof lock === "number") {
      effects.push({ type: "refuse", rid, request, refusal: lock });
      return;
    }
    if (lock.requests.some((waiting) => waiting.rid === rid)) {
      effects.push({ type: "refuse", rid, request, refusal: LOCK_REFUSALS.malformed });
      effects.push({ type: "reject-peer", rid, reason: "two requests for one lock at a time" });
      return;
    }
    if (mode === "write" && this.#spans.isSpan(lock)) {
      effects.push({ type: "refuse", rid, request, refusal: LOCK_REFUSALS.malformed });
      effects.push({ type: "reject-peer", rid, reason: "a request to write under a span" });
      this.#dropIfEmpty(lock);
      return;
    }
    this.#requestsTotal += 1;
    lock.requests.push({ rid, request, order: this.#requestsTotal, mode });
    this.#byMember.add(rid, lock);
    this.#advance(lock, effects);
  }

  /** Rule 7: revokes the oldest locks that are not contended, if the table is crowded. */
  #makeRoom(wanted: LockRange, effects: LockServerEffect[]): void {
    const { keptLocksMax = Infinity } = this.#config;
    const furtherHolders = Math.max(0, this.#byMember.size - this.#locks.size);
    if (this.#phase !== "open" || this.#locks.size + furtherHolders / HOLDERS_PER_LOCK < keptLocksMax) return;
    const isAtRest = (lock: LockEntry): boolean =>
      lock.range.id !== wanted.id && lock.requests.length === 0 && lock.invalidationCount === 0;
    if (this.#oldest.length === 0)
      this.#oldest = this.#locks.values().filter(isAtRest).take(OLDEST_BATCH).toArray().reverse();
    for (const lock of this.#oldest.splice(-REVOKED_PER_REQUEST))
      if (isAtRest(lock)) this.#invalidateFor(lock, undefined, "write", effects);
  }

  #dismiss(
    { rid, range, refusal }: LockServerEvent & { type: "dismiss" },
    effects: LockServerEffect[],
  ): void {
    const lock = this.#locks.get(range.id);
    const waiting = lock?.requests.find((request) => request.rid === rid);
    if (lock === undefined || waiting === undefined) return;
    lock.requests = lock.requests.filter((request) => request !== waiting);
    this.#byMember.prune(rid, lock);
    effects.push({ type: "refuse", rid, request: waiting.request, refusal });
    this.#advance(lock, effects);
  }

  #invalidated(event: LockServerEvent & { type: "invalidated" }, effects: LockServerEffect[]): void {
    const { rid, range, mode } = event;
    const lock = this.#locks.get(range.id);
    const holder = lock?.holders.get(rid);
    // It was removed while its answer was on its way: that was as good as the answer.
    if (lock === undefined || holder === undefined) return;
    const { target } = holder;
    if (target === undefined || !covers(target, mode)) {
      effects.push({ type: "reject-peer", rid, reason: "an answer that fits no invalidation" });
      return;
    }
    lock.invalidationCount -= 1;
    if (mode === "null") lock.holders.delete(rid);
    else lock.holders.set(rid, { mode, writeSeq: holder.writeSeq, target: undefined });
    this.#byMember.prune(rid, lock);
    this.#advance(lock, effects);
  }

  /** Advances a lock that has changed, and the locks of its family that may have waited for it. */
  #advance(lock: LockEntry, effects: LockServerEffect[]): void {
    if (this.#spans.isSpan(lock)) return this.#advanceSpan(lock, effects);
    const family = this.#families.familyOf(lock);
    this.#advanceOne(lock, effects);
    for (let seen = -1; seen !== effects.length;) {
      seen = effects.length;
      for (const other of family) if (other.requests.length > 0) this.#advanceOne(other, effects);
    }
  }

  /** Rule 6: answers the requests for a span, and advances the locks under it. */
  #advanceSpan(span: LockEntry, effects: LockServerEffect[]): void {
    for (const waiting of this.#phase === "open" ? span.requests : []) {
      const { rid, request, mode } = waiting;
      // Its answer to the revocation comes first.
      if (span.holders.get(rid)?.target !== undefined) continue;
      span.requests = span.requests.filter((other) => other !== waiting);
      const obstacles = mode === "null" ? [] : this.#spans.obstaclesOf(span, rid);
      if (obstacles.length === 0) this.#grant(span, waiting, effects);
      else effects.push({ type: "refuse", rid, request, refusal: LOCK_REFUSALS.served, obstacles });
      this.#byMember.prune(rid, span);
    }
    const under = this.#spans.across(span);
    this.#dropIfEmpty(span);
    for (const lock of under) if (lock.requests.length > 0) this.#advance(lock, effects);
  }

  /** Rule 6: true if no other member holds a span over a lock. Revokes those that are held. */
  #clearSpans(lock: LockEntry, rid: bigint, effects: LockServerEffect[]): boolean {
    let isClear = true;
    for (const span of this.#spans.across(lock)) {
      if (span.holders.size === Number(span.holders.has(rid))) continue;
      isClear = false;
      // With many readers, each answer comes by here.
      if (span.invalidationCount < span.holders.size) this.#invalidateFor(span, rid, "write", effects);
    }
    return isClear;
  }

  /** Rule 5: true if the family lets a request be granted. Revokes the grants in its way once it is the oldest. */
  #clearFamily(lock: LockEntry, order: number, effects: LockServerEffect[]): boolean {
    const excluded = this.#families.excludedBy(lock);
    if (excluded.some(({ requests: [first] }) => first !== undefined && first.order < order)) return false;
    // Also those of the requesting member: its cache must not outlive a change of the bounds.
    for (const other of excluded)
      if (other.invalidationCount === 0) this.#invalidateFor(other, undefined, "write", effects);
    return excluded.every(({ holders }) => holders.size === 0);
  }

  /** Rule 1: grants what can be granted in order, and starts what the first request needs. */
  #advanceOne(lock: LockEntry, effects: LockServerEffect[]): void {
    while (this.#phase === "open" && lock.invalidationCount === 0) {
      const first = lock.requests[0];
      if (first === undefined) break;
      const refusal = first.mode === "write" ? this.#config.writeRefusal?.(first.rid, lock.range) : undefined;
      if (refusal !== undefined) {
        lock.requests.shift();
        this.#byMember.prune(first.rid, lock);
        effects.push({ type: "refuse", rid: first.rid, request: first.request, refusal });
        continue;
      }
      const isSpanned = first.mode === "write" && !this.#clearSpans(lock, first.rid, effects);
      if (first.mode !== "null" && !this.#clearFamily(lock, first.order, effects)) break;
      this.#invalidateFor(lock, first.rid, first.mode, effects);
      if (lock.invalidationCount > 0 || isSpanned) break;
      lock.requests.shift();
      this.#grant(lock, first, effects);
    }
    this.#dropIfEmpty(lock);
  }

  #dropIfEmpty(lock: LockEntry): void {
    if (!lock.isEmpty || this.#locks.get(lock.range.id) !== lock) return;
    this.#families.delete(lock);
    this.#spans.delete(lock);
    this.#locks.delete(lock.range.id);
    this.#ranges.delete(lock.range);
  }

  #invalidateFor(
    lock: LockEntry,
    rid: bigint | undefined,
    mode: LockMode,
    effects: LockServerEffect[],
  ): void {
    if (mode === "null") return;
    for (const [other, holder] of lock.rivalsOf(mode)) {
      const target = other === rid ? undefined : conflictTarget(holder.mode, mode);
      if (target === undefined || holder.target !== undefined) continue;
      holder.target = target;
      lock.invalidationCount += 1;
      this.#invalidationsTotal += 1;
      effects.push({
        type: "invalidate",
        rid: other,
        range: lock.range,
        to: target,
        writeSeq: holder.writeSeq,
      });
    }
  }

  #grant(
    lock: LockEntry,
    { rid, request, mode }: { readonly rid: bigint; readonly request: number; readonly mode: LockMode },
    effects: LockServerEffect[],
  ): void {
    let writeSeq = 0n;
    if (mode === "null") {
      lock.holders.delete(rid);
      this.#byMember.prune(rid, lock);
    } else {
      if (mode === "write") {
        this.#writeCounter += 1n;
        lock.lastWriteSeq = writeSeqOf(this.#config.term, this.#writeCounter);
      }
      writeSeq = lock.lastWriteSeq;
      lock.holders.set(rid, { mode, writeSeq, target: undefined });
    }
    this.#grantsTotal += 1;
    effects.push({ type: "grant", rid, request, range: lock.range, mode, writeSeq });
  }

  #beginRecovery(members: readonly bigint[], effects: LockServerEffect[]): void {
    if (this.#phase !== "new") return;
    this.#phase = "recovering";
    for (const rid of members) this.#awaited.add(rid);
    this.#finishRecovery(effects);
  }

  /** Opens the table once nobody is awaited; the sweep comes after that, so no waiting request is missed. */
  #finishRecovery(effects: LockServerEffect[]): void {
    if (this.#phase !== "recovering" || this.#awaited.size > 0) return;
    this.#phase = "open";
    effects.push({ type: "finish-recovery" });
    for (const lock of this.#locks.values()) this.#advance(lock, effects);
  }

  #reclaim(rid: bigint, reportedLocks: readonly ReportedLock[], effects: LockServerEffect[]): void {
    if (this.#phase !== "recovering" || !this.#awaited.has(rid)) {
      effects.push({ type: "refuse-reclaim", rid });
      return;
    }
    for (const reportedLock of reportedLocks) {
      // What is held was granted once: the limit is for new locks.
      const lock = this.#lockFor(reportedLock.range, Number.POSITIVE_INFINITY);
      if (typeof lock === "number") this.#condemn(rid, "a reported range that is refused", effects);
      else if (reportedLock.mode === "write" && this.#spans.isSpan(lock))
        this.#condemn(rid, "a reported span for writing", effects);
      else this.#restore(lock, rid, reportedLock, effects);
    }
  }

  /** Takes one reported lock. Of two reports that cannot both be true, the later token wins. */
  #restore(lock: LockEntry, rid: bigint, reportedLock: ReportedLock, effects: LockServerEffect[]): void {
    const { mode, writeSeq } = reportedLock;
    for (const [other, holder] of lock.rivalsOf(mode)) {
      if (other === rid || conflictTarget(holder.mode, mode) === undefined) continue;
      if (!isStaler(holder, reportedLock)) {
        this.#condemn(rid, "a reported lock that another member holds", effects);
        return;
      }
      lock.holders.delete(other);
      this.#byMember.prune(other, lock);
      this.#condemn(other, "a reported lock that another member holds", effects);
    }
    lock.holders.set(rid, { mode, writeSeq, target: undefined });
    this.#byMember.add(rid, lock);
    if (writeSeq > lock.lastWriteSeq) lock.lastWriteSeq = writeSeq;
  }

  #condemn(rid: bigint, reason: string, effects: LockServerEffect[]): void {
    if (this.#condemned.has(rid)) return;
    this.#condemned.add(rid);
    this.#awaited.add(rid);
    effects.push({ type: "reject-peer", rid, reason });
  }

  #remove(rid: bigint, effects: LockServerEffect[]): void {
    // All at once: advancing one lock of a family could grant the member another.
    const removals = this.#byMember.of(rid).map((lock) => ({ lock, waiting: lock.remove(rid) }));
    for (const { lock, waiting } of removals) {
      this.#byMember.prune(rid, lock);
      if (waiting === "untouched") continue;
      for (const { request } of waiting)
        effects.push({ type: "refuse", rid, request, refusal: LOCK_REFUSALS.memberGone });
      this.#advance(lock, effects);
    }
    this.#condemned.delete(rid);
    this.#awaited.delete(rid);
    this.#finishRecovery(effects);
  }

  /** The lock that `range` names, new if need be, or the number of the refusal. */
  #lockFor(range: LockRange, locksMax: number): LockEntry | number {
    const known = this.#locks.get(range.id);
    if (known !== undefined) return known.range.endId === range.endId ? known : LOCK_REFUSALS.overlap;
    if (this.#ranges.overlapping(range) !== undefined) return LOCK_REFUSALS.overlap;
    if (this.#locks.size >= locksMax) return LOCK_REFUSALS.tableFull;
    const lock = new LockEntry(range);
    this.#locks.set(range.id, lock);
    this.#ranges.add(range);
    const part = this.#config.partOf?.(range);
    if (part !== undefined) this.#families.add(lock, part);
    const place = this.#config.placeOf?.(range);
    if (place !== undefined) this.#spans.add(lock, place);
    return lock;
  }
}

/**
 * True when the holder's report is the older of two that conflict. A reader's token is that of the last write grant
 * before it, so a reader beats the writer it came after.
 */
function isStaler(holder: Holder, reportedLock: ReportedLock): boolean {
  if (holder.writeSeq !== reportedLock.writeSeq) return holder.writeSeq < reportedLock.writeSeq;
  return holder.mode === "write" && reportedLock.mode === "read";
}
