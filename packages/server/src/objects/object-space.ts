/*
 * The part of a volume that objects may take.
 *
 * Objects leave a margin of whole chunks above all reserves, so items can be written on a volume that is full of objects (O10). Their data
 * stops at the margin. Their tree may use half of it, so that data which was written can still be named. Small objects share chunks with
 * each other only: an object in the unused part of a segment's chunk would keep compaction from freeing that chunk.
 */
import { type Extent, MEMBER_GRANT_BLOCKS_MAX } from "@holdfast/alloc-extent";
import { HoldfastError } from "@holdfast/environment";
import type { TakeObjectBlocksRequest } from "@holdfast/object-store";
import { CHUNK_BLOCKS } from "@holdfast/segment/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import type { CoreContext } from "../core-context.ts";
import type { ObjectListener } from "./object-change.ts";
import { hasObjects } from "./tree/object-tree.ts";

/** The number of shared chunks that are searched before a small request splits a whole chunk, and before a request is refused. */
const SEARCHED_CHUNKS = 64;
const SEARCHED_CHUNKS_MAX = 4096;

/** Times that caches are asked to shrink for one shortage. Evicting small objects may free no whole chunk at first. */
const SHRINK_ROUNDS_MAX = 64;

type Context = Pick<CoreContext, "committer" | "compactor" | "sizes" | "log">;

/** The space of objects at one server. */
export class ObjectSpace {
  readonly #context: Context;
  readonly #listeners: readonly ObjectListener[];
  #shrinking: Promise<boolean> | undefined;

  constructor(context: Context, listeners: readonly ObjectListener[]) {
    this.#context = context;
    this.#listeners = listeners;
  }

  /** Blocks of whole chunks that objects may take now. */
  async roomBlocks(trees: VolumeTrees): Promise<number> {
    const blocks = Math.max(0, await this.#aboveMargin(trees));
    return blocks - (blocks % CHUNK_BLOCKS);
  }

  /** Takes free blocks for data. @throws `NoSpaceError` */
  async take(trees: VolumeTrees, { blocks: wanted, leastBlocks }: TakeObjectBlocksRequest): Promise<Extent> {
    if (wanted < 1) throw new RangeError("a grant has at least one block");
    const blocks = Math.min(wanted, MEMBER_GRANT_BLOCKS_MAX);
    const fitting = await takeRest(trees, { blocks, leastBlocks: blocks, chunksMax: SEARCHED_CHUNKS });
    if (fitting !== undefined) return fitting;
    const roomBlocks = await this.roomBlocks(trees);
    const extent =
      roomBlocks > 0
        ? await trees.take(Math.min(blocks, roomBlocks), "objects", CHUNK_BLOCKS)
        : await takeRest(trees, { blocks, leastBlocks, chunksMax: SEARCHED_CHUNKS_MAX });
    if (extent === undefined) throw trees.noSpace(blocks, "objects");
    return extent;
  }

  /** @throws `NoSpaceError` when the objects tree may not grow. */
  async checkGrowth(trees: VolumeTrees): Promise<void> {
    if (!(await this.mayGrow(trees))) throw trees.noSpace(1, "names of objects");
  }

  /** False if {@link checkGrowth} would refuse. */
  async mayGrow(trees: VolumeTrees): Promise<boolean> {
    return (await this.#aboveMargin(trees)) >= -this.#marginBlocks / 2;
  }

  /** Has caches evict until the margin is free again. True if that freed blocks. Concurrent calls share one run. */
  shrinkCaches(): Promise<boolean> {
    this.#shrinking ??= this.#shrink()
      .catch((error: unknown) => this.#shrinkFailed(error))
      .finally(() => {
        this.#shrinking = undefined;
      });
    return this.#shrinking;
  }

  async #shrink(): Promise<boolean> {
    const { committer, sizes } = this.#context;
    if (!hasObjects(committer.committed)) return false;
    const freeBefore = committer.committed.free.freeBlocks;
    for (let round = 0; round < SHRINK_ROUNDS_MAX; round += 1) {
      const spareBlocks = await committer.read((trees) => this.#aboveMargin(trees));
      // The first round also serves a request that needs more than the margin, or one long run.
      if (round > 0 && spareBlocks >= CHUNK_BLOCKS) return true;
      const blocks = sizes.pool.refillBlocks + Math.max(0, -spareBlocks);
      const evicted = await Promise.all(this.#listeners.map(async (listener) => listener.shrink?.(blocks)));
      if (!evicted.includes(true)) break;
    }
    return committer.committed.free.freeBlocks > freeBefore;
  }

  /** Items that wait for space must not fail with a fault of the objects tree: compaction may still help them. */
  #shrinkFailed(error: unknown): false {
    const { committer, log } = this.#context;
    if (committer.isStopped || !(error instanceof HoldfastError)) throw error;
    log.warn({ event: "objects.freeing-waits", err: error }, "caches could not shrink");
    return false;
  }

  /**
   * The margin that objects leave free. It includes `scarceBlocks`, below which compaction would rewrite in vain, and one grant for the
   * tree's growth.
   */
  get #marginBlocks(): number {
    const { compactor, sizes } = this.#context;
    return Math.ceil(compactor.scarceBlocks) + sizes.pool.refillBlocks + sizes.grantBlocks;
  }

  async #aboveMargin(trees: VolumeTrees): Promise<number> {
    return (await trees.free.wholeBlocks()) - this.#context.sizes.kept.data - this.#marginBlocks;
  }
}

/** Takes free blocks in a chunk that already holds objects. */
async function takeRest(
  trees: VolumeTrees,
  {
    blocks,
    leastBlocks,
    chunksMax,
  }: { readonly blocks: number; readonly leastBlocks: number; readonly chunksMax: number },
): Promise<Extent | undefined> {
  if (leastBlocks >= CHUNK_BLOCKS) return undefined;
  let count = 0;
  for await (const { chunk, ownedBlocks } of trees.objects.ledger.sharedChunks()) {
    count += 1;
    if (count > chunksMax) break;
    if (CHUNK_BLOCKS - ownedBlocks < leastBlocks) continue;
    const rest = await trees.free.longestWithin(chunk);
    if (rest === undefined || rest.lengthBlocks < leastBlocks) continue;
    const taken = { start: rest.start, lengthBlocks: Math.min(blocks, rest.lengthBlocks) };
    await trees.free.remove(taken);
    return taken;
  }
  return undefined;
}
