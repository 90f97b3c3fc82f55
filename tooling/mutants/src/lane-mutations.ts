/* The safety rules of the lane (docs/internals/protocols/lane.md), and the change that breaks each. */
import type { Mutation } from "./mutation.ts";

const ROUND = "packages/sharing/src/served/lane-round.ts";
const FRAMES = "packages/item-store/src/ports/lane-frames.ts";
const SHIPPING = "packages/sharing/src/routing/shipping.ts";
const LANES = "packages/server/src/operations/lanes.ts";
const LINK = "packages/member/src/items/lane-link.ts";

/** The mutations of the lane. */
export const LANE_MUTATIONS: readonly Mutation[] = [
  {
    rule: "lane-slot",
    omission: "a request is not recorded in its slot",
    edits: [{ file: ROUND, text: "this.#write(slotItem(", replacement: "if (false) this.#write(slotItem(" }],
  },
  {
    rule: "lane-receipt",
    omission: "an evicted member does not look for its verdicts in its receipt",
    edits: [{ file: SHIPPING, text: "return decodeVerdicts(kept, calls.length)", replacement: "return []" }],
  },
  {
    rule: "lane-one-term",
    omission: "a server takes a request that was sent to its predecessor",
    edits: [{ file: LANES, text: "request.term !== this.#options.term", replacement: "false" }],
  },
  {
    rule: "lane-repeats-answer",
    omission: "a repeated request is executed again",
    edits: [{ file: LANES, text: "request.sequence === lane.sequence", replacement: "false" }],
  },
  {
    rule: "lane-ignores-older",
    omission: "a request is executed after its successor",
    edits: [{ file: LANES, text: "request.sequence < lane.sequence", replacement: "false" }],
  },
  {
    rule: "lane-answer-matches",
    omission: "a late answer counts for the next request",
    edits: [{ file: FRAMES, text: "view.getBigUint64(4, true) === sequence", replacement: "true" }],
  },
  {
    rule: "lane-caller-present",
    omission: "a call of an evicted member is executed",
    edits: [{ file: ROUND, text: "!isLive(caller)", replacement: "false" }],
  },
  {
    rule: "lane-locks-keys",
    omission: "a call is executed without the locks of its keys",
    edits: [
      {
        file: ROUND,
        text: "if (hold === undefined) return false",
        replacement: "if (hold === undefined) return true",
      },
    ],
  },
  {
    rule: "lane-locks-log",
    omission: "a write to a watched dataset is not logged",
    edits: [{ file: ROUND, text: "logs.tryLockFor(range, this.#held)", replacement: "true" }],
  },
  {
    rule: "lane-respects-reservations",
    omission: "a call passes the turn of a transaction",
    edits: [{ file: ROUND, text: "isKept(key)", replacement: "false" }],
  },
  {
    rule: "lane-overtakes",
    omission: "a transaction commits although a round has changed what it read",
    edits: [{ file: ROUND, text: "watches.touched(operations);", replacement: "" }],
  },
  {
    rule: "lane-adds-to-round",
    omission: "an increment misses the earlier writes of its round",
    edits: [{ file: ROUND, text: "this.#changing?.set(", replacement: "undefined?.set(" }],
  },
  {
    rule: "lane-sees-queue",
    omission: "an increment misses the writes in the commit queue",
    edits: [{ file: ROUND, text: "this.#sources.commits.unapplied()", replacement: "[]" }],
  },
  {
    rule: "lane-declines-unknown",
    omission: "a counter that is not in memory counts as absent",
    edits: [
      {
        file: ROUND,
        text: "committed(key)",
        replacement: "(committed(key) === UNKNOWN ? undefined : committed(key))",
      },
    ],
  },
  {
    rule: "lane-declines-ephemeral",
    omission: "an increment adds to a counter whose owner has ended",
    edits: [{ file: ROUND, text: "lifetime?.owner !== undefined", replacement: "false" }],
  },
  {
    rule: "lane-secret-once",
    omission: "a secret opens any number of sockets",
    edits: [
      {
        file: LANES,
        text: "this.#disconnect(lane);\n    lane.stream = stream;",
        replacement: "lane.stream = stream;",
      },
    ],
  },
  {
    rule: "lane-member-proves",
    omission: "any bytes pass for a member's secret",
    edits: [
      {
        file: LANES,
        text: "this.#byTicket.get(first.toHex())",
        replacement: "[...this.#byTicket.values()][0]",
      },
    ],
  },
  {
    rule: "lane-server-proves",
    omission: "any bytes pass for the server's secret",
    edits: [{ file: LINK, text: "!equalBytes(", replacement: "false && !equalBytes(" }],
  },
];
