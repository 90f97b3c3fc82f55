import type { Mutation } from "./mutation.ts";

const LIFETIMES = "packages/item-store/src/lifetimes";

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
];
