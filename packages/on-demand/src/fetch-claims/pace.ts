/*
 * The pauses of a cache after trouble. Each task has its own pause. In addition the cache as a whole slows down, or ten thousand tasks
 * would flood an origin that is down, and a hundred ranges of one poisonous object would kill every fetcher at once.
 */
import { doublingPause } from "@holdfast/environment/internal";
import type { Task } from "./task.ts";

/** The queues of tasks: those that may have killed fetchers, repeated ones, those with a waiter, and prefetch. */
export type Tier = "suspect" | "retry" | "urgent" | "ahead";

const PAUSE_FIRST_MS = 100;
const PAUSE_MAX_MS = 5000;

/** The longest Retry-After that is obeyed: a wrong one must not stop a cache for days. */
const RETRY_AFTER_MAX_MS = 600_000;

/** Failures in a row, of any tasks, after which the origin counts as down. */
const OUTAGE_FAILURES = 8;

/** The least time without an answer after which the origin counts as silent. */
const SILENCE_MIN_MS = 3000;

/** Lost fetchers in a row after which a task is a suspect. Fewer are common when processes die for other reasons. */
const SUSPECT_LOSSES = 3;

/** The longest pause between two suspects. An innocent one waits this long for each guilty one. */
const SUSPECTS_PAUSE_MAX_MS = 1000;

/** The tier of a task. */
export function tierOf(task: Task): Tier {
  if (task.lossesCount >= SUSPECT_LOSSES) return "suspect";
  if (task.failuresCount > 0) return "retry";
  return task.waiters.size > 0 ? "urgent" : "ahead";
}

/** The pace of one cache. */
export class FetchPace {
  #failuresCount = 0;
  #allFromMs = -Infinity;
  #retriesFromMs = -Infinity;
  #suspectsFromMs = -Infinity;
  #silenceMs = SILENCE_MIN_MS;
  #isSilent = false;

  /** True after many failures in a row. */
  get isFailing(): boolean {
    return this.#failuresCount >= OUTAGE_FAILURES;
  }

  /** True if a question has stayed unanswered for unusually long, and nothing has arrived since. */
  get isSilent(): boolean {
    return this.#isSilent;
  }

  /** The earliest time of the next claim in a tier. */
  opensAt(tier: Tier): number {
    if (tier === "urgent") return this.#allFromMs;
    return Math.max(this.#allFromMs, tier === "suspect" ? this.#suspectsFromMs : this.#retriesFromMs);
  }

  /** During an outage, one repeated attempt at a time probes the origin. */
  granted(tier: Tier, now: number): void {
    if (tier !== "retry" || !this.isFailing) return;
    this.#retriesFromMs = now + pause(this.#failuresCount - OUTAGE_FAILURES + 1);
  }

  /** The origin has answered. */
  succeeded(): void {
    this.#failuresCount = 0;
    this.#retriesFromMs = -Infinity;
    this.#isSilent = false;
  }

  /** A question has had no answer for so long. */
  unanswered(forMs: number): void {
    this.#isSilent ||= forMs >= this.#silenceMs;
  }

  /** A question was answered after so long. An origin that is always slow must not always count as silent. */
  answered(afterMs: number): void {
    this.#silenceMs = Math.max(this.#silenceMs, 2 * afterMs);
    this.succeeded();
  }

  /** Counts a failed attempt. Returns the pause of the task. */
  failed(task: Task, retryAfterMs: number | undefined, now: number): number {
    task.failuresCount += 1;
    this.#failuresCount += 1;
    if (retryAfterMs !== undefined)
      this.#allFromMs = Math.max(this.#allFromMs, now + Math.min(retryAfterMs, RETRY_AFTER_MAX_MS));
    return pause(task.failuresCount);
  }

  /** Counts a lost fetcher. Returns the pause of the task, which grows slowly because the deaths may have another cause. */
  lost(task: Task, now: number): number {
    task.lossesCount += 1;
    if (task.lossesCount <= SUSPECT_LOSSES) return 0;
    const pauseMs = pause((task.lossesCount - SUSPECT_LOSSES) / 2);
    this.#suspectsFromMs = now + Math.min(pauseMs, SUSPECTS_PAUSE_MAX_MS);
    return pauseMs;
  }
}

function pause(count: number): number {
  return doublingPause(count, PAUSE_FIRST_MS, PAUSE_MAX_MS);
}
