/*
 * The progress of one worker's jobs, until a step has stored it.
 *
 * A handler may block its thread right after a report, so it waits for a write that is due. Other reports are merged, and wait for no
 * write: a loop that reports each of its items must not run at the pace of commits.
 */
import { type Deferred, deferred } from "@holdfast/environment";
import type { Progress } from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";

/** The pause between two writes, on average. */
const EVERY_MS = 100;

/** Writes that may follow the first without a pause, as when one stage ends and the next begins. */
const BURST_COUNT = 3;

/** A job that has reported nothing for this long gets a write, however often the other jobs report. */
const SILENCE_MS = 250;

/** A handler goes on after this time, also while the database does not answer. */
const WAIT_MS_MAX = 2000;

/** The reports of one worker. */
export class ProgressReports {
  /** Those that no step has had, by the keys of the jobs. The oldest is first. */
  readonly texts: Map<string, string> = new Map();
  readonly #onDue: () => void;
  #pauseEndMs = -Infinity;
  /** Handlers wait for the next write with it. */
  #awaited: Deferred<void> | undefined;
  #writing: { readonly sinceMs: number; readonly awaited: Deferred<void> | undefined } | undefined;

  /** @param onDue - {@link ProgressReports.dueAtMs} has become earlier. */
  constructor(onDue: () => void) {
    this.#onDue = onDue;
  }

  /** When a step should write them. */
  get dueAtMs(): number {
    if (this.#awaited !== undefined) return -Infinity;
    return this.texts.size === 0 ? Infinity : this.#pauseEndMs;
  }

  /** Resolves when the handler may go on. @param silentMs - The time since that job's start or last report. */
  async add({ key, text }: Progress, silentMs: number): Promise<void> {
    const [nowMs, dueAtMs] = [nodeClock.now(), this.dueAtMs];
    this.texts.set(key, text);
    if (nowMs >= this.#pauseEndMs || silentMs >= SILENCE_MS) this.#awaited ??= limitedWait();
    if (this.dueAtMs < dueAtMs) this.#onDue();
    // A handler that only computes would otherwise keep the step from leaving.
    await Promise.all([this.#awaited?.promise, nodeClock.yield()]);
  }

  /** A step has taken those that fit it. The handlers wait for the rest too. */
  sent(): void {
    const awaited = this.texts.size === 0 ? this.#awaited : undefined;
    if (awaited !== undefined) this.#awaited = undefined;
    this.#writing = { sinceMs: nodeClock.now(), awaited };
  }

  /** A step has its answer. The time that it took is no part of the pause. */
  confirm(): void {
    if (this.#writing === undefined) return;
    const { sinceMs, awaited } = this.#writing;
    const savedMs = Math.min(Math.max(0, sinceMs - this.#pauseEndMs), BURST_COUNT * EVERY_MS);
    this.#pauseEndMs = nodeClock.now() + EVERY_MS - savedMs;
    this.#writing = undefined;
    awaited?.resolve();
  }

  /** No step will store them. */
  clear(): void {
    this.texts.clear();
    this.#awaited?.resolve();
    this.#awaited = undefined;
    this.confirm();
  }
}

function limitedWait(): Deferred<void> {
  const wait = deferred<void>();
  void wait.promise.then(nodeClock.at(nodeClock.now() + WAIT_MS_MAX, () => wait.resolve()));
  return wait;
}
