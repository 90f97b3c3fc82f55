import type { Mutation } from "./mutation.ts";

const STORE = "packages/item-store/src";
const SHARING = "packages/sharing/src";
const COMMIT = `${SHARING}/transactions/commit.ts`;
const ROUNDS = `${SHARING}/served/rounds.ts`;
const DEADLINES = `${STORE}/lifetimes/deadlines.ts`;
const SEEN_ALIVE = `${STORE}/lifetimes/seen-alive.ts`;

/** The rules of transactions that read ranges, or items with lifetimes, broken. */
export const TRANSACTION_MUTATIONS: readonly Mutation[] = [
  {
    rule: "commit-before-expiry",
    omission: "a member commits a transaction that saw an item alive after the item has expired",
    edits: [
      {
        file: COMMIT,
        text: "holds(this.#alive)",
        replacement: "holds(this.#alive && { owners: this.#alive.owners })",
      },
    ],
  },
  {
    rule: "commit-before-owner-ends",
    omission: "a member commits a transaction that saw an item alive after the item's owner has ended",
    edits: [
      {
        file: COMMIT,
        text: "holds(this.#alive)",
        replacement: "holds(this.#alive && { ...this.#alive, owners: [] })",
      },
    ],
  },
  {
    rule: "round-before-expiry",
    omission: "the server commits a transaction that saw an item alive after the item has expired",
    edits: [
      {
        file: ROUNDS,
        text: "holds(write.alive)",
        replacement: "holds(write.alive && { owners: write.alive.owners })",
        namesFrom: SEEN_ALIVE,
      },
    ],
  },
  {
    rule: "round-before-owner-ends",
    omission: "the server commits a transaction that saw an item alive after the item's owner has ended",
    edits: [
      {
        file: ROUNDS,
        text: "holds(write.alive)",
        replacement: "holds(write.alive && { ...write.alive, owners: [] })",
        namesFrom: SEEN_ALIVE,
      },
    ],
  },
  {
    rule: "commit-awaits-ends",
    omission:
      "a member commits a run that has looked ahead before the items that it took for ended have expired",
    edits: [{ file: COMMIT, text: "commits.holdUntil(this.#alive?.fromMs);", replacement: "" }],
  },
  {
    rule: "round-awaits-ends",
    omission:
      "the server commits a run that has looked ahead before the items that it took for ended have expired",
    edits: [{ file: ROUNDS, text: "commits.holdUntil(write.alive?.fromMs);", replacement: "" }],
  },
  {
    rule: "held-commits-are-later",
    omission: "a transaction renews an item behind a waiting one that took the item for ended",
    edits: [{ file: DEADLINES, text: "Math.max(nowMs, commits.heldUntilMs)", replacement: "nowMs" }],
  },
  {
    rule: "gets-await-overdue",
    omission: "a get does not wait for a commit that stands before an end that has come",
    edits: [{ file: DEADLINES, text: "this.#byKey.size > 0", replacement: "false" }],
  },
  {
    rule: "scans-await-overdue",
    omission: "a scan does not wait for a commit that stands before an end that has come",
    edits: [{ file: DEADLINES, text: "this.#pending.size === 0", replacement: "true" }],
  },
  {
    rule: "owned-is-overdue",
    omission: "readers do not wait for a commit that depends on an owner",
    edits: [{ file: DEADLINES, text: "alive.owners.length > 0", replacement: "false" }],
  },
  {
    rule: "end-before-fetch",
    omission: "a get calls an item ended by a row that it fetched before it learnt of the end",
    edits: [
      {
        file: `${STORE}/lifetimes/lifetimes.ts`,
        text: "row = await readAgain();",
        replacement: "return undefined;",
      },
    ],
  },
  {
    rule: "reader-before-end",
    omission: "a transaction that only reads may have seen an item that had ended at its moment",
    edits: [{ file: COMMIT, text: "(await this.#stillLive())", replacement: "true" }],
  },
  {
    rule: "ranges-validated",
    omission: "a member commits without reading the transaction's ranges again",
    edits: [{ file: COMMIT, text: "changed !== undefined", replacement: "false" }],
  },
  {
    rule: "ranges-watched",
    omission: "a member misses its own commits to a range while it validates the range",
    edits: [{ file: COMMIT, text: "watches.watchRanges(this.#ranges, this.#body);", replacement: "" }],
  },
  {
    rule: "round-validates-ranges",
    omission: "the server commits without reading the transaction's ranges again",
    edits: [{ file: ROUNDS, text: "await this.#validateRanges(write);", replacement: ";" }],
  },
  {
    rule: "round-orders-ranges",
    omission: "the server validates a range without the earlier writes of the same round",
    edits: [{ file: ROUNDS, text: "findWritten(ranges, earlier.writes)", replacement: "false" }],
  },
  {
    rule: "reader-ranges-validated",
    omission: "the ranges of a transaction that only reads need not hold at one moment",
    edits: [
      {
        file: `${SHARING}/transactions/range-reads.ts`,
        text: "(await findChanged(readView, ranges)) === undefined",
        replacement: "true",
      },
    ],
  },
];
