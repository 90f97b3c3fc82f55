import type { Mutation } from "./mutation.ts";

/** The rules that keep fences and shared devices safe, broken. */
export const FENCE_MUTATIONS: readonly Mutation[] = [
  {
    rule: "guard-after-cut",
    omission: "a member writes again after a cut without reading whether it was evicted",
    edits: [
      {
        file: "packages/member/src/client/write-guard.ts",
        text: "await readStanding(options)",
        replacement: '"entitled"',
      },
    ],
  },
];
