/*
 * Validates one attempt of a transaction, and commits its writes.
 *
 * The commit takes all locks in key order: WRITE for written keys, READ for keys and ranges that were only read. Then:
 *
 *   1. It waits until all writes that were submitted before the transaction's last read are applied (settled).
 *   2. It repeats the reads and compares the results.
 *   3. It asks whether the owners of the ephemeral items that it saw still live.
 *   4. If all holds, no local commit has touched a watched key or range, and no item that it saw has expired, it submits the writes, with no
 *      await after that check.
 *
 * All reads and writes thus take effect at one position, so the transaction is serializable. The locks exclude other members; steps 1 and 4
 * exclude local transactions. If a range is served, the server validates and commits instead (served/rounds.ts).
 *
 * A read-only attempt needs results that were all current at one moment between call and answer. It is valid if its reads equal those of
 * one moment under the locks, regardless of changes in between. If they differ, the next attempt is given one moment to read from.
 */
import { invariant } from "@holdfast/environment/internal";
import type { LockMode } from "@holdfast/lock-protocol";
import type { KeyRange } from "@holdfast/wire-format";
import {
  type CachedRange,
  checkedSizeBytes,
  type DeadlineCheck,
  type HeldLocks,
  isSameValue,
  isShippable,
  keyName,
  OperateOutcome,
  type Operation,
  outlasts,
  type PastRead,
  rangeName,
  type RangeRead,
  readAtOneMoment,
  releaseAll,
  type SeenAlive,
  type Shipment,
  type ShipmentResult,
  submit,
  UNKNOWN,
  want,
} from "@holdfast/item-store/internal";
import { ReadViewTaker } from "../scans/read-view-taker.ts";
import type { RunSources } from "./procedure-run.ts";
import { runEnclosed } from "./enclosed-run.ts";
import type { Call } from "../routing/router.ts";
import type { Body, Given } from "./body.ts";
import { findChanged, holdAt, readAt, spansOf } from "./range-reads.ts";
import type { TransactionSources } from "./sources.ts";

/** The state that a failed attempt passes to the next one. */
export interface Found extends Given {
  /** The next attempt should read the lock ranges of these keys from one moment. */
  readonly locks?: readonly KeyRange[] | undefined;
}

/** The state for an attempt that inherits nothing. */
export const NOTHING_FOUND: Found = { values: new Map(), isOfOneMoment: true };

/** The retry state with which an attempt commits. */
export interface CommitOptions {
  /** The number of earlier attempts; undefined if no reservation is wanted after a conflict. */
  readonly failureCount: number | undefined;
  readonly reservation: bigint | undefined;
  readonly signal: AbortSignal | undefined;
}

/** Validates and commits one attempt. Its methods resolve with false after a conflict. */
export class TransactionCommit {
  found: Found = NOTHING_FOUND;
  readonly #sources: TransactionSources;
  readonly #body: Body;
  readonly #options: CommitOptions;
  readonly #ranges: readonly RangeRead[];
  readonly #alive: SeenAlive | undefined;

  constructor(sources: TransactionSources, body: Body, options: CommitOptions) {
    sources.check();
    this.#sources = sources;
    this.#body = body;
    this.#options = options;
    this.#ranges = body.rangeReads();
    this.#alive = body.alive.seen;
  }

  /** Commits the writes if the reads are still valid. */
  write(operations: readonly Operation[]): Promise<boolean> {
    return this.#body.enclosed.length === 0 ? this.#write(operations) : this.#writeEnclosing(operations);
  }

  /** Only the server can execute enclosed requests without conflicts, so they go there in any state of the ranges (D51). */
  async #writeEnclosing(operations: readonly Operation[]): Promise<boolean> {
    const { router } = this.#sources;
    const body = this.#body;
    const call = this.#callFor(operations, this.#options.failureCount, body.enclosed);
    if (!isShippable(call.shipment)) return await this.#writeLarge(call);
    const shared = this.#share(call);
    if (shared !== undefined && (await shared)) return true;
    const result = await router.send(call.shipment, [...call.wanted.keys()], call.signal);
    if (result.outcome === OperateOutcome.done || result.outcome === OperateOutcome.conflict)
      return this.#isCommitted(result, call.shipment);
    this.#forgetOvertaking();
    try {
      if (!(await this.#runEnclosed(async (key) => await body.get(key)))) return false;
    } catch (error) {
      return await this.#throwIfValid(error);
    }
    const { all } = body.writes;
    return await (all.length > 0 ? this.#write(all) : this.confirm());
  }

  /** Runs the enclosed requests under the locks of the commit, so that no other member can change what they read. */
  async #writeLarge(call: Call): Promise<boolean> {
    const { router, commits, itemsBytesMax } = this.#sources;
    const body = this.#body;
    if (this.#isOvertaken) return false;
    checkedSizeBytes(call.shipment.writes, itemsBytesMax());
    const { held } = await router.route(call);
    invariant(held !== undefined, "a large commit is not shipped");
    let itemsBytes: number | undefined;
    try {
      await commits.settled(commits.position);
      if (await this.#runEnclosed((key) => body.getLocked(key)))
        itemsBytes = checkedSizeBytes(body.writes.all, itemsBytesMax());
    } catch (error) {
      releaseAll(held);
      return await this.#throwIfValid(error);
    }
    if (itemsBytes !== undefined) return await this.#writeLocked(held, body.writes.all, itemsBytes);
    releaseAll(held);
    return false;
  }

  /** Like an error of the body, one of an enclosed request counts only if the reads were valid. */
  async #throwIfValid(error: unknown): Promise<false> {
    if (await this.confirm()) throw error;
    return false;
  }

  /** Adds the reads and writes of the enclosed requests to those of the attempt. False if a request was rejected. */
  async #runEnclosed(committed: RunSources["committed"]): Promise<boolean> {
    const { ports, lifetimes } = this.#sources;
    const body = this.#body;
    invariant(ports.enclosedProcedure !== undefined, "a store that takes requests has a procedure");
    const items = await runEnclosed(ports.enclosedProcedure, body.enclosed, {
      lifetimes,
      expected: () => UNKNOWN,
      admitted: () => [],
      committed,
      committedIn: () => Promise.reject(new TypeError("an enclosed request reads no range")),
    });
    for (const { key, value, isRelaxed } of items?.writes ?? []) {
      const durability = isRelaxed === true ? "relaxed" : undefined;
      if (value === undefined) body.del(key, durability);
      else body.put(key, value, durability);
    }
    return items !== undefined;
  }

  async #write(operations: readonly Operation[]): Promise<boolean> {
    const { router, itemsBytesMax } = this.#sources;
    const call = this.#callFor(operations, this.#options.failureCount);
    const needsServer = router.needsServer(call);
    if (this.#isOvertaken && !needsServer) return false;
    const itemsBytes = checkedSizeBytes(operations, itemsBytesMax());
    const shared = this.#share(call);
    if (shared !== undefined && (await shared)) return true;
    const { held, result } = await router.route(call);
    if (held === undefined) return this.#isCommitted(result, call.shipment);
    if (needsServer) this.#forgetOvertaking();
    return await this.#writeLocked(held, operations, itemsBytes);
  }

  async #writeLocked(
    held: HeldLocks,
    operations: readonly Operation[],
    itemsBytes: number,
  ): Promise<boolean> {
    const { ranges, ports, commits, watches, logs } = this.#sources;
    const { signal } = this.#options;
    const check = await this.#validate(held, operations);
    // Checks for conflicts and expired items once more, because another transaction may have committed while the
    // validation was awaited.
    if (check?.holds(this.#alive) !== true || this.#isOvertaken) {
      check?.end();
      releaseAll(held);
      // Waits for a valid lease before the retry. Without one, the next attempt might read the same stale values.
      await ports.lease.valid(signal);
      return false;
    }
    this.#body.end();
    const seqs = operations.map(({ key }) => held.get(ranges.of(key))?.writeSeq ?? 0n);
    let committed: Promise<void>;
    try {
      const { usesReserve } = this.#body;
      commits.holdUntil(this.#alive?.fromMs);
      committed = submit(commits, logs.withRows({ operations, seqs, itemsBytes, held, usesReserve }), signal);
      watches.touched(operations, (operation) => !this.#deletesExpired(operation));
    } finally {
      check.end();
    }
    await committed;
    return true;
  }

  /** Validates a read-only attempt. True if all its reads were current at one moment. */
  async confirm(): Promise<boolean> {
    const { reads, isOfOneMoment: isOfOneReadView, hasJudged } = this.#body;
    const { failureCount } = this.#options;
    // A read-only transaction needs no validation if it has read from only one moment, has read nothing, or has made
    // only a single scan.
    if (isOfOneReadView || reads.size + this.#ranges.length === 0) return true;
    if (reads.size === 0 && this.#ranges.length === 1) return true;
    const needsReadView = this.#ranges.length > 0 || (hasJudged && failureCount !== 0);
    // After its first conflict, a read-only transaction asks for no reservation of keys: its next attempt reads from
    // one moment, and so succeeds unless it reads other keys.
    const call = this.#callFor([], failureCount === 0 || needsReadView ? undefined : failureCount);
    // If the transaction read only one key, it need not check again that the item has not expired: the item was alive
    // when it was read.
    const isSingle = reads.size === 1 && this.#ranges.length === 0;
    if ((await this.#holdTogether(call)) && (isSingle || (await this.#stillLive()))) return true;
    if (!needsReadView) return false;
    const ofKeys = Array.from(call.wanted.keys(), ({ range }) => range);
    this.found = { ...NOTHING_FOUND, locks: [...ofKeys, ...this.#body.scanned] };
    return false;
  }

  /**
   * Called when a commit that was offered to the server runs locally. If this store is the server, it may have tried the commit, and marked
   * the attempt as conflicting with its own writes, before declining. The values read are compared instead.
   */
  #forgetOvertaking(): void {
    this.#body.overtakenAt = undefined;
    this.#body.readPosition = this.#sources.commits.position;
  }

  /** Like {@link #isDone}, for a write. It also notes what later transactions can learn from the answer. */
  #isCommitted(result: ShipmentResult, { reads, writes, turn }: Shipment): boolean {
    const { sharedCommits, lastWrites } = this.#sources.router;
    if (result.outcome === OperateOutcome.conflict) sharedCommits.conflicted(reads, result.items);
    if (result.outcome === OperateOutcome.done && turn !== undefined)
      lastWrites.remember(this.#byName(writes));
    return this.#isDone(result);
  }

  get #isOvertaken(): boolean {
    return this.#body.overtakenAt !== undefined;
  }

  /**
   * True if an operation deletes an item that has already expired. That need not count as a conflict for other
   * transactions' scans: one that saw the item alive fails because of the expiry (Z9), and the others see no change.
   */
  #deletesExpired({ key, value }: Operation): boolean {
    const stored = value === undefined ? this.#body.reads.get(keyName(key))?.value : undefined;
    return stored !== undefined && !outlasts(stored, this.#sources.lifetimes.nowMs);
  }

  /**
   * Sends this commit to the server in a batch with those of other transactions, if it is a first attempt without
   * special needs; otherwise returns undefined. A batch gets no reservation of keys, cannot use the reserve of space,
   * and cannot be cancelled for one caller.
   */
  #share({ wanted, shipment, signal }: Call): Promise<boolean> | undefined {
    const { router } = this.#sources;
    const { ranges, usesReserve, isUrgent, failureCount, alive, enclosed = [] } = shipment;
    const isPlain = failureCount === 0 && (ranges ?? usesReserve ?? isUrgent ?? signal) === undefined;
    if (!isPlain || !router.areShipped(wanted)) return undefined;
    const { reads, writes } = this.#body;
    const hasRepeatedKey = shipment.writes.length > writes.byName.size;
    if (hasRepeatedKey) return undefined;
    return router.sharedCommits.commit({
      reads,
      writes: writes.byName,
      enclosed,
      alive,
      ranges: wanted.keys(),
    });
  }

  #callFor(
    writes: readonly Operation[],
    failureCount: number | undefined,
    enclosed?: readonly Operation[],
  ): Call {
    const { ranges } = this.#sources;
    const { reservation, signal } = this.#options;
    const reads = [...this.#body.reads.values()];
    const wanted = new Map<CachedRange, LockMode>();
    for (const { range } of reads) want(wanted, range, "read");
    for (const { key } of writes) want(wanted, ranges.of(key), "write");
    for (const { key } of enclosed ?? []) want(wanted, ranges.of(key), "write");
    const alive = writes.length === 0 && enclosed === undefined ? undefined : this.#alive;
    const rangeReads = this.#ranges.length === 0 ? undefined : this.#ranges;
    const usesReserve = this.#body.usesReserve ? true : undefined;
    const { outerReservations } = this.#body;
    const isUrgent = (outerReservations ?? reservation) === undefined ? undefined : true;
    const shipment = {
      reads,
      ranges: rangeReads,
      alive,
      writes,
      enclosed,
      usesReserve,
      isUrgent,
      failureCount,
      turn: reservation,
      outerTurns: outerReservations,
    };
    return { wanted, scanned: rangeReads, shipment, signal };
  }

  /**
   * True if the server has committed the shipped transaction. After a conflict, it keeps the current values and the
   * reservation from the server's answer for the next attempt.
   */
  #isDone({ outcome, items, turn: reservation }: ShipmentResult): boolean {
    if (outcome === OperateOutcome.done) return true;
    this.found = { values: this.#byName(items), isOfOneMoment: false, reservation };
    return false;
  }

  #byName(items: readonly Operation[]): ReadonlyMap<string, PastRead> {
    const { ranges } = this.#sources;
    return new Map(items.map(({ key, value }) => [keyName(key), { key, range: ranges.of(key), value }]));
  }

  /**
   * True if the attempt's reads equal `now`, the values of the same keys at one moment. Otherwise the next attempt
   * inherits `now`.
   */
  #agreesWith(now: ReadonlyMap<string, PastRead>): boolean {
    const { reads } = this.#body;
    const isSame = [...now].every(([name, { value }]) => isSameValue(value, reads.get(name)?.value));
    if (!isSame) this.found = { values: now, isOfOneMoment: true };
    return isSame;
  }

  async #holdTogether(call: Call): Promise<boolean> {
    const { ports, reads, router, follower } = this.#sources;
    const mayFollow = follower.following !== undefined && !router.needsServer(call);
    const followed = mayFollow ? await this.#holdAsFollowed(call) : undefined;
    if (followed !== undefined) return followed;
    const { held, result } = await router.route(call);
    if (held === undefined) return this.#isDone(result) && this.#agreesWith(this.#byName(result.items));
    try {
      // The lease is renewed before the reads are validated. A slow body could outlast the lease in every attempt,
      // whereas repeating its reads is quick.
      await ports.lease.valid(call.signal);
      const now = this.#ranges.length === 0 ? await readAtOneMoment(this.#body.reads, reads) : undefined;
      const isValid = now !== undefined || (await this.#holdAtAReadView());
      this.#sources.check();
      // A read-only transaction writes no journal entry, so no check after a write would reveal that this member was
      // evicted. Its reads count only if the lease is still valid.
      if (!isValid || !ports.lease.isValid) return false;
      return now === undefined || this.#agreesWith(now);
    } finally {
      releaseAll(held);
    }
  }

  /**
   * Validates a read-only attempt by repeating its reads on a snapshot from the server's feed. Undefined if no such
   * snapshot can be captured.
   */
  async #holdAsFollowed({ signal }: Call): Promise<boolean | undefined> {
    const all = { reads: [...this.#body.reads.values()], ranges: this.#ranges };
    const taker = new ReadViewTaker(this.#sources, signal);
    for (;;) {
      const readView = await taker.follow(spansOf(all));
      if (readView === undefined) return undefined;
      try {
        const now = this.#ranges.length === 0 ? await readAt(readView, this.#body.reads) : undefined;
        const isValid = now === undefined ? await holdAt(readView, all) : this.#agreesWith(now);
        this.#sources.check();
        if (await taker.isExact(readView)) return isValid;
      } catch (error) {
        await taker.after(error, readView);
      }
    }
  }

  #holdAtAReadView(): Promise<boolean> {
    const all = { reads: [...this.#body.reads.values()], ranges: this.#ranges };
    const taker = new ReadViewTaker(this.#sources, this.#options.signal);
    return taker.read(spansOf(all), (readView) => holdAt(readView, all));
  }

  /** Checks that the items read are still alive, which proves that they were alive at the earlier validation too. */
  async #stillLive(): Promise<boolean> {
    if (this.#alive === undefined) return true;
    const { untilMs = Infinity, owners } = this.#alive;
    const ends = await this.#sources.lifetimes.ends(new Set(owners), this.#options.signal);
    return ends.nowMs < untilMs && ends.owners.size === 0;
  }

  /**
   * Checks under the locks that the attempt's reads are unchanged, and asks whether the owners of the ephemeral items
   * that it saw still live. Undefined if a read has changed. After an error no lock is held.
   */
  async #validate(held: HeldLocks, writes: readonly Operation[]): Promise<DeadlineCheck | undefined> {
    const { deadlines } = this.#sources;
    try {
      const isUnchanged = (await this.#areKeysUnchanged()) && (await this.#areRangesUnchanged());
      this.#sources.check();
      if (!isUnchanged) return undefined;
      return await deadlines.check([{ writes, alive: this.#alive }], this.#options.signal);
    } catch (error) {
      releaseAll(held);
      throw error;
    }
  }

  async #areKeysUnchanged(): Promise<boolean> {
    const { commits, reads } = this.#sources;
    await commits.settled(this.#body.readPosition);
    for (const [name, { key, range, value }] of this.#body.reads) {
      if (this.#isOvertaken) return false;
      const known = reads.tryGet(key, range);
      if (isSameValue(value, known === UNKNOWN ? await reads.get(key, range) : known)) continue;
      this.#body.overtakenAt = name;
      return false;
    }
    return !this.#isOvertaken;
  }

  async #areRangesUnchanged(): Promise<boolean> {
    if (this.#ranges.length === 0) return true;
    const { watches, commits } = this.#sources;
    watches.watchRanges(this.#ranges, this.#body);
    await commits.settled(commits.position);
    if (this.#isOvertaken) return false;
    const taker = new ReadViewTaker(this.#sources, this.#options.signal);
    const changed = await taker.read(this.#ranges, (readView) =>
      findChanged(readView, this.#ranges, this.#alive?.fromMs),
    );
    if (changed !== undefined) this.#body.overtakenAt = rangeName(changed);
    return !this.#isOvertaken;
  }
}
