/*
 * Adds the rows of the log to each transaction that writes to a watched dataset (docs/internals/protocols/watches.md).
 *
 * Under a WRITE lock of items, this member knows whether their dataset is watched (J1). Changes and rows are one transaction (J2). Places
 * are taken under the log's WRITE lock, with no await before the submission, so they rise in the order of effect (J3).
 */
import type { LockMode } from "@holdfast/lock-protocol";
import type { Key } from "@holdfast/wire-format";
import { datasetOfItemLock } from "../keys/dataset-locks.ts";
import { TransactionTooLargeError } from "../errors/store-errors.ts";
import type { HeldLocks, ItemStoreLockHold, StorePorts } from "../ports/item-store-ports.ts";
import { SERVED_ZONE } from "../ports/outcome-slots.ts";
import type { Operation } from "../types/operation.ts";
import { itemSizeBytes, JournalEntryHeader, LOGGED_ENTRY_BYTES_MAX } from "../journal/journal-format.ts";
import type { CachedRange, LockRanges } from "../keys/lock-ranges.ts";
import { acquireAll, type LockedTransaction, releaseAll } from "../writing/submit.ts";
import { datasetOf, hasUserKey, userKeyBytes } from "../keys/user-key.ts";
import { LOG_ZONE, type LoggedChange, logKey, LogRow, rowsOf } from "./log-format.ts";

type Wanted = ReadonlyMap<CachedRange, LockMode>;

const NO_LOGS: Wanted = new Map();

/** A row that marks missing changes (J6). */
const GAP: LogRow = { changes: [], isContinued: false };

/** The present limits of a store. */
interface LogLimits {
  readonly itemsBytesMax: () => number;
  readonly takesLongValues: () => boolean;
}

/** The size of a transaction with its log rows, relative to the transaction alone. Rows are slightly larger than their changes. */
const LOGGED_FACTOR = 2.25;

/** The logged writes of one store. */
export class LogWriter {
  /** Called when a log may have grown, here or at another member. */
  onChange: (dataset: bigint) => void = () => {};
  readonly #ports: Pick<StorePorts, "locks" | "watch">;
  readonly #ranges: LockRanges;
  readonly #limits: LogLimits;
  #count: bigint;

  constructor(ports: Pick<StorePorts, "locks" | "watch">, ranges: LockRanges, limits: LogLimits) {
    this.#ports = ports;
    this.#count = ports.watch?.countOrigin ?? 0n;
    this.#ranges = ranges;
    this.#limits = limits;
  }

  /** True if a call writes to a watched dataset. Until it holds its locks, that is a guess. */
  isLogged(wanted: Wanted): boolean {
    return this.#logsOf(wanted).size > 0;
  }

  /** True if a call needs the lock of a log that this member does not have. */
  lacksLock(wanted: Wanted): boolean {
    for (const { range } of this.#logsOf(wanted).keys()) {
      const hold = this.#ports.locks.tryAcquire(range, "write");
      if (hold === undefined) return true;
      hold.release();
    }
    return false;
  }

  /** Like {@link lock}, from the cache. Undefined, with nothing held, if that would need a wait. */
  tryLock(wanted: Wanted, held: Map<CachedRange, ItemStoreLockHold>): HeldLocks | undefined {
    for (const log of this.#logsOf(wanted).keys()) {
      const hold = this.#ports.locks.tryAcquire(log.range, "write");
      if (hold === undefined) {
        releaseAll(held);
        return undefined;
      }
      held.set(log, this.#announcing(log, hold));
    }
    return held;
  }

  /** Adds the cached lock of the log that writes to `range` need, if there is one and `held` lacks it. False if that would need a wait. */
  tryLockFor(range: CachedRange, held: Map<CachedRange, ItemStoreLockHold>): boolean {
    if ((this.#ports.watch?.watched().size ?? 0) === 0) return true;
    const [log] = this.#logsOf(new Map([[range, "write"]])).keys();
    if (log === undefined || held.has(log)) return true;
    const hold = this.#ports.locks.tryAcquire(log.range, "write");
    if (hold !== undefined) held.set(log, this.#announcing(log, hold));
    return hold !== undefined;
  }

  /** Adds the locks of the logs to those of a call's items. After an error nothing is held. */
  async lock(wanted: Wanted, held: HeldLocks, signal: AbortSignal | undefined): Promise<HeldLocks> {
    try {
      const logs = await acquireAll(this.#ports.locks, this.#logsOf(wanted), signal);
      const all = new Map(held);
      for (const [log, hold] of logs) all.set(log, this.#announcing(log, hold));
      return all;
    } catch (error) {
      releaseAll(held);
      throw error;
    }
  }

  /** Called when the member loses a lock. If it is a log's lock, other members may now append to that log. */
  revoked(start: Key): void {
    if (start[0] === LOG_ZONE) this.onChange(datasetOf(start));
  }

  /**
   * The transaction with its rows, to be submitted at once.
   *
   * @param parts - The writes that it consists of, if they keep their locks themselves.
   * @throws {@link TransactionTooLargeError} if not even a gap fits; its locks are then released.
   */
  withRows(
    transaction: LockedTransaction,
    parts?: readonly { readonly held: HeldLocks }[],
  ): LockedTransaction {
    if ((this.#ports.watch?.watched().size ?? 0) === 0) return transaction;
    const tokens = new Map<bigint, bigint>();
    for (const { held } of parts ?? [transaction])
      for (const [{ range }, { writeSeq }] of held)
        if (range.start[0] === LOG_ZONE) tokens.set(datasetOf(range.start), writeSeq);
    if (tokens.size === 0) return transaction;
    const changes = changesByDataset(transaction.operations);
    // A round of the lane may hold the log's lock for a call that it has declined.
    for (const dataset of tokens.keys()) if (!changes.has(dataset)) tokens.delete(dataset);
    const whole = this.#extend(transaction, tokens, (dataset) => rowsOf(changes.get(dataset) ?? []));
    const isDeleting =
      transaction.usesReserve === true ||
      transaction.operations.every(({ key, value }) => value === undefined || key[0] === SERVED_ZONE);
    if (whole.itemsBytes <= this.#loggedBytesMax && !isDeleting) return whole;
    const itemsBytesMax = this.#limits.itemsBytesMax();
    const marked = this.#extend(transaction, tokens, () => [GAP]);
    const fitting = [whole, marked].find(({ itemsBytes }) => itemsBytes <= itemsBytesMax);
    if (fitting !== undefined) return isDeleting ? { ...fitting, lean: marked } : fitting;
    releaseAll(transaction.held);
    throw new TransactionTooLargeError(marked.itemsBytes, itemsBytesMax);
  }

  /** A long value may fill a transaction alone, so its rows come on top of the limit. */
  get #loggedBytesMax(): number {
    const itemsBytesMax = this.#limits.itemsBytesMax();
    if (!this.#limits.takesLongValues()) return itemsBytesMax;
    return Math.min(LOGGED_FACTOR * itemsBytesMax, LOGGED_ENTRY_BYTES_MAX - JournalEntryHeader.sizeBytes);
  }

  #extend(
    transaction: LockedTransaction,
    tokens: ReadonlyMap<bigint, bigint>,
    rowsFor: (dataset: bigint) => Iterable<LogRow>,
  ): LockedTransaction {
    const [operations, seqs] = [[...transaction.operations], [...transaction.seqs]];
    let { itemsBytes } = transaction;
    for (const [dataset, token] of tokens) {
      for (const row of rowsFor(dataset)) {
        this.#count += BigInt(Math.max(1, row.changes.length));
        const value = LogRow.encode(row);
        // Log rows are relaxed, so that the logged changes alone decide the durability of the commit.
        operations.push({ key: logKey(dataset, (token << 64n) | this.#count), value, isRelaxed: true });
        seqs.push(token);
        itemsBytes += itemSizeBytes(value);
      }
    }
    return { ...transaction, operations, seqs, itemsBytes };
  }

  #logsOf(wanted: Wanted): Wanted {
    const watched = this.#ports.watch?.watched();
    if (watched === undefined || watched.size === 0) return NO_LOGS;
    const logs = new Map<CachedRange, LockMode>();
    for (const [{ range }, mode] of wanted) {
      const dataset = mode === "write" ? datasetOfItemLock(range) : undefined;
      if (dataset !== undefined && watched.has(dataset)) logs.set(this.#ranges.of(logKey(dataset, 0n)), mode);
    }
    return logs;
  }

  /**
   * Wraps a log's lock so that its release calls `onChange`. A write releases its locks when it is applied, even if it
   * was cancelled.
   */
  #announcing({ range }: CachedRange, hold: ItemStoreLockHold): ItemStoreLockHold {
    return {
      writeSeq: hold.writeSeq,
      release: () => {
        hold.release();
        this.onChange(datasetOf(range.start));
      },
    };
  }
}

function changesByDataset(operations: readonly Operation[]): ReadonlyMap<bigint, readonly LoggedChange[]> {
  const byDataset = new Map<bigint, LoggedChange[]>();
  for (const { key, value } of operations) {
    if (!hasUserKey(key)) continue;
    const dataset = datasetOf(key);
    byDataset.getOrInsert(dataset, []).push({ key: userKeyBytes(key), value });
  }
  return byDataset;
}
