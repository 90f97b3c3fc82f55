/*
 * The rules of growing, checking and reading without a membership.
 */
import type { Mutation } from "./mutation.ts";

/** Tests of @holdfast/member catch these. */
export const UPKEEP_MUTATIONS: readonly Mutation[] = [
  {
    rule: "former-end-reserved",
    omission: "a growth frees the records and the super block at the former end",
    edits: [
      {
        file: "packages/server/src/commits/volume-trees.ts",
        text: "await this.members.grant(NOBODY, formerEnd);",
        replacement: "",
      },
      {
        file: "packages/server/src/commits/volume-trees.ts",
        text: "await this.free.add(extentBetween(former.blockCount,",
        replacement: "await this.free.add(extentBetween(formerEnd.start,",
      },
    ],
  },
  {
    rule: "grown-blocks-watched",
    omission: "a member forgets its failed writes to blocks that the volume has gained",
    edits: [
      {
        file: "packages/member/src/member-parts.ts",
        text: "grownFromBytes: blockOffset(layout.blockCount),",
        replacement: "",
      },
    ],
  },
  {
    rule: "damage-confirmed",
    omission: "a check takes a node that the server has replaced for damage",
    edits: [
      {
        file: "packages/check/src/commit-follower.ts",
        text: "while (hasNewFailures(pass))",
        replacement: "while (false)",
      },
    ],
  },
];
