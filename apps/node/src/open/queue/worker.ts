/*
 * A worker: it makes one step at a time, whenever a handler has ended, the server has woken it or a time has come.
 *
 * All outcomes that gather during one step share the next, which also takes their successors. A job thus costs at most one commit while
 * others wait. Without jobs a worker sends nothing.
 */
import {
  type Cancel,
  doublingPause,
  hasCode,
  onAbort,
  type SignalOptions,
  sleep,
} from "@holdfast/environment/internal";
import { queueMicrotask } from "@holdfast/environment/real-time";
import type { Waker } from "@holdfast/item-store/internal";
import type { Ask, StepRequest } from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";
import { Items } from "../items.ts";
import { onlySignal } from "../options.ts";
import { CallLine } from "../order/call-line.ts";
import { replacePredecessor } from "../replacing.ts";
import type { ItemsParts } from "../transaction-types.ts";
import { Alarm, DUE_WAIT_MS_MAX } from "./alarm.ts";
import { Attempts, type JobHandler } from "./attempts.ts";
import { Isolation } from "./isolation.ts";
import { JobLease } from "./lease.ts";
import { LeaseMonitor } from "./lease-monitor.ts";
import type { WorkOptions } from "./options.ts";
import { Presence, randomName } from "./presence.ts";
import { askOf, Fullness } from "./requests.ts";
import { Ticker } from "./ticker.ts";

/** Runs the jobs of a queue, and keeps its process alive until it is closed. */
export interface QueueWorker extends AsyncDisposable {
  /**
   * Stops taking jobs, and resolves when the running jobs have ended and their outcomes are durable. If `signal` aborts, the running jobs
   * return to the queue instead: their signals abort, and their attempts do not count. However, a started job with `attempts: 1` fails.
   * A handler must not wait for this call.
   */
  close(options?: SignalOptions): Promise<void>;
}

/** A step without what changes when it is sent again. */
type Wish = Omit<StepRequest, "claimant" | "isFull">;

const DEFAULT_LEASE_MS = 60_000;

/** The share of a lease in which handlers may begin without a turn of the event loop. */
const TURN_SHARE = 1 / 16;

/** The jobs that one step takes, so that they fit its answer. */
const TAKEN_MAX = 256;

/** The pauses after errors of the database. */
const PAUSE_FIRST_MS = 100;
const PAUSE_MS_MAX = 10_000;

/** After a step that the server has not executed, nobody wakes the worker. It looks again after this time. */
const UNWATCHED_MS = 250;

/** Starts to work when it is made. */
export class Worker<Data> implements QueueWorker {
  readonly #name: string = randomName();
  readonly #concurrency: number;
  readonly #onError: (error: Error) => void;
  readonly #ask: Ask;
  readonly #fullness: Fullness = new Fullness();
  readonly #alarm: Alarm = new Alarm();
  readonly #lease: JobLease;
  readonly #attempts: Attempts<Data>;
  readonly #presence: Presence;
  readonly #leaseMonitor: LeaseMonitor;
  readonly #ticker: Ticker;
  readonly #isolation: Isolation;
  readonly #waker: Waker;
  readonly #ending: AbortController = new AbortController();
  readonly #ended: Promise<void>;
  #state: "working" | "closing" | "giving-back" = "working";
  #stepsCount = 0;
  /** The step that is under way, or has failed and may have taken effect. It is sent again until it has an answer. */
  #unanswered: Wish | undefined;
  #isTaking = false;
  /** From this time on, what the last step has told may be outdated. */
  #staleAtMs = -Infinity;
  #dueAtMs = Infinity;
  #hasSolo = false;
  #soloKey: string | undefined;

  constructor(parts: ItemsParts<string>, handler: JobHandler<Data>, options: WorkOptions) {
    const { scope, identity } = parts;
    const { concurrency = 1, leaseMs = DEFAULT_LEASE_MS, timeoutMs } = options;
    const { signal } = this.#ending;
    // A worker waits for no call of the program: on a full database, these wait for the room that it makes.
    const items = new Items(identity.name, { ...parts, line: new CallLine() });
    this.#concurrency = concurrency;
    this.#onError = options.onError ?? ((error) => process.emitWarning(error));
    this.#ask = askOf(parts);
    this.#lease = new JobLease(leaseMs);
    this.#attempts = new Attempts({
      items,
      handler,
      timeoutMs,
      turnMs: TURN_SHARE * leaseMs,
      isClaimCertain: () => this.#lease.isCertain,
      onChange: () => this.#changed(),
    });
    this.#presence = Presence.join(scope.shared);
    this.#leaseMonitor = new LeaseMonitor({
      items,
      ask: this.#ask,
      fullness: this.#fullness,
      presence: this.#presence,
      signal,
    });
    this.#ticker = new Ticker(this.#ask, signal);
    const unwatchClock = parts.scope.shared.found.clock?.onJump(() => this.#outdate());
    if (unwatchClock !== undefined) onAbort(signal, unwatchClock);
    this.#isolation = new Isolation({ wake: this.#alarm.ring, isQuiet: () => this.#isQuiet });
    this.#waker = { wake: () => this.#outdate(), signal };
    const stop = (): void => this.#stop("closing");
    const cancels: readonly Cancel[] = [
      scope.shared.lasting.hold(),
      scope.addUser(() => this.close()),
      onAbort(options.signal, stop),
      replacePredecessor(scope, { role: ["worker", identity.name], name: options.replaces, stop }),
    ];
    this.#ended = scope
      .wait(undefined, (closed) => this.#run(closed))
      .finally(() => cancels.forEach((cancel) => cancel()));
    // `onError` has had the error, and `close` passes it on.
    void Promise.allSettled([this.#ended]);
  }

  async close(options?: SignalOptions): Promise<void> {
    const signal = onlySignal(options);
    this.#stop("closing");
    await this.#ended.finally(onAbort(signal, () => this.#stop("giving-back")));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  get #isQuiet(): boolean {
    return !this.#isTaking && this.#attempts.placesCount === 0;
  }

  get #freeCount(): number {
    return this.#state === "working" ? this.#concurrency - this.#attempts.placesCount : 0;
  }

  #stop(state: "closing" | "giving-back"): void {
    if (this.#state !== "giving-back") this.#state = state;
    this.#alarm.ring();
  }

  #outdate(): void {
    this.#staleAtMs = -Infinity;
    this.#alarm.ring();
  }

  /** A step needs turns of the event loop, and the next handler may compute before those. A renewal leaves at once. */
  #changed(): void {
    this.#alarm.ring();
    if (!this.#lease.isSilent || !this.#attempts.hasJobs) return;
    const renewal = { worker: this.#name, beat: this.#lease.send().beat };
    // The next step meets the same error, and reports it.
    void Promise.allSettled([this.#ask("renew", renewal, { signal: this.#ending.signal })]);
  }

  /** `closed` aborts if the handle closes without waiting for this worker. */
  async #run(closed: AbortSignal): Promise<void> {
    const { signal } = this.#ending;
    const unwatch = onAbort(closed, () => this.#ending.abort());
    onAbort(signal, this.#alarm.ring);
    this.#alarm.ring();
    const helpers = Promise.allSettled([
      this.#repeat(() => this.#ticker.next()),
      this.#repeat(() => this.#leaseMonitor.next()),
    ]);
    let mayHaveClaim = true;
    try {
      await this.#repeat(() => this.#next(signal));
      mayHaveClaim = this.#attempts.hasJobs || this.#unanswered !== undefined;
    } finally {
      unwatch();
      this.#ending.abort();
      this.#attempts.giveBack();
      this.#isolation.leave();
      await helpers;
      await this.#presence.leave(mayHaveClaim);
    }
  }

  /** Repeats `work` until the worker ends. An error is final if the queue is gone, or if it alone keeps the worker from closing. */
  async #repeat(work: () => Promise<void>): Promise<void> {
    const { signal } = this.#ending;
    for (let failuresCount = 0; !signal.aborted;) {
      try {
        await work();
        failuresCount = 0;
      } catch (error) {
        if (signal.aborted) return;
        // The database throws only Errors. An exception of the listener is an uncaught exception of the program.
        queueMicrotask(() => this.#onError(error as Error));
        this.#outdate();
        const isWaitedFor = this.#state !== "working" && this.#attempts.runningCount === 0;
        if (isWaitedFor || hasCode(error, "ERR_HOLDFAST_DATASET_DESTROYED")) throw error;
        failuresCount += 1;
        const pauseMs = doublingPause(failuresCount, PAUSE_FIRST_MS, PAUSE_MS_MAX);
        await Promise.allSettled([sleep(nodeClock, pauseMs, signal)]);
      }
    }
  }

  async #next(signal: AbortSignal): Promise<void> {
    await this.#alarm.wait(this.#deadlineMs());
    // Handlers that end in the same turn share the step.
    await nodeClock.yield();
    this.#alarm.reset();
    if (this.#state === "working" && !this.#presence.isOpen) await this.#presence.open(signal);
    if (this.#state === "giving-back") this.#attempts.giveBack();
    this.#reviewIsolation();
    const wish = this.#unanswered ?? this.#wish();
    if (wish !== undefined) await this.#step(wish, signal);
    this.#reviewIsolation();
    const isIdle = this.#state === "giving-back" || (this.#state === "closing" && this.#isQuiet);
    if (isIdle && !this.#attempts.hasJobs) this.#ending.abort();
  }

  #reviewIsolation(): void {
    if (this.#soloKey !== undefined && !this.#attempts.isRunning(this.#soloKey)) this.#soloKey = undefined;
    const wantsMore = this.#hasSolo && this.#freeCount > 0;
    this.#isolation.review({ isRunning: this.#soloKey !== undefined, wantsMore });
    if (wantsMore) this.#isolation.reserve();
  }

  #deadlineMs(): number {
    const nowMs = nodeClock.now();
    const renewAtMs = this.#attempts.hasJobs ? nowMs + this.#lease.dueInMs : Infinity;
    if (this.#state !== "working") return renewAtMs;
    const mayTake = this.#freeCount > 0 && this.#isolation.allowance === "any";
    const soloAtMs = this.#hasSolo ? this.#isolation.restUntilMs : Infinity;
    return Math.min(
      renewAtMs,
      Math.max(nowMs, this.#staleAtMs),
      mayTake ? Math.min(this.#dueAtMs, soloAtMs) : Infinity,
    );
  }

  /** Undefined if no step is needed. */
  #wish(): Wish | undefined {
    const { allowance, restUntilMs } = this.#isolation;
    const nowMs = nodeClock.now();
    const wantedCount = Math.min(this.#freeCount, { any: TAKEN_MAX, solo: 1, none: 0 }[allowance]);
    const isRenewalDue = this.#attempts.hasJobs && this.#lease.dueInMs <= 0;
    const isStale = this.#state === "working" && nowMs >= this.#staleAtMs;
    if (wantedCount === 0 && this.#attempts.endedCount === 0 && !isRenewalDue && !isStale) return undefined;
    const solo = allowance === "solo" ? "take" : nowMs < restUntilMs ? "pass" : "wait";
    this.#stepsCount += 1;
    return {
      worker: this.#name,
      number: this.#stepsCount,
      ...this.#attempts.report(),
      wantedCount,
      solo,
      isRenewalDue,
    };
  }

  async #step(wish: Wish, signal: AbortSignal): Promise<void> {
    const isRepeated = this.#unanswered !== undefined;
    const { sentAtMs, ...own } = this.#lease.send();
    const claimant = { ...this.#presence.own, ...own };
    this.#unanswered = wish;
    this.#isTaking = wish.wantedCount > 0;
    this.#staleAtMs = Infinity;
    const { reply, wasShipped, slowdown } = await this.#fullness
      .despite((isFull) => this.#ask("step", { ...wish, claimant, isFull }, { waker: this.#waker, signal }))
      .finally(() => (this.#isTaking = false));
    const { taken, dueInMs = Infinity } = reply;
    const nowMs = nodeClock.now();
    this.#unanswered = undefined;
    if (reply.isRenewed) this.#lease.renewed({ ...own, sentAtMs });
    this.#attempts.confirm(wish.ended.length, reply.lost);
    this.#attempts.start(taken);
    this.#leaseMonitor.see(reply.others, slowdown);
    this.#ticker.see(reply.tickInMs);
    this.#hasSolo = reply.hasSolo;
    this.#dueAtMs = dueInMs === Infinity ? Infinity : nowMs + Math.min(dueInMs, DUE_WAIT_MS_MAX);
    if (!wasShipped) this.#staleAtMs = Math.min(this.#staleAtMs, nowMs + UNWATCHED_MS);
    if (wish.solo === "take" && taken[0] !== undefined) {
      this.#soloKey = taken[0].key;
      this.#isolation.begun();
    }
    const hasLeftOver = taken.length === TAKEN_MAX || reply.lost.length + this.#attempts.endedCount > 0;
    if (isRepeated || hasLeftOver) this.#alarm.ring();
  }
}
