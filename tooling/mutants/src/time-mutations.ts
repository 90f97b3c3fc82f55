import type { Mutation } from "./mutation.ts";

const ROSTER = "packages/server/src/membership/roster.ts";

/** The rule that servers keep to the times of each member (G5), broken. */
export const TIME_MUTATIONS: readonly Mutation[] = [
  {
    rule: "timeout-of-the-member",
    omission: "a server gives up a silent member after its own time-out, whatever that member's lease is",
    edits: [{ file: ROSTER, text: "this.timesOf(rid)?.memberTimeoutMs ?? 0", replacement: "0" }],
  },
  {
    rule: "grace-of-the-member",
    omission: "a new server ends the grace period by its own times, whatever the leases of members are",
    edits: [{ file: ROSTER, text: "this.timesOf(rid)?.recoveryMs ?? 0", replacement: "0" }],
  },
  {
    rule: "lease-of-the-former-server",
    omission: "a new server assumes that its predecessor's lease is as short as its own",
    edits: [
      {
        file: "packages/server/src/membership/membership.ts",
        text: "this.roster.timesOf(former)?.ownLeaseMs",
        replacement: "undefined",
      },
    ],
  },
  {
    rule: "lease-of-the-principal",
    omission: "a member that names a deputy keeps its long lease",
    edits: [
      { file: "packages/member/src/link/lease.ts", text: " || this.#mayHaveDeputy;", replacement: ";" },
    ],
  },
  {
    rule: "stretch-is-learnt",
    omission: "a server lets a member stretch its lease, and waits no longer for it",
    edits: [
      {
        file: "packages/server/src/membership/member-service.ts",
        text: "onTimes?.(rid, times);",
        replacement: "",
      },
    ],
  },
  {
    rule: "stretch-is-recorded",
    omission: "only the server that let a member stretch its lease knows of it",
    edits: [
      {
        file: "packages/server/src/membership/member-service.ts",
        text: "await trees.members.putTimes(rid, times);",
        replacement: "",
      },
    ],
  },
  {
    rule: "times-are-recorded",
    omission: "only the server that admitted a member knows its times",
    edits: [
      {
        file: "packages/server/src/membership/member-service.ts",
        text: "request.times !== undefined",
        replacement: "false",
      },
    ],
  },
];
