/*
 * Validates and commits shipped writes in rounds. All writes of a round are one transaction of this store.
 *
 * An operation is validated against the committed values and the earlier operations of its round. Several increments of one counter thus
 * share one journal write, and none can survive without those that it has read. No await lies between the validation and the submission.
 */
import { type Deferred, deferred } from "@holdfast/environment";
import { CommitQueueFullError, StoreClosedError, ValueTooLongError } from "../errors.ts";
import { GROUP_BYTES_MAX, type Operation } from "../group-commit.ts";
import type { DeadlineCheck } from "../lifetimes/deadlines.ts";
import type { SeenAlive } from "../lifetimes/seen-alive.ts";
import { isSameValue } from "../one-moment.ts";
import { MomentTaker } from "../scans/moment-taker.ts";
import { isShortOfSpace } from "../shortage.ts";
import { type HeldLocks, releaseAll, submit } from "../submit.ts";
import { findChanged, type RangeRead } from "../transactions/range-reads.ts";
import type { TransactionSources } from "../transactions/transaction.ts";
import { findWritten, type Watcher } from "../watches.ts";
import { SHIPPED_BYTES_MAX } from "./messages.ts";
import type { RoundPace } from "./round-pace.ts";

/** An item with the name of its key. */
export interface NamedItem extends Operation {
  readonly name: string;
}

/** A shipped write that has all its locks. */
export interface LockedWrite {
  readonly rid: bigint;
  readonly reads: readonly NamedItem[];
  readonly ranges: readonly RangeRead[];
  readonly alive: SeenAlive | undefined;
  /** Its slot is among them. */
  readonly writes: readonly NamedItem[];
  readonly usesReserve: boolean;
  readonly seqs: readonly bigint[];
  readonly itemsBytes: number;
  readonly held: HeldLocks;
  /** True if it writes to a watched dataset. */
  readonly isLogged: boolean;
  /** False once it may no longer be executed. */
  isLive(): boolean;
  /** Told why a read or the journal's queue has failed it. */
  onError(error: unknown): void;
}

/** What became of a write. */
export type Verdict = "done" | "conflict" | "declined";

/** What rounds work with. */
export type RoundSources = TransactionSources;

interface Entry extends Watcher {
  readonly write: LockedWrite;
  readonly verdict: Deferred<Verdict>;
  /** Set if its ranges or owners have decided against it. */
  objection?: Exclude<Verdict, "done">;
}

/** With its rows, a write takes less than so many times its own bytes. */
const LOGGED_GROWTH = 3;

type Values = Map<string, Uint8Array | undefined>;

/** The rounds of one store. */
export class Rounds {
  readonly #sources: RoundSources;
  readonly #pace: RoundPace;
  #waiting: Entry[] = [];
  #isRunning = false;

  constructor(sources: RoundSources, pace: RoundPace) {
    this.#pace = pace;
    this.#sources = sources;
  }

  /**
   * Commits a write if its reads hold, and releases its locks.
   *
   * @throws what ended the store. The outcome is then unknown (D10).
   */
  async commit(write: LockedWrite): Promise<Verdict> {
    const verdict = deferred<Verdict>();
    this.#waiting.push({ write, verdict, overtakenAt: undefined });
    this.#pace.arrived(this.#waiting.length);
    if (!this.#isRunning) void this.#run();
    try {
      return await verdict.promise;
    } finally {
      releaseAll(write.held);
    }
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#waiting.length > 0) {
      // Even without a wait, operations that arrived together join this round.
      await this.#pace.gathered(this.#waiting.length);
      const round = this.#take();
      try {
        await this.#play(round);
      } catch (error) {
        for (const { verdict } of round) verdict.reject(error);
      }
      this.#pace.played(round.length + this.#waiting.length);
    }
    this.#isRunning = false;
  }

  /** Takes writes in their order, but only a share from each member (D16). */
  #take(): readonly Entry[] {
    const round: Entry[] = [];
    const rest: Entry[] = [];
    const shares = new Map<bigint, number>();
    let leftBytes = Math.min(GROUP_BYTES_MAX, this.#sources.itemsBytesMax());
    for (const entry of this.#waiting) {
      const { rid, itemsBytes, isLogged } = entry.write;
      const entryBytes = isLogged ? LOGGED_GROWTH * itemsBytes : itemsBytes;
      const shareBytes = shares.get(rid) ?? 0;
      if (round.length > 0 && (entryBytes > leftBytes || shareBytes >= SHIPPED_BYTES_MAX)) {
        rest.push(entry);
        continue;
      }
      round.push(entry);
      shares.set(rid, shareBytes + itemsBytes);
      leftBytes -= entryBytes;
    }
    // Members that got nothing in this round come first in the next.
    this.#waiting = rest.toSorted(
      (a, b) => Number(shares.has(a.write.rid)) - Number(shares.has(b.write.rid)),
    );
    return round;
  }

  async #play(round: readonly Entry[]): Promise<void> {
    const { commits, watches } = this.#sources;
    const values: Values = new Map();
    const readers = round.filter(({ write }) => write.reads.length + write.ranges.length > 0);
    for (const entry of readers) this.#watch(entry);
    if (readers.length > 0) await commits.settled(commits.position);
    for (const entry of readers) {
      await this.#load(entry.write, values);
      if (entry.write.ranges.length > 0) await this.#validateRanges(entry);
    }
    const check = readers.length > 0 ? await this.#checkDeadlines(readers) : undefined;
    const accepted: Entry[] = [];
    for (const entry of round) {
      const { reads, writes } = entry.write;
      watches.unwatch(
        reads.map(({ name }) => name),
        entry,
      );
      watches.unwatchRanges(entry);
      const verdict = verdictOf(entry, { values, accepted, check });
      if (verdict !== "done") {
        entry.verdict.resolve(verdict);
        continue;
      }
      accepted.push(entry);
      commits.holdUntil(entry.write.alive?.fromMs);
      for (const { name, value } of writes) values.set(name, value);
    }
    const submitted = accepted.length === 0 ? "done" : this.#submit(accepted.map(({ write }) => write));
    check?.end();
    const verdict = await submitted;
    for (const entry of accepted) entry.verdict.resolve(verdict);
  }

  #watch(entry: Entry): void {
    const { watches } = this.#sources;
    const { reads, ranges } = entry.write;
    for (const { name } of reads) watches.watch(name, entry);
    if (ranges.length > 0) watches.watchRanges(ranges, entry);
  }

  async #validateRanges(entry: Entry): Promise<void> {
    const { ranges, alive } = entry.write;
    try {
      const taker = new MomentTaker(this.#sources, undefined);
      if (await taker.read(ranges, (moment) => findChanged(moment, ranges, alive?.fromMs)))
        entry.objection = "conflict";
    } catch (error) {
      entry.objection = "declined";
      entry.write.onError(error);
    }
  }

  /** Undefined if the owners could not be asked about. The writes that depend on a lifetime are then declined. */
  async #checkDeadlines(readers: readonly Entry[]): Promise<DeadlineCheck | undefined> {
    const writes = readers.map(({ write }) => write);
    try {
      return await this.#sources.deadlines.check(writes, undefined);
    } catch (error) {
      for (const entry of readers.filter(({ write }) => write.alive !== undefined)) {
        entry.objection = "declined";
        entry.write.onError(error);
      }
      return undefined;
    }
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

  async #submit(accepted: readonly LockedWrite[]): Promise<Verdict> {
    const { commits, watches, logs } = this.#sources;
    const operations: Operation[] = [];
    const seqs: bigint[] = [];
    let itemsBytes = 0;
    for (const write of accepted) {
      itemsBytes += write.itemsBytes;
      operations.push(...write.writes);
      seqs.push(...write.seqs);
    }
    // If a mixed round is refused, each caller commits by itself.
    const usesReserve = accepted.every((write) => write.usesReserve);
    const transaction = logs.withRows(
      { operations, seqs, itemsBytes, usesReserve, held: new Map() },
      accepted,
    );
    const committed = submit(
      commits,
      { ...transaction, borrowed: accepted.map(({ held }) => held) },
      undefined,
    );
    watches.touched(operations);
    try {
      await committed;
      return "done";
    } catch (error) {
      if (!isRefusal(error)) throw error;
      for (const write of accepted) write.onError(error);
      return "declined";
    }
  }
}

/** What a write of a round is validated against. */
interface Before {
  readonly values: Values;
  /** The writes of the round so far. */
  readonly accepted: readonly Entry[];
  readonly check: DeadlineCheck | undefined;
}

function verdictOf({ write, overtakenAt, objection }: Entry, { values, accepted, check }: Before): Verdict {
  if (!write.isLive() || write.reads.some(({ name }) => !values.has(name))) return "declined";
  if (objection !== undefined) return objection;
  if (check?.holds(write.alive) === false) return "conflict";
  const { ranges } = write;
  if (ranges.length > 0 && accepted.some((earlier) => findWritten(ranges, earlier.write.writes)))
    return "conflict";
  const isValid = write.reads.every(({ name, value }) => isSameValue(value, values.get(name)));
  return isValid && overtakenAt === undefined ? "done" : "conflict";
}

/** True for the errors that come before anything is written. */
function isRefusal(error: unknown): boolean {
  return (
    isShortOfSpace(error) ||
    [CommitQueueFullError, StoreClosedError, ValueTooLongError].some((kind) => error instanceof kind)
  );
}
