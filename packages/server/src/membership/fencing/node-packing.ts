/*
 * Moves retained nodes out of chunks that hold few of them, so that the next sweep frees these chunks whole.
 *
 * Most leaves of the objects tree never change again. Each short reign would leave a few in a chunk of their own, and a shell loop that puts
 * small files would use up all whole chunks of a volume. A moved node is an ordinary change of its tree, so packing may stop anywhere.
 */
import { extentEnd } from "@holdfast/alloc-extent/internal";
import { HoldfastError, type Logger } from "@holdfast/environment";
import { CHUNK_BLOCKS } from "@holdfast/segment/internal";
import type { Committer } from "../../commits/committer.ts";
import { NOBODY, type VolumeTrees } from "../../commits/volume-trees.ts";

/** Sparse chunks that are tolerated, so that most reigns move nothing. */
const SPARSE_CHUNKS_MAX = 3;

/**
 * The most nodes that a chunk may hold to count as sparse. The second limit applies when the volume has no room for a copy of the
 * retained nodes.
 */
const SPARSE_NODES = CHUNK_BLOCKS / 2;
const SPARSE_NODES_WHEN_FULL = CHUNK_BLOCKS - 2;

/** The most nodes that are moved in one round, and in one change. Other changes wait while a change reads its nodes. */
const NODES_PER_ROUND = 4096;
const NODES_PER_CHANGE = 128;

/** Makes one round of packing. `reached` is {@link VolumeTrees.reachedElsewhere}. False if nothing was gained. */
export async function packNodes(
  { committer, log }: { readonly committer: Committer; readonly log: Logger },
  reached: readonly bigint[],
): Promise<boolean> {
  try {
    const moves = await committer.read(async (trees) => trees.movesOf(await scatteredNodes(trees, reached)));
    for (let done = 0; done < moves.length;) {
      await committer.mutate(async (trees) => {
        for (const move of moves.slice(done, done + NODES_PER_CHANGE)) {
          await move();
          done += 1;
          if (trees.isCrowded) break;
        }
      });
    }
    return moves.length > 0;
  } catch (error) {
    // A damaged leaf, or a lack of space, must not end each reign that tries to move it.
    if (committer.isStopped || !(error instanceof HoldfastError)) throw error;
    log.warn({ event: "metadata.packing-failed", err: error }, "scattered metadata stays where it is");
    return false;
  }
}

/** The blocks of the nodes to move, from the sparsest chunks. */
async function scatteredNodes(trees: VolumeTrees, reached: readonly bigint[]): Promise<ReadonlySet<bigint>> {
  const isFull = (await trees.roomFor("data")) < trees.state.retained.blocks;
  const sparse = [...(await retainedByChunk(trees, reached)).values()]
    .filter(({ length }) => length <= (isFull ? SPARSE_NODES_WHEN_FULL : SPARSE_NODES))
    .sort((a, b) => a.length - b.length);
  const blocks = new Set<bigint>();
  if (sparse.length <= SPARSE_CHUNKS_MAX) return blocks;
  // The copies take their blocks before the originals are freed.
  const countMax = Math.min(NODES_PER_ROUND, (await trees.roomFor("rewrite")) / 2);
  for (const nodes of sparse) {
    if (blocks.size + nodes.length > countMax) break;
    for (const node of nodes) blocks.add(node);
  }
  return blocks;
}

/** Nodes whose server may still write are left out: moving them would free nothing. */
async function retainedByChunk(
  trees: VolumeTrees,
  reached: readonly bigint[],
): Promise<ReadonlyMap<bigint, readonly bigint[]>> {
  const chunks = new Map<bigint, bigint[]>();
  const retained = trees.quarantined(NOBODY);
  let entry = await retained.next();
  for (const block of reached) {
    while (entry.done !== true && extentEnd(entry.value.extent) <= block) entry = await retained.next();
    if (entry.done === true) break;
    if (block < entry.value.extent.start) continue;
    const chunk = block / BigInt(CHUNK_BLOCKS);
    chunks.getOrInsert(chunk, []).push(block);
  }
  return chunks;
}
