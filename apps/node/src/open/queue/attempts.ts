/*
 * The jobs of one worker, from their claim until their outcome is committed.
 *
 * Each handler begins in a callback of its own, and only while the claim is certain to hold. Handlers that compute may take long together,
 * so after a part of the lease the others wait for the next turn of the event loop, in which the claim can be renewed.
 */
import { inspect } from "node:util";
import type { Cancel } from "@holdfast/environment";
import { setImmediate } from "@holdfast/environment/real-time";
import {
  dataKey,
  type Ended,
  type Outcome,
  type Reason,
  required,
  type TakenJob,
} from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";
import type { Items } from "../items.ts";

/** One attempt at a job. */
export interface Job<Data = unknown> {
  readonly id: string;
  readonly data: Data;
  /** The number of this attempt, starting at 1. */
  readonly attempt: number;
  /** The name of the schedule that has added the job. */
  readonly schedule?: string;
  /** Aborts when the attempt has timed out, or this worker has lost the job. The handler's outcome is then ignored. */
  readonly signal: AbortSignal;
}

/** Processes a job. If it throws or rejects, the attempt has failed. */
export type JobHandler<Data = unknown> = (job: Job<Data>) => unknown;

/** What attempts work with. */
export interface AttemptsParts<Data> {
  readonly items: Items<string>;
  readonly handler: JobHandler<Data>;
  /** For the jobs that have none. */
  readonly timeoutMs: number | undefined;
  /** How long handlers may begin within one turn of the event loop. */
  readonly turnMs: number;
  /** True if no other worker can have taken the claimed jobs. */
  isClaimCertain(): boolean;
  /** A handler has ended, or one cannot begin before the next step. */
  onChange(): void;
}

interface Attempt {
  readonly job: TakenJob;
  text: string | undefined;
  state: "claimed" | "begun" | "ended";
  /** Made when it is needed: that costs more than the rest of a short job. */
  aborter: AbortController | undefined;
  cancelTimeout: Cancel | undefined;
}

/** The most characters that are kept of a message, and of a stack. */
const REASON_LENGTH_MAX = 2000;

/** The characters of outcomes in one step, so that the server takes it. */
const ENDED_LENGTH_MAX = 64_000;

/** Runs handlers, and gathers their outcomes. */
export class Attempts<Data> {
  readonly #parts: AttemptsParts<Data>;
  /** The claimed jobs without an outcome, by their keys. */
  readonly #running: Map<string, Attempt> = new Map();
  /** Those among them that wait for a renewal of the claim. */
  #postponed: Attempt[] = [];
  #ended: Ended[] = [];
  #placesCount = 0;
  #begunCount = 0;

  constructor(parts: AttemptsParts<Data>) {
    this.#parts = parts;
  }

  /** The claimed jobs that have not begun, and the handlers that have neither returned nor timed out, those of lost jobs too. */
  get placesCount(): number {
    return this.#placesCount;
  }

  get runningCount(): number {
    return this.#running.size;
  }

  get endedCount(): number {
    return this.#ended.length;
  }

  get hasJobs(): boolean {
    return this.#running.size + this.#ended.length > 0;
  }

  isRunning(key: string): boolean {
    return this.#running.has(key);
  }

  /** The outcomes for the next step, and the keys of all other jobs. */
  report(): { readonly ended: readonly Ended[]; readonly running: readonly string[] } {
    let length = 0;
    const ended = this.#ended.filter(({ key, outcome }) => {
      const { error = "", stack = "" } = "reason" in outcome ? outcome.reason : {};
      length += key.length + error.length + stack.length;
      return length <= ENDED_LENGTH_MAX;
    });
    return {
      ended,
      running: [...this.#running.keys(), ...this.#ended.slice(ended.length).map(({ key }) => key)],
    };
  }

  /** Forgets the outcomes that a step has committed, and the jobs that its claim did not have. */
  confirm(endedCount: number, lost: readonly string[]): void {
    this.#ended = this.#ended.slice(endedCount).filter(({ key }) => !lost.includes(key));
    for (const key of lost) this.#drop(key, "the job was taken from this worker because its lease expired");
    const postponed = this.#postponed;
    this.#postponed = [];
    for (const attempt of postponed) this.#beginSoon(attempt);
  }

  start(jobs: readonly TakenJob[]): void {
    for (const job of jobs) {
      const attempt: Attempt = {
        job,
        text: job.text,
        state: "claimed",
        aborter: undefined,
        cancelTimeout: undefined,
      };
      this.#running.set(job.key, attempt);
      this.#placesCount += 1;
      if (job.text === undefined) void this.#readData(attempt);
      else this.#beginSoon(attempt);
    }
  }

  /** Gives all running jobs back, without waiting for their handlers. */
  giveBack(): void {
    for (const [key, { state }] of this.#running) {
      this.#ended.push({ key, outcome: { type: "given-back", hasBegun: state === "begun" } });
      this.#drop(key, "the worker has closed without waiting for the job");
    }
  }

  #drop(key: string, message: string): void {
    const attempt = this.#running.get(key);
    if (attempt === undefined) return;
    this.#running.delete(key);
    if (attempt.state === "claimed") this.#free(attempt);
    else abort(attempt, new DOMException(message, "AbortError"));
  }

  /** Data that cannot be read fails its own job only. */
  async #readData(attempt: Attempt): Promise<void> {
    try {
      attempt.text = await this.#parts.items.get(dataKey(attempt.job.id));
      this.#beginSoon(attempt);
    } catch (error) {
      this.#end(attempt, outcomeOf(error));
    }
  }

  #beginSoon(attempt: Attempt): void {
    const [sinceMs, begunCount] = [nodeClock.now(), this.#begunCount];
    setImmediate(() => {
      if (attempt.state !== "claimed") return;
      if (this.#begunCount > begunCount && nodeClock.now() - sinceMs > this.#parts.turnMs)
        this.#beginSoon(attempt);
      else if (this.#parts.isClaimCertain()) void this.#run(attempt);
      else if (this.#postponed.push(attempt) === 1) this.#parts.onChange();
    });
  }

  async #run(attempt: Attempt): Promise<void> {
    const { handler } = this.#parts;
    const { timeoutMs = this.#parts.timeoutMs } = attempt.job;
    attempt.state = "begun";
    this.#begunCount += 1;
    if (timeoutMs !== undefined)
      attempt.cancelTimeout = nodeClock.at(nodeClock.now() + timeoutMs, () =>
        this.#timeOut(attempt, timeoutMs),
      );
    try {
      await handler(jobOf(attempt));
      this.#end(attempt, { type: "done" });
    } catch (error) {
      this.#end(attempt, outcomeOf(error));
    }
  }

  #timeOut(attempt: Attempt, timeoutMs: number): void {
    const error = `the attempt has timed out after ${timeoutMs} ms`;
    this.#end(attempt, { type: "threw", reason: { error } });
    abort(attempt, new DOMException(error, "TimeoutError"));
  }

  #end(attempt: Attempt, outcome: Outcome): void {
    if (attempt.state === "ended") return;
    const { key } = attempt.job;
    this.#free(attempt);
    if (this.#running.get(key) === attempt) {
      this.#running.delete(key);
      this.#ended.push({ key, outcome });
    }
    this.#parts.onChange();
  }

  #free(attempt: Attempt): void {
    attempt.state = "ended";
    attempt.cancelTimeout?.();
    this.#placesCount -= 1;
  }
}

function jobOf<Data>(attempt: Attempt): Job<Data> {
  const { id, attempt: number, schedule } = attempt.job;
  return {
    id,
    data: required<Data>(dataKey(id), attempt.text),
    attempt: number,
    ...(schedule !== undefined && { schedule }),
    get signal() {
      return (attempt.aborter ??= new AbortController()).signal;
    },
  };
}

function abort(attempt: Attempt, reason: DOMException): void {
  (attempt.aborter ??= new AbortController()).abort(reason);
}

/** A handler may throw anything, also an error of another realm or of another copy of this package. */
function outcomeOf(thrown: unknown): Outcome {
  const { message, stack, name, code, cause }: Readonly<Record<string, unknown>> = Object(thrown);
  const text = [thrown, message, name].find((each) => typeof each === "string" && each !== "");
  const error = (typeof text === "string" ? text : inspect(thrown)).slice(0, REASON_LENGTH_MAX);
  const reason: Reason = typeof stack === "string" ? { error, stack: stackWith(stack, cause) } : { error };
  return {
    type: "threw",
    reason,
    isFinal: code === "ERR_HOLDFAST_UNRECOVERABLE" || name === "UnrecoverableError",
  };
}

/** The message of a failed `fetch` says nothing without its cause. Each gets half of the room. */
function stackWith(stack: string, cause: unknown): string {
  const whole =
    cause === undefined ? stack : `${stack.slice(0, REASON_LENGTH_MAX / 2)}\ncause: ${inspect(cause)}`;
  return whole.slice(0, REASON_LENGTH_MAX);
}
