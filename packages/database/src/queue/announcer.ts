/* Emits a worker's events to the program. A failure without a listener becomes a process warning. */
import { EventEmitter } from "node:events";
import { type Cancel, isError, outOfRange, visible } from "@holdfast/environment/internal";
import { queueMicrotask } from "@holdfast/environment/real-time";
import { INTERRUPTED, type Outcome, type Reason, type TakenJob } from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";
import type { Job } from "./job.ts";
import { JobFailedError } from "./job-errors.ts";
import type { ListenerCalls } from "./listener-calls.ts";
import { errorOf } from "./outcomes.ts";

/** The events of a worker, with the arguments of their listeners. An event of a job comes after its commit. */
export interface WorkerEvents<Data = unknown, Result = unknown> {
  /** A handler has returned. */
  readonly completed: [job: Job<Data>, result: Result];
  /** An attempt has failed, and the job has another one. */
  readonly retried: [job: Job<Data>, error: Error];
  /** A job has failed, and is not tried again. */
  readonly failed: [job: Job<Data>, error: Error];
  /** An error of the database, as for the option `onError`. */
  readonly error: [error: Error];
}

/** An attempt whose outcome is committed. */
export interface Finished<Data> {
  readonly taken: TakenJob;
  readonly job: Job<Data>;
  readonly outcome: Outcome;
  /** The value that the handler returned or threw. */
  readonly value?: unknown;
}

/** The minimum interval between warnings, since an outage may fail thousands of jobs. Failures in between are combined. */
const WARNING_EVERY_MS = 60_000;

/** The listeners of one worker. */
export class Announcer {
  readonly #emitter: EventEmitter = new EventEmitter();
  readonly #queue: string;
  readonly #calls: ListenerCalls;
  readonly #onError: ((error: Error) => void) | undefined;
  #unheard: { readonly count: number; readonly id: string; readonly reason: Reason } | undefined;
  #cancelPause: Cancel | undefined;

  constructor(queue: string, calls: ListenerCalls, onError: ((error: Error) => void) | undefined) {
    this.#queue = queue;
    this.#calls = calls;
    this.#onError = onError;
  }

  /** @throws RangeError for an unknown event name. */
  listen(verb: "on" | "once" | "off", event: string, listener: Parameters<EventEmitter["on"]>[1]): void {
    if (!["completed", "retried", "failed", "error"].includes(event))
      throw outOfRange(
        "event",
        '"completed", "retried", "failed" or "error" (queue.events() has more)',
        event,
      );
    this.#emitter[verb](event, listener);
  }

  finished<Data>({ taken: { id, attempt, isLast }, job, outcome, value }: Finished<Data>): void {
    if (outcome.type === "done") return this.#emit("completed", [job, value]);
    if (outcome.type === "delayed") return;
    if (outcome.type === "given-back" && !(outcome.hasBegun && isLast === true && attempt === 1)) return;
    const reason = outcome.type === "given-back" ? INTERRUPTED : outcome.reason;
    const error = isError(value) ? value : errorOf(reason);
    if (isLast !== true && !(outcome.type === "threw" && outcome.isFinal === true))
      return this.#emit("retried", [job, error]);
    this.#emit("failed", [job, error], () => {
      this.#unheard = { count: (this.#unheard?.count ?? 0) + 1, id, reason };
      if (this.#cancelPause === undefined) this.#warn();
    });
  }

  error(error: Error): void {
    const onError = this.#onError;
    if (onError !== undefined) queueMicrotask(() => this.#calls.callHoldfastListener(() => onError(error)));
    this.#emit("error", [error], onError === undefined ? () => process.emitWarning(error) : undefined);
  }

  /** Emits the warning for any failures that have not been reported yet. */
  close(): void {
    this.#warn();
    this.#cancelPause?.();
  }

  /** An exception of a listener is an uncaught exception of the program. */
  #emit(event: keyof WorkerEvents, values: readonly unknown[], onUnheard?: () => void): void {
    if (this.#emitter.listenerCount(event) === 0) return onUnheard?.();
    queueMicrotask(() => {
      if (this.#emitter.listenerCount(event) === 0) onUnheard?.();
      for (const listener of this.#emitter.rawListeners(event))
        this.#calls.callHoldfastListener(() => Reflect.apply(listener, this.#emitter, values));
    });
  }

  #warn(): void {
    const unheard = this.#unheard;
    this.#cancelPause?.();
    [this.#unheard, this.#cancelPause] = [undefined, undefined];
    if (unheard === undefined) return;
    const { message, code } = new JobFailedError(
      { queue: this.#queue, id: unheard.id },
      errorOf(unheard.reason),
    );
    const others = unheard.count > 1 ? ` (${unheard.count} jobs have failed since the last warning)` : "";
    const detail = 'To handle failures without this warning, call worker.on("failed", listener).';
    process.emitWarning(visible(message) + others, { type: "HoldfastWarning", code, detail });
    this.#cancelPause = nodeClock.at(nodeClock.now() + WARNING_EVERY_MS, () => this.#warn());
  }
}
