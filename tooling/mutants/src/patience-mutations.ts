import type { Mutation } from "./mutation.ts";

const PATIENCE = "packages/quorum/src/driver/patience.ts";
const ROLL_CALL = "packages/server/src/stalls/roll-call.ts";

/** The rules that tell a slow process or disk from a dead one, broken. */
export const PATIENCE_MUTATIONS: readonly Mutation[] = [
  {
    rule: "kernel-is-asked",
    omission: "a silent process of this host is judged by time alone",
    edits: [
      { file: PATIENCE, text: "process && processes?.activityOf?.(process)", replacement: "undefined" },
    ],
  },
  {
    rule: "own-lateness-counts",
    omission: "a process whose own timers are late waits no longer for others",
    edits: [{ file: PATIENCE, text: "this.#lateness.add(dueMs, now);", replacement: "" }],
  },
  {
    rule: "server-outlasts-stall",
    omission: "a server steps down although the disk stands still for all",
    edits: [{ file: ROLL_CALL, text: "isCommon ? COMMON_STALL_MS : 0", replacement: "0" }],
  },
  {
    rule: "hung-server-steps-down",
    omission: "a server stays although the disk answers its members",
    edits: [{ file: ROLL_CALL, text: "workingCount < WORKING_ANSWERS", replacement: "true" }],
  },
  {
    rule: "roll-call-confirms",
    omission: "no lease is renewed while the disk stands still",
    edits: [{ file: ROLL_CALL, text: "renewal.confirmed.resolve();", replacement: "" }],
  },
  {
    rule: "roll-call-is-awaited",
    omission: "a server whose disk stalls renews leases before all voters have answered",
    edits: [{ file: ROLL_CALL, text: "renewal.callsCount >= vouchedCall", replacement: "false" }],
  },
  {
    rule: "roll-calls-end",
    omission: "roll calls keep a lease alive for longer than a newcomer waits",
    edits: [
      { file: ROLL_CALL, text: "renewal.endMs > checked.elapsedMs + COMMON_STALL_MS", replacement: "false" },
    ],
  },
  {
    rule: "newcomer-waits-longer",
    omission: "a server that was no member waits only for the recorded leases",
    edits: [
      {
        file: "packages/server/src/named-locks/named-lock-service.ts",
        text: "isNewcomer ? await lengthenLeases(this.#context) : 0",
        replacement: "0",
      },
    ],
  },
  {
    rule: "hung-member-is-evicted",
    omission: "a member whose disk hangs keeps its locks as long as it sends heartbeats",
    edits: [
      {
        file: "packages/server/src/stalls/hung-device-service.ts",
        text: "hooks().isWanted(rid)",
        replacement: "false",
      },
    ],
  },
];
