import type { Mutation } from "./mutation.ts";

const LIFETIMES = "packages/item-store/src/lifetimes";
const REAPER = "packages/item-store/src/store/reaper.ts";

/** The rules of expiring and ephemeral items, broken. */
export const LIFETIME_MUTATIONS: readonly Mutation[] = [
  {
    rule: "lifetime-lookalike",
    omission: "a value that begins like a lifetime is taken for one",
    edits: [
      { file: `${LIFETIMES}/stored-value.ts`, text: "withLifetime(value, PERMANENT)", replacement: "value" },
    ],
  },
  {
    rule: "read-judges-end",
    omission: "a read returns an expired item until it is deleted",
    edits: [
      {
        file: `${LIFETIMES}/lifetimes.ts`,
        text: "owner === undefined && this.nowMs < endMs",
        replacement: "owner === undefined",
      },
    ],
  },
  {
    rule: "reap-validates",
    omission: "the reaper deletes a key that was written again after it had looked",
    edits: [
      {
        file: "packages/item-store/src/store/delete-ended.ts",
        text: "endedBytes(await transaction.get(key), ends) > 0",
        replacement: "true",
      },
    ],
  },
  {
    rule: "segment-names-end",
    omission: "a segment does not say that its items end, so they stay after their writer is gone",
    edits: [
      { file: "packages/segment/src/writer.ts", text: "this.#firstEndMs < Infinity", replacement: "false" },
    ],
  },
  {
    rule: "scopes-reported",
    omission: "a new server does not learn which owners have closed",
    edits: [
      {
        file: "packages/member/src/link/server-link.ts",
        text: "scopes !== undefined",
        replacement: "false",
      },
    ],
  },
  {
    rule: "no-courtesy-for-owners",
    omission: "the ephemeral items of a dead member stay during its courtesy",
    edits: [
      { file: "packages/member/src/items/item-owners.ts", text: "!this.#isAnnounced", replacement: "false" },
    ],
  },
  {
    rule: "reap-waits",
    omission: "the reaper polls while nothing is due",
    edits: [
      { file: REAPER, text: "this.#schedule(this.#nextDueMs())", replacement: "this.#schedule(AT_ONCE)" },
    ],
  },
  {
    rule: "reap-earlier-end",
    omission: "an earlier end does not move the timer of the reaper",
    edits: [{ file: REAPER, text: "dueMs < this.#dueMs", replacement: "this.#dueMs === Infinity" }],
  },
  {
    rule: "reap-checks-clock",
    omission: "the reaper misses a step of the wall clock",
    edits: [{ file: REAPER, text: "member.clockCheckMs ?? CLOCK_CHECK_MS", replacement: "Infinity" }],
  },
  {
    rule: "reap-ended-owner",
    omission: "the end of an owner does not wake the reaper",
    edits: [{ file: REAPER, text: "this.#watchedOwners.size > 0", replacement: "false" }],
  },
  {
    rule: "reap-foreign-owner",
    omission: "a member waits for news of an owner that only the server gets",
    edits: [
      {
        file: "packages/member/src/wiring/item-store-ports.ts",
        text: "parts.itemOwners.isOwn(owner)",
        replacement: "true",
      },
    ],
  },
  {
    rule: "reap-after-commit",
    omission: "the reaper looks for a new segment only before its commit",
    edits: [
      {
        file: "packages/server/src/commits/working-manifest.ts",
        text: "this.#hasNewLifetimes = true",
        replacement: "this.#hasNewLifetimes = false",
      },
    ],
  },
];
