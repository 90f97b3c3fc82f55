/*
 * Named locks for the callers of one process, over a session (docs/internals/protocols/named-locks.md).
 *
 * Each call is an acquisition of its own at the server, and nothing is cached. So callers of one process exclude each other like any others, all
 * wait in one queue, and a hand-over takes two messages.
 */
import { type Cancel, CancelledError, optionsOf } from "@holdfast/environment";
import { bigintIn, checkLive, copyBytes, onAbort, U64_MAX } from "@holdfast/environment/stable";
import {
  DeadlockError,
  LockError,
  LockList,
  LockTimeoutError,
  WaitCycle,
  type WaitStep,
} from "@holdfast/lock-protocol";
import {
  describeCycle,
  lockErrorOf,
  NameClaim,
  DEFAULT_LOCK_LEASE_MS,
  NAMED_LOCK_COMMANDS,
  NAMED_LOCK_LIMITS,
  NAMED_LOCK_REFUSALS,
  NameGrant,
  NamesQuery,
  type ReportedName,
  wireDuration,
} from "@holdfast/lock-protocol/stable";
import { HeldLock, type Lock, type LockKeeper } from "./held-lock.ts";
import { LockLease } from "./lock-lease.ts";
import {
  checkClientOptions,
  checkLockName,
  LEADER_OPTIONS,
  type LeaderOptions,
  LIST_LOCKS_OPTIONS,
  type ListLocksOptions,
  LOCK_OPTIONS,
  type LockOptions,
  type NamedLockClientOptions,
  TRY_OPTIONS,
  type TryLockOptions,
} from "./named-lock-options.ts";
import type { Round } from "./round.ts";
import { timeLimit } from "./time-limit.ts";

/** Each waiting call is an unanswered request. This leaves a third of a session's room to other requests. */
const WAITING_MAX = 10_000;

/** The same with withdrawn acquisitions that the server has not yet answered, and with releases. */
const REQUESTS_MAX = 11_000;

/** Held and wanted locks of one client: a new server must hear of all of them within a lease. */
const ACQUISITIONS_MAX = 100_000;

/** A call that does not wait for the lock waits this many leases for the server, whose recovery may take one. */
const ANSWER_LEASES = 2;

/** Times that a call asks again after its limit, because its own process stood still. */
const LAST_TRIES_MAX = 3;

const checkTerm = bigintIn(1n, U64_MAX);

/** A call, which may make several acquisitions. */
interface Wish {
  readonly acquisition: Omit<NameClaim, "id">;
  readonly outcome: PromiseWithResolvers<Lock | undefined>;
  readonly signal: AbortSignal | undefined;
  readonly limitMs: number;
  readonly triesCount: number;
}

interface Waiter {
  readonly acquisition: NameClaim;
  readonly outcome: PromiseWithResolvers<Lock | undefined>;
  readonly unwatch: Cancel;
  readonly cancelTimer: Cancel | undefined;
}

/** The named locks of one client. */
export class NamedLockClient {
  readonly #options: NamedLockClientOptions;
  readonly #lease: LockLease;
  readonly #keeper: LockKeeper;
  readonly #waiters: Map<number, Waiter> = new Map();
  readonly #held: Map<number, { readonly lock: HeldLock; readonly sinceMs: number }> = new Map();
  /** The cycle of processes that this one was in at its last renewal. */
  #suspected: readonly WaitStep[] = [];
  #lastId = 0;
  #failure: Error | undefined;

  constructor(options: NamedLockClientOptions) {
    checkClientOptions(options);
    this.#options = options;
    this.#lease = new LockLease(options, {
      isIdle: () => this.#waiters.size === 0 && this.#held.size === 0,
      held: () => this.#report(),
      onReported: (round) => this.#waiters.forEach(({ acquisition }) => this.#send(round, acquisition)),
      onRefused: (refusal) => this.#failWaiters(refusalError(refusal)),
      onRenewed: ({ steps }) => this.#suspect(steps),
      onLapse: () => this.#lapsed(),
    });
    this.#keeper = {
      checkLease: () => this.#lease.check(),
      release: (id) => {
        this.#held.delete(id);
        return this.#lease.round?.release(id) ?? Promise.resolve();
      },
    };
  }

  /** Call this whenever the session connects to a server, before the session sends its waiting requests. */
  meet(term: bigint): void {
    checkTerm("term", term);
    this.#lease.meet(term);
  }

  /** Like {@link meet}, for a server whose term numbers may have restarted. While a lease is valid it does nothing, and returns false. */
  meetEarlier(term: bigint): boolean {
    checkTerm("term", term);
    return this.#lease.meetEarlier(term);
  }

  /** Call it when requests to the present server may have been lost. Up to 500 held locks stay held; waiting calls queue again. */
  reportAgain(): void {
    this.#lease.reportAgain();
  }

  /**
   * Waits for a lock. Callers are served in order, and a lock is not reentrant.
   *
   * @throws {@link LockTimeoutError}, {@link DeadlockError}, {@link CancelledError}, {@link LockError}.
   */
  async lock(name: string, given?: LockOptions): Promise<Lock> {
    checkLockName(name);
    const options = optionsOf(given, LOCK_OPTIONS);
    const lock = await this.#acquire({ name, mayWait: options.timeoutMs !== 0 }, options);
    if (lock === undefined) throw new LockTimeoutError(name, options.timeoutMs ?? 0, "it is taken");
    return lock;
  }

  /**
   * Takes a lock if it is free, and resolves with undefined otherwise.
   *
   * @throws {@link LockTimeoutError} if no server decides within `timeoutMs`, two leases by default.
   */
  async tryLock(name: string, given?: TryLockOptions): Promise<Lock | undefined> {
    checkLockName(name);
    const options = optionsOf(given, TRY_OPTIONS);
    return await this.#acquire({ name, mayWait: false }, options);
  }

  /** Waits until the caller is the leader. The caller holds the exclusive lock `name` until it releases the lock or `signal` aborts. */
  async leader(name: string, given?: LeaderOptions): Promise<Lock> {
    const options = optionsOf(given, LEADER_OPTIONS);
    const { signal } = options;
    const lock = await this.lock(name, options);
    const unwatch = onAbort(signal, () => void lock.release());
    onAbort(lock.signal, unwatch);
    return lock;
  }

  /** Lists the holders and waiters of all clients. It waits for a server. */
  async locks(given?: ListLocksOptions): Promise<LockList> {
    const options = optionsOf(given, LIST_LOCKS_OPTIONS);
    const { prefix = "", signal } = options;
    checkLive(signal, "listing the locks");
    if (this.#failure !== undefined) throw this.#failure;
    const answer = Promise.withResolvers<Uint8Array>();
    const cancel = this.#options.call(
      NAMED_LOCK_COMMANDS.listNames,
      NamesQuery.encode({ prefix }),
      (error, body) => {
        if (error === 0) answer.resolve(copyBytes(body));
        else answer.reject(this.#failure ?? refusalError(error));
      },
    );
    const unwatch = onAbort(signal, () => {
      cancel();
      answer.reject(new CancelledError("listing the locks", { cause: signal?.reason }));
    });
    return LockList.decode(await answer.promise.finally(unwatch));
  }

  /** Marks all locks as lost, and fails waiting and later calls with `error`. The server is not told. */
  fail(error: Error): void {
    this.#failure ??= error;
    this.#lease.stop();
    this.#failWaiters(error);
    this.#loseAll(error);
  }

  /** Releases all locks, and resolves when the server has confirmed that or the lease has expired. Close the session afterwards. */
  async close(): Promise<void> {
    const { call, clock } = this.#options;
    const report = this.#lease.stop();
    this.fail(new LockError("ERR_HOLDFAST_LOCK_CLOSED", "usage", "the lock client is closed", 0));
    if (report === undefined) return;
    const told = Promise.withResolvers<void>();
    const cancelTimer = clock.at(clock.now() + this.#lease.lengthMs, () => told.resolve());
    call(NAMED_LOCK_COMMANDS.reportNames, report, () => told.resolve());
    await told.promise.finally(cancelTimer);
  }

  #acquire(
    { name, mayWait }: Pick<NameClaim, "name" | "mayWait">,
    options: LockOptions,
  ): Promise<Lock | undefined> {
    const { mode = "exclusive", signal, timeoutMs = 0 } = options;
    checkLive(signal, "the wait for a lock");
    if (this.#failure !== undefined) throw this.#failure;
    this.#checkRoom();
    const acquisition = { name, mode, mayWait, holding: this.#tokensOf(options.holding) };
    const defaultMs = mayWait ? Infinity : this.#answerMs;
    const limitMs = timeoutMs > 0 ? timeoutMs : defaultMs;
    const outcome = Promise.withResolvers<Lock | undefined>();
    this.#enter({ acquisition, outcome, signal, limitMs, triesCount: 0 }, limitMs);
    return outcome.promise;
  }

  get #answerMs(): number {
    return ANSWER_LEASES * this.#lease.lengthMs;
  }

  #enter(wish: Wish, waitMs: number): void {
    const { outcome, signal } = wish;
    const id = this.#nextId();
    const acquisition = { ...wish.acquisition, id };
    const unwatch = onAbort(signal, () =>
      this.#withdraw(id)?.reject(
        new CancelledError(`the wait for the lock ${JSON.stringify(acquisition.name)}`, {
          cause: signal?.reason,
        }),
      ),
    );
    const cancelTimer =
      waitMs === Infinity
        ? undefined
        : timeLimit(this.#options.clock, waitMs, (pausedMs) => this.#timeOut(wish, acquisition, pausedMs));
    this.#waiters.set(id, { acquisition, outcome, unwatch, cancelTimer });
    this.#lease.want();
    const { round } = this.#lease;
    if (round?.isReported === true) this.#send(round, acquisition);
  }

  /** A pause of this process says nothing about the lock. So the call asks once more whether it is free, and allows the lost time for that. */
  #timeOut(wish: Wish, acquisition: NameClaim, pausedMs: number): void {
    const { limitMs, triesCount } = wish;
    const obstacle = this.#obstacleOf(acquisition);
    const outcome = this.#withdraw(acquisition.id);
    if (pausedMs === 0 || triesCount === LAST_TRIES_MAX)
      return outcome?.reject(new LockTimeoutError(acquisition.name, limitMs, obstacle));
    const lastTry = { ...wish, acquisition: { ...acquisition, mayWait: false }, triesCount: triesCount + 1 };
    this.#enter(lastTry, Math.min(limitMs + pausedMs, this.#answerMs));
  }

  #checkRoom(): void {
    const isCrowded =
      this.#waiters.size >= WAITING_MAX || (this.#lease.round?.pendingCount ?? 0) >= REQUESTS_MAX;
    if (!isCrowded && this.#waiters.size + this.#held.size < ACQUISITIONS_MAX) return;
    const limit = isCrowded ? `wait for ${WAITING_MAX}` : `hold ${ACQUISITIONS_MAX}`;
    throw new LockError(
      "ERR_HOLDFAST_LOCK_TABLE_FULL",
      "retry",
      `one process may ${limit} named locks at a time`,
      0,
    );
  }

  #nextId(): number {
    do this.#lastId = (this.#lastId + 1) >>> 0;
    while (this.#held.has(this.#lastId) || this.#waiters.has(this.#lastId));
    return this.#lastId;
  }

  #tokensOf(holding: LockOptions["holding"] = []): readonly bigint[] {
    const locks = holding === "all" ? Array.from(this.#held.values(), ({ lock }) => lock) : holding;
    if (locks.length > NAMED_LOCK_LIMITS.holding)
      throw new RangeError(
        `holding must list at most ${NAMED_LOCK_LIMITS.holding} locks, not ${locks.length}`,
      );
    return locks.map((lock) => {
      if (typeof lock === "bigint") return lock;
      // The same token may stand for another lock on another volume.
      if (lock instanceof HeldLock && lock.isOf(this.#keeper)) return lock.token;
      throw new RangeError(`holding lists the lock ${JSON.stringify(lock.name)} of another volume or client`);
    });
  }

  #send(round: Round, acquisition: NameClaim): void {
    round.call(NAMED_LOCK_COMMANDS.claimName, NameClaim.encode(acquisition), (error, body) => {
      // After a lapse the server may have given this grant to another client. The acquisition is sent again in the next round.
      if (!this.#lease.check()) return;
      const outcome = this.#endWait(acquisition.id);
      if (outcome === undefined) return;
      if (error === 0) outcome.resolve(this.#hold(acquisition, NameGrant.decode(body).token));
      else if (error === NAMED_LOCK_REFUSALS.taken) outcome.resolve(undefined);
      else if (error === NAMED_LOCK_REFUSALS.deadlock)
        outcome.reject(new DeadlockError(acquisition.name, WaitCycle.decode(body).steps));
      else outcome.reject(refusalError(error));
    });
  }

  #hold(acquisition: NameClaim, token: bigint): Lock {
    const lock = new HeldLock(acquisition, token, this.#keeper);
    this.#held.set(acquisition.id, { lock, sinceMs: this.#options.clock.now() });
    return lock;
  }

  /** The release also frees a grant that is on its way. */
  #withdraw(id: number): Waiter["outcome"] | undefined {
    const outcome = this.#endWait(id);
    const { round } = this.#lease;
    if (round?.isReported === true) void round.release(id);
    return outcome;
  }

  #endWait(id: number): Waiter["outcome"] | undefined {
    const waiter = this.#waiters.get(id);
    this.#waiters.delete(id);
    waiter?.unwatch();
    waiter?.cancelTimer?.();
    return waiter?.outcome;
  }

  #failWaiters(error: Error): void {
    for (const id of this.#waiters.keys()) this.#endWait(id)?.reject(error);
  }

  #obstacleOf({ name, mayWait }: NameClaim): string {
    const ofSession = this.#options.obstacle?.();
    if (ofSession !== undefined) return ofSession;
    if (!this.#lease.hasMetServer)
      return "no request was sent, because the session has not connected, or its onServer does not call meet(term)";
    if (this.#lease.round?.isReported !== true) return "no server has answered";
    if (this.#suspected.some(({ waitsFor }) => waitsFor === name))
      return `this may be a deadlock: ${describeCycle(this.#suspected)}`;
    return mayWait ? "it is taken, or the server is changing" : "the server is changing or slow";
  }

  #suspect(steps: readonly WaitStep[]): void {
    if (steps.length > 0 && this.#suspected.length === 0)
      this.#options.log?.warn(
        { event: "lock.deadlock-suspected", cycle: describeCycle(steps) },
        "processes wait for each other's named locks",
      );
    this.#suspected = steps;
  }

  #report(): readonly ReportedName[] {
    const now = this.#options.clock.now();
    return Array.from(this.#held, ([id, { lock, sinceMs }]) => {
      return { id, name: lock.name, mode: lock.mode, token: lock.token, forMs: wireDuration(now - sinceMs) };
    });
  }

  #lapsed(): void {
    if (this.#held.size > 0)
      this.#options.log?.warn(
        { event: "lock.lease-lapsed", locks: this.#held.size },
        "this process has lost its named locks",
      );
    this.#loseAll(undefined);
  }

  #loseAll(cause: Error | undefined): void {
    const held = [...this.#held.values()];
    this.#held.clear();
    for (const { lock } of held) lock.lose(cause);
    for (const { lock } of held) lock.abortSignal();
  }
}

function refusalError(refusal: number): LockError {
  if (refusal === NAMED_LOCK_REFUSALS.leaseTooLong)
    return new LockError(
      "ERR_HOLDFAST_LOCK_REFUSED",
      "usage",
      `leaseMs, which is ${DEFAULT_LOCK_LEASE_MS} by default, is longer than the server's leaseMaxMs`,
      refusal,
    );
  if (refusal === NAMED_LOCK_REFUSALS.leaseNotRecorded)
    return new LockError(
      "ERR_HOLDFAST_LOCK_REFUSED",
      "retry",
      "the server has no space to record a lease",
      refusal,
    );
  return lockErrorOf(refusal);
}
