/*
 * Optimistic transactions: read without keeping locks, write into a buffer, validate and commit under locks.
 *
 * The commit takes all locks in key order: WRITE for written keys, READ for keys that were only read. Then:
 *
 *   1. It waits until all writes that were submitted before the transaction's last read are applied (settled).
 *   2. It repeats the reads and compares the values.
 *   3. If they are equal, and no local commit has touched a watched key, it submits the writes, with no await after that check.
 *
 * All reads and writes thus take effect at one position, so the transaction is serializable. The locks exclude other members; steps 1 and 3
 * exclude local transactions. Local transactions that were repeatedly overtaken at one key take turns (turns.ts), or most of them would run
 * out of attempts.
 *
 * A read-only transaction only needs values that held together at one moment between call and answer. It is valid if its reads equal the
 * values at one moment under the locks (one-moment.ts), regardless of changes in between. If they differ, the next run is given those
 * values, which need neither locks nor validation. It therefore ends at its second run with any number of writers, unless that run reads
 * other keys.
 */
import { doublingPause, copyBytes, sleep } from "@holdfast/environment";
import type { LockMode } from "@holdfast/lock-protocol";
import type { Key } from "@holdfast/wire-format";
import { ConflictError } from "./errors.ts";
import type { GroupCommit, Operation } from "./group-commit.ts";
import type { CachedRange, LockRanges } from "./lock-ranges.ts";
import { isSameValue, type PastRead, readAtOneMoment } from "./one-moment.ts";
import type { StorePorts } from "./ports.ts";
import type { Reads } from "./reads.ts";
import { type HeldLocks, acquireAll, checkedSizeBytes, releaseAll, submit, want } from "./submit.ts";
import type { Turns } from "./turns.ts";
import { type Watcher, type Watches, keyName } from "./watches.ts";

/** Attempts before a transaction gives up. */
export const TRANSACTION_ATTEMPTS_MAX = 32;

/** Keys that one transaction may read. */
export const TRANSACTION_READS_MAX = 65_536;

/** Attempts without a pause between them; most conflicts are over by then. */
const EAGER_ATTEMPTS = 3;

/** Longest pause between two attempts, in milliseconds; the pauses are random below a bound that doubles up to it. */
const PAUSE_MS_MAX = 32;

/** What the body of a transaction may do. It may run several times, so it should do nothing else. */
export interface Transaction {
  /** The value of `key`, own writes included; undefined if absent. */
  get(key: Key): Promise<Uint8Array | undefined>;
  /** Writes at commit. */
  put(key: Key, value: Uint8Array): void;
  /** Deletes at commit. */
  del(key: Key): void;
}

/** What transactions work with. */
export interface TransactionSources {
  readonly ports: StorePorts;
  readonly ranges: LockRanges;
  readonly reads: Reads;
  readonly commits: GroupCommit;
  readonly watches: Watches;
  readonly turns: Turns;
  /** Bytes of items that one entry of the journal takes. */
  readonly itemsBytesMax: number;
  /** Throws if the store has ended. */
  check(): void;
}

/**
 * Runs `body` until its reads hold at commit.
 *
 * @throws {@link ConflictError} `ERR_HOLDFAST_CONFLICT` after {@link TRANSACTION_ATTEMPTS_MAX} attempts; what `body` throws
 *   if what it had read was true.
 */
export async function runTransaction<T>(
  sources: TransactionSources,
  body: (transaction: Transaction) => Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  const { ports, commits, turns } = sources;
  let found: ReadonlyMap<string, PastRead> = NOTHING_FOUND;
  let endTurn: (() => void) | undefined;
  try {
    for (let attemptCount = 1; attemptCount <= TRANSACTION_ATTEMPTS_MAX; attemptCount += 1) {
      const attempt = new Attempt(sources, found, signal);
      try {
        const outcome = await settle(body(attempt));
        if (await attempt.commit(outcome.isDone)) {
          if (outcome.isDone) return outcome.value;
          throw outcome.error;
        }
      } finally {
        attempt.end();
      }
      ({ found } = attempt);
      if (found.size > 0) continue;
      await commits.settled(commits.position);
      if (attemptCount < EAGER_ATTEMPTS) continue;
      if (endTurn === undefined && attempt.overtakenAt !== undefined) {
        endTurn = await turns.take(attempt.overtakenAt, signal);
        continue;
      }
      const boundMs = doublingPause(attemptCount - EAGER_ATTEMPTS + 1, 1, PAUSE_MS_MAX);
      await sleep(ports.clock, (ports.random.u32() / 2 ** 32) * boundMs, signal);
    }
    throw new ConflictError(TRANSACTION_ATTEMPTS_MAX);
  } finally {
    endTurn?.();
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

const NOTHING_FOUND: ReadonlyMap<string, PastRead> = new Map();

class Attempt implements Transaction, Watcher {
  overtakenAt: string | undefined;
  /** Values for the next run, all valid at one moment during this transaction. If empty, the next run reads again. */
  found: ReadonlyMap<string, PastRead> = NOTHING_FOUND;
  /** The `found` values of the previous run. */
  readonly #given: ReadonlyMap<string, PastRead>;
  readonly #sources: TransactionSources;
  readonly #signal: AbortSignal | undefined;
  readonly #reads: Map<string, PastRead> = new Map();
  readonly #watched: Set<string> = new Set();
  readonly #writes: Map<string, Operation> = new Map();
  #readPosition = 0;
  #isEnded = false;
  /** True while all reads were served from the previous run's values. */
  #isOfOneMoment = true;

  constructor(
    sources: TransactionSources,
    given: ReadonlyMap<string, PastRead>,
    signal: AbortSignal | undefined,
  ) {
    this.#sources = sources;
    this.#given = given;
    this.#signal = signal;
  }

  get isOvertaken(): boolean {
    return this.overtakenAt !== undefined;
  }

  async get(key: Key): Promise<Uint8Array | undefined> {
    this.#checkOpen();
    const { watches, ranges, ports, reads, commits } = this.#sources;
    const name = keyName(key);
    const written = this.#writes.get(name);
    if (written !== undefined) return written.value;
    const known = this.#reads.get(name);
    if (known !== undefined) return known.value;
    if (this.#watched.size >= TRANSACTION_READS_MAX)
      throw new RangeError(`a transaction reads at most ${TRANSACTION_READS_MAX} keys`);
    const ownKey = copyBytes(key);
    this.#watched.add(name);
    watches.watch(name, this);
    this.#readPosition = commits.position;
    const given = this.#given.get(name);
    if (given !== undefined) {
      this.#reads.set(name, given);
      return given.value;
    }
    this.#isOfOneMoment = false;
    const range = ranges.of(ownKey);
    const hold =
      ports.locks.tryAcquire(range.range, "read") ??
      (await ports.locks.acquire(range.range, "read", this.#signal));
    try {
      const value = await reads.get(ownKey, range);
      this.#reads.set(name, { key: ownKey, range, value });
      return value;
    } finally {
      hold.release();
      // If the body ended without awaiting this read, the watch must be removed here.
      if (this.#isEnded) watches.unwatch([name], this);
    }
  }

  put(key: Key, value: Uint8Array): void {
    this.#checkOpen();
    this.#writes.set(keyName(key), { key, value });
  }

  del(key: Key): void {
    this.#checkOpen();
    this.#writes.set(keyName(key), { key });
  }

  /** Validates, and commits the writes if `hasWrites`; false: the reads no longer hold. */
  async commit(hasWrites: boolean): Promise<boolean> {
    const { ranges, ports, commits, watches, itemsBytesMax } = this.#sources;
    this.#sources.check();
    const operations = hasWrites ? [...this.#writes.values()] : [];
    if (operations.length === 0) return await this.#confirmReads();
    if (this.isOvertaken) return false;
    const itemsBytes = checkedSizeBytes(operations, itemsBytesMax);
    const wanted = new Map<CachedRange, LockMode>();
    for (const { range } of this.#reads.values()) want(wanted, range, "read");
    for (const { key } of operations) want(wanted, ranges.of(key), "write");
    const held = await acquireAll(ports.locks, wanted, this.#signal);
    // Another attempt may have committed while this one was coming back from its await: look once more.
    const isValid = (await this.#validate(held)) && !this.isOvertaken;
    if (!isValid) {
      releaseAll(held);
      // Without a lease the next run might read the same old values.
      await ports.lease.valid(this.#signal);
      return false;
    }
    this.end();
    const seqs = operations.map(({ key }) => held.get(ranges.of(key))?.writeSeq ?? 0n);
    const committed = submit(commits, { operations, seqs, itemsBytes, held }, this.#signal);
    watches.touched(operations);
    await committed;
    return true;
  }

  /** Ends the watches; reads and writes fail from now on. Idempotent. */
  end(): void {
    this.#isEnded = true;
    this.#sources.watches.unwatch(this.#watched, this);
  }

  /** True if all values read held at one moment. Otherwise {@link found} has a consistent set. */
  async #confirmReads(): Promise<boolean> {
    if (this.#isOfOneMoment) return true;
    const { ports, reads } = this.#sources;
    const wanted = new Map<CachedRange, LockMode>();
    for (const { range } of this.#reads.values()) want(wanted, range, "read");
    const held = await acquireAll(ports.locks, wanted, this.#signal);
    try {
      // Renew first: a slow body could outlive the lease in every run, whereas repeating the reads is quick.
      await ports.lease.valid(this.#signal);
      const now = await readAtOneMoment(this.#reads, reads);
      const isValid = now !== undefined || (await this.#isUnchanged());
      this.#sources.check();
      // A read-only transaction has no commit check, so it relies on the lease.
      if (!isValid || !ports.lease.isValid) return false;
      if (now === undefined) return true;
      const isSame = [...now].every(([name, { value }]) => isSameValue(value, this.#reads.get(name)?.value));
      if (!isSame) this.found = now;
      return isSame;
    } finally {
      releaseAll(held);
    }
  }

  async #validate(held: HeldLocks): Promise<boolean> {
    try {
      const isUnchanged = await this.#isUnchanged();
      this.#sources.check();
      return isUnchanged;
    } catch (error) {
      releaseAll(held);
      throw error;
    }
  }

  /** Under the locks: true if nothing that was read has changed since. */
  async #isUnchanged(): Promise<boolean> {
    await this.#sources.commits.settled(this.#readPosition);
    for (const [name, { key, range, value }] of this.#reads) {
      if (this.isOvertaken) return false;
      if (isSameValue(value, await this.#sources.reads.get(key, range))) continue;
      this.overtakenAt = name;
      return false;
    }
    return !this.isOvertaken;
  }

  #checkOpen(): void {
    if (this.#isEnded) throw new TypeError("the transaction has ended");
    this.#sources.check();
  }
}
