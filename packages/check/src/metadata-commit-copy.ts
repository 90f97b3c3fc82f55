/* The trees of one commit, as a check has copied them. Unlike a `BTree`, a walk passes over damaged nodes. */
import { BTree, decodeNode, type TreeEntry } from "@holdfast/btree";
import { invariant, isError } from "@holdfast/environment";
import type { VolumeCommit } from "@holdfast/volume/internal";
import type { BlockRef } from "@holdfast/wire-format";
import { type CheckRun, isDamage } from "./check-run.ts";
import type { NodeShelf } from "./node-shelf.ts";

/** The trees of a volume. */
export const TREES = ["free", "manifest", "members", "quarantine", "objects", "datasets"] as const;

/** One of them. */
export type TreeName = (typeof TREES)[number];

/** A node on the shelf. */
export interface CopiedNode {
  readonly number: number;
  /** True if all nodes below it are there too. */
  readonly isWhole: boolean;
}

/** A node in its place. */
export interface WalkedNode {
  readonly block: bigint;
  /** Its keys are not below `lower`, and below `upper`. */
  readonly lower: Uint8Array;
  readonly upper: Uint8Array | undefined;
  /** None in a branch. */
  readonly entries: readonly TreeEntry[];
  readonly damage?: Error;
}

/** Where the nodes are, by {@link nameOfRef}. */
export interface CopySources {
  readonly run: CheckRun;
  readonly shelf: NodeShelf;
  readonly nodes: ReadonlyMap<string, CopiedNode>;
  readonly failed: ReadonlyMap<string, Error>;
}

/** No commit writes a block twice, and no two commits share a seq. */
export function nameOfRef({ address, seq }: BlockRef): string {
  return `${address}/${seq}`;
}

/** One commit with its trees. */
export class MetadataCommitCopy {
  readonly commit: VolumeCommit;
  readonly #sources: CopySources;

  constructor(commit: VolumeCommit, sources: CopySources) {
    this.commit = commit;
    this.#sources = sources;
  }

  /** The nodes of a tree, in the order of their keys. */
  *nodes(tree: TreeName): Generator<WalkedNode, void, void> {
    const root = this.commit.state[`${tree}Root`];
    if (root.address !== 0n) yield* this.#walk(root, { lower: new Uint8Array(0), upper: undefined });
  }

  /** The entries that can be read and decoded. The check of the trees reports the others. */
  *items<Item>(
    tree: TreeName,
    decode: (key: Uint8Array, value: Uint8Array) => Item | undefined,
  ): Generator<Item, void, void> {
    for (const { entries } of this.nodes(tree))
      for (const { key, value } of entries) {
        const item = unlessMalformed(() => decode(key, value));
        if (item !== undefined) yield item;
      }
  }

  /** A tree as members read it: a damaged or misplaced node is an error. */
  open(tree: TreeName): BTree {
    const read = async (ref: BlockRef): Promise<Uint8Array> => {
      await this.#sources.run.pause();
      const payload = this.#payloadOf(ref);
      if (isError(payload)) throw payload;
      return payload;
    };
    return new BTree(this.commit.state[`${tree}Root`], { read });
  }

  *#walk(ref: BlockRef, bounds: Pick<WalkedNode, "lower" | "upper">): Generator<WalkedNode, void, void> {
    const walked = { ...bounds, block: ref.address, entries: [] };
    const payload = this.#payloadOf(ref);
    if (isError(payload)) return yield { ...walked, damage: payload };
    // A decoded node has a value or a reference for each key.
    const node = decodeNode(payload, ref.address);
    if (node.type === "leaf")
      return yield {
        ...walked,
        entries: node.keys.map((key, index) => ({ key, value: node.values[index] as Uint8Array })),
      };
    yield walked;
    for (const [index, lower] of node.keys.entries())
      yield* this.#walk(node.children[index] as BlockRef, {
        lower,
        upper: node.keys[index + 1] ?? bounds.upper,
      });
  }

  #payloadOf(ref: BlockRef): Uint8Array | Error {
    const { shelf, nodes, failed } = this.#sources;
    const found = failed.get(nameOfRef(ref)) ?? nodes.get(nameOfRef(ref));
    invariant(found !== undefined, "each node of a copied commit was read or has failed");
    return isError(found) ? found : shelf.get(found.number);
  }
}

/** The result of `decode`; undefined if the bytes are malformed. */
export function unlessMalformed<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch (error) {
    if (isDamage(error)) return undefined;
    throw error;
  }
}
