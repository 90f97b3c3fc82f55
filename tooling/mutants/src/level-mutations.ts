import type { Mutation } from "./mutation.ts";

const ROUNDS = "packages/level/src/rounds.ts";
const WRITE_ORDER = "packages/level/src/write-order.ts";

/** Mutations of the order of calls in a Level database. Its own tests catch them. */
export const LEVEL_MUTATIONS: readonly Mutation[] = [
  {
    rule: "level-images",
    omission: "a write keeps no before-images for open iterators",
    edits: [{ file: ROUNDS, text: "views.length > 0", replacement: "false" }],
  },
  {
    rule: "level-view-waits",
    omission: "an iterator reads while a write without images is under way",
    edits: [{ file: ROUNDS, text: "open(range, this.#round)", replacement: "open(range, undefined)" }],
  },
  {
    rule: "level-snapshot-first",
    omission: "a write overtakes the snapshot that was called before it",
    edits: [{ file: ROUNDS, text: "await snapshot.take()", replacement: "snapshot.take()" }],
  },
  {
    rule: "level-reads-first",
    omission: "a write overtakes a read that was called before it",
    edits: [{ file: ROUNDS, text: "this.#reads.size > 0", replacement: "false" }],
  },
  {
    rule: "level-clear-waits",
    omission: "a clear overtakes a write that was called before it",
    edits: [{ file: WRITE_ORDER, text: "allSettled([this.#latestWrite])", replacement: "allSettled([])" }],
  },
  {
    rule: "level-clear-first",
    omission: "a write overtakes a clear of its key that was called before it",
    edits: [{ file: WRITE_ORDER, text: "!this.#isBeingCleared(changes)", replacement: "true" }],
  },
];
