/*
 * A copy-on-write B+tree under one root.
 *
 * Nothing on the device is ever overwritten: a flush writes each changed node to a fresh block and names a new root;
 * the old root stays readable until the blocks it alone reaches are used again, which the caller allows only after
 * the commit that drops it. In memory nodes never change either, so a snapshot is the state itself, taken in O(1).
 *
 * One writer at a time: `put`, `delete`, `flush` and `restore` must not overlap (a broken invariant otherwise). Reads
 * may overlap with everything: each works to its end on the root it began with. A scan that outlives a commit may
 * meet a block that was freed and used again; the reader finds that out (`ERR_HOLDFAST_BLOCK_STALE`), and the scan
 * is begun anew from the newer root.
 *
 * Cost: a read visits one node per level; a change copies one node per level, in memory. n entries of b bytes make
 * trees of log(n) to the base of about 4000/b levels.
 */
import { invariant, type OptionChecks, optionsOf } from "@holdfast/environment";
import {
  bigintIn,
  checkBoolean,
  checkBytes,
  checkOptions,
  checkUnknownFields,
  copyBytes,
  defer,
  integerIn,
  keepOutcome,
  objectWith,
  U64_MAX,
  wrongType,
} from "@holdfast/environment/stable";
import { BlockRef, NO_BLOCK } from "@holdfast/wire-format";
import { BLOCK_PAYLOAD_BYTES, equalBytes } from "@holdfast/wire-format/stable";
import { type Change, type TreeState, applyChange } from "./edit.ts";
import { TREE_KEY_BYTES_MAX, TREE_VALUE_BYTES_MAX } from "./limits.ts";
import {
  type Child,
  ENTRY_HEADER_BYTES,
  NODE_HEADER_BYTES,
  entryBytes,
  floorIndex,
  lowerBound,
} from "./node.ts";
import { NODE_CACHE_NODES_DEFAULT, NodeCache } from "./node-cache.ts";
import type { NodeReader, NodeWriter } from "./node-ports.ts";
import { NodeSource, ROOT_PLACE, placeOf } from "./node-source.ts";
import { reachedBlocks } from "./reached-blocks.ts";
import { type ScanRange, TreeCursor, type TreeEntry } from "./tree-cursor.ts";
import { flushState } from "./write-nodes.ts";

/** Least {@link BTreeOptions.payloadBytesMax}: room for keys of 5 bytes. */
const PAYLOAD_BYTES_MIN = 164;

/** Settings of one tree. */
export interface BTreeOptions {
  /** The cache of clean nodes, which the trees of one volume should share. By default the tree has its own cache. */
  readonly cache?: NodeCache;
  /**
   * The maximum payload of a node, 164 … 4032 bytes. Tests use small values to get deep trees from few entries.
   * The value must not change during the life of a tree.
   */
  readonly payloadBytesMax?: number;
}

const TREE_OPTIONS: OptionChecks<BTreeOptions> = {
  cache: objectWith("get", "set"),
  payloadBytesMax: integerIn(PAYLOAD_BYTES_MIN, BLOCK_PAYLOAD_BYTES),
};

const SCAN_RANGE: OptionChecks<ScanRange> = {
  from: checkBytes,
  to: checkBytes,
  reverse: checkBoolean,
};

const checkSeq = bigintIn(0n, U64_MAX);

/** The whole state of a tree at one moment, for {@link BTree.restore}; opaque. */
export class TreeSnapshot {
  readonly #tree: BTree;
  readonly #state: TreeState;

  /** @internal */
  constructor(tree: BTree, state: TreeState) {
    this.#tree = tree;
    this.#state = state;
  }

  /** @internal */
  stateFor(tree: BTree): TreeState {
    invariant(tree === this.#tree, "a snapshot belongs to one tree");
    return this.#state;
  }
}

/** An ordered map of byte keys to byte values, kept in blocks. */
export class BTree {
  readonly #source: NodeSource;
  readonly #payloadBytesMax: number;
  #state: TreeState;
  #isWriting = false;

  /**
   * @param root - The root that a flush returned; `NO_BLOCK` for an empty tree.
   * @throws RangeError when an option is out of range.
   */
  constructor(root: BlockRef, reader: NodeReader, options: BTreeOptions = {}) {
    objectWith()("root", root);
    checkSeq("root.address", root.address);
    objectWith("read")("reader", reader);
    checkOptions<BTreeOptions>("options", options, TREE_OPTIONS);
    checkUnknownFields("options", options, TREE_OPTIONS);
    const payloadBytesMax = options.payloadBytesMax ?? BLOCK_PAYLOAD_BYTES;
    this.#source = new NodeSource(reader, options.cache ?? new NodeCache(NODE_CACHE_NODES_DEFAULT));
    this.#payloadBytesMax = payloadBytesMax;
    this.#state = {
      root: root.address === 0n ? undefined : root,
      dirtyNodeCount: 0,
      replaced: undefined,
      flushedRoot: root,
    };
  }

  /** An empty tree without a device. Its nodes stay in memory; do not flush it. */
  static inMemory(): BTree {
    return new BTree(NO_BLOCK, {
      read: () => Promise.reject(new TypeError("a tree in memory must not be flushed")),
    });
  }

  /** The root that the last flush wrote. It does not include later changes. */
  get root(): BlockRef {
    return this.#state.flushedRoot;
  }

  /** The number of blocks that a flush would allocate now. */
  get dirtyNodeCount(): number {
    return this.#state.dirtyNodeCount;
  }

  /** True if an entry was written or deleted since the last flush, so that a flush would change the root. */
  get isChanged(): boolean {
    return this.#state.dirtyNodeCount > 0 || this.#state.replaced !== undefined;
  }

  /**
   * The value at a key.
   *
   * @throws {@link TreeCorruptError} `ERR_HOLDFAST_TREE_CORRUPT`, and whatever the reader throws.
   */
  async get(wanted: Uint8Array): Promise<Uint8Array | undefined> {
    const key = ownKey(wanted);
    let child: Child | undefined = this.#state.root;
    if (child === undefined) return undefined;
    let place = ROOT_PLACE;
    for (;;) {
      const node = this.#source.peek(child, place) ?? (await this.#source.read(child, place));
      if (node.type === "leaf") {
        const index = lowerBound(node.keys, key);
        const found = node.keys[index];
        if (found === undefined || !equalBytes(found, key)) return undefined;
        return copyBytes(node.values[index] as Uint8Array); // one value for each key
      }
      const index = floorIndex(node.keys, key);
      place = placeOf(node, index, place);
      child = node.children[index] as Child; // floorIndex: the root begins with the least key there is
    }
  }

  /** The entry with the least key that is not before `key`. @throws as {@link get}. */
  async ceiling(key: Uint8Array): Promise<TreeEntry | undefined> {
    const range = { from: ownKey(key) };
    return copyOf(await new TreeCursor(this.#source, this.#state.root, range).next());
  }

  /** The entry with the greatest key that is not after `key`. @throws as {@link get}. */
  async floor(key: Uint8Array): Promise<TreeEntry | undefined> {
    const range = { to: ownKey(key), reverse: true };
    return copyOf(await new TreeCursor(this.#source, this.#state.root, range).next());
  }

  /**
   * The entries of a range in order, as they are at the time of this call.
   *
   * @throws as {@link get}, at any step.
   */
  scan(range: ScanRange = {}): AsyncGenerator<TreeEntry, void, void> {
    return entriesOf(keepOutcome(() => new TreeCursor(this.#source, this.#state.root, ownRange(range))));
  }

  /**
   * The blocks of the device that hold nodes of this tree, as it is at the time of this call, in no order. Reads branches only.
   *
   * @throws as {@link get}, at any step.
   */
  reachedBlocks(): AsyncGenerator<bigint, void, void> {
    return reachedBlocks(this.#state.root, this.#source, (block) => block);
  }

  /**
   * For each node that is stored in one of `blocks`, a key whose path leads through it. Reads branches only.
   *
   * @throws as {@link get}, at any step.
   */
  async *keysThrough(blocks: ReadonlySet<bigint>): AsyncGenerator<Uint8Array, void, void> {
    objectWith("has")("blocks", blocks);
    yield* reachedBlocks(this.#state.root, this.#source, (block, { lower }) =>
      blocks.has(block) ? copyBytes(lower) : undefined,
    );
  }

  /** Makes the next flush rewrite the nodes on the path to a key, which need not exist. No entry changes. @throws as {@link get}. */
  async rewrite(key: Uint8Array): Promise<void> {
    await this.#change({ key: ownKey(key), value: "same" });
  }

  /**
   * Sets the value at a key; both are copied.
   *
   * @throws RangeError when the key or the value is longer than the tree allows (192 and 1024 bytes); as {@link get}.
   */
  async put(key: Uint8Array, value: Uint8Array): Promise<void> {
    checkBytes("key", key);
    checkBytes("value", value);
    this.#checkLengths(key, value);
    await this.#change({ key: copyBytes(key), value: copyBytes(value) });
  }

  /** Deletes a key. Resolves with false if the key did not exist. @throws as {@link get}. */
  async delete(key: Uint8Array): Promise<boolean> {
    return await this.#change({ key: ownKey(key), value: undefined });
  }

  /** Captures the current state for {@link restore}, in O(1) for a tree of any size. */
  snapshot(): TreeSnapshot {
    return new TreeSnapshot(this, this.#state);
  }

  /**
   * Restores the state of a snapshot, in O(1). The snapshot may be older than a flush. The nodes of that flush are then written again, to
   * other blocks, and the caller must account for the blocks that the flush allocated and freed.
   */
  restore(snapshot: TreeSnapshot): void {
    if (!(snapshot instanceof TreeSnapshot)) throw wrongType("snapshot", "a TreeSnapshot", snapshot);
    invariant(!this.#isWriting, "a tree is not restored while it is being changed");
    this.#state = snapshot.stateFor(this);
  }

  /**
   * Writes every dirty node to a block of its own, children first, then frees the blocks of the nodes they replace.
   *
   * Takes exactly {@link dirtyNodeCount} blocks. If it fails the tree is unchanged and still dirty; the blocks that
   * were allocated may hold anything, or be written later by a delayed write, and must not be allocated again.
   *
   * @param seq - Version of the nodes written; (block, seq) must never occur twice.
   * @returns The new root, `NO_BLOCK` for an empty tree.
   * @throws whatever the writer throws.
   */
  async flush(writer: NodeWriter, seq: bigint): Promise<BlockRef> {
    objectWith("allocate", "write", "free")("writer", writer);
    checkSeq("seq", seq);
    this.#beginWriting();
    using _ = defer(() => (this.#isWriting = false));
    this.#state = await flushState(this.#state, this.#source, writer, seq);
    return this.#state.flushedRoot;
  }

  async #change(change: Change): Promise<boolean> {
    this.#beginWriting();
    using _ = defer(() => (this.#isWriting = false));
    const state = await applyChange(this.#state, change, this.#source, this.#payloadBytesMax);
    if (state === undefined) return false;
    this.#state = state;
    return true;
  }

  #beginWriting(): void {
    invariant(!this.#isWriting, "a tree has one writer at a time");
    this.#isWriting = true;
  }

  #checkLengths(key: Uint8Array, value: Uint8Array): void {
    const capacity = this.#payloadBytesMax - NODE_HEADER_BYTES;
    const branchKeyBytes = Math.floor(capacity / 4) - ENTRY_HEADER_BYTES - BlockRef.sizeBytes;
    const keyBytesMax = Math.min(TREE_KEY_BYTES_MAX, branchKeyBytes);
    if (key.length > keyBytesMax)
      throw new RangeError(`a key has ${key.length} bytes, but at most ${keyBytesMax} are allowed`);
    const leafValueBytes = Math.floor(capacity / 3) - entryBytes(key.length, 0);
    const valueBytesMax = Math.min(TREE_VALUE_BYTES_MAX, leafValueBytes);
    if (value.length > valueBytesMax)
      throw new RangeError(`a value has ${value.length} bytes, but at most ${valueBytesMax} are allowed`);
  }
}

async function* entriesOf(begin: () => TreeCursor): AsyncGenerator<TreeEntry, void, void> {
  const cursor = begin();
  for (;;) {
    const entry = copyOf(await cursor.next());
    if (entry === undefined) return;
    yield entry;
  }
}

/** Nodes are shared by all versions of the tree that have them: nobody else gets to write to one. */
function copyOf(entry: TreeEntry | undefined): TreeEntry | undefined {
  return entry && { key: copyBytes(entry.key), value: copyBytes(entry.value) };
}

function ownKey(key: unknown): Uint8Array {
  checkBytes("key", key);
  return copyBytes(key);
}

function ownRange(range: ScanRange): ScanRange {
  const { from, to, reverse = false } = optionsOf(range, SCAN_RANGE, "range");
  const own: { from?: Uint8Array; to?: Uint8Array; reverse: boolean } = { reverse };
  if (from !== undefined) own.from = copyBytes(from);
  if (to !== undefined) own.to = copyBytes(to);
  return own;
}
