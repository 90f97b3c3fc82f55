/*
 * Runs the compaction jobs that the server assigns to this member.
 *
 * The blocks granted for a job become segments only when the server accepts the result. Otherwise the member still owns them and
 * returns them: when the job failed, the result was refused, or the server that planned the job is gone.
 *
 * A failed write may still land, whichever error ended the job, so the member reports its blocks to the server. The member then
 * refuses jobs for a pause that grows with each failure.
 */
import {
  CompactionJob,
  type CompactionPorts,
  CompactionResult,
  runCompaction,
  runRepair,
  segmentsOf,
} from "@holdfast/compaction/internal";
import {
  BLOCK_BYTES,
  type BlockDevice,
  CancelledError,
  type Clock,
  deviceWithCause,
  doubledPause,
  HoldfastError,
  type Logger,
  makeAborter,
  onAbort,
} from "@holdfast/environment/internal";
import type { Respond } from "@holdfast/net-reliable";
import type { SegmentRef } from "@holdfast/segment";
import {
  Command,
  CompactedRequest,
  EMPTY_BODY,
  Refusal,
  OperationRefusedError,
} from "@holdfast/volume/internal";
import { type DamageLink, hasBlock } from "./damage-link.ts";
import type { DoubtfulBlocks } from "../space/doubtful-blocks.ts";
import { giveBack } from "../space/give-back.ts";
import type { ServerLink } from "../link/server-link.ts";
import { WriteWatch } from "../space/write-watch.ts";

/** The most jobs that run at a time, including unfinished jobs of earlier servers. */
export const JOBS_MAX = 8;

/** The first pause after a failed write, in milliseconds. Each further failure doubles it. */
export const PAUSE_MS_MIN = 5000;

/** The longest pause. It is long because the blocks of each failed write stay in quarantine. */
export const PAUSE_MS_MAX = 3_600_000;

/** Runs a member's merges outside its event loop. */
export interface MergeRunner {
  /**
   * Runs a job like `runCompaction`. Every write must go through `ports.device`, and no write may be in flight or start after the call has settled.
   * The member relies on this to know which writes may still reach the device.
   */
  run(job: CompactionJob, ports: CompactionPorts): Promise<CompactionResult>;
  /** Frees the resources kept between jobs. Called when a membership has ended and its jobs are cancelled. */
  release(): void;
}

const IN_EVENT_LOOP: MergeRunner = { run: runCompaction, release: () => {} };

/** The dependencies of a {@link CompactionWorker}. */
export interface CompactionWorkerOptions {
  readonly device: BlockDevice;
  readonly fsid: bigint;
  readonly rid: bigint;
  readonly clock: Clock;
  readonly link: Pick<ServerLink, "operation" | "term">;
  readonly log: Logger;
  readonly merges?: MergeRunner | undefined;
  /** Without it no damage is reported or repaired. */
  readonly damage?: Pick<DamageLink, "report" | "newestView"> | undefined;
}

/** Runs jobs, each in its own task. */
export class CompactionWorker {
  readonly #options: CompactionWorkerOptions;
  readonly #running: Set<Promise<void>> = new Set();
  readonly #aborter = makeAborter();
  #isStopping = false;
  #pauseMs = PAUSE_MS_MIN;
  #pausedUntilMs: number = Number.NEGATIVE_INFINITY;

  constructor(options: CompactionWorkerOptions) {
    this.#options = options;
  }

  /** Answers at once. A separate request reports the result of the job. */
  accept(body: Uint8Array, respond: Respond): void {
    const isPaused = this.#options.clock.now() < this.#pausedUntilMs;
    if (this.#isStopping || isPaused || this.#running.size >= JOBS_MAX)
      return respond(Refusal.busy, EMPTY_BODY);
    const job = CompactionJob.decode(body);
    respond(0, EMPTY_BODY);
    const task = this.#run(job).catch((error: unknown) => {
      // The membership ended; the server takes the job and its blocks back with the eviction.
      this.#options.log.debug(
        { event: "compaction.dropped", job: job.id, err: error },
        "a compaction was dropped",
      );
    });
    this.#running.add(task);
    void task.finally(() => this.#running.delete(task));
  }

  /**
   * Takes no more jobs and resolves when none is running.
   *
   * @param graceMs - Jobs are cancelled after this time. Without a grace period, a volume that only short commands use would never be
   * merged.
   */
  async stop(graceMs?: number): Promise<void> {
    const { clock } = this.#options;
    this.#isStopping = true;
    const disarm = graceMs === undefined ? undefined : clock.at(clock.now() + graceMs, () => this.cancel());
    const unwatch = onAbort(this.#aborter.signal, () => disarm?.());
    await Promise.all(this.#running);
    unwatch();
    disarm?.();
  }

  /** Takes no more jobs and cancels those that run. */
  cancel(): void {
    this.#isStopping = true;
    this.#aborter.abort();
    this.#options.merges?.release();
  }

  async #run(job: CompactionJob): Promise<void> {
    const { result, doubtful } = await this.#merge(job);
    const isTaken = await this.#report(job, result);
    if (isTaken) return;
    const parts = job.outputs.map(({ extent }) => doubtful.split(extent));
    const { link } = this.#options;
    await giveBack(link, { extents: parts.flatMap(({ quiet }) => quiet), mayBeWritten: false });
    await giveBack(link, { extents: parts.flatMap((part) => part.doubtful), mayBeWritten: true });
  }

  /** Returns the encoded result, which is empty if the job failed, and the blocks where a write of the job may still land. */
  async #merge(
    job: CompactionJob,
  ): Promise<{ readonly result: Uint8Array; readonly doubtful: DoubtfulBlocks }> {
    const { device, fsid, rid, clock, link, log, damage, merges = IN_EVENT_LOOP } = this.#options;
    const { signal } = this.#aborter;
    const cause = job.isRewrite ? "rewrite" : `merge-${job.upperLevel + 1}`;
    const writes = new WriteWatch(deviceWithCause(device, cause), {
      startBytes: 0n,
      endBytes: device.sizeBytes,
      grownFromBytes: device.sizeBytes,
    });
    try {
      const ports = { device: writes.device, fsid, rid, term: link.term, clock, signal };
      const result = await (job.lostCount === undefined || damage === undefined
        ? merges.run(job, ports)
        : runRepair(job, ports, () => damage.newestView()));
      return { result: CompactionResult.encode(result), doubtful: writes.doubtful };
    } catch (error) {
      if (error instanceof CancelledError)
        log.debug({ event: "compaction.cancelled", job: job.id }, "a compaction was cancelled");
      if (writes.hasFailed) this.#pause();
      if (!(error instanceof CancelledError)) await this.#explain(job, error);
      return { result: EMPTY_BODY, doubtful: writes.doubtful };
    }
  }

  /**
   * Logs why a job failed. A job may outlive its server, whose successor merges the same inputs and reuses their blocks; that is not
   * damage.
   */
  async #explain(job: CompactionJob, err: unknown): Promise<void> {
    const { damage, log } = this.#options;
    const input = unreadInput(job, err);
    if (input !== undefined && damage !== undefined) {
      // If the manifest cannot be fetched, the job is logged as failed. Reporting the job will then meet the same error.
      const [view] = await Promise.allSettled([damage.newestView()]);
      if (view.status === "fulfilled" && !segmentsOf(view.value).some(({ id }) => id === input.id))
        return log.debug({ event: "compaction.outdated", job: job.id }, "another job has replaced an input");
      damage.report(input.id);
    }
    log.warn({ event: "compaction.failed", job: job.id, err }, "a compaction failed");
  }

  /** Refuses jobs for a while: each failed job would tie up blocks until this member is confirmed dead. */
  #pause(): void {
    this.#pausedUntilMs = this.#options.clock.now() + this.#pauseMs;
    this.#pauseMs = doubledPause(this.#pauseMs, PAUSE_MS_MAX);
  }

  /** Returns true if the manifest now holds the result, so that its blocks are segments. */
  async #report(job: CompactionJob, result: Uint8Array): Promise<boolean> {
    try {
      await this.#options.link.operation(Command.compacted, (operation) =>
        CompactedRequest.encode({ ...operation, job: job.id, result }),
      );
      return result.length > 0;
    } catch (error) {
      if (!(error instanceof OperationRefusedError)) throw error;
      return false;
    }
  }
}

/** The segment that a job could not read. An error from a thread has its code and facts, but not its class. */
function unreadInput({ upper, lower, newer }: CompactionJob, error: unknown): SegmentRef | undefined {
  if (!(error instanceof HoldfastError)) return undefined;
  const inputs = [...upper, ...lower, ...newer];
  const { segment, offsetBytes } = error.facts;
  if (error.code === "ERR_HOLDFAST_SEGMENT_STALE") return inputs.find(({ id }) => id === segment);
  if (error.code !== "ERR_HOLDFAST_DEVICE_READ") return undefined;
  return inputs.find((ref) => hasBlock(ref, Number(offsetBytes) / BLOCK_BYTES));
}
