/*
 * Validates and commits shipped writes in rounds. All writes of a round are one transaction of this store.
 *
 * An operation is validated against the committed values and the earlier operations of its round. Several increments of one counter thus
 * share one journal write, and none can survive without those that it has read. No await lies between the validation and the submission.
 *
 * A round waits only for values that are not in memory, for ranges and owners, and for an asynchronous device. Otherwise it is one
 * synchronous call, from the validation to the memtable.
 */
import { HoldfastError, settling } from "@holdfast/environment/internal";
import type { Key } from "@holdfast/wire-format";
import {
  CommitQueueFullError,
  type DeadlineCheck,
  GROUP_BYTES_MAX,
  type HeldLocks,
  isSameValue,
  isShortOfSpace,
  type Lookup,
  type NamedItem,
  type Operation,
  type RangeRead,
  type SeenAlive,
  SHIPPED_BYTES_MAX,
  StoreClosedError,
  submit,
  UNKNOWN,
  ValueTooLongError,
} from "@holdfast/item-store/internal";
import { ReadViewTaker } from "../scans/read-view-taker.ts";
import { findChanged } from "../transactions/range-reads.ts";
import type { TransactionSources } from "../transactions/sources.ts";
import { findWritten, type Watcher } from "../transactions/conflicts.ts";
import type { RoundPace } from "./round-pace.ts";

/** The outcome of a shipped write. */
export type Verdict = "done" | "conflict" | "declined";

/** A shipped write that has all its locks. */
export interface LockedWrite extends Watcher {
  readonly rid: bigint;
  readonly reads: readonly NamedItem[];
  readonly ranges: readonly RangeRead[];
  readonly alive: SeenAlive | undefined;
  /** Includes the write to the caller's slot. */
  readonly writes: readonly NamedItem[];
  readonly usesReserve: boolean;
  readonly itemsBytes: number;
  readonly held: HeldLocks;
  /** True if it writes to a watched dataset. */
  readonly isLogged: boolean;
  /** Set if the validation of the write's ranges, or of the owners of its ephemeral items, has failed. */
  objection: Exclude<Verdict, "done"> | undefined;
  /** Called before the verdict "conflict" with the name of a key that has changed. */
  readonly onChanged?: ((name: string) => void) | undefined;
  /** False once the write may no longer be executed. */
  isLive(): boolean;
  /** Called with the error if a read for the write fails, or the journal's queue refuses it. */
  onError(error: unknown): void;
  /** Reports the outcome; only the first call counts. An error means that the store has ended and the outcome is unknown (D10). */
  end(outcome: Verdict | { readonly error: unknown }): void;
}

/** A write with its rows in a watch's log is less than this many times as large as the write alone. */
export const LOGGED_GROWTH = 3;

const NO_LOCKS: HeldLocks = new Map();

type Values = Map<string, Uint8Array | undefined>;

/** The values and deadlines against which the writes of a round are validated. */
interface Before {
  readonly values: Values;
  readonly check: DeadlineCheck | undefined;
}

/** The rounds of one store. */
export class Rounds {
  readonly #sources: TransactionSources;
  readonly #pace: RoundPace;
  #waiting: LockedWrite[] = [];
  /** The writes of the current round. Undefined while idle, and empty while the next round collects writes. */
  #round: readonly LockedWrite[] | undefined;

  constructor(sources: TransactionSources, pace: RoundPace) {
    this.#pace = pace;
    this.#sources = sources;
  }

  /** Commits a write in one of the next rounds, if its reads are still valid. */
  add(write: LockedWrite): void {
    this.#waiting.push(write);
    this.#pace.arrived(this.#waiting.length);
    if (this.#round === undefined) this.#gather();
  }

  #gather(): void {
    this.#round = [];
    // Even without a wait, operations that arrived together join this round.
    void this.#pace.gathered(this.#waiting.length).then(this.#begin);
  }

  readonly #begin = (): void => {
    const round = this.#take();
    this.#round = round;
    settling(() => this.#play(round)).then(this.#end, this.#fail);
  };

  /** Reports the round's outcome to its writes. Those that were rejected have already ended, and ignore it. */
  readonly #end = (outcome: Verdict | { readonly error: unknown }): void => {
    const round = this.#round ?? [];
    for (const write of round) write.end(outcome);
    this.#pace.played(round.length + this.#waiting.length);
    this.#round = undefined;
    if (this.#waiting.length > 0) this.#gather();
  };

  readonly #fail = (error: unknown): void => this.#end({ error });

  /** Takes writes in their order, but only a share from each member (D16). */
  #take(): readonly LockedWrite[] {
    const round: LockedWrite[] = [];
    const rest: LockedWrite[] = [];
    const shares = new Map<bigint, number>();
    let leftBytes = Math.min(GROUP_BYTES_MAX, this.#sources.itemsBytesMax());
    for (const write of this.#waiting) {
      const { rid, itemsBytes, isLogged } = write;
      const entryBytes = isLogged ? LOGGED_GROWTH * itemsBytes : itemsBytes;
      const shareBytes = shares.get(rid) ?? 0;
      if (round.length > 0 && (entryBytes > leftBytes || shareBytes >= SHIPPED_BYTES_MAX)) {
        rest.push(write);
        continue;
      }
      round.push(write);
      shares.set(rid, shareBytes + itemsBytes);
      leftBytes -= entryBytes;
    }
    // Members that got nothing in this round come first in the next.
    if (rest.length > 1) rest.sort((a, b) => Number(shares.has(a.rid)) - Number(shares.has(b.rid)));
    this.#waiting = rest;
    return round;
  }

  /** Validates and commits a round. Resolves with the common outcome of the accepted writes. */
  #play(round: readonly LockedWrite[]): Promise<Verdict> {
    const readers = round.filter(hasRead);
    const before = this.#inMemory(readers);
    return before === undefined ? this.#fetchAndCommit(round, readers) : this.#commit(round, before);
  }

  /** Collects the current values for validating these writes. Undefined if that cannot be done synchronously. */
  #inMemory(readers: readonly LockedWrite[]): Before | undefined {
    const { commits, deadlines } = this.#sources;
    const values: Values = new Map();
    if (readers.length === 0) return { values, check: undefined };
    if (!commits.isSettled(commits.position)) return undefined;
    for (const { reads, ranges, alive } of readers) {
      if (ranges.length > 0 || (alive?.owners.length ?? 0) > 0) return undefined;
      for (const { name, key } of reads) {
        const value = values.has(name) ? values.get(name) : this.known(key);
        if (value === UNKNOWN) return undefined;
        values.set(name, value);
      }
    }
    return { values, check: deadlines.checkTimes(readers) };
  }

  /** The committed value of a key whose lock is held, if it is in memory. */
  readonly known = (key: Key): Lookup => {
    const { reads, ranges } = this.#sources;
    try {
      return reads.tryGet(key, ranges.of(key));
    } catch (error) {
      // The asynchronous read that follows hits the same error, and reports it.
      if (error instanceof HoldfastError) return UNKNOWN;
      throw error;
    }
  };

  /**
   * The asynchronous path of a round. Local commits continue meanwhile, so the keys and ranges that were read are
   * watched for conflicts.
   */
  async #fetchAndCommit(round: readonly LockedWrite[], readers: readonly LockedWrite[]): Promise<Verdict> {
    const { commits, watches } = this.#sources;
    const values: Values = new Map();
    for (const write of readers) {
      for (const { name } of write.reads) watches.watch(name, write);
      if (write.ranges.length > 0) watches.watchRanges(write.ranges, write);
    }
    await commits.settled(commits.position);
    await Promise.all(readers.map((write) => this.#load(write, values)));
    for (const write of readers) if (write.ranges.length > 0) await this.#validateRanges(write);
    const check = await this.#checkDeadlines(readers);
    for (const write of readers) {
      watches.unwatch(
        write.reads.map(({ name }) => name),
        write,
      );
      watches.unwatchRanges(write);
    }
    return await this.#commit(round, { values, check });
  }

  async #load(write: LockedWrite, values: Values): Promise<void> {
    const { reads, ranges } = this.#sources;
    try {
      for (const { name, key } of write.reads)
        if (!values.has(name)) values.set(name, await reads.get(key, ranges.of(key)));
    } catch (error) {
      // The write is declined for its missing value. Its caller then reads through its own path to the device.
      write.onError(error);
    }
  }

  async #validateRanges(write: LockedWrite): Promise<void> {
    const { ranges, alive } = write;
    try {
      const taker = new ReadViewTaker(this.#sources, undefined);
      if (await taker.read(ranges, (readView) => findChanged(readView, ranges, alive?.fromMs)))
        write.objection = "conflict";
    } catch (error) {
      write.objection = "declined";
      write.onError(error);
    }
  }

  /**
   * Checks the lifetimes that the writes depend on. Undefined if the query for live owners failed. The writes that
   * depend on a lifetime are then declined.
   */
  async #checkDeadlines(readers: readonly LockedWrite[]): Promise<DeadlineCheck | undefined> {
    try {
      return await this.#sources.deadlines.check(readers, undefined);
    } catch (error) {
      for (const write of readers.filter(({ alive }) => alive !== undefined)) {
        write.objection = "declined";
        write.onError(error);
      }
      return undefined;
    }
  }

  #commit(round: readonly LockedWrite[], before: Before): Promise<Verdict> {
    const { commits } = this.#sources;
    const accepted: LockedWrite[] = [];
    for (const write of round) {
      const verdict = verdictOf(write, before, accepted);
      if (verdict !== "done") {
        write.end(verdict);
        continue;
      }
      accepted.push(write);
      commits.holdUntil(write.alive?.fromMs);
      for (const { name, value } of write.writes) before.values.set(name, value);
    }
    const committed = settling(() => this.#submit(accepted));
    before.check?.end();
    commits.playNow();
    return committed;
  }

  #submit(accepted: readonly LockedWrite[]): Promise<Verdict> {
    if (accepted.length === 0) return Promise.resolve("done");
    const { commits, watches, logs, ranges } = this.#sources;
    const operations: Operation[] = [];
    const seqs: bigint[] = [];
    const borrowed: HeldLocks[] = [];
    let itemsBytes = 0;
    // A round uses the reserve only if all its writes may. If a mixed round is refused, each caller commits by itself.
    let usesReserve = true;
    for (const write of accepted) {
      itemsBytes += write.itemsBytes;
      usesReserve &&= write.usesReserve;
      borrowed.push(write.held);
      for (const operation of write.writes) {
        operations.push(operation);
        seqs.push(write.held.get(ranges.of(operation.key))?.writeSeq ?? 0n);
      }
    }
    const transaction = { operations, seqs, itemsBytes, usesReserve, held: NO_LOCKS, borrowed };
    const committed = submit(commits, logs.withRows(transaction, accepted), undefined);
    watches.touched(operations);
    return committed.then(
      () => "done",
      (error: unknown) => {
        if (!isRefusal(error)) throw error;
        for (const write of accepted) write.onError(error);
        return "declined";
      },
    );
  }
}

function hasRead({ reads, ranges }: LockedWrite): boolean {
  return reads.length + ranges.length > 0;
}

/** @param accepted - The writes of the round so far. */
function verdictOf(write: LockedWrite, { values, check }: Before, accepted: readonly LockedWrite[]): Verdict {
  if (!write.isLive() || write.reads.some(({ name }) => !values.has(name))) return "declined";
  if (write.objection !== undefined) return write.objection;
  if (check?.holds(write.alive) === false) return "conflict";
  const { ranges, overtakenAt } = write;
  if (ranges.length > 0 && accepted.some((earlier) => findWritten(ranges, earlier.writes))) return "conflict";
  const changed =
    write.reads.find(({ name, value }) => !isSameValue(value, values.get(name)))?.name ?? overtakenAt;
  if (changed === undefined) return "done";
  write.onChanged?.(changed);
  return "conflict";
}

/** True for the errors that come before anything is written. */
export function isRefusal(error: unknown): boolean {
  return (
    isShortOfSpace(error) ||
    [CommitQueueFullError, StoreClosedError, ValueTooLongError].some((kind) => error instanceof kind)
  );
}
