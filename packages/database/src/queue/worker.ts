/*
 * A worker sends one request (step) at a time: when a handler has ended, the server has woken it, or a timer is due.
 *
 * Outcomes that arrive while a step is in flight are batched into the next, which also takes new jobs. So with a backlog, a job costs
 * at most one commit. Without jobs a worker sends nothing.
 */
import {
  type Cancel,
  doublingPause,
  hasCode,
  onAbort,
  signalOf,
  type SignalOptions,
  sleep,
} from "@holdfast/environment/internal";
import type { Waker } from "@holdfast/item-store/internal";
import {
  EVENTS_KEY,
  HEAD_KEY,
  type NamedRules,
  SCHEDULE_PREFIX,
  type Step,
  type StepRequest,
} from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";
import type { Tenure } from "../backup/tenure.ts";
import { replacePredecessor } from "../handle/replacing.ts";
import type { ItemsParts } from "../transactions/transaction-types.ts";
import { Alarm, DUE_WAIT_MS_MAX } from "./alarm.ts";
import { Announcer, type Finished, type WorkerEvents } from "./announcer.ts";
import { Attempts } from "./attempts.ts";
import { Isolation } from "./isolation.ts";
import type { ActiveJobHandler } from "./job.ts";
import { JobUnavailableError } from "./job-errors.ts";
import type { JobValues } from "./job-values.ts";
import { JobLease } from "./lease.ts";
import { LeaseMonitor } from "./lease-monitor.ts";
import type { WorkOptions } from "./options.ts";
import { comesFromClose, lengthOf } from "./outcomes.ts";
import { Presence, randomName } from "./presence.ts";
import { SpaceFallback } from "./space-fallback.ts";
import { StartPermit } from "./start-permit.ts";
import { Ticker } from "./ticker.ts";
import { WorkedQueue } from "./worked-queue.ts";

type WorkerListener<Event extends keyof WorkerEvents, Data, Result> = (
  ...values: WorkerEvents<Data, Result>[Event]
) => void;

/** Runs the jobs of a queue, and keeps its process alive until it is closed. */
export interface QueueWorker<Data = unknown, Result = unknown> extends AsyncDisposable {
  /**
   * Stops taking jobs, and resolves when the running jobs have ended and their outcomes are durable. If `signal` aborts, the running jobs
   * return to the queue instead: their signals abort, and their attempts do not count. However, a started job with `attempts: 1` fails.
   * A handler must not wait for this call.
   */
  close(options?: SignalOptions): Promise<void>;
  /** Adds a listener for "completed", "retried", "failed" or "error". Without one for "failed", a failed job causes a process warning. */
  on<Event extends keyof WorkerEvents>(event: Event, listener: WorkerListener<Event, Data, Result>): this;
  /** Adds a listener that is called at most once. */
  once<Event extends keyof WorkerEvents>(event: Event, listener: WorkerListener<Event, Data, Result>): this;
  /** Stops listening. */
  off<Event extends keyof WorkerEvents>(event: Event, listener: WorkerListener<Event, Data, Result>): this;
}

/** The fields of a step that stay the same when it is retried. */
type Wish = Omit<StepRequest, "claimant" | "isFull">;

const DEFAULT_LEASE_MS = 60_000;

/** The share of a lease in which handlers may begin within one iteration of the event loop. */
const TIME_SLICE_SHARE = 1 / 16;

/** The maximum number of jobs that one step takes, so that they fit into its reply. */
const TAKEN_MAX = 256;

/** The first and the longest back-off after errors of the database. */
const PAUSE_FIRST_MS = 100;
const PAUSE_MS_MAX = 10_000;

/**
 * The polling interval after a step that was executed locally. The server wakes a worker only after steps that it has
 * executed itself.
 */
const UNWATCHED_MS = 250;

/** The minimum interval at which an idle worker deletes expired jobs. Until then they are already invisible to calls. */
const TRIM_EVERY_MS = 1000;

/** The interval at which a worker checks whether its destroyed queue exists again, or its database goes on. */
const REOPEN_EVERY_MS = 500;

const DESTROYED = "ERR_HOLDFAST_DATASET_DESTROYED";

/** A worker, which starts on construction. */
export class Worker<Data, Result> implements QueueWorker<Data, Result> {
  readonly #name: string = randomName();
  readonly #concurrency: number;
  readonly #announcer: Announcer;
  readonly #queue: WorkedQueue;
  readonly #fallback: SpaceFallback = new SpaceFallback();
  readonly #alarm: Alarm = new Alarm();
  readonly #lease: JobLease;
  readonly #permit: StartPermit = new StartPermit();
  readonly #attempts: Attempts<Data>;
  readonly #presence: Presence;
  readonly #leaseMonitor: LeaseMonitor;
  readonly #ticker: Ticker;
  readonly #isolation: Isolation;
  readonly #waker: Waker;
  readonly #tenure: Tenure;
  /** Rings when the worker has no job, and no step that may have taken one. */
  readonly #emptied: Alarm = new Alarm();
  readonly #ending: AbortController = new AbortController();
  readonly #ended: Promise<void>;
  readonly #rules: NamedRules | undefined;
  /** Resolves when the first step, which stores the rules, has ended in any way. */
  readonly #firstStep: PromiseWithResolvers<void> = Promise.withResolvers();
  #hasStoredRules = false;
  #state: "working" | "closing" | "giving-back" = "working";
  #stepsCount = 0;
  /** The step that is in flight, or has failed and may have taken effect. It is sent again until it has an answer. */
  #unanswered: Wish | undefined;
  #isTaking = false;
  /** The time at which the last step's reply becomes stale, so that another step is needed. */
  #staleAtMs = -Infinity;
  #dueAtMs = Infinity;
  #isStartAwaited = false;
  /** True until the calls made before this worker started, such as `pause` or `events`, have ended. */
  #isEarly = true;
  #hasSolo = false;
  #soloKey: string | undefined;

  constructor(
    parts: ItemsParts<string>,
    handler: ActiveJobHandler<Data>,
    options: WorkOptions & { readonly rules: NamedRules | undefined; readonly values: JobValues },
  ) {
    const { scope, identity, line } = parts;
    const { concurrency = 1, leaseMs = DEFAULT_LEASE_MS, timeoutMs, values } = options;
    const { signal } = this.#ending;
    const queue = new WorkedQueue(parts);
    this.#queue = queue;
    this.#tenure = scope.shared.tenure;
    this.#concurrency = concurrency;
    this.#rules = options.rules;
    this.#announcer = new Announcer(queue.name, scope.shutdown.listeners, options.onError);
    this.#lease = new JobLease(leaseMs);
    this.#attempts = new Attempts({
      queue,
      values,
      worker: this.#name,
      handler,
      timeoutMs,
      timeSliceMs: TIME_SLICE_SHARE * leaseMs,
      mayBegin: () => this.#lease.isCertain && this.#permit.use(),
      onChange: () => this.#changed(),
      onBegin: () => this.#isStartAwaited && this.#outdate(),
      isInterruption: (thrown) =>
        this.#tenure.signal.aborted ||
        (this.#state !== "working" && (scope.shutdown.hasInterrupted || comesFromClose(thrown))),
      onProgress: this.#alarm.ring,
    });
    this.#presence = Presence.join(scope.shared);
    this.#leaseMonitor = new LeaseMonitor({
      queue,
      values,
      announcer: this.#announcer,
      fallback: this.#fallback,
      presence: this.#presence,
      signal,
    });
    this.#ticker = new Ticker(queue.ask, signal);
    const unwatchClock = parts.scope.shared.found.clock?.onJump(() => this.#outdate());
    if (unwatchClock !== undefined) onAbort(signal, unwatchClock);
    this.#isolation = new Isolation({ wake: this.#alarm.ring, isQuiet: () => this.#isQuiet });
    this.#waker = { wake: () => this.#outdate(), signal };
    const earlier = [[HEAD_KEY, EVENTS_KEY], { prefix: SCHEDULE_PREFIX }].map((keys) =>
      line.read(keys, () => Promise.resolve()),
    );
    void Promise.all(earlier).finally(() => {
      this.#isEarly = false;
      this.#outdate();
    });
    // A wait that begins after this call must see that the queue keeps results.
    if (options.rules?.keepCompleted !== undefined)
      void line.alone([EVENTS_KEY], () => this.#firstStep.promise);
    const stop = (): void => this.#stop("closing");
    const cancels: readonly Cancel[] = [
      scope.shared.lasting.hold(),
      scope.shutdown.addWorker({
        close: (impatience) => this.close({ signal: impatience }),
        hasJob: (job) => job.queue === queue.name && this.#attempts.has(job.id),
      }),
      this.#tenure.onEnding((timeIsUp) => this.#finishJobs(timeIsUp)),
      onAbort(options.signal, stop),
      replacePredecessor(scope, { role: ["worker", identity.name], name: options.replaces, stop }),
    ];
    this.#ended = scope
      .wait(undefined, (closed) => this.#run(closed))
      .finally(() => [...cancels, this.#firstStep.resolve].forEach((end) => end()));
    // Prevents an unhandled rejection. `onError` has received the error, and `close` rethrows it.
    void Promise.allSettled([this.#ended]);
  }

  async close(options?: SignalOptions): Promise<void> {
    const signal = signalOf(options);
    this.#stop("closing");
    await this.#ended.finally(onAbort(signal, () => this.#stop("giving-back")));
  }

  on<Event extends keyof WorkerEvents>(event: Event, listener: WorkerListener<Event, Data, Result>): this {
    this.#announcer.listen("on", event, listener);
    return this;
  }

  once<Event extends keyof WorkerEvents>(event: Event, listener: WorkerListener<Event, Data, Result>): this {
    this.#announcer.listen("once", event, listener);
    return this;
  }

  off<Event extends keyof WorkerEvents>(event: Event, listener: WorkerListener<Event, Data, Result>): this {
    this.#announcer.listen("off", event, listener);
    return this;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  get #isQuiet(): boolean {
    return !this.#isTaking && this.#attempts.placesCount === 0;
  }

  /** True if the worker is closing, and waits for no handler. In a database that ends, one that has lost its job can achieve nothing. */
  get #isIdle(): boolean {
    const isQuiet = this.#isQuiet || (this.#tenure.signal.aborted && this.#attempts.runningCount === 0);
    return this.#state === "giving-back" || (this.#state === "closing" && isQuiet);
  }

  get #freeCount(): number {
    const isTaking = this.#state === "working" && !this.#isEarly && !this.#tenure.signal.aborted;
    return isTaking ? this.#concurrency - this.#attempts.placesCount : 0;
  }

  /** A closing worker still needs to learn that one of its jobs was cancelled. */
  get #followsQueue(): boolean {
    return this.#state === "working" || this.#attempts.hasJobs;
  }

  #stop(state: "closing" | "giving-back"): void {
    if (this.#state !== "giving-back") this.#state = state;
    this.#alarm.ring();
  }

  /** Aborts the running jobs, and returns those to the queue that have not ended in time. The worker goes on with the next tenure. */
  async #finishJobs(timeIsUp: AbortSignal): Promise<void> {
    const [{ reason }, emptied] = [this.#tenure.signal, this.#emptied.next()];
    this.#attempts.interrupt(reason);
    this.#alarm.ring();
    // The wait fails only if the worker ends first.
    void Promise.allSettled([this.#tenure.outlast(reason, this.#ending.signal).then(() => this.#outdate())]);
    const cancel = onAbort(timeIsUp, () => {
      this.#attempts.giveBack();
      this.#alarm.ring();
    });
    await emptied.finally(cancel);
  }

  #outdate(): void {
    this.#staleAtMs = -Infinity;
    this.#alarm.ring();
  }

  /**
   * Wakes the loop, and sends an overdue lease renewal at once. A step needs several iterations of the event loop, and
   * the next handler may block before then.
   */
  #changed(): void {
    this.#alarm.ring();
    if (!this.#lease.isSilent || !this.#attempts.hasJobs) return;
    const renewal = { worker: this.#name, beat: this.#lease.send().beat };
    // An error is ignored here, because the next step hits the same error and reports it.
    void Promise.allSettled([this.#queue.ask("renew", renewal, { signal: this.#ending.signal })]);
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
    let mayHaveRoster = true;
    try {
      await this.#repeat(() => this.#next(signal).finally(this.#firstStep.resolve));
      mayHaveRoster = this.#attempts.hasJobs || this.#unanswered !== undefined;
    } finally {
      unwatch();
      this.#ending.abort();
      this.#attempts.giveBack();
      this.#emptied.ring();
      this.#isolation.leave();
      await helpers;
      this.#announcer.close();
      await this.#presence.leave(mayHaveRoster);
    }
  }

  /** Repeats `work` until the worker ends. Errors are retried, unless the worker is closing and has no running job. */
  async #repeat(work: () => Promise<void>): Promise<void> {
    const { signal } = this.#ending;
    for (let failuresCount = 0; !signal.aborted;) {
      try {
        await work();
        failuresCount = 0;
      } catch (error) {
        if (signal.aborted) return;
        this.#outdate();
        // A database that has ended takes no outcomes, and its successor runs those jobs again.
        const hasEnded = hasCode(error, "ERR_HOLDFAST_SUPERSEDED");
        if (hasEnded && this.#isIdle) return this.#ending.abort();
        if (hasEnded || hasCode(error, DESTROYED)) {
          // The next step handles the destroyed queue.
          await Promise.allSettled([sleep(nodeClock, REOPEN_EVERY_MS, signal)]);
          continue;
        }
        // The database throws only Errors.
        this.#announcer.error(error as Error);
        if (this.#state !== "working" && this.#attempts.runningCount === 0) throw error;
        failuresCount += 1;
        const pauseMs = doublingPause(failuresCount, PAUSE_FIRST_MS, PAUSE_MS_MAX);
        await Promise.allSettled([sleep(nodeClock, pauseMs, signal)]);
      }
    }
  }

  async #next(signal: AbortSignal): Promise<void> {
    await this.#alarm.wait(this.#deadlineMs());
    // Handlers that end in the same iteration of the event loop share the step.
    await nodeClock.yield();
    this.#alarm.reset();
    if (this.#state === "working" && !this.#presence.isOpen) await this.#presence.open(signal);
    if (this.#state === "giving-back") this.#attempts.giveBack();
    this.#reviewIsolation();
    if (this.#queue.isDestroyed && this.#state === "working") {
      this.#staleAtMs = nodeClock.now() + REOPEN_EVERY_MS;
      await this.#queue.reopen(signal);
    }
    const wish = this.#queue.isDestroyed ? undefined : (this.#unanswered ?? this.#wish());
    try {
      if (wish !== undefined) await this.#step(wish, signal);
    } catch (error) {
      if (!hasCode(error, DESTROYED)) throw error;
      this.#abandon(error as Error);
    }
    this.#reviewIsolation();
    if (this.#attempts.hasJobs) return;
    this.#emptied.ring();
    if (this.#isIdle) this.#ending.abort();
  }

  /** Forgets a queue that was destroyed. */
  #abandon(error: Error): void {
    this.#announcer.error(error);
    this.#queue.isDestroyed = true;
    this.#hasStoredRules = false;
    this.#attempts.abandon();
    [this.#unanswered, this.#hasSolo, this.#dueAtMs] = [undefined, false, Infinity];
    this.#outdate();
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
    const writeAtMs = Math.min(renewAtMs, Math.max(nowMs, this.#attempts.progressAtMs));
    if (!this.#followsQueue) return writeAtMs;
    const mayTake = this.#freeCount > 0 && this.#isolation.allowance === "any";
    const soloAtMs = this.#hasSolo ? this.#isolation.restUntilMs : Infinity;
    return Math.min(
      writeAtMs,
      Math.max(nowMs, this.#staleAtMs),
      mayTake ? Math.min(this.#dueAtMs, soloAtMs) : Infinity,
    );
  }

  /** Builds the next step, or returns undefined if none is needed. */
  #wish(): Wish | undefined {
    const { allowance, restUntilMs } = this.#isolation;
    const nowMs = nodeClock.now();
    const wantedCount = Math.min(this.#freeCount, { any: TAKEN_MAX, solo: 1, none: 0 }[allowance]);
    const isRenewalDue = this.#attempts.hasJobs && (this.#lease.dueInMs <= 0 || this.#permit.isMissed);
    const isStale = this.#followsQueue && nowMs >= this.#staleAtMs;
    const hasNews = this.#attempts.endedCount > 0 || nowMs >= this.#attempts.progressAtMs;
    if (wantedCount === 0 && !hasNews && !isRenewalDue && !isStale) return undefined;
    const solo = allowance === "solo" ? "take" : nowMs < restUntilMs ? "pass" : "wait";
    this.#stepsCount += 1;
    return {
      worker: this.#name,
      number: this.#stepsCount,
      ...this.#attempts.report(),
      wantedCount,
      solo,
      isRenewalDue,
      rules: this.#hasStoredRules ? undefined : this.#rules,
    };
  }

  async #step(wish: Wish, signal: AbortSignal): Promise<void> {
    const isRepeated = this.#unanswered !== undefined;
    const { sentAtMs, ...own } = this.#lease.send();
    const claimant = { ...this.#presence.own, ...own };
    const beginWithinMs = this.#permit.lengthMs;
    this.#unanswered = wish;
    this.#isTaking = wish.wantedCount > 0;
    this.#staleAtMs = Infinity;
    let sent = wish.ended;
    const { reply, wasShipped } = await this.#fallback
      .send(wish.ended, (fitted) => {
        sent = fitted.ended;
        const ask = this.#queue.askWith(sent.reduce((sum, { outcome }) => sum + lengthOf(outcome), 0));
        return ask("step", { ...wish, ...fitted, claimant, beginWithinMs }, { waker: this.#waker, signal });
      })
      .finally(() => (this.#isTaking = false));
    const { taken } = reply;
    // If the lease is still valid, nobody has reclaimed the jobs. `isDisowned` then means that an earlier execution of
    // this step recorded their outcomes.
    const haveCounted = reply.isDisowned !== true || this.#lease.isCertain;
    this.#unanswered = undefined;
    if (reply.hasStoredRules === true) this.#hasStoredRules = true;
    if (reply.isRenewed) this.#lease.renewed({ ...own, sentAtMs });
    const finished = this.#attempts.confirm(wish.ended.length, reply);
    if (haveCounted) for (const each of finished) this.#announcer.finished(each);
    if (sent !== wish.ended) this.#reportUnkept(finished, sent);
    this.#attempts.start(taken);
    this.#permit.renew(reply.isStartAwaited && { sentAtMs, beginWithinMs });
    if (reply.isStartRefused === true || this.#tenure.signal.aborted) this.#attempts.giveBack("unbegun");
    this.#leaseMonitor.see(reply.others);
    this.#plan(reply);
    if (!wasShipped) this.#staleAtMs = Math.min(this.#staleAtMs, nodeClock.now() + UNWATCHED_MS);
    if (wish.solo === "take" && taken[0] !== undefined) {
      this.#soloKey = taken[0].key;
      this.#isolation.begun();
    }
    const hasLeftOver = taken.length === TAKEN_MAX || reply.lost.length + this.#attempts.endedCount > 0;
    if (isRepeated) this.#outdate();
    else if (hasLeftOver) this.#alarm.ring();
  }

  /** Notes when the next steps are needed. */
  #plan({ dueInMs, tickInMs, trimInMs, hasSolo, isStartAwaited }: Step): void {
    const nowMs = nodeClock.now();
    const after = (inMs: number | undefined): number =>
      inMs === undefined ? Infinity : nowMs + Math.min(inMs, DUE_WAIT_MS_MAX);
    if (!this.#isEarly) this.#ticker.see(tickInMs);
    this.#hasSolo = hasSolo;
    this.#isStartAwaited = isStartAwaited === true;
    this.#dueAtMs = after(dueInMs);
    this.#staleAtMs = Math.min(this.#staleAtMs, after(trimInMs && Math.max(trimInMs, TRIM_EVERY_MS)));
  }

  /** Reports results that were dropped for lack of space, with one error per refusal. */
  #reportUnkept(finished: readonly Finished<Data>[], sent: Wish["ended"]): void {
    const cause = this.#fallback.refusal;
    const lost = new Set(sent.filter(({ outcome }) => "isResultLost" in outcome).map(({ key }) => key));
    const first = finished.find(({ taken }) => taken.keepsResult === true && lost.has(taken.key));
    if (cause === undefined || first === undefined) return;
    this.#fallback.refusal = undefined;
    this.#announcer.error(
      new JobUnavailableError({ queue: this.#queue.name, id: first.taken.id }, "not-kept", { cause }),
    );
  }
}
