/*
 * The progress of one worker's jobs, until a step has stored it.
 *
 * A handler may block its thread right after a report, so it waits for a write that is due. Other reports are merged, and wait for no
 * write: a loop that reports each of its items must not run at the pace of commits.
 */
import type { Progress } from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";

/** The average interval between two writes of progress. */
const EVERY_MS = 100;

/** The number of writes that may follow the first without a pause, as when one stage ends and the next begins. */
const BURST_COUNT = 3;

/** A job that has reported nothing for this long gets a write, however often the other jobs report. */
const SILENCE_MS = 250;

/** The maximum time that a handler waits for its report to be written, even if the database does not answer. */
const WAIT_MS_MAX = 2000;

/** The reports of one worker. */
export class ProgressReports {
  /** The reports that have not been sent yet, by job key, oldest first. */
  readonly texts: Map<string, string> = new Map();
  readonly #onDue: () => void;
  #pauseEndMs = -Infinity;
  /** Present while handlers wait for the next write. It resolves when that write is done. */
  #awaited: PromiseWithResolvers<void> | undefined;
  #writing:
    | { readonly sinceMs: number; readonly awaited: PromiseWithResolvers<void> | undefined }
    | undefined;

  /** @param onDue - Called when {@link ProgressReports.dueAtMs} has moved earlier. */
  constructor(onDue: () => void) {
    this.#onDue = onDue;
  }

  /** The time at which a step should write the pending reports. */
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
    // Always yields to the event loop, or a CPU-bound handler would prevent the step from being sent.
    await Promise.all([this.#awaited?.promise, nodeClock.yield()]);
  }

  /** Records that a step carries reports. If some did not fit, the handlers keep waiting until those are written too. */
  sent(): void {
    const awaited = this.texts.size === 0 ? this.#awaited : undefined;
    if (awaited !== undefined) this.#awaited = undefined;
    this.#writing = { sinceMs: nodeClock.now(), awaited };
  }

  /** Records that the step was answered. Its duration does not count towards the interval between writes. */
  confirm(): void {
    if (this.#writing === undefined) return;
    const { sinceMs, awaited } = this.#writing;
    const savedMs = Math.min(Math.max(0, sinceMs - this.#pauseEndMs), BURST_COUNT * EVERY_MS);
    this.#pauseEndMs = nodeClock.now() + EVERY_MS - savedMs;
    this.#writing = undefined;
    awaited?.resolve();
  }

  /** Discards all reports, and releases the waiting handlers. */
  clear(): void {
    this.texts.clear();
    this.#awaited?.resolve();
    this.#awaited = undefined;
    this.confirm();
  }
}

function limitedWait(): PromiseWithResolvers<void> {
  const wait = Promise.withResolvers<void>();
  void wait.promise.then(nodeClock.at(nodeClock.now() + WAIT_MS_MAX, () => wait.resolve()));
  return wait;
}
