import type { Mutation } from "./mutation.ts";

/** The rules that keep a volume in service, broken. */
export const LIVENESS_MUTATIONS: readonly Mutation[] = [
  {
    rule: "living-server-stays",
    omission: "a voter replaces a living server although no more voters would reach the successor",
    edits: [
      {
        file: "packages/quorum/src/campaign.ts",
        text: "sides.following <= sides.reaching",
        replacement: "false",
      },
    ],
  },
  {
    rule: "resting-server-stays",
    omission: "a voter takes a server that rests for a dead one",
    edits: [
      {
        file: "packages/quorum/src/campaign.ts",
        text: "server?.note?.mayRest !== true || this.#isOver()",
        replacement: "true",
      },
    ],
  },
  {
    rule: "successor-wakes-sleepers",
    omission: "a new server does not knock at the members that it waits for",
    edits: [
      {
        file: "packages/server/src/reign/server-role.ts",
        text: "stillness === undefined || knock === undefined",
        replacement: "true",
      },
    ],
  },
  {
    rule: "owners-stay-awake",
    omission: "connections sleep although something waits for a member",
    edits: [
      {
        file: "packages/server/src/reign/server-role.ts",
        text: "this.#hasLeases || roster.workers().some((rid) => services.isWanted(rid))",
        replacement: "false",
      },
    ],
  },
  {
    rule: "fence-before-join",
    omission: "an operator has to become a member before it confirms ends",
    edits: [
      {
        file: "packages/member/src/fencing/confirm-ends.ts",
        text: "open({ ...votes, fencesFirst })",
        replacement: "open(votes)",
      },
    ],
  },
];
