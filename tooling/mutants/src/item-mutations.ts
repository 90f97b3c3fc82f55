/*
 * The rules of keys and of the journal.
 */
import type { Mutation } from "./mutation.ts";

/** Mutations of the way of an item. */
export const ITEM_MUTATIONS: readonly Mutation[] = [
  {
    rule: "tails-in-memtables",
    omission: "a memtable does not compare the tails of long keys",
    edits: [
      {
        file: "packages/item-store/src/memtable/table-cursor.ts",
        text: "this.#table.compareTails(a, b)",
        replacement: "0",
      },
    ],
  },
  {
    rule: "tails-in-merges",
    omission: "a merge of segments does not compare the tails of long keys",
    edits: [
      {
        file: "packages/segment/src/item-cursor.ts",
        text: "if (order !== 0) return order;",
        replacement: "return order;",
      },
    ],
  },
  {
    rule: "check-after-write",
    omission: "a member checks for its eviction while its journal write is still on its way",
    edits: [
      {
        file: "packages/item-store/src/journal/journal.ts",
        text: "const written = this.#device.write(",
        replacement: "visible?.(); const written = this.#device.write(",
      },
    ],
  },
  {
    rule: "commit-forgets-text",
    omission: "a value that is cached by its text outlasts the member's own write",
    edits: [
      {
        file: "packages/sharing/src/store/item-store-parts.ts",
        text: "if (cache.hasTexts) cache.forgetText(key, this.ranges.of(key), this.memtables.active);",
        replacement: "",
      },
    ],
  },
  {
    rule: "feed-forgets-text",
    omission: "a value that is cached by its text outlasts a write in the feed",
    edits: [
      {
        file: "packages/sharing/src/following/overlay.ts",
        text: "this.#cache.hasTexts",
        replacement: "false",
      },
    ],
  },
  {
    rule: "lost-lock-forgets-text",
    omission: "a value that is cached by its text outlasts its lock",
    edits: [
      {
        file: "packages/item-store/src/caching/read-cache.ts",
        text: "this.forgetTexts(known);",
        replacement: "",
      },
    ],
  },
  {
    rule: "order-under-one-lock",
    omission: "a write passes an earlier one that waits for space under the same lock",
    edits: [
      {
        file: "packages/item-store/src/writing/overtaking.ts",
        text: "blocked.has(name)",
        replacement: "false",
      },
    ],
  },
];
