/*
 * The steps that bring a transaction into the commit queue: check its sizes, take its locks in key order, submit it,
 * and hold the locks until it is applied.
 */
import { type Cancel, CancelledError, type HoldfastError, onAbort } from "@holdfast/environment/internal";
import { covers, type LockMode } from "@holdfast/lock-protocol";
import { LONG_VALUE_BYTES_MAX, STORED_VALUE_BYTES_MAX } from "@holdfast/segment/internal";
import { KEY_BYTES, checkKey, compareBytes } from "@holdfast/wire-format/internal";
import { TransactionTooLargeError, ValueTooLongError } from "../errors/store-errors.ts";
import type { HeldLocks, ItemStoreLockHold, ItemStoreLocks } from "../ports/item-store-ports.ts";
import type { GroupCommit, Submission } from "./group-commit.ts";
import type { Operation } from "../types/operation.ts";
import { ENTRY_MARGIN_BYTES, itemSizeBytes, JOURNAL_ENTRY_BYTES_MAX } from "../journal/journal-format.ts";
import type { CachedRange } from "../keys/lock-ranges.ts";

/** Operations with their locks. */
export interface LockedTransaction extends Pick<Submission, "operations" | "seqs" | "itemsBytes" | "lean"> {
  readonly held: HeldLocks;
  /**
   * For a commit that merges several writes: the locks of those writes. They are used in place of `held`, and the
   * caller releases them itself.
   */
  readonly borrowed?: readonly HeldLocks[];
  /** True if the transaction may use the reserve for deletions, although it writes values. */
  readonly usesReserve?: boolean | undefined;
}

/**
 * Bytes that operations take in a journal entry.
 *
 * @throws {@link ValueTooLongError} `ERR_HOLDFAST_VALUE_TOO_LONG`, {@link TransactionTooLargeError}
 *   `ERR_HOLDFAST_TRANSACTION_TOO_LARGE`; RangeError for bytes that are no key.
 */
export function checkedSizeBytes(operations: readonly Operation[], maxBytes: number): number {
  let sizeBytes = 0;
  for (const { key, value } of operations) {
    if (key.length !== KEY_BYTES) checkKey("key", key);
    if (value !== undefined && value.length > STORED_VALUE_BYTES_MAX)
      throw new ValueTooLongError(value.length, LONG_VALUE_BYTES_MAX);
    sizeBytes += itemSizeBytes(value, key);
  }
  if (sizeBytes > maxBytes) throw tooLarge(sizeBytes, maxBytes);
  return sizeBytes;
}

/**
 * The error for a transaction that is too large. It names this volume's limit, or the limit of all volumes if the
 * transaction exceeds that too.
 */
export function tooLarge(sizeBytes: number, maxBytes: number): TransactionTooLargeError {
  const mostBytes = JOURNAL_ENTRY_BYTES_MAX - ENTRY_MARGIN_BYTES;
  return new TransactionTooLargeError(sizeBytes, sizeBytes > mostBytes ? mostBytes : maxBytes);
}

/** Adds a lock to `wanted`. If the range is already listed, the stronger mode wins. */
export function want(wanted: Map<CachedRange, LockMode>, range: CachedRange, mode: LockMode): void {
  const already = wanted.get(range);
  if (already === undefined || !covers(already, mode)) wanted.set(range, mode);
}

/**
 * Takes locks in key order. All callers use this order, so they cannot deadlock.
 *
 * @throws what the lock port throws; nothing is held then.
 */
export async function acquireAll(
  locks: ItemStoreLocks,
  wanted: ReadonlyMap<CachedRange, LockMode>,
  signal: AbortSignal | undefined,
): Promise<HeldLocks> {
  const held = new Map<CachedRange, ItemStoreLockHold>();
  try {
    for (const [range, mode] of inKeyOrder(wanted)) {
      const hold = locks.tryAcquire(range.range, mode) ?? (await locks.acquire(range.range, mode, signal));
      held.set(range, hold);
    }
    return held;
  } catch (error) {
    releaseAll(held);
    throw error;
  }
}

/** Like {@link acquireAll}, but returns undefined unless all locks are cached. Nothing waits, so their order does not matter. */
export function tryAcquireAll(
  locks: ItemStoreLocks,
  wanted: ReadonlyMap<CachedRange, LockMode>,
): Map<CachedRange, ItemStoreLockHold> | undefined {
  const held = new Map<CachedRange, ItemStoreLockHold>();
  for (const [range, mode] of wanted) {
    const hold = locks.tryAcquire(range.range, mode);
    if (hold === undefined) {
      releaseAll(held);
      return undefined;
    }
    held.set(range, hold);
  }
  return held;
}

/** Wanted locks in the order in which they are taken. */
export function inKeyOrder(
  wanted: ReadonlyMap<CachedRange, LockMode>,
): readonly (readonly [CachedRange, LockMode])[] {
  return [...wanted].sort(([a], [b]) => compareBytes(a.range.start, b.range.start));
}

/** Releases all held locks. */
export function releaseAll(held: HeldLocks): void {
  for (const hold of held.values()) hold.release();
}

/**
 * Submits operations under locks, which are released when the operations are applied or have failed.
 *
 * Cancelling removes them from the queue if they are not yet in a group. Otherwise they continue in the background, and only a read shows
 * whether they were written.
 *
 * @returns Resolves when they are durable, checked and applied.
 * @throws {@link CancelledError} `ERR_HOLDFAST_CANCELLED`; what ended the store.
 */
export function submit(
  commits: GroupCommit,
  transaction: LockedTransaction,
  signal: AbortSignal | undefined,
): Promise<void> {
  return new Promise((resolve, reject) => {
    let isDone = false;
    let unwatch: Cancel | undefined;
    const submission: Submission = {
      operations: transaction.operations,
      seqs: transaction.seqs,
      itemsBytes: transaction.itemsBytes,
      // On a full volume, a commit may use the space reserved for deletions if it only deletes, or if it asked for the
      // reserve and writes no change-log rows. Those rows have their own share of the reserve (J8).
      isDeletesOnly:
        (transaction.usesReserve === true && transaction.lean === undefined) ||
        transaction.operations.every((write) => write.value === undefined),
      lean: transaction.lean,
      locks: transaction.borrowed ?? [transaction.held],
      done(error?: HoldfastError) {
        isDone = true;
        unwatch?.();
        releaseAll(transaction.held);
        if (error === undefined) resolve();
        else reject(error);
      },
    };
    try {
      commits.submit(submission);
    } catch (error) {
      submission.done(error);
      return;
    }
    // If the store has ended, the submission has already failed synchronously.
    if (isDone || signal === undefined) return;
    unwatch = onAbort(signal, () => {
      const cancelled = new CancelledError("the commit", { cause: signal.reason });
      if (commits.withdraw(submission)) submission.done(cancelled);
      else reject(cancelled);
    });
  });
}
