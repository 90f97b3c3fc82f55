/*
 * A worker: it makes one step at a time, whenever a handler has ended, the queue has changed or a time has come.
 *
 * All outcomes that gather during one step share the next, which also takes their successors. A job thus costs at most one commit while
 * others wait. Without jobs a worker only waits for its watch.
 */
import {
  type Cancel,
  type Deferred,
  deferred,
  doublingPause,
  onAbort,
  type SignalOptions,
  sleep,
} from "@holdfast/environment/internal";
import { queueMicrotask } from "@holdfast/environment/real-time";
import { nodeClock } from "@holdfast/platform-node";
import { hasCode } from "../../text/errors.ts";
import type { Items } from "../items.ts";
import { onlySignal } from "../options.ts";
import type { Scope } from "../scope.ts";
import { Attempts, type JobHandler } from "./attempts.ts";
import type { WorkOptions } from "./options.ts";
import { LeaseMonitor } from "./lease-monitor.ts";
import { OWN_PROCESS, Presence } from "./presence.ts";
import { HEAD_KEY, headOf, RENEWALS_PER_LEASE, STATE_PREFIX, TAIL_KEY, tailOf } from "./records.ts";
import { Settler } from "./settler.ts";
import { SoloCoordinator } from "./solo-coordinator.ts";
import { type Step, step, type StepRequest } from "./step.ts";

/** Runs the jobs of a queue, and keeps its process alive until it is closed. */
export interface QueueWorker extends AsyncDisposable {
  /**
   * Takes no more jobs, and resolves when the running ones have ended and their outcomes are durable. When `signal` aborts, it gives them
   * back instead: their signals abort, and their attempts do not count. A handler must not wait for this call.
   */
  close(options?: SignalOptions): Promise<void>;
}

/** The queue of a worker. */
export interface WorkerParts {
  readonly name: string;
  readonly scope: Scope;
  readonly items: Items<string>;
}

const DEFAULT_LEASE_MS = 60_000;

/** The pauses after errors of the database. */
const PAUSE_FIRST_MS = 100;
const PAUSE_MS_MAX = 10_000;

/** Timers stop while a machine sleeps, but due times pass. */
const DUE_WAIT_MS_MAX = 60_000;

/** Starts to work when it is made. */
export class Worker<Data> implements QueueWorker {
  readonly #parts: WorkerParts;
  readonly #concurrency: number;
  readonly #leaseMs: number;
  readonly #onError: (error: Error) => void;
  readonly #attempts: Attempts<Data>;
  readonly #presence: Presence = new Presence();
  readonly #settler: Settler;
  readonly #leaseMonitor: LeaseMonitor;
  readonly #solo: SoloCoordinator;
  readonly #ending: AbortController = new AbortController();
  readonly #ended: Promise<void>;
  #state: "working" | "closing" | "giving-back" = "working";
  #woken: Deferred<void> = deferred();
  #last: Pick<Step, "hasSolo" | "nextDueAtMs"> = { hasSolo: false, nextDueAtMs: Infinity };
  #soloKey: string | undefined;
  #isTaking = false;
  /** True after a step that has failed, and may have taken effect. */
  #isUnsure = false;
  #renewAtMs = Infinity;
  #beat = 0;
  #seenTail = 0;

  constructor(parts: WorkerParts, handler: JobHandler<Data>, options: WorkOptions) {
    const { scope, items } = parts;
    const wake = (): void => this.#woken.resolve();
    this.#parts = parts;
    this.#concurrency = options.concurrency ?? 1;
    this.#leaseMs = options.leaseMs ?? DEFAULT_LEASE_MS;
    this.#onError = options.onError ?? ((error) => process.emitWarning(error));
    this.#attempts = new Attempts(items, handler, wake);
    this.#settler = new Settler(items);
    this.#leaseMonitor = new LeaseMonitor(items, this.#presence, this.#settler);
    this.#solo = new SoloCoordinator({ wake, isQuiet: () => this.#isQuiet });
    const cancels: readonly Cancel[] = [
      scope.shared.lasting.hold(),
      scope.addUser(() => this.close()),
      onAbort(options.signal, () => this.#stop("closing")),
    ];
    this.#ended = scope
      .wait(undefined, (signal) => this.#run(signal))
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
    return !this.#isTaking && this.#attempts.handlersCount === 0;
  }

  get #freeCount(): number {
    return this.#state === "working" ? this.#concurrency - this.#attempts.handlersCount : 0;
  }

  #stop(state: "closing" | "giving-back"): void {
    if (this.#state !== "giving-back") this.#state = state;
    this.#woken.resolve();
  }

  /** `closed` aborts if the handle closes without waiting for this worker. */
  async #run(closed: AbortSignal): Promise<void> {
    const { signal } = this.#ending;
    const unwatch = onAbort(closed, () => this.#ending.abort());
    onAbort(signal, () => this.#woken.resolve());
    const helpers = Promise.allSettled([
      this.#repeat(() => this.#watch(signal)),
      this.#repeat(() => this.#leaseMonitor.next(signal)),
    ]);
    let mayHaveClaim = true;
    try {
      await this.#repeat(() => this.#next(signal));
      mayHaveClaim = this.#attempts.hasJobs || this.#isUnsure;
    } finally {
      unwatch();
      this.#ending.abort();
      this.#attempts.giveBack();
      this.#solo.leave();
      await helpers;
      if (mayHaveClaim) this.#presence.leaveBehind();
      else await this.#presence.close();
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
        this.#woken.resolve();
        const isWaitedFor = this.#state !== "working" && this.#attempts.running.size === 0;
        if (isWaitedFor || hasCode(error, "ERR_HOLDFAST_DATASET_DESTROYED")) throw error;
        failuresCount += 1;
        const pauseMs = doublingPause(failuresCount, PAUSE_FIRST_MS, PAUSE_MS_MAX);
        await Promise.allSettled([sleep(nodeClock, pauseMs, signal)]);
      }
    }
  }

  /** The watch begins before the step that it causes, so no change is missed. */
  async #watch(signal: AbortSignal): Promise<void> {
    const { items, scope, name } = this.#parts;
    const watcher = items.watch({ prefix: STATE_PREFIX, signal });
    try {
      await watcher.ready;
      await this.#presence.open(scope.shared, name, signal);
      const [headText, tailText] = await items.getMany([HEAD_KEY, TAIL_KEY], { signal });
      const first = headOf(headText);
      this.#seenTail = tailOf(tailText);
      this.#leaseMonitor.see(first);
      this.#woken.resolve();
      // New jobs must not wait for it: it needs the thread pool, which may be full. It logs its own failures.
      void this.#presence.tidy(first);
      for await (const changes of watcher.pages()) {
        const change = changes.findLast(({ key }) => key === HEAD_KEY);
        const head = change && headOf(change.value);
        if (head !== undefined) this.#leaseMonitor.see(head);
        const tail = changes.findLast(({ key }) => key === TAIL_KEY);
        if (tail !== undefined) this.#seenTail = tailOf(tail.value);
        const hasNews = changes.some(({ key }) => key !== HEAD_KEY) || (head?.returned.length ?? 0) > 0;
        if (this.#last.hasSolo || (hasNews && this.#freeCount > 0)) this.#woken.resolve();
      }
    } catch (error) {
      if (!hasCode(error, "ERR_HOLDFAST_WATCH_EXPIRED")) throw error;
    } finally {
      watcher.close();
    }
  }

  async #next(signal: AbortSignal): Promise<void> {
    const woken = this.#woken;
    await woken.promise.finally(nodeClock.at(this.#deadlineMs(), () => woken.resolve()));
    // Handlers that end in the same turn share the step.
    await nodeClock.yield();
    this.#woken = deferred();
    if (this.#state === "giving-back") this.#attempts.giveBack();
    const request = this.#request();
    const isNeeded =
      request.wanted !== 0 || request.ended.length > 0 || request.isRenewalDue || this.#last.hasSolo;
    if (isNeeded || this.#isUnsure) await this.#step(request, signal);
    const wantsSolo = this.#last.hasSolo && this.#freeCount > 0;
    if (wantsSolo) this.#solo.reserve();
    else if (this.#soloKey === undefined) this.#solo.release();
    this.#solo.notify();
    const isIdle = this.#state === "giving-back" || (this.#state === "closing" && this.#isQuiet);
    if (isIdle && !this.#attempts.hasJobs) this.#ending.abort();
  }

  #deadlineMs(): number {
    const nowMs = nodeClock.now();
    const renewAtMs = this.#attempts.hasJobs ? this.#renewAtMs : Infinity;
    if (this.#freeCount === 0 || this.#soloKey !== undefined) return renewAtMs;
    const { hasSolo, nextDueAtMs } = this.#last;
    if (hasSolo || nextDueAtMs === Infinity || this.#solo.allowance !== "any")
      return Math.min(renewAtMs, this.#solo.deadlineMs);
    return Math.min(renewAtMs, nowMs + Math.min(DUE_WAIT_MS_MAX, nextDueAtMs - nodeClock.wallMs()));
  }

  #request(): StepRequest {
    const { running, ended } = this.#attempts;
    if (this.#soloKey !== undefined && !running.has(this.#soloKey)) this.#soloKey = undefined;
    const mayTake = this.#presence.isOpen && this.#freeCount > 0 && this.#soloKey === undefined;
    const wanted = { any: this.#freeCount, solo: "solo", none: 0 } as const;
    this.#beat += 1;
    return {
      worker: this.#presence.worker,
      claim: { process: OWN_PROCESS, leaseMs: this.#leaseMs, beat: this.#beat },
      ended,
      running,
      wanted: mayTake ? wanted[this.#solo.allowance] : 0,
      seenTail: this.#seenTail,
      soloKey: this.#soloKey,
      isOnlyWorker: this.#solo.isOnlyWorker,
      isRenewalDue: running.size > 0 && nodeClock.now() >= this.#renewAtMs,
    };
  }

  async #step(request: StepRequest, signal: AbortSignal): Promise<void> {
    const begunAtMs = nodeClock.now();
    this.#isTaking = true;
    this.#isUnsure = true;
    try {
      const result = await this.#settler.commit(
        (transaction, isFull) => step(transaction, request, isFull),
        signal,
      );
      this.#attempts.confirm(request.ended.length, result.kept);
      this.#attempts.start(result.taken);
      this.#last = result;
      this.#isUnsure = false;
      if (request.wanted === "solo") this.#soloKey = result.taken[0]?.key;
      if (result.isRenewed) this.#renewAtMs = begunAtMs + this.#leaseMs / RENEWALS_PER_LEASE;
    } finally {
      this.#isTaking = false;
    }
  }
}
