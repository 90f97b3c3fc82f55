/*
 * Assigns compactions to members in turn, and takes their results.
 *
 * Jobs exist only in the server's memory. The durable part of a job is the grant of its output blocks to its worker. When the result is
 * accepted, the blocks belong to segments. Otherwise the worker returns them, since only it knows whether a write may still land there;
 * if it dies, its eviction recovers them. Blocks are taken back only from a job that never reached its worker. So no block leaks.
 *
 * A result is applied only if its job is known and the manifest still holds its inputs. The inputs of a failed job are excluded from
 * plans for a while, because an immediate retry would most likely fail in a tight loop.
 */
import {
  applyResult,
  chunkLengthsOf,
  CompactionJob,
  type CompactionJobSpan,
  type CompactionPlan,
  CompactionResult,
  type ManifestView,
  occupiedBlocks,
  replacedBy,
  type Rewrites,
  spansOf,
  writtenBy,
} from "@holdfast/compaction/internal";
import type { Cancel, Facts } from "@holdfast/environment";
import { CALL_ABORTED, CALL_ANSWER_DROPPED } from "@holdfast/net-reliable";
import type { SegmentRef } from "@holdfast/segment/internal";
import { Command, NoSpaceError, NotGrantedError, Refusal } from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { RefusedError } from "../refusals.ts";
import { assignCompactionJob, type CompactionJobOrder } from "./assign-compaction-job.ts";
import type { CompactorOptions } from "./compactor-options.ts";

/** How long the inputs of a failed job are excluded from plans. */
const REST_MS = 5000;

/** A merge of 4 MiB takes long enough to benefit from a warmed-up worker. */
const LARGE_MERGE_BLOCKS = 1024;

/** A job that is assigned to a member. */
export interface RunningCompactionJob {
  readonly job: CompactionJob;
  readonly worker: bigint;
  /** The planner of rewrites, with its record of their results, that was in use when the job was planned. */
  readonly rewrites: Rewrites;
  /** Further changes of the metadata, to be committed together with the job's result. */
  readonly alongside: Alongside | undefined;
  /** The job's result, once the commit in progress contains it. */
  result?: CompactionResult;
}

/** Further changes for the commit of a result. */
export type Alongside = (trees: VolumeTrees) => Promise<void>;

/** The outcome of trying to start a plan. */
export type Start = "started" | "no-worker" | "no-space";

interface RestingJob {
  readonly job: CompactionJob;
  /**
   * True if a job with one of these input segments has failed before. Requests for space then do not wait for the
   * blocks that a retry might free.
   */
  readonly isRepeated: boolean;
  readonly cancel: Cancel;
}

/** The callbacks through which the jobs reach the planner. */
export interface CompactionJobPlanner {
  readonly rewrites: () => Rewrites;
  readonly view: () => ManifestView | undefined;
  readonly lookForWork: () => void;
  /** Called when a job is done, with true if it has freed blocks. */
  readonly onDone: (isGain: boolean, job: CompactionJob, result: CompactionResult) => void;
}

/** The jobs of one server. */
export class CompactionJobs {
  readonly #options: CompactorOptions;
  readonly #planner: CompactionJobPlanner;
  readonly #running: Map<bigint, RunningCompactionJob> = new Map();
  readonly #resting: Map<bigint, RestingJob> = new Map();
  /** Segments of jobs that failed. */
  readonly #failed: Map<bigint, SegmentRef> = new Map();
  #roundRobinIndex = 0;
  /** The first member that finished a large merge. It is preferred, because it already has a thread and JIT-compiled code for merges. */
  #warmWorker: bigint | undefined;
  #isStopped = false;

  constructor(options: CompactorOptions, planner: CompactionJobPlanner) {
    this.#options = options;
    this.#planner = planner;
  }

  get running(): readonly RunningCompactionJob[] {
    return [...this.#running.values()];
  }

  get resting(): readonly RestingJob[] {
    return [...this.#resting.values()];
  }

  /** The key ranges, each with its level, in which the running jobs may put segments. */
  spans(): readonly CompactionJobSpan[] {
    return this.running.flatMap(({ job }) => spansOf(job));
  }

  stop(): void {
    this.#isStopped = true;
    this.#running.clear();
    for (const { cancel } of this.#resting.values()) cancel();
    this.#resting.clear();
  }

  /** The member that should get the next job; undefined if all are busy. */
  nextWorker(): bigint | undefined {
    const { workers, limits } = this.#options;
    const jobsOf = (rid: bigint): number => this.running.filter(({ worker }) => worker === rid).length;
    const free = workers().filter((rid) => jobsOf(rid) < limits.jobsPerMember);
    if (this.#warmWorker !== undefined && !workers().includes(this.#warmWorker)) this.#warmWorker = undefined;
    if (this.#warmWorker !== undefined && jobsOf(this.#warmWorker) === 0) return this.#warmWorker;
    this.#roundRobinIndex += 1;
    return free[this.#roundRobinIndex % Math.max(1, free.length)];
  }

  /** Grants the blocks of a plan to a member, and sends it the job. */
  async give(plan: CompactionPlan, order: CompactionJobOrder, alongside?: Alongside): Promise<Start> {
    const { worker } = order;
    const { committer, call, log } = this.#options;
    let job: CompactionJob | undefined;
    try {
      job = await committer.mutate((trees) => assignCompactionJob(trees, plan, order));
    } catch (error) {
      if (error instanceof NoSpaceError) return "no-space";
      throw error;
    }
    if (job === undefined || this.#isStopped) return "no-worker";
    this.#running.set(job.id, { job, worker, rewrites: this.#planner.rewrites(), alongside });
    log.debug({ event: "compaction.started", worker, ...factsOf(job) }, "a compaction is given to a member");
    call(worker, Command.compact, CompactionJob.encode(job), (error) => {
      if (error === 0) return;
      // An aborted call means that the worker is gone or this server is ending. Both are handled elsewhere, so the job
      // is just forgotten.
      if (error === CALL_ABORTED) this.#running.delete(job.id);
      else this.#refused(job, worker, error);
    });
    return "started";
  }

  /**
   * Swaps a job's inputs for its outputs in the commit that is being made; changes nothing when the job failed.
   *
   * @throws {@link RefusedError} when the job is not known here, {@link CompactionRefusedError} when the result does
   * not fit it or the manifest. The worker keeps the blocks, and returns them.
   */
  async finish(trees: VolumeTrees, rid: bigint, id: bigint, encoded: Uint8Array): Promise<void> {
    const running = this.#running.get(id);
    if (running === undefined || running.worker !== rid)
      throw new RefusedError(Refusal.unknownJob, `compaction ${id} is not known to this server`);
    if (encoded.length === 0) return;
    const result = CompactionResult.decode(encoded);
    const { freed } = await applyResult(trees.manifest, running.job, result);
    for (const { extent } of running.job.outputs) await trees.members.revoke(rid, extent);
    for (const extent of freed) await trees.free.add(extent);
    if (!result.isKept) trees.amend({ manifestVersion: trees.state.manifestVersion + 1n });
    await running.alongside?.(trees);
    running.result = result;
  }

  /** The result of a member's job is committed. */
  succeeded(rid: bigint, id: bigint): void {
    const running = this.#running.get(id);
    if (running?.worker === rid) this.#running.delete(id);
    if (running?.result !== undefined) this.#took(running, running.result);
    if (running?.result !== undefined && isLarge(running.job)) this.#warmWorker ??= rid;
    this.#planner.lookForWork();
  }

  /** Reports a failed job. Its inputs may be planned again after a delay. */
  failed(rid: bigint, id: bigint): void {
    const running = this.#running.get(id);
    if (running?.worker === rid) this.#rest(running.job);
    if (this.#warmWorker === rid) this.#warmWorker = undefined;
    this.#planner.lookForWork();
  }

  /** Forgets the jobs of a former member, so that others can take them. Their blocks are quarantined or freed with its other grants. */
  memberGone(rid: bigint): void {
    for (const [id, { worker }] of this.#running) if (worker === rid) this.#running.delete(id);
    this.#planner.lookForWork();
  }

  #took({ job, rewrites }: RunningCompactionJob, result: CompactionResult): void {
    const facts = { outputs: occupiedBlocksOf(result.outputs), isKept: result.isKept };
    this.#options.log.debug({ event: "compaction.done", ...factsOf(job), ...facts }, "a compaction is done");
    if (job.isRewrite && job.isUpkeep !== true) rewrites.done(job, result);
    this.#planner.onDone(
      !result.isKept && occupiedBlocksOf(writtenBy(result)) < occupiedBlocksOf(replacedBy(job, result)),
      job,
      result,
    );
  }

  /** A member did not take a job, or its answer to it is lost. */
  #refused(job: CompactionJob, worker: bigint, refusal: number): void {
    const { log, onFatal } = this.#options;
    if (refusal === Refusal.busy)
      log.debug({ event: "compaction.declined", worker, job: job.id }, "a member takes no compaction now");
    else
      log.warn(
        { event: "compaction.refused", worker, job: job.id, refusal },
        "a member refused a compaction",
      );
    this.#rest(job);
    if (this.#warmWorker === worker) this.#warmWorker = undefined;
    // If the answer was lost, the worker may have taken the job and be writing. It then returns the blocks itself.
    const taking = refusal === CALL_ANSWER_DROPPED ? Promise.resolve() : this.#takeBack(job, worker);
    taking.then(
      () => this.#planner.lookForWork(),
      (error: unknown) => {
        if (!this.#isStopped) onFatal(error);
      },
    );
  }

  /**
   * Takes back the blocks of a job that its worker refused; nothing was or will be written there. This is impossible if the member has
   * begun to leave, has returned the blocks itself, or no commit has room for the change. Blocks that stay granted are recovered with the
   * member's other grants.
   */
  async #takeBack({ id, outputs }: CompactionJob, worker: bigint): Promise<void> {
    const { committer, log } = this.#options;
    try {
      await committer.mutate(async (trees) => {
        if ((await trees.members.living(worker)) === undefined) return;
        for (const { extent } of outputs) {
          await trees.members.revoke(worker, extent);
          await trees.free.add(extent);
        }
      });
    } catch (error) {
      if (!(error instanceof NotGrantedError) && !(error instanceof NoSpaceError)) throw error;
      const facts = { event: "compaction.blocks-left", worker, job: id, err: error };
      log.warn(facts, "the blocks of a refused compaction stay with its member");
    }
  }

  #rest(job: CompactionJob): void {
    const { clock } = this.#options;
    this.#running.delete(job.id);
    const cancel = clock.at(clock.now() + REST_MS, () => {
      this.#resting.delete(job.id);
      this.#planner.lookForWork();
    });
    const inputs = [...job.upper, ...job.lower];
    const isRepeated = inputs.some(({ id }) => this.#failed.has(id));
    for (const ref of inputs) this.#failed.set(ref.id, ref);
    for (const [id, ref] of this.#failed)
      if (this.#planner.view()?.has(ref) !== true) this.#failed.delete(id);
    this.#resting.set(job.id, { job, cancel, isRepeated });
  }
}

function isLarge({ isMove, upper, lower }: CompactionJob): boolean {
  return !isMove && occupiedBlocksOf([...upper, ...lower]) >= LARGE_MERGE_BLOCKS;
}

/** Blocks that segments occupy. */
export function occupiedBlocksOf(segments: readonly SegmentRef[]): number {
  return chunkLengthsOf(segments).reduce((blocks, length) => blocks + occupiedBlocks(length), 0);
}

/** The facts of a job for the log. */
function factsOf({ id, upperLevel, upper, lower, newer, isRewrite }: CompactionJob): Facts {
  const [upperBlocks, lowerBlocks] = [occupiedBlocksOf(upper), occupiedBlocksOf(lower)];
  const facts = { job: id, level: upperLevel, upperBlocks, lowerBlocks, newerCount: newer.length };
  return { ...facts, what: isRewrite ? "rewrite" : "merge" };
}
