/*
 * The free blocks of a volume, in a copy-on-write tree.
 *
 * When a block may be handed out. An extent that is given back enters the tree at once, and so the record of the commit
 * being prepared: a crash cannot leak it. But the last record may still reach it, so until that commit is recorded
 * it is *unsettled*: free, counted, and not handed out. The set of unsettled blocks is in memory alone; a successor
 * needs none, because whatever the tree of a committed record holds is settled by that record.
 *
 * No recursion. The tree is itself made of blocks, and changing it takes and frees some. Those come from a MetadataGrant,
 * never from here: a grant is an extent that was allocated here in an earlier commit. So a flush of this tree
 * changes nothing in it, and `dirtyNodeCount` says before the flush how many granted blocks it takes.
 *
 * What is handed out. The smallest free extent with a settled run of the wanted length; else the longest settled
 * run there is. Among extents of equal length, and within an extent, the first choice is at the cursor, which moves
 * behind each allocation and wraps at the end: free blocks are used again as late as possible, so that readers of older
 * roots seldom meet a block that was used again.
 *
 * Spared blocks. A reader may still need blocks that are free. They are handed out only if the other blocks have no run that the caller can
 * use. They are known in memory alone, so each commit leaves the cursor at the longest run without them, and a successor allocates
 * there until it knows them.
 *
 * Chunks. With `chunkBlocks`, runs start and end at multiples of it, and a shorter one is handed out only when no whole chunk
 * is left. So a hole is long enough for any item again as soon as its chunk is free, whoever had parts of it.
 *
 * Cost: O(log n) tree steps, plus one step per extent with unsettled blocks that an allocation must pass over.
 * Changes run one after the other, in the order of their calls. Each is atomic: on an error nothing has changed.
 */
import { BTree, type TreeSnapshot } from "@holdfast/btree";
import { invariant, Mutex } from "@holdfast/environment";
import { integerIn } from "@holdfast/environment/stable";
import { type StructCodec, struct, u64 } from "@holdfast/wire-format";
import { u53 } from "@holdfast/wire-format/stable";
import { ExtentError, FreeSpaceCorruptError } from "./errors.ts";
import { type Extent, checkExtent, extentBetween, extentCovers, extentEnd, wholeChunks } from "./extent.ts";
import { ExtentSet } from "./extent-set.ts";
import {
  LAST_BLOCK,
  NO_VALUE,
  extentByLength,
  extentByStart,
  lengthKey,
  startKey,
  startValue,
} from "./free-space-keys.ts";
import { UnsettledBlocks, type UnsettledSnapshot } from "./unsettled.ts";

/** The free-space counters that a commit record stores beside the tree's root. */
export interface FreeSpaceCounters {
  /** The total number of free blocks that the free-space tree lists. */
  readonly freeBlocks: number;
  /** The number of free extents that the free-space tree lists. */
  readonly extentCount: number;
  /** Where the next allocation looks first. */
  readonly cursor: bigint;
}

/** Layout of {@link FreeSpaceCounters}. */
export const FreeSpaceCounters: StructCodec<FreeSpaceCounters> = struct("FreeSpaceCounters", {
  freeBlocks: u53,
  extentCount: u53,
  cursor: u64,
});

/** Counters of an empty tree. */
export const NO_FREE_SPACE: FreeSpaceCounters = { freeBlocks: 0, extentCount: 0, cursor: 0n };

/** Free space at one moment within one commit, for {@link FreeSpace.restore}; opaque. */
export interface FreeSpaceSnapshot {
  readonly tree: TreeSnapshot;
  readonly counters: FreeSpaceCounters;
  readonly unsettled: UnsettledSnapshot;
  readonly wholeBlocks: number | undefined;
}

/** A free extent and the run of it that an allocation would get. */
interface Candidate {
  readonly extent: Extent;
  readonly run: Extent;
}

const checkBlocks = integerIn(1, Number.MAX_SAFE_INTEGER);

const checkKeptRun = integerIn(0, Number.MAX_SAFE_INTEGER);

/** An allocator of the blocks within some bounds. */
export class FreeSpace {
  readonly #tree: BTree;
  #bounds: Extent;
  readonly #unsettled: UnsettledBlocks = new UnsettledBlocks();
  readonly #chunkBlocks: number;
  #counters: FreeSpaceCounters;
  /** Blocks of whole free chunks; undefined until somebody asks. */
  #wholeBlocks: number | undefined;
  #spared: ExtentSet = new ExtentSet();
  /** False while an allocation may also take spared blocks, which are free but still needed by a reader. */
  #isSparing = true;
  #isAwaitingSpared = false;
  readonly #changes: Mutex = new Mutex();
  /** The changes that were called and have not ended. */
  #pendingCount = 0;

  /**
   * @param tree - The tree of a committed record; no other code may change it.
   * @param bounds - The blocks of the volume that are managed here; anything else is refused.
   * @param counters - The counters of the same record; {@link NO_FREE_SPACE} for an empty tree.
   * @param chunkBlocks - Blocks are handed out in chunks of this many blocks.
   */
  constructor(tree: BTree, bounds: Extent, counters: FreeSpaceCounters, chunkBlocks = 1) {
    checkExtent(bounds);
    this.#chunkBlocks = chunkBlocks;
    this.#tree = tree;
    this.#bounds = bounds;
    this.#counters = counters;
  }

  /**
   * An allocator that stores nothing, with all blocks of `bounds` free and allocatable.
   *
   * @throws {@link ExtentError} `ERR_HOLDFAST_EXTENT_INVALID` when `bounds` is not a valid extent.
   */
  static async inMemory(bounds: Extent): Promise<FreeSpace> {
    const free = new FreeSpace(BTree.inMemory(), bounds, NO_FREE_SPACE);
    await free.add(bounds);
    free.commitStarted();
    free.commitDone();
    return free;
  }

  /** The counters that the record of the commit being prepared stores beside the tree's root. */
  get counters(): FreeSpaceCounters {
    return this.#counters;
  }

  /** Changes which blocks are managed here. New ones are not free before they are added; {@link restore} does not undo this. */
  manage(bounds: Extent): void {
    checkExtent(bounds);
    this.#bounds = bounds;
  }

  /**
   * Replaces the set of spared blocks: those that readers still need, and that are allocated last. They need not be
   * free.
   */
  spare(blocks: ExtentSet): void {
    this.#spared = blocks.clone();
  }

  /**
   * Set this while a new server does not know yet which free blocks readers still need. Allocations then try the
   * allocator's cursor first, which the previous server has left at a run without such blocks.
   */
  awaitSpared(isAwaiting: boolean): void {
    this.#isAwaitingSpared = isAwaiting;
  }

  /**
   * Moves the cursor to a run without spared blocks, where the next server will start to allocate. Call it before the
   * {@link counters} go into a commit record.
   */
  async aimCursor(): Promise<void> {
    if (this.#spared.blockCount === 0 || this.#isAwaitingSpared) return;
    const longest = await this.#find(this.#bounds.lengthBlocks + 1, this.#chunkBlocks);
    if (longest !== undefined) this.#counters = { ...this.#counters, cursor: longest.run.start };
  }

  /** Spared blocks, whether or not they are free. */
  get sparedBlocks(): number {
    return this.#spared.blockCount;
  }

  /** True if any block of `extent` is spared. */
  isSpared(extent: Extent): boolean {
    return this.#spared.overlaps(extent);
  }

  /** True if a run of `blocks` can be handed out that has no spared block. */
  async hasUnsparedRun(blocks: number): Promise<boolean> {
    checkBlocks("blocks", blocks);
    return ((await this.#find(blocks, this.#chunkBlocks))?.run.lengthBlocks ?? 0) >= blocks;
  }

  /** Free blocks, the unsettled included. */
  get freeBlocks(): number {
    return this.#counters.freeBlocks;
  }

  /** Free blocks that become allocatable only with a commit. */
  get unsettledBlocks(): number {
    return this.#unsettled.blockCount;
  }

  /**
   * The number of blocks in completely free chunks, including the unsettled blocks. The first call reads the free
   * extents that contain a chunk; from then on the number is kept up to date.
   */
  async wholeBlocks(): Promise<number> {
    if (this.#wholeBlocks !== undefined) return this.#wholeBlocks;
    let blocks = 0;
    const range = { from: lengthKey(this.#chunkBlocks, 0n), to: lengthKey(Number(LAST_BLOCK), LAST_BLOCK) };
    for await (const entry of this.#tree.scan(range)) {
      const extent = extentByLength(entry);
      if (extent !== undefined) blocks += wholeChunks(extent, this.#chunkBlocks)?.lengthBlocks ?? 0;
    }
    this.#wholeBlocks = blocks;
    return blocks;
  }

  /**
   * Takes blocks out of free space. They may be used once the commit that takes them is recorded.
   *
   * @param blocks - How many are wanted, at least 1.
   * @param keptRunBlocks - The last free extent of this many blocks is not made shorter while there are others.
   * @param runBlocks - A run of this many blocks is preferred to a longer one with spared blocks.
   * @returns An extent of at most that length, in whole chunks: callers use the length they got. Undefined when nothing is
   * settled and free; then a commit may help.
   * @throws RangeError when `blocks` is no positive integer; whatever reading the tree throws.
   */
  async allocate(blocks: number, keptRunBlocks = 0, runBlocks: number = blocks): Promise<Extent | undefined> {
    checkBlocks("blocks", blocks);
    checkKeptRun("keptRunBlocks", keptRunBlocks);
    return await this.#atomically(async () => {
      const wanted = Math.ceil(blocks / this.#chunkBlocks) * this.#chunkBlocks;
      const choose = (): Promise<Candidate | undefined> => this.#choose({ blocks, wanted, keptRunBlocks });
      let found = await choose();
      const enoughBlocks = Math.min(wanted, Math.max(runBlocks, this.#chunkBlocks));
      if (this.#spared.blockCount > 0 && (found?.run.lengthBlocks ?? 0) < enoughBlocks)
        found = longer(found, await this.#amongSpared(choose));
      if (found === undefined) return undefined;
      const run = { start: found.run.start, lengthBlocks: Math.min(found.run.lengthBlocks, wanted) };
      await this.#cut(found.extent, run);
      const end = extentEnd(run);
      const cursor = end < extentEnd(this.#bounds) ? end : this.#bounds.start;
      this.#counters = { ...this.#counters, cursor };
      return run;
    });
  }

  /**
   * Allocates blocks that do not form a whole chunk.
   * Use it for short-lived data that is written soon, when whole chunks are reserved for other uses.
   *
   * @param blocks - How many are wanted, at least 1.
   * @param leastBlocks - Fewer than these are of no use.
   * @returns The longest such run, cut to what is wanted; undefined when there is none.
   */
  async allocateSplinter(blocks: number, leastBlocks: number): Promise<Extent | undefined> {
    checkBlocks("blocks", blocks);
    checkBlocks("leastBlocks", leastBlocks);
    return await this.#atomically(async () => {
      const longest = 2 * this.#chunkBlocks - 1;
      const range = { from: lengthKey(leastBlocks, 0n), to: lengthKey(longest, LAST_BLOCK), reverse: true };
      for await (const entry of this.#tree.scan(range)) {
        const extent = extentByLength(entry);
        if (extent === undefined || wholeChunks(extent, this.#chunkBlocks) !== undefined) continue;
        const run = this.#unsettled.gapsIn(extent).find(({ lengthBlocks }) => lengthBlocks >= leastBlocks);
        if (run === undefined) continue;
        const taken = { start: run.start, lengthBlocks: Math.min(run.lengthBlocks, blocks) };
        await this.#cut(extent, taken);
        return taken;
      }
      return undefined;
    });
  }

  /**
   * Allocates the free remainder of a chunk whose other part the requester already holds.
   *
   * @param neighbours - The extents that the requester holds.
   * @returns The longest such rest; undefined when there is none.
   */
  async allocateRest(neighbours: readonly Extent[]): Promise<Extent | undefined> {
    // Adjacent extents of the requester are joined, because it may have got its part of a chunk (the unit of
    // allocation) in several grants.
    const joined = new ExtentSet(neighbours);
    return await this.#atomically(async () => {
      let best: Candidate | undefined;
      for (const neighbour of joined.extents()) {
        const end = extentEnd(neighbour);
        const behind = extentByStart(await this.#tree.floor(startKey(end)));
        if (behind?.start === end) best = longer(best, this.#rest(behind, neighbour));
        const before = extentByStart(await this.#tree.floor(startKey(neighbour.start)));
        if (before !== undefined && extentEnd(before) === neighbour.start)
          best = longer(best, this.#rest(before, neighbour));
      }
      if (best !== undefined) await this.#cut(best.extent, best.run);
      return best?.run;
    });
  }

  /**
   * The longest run of blocks within `range` that is free and may be allocated now; undefined if there is none. The
   * caller can take it with {@link remove}. The range should be short, because it is scanned.
   */
  async longestWithin(range: Extent): Promise<Extent | undefined> {
    checkExtent(range);
    const [start, end] = [range.start, extentEnd(range)];
    let best: Candidate | undefined;
    for await (const entry of this.#tree.scan({
      from: startKey(0n),
      to: startKey(end - 1n),
      reverse: true,
    })) {
      const extent = extentByStart(entry);
      if (extent === undefined || extentEnd(extent) <= start) break;
      const part = extentBetween(
        extent.start > start ? extent.start : start,
        extentEnd(extent) < end ? extentEnd(extent) : end,
      );
      for (const run of this.#runsIn(part)) best = longer(best, { extent, run });
    }
    return best?.run;
  }

  /**
   * Gives blocks back; they are allocatable after the commit being prepared.
   *
   * @throws {@link ExtentError} `ERR_HOLDFAST_EXTENT_INVALID` outside the bounds, `ERR_HOLDFAST_EXTENT_OVERLAP` when
   * a block is free already; whatever reading the tree throws.
   */
  add(given: Extent): Promise<void> {
    return this.#change(given, async (extent) => {
      const left = extentByStart(await this.#tree.floor(startKey(extentEnd(extent) - 1n)));
      if (left !== undefined && extentEnd(left) > extent.start)
        throw new ExtentError(
          "ERR_HOLDFAST_EXTENT_OVERLAP",
          extent,
          `is already free, from block ${left.start} on`,
        );
      const right = extentByStart(await this.#tree.ceiling(startKey(extentEnd(extent))));
      let union = extent;
      if (left !== undefined && extentEnd(left) === extent.start) {
        await this.#delete(left);
        union = extentBetween(left.start, extentEnd(union));
      }
      if (right !== undefined && right.start === extentEnd(extent)) {
        await this.#delete(right);
        union = extentBetween(union.start, extentEnd(right));
      }
      await this.#insert(union);
      this.#unsettled.add(extent);
    });
  }

  /**
   * Takes exactly these blocks out of free space.
   *
   * @throws {@link ExtentError} `ERR_HOLDFAST_EXTENT_ABSENT` when one of them is not free, or not settled;
   * `ERR_HOLDFAST_EXTENT_INVALID`; whatever reading the tree throws.
   */
  remove(given: Extent): Promise<void> {
    return this.#change(given, async (extent) => {
      const outer = extentByStart(await this.#tree.floor(startKey(extent.start)));
      if (outer === undefined || !extentCovers(outer, extent))
        throw new ExtentError("ERR_HOLDFAST_EXTENT_ABSENT", extent, "is not free, in whole or in part");
      if (this.#unsettled.overlaps(extent))
        throw new ExtentError("ERR_HOLDFAST_EXTENT_ABSENT", extent, "is free, but waits for a commit");
      await this.#cut(outer, extent);
    });
  }

  /** The extent is copied at the call, because the caller may reuse its object while the change waits for the mutex. */
  #change(given: Extent, change: (extent: Extent) => Promise<void>): Promise<void> {
    const extent = typeof given === "object" && given !== null ? { ...given } : given;
    return this.#atomically(() => {
      checkExtent(extent, this.#bounds);
      return change(extent);
    });
  }

  /** Reports that the tree is flushed and its root is being recorded. Later changes belong to the next commit. */
  commitStarted(): void {
    this.#unsettled.commitStarted();
  }

  /** Reports that the record is durable. Blocks that were freed before {@link commitStarted} can now be allocated. */
  commitDone(): void {
    this.#unsettled.commitDone();
  }

  /** Captures the current state in O(1), so that it can be restored within the same commit. */
  snapshot(): FreeSpaceSnapshot {
    return {
      tree: this.#tree.snapshot(),
      counters: this.#counters,
      unsettled: this.#unsettled.snapshot(),
      wholeBlocks: this.#wholeBlocks,
    };
  }

  /** Restores the state of a snapshot, including the tree, in O(1). No commit may have started since the snapshot. */
  restore(snapshot: FreeSpaceSnapshot): void {
    invariant(this.#pendingCount === 0, "free space is not restored in the middle of an operation");
    this.#unsettled.restore(snapshot.unsettled);
    this.#tree.restore(snapshot.tree);
    this.#counters = snapshot.counters;
    this.#wholeBlocks = snapshot.wholeBlocks;
  }

  /** The free extents in the order of their blocks, the unsettled included. */
  async *extents(): AsyncGenerator<Extent, void, void> {
    for await (const entry of this.#tree.scan({ from: startKey(0n), to: startKey(LAST_BLOCK) })) {
      const extent = extentByStart(entry);
      if (extent !== undefined) yield extent;
    }
  }

  /**
   * Reads everything and checks that both orders and the counters agree.
   *
   * @throws {@link FreeSpaceCorruptError} `ERR_HOLDFAST_FREE_SPACE_CORRUPT`
   */
  verify(): Promise<void> {
    return this.#atomically(() => this.#verify());
  }

  async #verify(): Promise<void> {
    let [freeBlocks, extentCount, lengthCount, end] = [0, 0, 0, this.#bounds.start - 1n];
    for await (const entry of this.#tree.scan()) {
      const extent = extentByStart(entry);
      if (extent === undefined) {
        if (extentByLength(entry) === undefined)
          throw new FreeSpaceCorruptError("an entry belongs to neither index");
        lengthCount += 1;
        continue;
      }
      const where = `the extent at ${extent.start}`;
      if (extent.start <= end) throw new FreeSpaceCorruptError(`${where} overlaps or touches the one before`);
      if (!extentCovers(this.#bounds, extent)) throw new FreeSpaceCorruptError(`${where} is out of bounds`);
      if ((await this.#tree.get(lengthKey(extent.lengthBlocks, extent.start))) === undefined)
        throw new FreeSpaceCorruptError(`${where} is missing from the index by length`);
      freeBlocks += extent.lengthBlocks;
      extentCount += 1;
      end = extentEnd(extent);
    }
    if (lengthCount !== extentCount)
      throw new FreeSpaceCorruptError(`${extentCount} extents by start, ${lengthCount} by length`);
    const counted = this.#counters;
    if (extentCount !== counted.extentCount || freeBlocks !== counted.freeBlocks) {
      const said = `counted ${counted.freeBlocks} in ${counted.extentCount}`;
      throw new FreeSpaceCorruptError(`${freeBlocks} blocks in ${extentCount} extents, ${said}`);
    }
  }

  /**
   * Chooses the free blocks for an allocation.
   *
   * @param wish - `blocks` is the requested length, and `wanted` is that length in whole chunks.
   */
  async #choose(
    wish: Readonly<Record<"blocks" | "wanted" | "keptRunBlocks", number>>,
  ): Promise<Candidate | undefined> {
    const { blocks, wanted, keptRunBlocks } = wish;
    const chunk = this.#chunkBlocks;
    const first =
      (this.#isAwaitingSpared ? await this.#atCursor(wanted) : undefined) ??
      (await this.#find(wanted, chunk)) ??
      (chunk > 1 ? await this.#find(blocks, 1) : undefined);
    if (first === undefined || !(await this.#isLastLong(first.extent, wanted, keptRunBlocks))) return first;
    return await this.#beside(first, wanted, keptRunBlocks);
  }

  async #amongSpared<T>(search: () => Promise<T>): Promise<T> {
    this.#isSparing = false;
    try {
      return await search();
    } finally {
      this.#isSparing = true;
    }
  }

  /** The parts of a free extent that may be handed out, in order. */
  #runsIn(extent: Extent): readonly Extent[] {
    const settled = this.#unsettled.gapsIn(extent);
    if (!this.#isSparing || this.#spared.blockCount === 0) return settled;
    return settled.flatMap((run) => this.#spared.gapsIn(run));
  }

  /**
   * A free run of at least `blocks` blocks at or after the allocator's cursor, within the free extent that contains the
   * cursor; undefined if there is none.
   */
  async #atCursor(blocks: number): Promise<Candidate | undefined> {
    const { cursor } = this.#counters;
    const extent = extentByStart(await this.#tree.floor(startKey(cursor)));
    const found = this.#candidate(extent, blocks, this.#chunkBlocks);
    return found !== undefined && found.run.start >= cursor && found.run.lengthBlocks >= blocks
      ? found
      : undefined;
  }

  /**
   * Finds the smallest free extent that has a run of `blocks` blocks which may be allocated now. If there is none, it
   * returns the longest run that may be.
   */
  async #find(blocks: number, chunk: number): Promise<Candidate | undefined> {
    let best: Candidate | undefined;
    const first = await this.#firstStart();
    let shortest = extentByLength(await this.#tree.ceiling(lengthKey(blocks, 0n)));
    while (shortest !== undefined) {
      const { lengthBlocks } = shortest;
      for (const [from, to] of [[first, LAST_BLOCK] as const, [0n, first - 1n] as const]) {
        if (to < from) continue;
        const range = { from: lengthKey(lengthBlocks, from), to: lengthKey(lengthBlocks, to) };
        for await (const entry of this.#tree.scan(range)) {
          best = longer(best, this.#candidate(extentByLength(entry), blocks, chunk));
          if (best !== undefined && best.run.lengthBlocks >= blocks) return best;
        }
      }
      shortest = extentByLength(await this.#tree.ceiling(lengthKey(lengthBlocks + 1, 0n)));
    }
    const shorter = { from: lengthKey(0, 0n), to: lengthKey(blocks - 1, LAST_BLOCK), reverse: true };
    for await (const entry of this.#tree.scan(shorter)) {
      const extent = extentByLength(entry);
      if (extent === undefined || extent.lengthBlocks <= (best?.run.lengthBlocks ?? 0)) break;
      best = longer(best, this.#candidate(extent, blocks, chunk));
    }
    return best;
  }

  /** True if taking `wanted` blocks from this extent might leave no free extent of `keptBlocks` blocks. */
  async #isLastLong(extent: Extent, wanted: number, keptBlocks: number): Promise<boolean> {
    if (keptBlocks === 0 || extent.lengthBlocks < keptBlocks) return false;
    if (extent.lengthBlocks - wanted >= 2 * keptBlocks) return false;
    let count = 0;
    const long = { from: lengthKey(keptBlocks, 0n), to: lengthKey(Number(LAST_BLOCK), LAST_BLOCK) };
    for await (const _ of this.#tree.scan(long)) {
      count += 1;
      if (count > 1) return false;
    }
    return true;
  }

  /**
   * Chooses blocks to allocate without using up the only free extent that still has `keptBlocks` blocks. It takes
   * either what that extent has beyond `keptBlocks`, from its start, or a run of a shorter extent if that run is
   * longer.
   */
  async #beside(last: Candidate, wanted: number, keptBlocks: number): Promise<Candidate> {
    const { extent } = last;
    const chunk = this.#chunkBlocks;
    const end = extentEnd(extent) - BigInt(keptBlocks);
    const [gap] = this.#runsIn(extent);
    const surplus =
      gap !== undefined && end > gap.start ? wholeChunks(extentBetween(gap.start, end), chunk) : undefined;
    const isSettled = gap !== undefined && surplus !== undefined && extentCovers(gap, surplus);
    let best: Candidate | undefined = isSettled ? { extent, run: surplus } : undefined;
    const shorter = { from: lengthKey(0, 0n), to: lengthKey(keptBlocks - 1, LAST_BLOCK), reverse: true };
    for await (const entry of this.#tree.scan(shorter)) {
      const other = extentByLength(entry);
      const isEnough = (best?.run.lengthBlocks ?? 0) >= Math.min(wanted, other?.lengthBlocks ?? 0);
      if (other === undefined || isEnough) break;
      best = longer(best, this.#candidate(other, wanted, chunk));
    }
    return best ?? last;
  }

  /** Start of the free extent that the cursor is in; the cursor itself when it is in none. */
  async #firstStart(): Promise<bigint> {
    const { cursor } = this.#counters;
    const extent = extentByStart(await this.#tree.floor(startKey(cursor)));
    return extent !== undefined && extentEnd(extent) > cursor ? extent.start : cursor;
  }

  /**
   * The best run of blocks within a free extent that may be allocated now. A run of the wanted length from the
   * allocator's cursor on is preferred, then any run of that length, then the longest run.
   */
  #candidate(extent: Extent | undefined, blocks: number, chunk: number): Candidate | undefined {
    if (extent === undefined) return undefined;
    const { cursor } = this.#counters;
    let best: Extent | undefined;
    for (const gap of this.#runsIn(extent)) {
      const run = wholeChunks(gap, chunk);
      if (run === undefined) continue;
      const end = extentEnd(run);
      const behind =
        cursor > run.start && cursor < end ? wholeChunks(extentBetween(cursor, end), chunk) : run;
      if (behind !== undefined && behind.start >= cursor && behind.lengthBlocks >= blocks)
        return { extent, run: behind };
      const isLonger = best === undefined || run.lengthBlocks > best.lengthBlocks;
      if (isLonger && (best === undefined || best.lengthBlocks < blocks)) best = run;
    }
    return best === undefined ? undefined : { extent, run: best };
  }

  /**
   * If `neighbour` covers one part of a chunk (the unit of allocation), and the adjacent free `extent` covers the
   * remainder, returns that remainder.
   */
  #rest(extent: Extent, neighbour: Extent): Candidate | undefined {
    const chunk = BigInt(this.#chunkBlocks);
    const isBehind = extent.start > neighbour.start;
    const border = isBehind ? extent.start : neighbour.start;
    const start = (border / chunk) * chunk;
    const end = start + chunk;
    const run = isBehind ? extentBetween(border, end) : extentBetween(start, border);
    const isWhole = isBehind ? neighbour.start <= start : extentEnd(neighbour) >= end;
    if (start === border || !isWhole || !extentCovers(extent, run) || this.#unsettled.overlaps(run))
      return undefined;
    return { extent, run };
  }

  async #cut(outer: Extent, inner: Extent): Promise<void> {
    invariant(extentCovers(outer, inner), "only free blocks are handed out");
    invariant(!this.#unsettled.overlaps(inner), "a freed block is handed out only after its commit");
    await this.#delete(outer);
    if (outer.start < inner.start) await this.#insert(extentBetween(outer.start, inner.start));
    if (extentEnd(inner) < extentEnd(outer))
      await this.#insert(extentBetween(extentEnd(inner), extentEnd(outer)));
  }

  // The counts of free blocks and extents change only in `#insert` and `#delete`.

  async #insert(extent: Extent): Promise<void> {
    await this.#tree.put(startKey(extent.start), startValue(extent));
    await this.#tree.put(lengthKey(extent.lengthBlocks, extent.start), NO_VALUE);
    this.#count(extent, 1);
  }

  async #delete(extent: Extent): Promise<void> {
    const isByStart = await this.#tree.delete(startKey(extent.start));
    const isByLength = await this.#tree.delete(lengthKey(extent.lengthBlocks, extent.start));
    if (!isByStart || !isByLength)
      throw new FreeSpaceCorruptError(`the extent at ${extent.start} is in only one of the two indexes`);
    this.#count(extent, -1);
  }

  #count(extent: Extent, sign: 1 | -1): void {
    const freeBlocks = this.#counters.freeBlocks + sign * extent.lengthBlocks;
    const extentCount = this.#counters.extentCount + sign;
    if (freeBlocks < 0 || extentCount < 0)
      throw new FreeSpaceCorruptError("the counters are lower than the contents of the tree");
    this.#counters = { ...this.#counters, freeBlocks, extentCount };
    if (this.#wholeBlocks !== undefined)
      this.#wholeBlocks += sign * (wholeChunks(extent, this.#chunkBlocks)?.lengthBlocks ?? 0);
  }

  #atomically<T>(change: () => Promise<T>): Promise<T> {
    this.#pendingCount += 1;
    return this.#changes.run(() => this.#undoneOnError(change));
  }

  async #undoneOnError<T>(change: () => Promise<T>): Promise<T> {
    const [tree, counters, wholeBlocks] = [this.#tree.snapshot(), this.#counters, this.#wholeBlocks];
    try {
      return await change();
    } catch (error) {
      this.#tree.restore(tree);
      this.#counters = counters;
      this.#wholeBlocks = wholeBlocks;
      throw error;
    } finally {
      this.#pendingCount -= 1;
    }
  }
}

function longer(a: Candidate | undefined, b: Candidate | undefined): Candidate | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return b.run.lengthBlocks > a.run.lengthBlocks ? b : a;
}
