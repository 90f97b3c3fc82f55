/*
 * A copy in memory of a tree that another process changes.
 *
 * Two versions of a copy-on-write tree share every subtree that did not change, and a reference names its subtree by hash. So the mirror
 * reads only the nodes that it does not hold. It never reads the old version, whose blocks may be in use again.
 */
import { invariant } from "@holdfast/environment";
import { bigintIn, copyBytes, objectWith, U64_MAX } from "@holdfast/environment/stable";
import type { BlockRef } from "@holdfast/wire-format";
import { compareBytes, equalBytes } from "@holdfast/wire-format/stable";
import type { Leaf, TreeNode } from "./node.ts";
import { type Place, checkPlace, decodeNode } from "./node-codec.ts";
import type { NodeReader } from "./node-ports.ts";
import { ROOT_PLACE, placeOf } from "./node-source.ts";
import type { TreeEntry } from "./tree-cursor.ts";

/** Nodes that are read at a time: enough to hide the latency of a disk. */
const READS_MAX = 16;

/** The differences between two versions of a tree. Each list is in key order and computed lazily. A changed entry is in both lists. */
export interface TreeChanges {
  readonly removed: Iterable<TreeEntry>;
  readonly added: Iterable<TreeEntry>;
}

interface HeldNode {
  readonly ref: BlockRef;
  readonly payload: Uint8Array;
  /** A whole branch, or a leaf with only its first and last key: decoded entries take more memory than their bytes. */
  readonly outline: TreeNode;
}

/** The parts of a new version. */
interface Walk {
  /** Its nodes that the old version lacks; leaves in key order. */
  readonly fresh: HeldNode[];
  /** The tops of the subtrees that both versions have. */
  readonly shared: Set<HeldNode>;
}

/** Follows a tree from root to root, starting with the empty tree. It takes about as much memory as the tree's entries. */
export class TreeMirror {
  readonly #reader: NodeReader;
  readonly #held: Map<bigint, HeldNode> = new Map();
  /** Nodes read since the last success. Without them, the first reading of a large tree that keeps changing might never end. */
  readonly #fetched: Map<bigint, HeldNode> = new Map();
  #root: HeldNode | undefined;
  #isFollowing = false;

  constructor(reader: NodeReader) {
    objectWith("read")("reader", reader);
    this.#reader = reader;
  }

  /**
   * Moves to the version under `root`. Calls must not overlap.
   *
   * @throws {@link TreeCorruptError} `ERR_HOLDFAST_TREE_CORRUPT`, and whatever the reader throws. The mirror then stays at its version.
   */
  async follow(root: BlockRef): Promise<TreeChanges> {
    objectWith()("root", root);
    bigintIn(0n, U64_MAX)("root.address", root.address);
    invariant(!this.#isFollowing, "a mirror follows one root at a time");
    const walk: Walk = { fresh: [], shared: new Set() };
    this.#isFollowing = true;
    try {
      if (root.address !== 0n)
        await this.#visit([{ ...root, hash: copyBytes(root.hash) }], () => ROOT_PLACE, walk);
    } finally {
      this.#isFollowing = false;
    }
    const dropped = [...this.#unshared(this.#root, walk.shared)];
    for (const { ref } of dropped) this.#held.delete(ref.address);
    for (const node of walk.fresh) this.#held.set(node.ref.address, node);
    this.#fetched.clear();
    this.#root = this.#held.get(root.address);
    return {
      removed: { [Symbol.iterator]: () => without(entriesOf(dropped), entriesOf(walk.fresh)) },
      added: { [Symbol.iterator]: () => without(entriesOf(walk.fresh), entriesOf(dropped)) },
    };
  }

  async #visit(siblings: readonly BlockRef[], placeAt: (index: number) => Place, walk: Walk): Promise<void> {
    await this.#readAll(
      siblings.filter((ref) => (find(this.#held, ref) ?? find(this.#fetched, ref)) === undefined),
    );
    for (const [index, ref] of siblings.entries()) {
      const held = find(this.#held, ref);
      const node = held ?? find(this.#fetched, ref) ?? (await this.#read(ref));
      const place = placeAt(index);
      const { outline } = node;
      checkPlace(outline, place, ref.address);
      if (held !== undefined) {
        walk.shared.add(held);
        continue;
      }
      walk.fresh.push(node);
      if (outline.type === "branch")
        await this.#visit(childrenOf(node), (child) => placeOf(outline, child, place), walk);
    }
  }

  async #readAll(refs: readonly BlockRef[]): Promise<void> {
    for (let from = 0; from < refs.length; from += READS_MAX) {
      const reads = refs.slice(from, from + READS_MAX).map((ref) => this.#read(ref));
      for (const read of await Promise.allSettled(reads)) if (read.status === "rejected") throw read.reason;
    }
  }

  async #read(ref: BlockRef): Promise<HeldNode> {
    // The reader's payload is a view that would keep its whole block in memory.
    const payload = copyBytes(await this.#reader.read(ref));
    const node = decodeNode(payload, ref.address);
    const outline =
      node.type === "branch"
        ? node
        : { ...node, keys: node.keys.toSpliced(1, node.keys.length - 2), values: [] };
    const held = { ref, payload, outline };
    this.#fetched.set(ref.address, held);
    return held;
  }

  *#unshared(node: HeldNode | undefined, shared: ReadonlySet<HeldNode>): Generator<HeldNode, void, void> {
    if (node === undefined || shared.has(node)) return;
    yield node;
    for (const { address } of childrenOf(node)) yield* this.#unshared(this.#held.get(address), shared);
  }
}

function find(nodes: ReadonlyMap<bigint, HeldNode>, ref: BlockRef): HeldNode | undefined {
  const node = nodes.get(ref.address);
  return node?.ref.seq === ref.seq && equalBytes(node.ref.hash, ref.hash) ? node : undefined;
}

function childrenOf({ outline }: HeldNode): readonly BlockRef[] {
  // A branch from the device names no node in memory.
  return outline.type === "branch" ? (outline.children as readonly BlockRef[]) : [];
}

/** The entries of the leaves among these nodes, in memory that the mirror does not keep. */
function* entriesOf(nodes: readonly HeldNode[]): Generator<TreeEntry, void, void> {
  for (const { ref, payload, outline } of nodes) {
    if (outline.type !== "leaf") continue;
    const { keys, values } = decodeNode(copyBytes(payload), ref.address) as Leaf; // as its outline
    for (const [index, key] of keys.entries()) yield { key, value: values[index] as Uint8Array };
  }
}

/** The entries that are not among `others`; both are in key order. */
function* without(
  entries: Iterable<TreeEntry>,
  others: Iterator<TreeEntry, void>,
): Generator<TreeEntry, void, void> {
  let other = others.next().value;
  for (const entry of entries) {
    while (other !== undefined && compareBytes(other.key, entry.key) < 0) other = others.next().value;
    if (other === undefined || !equalBytes(other.key, entry.key) || !equalBytes(other.value, entry.value))
      yield entry;
  }
}
