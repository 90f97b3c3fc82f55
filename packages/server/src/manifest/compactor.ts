/*
 * Plans compactions. compaction-jobs.ts gives them to members, and reclaiming.ts lets requests wait for the blocks that they free.
 *
 * Merges keep the levels in shape, and are tried with fewer inputs when space is short. Rewrites free space by dropping the items that
 * newer segments hide (rewrite.ts of the compaction package); a reserve guarantees room for them. Upkeep frees what destroyed snapshots
 * have held, and keeps the groups of the others in shape (docs/internals/protocols/snapshots.md). Damaged segments rest until they are repaired.
 */
import {
  type CompactionPlan,
  DEFAULT_COMPACTION_LIMITS,
  type LevelCursors,
  type ManifestView,
  occupiedBlocks,
  PILES_MAX,
  planCompaction,
  planPast,
  planRepair,
  type RepairNeed,
  planSinking,
  Rewrites,
  sharesChunk,
  spansOf,
  Upkeep,
  type UpkeepState,
  type VolumeBases,
  WaitingMemtableFlushes,
} from "@holdfast/compaction/internal";
import { type Cancel, BLOCK_BYTES } from "@holdfast/environment";
import { CHUNK_BLOCKS, SEGMENT_BLOCKS, type SegmentRef } from "@holdfast/segment/internal";
import type { BlockUse } from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { KnownDamage } from "../damage/known-damage.ts";
import { sinkSortedRuns } from "../receives/sink-sorted-runs.ts";
import { segmentsReadBy } from "./assign-compaction-job.ts";
import { type Alongside, CompactionJobs, occupiedBlocksOf, type Start } from "./compaction-jobs.ts";
import type { CompactorOptions } from "./compactor-options.ts";
import { EarlyGrowth } from "./early-growth.ts";
import { handDown } from "./hand-down.ts";
import { type AssumedSnapshot, KnownBases } from "./known-bases.ts";
import { LoadWatch } from "./load-watch.ts";
import { Reclaiming, type SpaceWait } from "./reclaiming.ts";

/** When level 0 reaches this multiple of its limit, even small flushes wait for running merges. */
const OVERFULL_FACTOR = 2.5;

/** A deferred merge of level 0 starts this many segments before writers would wait for it. */
const HEADROOM_SEGMENTS = 8;

/** With this many runs of segments from replication on level 0, the next such run waits for merges. */
const RUNS_MAX = 3;

/** Limits on the inputs of a merge, tried in order until its outputs fit. */
const INPUTS_MAX = [DEFAULT_COMPACTION_LIMITS.inputsMax, 16, 8, 4, 2];

/**
 * The fallback limit on a job's piles, when there is no room for more. A pile collects the old versions that a job sets
 * aside for one snapshot.
 */
const PILES_MIN = 16;

/** The most upkeep plans that are tried before upkeep waits for space. */
const UPKEEP_TRIES_MAX = 8;

/** Rewrites start when less than 1/n of the volume, and less than {@link SCARCE_BLOCKS_MAX}, is free for data. */
const SCARCE_SHARE = 16;

/** During a bulk load, a folder grows when less than 1/n of it is free for data. */
const LOAD_SHARE = 8;

/**
 * The upper limit, 64 MiB, for the free space below which rewrites of segments start. That is early enough even on a
 * large volume.
 */
const SCARCE_BLOCKS_MAX = 16_384;

/**
 * The fewest free blocks with which the volume can still accept a write. A writer reserves blocks for its flush in
 * whole chunks, and the server needs some for the commit.
 */
export const WRITE_BLOCKS_MIN: number = 2 * CHUNK_BLOCKS;

/**
 * The least share of its input segments that a rewrite must be expected to free, unless a request waits for blocks or
 * the volume is full.
 */
const REWRITE_SHARE = 0.25;

/** Full segments that one rewrite takes in at most. */
const REWRITE_SEGMENTS = 4;

/** Delay before a plan that lacked space is retried: blocks also return from pools and from the quarantine. */
const REPLAN_MS = 500;

/** Plans compaction jobs and assigns them to members, to keep the levels within their limits. */
export class Compactor {
  readonly damage: KnownDamage;
  readonly growth: EarlyGrowth;
  readonly #jobs: CompactionJobs;
  readonly #reclaiming: Reclaiming;
  readonly #load: LoadWatch;
  readonly #options: CompactorOptions;
  readonly #waiting: PromiseWithResolvers<void>[] = [];
  /** Members that are closing, and have waited long enough for room in level 0. */
  readonly #hurried: Set<bigint> = new Set();
  #cursors: LevelCursors = new Map();
  #view: ManifestView | undefined;
  #rewrites: Rewrites = new Rewrites();
  readonly #upkeep: Upkeep = new Upkeep();
  readonly #bases: KnownBases = new KnownBases(() => {
    // A snapshot or a bookmark was removed. Rewrites that freed nothing because it kept their items may free space now,
    // so the record of them is reset.
    this.#rewrites = new Rewrites();
    this.#reclaiming.forgetFutility();
  });
  readonly #waitingFlushes: WaitingMemtableFlushes = new WaitingMemtableFlushes();
  #cancelReplan: Cancel | undefined;
  #isPlanning = false;
  #isAgain = false;
  #failure: { readonly error: unknown } | undefined;

  constructor(options: CompactorOptions) {
    this.#options = options;
    this.damage = new KnownDamage(options.clock);
    const lookForWork = (): void => this.lookForWork();
    this.#load = new LoadWatch(options.clock, lookForWork);
    this.growth = new EarlyGrowth(options, () => this.#view?.level(0).slice(0) ?? [], lookForWork);
    this.#jobs = new CompactionJobs(options, {
      rewrites: () => this.#rewrites,
      view: () => this.#view,
      lookForWork,
      onDone: (isGain, job, result) => {
        this.growth.note(job, result);
        if (isGain) this.#reclaiming.gained();
        else this.#reclaiming.progressed();
      },
    });
    this.#reclaiming = new Reclaiming(options, {
      lookForWork,
      // A job that failed for the first time also counts as a prospect of free space: its worker may just have been
      // killed, and its inputs, which wait for a retry, may be the only segments with space to gain.
      mayGain: () =>
        this.#isAtWork || this.growth.isUnderWay || this.#jobs.resting.some(({ isRepeated }) => !isRepeated),
      grow: () => this.growth.begin(),
      change: () => this.#change(),
      wake: () => this.#wake(),
    });
  }

  /** The manifest of `trees`. Call {@link loadManifest} first; otherwise the first call blocks commits while it reads the manifest. */
  async viewOf({ manifest }: VolumeTrees): Promise<ManifestView> {
    this.#view = manifest.current ?? (await manifest.view());
    return this.#view;
  }

  /** Resolves when the manifest is in memory. Commits continue meanwhile. */
  async loadManifest(): Promise<void> {
    if (this.#view !== undefined) return;
    const { committer, clock } = this.#options;
    const manifest = await committer.read(async (trees) => trees.manifest);
    await manifest.load(clock);
  }

  /**
   * Resolves when level 0 is below its limit, or when no running job could reduce it. Writers thus wait for a running compaction, but never
   * for one that lacks a worker or space.
   *
   * Deeper levels are merged first, so bulk writers wait for those merges too; otherwise level 0 would grow as long as an import lasts. A
   * small flush, which a lock or a farewell may depend on, does so only when level 0 is far beyond its limit.
   *
   * @param blocks - Size of the segments to be recorded.
   * @param rid - The member whose flush they are.
   */
  async roomInLevelZero(blocks = 0, rid?: bigint): Promise<void> {
    const { clock, limits, sizes } = this.#options;
    const arrivedAtMs = clock.now();
    const isOverfull = (): boolean =>
      (this.#view?.levelZero.sources.length ?? 0) >= OVERFULL_FACTOR * limits.levelZeroMax;
    const isFull = (): boolean =>
      rid !== undefined && this.#hurried.has(rid) ? isOverfull() : this.#isLevelZeroFull;
    const waitsForAll = (): boolean => blocks >= sizes.segmentBlocks / 2 || isOverfull();
    const isUnderWay = (): boolean =>
      this.#isPlanning ||
      this.#jobs.running.some(({ job }) => !job.isRewrite && (job.upperLevel === 0 || waitsForAll()));
    while (this.#failure === undefined && isFull() && isUnderWay()) await this.#change();
    if (this.#failure !== undefined) throw this.#failure.error;
    if (rid !== undefined) this.#load.flushed(blocks, arrivedAtMs);
  }

  /** From now on, the flushes of this member wait only while level 0 is far beyond its limit. */
  hurry(rid: bigint): void {
    this.#hurried.add(rid);
    this.#wake();
  }

  /**
   * Like {@link roomInLevelZero}, for the run of segments that a receive has staged. Such a run starts to wait earlier
   * than writers do (I4).
   */
  async roomForRun(): Promise<void> {
    const isFull = (): boolean => {
      const { runs = [], sources = [] } = this.#view?.levelZero ?? {};
      return runs.length >= RUNS_MAX || sources.length + RUNS_MAX >= this.#options.limits.levelZeroMax;
    };
    // Segments received by replication wait beyond the writers' limit on level 0 only while that level has other
    // received segments. Otherwise they could starve, because bulk writers keep level 0 full for as long as they write.
    const hasRuns = (): boolean => (this.#view?.levelZero.runs.length ?? 0) > 0;
    while (this.#failure === undefined && isFull() && hasRuns() && this.#isAtWork) await this.#change();
    await this.roomInLevelZero(Infinity);
  }

  /** Resolves when no upkeep is under way, or after `waitMs`. Without this wait, short commands would never free a snapshot's space. */
  async finishUpkeep(waitMs: number): Promise<void> {
    const { clock, committer } = this.#options;
    if (committer.committed.cut === 0) return;
    const deadline = clock.now() + waitMs;
    const cancel = clock.at(deadline, () => this.#wake());
    this.lookForWork();
    while (
      this.#failure === undefined &&
      clock.now() < deadline &&
      (this.#isPlanning || this.#upkeepCount > 0)
    )
      await this.#change();
    cancel();
  }

  /**
   * Makes later merges keep the item versions of a snapshot that is not recorded in the datasets tree yet (V5). Call it
   * within the change that raises the cut.
   */
  assumeSnapshot(snapshot: AssumedSnapshot | undefined): void {
    this.#bases.assumed = snapshot;
  }

  /** The current manifest, with the snapshots and bookmarks (bases) of its datasets. */
  async lookWithBases(): Promise<{ readonly view: ManifestView; readonly bases: VolumeBases }> {
    const view = await this.#readView();
    return { view, bases: this.#bases.current };
  }

  /** Makes a member rewrite a damaged segment. Resolves when the job has ended, with the reason if the segment was not replaced. */
  async repair(need: RepairNeed, alongside: Alongside): Promise<string | undefined> {
    const { committer, sizes, workers } = this.#options;
    const { ref, lostCount, mark } = need.salvage;
    const worker = this.#jobs.nextWorker() ?? workers()[0];
    if (worker === undefined) return "no member is there to write it anew";
    const plan = { ...planRepair(need, sizes.segmentBlocks), lostCount, lostMark: mark };
    // A repair writes deletions for lost items. Once the volume has snapshots, these need a cut (snapshot epoch), so
    // the segment is planned as having cuts even if its rows have none.
    const upper = committer.committed.cut === 0 ? [ref] : [{ cuts: { max: 0, isFixed: true }, ...ref }];
    const past = planPast({ ...plan, upper }, this.#bases.current, { ...sizes, pilesMax: PILES_MIN });
    let start = await this.#jobs.give(plan, { worker, use: "merge", past }, alongside);
    // Rewriting the damaged segment frees as many chunks as its output takes, so it may use the reserve of a full
    // volume.
    const bare = { ...plan, outputBlocks: [occupiedBlocks(ref.extent.lengthBlocks)] };
    const isTight = start === "no-space";
    if (isTight) start = await this.#jobs.give(bare, { worker, use: "rewrite", past }, alongside);
    const noSpace = 'no space is free to write it anew: delete something, or see "holdfast grow"';
    if (start === "no-space") return noSpace;
    const running = this.#jobs.running.find((each) => each.alongside === alongside);
    const isRunning = (): boolean => running !== undefined && this.#jobs.running.includes(running);
    while (isRunning()) await this.#change();
    if (this.#failure !== undefined) throw this.#failure.error;
    const isDone = running?.result !== undefined && !(await this.#readView()).has(ref);
    if (isDone) return undefined;
    // The deletions of older keys may take far more than the segment frees.
    return isTight && need.deletionBytes > ref.extent.lengthBlocks * BLOCK_BYTES
      ? noSpace
      : "it could not be written anew: see the members' logs, and run the repair again";
  }

  /**
   * Waits for one attempt to free space, and resolves with true if blocks were freed. If the blocks are needed for a
   * flush (`isForFlush`), the attempt does not wait for members to flush.
   */
  reclaim(isForFlush: boolean, wait?: SpaceWait): Promise<boolean> {
    return this.#reclaiming.reclaim(isForFlush, wait);
  }

  /** True if a waiting request can expect blocks soon. */
  isPromising(wait: SpaceWait): boolean {
    return this.#reclaiming.isPromising(wait);
  }

  /** True if a recent attempt to free space freed nothing, and no block has been freed since. */
  get isReclaimFutile(): boolean {
    return this.#reclaiming.isFutile;
  }

  /** Tells whether the volume counts as full. `lacksRoom` is true if it has no room for a write now. */
  isFull(lacksRoom: boolean): boolean {
    return this.#reclaiming.judge(lacksRoom);
  }

  /** Reports that a writer has got blocks for new data, so the volume is not full. */
  served(): void {
    this.#reclaiming.served();
  }

  /** Reports that a member has been told that there is no space. */
  refused(): void {
    this.#reclaiming.refused();
  }

  /** Ids of the segments that running jobs read. */
  idsInUse(): ReadonlySet<bigint> {
    const inputs = this.#jobs.running.flatMap(({ job }) => segmentsReadBy(job));
    return new Set(inputs.map(({ id }) => id));
  }

  /** Swaps a job's inputs for its outputs in the commit that is being made. */
  finish(trees: VolumeTrees, rid: bigint, id: bigint, encoded: Uint8Array): Promise<void> {
    return this.#jobs.finish(trees, rid, id, encoded);
  }

  /** Reports that the result of a member's job is committed. */
  succeeded(rid: bigint, id: bigint): void {
    this.#jobs.succeeded(rid, id);
  }

  /** Reports a failed job. */
  failed(rid: bigint, id: bigint): void {
    this.#jobs.failed(rid, id);
  }

  /** Forgets the jobs of a former member. */
  memberGone(rid: bigint): void {
    this.#hurried.delete(rid);
    this.#jobs.memberGone(rid);
  }

  /** Reports that blocks were freed by something other than compaction. */
  freed(): void {
    this.#reclaiming.gained();
    this.lookForWork();
    this.#wake();
  }

  /** Plans new jobs. Call it when the manifest has changed or a worker has arrived. */
  lookForWork(): void {
    if (this.#failure !== undefined) return;
    if (this.#isPlanning) {
      this.#isAgain = true;
      return;
    }
    this.#isPlanning = true;
    this.#plan().then(
      () => this.#planned(),
      (error: unknown) => this.#planFailed(error),
    );
  }

  /** True if the member has a job, or a request waits for blocks that any member may hold. */
  isWaitingFor(rid: bigint): boolean {
    return this.#reclaiming.isWanted || this.#jobs.running.some(({ worker }) => worker === rid);
  }

  /** Stops planning and fails the waiting requests. */
  stop(error: unknown): void {
    this.#failure ??= { error };
    this.#jobs.stop();
    this.#load.stop();
    this.#cancelReplan?.();
    this.#reclaiming.stop(error);
    this.#wake();
  }

  /** Rewrites start when fewer blocks than this are free for data. */
  get scarceBlocks(): number {
    return Math.min(this.#options.dataBlocks / SCARCE_SHARE, SCARCE_BLOCKS_MAX);
  }

  /**
   * True if little will be free for data even when the running jobs have given their blocks back. The threshold is
   * higher during a bulk load.
   */
  #isShortAfterJobs(forData: number): boolean {
    const outputs = this.#jobs.running.flatMap(({ job }) => job.outputs);
    const leftBlocks = outputs.reduce((sum, { extent }) => sum + extent.lengthBlocks, forData);
    return leftBlocks <= (this.#load.isLoading ? this.#options.dataBlocks / LOAD_SHARE : this.scarceBlocks);
  }

  get #isAtWork(): boolean {
    return this.#isPlanning || this.#jobs.running.length > 0;
  }

  get #isLevelZeroFull(): boolean {
    return (this.#view?.levelZero.sources.length ?? 0) >= this.#options.limits.levelZeroMax;
  }

  #wake(): void {
    for (const waiter of this.#waiting.splice(0)) waiter.resolve();
  }

  /** Resolves at the next change of jobs or plans. */
  async #change(): Promise<void> {
    const waiter = Promise.withResolvers<void>();
    this.#waiting.push(waiter);
    await waiter.promise;
  }

  #planFailed(error: unknown): void {
    if (this.#failure === undefined) return this.#options.onFatal(error);
    this.#planned();
  }

  #planned(): void {
    this.#isPlanning = false;
    this.#wake();
    if (!this.#isAgain) return;
    this.#isAgain = false;
    this.lookForWork();
  }

  async #plan(): Promise<void> {
    let start: Start = "started";
    while (start === "started" && this.#failure === undefined) {
      const kept = await this.#keepUp();
      const view = await this.#readView();
      const worker = this.#jobs.nextWorker();
      // If the chosen worker has stopped being a member, the result is "no-worker". That does not stall compaction: its
      // removal from the roster starts planning again.
      start = worker === undefined ? "no-worker" : await this.#startNext(view, worker);
      if (view.levelZero.runs.length > 0) start = (await this.#sink()) ?? start;
      if (start !== "started") start = kept ?? start;
    }
    if (start === "no-space") this.#planSoon();
  }

  /**
   * Starts one step of upkeep, the compaction that maintains snapshots and frees destroyed ones; undefined if none is
   * due. Upkeep uses at most one job for each member, so that merges go on.
   */
  async #keepUp(): Promise<Start | undefined> {
    const { committer, sizes, workers } = this.#options;
    if (committer.committed.cut === 0) return undefined;
    // The running jobs are read before the manifest, so that a job that ends in between shows in at least one of the
    // two.
    const spans = this.#jobs.spans();
    const busy = this.#busy();
    const view = await this.#readView();
    const { segmentBlocks } = sizes;
    const state: UpkeepState = { view, bases: this.#bases.current, busy, spans, segmentBlocks };
    const step = this.#upkeep.unreadStep(state);
    if (step !== undefined) {
      if (!(await handDown(committer, step))) return "no-space";
      if (step.added.length < step.removed.length) this.#reclaiming.gained();
      this.#wake();
      return "started";
    }
    if (this.#upkeepCount >= workers().length) return undefined;
    let triedCount = 0;
    for (const plan of this.#upkeep.plans(state)) {
      const start = await this.#startUpkeep(plan);
      triedCount += 1;
      if (start === "no-worker") return undefined;
      if (start === "started" || triedCount === UPKEEP_TRIES_MAX) return start;
    }
    return triedCount === 0 ? undefined : "no-space";
  }

  async #startUpkeep(plan: CompactionPlan): Promise<Start> {
    const worker = this.#jobs.nextWorker();
    if (worker === undefined) return "no-worker";
    const start = await this.#start(plan, worker, "merge");
    if (start !== "no-space" || plan.upper.length > 1 || plan.upper.some(sharesChunk)) return start;
    // The rewrite of a single segment frees as many chunks as its output takes, so it may use the reserve of a full
    // volume.
    return await this.#start({ ...plan, outputBlocks: [occupiedBlocksOf(plan.upper)] }, worker, "rewrite");
  }

  get #upkeepCount(): number {
    return this.#jobs.running.filter(({ job }) => job.isUpkeep === true).length;
  }

  /**
   * Moves segments of received runs from level 0 to deeper levels, where that needs no merge. Undefined if no segment
   * can move.
   */
  async #sink(): Promise<Start | undefined> {
    // The running jobs are read before the manifest, so that a job that ends in between shows in at least one of the
    // two.
    const spans = this.#jobs.spans();
    const busy = this.#busy();
    const moves = planSinking(await this.#readView(), { busy, spans });
    if (moves.length === 0) return undefined;
    this.#wake();
    return (await sinkSortedRuns(this.#options.committer, moves)) ? "started" : "no-space";
  }

  /** Starts the first plan that there is room for. */
  async #startNext(view: ManifestView, worker: bigint): Promise<Start> {
    // Requests that wait for blocks take priority over merges that only keep levels in shape.
    const isUrgent = this.#reclaiming.isWanted;
    const merged = isUrgent && !this.#isLevelZeroFull ? "no-worker" : await this.#merge(view, worker);
    if (merged === "started") return merged;
    let rewritten = await this.#rewrite(view, worker);
    // One search for segments to rewrite covers only a part of a large manifest. While a request waits for space, all
    // parts are searched, so that it is not refused too early.
    for (
      let part = 1;
      part < this.#rewrites.partsOf(view) && rewritten !== "started" && this.#reclaiming.isWanted;
      part += 1
    ) {
      await this.#options.clock.yield();
      rewritten = await this.#rewrite(await this.#readView(), worker);
    }
    return rewritten === "no-worker" ? merged : rewritten;
  }

  /** Merges as much of a level's excess as the free space allows. */
  async #merge(view: ManifestView, worker: bigint): Promise<Start> {
    const { committer, sizes, log } = this.#options;
    const roomBlocks = await committer.read((trees) => trees.roomFor("merge"));
    const busy = this.#busy();
    const joining = this.#waitingFlushes.plan(view, busy, sizes.segmentBlocks, this.damage.segments.size > 0);
    if (joining !== undefined && (await this.#start(joining, worker, "merge")) === "started")
      return "started";
    // The key ranges that running jobs write to are avoided as a whole, and not only their inputs: another segment of
    // level 0 may lie in a gap between the inputs of a job.
    const spans = this.#jobs.running.flatMap(({ job }) =>
      job.isRewrite || job.upperLevel === 0 ? spansOf(job) : [],
    );
    const level0DeferredSegments = this.#load.isLoading
      ? this.#options.limits.levelZeroMax - HEADROOM_SEGMENTS
      : 0;
    let outcome: Start = "no-worker";
    for (const inputsMax of INPUTS_MAX) {
      const limits = {
        ...DEFAULT_COMPACTION_LIMITS,
        segmentBlocks: sizes.segmentBlocks,
        inputsMax,
        level0DeferredSegments,
      };
      const plan = planCompaction(view, busy, this.#cursors, limits, spans);
      if (plan === undefined) break;
      const neededBlocks = plan.outputBlocks.reduce((sum, blocks) => sum + occupiedBlocks(blocks), 0);
      const started = neededBlocks > roomBlocks ? "no-space" : await this.#start(plan, worker, "merge");
      if (started === "started") this.#cursors = new Map(this.#cursors).set(plan.upperLevel, plan.nextCursor);
      if (started !== "no-space") return started;
      outcome = started;
    }
    if (outcome === "no-space") log.debug({ event: "compaction.no-space" }, "no space to compact into");
    return outcome;
  }

  /** Rewrites segments without the items that newer ones hide, when free space is short. */
  async #rewrite(view: ManifestView, worker: bigint): Promise<Start> {
    const { committer, sizes } = this.#options;
    const { forData, sparedBlocks, forRewrite } = await committer.read(async (trees) => ({
      forData: await trees.roomFor("data"),
      sparedBlocks: trees.free.sparedBlocks,
      forRewrite: await trees.roomFor("rewrite"),
    }));
    const isWanted = this.#reclaiming.isWanted;
    const lacksRoom = forData < WRITE_BLOCKS_MIN;
    this.#reclaiming.judge(lacksRoom);
    // Free blocks that a running scan still reads count as used here, so that rewrites free other space before those
    // blocks have to be reused.
    const isScarce = isWanted || forData - sparedBlocks <= this.scarceBlocks;
    if (isWanted || this.#isShortAfterJobs(forData)) void this.growth.begin();
    if (!isScarce || this.growth.isPreferred) return "no-worker";
    // If the volume is full and no job is running, even a rewrite that frees little is started. The volume must not
    // stay full while a rewrite could make room.
    const isFull = lacksRoom && this.#jobs.running.length === 0;
    const spans = this.#jobs.spans();
    // A rewrite may always read at least one segment of the greatest length, because earlier releases wrote longer
    // segments than this release would choose for a small volume.
    const inputsMax = Math.max(REWRITE_SEGMENTS * sizes.segmentBlocks, SEGMENT_BLOCKS);
    const mostBlocks = Math.min(forRewrite, inputsMax);
    const rooms = halvesOf(mostBlocks);
    const inRoom = rooms.map((blocksMax) => ({ blocksMax }));
    // Fallback limits for a rewrite: an input segment that is longer than the free space may fit too, if newer segments
    // hide enough of its items.
    const longer = [...rooms, 0].map((roomBlocks) => ({ blocksMax: inputsMax, roomBlocks }));
    let outcome: Start = "no-worker";
    for (const wishes of [inRoom, longer]) {
      // The second pass allows a rewrite to read segments that are longer than the free space. It is skipped if there
      // is room for the usual inputs and no plan has lacked space: only a segment with a long value would need it then.
      if (wishes === longer && mostBlocks === inputsMax && outcome !== "no-space") break;
      for (const wish of wishes) {
        const plan = this.#rewrites.plan(view, new Set(this.#busy().keys()), spans, {
          ...wish,
          leastShare: isWanted || isFull ? 0 : REWRITE_SHARE,
          segmentBlocks: sizes.segmentBlocks,
        });
        if (plan === undefined) break;
        outcome = await this.#start(plan, worker, "rewrite");
        if (outcome !== "no-space") return outcome;
      }
    }
    this.#reclaiming.askSoon();
    return outcome;
  }

  /** Plans again after a delay: space may become free without a notification. */
  #planSoon(): void {
    const { clock } = this.#options;
    if (this.#cancelReplan !== undefined || this.#failure !== undefined) return;
    this.#cancelReplan = clock.at(clock.now() + REPLAN_MS, () => {
      this.#cancelReplan = undefined;
      this.lookForWork();
    });
  }

  /** The current manifest and bases, including uncommitted changes. A job is sent only after a commit that contains them. */
  async #readView(): Promise<ManifestView> {
    await this.loadManifest();
    return await this.#options.committer.read(async (trees) => {
      await this.#bases.follow(trees);
      return await this.viewOf(trees);
    });
  }

  #busy(): ReadonlyMap<bigint, SegmentRef> {
    const jobs = [...this.#jobs.running, ...this.#jobs.resting];
    const inputs = jobs.flatMap(({ job }) => segmentsReadBy(job));
    const damaged = Array.from(this.damage.segments.values(), ({ ref }) => ref);
    return new Map([...damaged, ...inputs].map((ref) => [ref.id, ref]));
  }

  async #start(plan: CompactionPlan, worker: bigint, use: BlockUse): Promise<Start> {
    const { segmentBlocks, grantBlocks } = this.#options.sizes;
    // A job writes the old versions that snapshots need into separate segments ("piles"). Their number is limited to
    // what one commit can record: a commit can rely on half a metadata grant, and a leaf holds about eight new segment
    // references.
    for (const pilesMax of [Math.min(PILES_MAX, 2 * grantBlocks), PILES_MIN]) {
      const past = planPast(plan, this.#bases.current, { pilesMax, segmentBlocks });
      // In its last attempt to start, a rewrite gets no extra blocks for the old versions that snapshots need. If those
      // versions then do not fit, its input segments stay as they are.
      const isBare = past !== undefined && plan.isRewrite && pilesMax === PILES_MIN;
      const start = await this.#jobs.give(plan, {
        worker,
        use,
        past: isBare ? { ...past, asideBlocks: [] } : past,
      });
      if (start !== "no-space" || past === undefined || past.asideBlocks.length === 0) return start;
    }
    return "no-space";
  }
}

/**
 * `blocks`, half of it, a quarter and so on, rounded down to whole chunks. Smaller sizes also fit into fragmented space, where the ends
 * of runs stay unused.
 */
function halvesOf(blocks: number): readonly number[] {
  const halves: number[] = [];
  for (let half = blocks; half >= CHUNK_BLOCKS; half /= 2) halves.push(half - (half % CHUNK_BLOCKS));
  return halves;
}
