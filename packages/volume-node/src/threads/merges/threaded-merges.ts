/*
 * Decides where merges run: in a thread, or in the event loop if they are small or have long values, memory is short or no thread is available.
 */
import { isThreadPoolFull } from "@holdfast/block-device/internal";
import {
  blocksOf,
  type CompactionJob,
  type CompactionPorts,
  type CompactionResult,
  runCompaction,
} from "@holdfast/compaction/internal";
import { defer, type Logger, Mutex } from "@holdfast/environment/internal";
import { clearTimeout, monotonicMs, setTimeout, type Timer } from "@holdfast/environment/real-time";
import type { MergeRunner } from "@holdfast/member";
import { memoryBudget } from "@holdfast/memory-budget";
import { failureFacts } from "@holdfast/monitoring";
import { MergeThread, type StartWorker } from "./merge-thread.ts";
import { startWorker } from "./start-worker.ts";

/** When a thread is used. */
export interface ThreadLimits {
  /** A merge that reads fewer blocks stays in the event loop. */
  readonly jobBlocksMin: number;
  /**
   * A merge whose items have this many blocks on average runs in the event loop, not in the thread. It mostly copies,
   * and passing its bytes to a thread would cost about as much.
   */
  readonly longItemBlocks: number;
  /** The thread starts when larger merges add up to this many blocks. */
  readonly startBlocks: number;
  /** The thread ends after this long without work, to free its memory. */
  readonly idleMs: number;
  /** After giving up, no thread is tried for this long. The cause may be transient, such as a lack of file descriptors. */
  readonly retryMs: number;
}

/**
 * The default thresholds for using a merge thread. A merge below 256 KiB takes only a millisecond or two, so it stays
 * in the event loop. The thread starts after 16 MiB of larger merges, which take about as long as its start.
 */
const DEFAULT_LIMITS: ThreadLimits = {
  jobBlocksMin: 64,
  longItemBlocks: 2,
  startBlocks: 4096,
  idleMs: 30_000,
  retryMs: 60_000,
};

/** After this many threads in a row have died, merges run in the event loop. */
export const DEATHS_MAX = 3;

type Log = Pick<Logger, "debug" | "warn">;

/** The merges of members on Node.js. */
export class ThreadedMerges implements MergeRunner {
  readonly #log: Log;
  readonly #start: StartWorker;
  readonly #limits: ThreadLimits;
  /** While memory is short, merges run one at a time, and none starts a thread, which takes some 20 MiB. */
  readonly #mutex: Mutex = new Mutex();
  #thread: MergeThread | undefined;
  #idleTimer: Timer | undefined;
  #blocksWithoutThread = 0;
  #runningCount = 0;
  #deathCount = 0;
  #retryAtMs: number | undefined;

  constructor(log: Log, start: StartWorker = startWorker, limits: ThreadLimits = DEFAULT_LIMITS) {
    this.#log = log;
    this.#start = start;
    this.#limits = limits;
  }

  async run(job: CompactionJob, ports: CompactionPorts): Promise<CompactionResult> {
    if (!job.isMove && memoryBudget().shares.isShort)
      return await this.#mutex.run(() => runCompaction(job, ports));
    const thread = this.#threadFor(job);
    const result = thread === undefined ? undefined : await this.#runIn(thread, job, ports);
    return result ?? (await runCompaction(job, ports));
  }

  release(): void {
    clearTimeout(this.#idleTimer);
    const thread = this.#thread;
    // The thread is forgotten before it is stopped, because Deno reports its exit within `stop`, and that must not
    // count as a crash.
    this.#thread = undefined;
    void thread?.stop();
  }

  async #runIn(
    thread: MergeThread,
    job: CompactionJob,
    ports: CompactionPorts,
  ): Promise<CompactionResult | undefined> {
    clearTimeout(this.#idleTimer);
    this.#runningCount += 1;
    using _ = defer(() => {
      this.#runningCount -= 1;
      if (this.#runningCount === 0 && this.#thread !== undefined)
        this.#idleTimer = setTimeout(() => this.release(), this.#limits.idleMs).unref();
    });
    const result = await thread.run(job, ports);
    if (result !== undefined) this.#deathCount = 0;
    return result;
  }

  #threadFor(job: CompactionJob): MergeThread | undefined {
    const inputs = [...job.upper, ...job.lower, ...job.newer];
    const blocks = blocksOf(inputs);
    const itemCount = inputs.reduce((sum, ref) => sum + ref.itemCount, 0);
    const hasLongItems = blocks >= this.#limits.longItemBlocks * itemCount;
    if (job.isMove || blocks < this.#limits.jobBlocksMin || hasLongItems) return undefined;
    if (this.#thread !== undefined) return this.#thread;
    if (monotonicMs() < (this.#retryAtMs ?? 0) || isThreadPoolFull()) return undefined;
    this.#blocksWithoutThread += blocks;
    if (this.#blocksWithoutThread < this.#limits.startBlocks) return undefined;
    this.#blocksWithoutThread = 0;
    try {
      const thread: MergeThread = new MergeThread(this.#start, (cause) => this.#exited(thread, cause));
      this.#thread = thread;
      this.#log.debug({ event: "compaction.thread-started" }, "a thread for merges is started");
    } catch (error) {
      this.#giveUp(error);
    }
    return this.#thread;
  }

  #exited(thread: MergeThread, cause: unknown): void {
    if (thread !== this.#thread) return;
    this.#thread = undefined;
    this.#deathCount += 1;
    if (!thread.hasStarted || this.#deathCount >= DEATHS_MAX) return this.#giveUp(cause);
    this.#log.warn(
      { event: "compaction.thread-died", ...failureFacts(cause) },
      "the thread for merges died; its merges are done again",
    );
  }

  #giveUp(cause: unknown): void {
    const hasWarned = this.#retryAtMs !== undefined;
    this.#retryAtMs = monotonicMs() + this.#limits.retryMs;
    if (hasWarned && !failureFacts(cause).hasDied) return;
    this.#log.warn(
      { event: "compaction.no-thread", ...failureFacts(cause) },
      "no thread is available for merges; they run in the event loop",
    );
  }
}
