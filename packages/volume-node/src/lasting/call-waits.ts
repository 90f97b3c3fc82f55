/*
 * Limits how long the calls of a rejoining (lasting) volume wait, or reports why they wait
 * (docs/internals/protocols/patience.md).
 *
 *   THE DEVICE                         THE CALLS
 *   answers with errors                fail after `patienceMs`, whichever step has met the errors
 *   is silent or slow, or the server   go on waiting, and the process warns once
 *
 * Time is counted in polls, so a pause of the process does not count as waiting. The polls run on the timer that keeps
 * the process alive during a call.
 */
import { type Cancel, unlessAborted, withAnySignal } from "@holdfast/environment/internal";
import {
  clearInterval,
  clearTimeout,
  setInterval,
  setTimeout,
  type Timer,
} from "@holdfast/environment/real-time";
import {
  CloseTimeoutError,
  type MemberWaits,
  type Obstacle,
  type WaitObserver,
} from "@holdfast/member/internal";
import { ReopeningError } from "./errors.ts";

/** The polling intervals in milliseconds: during healthy calls, while the device fails, and for `status` and `close`. */
const POLL_MS = { usual: 5000, failing: 250, asked: 250 } as const;

/**
 * A warning names what calls are waiting for, such as the device or the server, once this many consecutive polls at the
 * usual interval have found the same obstacle.
 */
const WARNING_POLLS = 3;

/**
 * While the device fails, the membership is given up this long before the time limit for calls (`patienceMs`) ends. Its
 * calls are then already waiting for the next membership when that limit fails them.
 */
const UNWINDING_MS = 1000;

/** While the device fails, closing a handle is cancelled this long after `patienceMs` has ended. */
const CLOSING_GRACE_MS = 2000;

/** What {@link CallWaits} needs of its volume. */
export interface CallWaitsOptions {
  readonly patienceMs: number;
  /** While there is no membership: the device error that ended the last membership or opening. */
  readonly loss: () => Error | undefined;
  /**
   * Called when the device has failed for `patienceMs`. Returns the error for the calls that wait for a membership;
   * undefined lets them wait.
   */
  readonly onOverdue: (failure: Error) => Error | undefined;
  /** False while only watches and workers wait. A process without calls stays a member, so that it can go on reading. */
  readonly hasCalls?: (() => boolean) | undefined;
  /** Resolves when the calls that are now queued behind other calls have ended. */
  readonly backlog?: (() => Promise<unknown> | undefined) | undefined;
}

/** Watches the waiting calls of one volume that rejoins automatically. */
export class CallWaits implements WaitObserver {
  readonly #options: CallWaitsOptions;
  readonly #keeper: Timer = setTimeout(() => this.#poll(), POLL_MS.usual).unref();
  readonly #waiters: Set<PromiseWithResolvers<void>> = new Set();
  #member: MemberWaits | undefined;
  #isBusy = false;
  #isKeeperSet = true;
  #ages: Ages = new Ages();
  #warned: "waits" | "fails" | undefined;
  /** False while the device has not failed, so that healthy calls need not check for a failure. */
  #hasFailed = false;
  #failingTimer: Timer | undefined;
  /**
   * How long the device has been failing while calls were under way. `#waitedMs` is how long those calls have waited
   * for it.
   */
  #failedMs = 0;
  #waitedMs = 0;
  /** The error for the calls that were queued behind refused ones. They fail at once, because they have waited just as long. */
  #refusal: Error | undefined;

  constructor(options: CallWaitsOptions) {
    this.#options = options;
  }

  /** The device's error, if the device is failing requests. */
  get failure(): Error | undefined {
    return this.#member?.failure() ?? this.#options.loss();
  }

  attach(member: MemberWaits): void {
    this.#member = member;
    this.#ages = new Ages();
  }

  deviceFailed(): void {
    this.#hasFailed = this.failure !== undefined;
    if (this.#isBusy && this.#hasFailed)
      this.#failingTimer ??= setInterval(() => this.#pollFailure(), POLL_MS.failing);
  }

  /** Called when the first call begins, and when the last one has ended. */
  setBusy(isBusy: boolean): void {
    this.#isBusy = isBusy;
    if (isBusy) this.#keeper.ref();
    else this.#keeper.unref();
    if (isBusy && !this.#isKeeperSet) this.#keeper.refresh();
    this.#isKeeperSet ||= isBusy;
    if (!this.#hasFailed) return;
    if (isBusy) this.deviceFailed();
    else this.#endFailurePolls();
  }

  /** Waits for an opening, unless the device fails for too long. */
  async awaitOpening(open: () => Promise<void>): Promise<void> {
    if (this.#refusal !== undefined) throw this.#refusal;
    const waiter = Promise.withResolvers<void>();
    open().then(
      () => waiter.resolve(),
      (error: unknown) => waiter.reject(error),
    );
    this.#waiters.add(waiter);
    this.deviceFailed();
    await waiter.promise.finally(() => this.#waiters.delete(waiter));
  }

  /** Calls `tell` with the reason once a call that begins now has waited for `waitMs`, or at once if there is a {@link problem}. */
  whenHeldUp(waitMs: number, tell: (reason: string) => void): Cancel {
    const ages = new Ages();
    let waitedMs = 0;
    return everyPoll(() => {
      waitedMs += POLL_MS.asked;
      const { obstacle, pollsCount = 0 } = ages.oldestOf(this.#standstills()) ?? {};
      // A call counts as held up only if the same obstacle has lasted for half of `waitMs`, because a busy process has
      // some request under way at any moment.
      const isHeldUp =
        obstacle !== undefined && waitedMs >= waitMs && 2 * pollsCount * POLL_MS.asked >= waitMs;
      const reason = this.problem ?? (isHeldUp ? problemOf(obstacle) : undefined);
      if (reason !== undefined) tell(reason);
    });
  }

  /**
   * A sentence for the status that says why calls do not finish: the device fails, or they have waited for the same
   * thing for two polls at the usual interval. Otherwise undefined.
   */
  get problem(): string | undefined {
    const { failure } = this;
    if (failure !== undefined) return `The disk fails, so this process cannot write: ${failure.message}.`;
    const lasting = this.#standstills().find(({ mark }) => this.#ages.of(mark) > 1);
    return lasting && problemOf(lasting);
  }

  /** Runs the closing of a handle. It is cancelled and rejects if the device fails for too long, or if nothing moves for `closeMs`. */
  async limitClosing(
    signal: AbortSignal | undefined,
    close: (signal: AbortSignal) => Promise<void>,
  ): Promise<void> {
    const limit = new AbortController();
    let [ages, writesCount, waitedMs, failedMs] = [new Ages(), this.#member?.slowWritesCount(), 0, 0];
    const cancel = everyPoll(() => {
      const [member, { failure: cause }] = [this.#member, this];
      // One answer of this process's own server may take many writes.
      if (member?.slowWritesCount() !== writesCount)
        [ages, writesCount] = [new Ages(), member?.slowWritesCount()];
      const oldest = ages.oldestOf(this.#standstills());
      [waitedMs, failedMs] = [waitedMs + POLL_MS.asked, cause === undefined ? 0 : failedMs + POLL_MS.asked];
      if (failedMs > this.#options.patienceMs + CLOSING_GRACE_MS) limit.abort(failed(cause));
      else if (oldest !== undefined && oldest.pollsCount * POLL_MS.asked > (member?.closeMs ?? Infinity))
        limit.abort(new CloseTimeoutError({ step: `waiting for ${oldest.obstacle.text}`, waitedMs }));
    });
    const failed = (cause: unknown): Error =>
      new CloseTimeoutError({ step: "waiting for the disk, which fails", waitedMs }, { cause });
    // A `ReopeningError` advises to try again later, but closing a handle cannot be repeated. So it is replaced by a
    // time-out error.
    const closed = withAnySignal([signal, limit.signal], close).catch((error: unknown) => {
      throw error instanceof ReopeningError ? failed(error.cause) : error;
    });
    await unlessAborted(closed, limit.signal, () => limit.signal.reason).finally(cancel);
  }

  close(): void {
    clearTimeout(this.#keeper);
    this.#endFailurePolls();
    this.#isBusy = false;
  }

  #standstills(): readonly Obstacle[] {
    return this.#member?.obstacles().filter(({ isMoving }) => !isMoving) ?? [];
  }

  #poll(): void {
    const member = this.#isBusy ? this.#member : undefined;
    this.#isKeeperSet = this.#isBusy;
    if (this.#isBusy) this.#keeper.refresh();
    const oldest = this.#ages.oldestOf(member?.obstacles() ?? []);
    if (this.failure !== undefined) return this.deviceFailed();
    if (oldest === undefined || oldest.pollsCount === 1) this.#warned = undefined;
    // There is no warning before the member has joined, because the opening reports its own wait.
    else if (
      oldest.pollsCount >= WARNING_POLLS &&
      this.#warned === undefined &&
      member?.hasJoined() === true
    ) {
      this.#warned = "waits";
      member.log.warn({ event: "calls.wait", awaited: oldest.obstacle.text }, "calls have waited for 10 s");
    }
  }

  #pollFailure(): void {
    const [{ failure }, member, { patienceMs, onOverdue, backlog, hasCalls }] = [
      this,
      this.#member,
      this.#options,
    ];
    const isMember = member?.isMember() === true;
    if (failure === undefined && isMember) return this.#endFailurePolls();
    this.#failedMs = failure === undefined ? 0 : this.#failedMs + POLL_MS.failing;
    const isWaiting = failure !== undefined && (isMember ? hasCalls?.() !== false : this.#waiters.size > 0);
    this.#waitedMs = isWaiting ? this.#waitedMs + POLL_MS.failing : 0;
    if (failure === undefined) return;
    if (isMember && this.#waitedMs >= patienceMs - UNWINDING_MS) return member.giveUp(failure);
    if (this.#failedMs < patienceMs) return;
    if (this.#warned !== "fails")
      member?.log.warn({ event: "calls.fail", err: failure }, "the device answers with errors");
    this.#warned = "fails";
    const refusal = onOverdue(failure);
    if (refusal === undefined || this.#waitedMs < patienceMs) return;
    this.#waitedMs = 0;
    const queued = backlog?.()?.then(() => this.#refusal === refusal && (this.#refusal = undefined));
    this.#refusal = queued && refusal;
    for (const waiter of this.#waiters) waiter.reject(refusal);
  }

  #endFailurePolls(): void {
    clearInterval(this.#failingTimer);
    [this.#failingTimer, this.#refusal, this.#failedMs, this.#waitedMs] = [undefined, undefined, 0, 0];
  }
}

/** Counts in how many polls in a row each obstacle was found. */
class Ages {
  #counts: ReadonlyMap<string, number> = new Map();

  of(mark: string): number {
    return this.#counts.get(mark) ?? 0;
  }

  oldestOf(
    obstacles: readonly Obstacle[],
  ): { readonly obstacle: Obstacle; readonly pollsCount: number } | undefined {
    const aged = obstacles.map((obstacle) => ({
      obstacle,
      pollsCount: this.of(obstacle.mark) + 1,
    }));
    this.#counts = new Map(aged.map(({ obstacle, pollsCount }) => [obstacle.mark, pollsCount]));
    return aged.sort((one, other) => other.pollsCount - one.pollsCount)[0];
  }
}

function problemOf({ text }: Obstacle): string {
  return `Calls wait for ${text}.`;
}

function everyPoll(look: () => void): Cancel {
  const timer = setInterval(look, POLL_MS.asked);
  return () => clearInterval(timer);
}
