/*
 * The nodes that the kernel knows.
 *
 * A node is one version of one path, and its number is never used again. The page cache belongs to the node, so versions cannot mix in it.
 *
 * The kernel forgets nodes only when it is short of memory, so the table also drops closed files by itself. A request for such a node gets ESTALE, and the
 * kernel then looks the path up again. Folders stay until the kernel forgets them: a working directory has no path that could be looked up.
 */
import { hash } from "node:crypto";
import { ErrnoRefusal } from "../errno.ts";
import type { Attributes, FolderEntry } from "../file-system.ts";

/** A folder, or a version of a file. */
export interface Node {
  readonly id: number;
  readonly path: string;
  readonly inode: bigint;
  readonly attributes: Attributes;
  /** Replies that named this node and have not been forgotten. */
  lookupCount: number;
}

/** Finds nodes by number and by identity. */
export class NodeTable {
  readonly #byId: Map<number, Node> = new Map();
  readonly #folders: Map<string, Node> = new Map();
  /** Least recently looked up first. */
  readonly #files: Map<string, Node> = new Map();
  readonly #filesMax: number;
  readonly #isOpen: (node: Node) => boolean;
  #lastId = 0;

  constructor(filesMax: number, isOpen: (node: Node) => boolean) {
    this.#filesMax = filesMax;
    this.#isOpen = isOpen;
    // The kernel knows the root as node 1.
    this.remember("", { type: "folder" });
  }

  get size(): number {
    return this.#byId.size;
  }

  /** @throws Refusal ESTALE for a node that was dropped. */
  get(id: number): Node {
    const node = this.#byId.get(id);
    if (node === undefined) throw new ErrnoRefusal("ESTALE");
    return node;
  }

  /** Counts one more reply that names the node. */
  remember(path: string, attributes: Attributes): Node {
    if (this.#files.size >= this.#filesMax) this.#dropOldFiles();
    const key = nodeIdentity(path, attributes);
    const nodes = this.#nodesLike(attributes);
    const node = nodes.get(key) ?? {
      id: ++this.#lastId,
      path,
      inode: inodeOf(path, attributes),
      attributes,
      lookupCount: 0,
    };
    node.lookupCount += 1;
    nodes.delete(key);
    nodes.set(key, node);
    this.#byId.set(node.id, node);
    return node;
  }

  forget({ id, count }: { readonly id: number; readonly count: number }): void {
    const node = this.#byId.get(id);
    if (node === undefined) return;
    node.lookupCount -= count;
    if (node.lookupCount <= 0) this.#drop(node);
  }

  /** Drops an eighth at a time, since each pass has to step over the open files. */
  #dropOldFiles(): void {
    let count = this.#filesMax / 8;
    for (const node of this.#files.values()) {
      if (this.#isOpen(node)) continue;
      this.#drop(node);
      if (--count <= 0) return;
    }
  }

  #drop({ id, path, attributes }: Node): void {
    this.#byId.delete(id);
    this.#nodesLike(attributes).delete(nodeIdentity(path, attributes));
  }

  #nodesLike({ type }: Attributes): Map<string, Node> {
    return type === "file" ? this.#files : this.#folders;
  }
}

/** The inode number that programs see. It is a hash, so that it stays the same when a node is forgotten or the tree is mounted again. */
export function inodeOf(path: string, attributes: FolderEntry["attributes"]): bigint {
  return BigInt(`0x${hash("sha256", nodeIdentity(path, attributes)).slice(0, 16)}`) >> 1n;
}

/** The path of a name in a folder. */
export function pathIn({ path }: Node, name: string): string {
  if (name === ".") return path;
  if (name === "..") return path.slice(0, Math.max(0, path.lastIndexOf("/")));
  return path === "" ? name : `${path}/${name}`;
}

function nodeIdentity(path: string, attributes: FolderEntry["attributes"]): string {
  return "version" in attributes ? `${path}\0${attributes.size}\0${attributes.version}` : path;
}
