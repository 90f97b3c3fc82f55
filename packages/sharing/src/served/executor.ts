/*
 * Executes shipped operations in the store of the server's own member, under ordinary locks and through its own journal (D1).
 *
 * The executor remembers the writes that it has admitted and not yet committed. A transaction that has read something else gets a conflict
 * at once, and its next attempt starts from those tentative values. They only save time: rounds.ts validates every write, and an attempt
 * that only reads them is validated too.
 */
import { copyBytes, HoldfastError, settling } from "@holdfast/environment/internal";
import type { LockMode } from "@holdfast/lock-protocol";
import { hasLifetime, readLifetime } from "@holdfast/segment/internal";
import type { Key, KeyRange } from "@holdfast/wire-format";
import {
  acquireAll,
  AliveTally,
  ALL_KEYS,
  type CachedRange,
  checkedSizeBytes,
  DECLINED,
  type HeldLocks,
  hullOf,
  incremented,
  isSameValue,
  keyName,
  LOCK_PREFIX_BYTES,
  type Lookup,
  type NamedItem,
  OperateOutcome,
  type Operation,
  type OperationCaller,
  type OperationExecutor,
  type OutcomeSlot,
  ownerOfSlot,
  rangeNames,
  type RangeRead,
  readAtOneMoment,
  releaseAll,
  type SeenAlive,
  type Shipment,
  type ShipmentResult,
  SHIPPED_BYTES_MAX,
  shippedBytes,
  type ShippedScan,
  SLOT_RANGE,
  slotItem,
  SLOTS_PER_MEMBER,
  tryAcquireAll,
  UNKNOWN,
  want,
} from "@holdfast/item-store/internal";
import type { Publisher } from "../following/publisher.ts";
import { ReadViewTaker } from "../scans/read-view-taker.ts";
import { LaneRounds } from "./lane-rounds.ts";
import { ProcedureExecutor } from "./procedure-executor.ts";
import { Sleepers } from "./sleepers.ts";
import { firstPage } from "../scans/paged-scan.ts";
import { holdAt, spansOf } from "../transactions/range-reads.ts";
import { KeptKeys } from "./kept-keys.ts";
import { RoundPace } from "./round-pace.ts";
import type { KeyPlace } from "./key-queues.ts";
import { type LockedWrite, Rounds, type Verdict } from "./rounds.ts";
import { LogRows } from "./log-rows.ts";
import type { ExecutorSources } from "./executor-sources.ts";

/**
 * From this many failures on, a retry under a reservation starts from committed values, because a tentative one may
 * never commit.
 */
const EXACT_FROM_FAILURES = 2;

/** From this many failures on, a reservation covers whole lock ranges: a scan with a limit may reach other keys in each attempt. */
const WIDE_FROM_FAILURES = 12;

interface Work {
  readonly caller: OperationCaller;
  readonly reads: readonly NamedItem[];
  readonly ranges: readonly RangeRead[];
  readonly alive: SeenAlive | undefined;
  readonly writes: readonly NamedItem[];
  readonly usesReserve: boolean;
  readonly failureCount: number | undefined;
  readonly outerReservations?: readonly bigint[] | undefined;
  readonly enclosed?: readonly Operation[] | undefined;
  readonly onChanged?: LockedWrite["onChanged"];
}

interface Tentative extends Operation {
  readonly value: Uint8Array | undefined;
  readonly verdict: Promise<Verdict>;
}

/** The executor of one store. */
export class Executor implements OperationExecutor {
  readonly logRows: LogRows;
  readonly feed: Publisher;
  readonly sleepers: Sleepers;
  readonly lane: LaneRounds;
  readonly #procedures: ProcedureExecutor;
  readonly #sources: ExecutorSources;
  readonly #pace: RoundPace;
  readonly #rounds: Rounds;
  readonly #kept: KeptKeys;
  readonly #tentative: Map<string, Tentative> = new Map();
  #drainedPosition = 0;
  #isOpen = true;

  constructor(sources: ExecutorSources) {
    this.#sources = sources;
    this.feed = sources.publisher;
    this.logRows = new LogRows(sources);
    this.#pace = new RoundPace(sources.ports.clock, sources.ports.device);
    this.#rounds = new Rounds(sources, this.#pace);
    this.#kept = new KeptKeys(sources.ports.clock, () => sources.ports.server?.slowdown ?? 1);
    this.sleepers = new Sleepers(sources.ranges);
    this.lane = new LaneRounds({
      ...sources,
      slots: sources.ranges.of(SLOT_RANGE.start),
      isLive: this.#isLive.bind(this),
      isKept: this.#isKept.bind(this),
      committed: this.#rounds.known,
    });
    this.#procedures = new ProcedureExecutor(sources, {
      keyQueues: this.#kept.queues,
      sleepers: this.sleepers,
      expected: (item) => this.#expected(item),
      admitted: () => this.#tentative.values(),
      isLive: (caller) => this.#isLive(caller),
      admit: (run) => this.#admit({ ...run, ranges: [], alive: undefined, failureCount: undefined }),
      confirm: (reads, caller) => this.#confirmReads(reads, caller),
    });
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  execute(shipment: Shipment, caller: OperationCaller, slot?: OutcomeSlot): Promise<ShipmentResult> {
    const { commits } = this.#sources;
    const begin = (): Promise<ShipmentResult> => this.#begin(shipment, caller, slot);
    return commits.isSettled(this.#drainedPosition)
      ? settling(begin)
      : commits.settled(this.#drainedPosition).then(begin);
  }

  #begin(
    {
      reads,
      ranges = [],
      alive,
      writes,
      usesReserve = false,
      isIncrement,
      scan,
      call,
      enclosed,
      failureCount,
      turn: reservation,
      outerTurns: outerReservations,
    }: Shipment,
    caller: OperationCaller,
    slot: OutcomeSlot | undefined,
  ): Promise<ShipmentResult> {
    if (!this.#isLive(caller)) return Promise.resolve(DECLINED);
    if (call !== undefined && enclosed === undefined) return this.#procedures.execute(call, caller, slot);
    if (scan !== undefined)
      return this.#confirmed(this.#scan(scan, caller), caller).then((result) => result ?? DECLINED);
    const work = {
      caller,
      reads: reads.map(named),
      ranges,
      alive,
      writes: writes.map(named),
      usesReserve,
      failureCount,
      outerReservations,
      enclosed,
    };
    const names = this.#namesOf(work);
    if (isIncrement === true) return this.#increment(work, names, slot);
    const place = this.#kept.resume(reservation, caller.rid);
    if (writes.length === 0 && enclosed === undefined)
      return ranges.length > 0 ? this.#confirmRanges(work, place) : this.#read(work, names, place);
    if (slot !== undefined) work.writes.push(named(slotItem(caller.rid, slot)));
    return this.#write(work, names, place);
  }

  drain(): void {
    this.#drainedPosition = this.#sources.commits.position;
  }

  async sweep(members: ReadonlySet<bigint>, caller: OperationCaller): Promise<void> {
    const { commits } = this.#sources;
    const list = async (): Promise<readonly Key[]> => {
      await commits.settled(commits.position);
      const keys: Key[] = [];
      for await (const page of this.#sources.scan(SLOT_RANGE, caller.signal))
        keys.push(...page.map(({ key }) => key));
      return keys;
    };
    const slots = (await attempt(list(), caller)) ?? [];
    const stale = slots.filter((key) => !members.has(ownerOfSlot(key))).map((key) => ({ key }));
    for (let from = 0; from < stale.length; from += SLOTS_PER_MEMBER)
      await this.execute({ reads: [], writes: stale.slice(from, from + SLOTS_PER_MEMBER) }, caller);
  }

  /** Declines everything that is not submitted yet. */
  close(): void {
    this.#isOpen = false;
    this.#kept.endAll();
    this.feed.close();
  }

  /** A lock from a later server must not serve an operation of an earlier one, whose caller may have found its slot unchanged (D9). */
  #isLive({ term, signal }: OperationCaller): boolean {
    return this.#isOpen && !signal.aborted && this.#sources.ports.term() === term;
  }

  /** True if a write of the lane would bypass a reservation (D19), or invalidate what an admitted operation has read. */
  #isKept(key: Key): boolean {
    const { queues } = this.#kept;
    if (this.#tentative.size === 0 && queues.isEmpty) return false;
    const name = keyName(key);
    return (
      queues.has(name) ||
      this.#tentative.has(name) ||
      this.#kept.guardOf(name.slice(0, LOCK_PREFIX_BYTES), undefined) !== undefined
    );
  }

  /**
   * The names of the queues in which an operation waits: those of its keys, and those of the lock ranges in which it has read a range. A
   * transaction that keeps failing on a range also holds back the writes there. Other transactions may at first overtake it with keys
   * outside its ranges, because its own body may wait for them.
   */
  #namesOf({ reads, ranges, writes, failureCount }: Work): readonly string[] {
    const names = new Set<string>();
    const failedCount = failureCount ?? 0;
    for (const { name } of reads) names.add(name);
    const first = ranges[0];
    if (first !== undefined) {
      const guarded = failedCount >= WIDE_FROM_FAILURES ? ALL_KEYS : ranges.reduce<KeyRange>(hullOf, first);
      for (const name of ranges.flatMap(rangeNames)) {
        if (failedCount >= EXACT_FROM_FAILURES && !names.has(name))
          names.add(this.#kept.guard(name, guarded));
        names.add(name);
      }
    }
    for (const { name, key } of writes) {
      names.add(name);
      const lockName = name.slice(0, LOCK_PREFIX_BYTES);
      const writers = this.#kept.guardOf(lockName, failureCount === undefined ? undefined : key);
      if (writers !== undefined) names.add(writers);
    }
    return [...names];
  }

  #enter(
    { caller: { rid }, reads, ranges, failureCount, outerReservations }: Work,
    names: readonly string[],
  ): KeyPlace {
    const mayKeep = failureCount !== undefined && reads.length + ranges.length > 0;
    return this.#kept.enter(names, { rid, mayKeep, outerReservations });
  }

  #write(work: Work, names: readonly string[], reservation: KeyPlace | undefined): Promise<ShipmentResult> {
    const { queues } = this.#kept;
    if (reservation !== undefined) this.#pace.reservationUsed();
    const place = reservation ?? this.#enter(work, names);
    const answer = (verdict: Verdict): ShipmentResult | Promise<ShipmentResult> =>
      verdict === "conflict"
        ? this.#reserveForRetry(work, this.#enter(work, names))
        : { outcome: OperateOutcome[verdict], items: [] };
    const withKeysHeld = (): Promise<ShipmentResult> => {
      const isPromising = work.reads.every((read) => this.#isExpected(read));
      if (!isPromising && reservation === undefined) return this.#reserveForRetry(work, place);
      if (isPromising && work.enclosed !== undefined)
        return this.#admitEnclosing(work, work.enclosed, place).then(answer);
      // A write under a reservation keeps its keys until it has entered a round, so that waiting writes cannot overtake
      // it.
      const isKept = isPromising && reservation !== undefined;
      const leave = (): void => queues.leave(place);
      const verdict = isPromising
        ? this.#admit(work, isKept ? leave : undefined)
        : Promise.resolve<Verdict>("conflict");
      if (!isKept) leave();
      return verdict.then(answer);
    };
    return place.ready?.promise.then(withKeysHeld) ?? withKeysHeld();
  }

  /** Admits a transaction together with the writes of its enclosed requests (D51), and leaves its place. */
  async #admitEnclosing(work: Work, enclosed: readonly Operation[], place: KeyPlace): Promise<Verdict> {
    const { caller, reads, writes, outerReservations } = work;
    const { ports } = this.#sources;
    // The locks are fetched first. Otherwise all later requests would build on writes that wait for a lock.
    const wanted = this.#locksOf(work);
    const held =
      tryAcquireAll(ports.locks, wanted) ??
      (await attempt(acquireAll(ports.locks, wanted, caller.signal), caller));
    if (held !== undefined) releaseAll(held);
    return await this.#procedures.executeEnclosed({
      caller,
      enclosed,
      place,
      enter: (more) =>
        this.#kept.enter([...new Set([...this.#namesOf(work), ...more])], {
          rid: caller.rid,
          mayKeep: false,
          outerReservations,
        }),
      isPromising: () => reads.every((read) => this.#isExpected(read)),
      admit: (more, onChanged, onPlaced) =>
        this.#admit(
          { ...work, reads: reads.concat(more.reads), writes: writes.concat(more.writes), onChanged },
          onPlaced,
        ),
    });
  }

  /** Executes an increment as a transaction on the server, starting from the value after all admitted writes (D26). */
  async #increment(
    work: Work,
    names: readonly string[],
    slot: OutcomeSlot | undefined,
  ): Promise<ShipmentResult> {
    const {
      caller,
      writes: [write],
    } = work;
    if (write?.value === undefined) return DECLINED;
    const { queues } = this.#kept;
    const place = this.#enter(work, names);
    let [verdict, before]: [Promise<Verdict>?, Uint8Array?] = [];
    try {
      if (place.ready !== undefined) await place.ready.promise;
      const expected = this.#expected(write);
      const read =
        expected === UNKNOWN
          ? (await attempt(this.#atOneReadView([write], caller), caller))?.[0]
          : { value: expected && copyBytes(expected) };
      if (read === undefined) return DECLINED;
      const alive = new AliveTally(undefined);
      const lifetime = hasLifetime(read.value) ? readLifetime(read.value) : undefined;
      // Only the expiry time is checked here. The round checks the owner of an ephemeral item.
      before = (lifetime?.endMs ?? Infinity) > this.#sources.lifetimes.nowMs ? read.value : undefined;
      if (before !== undefined && lifetime !== undefined) alive.add(lifetime);
      const value = incremented(write.key, before, write.value);
      if (value === undefined) return DECLINED;
      const proof = slot === undefined ? [] : [named(slotItem(caller.rid, slot, before))];
      verdict = this.#admit({
        ...work,
        reads: [{ ...write, value: read.value }],
        alive: alive.seen,
        writes: [{ ...write, value }, ...proof],
      });
    } finally {
      queues.leave(place);
    }
    if ((await verdict) !== "done") return DECLINED;
    return { outcome: OperateOutcome.done, items: [{ key: write.key, value: before }] };
  }

  #expected({ name, key }: NamedItem): Lookup {
    const tentative = this.#tentative.get(name);
    return tentative === undefined ? this.#known(key) : tentative.value;
  }

  #isExpected(read: NamedItem): boolean {
    const expected = this.#expected(read);
    return expected === UNKNOWN || isSameValue(expected, read.value);
  }

  #known(key: Key): Lookup {
    try {
      return this.#sources.known(key);
    } catch (error) {
      // The read under the lock meets the error again, and reports it.
      if (error instanceof HoldfastError) return UNKNOWN;
      throw error;
    }
  }

  /**
   * A write enters the next round if its locks are cached, and otherwise a later one.
   *
   * @param onPlaced - Called when it has entered a round, or never will.
   */
  #admit(work: Work, onPlaced?: () => void): Promise<Verdict> {
    const { caller, reads, ranges, alive, writes, usesReserve } = work;
    const { ports, logs } = this.#sources;
    const verdict = Promise.withResolvers<Verdict>();
    let locks: HeldLocks | undefined;
    const end: LockedWrite["end"] = (outcome) => {
      if (locks !== undefined) releaseAll(locks);
      locks = undefined;
      for (const { name } of writes)
        if (this.#tentative.get(name)?.verdict === verdict.promise) this.#tentative.delete(name);
      if (typeof outcome === "string") verdict.resolve(outcome);
      else verdict.reject(outcome.error);
    };
    // After a decline, the caller executes the write itself, and gets the error of its own attempt.
    const decline = (error: unknown): void => {
      onPlaced?.();
      if (error instanceof HoldfastError) caller.onError(error);
      end(error instanceof HoldfastError ? "declined" : { error });
    };
    for (const { name, key, value } of writes)
      this.#tentative.set(name, { key, value, verdict: verdict.promise });
    this.#sources.onWrite();
    try {
      const itemsBytes = checkedSizeBytes(writes, this.#sources.itemsBytesMax());
      const wanted = this.#locksOf(work);
      const enter = (held: HeldLocks): void => {
        locks = held;
        this.#rounds.add({
          rid: caller.rid,
          reads,
          ranges,
          alive,
          writes,
          usesReserve,
          itemsBytes,
          held,
          isLogged: logs.isLogged(wanted),
          overtakenAt: undefined,
          objection: undefined,
          isLive: () => this.#isLive(caller),
          onError: caller.onError,
          onChanged: work.onChanged,
          end,
        });
        onPlaced?.();
      };
      const items = ranges.length === 0 ? tryAcquireAll(ports.locks, wanted) : undefined;
      const held = items && logs.tryLock(wanted, items);
      if (held === undefined) this.#park(work, wanted).then(enter, decline);
      else enter(held);
    } catch (error) {
      decline(error);
    }
    return verdict.promise;
  }

  async #park(work: Work, wanted: Map<CachedRange, LockMode>): Promise<HeldLocks> {
    const { logs } = this.#sources;
    const items = await this.#acquire(work, wanted);
    return logs.isLogged(wanted) ? await logs.lock(wanted, items, work.caller.signal) : items;
  }

  #locksOf({ reads, writes }: Work): Map<CachedRange, LockMode> {
    const { ranges } = this.#sources;
    const wanted = new Map<CachedRange, LockMode>();
    for (const { key } of reads) want(wanted, ranges.of(key), "read");
    for (const { key } of writes) want(wanted, ranges.of(key), "write");
    return wanted;
  }

  /** Takes the locks of an operation's keys, and those of its ranges. */
  #acquire({ ranges, caller: { signal } }: Work, wanted: Map<CachedRange, LockMode>): Promise<HeldLocks> {
    const { ports, spans } = this.#sources;
    if (ranges.length === 0) return acquireAll(ports.locks, wanted, signal);
    return spans.acquire({ wanted, scanned: ranges, signal });
  }

  /** Validates that the keys and ranges of a read-only transaction are unchanged at one moment. A conflict gives no reservation. */
  async #confirmRanges(work: Work, reservation: KeyPlace | undefined): Promise<ShipmentResult> {
    const { caller } = work;
    const holdTogether = async (): Promise<boolean> => {
      const held = await this.#acquire(work, this.#locksOf(work));
      try {
        const taker = new ReadViewTaker(this.#sources, caller.signal);
        return await taker.read(spansOf(work), (readView) => holdAt(readView, work));
      } finally {
        releaseAll(held);
      }
    };
    const isValid = await this.#confirmed(holdTogether(), caller);
    if (reservation !== undefined) this.#kept.queues.leave(reservation);
    if (isValid === undefined) return DECLINED;
    return { outcome: isValid ? OperateOutcome.done : OperateOutcome.conflict, items: [] };
  }

  async #read(
    work: Work,
    names: readonly string[],
    reservation: KeyPlace | undefined,
  ): Promise<ShipmentResult> {
    const { caller, reads, failureCount } = work;
    if (reservation !== undefined) await this.#awaitTentative(reads);
    const items = await this.#confirmed(this.#atOneReadView(reads, caller), caller);
    if (reservation !== undefined) this.#kept.queues.leave(reservation);
    if (items === undefined || shippedBytes(items) > SHIPPED_BYTES_MAX) return DECLINED;
    const isSettled =
      failureCount === undefined ||
      items.every(({ value }, index) => isSameValue(value, reads[index]?.value));
    if (isSettled) return { outcome: OperateOutcome.done, items };
    return await this.#reserveForRetry(work, this.#enter(work, names));
  }

  /**
   * Waits until `place` holds its keys, and reserves them if wanted. Replies with a conflict and the values for the
   * next attempt.
   */
  async #reserveForRetry(work: Work, place: KeyPlace): Promise<ShipmentResult> {
    const { caller, reads, failureCount } = work;
    if (place.ready !== undefined) await place.ready.promise;
    // The next attempt scans committed items, so the writes that were admitted before its reservation must be among
    // them.
    if (work.ranges.length > 0)
      await Promise.allSettled(new Set(Array.from(this.#tentative.values(), ({ verdict }) => verdict)));
    if ((failureCount ?? Infinity) >= EXACT_FROM_FAILURES) await this.#awaitTentative(reads);
    const tentative = reads.map(({ name }) => this.#tentative.get(name));
    const committed = await attempt(this.#atOneReadView(reads, caller), caller);
    const items = committed?.map((item, index) => ({
      key: item.key,
      value: (tentative[index] ?? item).value,
    }));
    const isKept = failureCount !== undefined && this.#isLive(caller);
    if (!isKept) this.#kept.queues.leave(place);
    return {
      outcome: OperateOutcome.conflict,
      items: items === undefined || shippedBytes(items) > SHIPPED_BYTES_MAX ? [] : items,
      turn: isKept ? this.#kept.keep(place, caller.rid, failureCount) : undefined,
    };
  }

  async #confirmReads(reads: readonly NamedItem[], caller: OperationCaller): Promise<Verdict> {
    await this.#awaitTentative(reads);
    const items = await this.#confirmed(this.#atOneReadView(reads, caller), caller);
    if (items === undefined) return "declined";
    return items.every(({ value }, index) => isSameValue(value, reads[index]?.value)) ? "done" : "conflict";
  }

  async #awaitTentative(reads: readonly NamedItem[]): Promise<void> {
    await Promise.allSettled(reads.flatMap(({ name }) => this.#tentative.get(name)?.verdict ?? []));
  }

  /** The committed values at one moment; undefined if memory does not hold them all. */
  async #atOneReadView(
    items: readonly NamedItem[],
    { signal }: OperationCaller,
  ): Promise<readonly Operation[] | undefined> {
    const { ports, ranges, reads } = this.#sources;
    const past = new Map(
      items.map(({ name, key }) => [name, { key, range: ranges.of(key), value: undefined }]),
    );
    const wanted = new Map<CachedRange, LockMode>();
    for (const { range } of past.values()) want(wanted, range, "read");
    const held = await acquireAll(ports.locks, wanted, signal);
    try {
      const now = await readAtOneMoment(past, reads);
      return now && items.map(({ name, key }) => ({ key, value: now.get(name)?.value }));
    } finally {
      releaseAll(held);
    }
  }

  /**
   * If the lease has expired after a read, confirms that this is still the server (D15). Waiting for a renewal would not
   * work: on a slow device the server's short lease is over before each renewal arrives.
   */
  #confirmed<T>(reading: Promise<T>, caller: OperationCaller): Promise<T | undefined> {
    const confirm = async (found: T): Promise<T> => {
      if (!this.#sources.ports.lease.isValid) await caller.confirmReign();
      return found;
    };
    return attempt(reading.then(confirm), caller);
  }

  async #scan(
    { start, end, limit, isReverse, isLiving = false }: ShippedScan,
    { signal }: OperationCaller,
  ): Promise<ShipmentResult> {
    const scan = { range: { start, end }, limit, isReverse, isLiving, signal };
    const { items, walk } = await firstPage(this.#sources.unleased, scan, "single");
    if (walk !== undefined || shippedBytes(items) > SHIPPED_BYTES_MAX) return DECLINED;
    return { outcome: OperateOutcome.done, items };
  }
}

function named({ key, value, isRelaxed }: Operation): NamedItem {
  return { name: keyName(key), key, value, isRelaxed };
}

/** Undefined if a step that writes nothing fails. The caller then does the work itself, and gets the error of its own attempt. */
async function attempt<T>(step: Promise<T>, { onError }: OperationCaller): Promise<T | undefined> {
  try {
    return await step;
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    onError(error);
    return undefined;
  }
}
