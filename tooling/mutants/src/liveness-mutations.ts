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
    rule: "hints-need-heartbeats",
    omission: "a voter that writes hints does not watch its server",
    edits: [
      {
        file: "packages/member/src/wiring/resting-connection.ts",
        text: "parts.reign?.isResting === true && ",
        replacement: "",
      },
    ],
  },
  {
    rule: "waiter-pings",
    omission: "a resting member does not watch the server whose answer it awaits",
    edits: [
      {
        file: "packages/member/src/wiring/resting-connection.ts",
        text: "memberTimeoutMs : 0",
        replacement: "memberTimeoutMs : Infinity",
      },
    ],
  },
  {
    rule: "waiting-standby-votes",
    omission: "a standby leaves a paused server to voters that rest",
    edits: [
      {
        file: "packages/member/src/wiring/resting-connection.ts",
        text: "standby.suspend(true)",
        replacement: "standby.suspend(false)",
      },
    ],
  },
  {
    rule: "watcher-pings",
    omission: "a member that waits for news does not watch the server",
    edits: [
      {
        file: "packages/member/src/wiring/resting-connection.ts",
        text: "parts.timing.memberTimeoutMs",
        replacement: "Infinity",
      },
    ],
  },
  {
    rule: "owners-are-pinged",
    omission: "a resting server does not watch the owners of ephemeral items",
    edits: [
      {
        file: "packages/server/src/reign/resting-connections.ts",
        text: "if (isWanted(rid))",
        replacement: "if (false)",
      },
    ],
  },
  {
    rule: "successor-knocks",
    omission: "a new server does not knock at the members that it waits for",
    edits: [
      {
        file: "packages/server/src/reign/server-role.ts",
        text: "!this.#mayMembersRest || awaitTurn === undefined",
        replacement: "true",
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
