/* Finds, in a committed state, the blocks that nothing reaches and that no process can write to. It only reads. */
import { type Extent, ExtentSet, FreeSpace, quarantineEntry } from "@holdfast/alloc-extent/internal";
import { BTree, type NodeReader } from "@holdfast/btree";
import type { OrphanedGrant, VolumeState } from "./volume-state.ts";

/** A committed state, and what is known of its writers. */
export interface UnusedBlockRunsSource {
  /** The state, with the grants of its server among the orphans. */
  readonly state: VolumeState;
  readonly nodes: NodeReader;
  /** The blocks that belong to extents. */
  readonly data: Extent;
  /** Processes that can never write again. */
  readonly dead: ReadonlySet<bigint>;
}

/** When a search may stop: it has `blocks` blocks in runs of at least `runBlocks`. */
export interface BlockRunsWish {
  readonly blocks: number;
  readonly runBlocks: number;
}

/**
 * Unused runs, the longest first. Free blocks are preferred to those of dead processes, which take a walk through the branches of all trees.
 *
 * @throws {@link BlockError} when a tree cannot be read.
 */
export async function unusedBlockRuns(
  source: UnusedBlockRunsSource,
  wish: BlockRunsWish,
): Promise<readonly Extent[]> {
  const found = new ExtentSet();
  let longBlocks = 0;
  for await (const run of candidates(source)) {
    for (const part of found.gapsIn(run)) {
      found.add(part);
      if (part.lengthBlocks >= wish.runBlocks) longBlocks += part.lengthBlocks;
    }
    if (longBlocks >= wish.blocks) break;
  }
  return [...found.extents()].toSorted((a, b) => b.lengthBlocks - a.lengthBlocks);
}

/** True if no write to an orphan can arrive any more. The first record of a generation has the writer 0, which is no process. */
export function isAbandoned({ owner, isDrained }: OrphanedGrant, dead: ReadonlySet<bigint>): boolean {
  return isDrained || owner === 0n || dead.has(owner);
}

/** The blocks of all nodes of a state's trees. @throws {@link BlockError} */
export async function reachedBy(state: VolumeState, nodes: NodeReader): Promise<ExtentSet> {
  const { freeRoot, manifestRoot, membersRoot, quarantineRoot, objectsRoot, datasetsRoot } = state;
  const blocks: bigint[] = [];
  for (const root of [freeRoot, manifestRoot, membersRoot, quarantineRoot, objectsRoot, datasetsRoot])
    for await (const block of new BTree(root, nodes).reachedBlocks()) blocks.push(block);
  return new ExtentSet(blocks.sort((a, b) => (a < b ? -1 : 1)).map((start) => ({ start, lengthBlocks: 1 })));
}

async function* candidates({ state, nodes, data, dead }: UnusedBlockRunsSource): AsyncGenerator<Extent> {
  // An orphan may have been borrowed from either tree (S3).
  const orphans = new ExtentSet(state.orphans);
  for await (const extent of new FreeSpace(new BTree(state.freeRoot, nodes), data, state.free).extents())
    yield* orphans.gapsIn(extent);
  const reached = await reachedBy(state, nodes);
  for await (const entry of new BTree(state.quarantineRoot, nodes).scan()) {
    const { owner, extent } = quarantineEntry(entry);
    if (owner === 0n || dead.has(owner))
      for (const part of orphans.gapsIn(extent)) yield* reached.gapsIn(part);
  }
  for (const { start, lengthBlocks } of state.orphans.filter((orphan) => isAbandoned(orphan, dead)))
    yield* reached.gapsIn({ start, lengthBlocks });
}
