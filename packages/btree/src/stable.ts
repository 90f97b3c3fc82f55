/* The undocumented names that the standalone packages need. They depend on this package by a range, so these names keep their types and behaviour. */
export { TREE_VALUE_BYTES_MAX } from "./limits.ts";
