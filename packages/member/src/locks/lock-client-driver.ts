/*
 * Drives the lock client machine: promises for its users, calls to the server, flushes by the owner of the data.
 *
 * Effects are performed strictly in order. An effect may cause an event synchronously, for example when a call is refused or a grant
 * is settled at once. The effects of that event go to the end of the queue.
 */
import { CancelledError, copyBytes, invariant, Line, onAbort } from "@holdfast/environment/internal";
import {
  LockClient,
  type LockClientCounts,
  type LockClientEffect,
  type LockState,
} from "@holdfast/lock-client";
import {
  Invalidate,
  InvalidateDone,
  LOCK_REFUSALS,
  LockError,
  lockErrorOf,
  LockGrant,
  lockIdOf,
  type LockMode,
  type LockRange,
  lockRange,
  type LockReport,
  LockRequest,
} from "@holdfast/lock-protocol/internal";
import { CALL_OVERLOADED, RequestError } from "@holdfast/net-reliable";
import { equalBytes, type KeyRange } from "@holdfast/wire-format/internal";
import type { LockClientDriver, LockClientOptions, LockHold } from "../link/locking.ts";
import { Refusal, type Respond, SESSION_ERRORS_MIN, decodeIfValid } from "@holdfast/volume/internal";
import { AcquireBudget } from "./acquire-budget.ts";
import { HoldTimes } from "./hold-times.ts";

/** Creates the lock client of one member. */
export function createLockClient(options: LockClientOptions): LockClientDriver {
  return new RunningLockClient(options);
}

/** Whether an acquire accepts the refusal `served`. */
type Manner = "insisting" | "yielding";

/** A pending acquire. */
interface Wait {
  readonly range: LockRange;
  readonly mode: "read" | "write";
  readonly manner: Manner;
  readonly done: PromiseWithResolvers<LockHold>;
  stopListening(): void;
}

/** The refusal of a span. */
class ObstructedError extends LockError {
  static override readonly name: string = "ObstructedError";

  readonly obstacles: Uint8Array;

  constructor(obstacles: Uint8Array) {
    super("ERR_HOLDFAST_LOCK_REFUSED", "retry", "other members write under the span", LOCK_REFUSALS.served);
    this.obstacles = obstacles;
  }
}

const NOTHING = new Uint8Array(0);

class RunningLockClient implements LockClientDriver {
  readonly #options: LockClientOptions;
  readonly #machine: LockClient;
  readonly #budget: AcquireBudget;
  readonly #holdTimes: HoldTimes;
  /** The number of pending acquires that do not accept the refusal `served`, by lock. */
  readonly #insisting: Map<string, number> = new Map();
  readonly #waits: Map<number, Wait> = new Map();
  readonly #invalidations: Map<number, { readonly start: Uint8Array; readonly respond: Respond }> = new Map();
  readonly #effects: Line<LockClientEffect> = new Line();
  #isRunning = false;
  #lostError: Error | undefined = undefined;
  #lastId = 0;

  constructor(options: LockClientOptions) {
    this.#options = options;
    this.#machine = new LockClient(options);
    this.#budget = new AcquireBudget(options.clock);
    this.#holdTimes = new HoldTimes(options.clock, options.holdTimeMs ?? 0);
  }

  tryAcquire(range: KeyRange, mode: LockMode): LockHold | undefined {
    const lock = this.#machine.take(lockIdOf(range), useModeOf(mode));
    if (lock === undefined) return undefined;
    if (lock.range !== range && !equalBytes(lock.range.end, range.end)) {
      this.release(lock, mode);
      return undefined;
    }
    if (this.#machine.isOverIdleLimit) this.#run(this.#machine.handle({ type: "shrink" }));
    return new Hold(this, lock, mode);
  }

  mayRead(range: KeyRange): boolean {
    const lock = this.#machine.touch(lockIdOf(range));
    return lock !== undefined && (lock.range === range || equalBytes(lock.range.end, range.end));
  }

  acquire(range: KeyRange, mode: LockMode, signal?: AbortSignal): Promise<LockHold> {
    return this.#acquire({ range, mode, manner: "insisting" }, signal);
  }

  async acquireUnlessServed(
    range: KeyRange,
    mode: LockMode,
    signal?: AbortSignal,
  ): Promise<LockHold | undefined> {
    try {
      return await this.#acquire({ range, mode, manner: "yielding" }, signal);
    } catch (error) {
      if (error instanceof LockError && error.facts.refusal === LOCK_REFUSALS.served) return undefined;
      throw error;
    }
  }

  async acquireSpan(
    span: KeyRange,
    signal?: AbortSignal,
  ): Promise<LockHold | { readonly obstacles: Uint8Array }> {
    try {
      return await this.#acquire({ range: span, mode: "read", manner: "yielding" }, signal);
    } catch (error) {
      if (error instanceof ObstructedError) return { obstacles: error.obstacles };
      throw error;
    }
  }

  handleInvalidate(body: Uint8Array, respond: Respond): void {
    const message = decodeIfValid(Invalidate, body);
    if (message === undefined) {
      this.#options.log.warn(
        { event: "lock.invalidation-malformed" },
        "the server sent a malformed invalidation",
      );
      respond(LOCK_REFUSALS.malformed, NOTHING);
      return;
    }
    const { start, to, term } = message;
    const invalidation = this.#nextId();
    this.#invalidations.set(invalidation, { start, respond });
    const id = lockIdOf({ start, end: start });
    this.#holdTimes.after(id, () =>
      this.#run(this.#machine.handle({ type: "invalidate", invalidation, id, to, term })),
    );
  }

  giveBack(range: KeyRange): void {
    this.#run(this.#machine.handle({ type: "give-back", range: lockRange(range) }));
  }

  report(): LockReport[] {
    return this.#machine.report();
  }

  onNewServer(term: bigint): void {
    this.#run(this.#machine.handle({ type: "new-server", term }));
    this.#holdTimes.endAll();
  }

  loseAll(error: Error): void {
    this.#lostError ??= error;
    this.#run(this.#machine.handle({ type: "lose-all" }));
    this.#holdTimes.endAll();
  }

  obstacle(): string | undefined {
    return this.#options.obstacle?.();
  }

  stats(): LockClientCounts {
    return this.#machine.counts();
  }

  /** Ends one use. Only a {@link Hold} calls this from outside. */
  release(lock: LockState, mode: LockMode): void {
    const effects = this.#machine.release(lock, mode);
    if (effects.length > 0) this.#run(effects);
  }

  #acquire(
    wish: { readonly range: KeyRange; readonly mode: LockMode; readonly manner: Manner },
    signal: AbortSignal | undefined,
  ): Promise<LockHold> {
    if (signal?.aborted === true) return Promise.reject(cancelled(signal));
    if (this.#budget.spend()) return this.#budget.yield().then(() => this.#acquire(wish, signal));
    const hold = this.tryAcquire(wish.range, wish.mode);
    if (hold !== undefined) return Promise.resolve(hold);
    return this.#wait(
      { range: lockRange(wish.range), mode: useModeOf(wish.mode), manner: wish.manner },
      signal,
    );
  }

  #wait(
    { range, mode, manner }: Pick<Wait, "range" | "mode" | "manner">,
    signal: AbortSignal | undefined,
  ): Promise<LockHold> {
    const waiter = this.#nextId();
    const done = Promise.withResolvers<LockHold>();
    const stopListening = onAbort(signal, () => {
      if (signal === undefined || this.#takeWait(waiter) === undefined) return;
      done.reject(cancelled(signal, this.obstacle()));
      this.#run(this.#machine.handle({ type: "cancel", waiter, range }));
    });
    this.#waits.set(waiter, { range, mode, manner, done, stopListening });
    if (manner === "insisting") this.#countInsisting(range, 1);
    this.#run(this.#machine.handle({ type: "acquire", waiter, range, mode }));
    if (this.#machine.isOverIdleLimit) this.#run(this.#machine.handle({ type: "shrink" }));
    return done.promise;
  }

  #run(effects: readonly LockClientEffect[]): void {
    for (const effect of effects) this.#effects.push(effect);
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      for (let next = this.#effects.shift(); next !== undefined; next = this.#effects.shift())
        this.#perform(next);
    } finally {
      this.#isRunning = false;
    }
  }

  #perform(effect: LockClientEffect): void {
    switch (effect.type) {
      case "request":
        this.#request(effect.range, effect.mode, effect.held);
        break;
      case "settle":
        this.#settle(effect.range, effect.mode, effect.manifestVersion);
        break;
      case "flush":
        this.#flush(effect.range, effect.to);
        break;
      case "answer":
        this.#answer(effect.invalidation, 0, effect.mode);
        break;
      case "decline":
        this.#answer(effect.invalidation, effect.refusal, "null");
        break;
      case "admit":
        this.#admit(effect.waiter, effect.lock, effect.mode);
        break;
      case "fail":
        this.#fail(effect);
        break;
      case "reject-server":
        this.#options.log.warn(
          { event: "lock.server-rejected", reason: effect.reason },
          "the server broke the lock protocol",
        );
        break;
    }
  }

  #request(range: LockRange, mode: LockMode, held: LockMode): void {
    const body = LockRequest.encode({ start: range.start, end: range.end, mode, held });
    const { commandLock, commandLockUnlessServed = commandLock } = this.#options;
    const command = mode === "null" || this.#insisting.has(range.id) ? commandLock : commandLockUnlessServed;
    // End the hold time: the server answers no request for this lock while its revocation is pending.
    this.#holdTimes.end(range.id);
    this.#options.call(command, body, (error, answer) => {
      const grant = error === 0 ? decodeIfValid(LockGrant, answer) : undefined;
      if (grant === undefined || !equalBytes(grant.start, range.start)) {
        const refusal = error === 0 ? LOCK_REFUSALS.malformed : error;
        const isObstructed = refusal === LOCK_REFUSALS.served && answer.length > 0;
        const cause = isObstructed ? new ObstructedError(copyBytes(answer)) : undefined;
        this.#run(this.#machine.handle({ type: "refused", range, refusal, error: cause }));
      } else {
        const { writeSeq, term, manifestVersion } = grant;
        this.#run(
          this.#machine.handle({ type: "granted", range, mode: grant.mode, writeSeq, term, manifestVersion }),
        );
      }
    });
  }

  #settle(range: LockRange, mode: LockMode, manifestVersion: bigint): void {
    const settled = (): void => {
      this.#holdTimes.usable(range.id);
      this.#run(this.#machine.handle({ type: "settled", range }));
    };
    const failed = (error: unknown): void => {
      this.#holdTimes.end(range.id);
      this.#run(this.#machine.handle({ type: "settle-failed", range, error }));
    };
    this.#holdTimes.granted(range.id);
    const work = this.#options.onGrant?.(range, mode, manifestVersion);
    if (work === undefined) settled();
    else work.then(settled, failed);
  }

  #flush(range: LockRange, to: LockMode): void {
    this.#options.flush(range, to).then(
      () => this.#run(this.#machine.handle({ type: "flushed", range })),
      (error: unknown) => {
        // An evicted member has no lock left to give up.
        if (this.#lostError !== undefined) return;
        this.#options.log.error(
          { event: "lock.flush-failed", err: error, to },
          "a demanded lock could not be written back",
        );
        this.#options.onError(error);
      },
    );
  }

  #answer(invalidation: number, error: number, mode: LockMode): void {
    const pending = this.#invalidations.get(invalidation);
    if (pending === undefined) return;
    this.#invalidations.delete(invalidation);
    pending.respond(error, error === 0 ? InvalidateDone.encode({ start: pending.start, to: mode }) : NOTHING);
  }

  #admit(waiter: number, lock: LockState, mode: LockMode): void {
    const wait = this.#takeWait(waiter);
    // The acquire was cancelled while this effect was queued.
    if (wait === undefined) this.release(lock, mode);
    else wait.done.resolve(new Hold(this, lock, mode));
  }

  #fail(effect: LockClientEffect & { type: "fail" }): void {
    const { waiter, cause } = effect;
    const wait = this.#waits.get(waiter);
    // This acquire does not accept `served`, but has shared a request in flight that did. Ask again.
    if (cause === LOCK_REFUSALS.served && wait?.manner === "insisting")
      this.#run(this.#machine.handle({ type: "acquire", waiter, range: wait.range, mode: wait.mode }));
    else if (cause === LOCK_REFUSALS.readOnly && wait !== undefined) this.#afterBan(waiter, wait);
    else this.#takeWait(waiter)?.done.reject(this.#errorOf(effect));
  }

  /**
   * Retries after a read-only refusal. Readers may have shared the refused request, and so may a writer that began after the ban was
   * lifted.
   */
  #afterBan(waiter: number, { range, mode }: Wait): void {
    const { checkWritable = () => Promise.reject(lockErrorOf(LOCK_REFUSALS.readOnly)) } = this.#options;
    const askAgain = (): void => {
      if (this.#waits.has(waiter)) this.#run(this.#machine.handle({ type: "acquire", waiter, range, mode }));
    };
    if (mode === "read") askAgain();
    else checkWritable(range).then(askAgain, (error: unknown) => this.#takeWait(waiter)?.done.reject(error));
  }

  #countInsisting({ id }: LockRange, change: number): void {
    const count = (this.#insisting.get(id) ?? 0) + change;
    if (count === 0) this.#insisting.delete(id);
    else this.#insisting.set(id, count);
  }

  #takeWait(waiter: number): Wait | undefined {
    const wait = this.#waits.get(waiter);
    this.#waits.delete(waiter);
    wait?.stopListening();
    if (wait?.manner === "insisting") this.#countInsisting(wait.range, -1);
    return wait;
  }

  #errorOf({ cause, error }: LockClientEffect & { type: "fail" }): unknown {
    if (error instanceof ObstructedError) return error;
    if (cause === CALL_OVERLOADED) return new RequestError(this.#options.commandLock, cause, NOTHING);
    if (cause === LOCK_REFUSALS.memberGone || cause === Refusal.evicted)
      return this.#options.goneError?.() ?? lockErrorOf(cause);
    if (typeof cause === "number") return cause >= SESSION_ERRORS_MIN ? closedError() : lockErrorOf(cause);
    switch (cause) {
      case "closed":
        return closedError();
      case "lost":
        return this.#lostError ?? closedError();
      case "overlap":
        return lockErrorOf(LOCK_REFUSALS.overlap);
      case "protocol":
        return lockErrorOf(LOCK_REFUSALS.malformed);
      case "unsettled":
        return error;
    }
  }

  #nextId(): number {
    this.#lastId += 1;
    return this.#lastId;
  }
}

class Hold implements LockHold {
  readonly range: KeyRange;
  readonly mode: LockMode;
  readonly writeSeq: bigint;
  readonly #driver: RunningLockClient;
  readonly #lock: LockState;
  #isReleased = false;

  constructor(driver: RunningLockClient, lock: LockState, mode: LockMode) {
    this.range = lock.range;
    this.mode = mode;
    this.writeSeq = lock.writeSeq;
    this.#driver = driver;
    this.#lock = lock;
  }

  get isDemanded(): boolean {
    return this.#lock.demands.length > 0;
  }

  release(): void {
    invariant(!this.#isReleased, "a lock is released exactly once");
    this.#isReleased = true;
    this.#driver.release(this.#lock, this.mode);
  }
}

function useModeOf(mode: LockMode): "read" | "write" {
  if (mode === "null") throw new RangeError("a lock is acquired for reading or writing");
  return mode;
}

function cancelled(signal: AbortSignal, obstacle?: string): CancelledError {
  return new CancelledError("the wait for a lock", { cause: signal.reason, obstacle });
}

function closedError(): LockError {
  return new LockError("ERR_HOLDFAST_LOCK_CLOSED", "usage", "this member can no longer take locks", 0);
}
