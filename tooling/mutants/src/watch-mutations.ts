/* The safety rules of watches (docs/internals/protocols/watches.md), and the change that breaks each. */
import type { Mutation } from "./mutation.ts";

const WRITER = "packages/item-store/src/watch/log-writer.ts";
const LOG = "packages/server/src/watches/change-log.ts";

/** The mutations of watches. */
export const WATCH_MUTATIONS: readonly Mutation[] = [
  {
    rule: "log-starts-under-bar",
    omission: "members go on writing under the locks that they had before the log began",
    edits: [
      {
        file: LOG,
        text: "datasets.bar(dataset, () => committer.mutate(start))",
        replacement: "committer.mutate(start)",
      },
    ],
  },
  {
    rule: "every-writer-logs",
    omission: "a member that takes the locks of items itself leaves the log out",
    edits: [
      {
        file: "packages/sharing/src/routing/router.ts",
        text: "this.#logs.isLogged(wanted)",
        replacement: "false",
      },
    ],
  },
  {
    rule: "places-rise",
    omission: "the next writer of a log numbers its rows below those of the last one",
    edits: [{ file: WRITER, text: "(token << 64n) | this.#count", replacement: "this.#count" }],
  },
  {
    rule: "tail-hears-writes",
    omission: "the server does not notice that a log has grown",
    edits: [
      { file: WRITER, text: "this.onChange(datasetOf(range.start));", replacement: "" },
      {
        file: "packages/server/src/watches/watch-service.ts",
        text: "clock.now() + REVIEW_MS",
        replacement: "clock.now() + 10 * REVIEW_MS",
      },
    ],
  },
  {
    rule: "resume-skips-seen",
    omission: "a watch that resumes within a page gets its beginning again",
    edits: [
      {
        file: "packages/item-store/src/watch/watch-dataset.ts",
        text: " || place <= after.place",
        replacement: "",
      },
    ],
  },
  {
    rule: "floor-expires-positions",
    omission: "a watcher goes on behind rows that were deleted",
    edits: [{ file: LOG, text: "place < this.#record.floor", replacement: "false" }],
  },
  {
    rule: "position-is-in-log",
    omission: "a watch begins at any place below the head of its log",
    edits: [{ file: LOG, text: "await this.#has(from.place)", replacement: "from.place <= this.tail.head" }],
  },
  {
    rule: "places-differ-by-history",
    omission: "each member counts its places from 0",
    edits: [{ file: WRITER, text: "ports.watch?.countOrigin ?? 0n", replacement: "0n" }],
  },
  {
    rule: "run-ends-log",
    omission: "watchers are not told of a rollback",
    edits: [
      {
        file: "packages/server/src/receives/ending.ts",
        text: "await endLogging(trees, id);",
        replacement: "",
      },
    ],
  },
];
