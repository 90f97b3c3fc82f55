export { BTree, type BTreeOptions, TreeSnapshot } from "./btree.ts";
export type { ScanRange, TreeEntry } from "./tree-cursor.ts";
export { TreeCorruptError, type TreeCorruptFacts } from "./errors.ts";
export { NodeCache } from "./node-cache.ts";
export { decodeNode } from "./node-codec.ts";
export type { NodeReader, NodeWriter } from "./node-ports.ts";
export type { Branch, Child, Leaf, TreeNode } from "./node.ts";
export { type TreeChanges, TreeMirror } from "./tree-mirror.ts";
