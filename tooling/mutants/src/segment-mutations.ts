/*
 * The rules of reading segments.
 */
import type { Mutation } from "./mutation.ts";

/** Mutations of readers. */
export const SEGMENT_MUTATIONS: readonly Mutation[] = [
  {
    rule: "page-cache-verified",
    omission: "a reader believes a data block from the page cache",
    edits: [
      {
        file: "packages/segment/src/stored-blocks.ts",
        text: "return space && this.#verified(number, space);",
        replacement: "return space && openDataBlock(space.view, undefined, number);",
      },
      {
        file: "packages/segment/src/data-block.ts",
        text: "view.getBigUint64(0, true) === segment &&",
        replacement: "(segment === undefined || view.getBigUint64(0, true) === segment) &&",
      },
    ],
  },
];
