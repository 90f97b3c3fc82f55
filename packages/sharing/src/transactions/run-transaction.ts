/*
 * Optimistic transactions: read without keeping locks, write into a buffer (body.ts), validate and commit under locks (commit.ts), and run
 * again after a conflict.
 *
 * Local transactions that conflict repeatedly on one key or range reserve it (key-reservations.ts), or most of them would run out of attempts. A
 * transaction that only reads ends at its second attempt with any number of writers, unless that attempt reads other keys.
 *
 * After a conflict in a served range, the server reserves the keys for the next attempt (served/kept-keys.ts). A transaction that keeps
 * failing goes there in any case, because only the server can hold other writers back. A transaction whose items keep expiring before its
 * commit looks ahead (look-ahead.ts).
 */
import { CancelledError, doublingPause, sleep, unlessAborted } from "@holdfast/environment/internal";
import {
  ConflictError,
  KEPT_MS_MAX,
  TRANSACTION_ATTEMPTS_MAX,
  type TrustingTransaction,
} from "@holdfast/item-store/internal";
import { Body } from "./body.ts";
import { TransactionCommit, type Found, NOTHING_FOUND } from "./commit.ts";
import { type LastingReadView, takeLastingReadView } from "./lasting-read-view.ts";
import { LockRangeSet } from "./lock-range-set.ts";
import { LookAhead } from "./look-ahead.ts";
import type { TransactionSources } from "./sources.ts";

/** Attempts without a pause between them; most conflicts are over by then. */
const EAGER_ATTEMPTS = 3;

/** The number of a transaction's attempts after which the server reserves its keys for the longest time. */
const PATIENT_ATTEMPTS = 6;

/**
 * How often a transaction's body may outlast a reservation of its keys that has the maximum length, before it gets no
 * more. Each such reservation has delayed other writers in vain.
 */
const OUTLASTED_RESERVATIONS_MAX = 6;

/**
 * A transaction is run again if one of its scans has expired. The attempt in which that happens for this many times is
 * not repeated, and its outcome stands.
 */
const EXPIRED_RUNS_MAX = 3;

/** Longest pause between two attempts, in milliseconds; the pauses are random below a bound that doubles up to it. */
const PAUSE_MS_MAX = 32;

/**
 * Runs `run` until its reads are still valid at the commit.
 *
 * @throws {@link ConflictError} `ERR_HOLDFAST_CONFLICT` after {@link TRANSACTION_ATTEMPTS_MAX} attempts; what `run` throws
 *   if its reads were valid.
 */
export async function runTransaction<T>(
  sources: TransactionSources,
  run: (transaction: TrustingTransaction) => Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  const { ports, commits, reservations, router } = sources;
  const guess = router.lastWrites.take();
  let found: Found = guess === undefined ? NOTHING_FOUND : { values: guess, isOfOneMoment: false };
  // The lock ranges that a retry of the transaction reads from one moment. They accumulate across attempts, so that
  // they eventually cover a body whose keys depend on what it reads.
  let readViewLocks: LockRangeSet | undefined;
  let lookAhead: LookAhead | undefined;
  let wasSlow = false;
  let outlastedCount = 0;
  let expiredCount = 0;
  const cancelled = (): Error =>
    new CancelledError("the transaction", { cause: signal?.reason, obstacle: ports.locks.obstacle?.() });
  let endReservation: (() => void) | undefined;
  router.sharedCommits.runningCount += 1;
  try {
    for (let attemptCount = 1; attemptCount <= TRANSACTION_ATTEMPTS_MAX; attemptCount += 1) {
      let lasting: LastingReadView | undefined;
      if (found.locks !== undefined) {
        readViewLocks ??= new LockRangeSet();
        for (const range of found.locks) readViewLocks.add(range);
        lasting = await takeLastingReadView(sources, readViewLocks, signal);
      }
      const fromMs = lookAhead?.begin();
      const given = (lasting ?? fromMs) === undefined ? found : { ...found, lasting, fromMs };
      const body = new Body(sources, given, signal);
      try {
        const begunMs = ports.clock.now();
        const outcome = await unlessAborted(settle(run(body)), signal, cancelled);
        if (body.hasExpired && (expiredCount += 1) < EXPIRED_RUNS_MAX) continue;
        const bodyMs = ports.clock.now() - begunMs;
        // An attempt is slow if its body took longer than the server keeps keys reserved. The first attempts never
        // count as slow, because they also wait for locks and servers.
        const isSlow =
          attemptCount > PATIENT_ATTEMPTS && bodyMs >= KEPT_MS_MAX * (ports.server?.slowdown ?? 1);
        if (isSlow && found.reservation !== undefined) outlastedCount += 1;
        // After two slow attempts in a row, the transaction gets no reservation until one attempt has been fast.
        const wantsReservation = !(isSlow && wasSlow) && outlastedCount < OUTLASTED_RESERVATIONS_MAX;
        wasSlow = isSlow;
        const failureCount = wantsReservation ? attemptCount - 1 : undefined;
        const writes = outcome.isDone ? body.writes.all : [];
        const isWrite = outcome.isDone && writes.length + body.enclosed.length > 0;
        if (fromMs !== undefined && !isWrite) {
          await lookAhead?.catchUp(fromMs, signal);
          continue;
        }
        if (fromMs !== undefined) await lookAhead?.beforeCommit(fromMs, signal);
        const commit: TransactionCommit = new TransactionCommit(sources, body, {
          failureCount,
          reservation: found.reservation,
          signal,
        });
        if (await (isWrite ? commit.write(writes) : commit.confirm())) {
          if (outcome.isDone) return outcome.value;
          throw outcome.error;
        }
        ({ found } = commit);
        if (isWrite) (lookAhead ??= new LookAhead(ports.clock)).failed(body.alive.seen, bodyMs);
      } finally {
        body.end();
        body.forgetWrites();
        lasting?.release();
      }
      if (found !== NOTHING_FOUND) continue;
      await commits.settled(commits.position);
      if (attemptCount < EAGER_ATTEMPTS) continue;
      // After repeated conflicts, the transaction reserves the contested key for its next attempt. A nested transaction
      // does not, because the outer one, which waits for it, may have reserved that key.
      if (
        endReservation === undefined &&
        body.overtakenAt !== undefined &&
        body.outerReservations === undefined
      ) {
        endReservation = await reservations.take(body.overtakenAt, signal);
        continue;
      }
      const boundMs = doublingPause(attemptCount - EAGER_ATTEMPTS + 1, 1, PAUSE_MS_MAX);
      await sleep(ports.clock, (ports.random.u32() / 2 ** 32) * boundMs, signal);
    }
    throw new ConflictError({ attempts: TRANSACTION_ATTEMPTS_MAX });
  } finally {
    router.sharedCommits.runningCount -= 1;
    endReservation?.();
  }
}

type Outcome<T> =
  | { readonly isDone: true; readonly value: T }
  | { readonly isDone: false; readonly error: unknown };

/** Captures the outcome of the body. An error counts only if the reads were valid, so it is kept until that is known. */
async function settle<T>(running: Promise<T>): Promise<Outcome<T>> {
  try {
    return { isDone: true, value: await running };
  } catch (error) {
    return { isDone: false, error };
  }
}
