import type { Mutation } from "./mutation.ts";

/** The rules of drain notices, broken. */
export const DRAIN_MUTATIONS: readonly Mutation[] = [
  {
    rule: "notice-after-writes",
    omission: "a process gives blocks back while a write to them is in flight",
    edits: [
      {
        file: "packages/member/src/leaving/write-gate.ts",
        text: "await Promise.allSettled(this.#inFlight);",
        replacement: "",
      },
    ],
  },
  {
    rule: "notice-excepts-doubts",
    omission: "a process gives back the blocks of its failed writes",
    edits: [
      {
        file: "packages/member/src/space/write-watch.ts",
        text: "all.addAll(this.doubtful);",
        replacement: "",
      },
    ],
  },
];
