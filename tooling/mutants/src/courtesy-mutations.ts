import type { Mutation } from "./mutation.ts";

/** The rules of courtesy, broken. */
export const COURTESY_MUTATIONS: readonly Mutation[] = [
  {
    rule: "conflict-ends-courtesy",
    omission: "a member that is away keeps its courtesy after a conflicting grant",
    edits: [
      {
        file: "packages/server/src/membership/membership.ts",
        text: "this.#courtesy.end(rid, reason)",
        replacement: 'options.services.memberRemoved(rid, "evicted")',
      },
      {
        file: "packages/server/src/reign/server-parts.ts",
        text: "this.roster.want(member);",
        replacement: "this.roster.want(member); if (this.roster.isAway(member)) return () => {};",
      },
    ],
  },
  {
    rule: "no-courtesy-when-wanted",
    omission: "a silent member gets courtesy although a request already waits for its lock",
    edits: [
      { file: "packages/server/src/membership/courtesy.ts", text: "isWanted(rid)", replacement: "false" },
    ],
  },
];
