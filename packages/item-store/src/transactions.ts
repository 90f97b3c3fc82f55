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
 *
 * If a range is served, the server validates and commits instead. After a conflict it keeps the keys for the next run (served/kept-keys.ts).
 * A transaction that keeps failing goes there in any case, because only the server can hold other writers back.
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
import { KEPT_MS_MAX } from "./served/kept-keys.ts";
import { OperateOutcome, type ShipmentResult } from "./served/messages.ts";
import type { Call, Router } from "./served/router.ts";
import { type HeldLocks, checkedSizeBytes, releaseAll, submit, want } from "./submit.ts";
import type { Turns } from "./turns.ts";
import { type Watcher, type Watches, keyName } from "./watches.ts";
import type { LogWriter } from "./watch/log-writer.ts";

/** Attempts before a transaction gives up. */
export const TRANSACTION_ATTEMPTS_MAX = 32;

/** Keys that one transaction may read. */
export const TRANSACTION_READS_MAX = 65_536;

/** Attempts without a pause between them; most conflicts are over by then. */
const EAGER_ATTEMPTS = 3;

/** Attempts after which turns at the server have their full length. */
const PATIENT_ATTEMPTS = 6;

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
  readonly logs: LogWriter;
  readonly turns: Turns;
  readonly router: Router;
  /** Bytes of items that one entry of the journal takes. */
  readonly itemsBytesMax: () => number;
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
  const guess = sources.router.lastWrites.take();
  let found: Found = guess === undefined ? NOTHING_FOUND : { values: guess, isOfOneMoment: false };
  let isSlow = false;
  let endTurn: (() => void) | undefined;
  try {
    for (let attemptCount = 1; attemptCount <= TRANSACTION_ATTEMPTS_MAX; attemptCount += 1) {
      const attempt = new Attempt(sources, found, signal);
      try {
        const begunMs = ports.clock.now();
        const outcome = await settle(body(attempt));
        // A body that outlasts every turn would hold others up in vain. Waits for locks and servers slow down early runs too.
        isSlow ||= attemptCount > PATIENT_ATTEMPTS && ports.clock.now() - begunMs >= KEPT_MS_MAX;
        if (await attempt.commit(outcome.isDone, isSlow ? undefined : attemptCount - 1)) {
          if (outcome.isDone) return outcome.value;
          throw outcome.error;
        }
      } finally {
        attempt.end();
      }
      ({ found } = attempt);
      if (found !== NOTHING_FOUND) continue;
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

/** What a failed run leaves to the next. */
interface Found {
  readonly values: ReadonlyMap<string, PastRead>;
  /** True if the values held together at one moment during this transaction. Otherwise they are a guess. */
  readonly isOfOneMoment: boolean;
  /** The turn that the server keeps. */
  readonly turn?: bigint | undefined;
}

const NOTHING_FOUND: Found = { values: new Map(), isOfOneMoment: true };

class Attempt implements Transaction, Watcher {
  overtakenAt: string | undefined;
  found: Found = NOTHING_FOUND;
  /** What the previous run has found. */
  readonly #given: Found;
  readonly #sources: TransactionSources;
  readonly #signal: AbortSignal | undefined;
  readonly #reads: Map<string, PastRead> = new Map();
  readonly #watched: Set<string> = new Set();
  readonly #writes: Map<string, Operation> = new Map();
  #readPosition = 0;
  #isEnded = false;
  /** True while all reads were served from the previous run's values. */
  #isOfOneMoment: boolean;

  constructor(sources: TransactionSources, given: Found, signal: AbortSignal | undefined) {
    this.#sources = sources;
    this.#given = given;
    this.#isOfOneMoment = given.isOfOneMoment;
    this.#signal = signal;
  }

  get isOvertaken(): boolean {
    return this.overtakenAt !== undefined;
  }

  async get(key: Key): Promise<Uint8Array | undefined> {
    this.#checkOpen();
    const { watches, ranges, commits } = this.#sources;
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
    const given = this.#given.values.get(name);
    if (given !== undefined) {
      this.#reads.set(name, given);
      return given.value;
    }
    this.#isOfOneMoment = false;
    const range = ranges.of(ownKey);
    try {
      const value = await this.#load(ownKey, range);
      // Concurrent reads of one key must agree, because only one value is validated.
      const read = this.#reads.get(name) ?? { key: ownKey, range, value };
      this.#reads.set(name, read);
      return read.value;
    } finally {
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

  /**
   * Validates, and commits the writes if `hasWrites`; false: the reads no longer hold.
   *
   * @param failureCount - Earlier runs; undefined if no turn is wanted.
   */
  async commit(hasWrites: boolean, failureCount: number | undefined): Promise<boolean> {
    const { ranges, ports, commits, watches, logs, router, itemsBytesMax } = this.#sources;
    this.#sources.check();
    const operations = hasWrites ? [...this.#writes.values()] : [];
    // A reader needs no turn for its second run, unless that run reads other keys.
    if (operations.length === 0)
      return await this.#confirmReads(failureCount === 0 ? undefined : failureCount);
    const call = this.#callFor(operations, failureCount);
    if (this.isOvertaken && !router.needsServer(call)) return false;
    const itemsBytes = checkedSizeBytes(operations, itemsBytesMax());
    const { held, result } = await router.route(call);
    if (result?.outcome === OperateOutcome.done && this.#given.turn !== undefined)
      router.lastWrites.remember(this.#byName(operations));
    if (held === undefined) return this.#isDone(result);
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
    const committed = submit(commits, logs.withRows({ operations, seqs, itemsBytes, held }), this.#signal);
    watches.touched(operations);
    await committed;
    return true;
  }

  /** Ends the watches; reads and writes fail from now on. Idempotent. */
  end(): void {
    this.#isEnded = true;
    this.#sources.watches.unwatch(this.#watched, this);
  }

  async #load(key: Key, range: CachedRange): Promise<Uint8Array | undefined> {
    const { router, reads } = this.#sources;
    const hold = router.tryRead(key, range) ?? (await router.read(key, range, this.#signal));
    if ("value" in hold) return hold.value;
    try {
      return await reads.get(key, range);
    } finally {
      hold.release();
    }
  }

  #callFor(writes: readonly Operation[], failureCount: number | undefined): Call {
    const reads = [...this.#reads.values()];
    const wanted = new Map<CachedRange, LockMode>();
    for (const { range } of reads) want(wanted, range, "read");
    for (const { key } of writes) want(wanted, this.#sources.ranges.of(key), "write");
    return {
      wanted,
      shipment: { reads, writes, failureCount, turn: this.#given.turn },
      signal: this.#signal,
    };
  }

  /** False after a conflict at the server, whose values and turn go to the next run. */
  #isDone({ outcome, items, turn }: ShipmentResult): boolean {
    if (outcome === OperateOutcome.done) return true;
    this.found = { values: this.#byName(items), isOfOneMoment: false, turn };
    return false;
  }

  #byName(items: readonly Operation[]): ReadonlyMap<string, PastRead> {
    const { ranges } = this.#sources;
    return new Map(items.map(({ key, value }) => [keyName(key), { key, range: ranges.of(key), value }]));
  }

  /** True if the reads equal the values of one moment. Otherwise the next run gets these. */
  #agreesWith(now: ReadonlyMap<string, PastRead>): boolean {
    const isSame = [...now].every(([name, { value }]) => isSameValue(value, this.#reads.get(name)?.value));
    if (!isSame) this.found = { values: now, isOfOneMoment: true };
    return isSame;
  }

  /** True if all values read held at one moment. */
  async #confirmReads(failureCount: number | undefined): Promise<boolean> {
    if (this.#isOfOneMoment) return true;
    const { ports, reads, router } = this.#sources;
    const { held, result } = await router.route(this.#callFor([], failureCount));
    if (held === undefined) return this.#isDone(result) && this.#agreesWith(this.#byName(result.items));
    try {
      // Renew first: a slow body could outlive the lease in every run, whereas repeating the reads is quick.
      await ports.lease.valid(this.#signal);
      const now = await readAtOneMoment(this.#reads, reads);
      const isValid = now !== undefined || (await this.#isUnchanged());
      this.#sources.check();
      // A read-only transaction has no commit check, so it relies on the lease.
      if (!isValid || !ports.lease.isValid) return false;
      return now === undefined || this.#agreesWith(now);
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
