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
        text: "const gained = extentBetween(former.blockCount,",
        replacement: "const gained = extentBetween(formerEnd.start,",
      },
    ],
  },
  {
    rule: "grown-blocks-watched",
    omission: "a member forgets its failed writes to blocks that the volume has gained",
    edits: [
      {
        file: "packages/member/src/wiring/member-parts.ts",
        text: "grownFromBytes: blockOffset(layout.blockCount),",
        replacement: "",
      },
    ],
  },
  {
    rule: "loans-from-the-dead",
    omission: "a server without a spare borrows quarantined blocks of a process that is not confirmed dead",
    edits: [
      {
        file: "packages/volume/src/unused-block-runs.ts",
        text: "if (owner === 0n || dead.has(owner))",
        replacement: "if (owner >= 0n)",
      },
    ],
  },
  {
    rule: "loans-repaid",
    omission: "a server leaves the blocks that it has borrowed in the free space",
    edits: [
      {
        file: "packages/server/src/reign/server-role.ts",
        text: "if (hasBorrowed) await committer.read(",
        replacement: "if (false) await committer.read(",
      },
    ],
  },
  {
    rule: "damage-confirmed",
    omission: "a check takes a node that the server has replaced for damage",
    edits: [
      {
        file: "packages/check/src/metadata-commit-follower.ts",
        text: "while (hasNewFailures(pass))",
        replacement: "while (false)",
      },
    ],
  },
];
