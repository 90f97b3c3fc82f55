/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export * from "./index.ts";
export { TREE_KEY_BYTES_MAX, TREE_LEVEL_MAX, TREE_VALUE_BYTES_MAX } from "./limits.ts";
export { NODE_CACHE_NODES_DEFAULT } from "./node-cache.ts";
export { TREE_NODE_FORMAT, TreeEntryHeader, TreeNodeHeader } from "./node-codec.ts";
