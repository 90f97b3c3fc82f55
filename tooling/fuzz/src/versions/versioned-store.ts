/*
 * The real segments, manifest, planners and merges, without server, locks or journal. Jobs end when the caller says so.
 */
import { BTree } from "@holdfast/btree";
import {
  CompactionJob,
  type CompactionLimits,
  type CompactionPlan,
  CompactionResult,
  type DatasetBases,
  Manifest,
  ManifestView,
  PILES_MAX,
  Rewrites,
  SPARE_IDS,
  Upkeep,
  applyResult,
  jobOf,
  planCompaction,
  planPast,
  runCompaction,
  spansOf,
} from "@holdfast/compaction/internal";
import { BLOCK_BYTES, type Clock, invariant } from "@holdfast/environment";
import { OpenSegments, PastItems, ReadCacheBudget } from "@holdfast/item-store/internal";
import { CHUNK_BLOCKS, SegmentWriter, seqOfCuts } from "@holdfast/segment/internal";
import { type Key, NO_BLOCK, compareBytes } from "@holdfast/wire-format/internal";
import { ExtentDevice } from "./extent-device.ts";

export const FSID = 1n;

/** Small levels, so that a few rows make a deep store. */
const LIMITS: CompactionLimits = {
  level0Segments: 1,
  level1Segments: 1,
  fanOut: 2,
  inputsMax: 8,
  segmentBlocks: CHUNK_BLOCKS,
};

const CLOCK: Clock = { now: () => 0, wallMs: () => 0, at: () => () => {}, yield: async () => {} };

/** A write; without a value, a deletion. */
export interface Row {
  readonly key: Key;
  readonly value?: Uint8Array | undefined;
}

/** The store. */
export class VersionedStore {
  readonly device: ExtentDevice = new ExtentDevice();
  readonly items: PastItems = new PastItems(
    new OpenSegments({ device: this.device, fsid: FSID, budget: new ReadCacheBudget() }),
  );
  readonly bases: Map<bigint, DatasetBases> = new Map();
  readonly running: CompactionJob[] = [];
  view: ManifestView = ManifestView.EMPTY;
  pilesMax: number = PILES_MAX;
  readonly #manifest: Manifest = new Manifest(
    new BTree(NO_BLOCK, { read: () => Promise.reject(new Error("nothing was flushed")) }),
  );
  readonly #upkeep: Upkeep = new Upkeep();
  readonly #cursors: Map<number, Key> = new Map();
  #lastId = 0n;

  /** Records one segment. With a fixed cut, or cut 0, its rows hold seqs that must not matter. */
  async write(
    rows: readonly Row[],
    { cut, isFixed = cut === 0 }: { readonly cut: number; readonly isFixed?: boolean },
  ): Promise<void> {
    if (rows.length === 0) return;
    const { device } = this;
    const sizeBytes = rows.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0);
    const extent = device.allocate(4 + Math.ceil((2 * sizeBytes) / BLOCK_BYTES));
    const id = this.#takeIds(1);
    const writer = new SegmentWriter({
      device,
      fsid: FSID,
      writer: 1n,
      term: 1n,
      id,
      level: 0,
      extent,
      hasCuts: !isFixed,
    });
    const seq = isFixed ? (1n << 50n) - id : seqOfCuts({ cut, since: cut });
    for (const { key, value } of rows.toSorted((a, b) => compareBytes(a.key, b.key)))
      invariant(writer.add(key, seq, value), "the rows fit");
    const ref = await writer.finish();
    if (writer.unused !== undefined) device.free(writer.unused);
    const entered = await this.#manifest.add(
      isFixed && cut > 0 ? { ...ref, cuts: { max: cut, isFixed } } : ref,
    );
    this.view = this.view.changed({ removed: [], added: [entered] });
  }

  startMerge(limits: Partial<CompactionLimits> = {}): boolean {
    const plan = planCompaction(
      this.view,
      this.#busy(),
      this.#cursors,
      { ...LIMITS, ...limits },
      this.running.flatMap(spansOf),
    );
    if (plan !== undefined) this.#cursors.set(plan.upperLevel, plan.nextCursor);
    return this.#start(plan);
  }

  /** Starts the rewrite that a full volume would make. */
  startRewrite(): boolean {
    const wishes = { blocksMax: 1024, leastShare: 0, segmentBlocks: CHUNK_BLOCKS };
    return this.#start(new Rewrites().plan(this.view, this.#busy(), this.running.flatMap(spansOf), wishes));
  }

  /** Makes a step of upkeep that reads nothing, or starts a job of it. False if none is due. */
  async keepUp(): Promise<boolean> {
    const { view, bases } = this;
    const state = {
      view,
      bases,
      busy: this.#busy(),
      spans: this.running.flatMap(spansOf),
      segmentBlocks: CHUNK_BLOCKS,
    };
    const step = this.#upkeep.unreadStep(state);
    if (step === undefined) {
      const [plan] = this.#upkeep.plans(state);
      return this.#start(plan);
    }
    for (const ref of step.removed) {
      await this.#manifest.remove(ref);
      if (!step.added.some(({ id }) => id === ref.id)) this.device.free(ref.extent);
    }
    for (const ref of step.added) await this.#manifest.add(ref);
    this.view = view.changed(step);
    return true;
  }

  /** Does a running job, and applies what `alter` makes of its result. */
  async finish(
    index = 0,
    alter = (result: CompactionResult): CompactionResult => result,
  ): Promise<CompactionResult | undefined> {
    const [job] = this.running.splice(index, 1);
    if (job === undefined) return undefined;
    const ports = { device: this.device, fsid: FSID, rid: 1n, term: 1n, clock: CLOCK };
    const done = await runCompaction(CompactionJob.decode(CompactionJob.encode(job)), ports);
    const result = CompactionResult.decode(CompactionResult.encode(alter(done)));
    const { removedIds, added, freed } = await applyResult(this.#manifest, job, result);
    for (const extent of freed) this.device.free(extent);
    this.view = this.view.replace(removedIds, added);
    return result;
  }

  /** Ends all jobs and all upkeep. */
  async settle(): Promise<void> {
    while (this.running.length > 0 || (await this.keepUp())) await this.finish();
  }

  /** Merges everything into level 1. */
  async flatten(): Promise<void> {
    while (this.startMerge({ level0Segments: 0, level1Segments: Infinity, inputsMax: 40 }))
      await this.finish();
  }

  #start(plan: CompactionPlan | undefined): boolean {
    if (plan === undefined) return false;
    const past = planPast(plan, this.bases, { pilesMax: this.pilesMax, segmentBlocks: CHUNK_BLOCKS });
    const lengths = [...plan.outputBlocks, ...(past?.asideBlocks ?? [])];
    const outputs = lengths.map((blocks) => ({ id: this.#takeIds(1), extent: this.device.allocate(blocks) }));
    this.running.push({
      ...jobOf(plan, this.#takeIds(1), outputs),
      past: past && { ...past, firstId: this.#takeIds(SPARE_IDS) },
    });
    return true;
  }

  #busy(): ReadonlySet<bigint> {
    return new Set(
      this.running.flatMap(({ upper, lower, newer }) => [...upper, ...lower, ...newer].map(({ id }) => id)),
    );
  }

  #takeIds(count: number): bigint {
    const first = this.#lastId + 1n;
    this.#lastId += BigInt(count);
    return first;
  }
}
