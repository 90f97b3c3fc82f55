import type { BlockRef } from "@holdfast/wire-format";
import { equalBytes } from "@holdfast/wire-format/stable";
import type { TreeNode } from "./node.ts";

/** Nodes that a tree of its own keeps in memory when it is given no cache: 1 MiB of blocks. */
export const NODE_CACHE_NODES_DEFAULT = 256;

interface CachedNode {
  readonly ref: BlockRef;
  readonly node: TreeNode;
}

/**
 * An LRU cache of nodes as they are stored on the device. Several trees of one volume may share it.
 *
 * A lookup compares the whole reference, so a block that was freed and written again is never mistaken for its former content.
 * Dirty nodes are not cached: each tree holds its own.
 */
export class NodeCache {
  readonly #limitNodes: number;
  // A Map keeps the order of insertion; a hit is inserted again, so the first entry is the least recently used.
  readonly #nodes: Map<bigint, CachedNode> = new Map();

  /** @throws RangeError when the limit is not a positive integer. */
  constructor(limitNodes: number) {
    if (!Number.isInteger(limitNodes) || limitNodes < 1)
      throw new RangeError(`a cache cannot hold ${limitNodes} nodes`);
    this.#limitNodes = limitNodes;
  }

  /** The number of nodes in the cache. */
  get nodeCount(): number {
    return this.#nodes.size;
  }

  /** The node that `ref` refers to, if it is cached. */
  get(ref: BlockRef): TreeNode | undefined {
    const cached = this.#nodes.get(ref.address);
    if (cached === undefined || cached.ref.seq !== ref.seq || !equalBytes(cached.ref.hash, ref.hash))
      return undefined;
    this.#nodes.delete(ref.address);
    this.#nodes.set(ref.address, cached);
    return cached.node;
  }

  /** Caches a node, and replaces an older node of the same block. */
  set(ref: BlockRef, node: TreeNode): void {
    this.#nodes.delete(ref.address);
    this.#nodes.set(ref.address, { ref, node });
    if (this.#nodes.size <= this.#limitNodes) return;
    const [oldest = ref.address] = this.#nodes.keys();
    this.#nodes.delete(oldest);
  }
}
