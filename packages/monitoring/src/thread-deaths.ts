/*
 * Makes the death of a thread visible to an operator whose program has no log.
 *
 * A server remembers the warnings of its own log only, and dies with its thread. So the process adds these deaths to the status itself.
 */
import type { Worker } from "node:worker_threads";
import { isError, type Logger } from "@holdfast/environment";
import { nodeClock } from "@holdfast/platform-node";
import { RECENT_ERRORS_MAX, type RecentError, type StatusReply } from "@holdfast/volume/internal";

const EVENT = "thread.died";

/** The status forgets the deaths after an hour without one. */
const REMEMBERED_MS = 3_600_000;

/** A new thread replaces a dead one, so only repeated deaths need an operator. */
const ALARMING_COUNT = 3;

const causesOfExits: WeakSet<Error> = new WeakSet();

/** Calls `onExit` when the thread has ended, with its uncaught error or its exit code. */
export function onThreadExit(worker: Worker, onExit: (cause: Error) => void): void {
  let cause: Error | undefined;
  worker.on("error", (error: unknown) => (cause = isError(error) ? error : new Error(String(error))));
  worker.on("exit", (code) => {
    cause ??= new Error(`the thread ended with exit code ${code}`);
    causesOfExits.add(cause);
    onExit(cause);
  });
}

/** The facts for the log line of a failure. A thread that was refused, or whose member was evicted, has not died. */
export function failureFacts(err: unknown): { readonly err: unknown; readonly hasDied: boolean } {
  return { err, hasDied: isError(err) && causesOfExits.has(err) };
}

/** True for the facts of a log line that reports a death. */
export function isThreadDeath(facts: object): boolean {
  return "hasDied" in facts && facts.hasDied === true;
}

/** True if the threads of the process that has given this status die again and again. */
export function doThreadsKeepDying({ recentErrors = [] }: StatusReply): boolean {
  return recentErrors.some(({ event, count }) => event === EVENT && count >= ALARMING_COUNT);
}

/** Counts the thread deaths that appear in one member's log. */
export class ThreadDeaths {
  /** The wrapped log, which is watched for thread deaths. */
  readonly log: Logger;
  #latest: RecentError | undefined;

  constructor(log: Logger) {
    this.log = {
      debug: (facts, message) => log.debug(facts, message),
      info: (facts, message) => log.info(facts, message),
      warn: (facts, message) => {
        if (isThreadDeath(facts))
          this.#latest = {
            timeMs: Math.floor(nodeClock.wallMs()),
            event: EVENT,
            message,
            count: 1 + (this.#recent?.count ?? 0),
          };
        log.warn(facts, message);
      },
      error: (facts, message) => log.error(facts, message),
    };
  }

  /** Returns the status with the thread deaths added to its recent errors. */
  addTo(status: StatusReply): StatusReply {
    const recent = this.#recent;
    if (recent === undefined) return status;
    const others = (status.recentErrors ?? []).slice(0, RECENT_ERRORS_MAX - 1);
    return { ...status, recentErrors: [recent, ...others].sort((one, other) => other.timeMs - one.timeMs) };
  }

  get #recent(): RecentError | undefined {
    return nodeClock.wallMs() - (this.#latest?.timeMs ?? 0) < REMEMBERED_MS ? this.#latest : undefined;
  }
}
