import type { Mutation } from "./mutation.ts";

const CALLS = "packages/level/src/calls.ts";

/** Mutations of the order of calls in a Level database. Its own tests catch them. */
export const LEVEL_MUTATIONS: readonly Mutation[] = [
  {
    rule: "level-images",
    omission: "a write keeps no before-images for open iterators",
    edits: [{ file: CALLS, text: "views.length > 0", replacement: "false" }],
  },
  {
    rule: "level-view-waits",
    omission: "an iterator reads while a write without images is under way",
    edits: [
      { file: CALLS, text: "open(range, this.#line.turn(boundsOf(range)))", replacement: "open(range)" },
    ],
  },
  {
    rule: "level-snapshot-first",
    omission: "a write overtakes the snapshot that was called before it",
    edits: [{ file: CALLS, text: "await snapshot.take()", replacement: "snapshot.take()" }],
  },
  {
    rule: "level-reads-first",
    omission: "a write overtakes a read that was called before it",
    edits: [{ file: CALLS, text: "line.read(keys, inTurn)", replacement: "inTurn()" }],
  },
  {
    rule: "level-clear-waits",
    omission: "a clear overtakes a write that was called before it",
    edits: [{ file: CALLS, text: "() => run(remove)", replacement: "((call) => () => call)(run(remove))" }],
  },
  {
    rule: "level-clear-first",
    omission: "a write overtakes a clear of its key that was called before it",
    edits: [
      {
        file: CALLS,
        text: "this.#line.write(keys, this.#queues,",
        replacement: "this.#line.write([], this.#queues,",
      },
    ],
  },
];
