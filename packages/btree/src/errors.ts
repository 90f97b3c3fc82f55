import { HoldfastError } from "@holdfast/environment";

/** Which node of a tree is malformed, and how. */
export interface TreeCorruptFacts {
  readonly [fact: string]: string | number | bigint;
  /** Number of the block that holds the node. */
  readonly block: bigint;
  /** A description of the rule that the node breaks. */
  readonly rule: string;
}

/**
 * A node whose block is intact and is the one its parent names, but whose content cannot be part of the tree.
 *
 * The node was written that way, so reading it again cannot help.
 */
export class TreeCorruptError extends HoldfastError<"ERR_HOLDFAST_TREE_CORRUPT", TreeCorruptFacts> {
  static override readonly name: string = "TreeCorruptError";

  constructor(block: bigint, rule: string, options?: ErrorOptions) {
    super(
      "ERR_HOLDFAST_TREE_CORRUPT",
      "corruption",
      `tree node in block ${block} is malformed: ${rule}`,
      { block, rule },
      options,
    );
  }
}
