/* The named locks of a database. A wait continues after a rejoin. A held lock is lost, and its signal aborts. Both end with the tenure of the database. */
import {
  type Cancel,
  checkFunction,
  checkSignal,
  defer,
  numberIn,
  onAbort,
  oneOf,
  type OptionChecks,
  optionsOf,
  type SignalOptions,
  withAnySignal,
} from "@holdfast/environment/internal";
import { SupersededError } from "@holdfast/item-store";
import type { Lock } from "@holdfast/lock-client";
import { nodeClock } from "@holdfast/platform-node";
import type { VolumePort } from "@holdfast/volume-node";
import type { DatabaseLock, Lead } from "./database-lock.ts";
import { Leadership } from "./leadership.ts";
import { checkReplaces, replacePredecessor, type ReplacingOptions } from "../handle/replacing.ts";
import type { Scope } from "../handle/scope.ts";

/** How to wait for the leadership. */
export interface LeadOptions extends ReplacingOptions, SignalOptions {
  /** Limits the wait, in milliseconds. */
  readonly timeoutMs?: number | undefined;
}

/** How to take a lock. */
export interface TakeLockOptions extends SignalOptions {
  /** Limits the wait, in milliseconds. */
  readonly timeoutMs?: number | undefined;
  /** "exclusive" by default. */
  readonly mode?: "exclusive" | "shared" | undefined;
}

/** One call of `leader`. */
interface Campaign {
  readonly timeoutMs: number | undefined;
  readonly signal: AbortSignal;
  readonly end: Cancel;
}

const WAIT_OPTIONS = { signal: checkSignal, timeoutMs: numberIn(0, Infinity) };

const LEAD_OPTIONS: OptionChecks<LeadOptions> = { ...WAIT_OPTIONS, replaces: checkReplaces };

const LOCK_OPTIONS: OptionChecks<TakeLockOptions> = { ...WAIT_OPTIONS, mode: oneOf("exclusive", "shared") };

/**
 * The minimum timeout after a rejoin. A new member must get a lease before its first lock, even if the pause has used
 * up most of the call's timeout.
 */
const REJOINED_WAIT_MS_MIN = 2000;

/** The number of decimal digits that holds a token of 104 bits. */
const TOKEN_DIGITS = 32;

/** The locks of one handle. They are released when it closes. */
export class DatabaseLocks {
  readonly #scope: Scope;
  readonly #leaderships: Set<Leadership> = new Set();
  /** The locks that were not released, the oldest first, with the functions that remove them from the scope. */
  readonly #held: Map<Lock, Cancel> = new Map();

  constructor(scope: Scope) {
    this.#scope = scope;
  }

  async lock(name: string, given: TakeLockOptions | undefined): Promise<DatabaseLock> {
    const options = optionsOf(given, LOCK_OPTIONS);
    return this.#own(await this.#take(options, (volume, rest) => volume.lock(name, rest)));
  }

  async tryLock(name: string, given: TakeLockOptions | undefined): Promise<DatabaseLock | undefined> {
    const options = optionsOf(given, LOCK_OPTIONS);
    const lock = await this.#take(options, (volume, rest) => volume.member.namedLocks.tryLock(name, rest));
    return lock && this.#own(lock);
  }

  /**
   * Waits for the lock `name`, and returns it. The option `signal` cancels the wait, and later also releases the lock.
   */
  async leader(name: string, given: LeadOptions | undefined): Promise<DatabaseLock> {
    const { end, ...options } = this.#campaign(name, given);
    const lock = await this.lock(name, options).catch((error: unknown) => {
      end();
      throw error;
    });
    onAbort(lock.signal, end);
    if (options.signal.aborted) await lock.release();
    else onAbort(options.signal, () => void lock.release());
    return lock;
  }

  /**
   * Waits for the leadership `name` and runs `lead`, and does so again whenever the leadership is lost. It ends when
   * `lead` has ended with the lock still held, or `signal` aborts.
   */
  async lead(name: string, lead: Lead, given: LeadOptions | undefined): Promise<void> {
    checkFunction("lead", lead);
    const { end, ...options } = this.#campaign(name, given);
    const isEnded = (): boolean => options.signal.aborted || this.#scope.isClosing;
    const release = this.#scope.shared.lasting.hold();
    using _ = defer(() => {
      release();
      end();
    });
    while (!isEnded()) {
      const lock = await this.lock(name, options)
        .catch((error: unknown) => {
          if (options.timeoutMs !== undefined) throw error;
          // The wait for the leadership continues after a disk failure or a failed deploy, because the program would not begin it again.
          return this.#scope.wait(options.signal, (signal) =>
            this.#scope.shared.tenure.outlast(error, signal),
          );
        })
        .catch((error: unknown) => {
          if (!isEnded()) throw error;
        });
      if (lock === undefined || isEnded()) await lock?.release();
      else if (await this.#leadOnce(new Leadership(lock), lead, options.signal)) return;
    }
  }

  /** Releases the lock of a leader whose own function has called `close`, which would otherwise deadlock. */
  releaseCaller(): void {
    for (const leadership of this.#leaderships) if (leadership.isCaller) void leadership.release();
  }

  /** Checks the options of a leader. The signal of the result also aborts when a successor replaces the leader. */
  #campaign(name: string, given: LeadOptions | undefined): Campaign {
    const { replaces, signal, timeoutMs } = optionsOf(given, LEAD_OPTIONS);
    const ending = new AbortController();
    const stop = (): void => ending.abort(new Error("a later call has replaced this leader"));
    const cancels = [
      onAbort(signal, () => ending.abort(signal?.reason)),
      replacePredecessor(this.#scope, { role: ["leader", name], name: replaces, stop }),
    ];
    return { timeoutMs, signal: ending.signal, end: () => cancels.forEach((cancel) => cancel()) };
  }

  /** False if the leadership was lost or stopped before the function ended. */
  async #leadOnce(leadership: Leadership, lead: Lead, signal: AbortSignal | undefined): Promise<boolean> {
    const forget = this.#scope.addLeader((impatience) =>
      leadership.stop().finally(onAbort(impatience, () => void leadership.release())),
    );
    using _watch = defer(onAbort(signal, () => void leadership.stop()));
    this.#leaderships.add(leadership);
    using _ = defer(() => {
      this.#leaderships.delete(leadership);
      forget();
    });
    return await leadership.run(lead);
  }

  #take<R>(
    options: TakeLockOptions,
    take: (volume: VolumePort, options: TakeLockOptions) => Promise<R>,
  ): Promise<R> {
    this.#scope.checkWritable();
    const untilMs = options.timeoutMs === undefined ? undefined : nodeClock.now() + options.timeoutMs;
    let attemptsCount = 0;
    const timeoutMs = (): number | undefined => {
      attemptsCount += 1;
      if (untilMs === undefined || attemptsCount === 1) return options.timeoutMs;
      const leftMs = Math.ceil(untilMs - nodeClock.now());
      // The timeout for asking for the lock again after a rejoin. If the time is up it is 0, with which the call still
      // waits for the server to grant or refuse the lock.
      return leftMs <= 0 ? 0 : Math.max(leftMs, REJOINED_WAIT_MS_MIN);
    };
    const { tenure } = this.#scope.shared;
    const { signal: ending } = tenure;
    const wait = (signal: AbortSignal): Promise<R> =>
      tenure.repeat((volume) => take(volume, { ...options, signal, timeoutMs: timeoutMs() }), signal);
    return this.#scope.wait(options.signal, (closed) =>
      withAnySignal([closed, ending], wait).catch((error: unknown) => {
        throw ending.aborted && !closed.aborted ? new SupersededError() : error;
      }),
    );
  }

  #own(lock: Lock): DatabaseLock {
    const { lasting, tenure } = this.#scope.shared;
    const { signal: ending } = tenure;
    const release = (): Promise<void> => {
      this.#forget(lock);
      return lock.release().finally(lasting.hold());
    };
    // Forgets lost locks, since programs need not release them. All locks are lost together, so the lost ones are the
    // oldest.
    for (const old of this.#held.keys()) {
      if (old.isHeld) break;
      this.#forget(old);
    }
    // The holder is told first, and keeps the lock while it finishes.
    const finish = (timeIsUp: AbortSignal): Promise<void> =>
      new Promise<void>((resolve) => [lock.signal, timeIsUp].forEach((each) => onAbort(each, resolve))).then(
        release,
      );
    const cancels = [this.#scope.addHolding(release), tenure.onEnding(finish)];
    this.#held.set(lock, () => cancels.forEach((cancel) => cancel()));
    let signal: AbortSignal | undefined;
    const own = {
      name: lock.name,
      mode: lock.mode,
      token: lock.token.toString().padStart(TOKEN_DIGITS, "0"),
      get signal() {
        // Reading the lock's own signal checks its lease.
        const own = lock.signal;
        return (signal ??= AbortSignal.any([ending, own]));
      },
      get isHeld() {
        return lock.isHeld && !ending.aborted;
      },
      release,
      [Symbol.asyncDispose]: release,
    };
    if (this.#scope.isClosed) void release();
    return own;
  }

  #forget(lock: Lock): void {
    this.#held.get(lock)?.();
    this.#held.delete(lock);
  }
}
