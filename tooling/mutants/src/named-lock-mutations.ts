/* The rules of named locks (K in docs/internals/protocols/named-locks.md). */
import type { Mutation } from "./mutation.ts";

/** Mutations of named locks. */
export const NAMED_LOCK_MUTATIONS: readonly Mutation[] = [
  {
    rule: "names-exclude",
    omission: "a shared named lock is granted beside an exclusive holder",
    edits: [
      {
        file: "packages/lock-server/src/named/name-table.ts",
        text: "entry.exclusiveCount === 0",
        replacement: "true",
      },
    ],
  },
  {
    rule: "name-tokens-rise",
    omission: "each server counts the tokens of named locks from the start",
    edits: [
      {
        file: "packages/lock-server/src/named/name-table.ts",
        text: "= [first, end]",
        replacement: "= [1n, end]",
      },
    ],
  },
  {
    rule: "token-epoch-is-recorded",
    omission: "a server takes the epoch of its tokens from its wall clock alone",
    edits: [
      {
        file: "packages/server/src/named-locks/named-lock-service.ts",
        text: "trees.amend({ tokenEpoch });",
        replacement: "",
      },
    ],
  },
  {
    rule: "tokens-follow-the-clock",
    omission: "a server counts the epochs of its tokens on from the recorded one, whatever the time is",
    edits: [
      {
        file: "packages/server/src/named-locks/named-lock-service.ts",
        text: "clock.wallMs()",
        replacement: "0",
      },
    ],
  },
  {
    rule: "token-epoch-is-received",
    omission: "a volume ignores the epoch of tokens that a stream brings",
    edits: [
      {
        file: "packages/server/src/receives/ending.ts",
        text: "trees.amend({ tokenEpoch });",
        replacement: ";",
      },
    ],
  },
  {
    rule: "name-lease-lapses",
    omission: "a client trusts its named locks for longer than its lease",
    edits: [
      {
        file: "packages/lock-client/src/driver/lock-lease.ts",
        text: "Math.min(untilMs, this.#time() + TRUSTED_PART * this.#stretchedMs)",
        replacement: "askedMs + 2 * leaseMs",
      },
    ],
  },
  {
    rule: "name-stretch-is-learnt",
    omission: "a server lets a client stretch its lease, and waits no longer for it",
    edits: [
      {
        file: "packages/lock-server/src/driver/named-lock-server.ts",
        text: "lessee.leaseMs = length.leaseMs;",
        replacement: "",
      },
    ],
  },
  {
    rule: "name-stretch-is-recorded",
    omission: "only the server that let a client stretch its lease knows of it",
    edits: [
      {
        file: "packages/lock-server/src/driver/named-lock-server.ts",
        text: "store?.put({ rid, member, ...length })",
        replacement: "undefined",
      },
    ],
  },
  {
    rule: "guard-keeps-lease",
    omission: "a server frees the locks of a dead process while its guard still runs",
    edits: [
      {
        file: "packages/server/src/named-locks/named-lock-service.ts",
        text: "withGuards(context.processes)",
        replacement: "context.processes",
      },
    ],
  },
  {
    rule: "late-name-grant",
    omission: "a client accepts a grant that arrives after its lease",
    edits: [
      {
        file: "packages/lock-client/src/driver/named-lock-client.ts",
        text: "if (!this.#lease.check()) return;",
        replacement: "",
      },
    ],
  },
  {
    rule: "name-renewal-checks",
    omission: "a superseded server renews leases on named locks",
    edits: [
      {
        file: "packages/lock-server/src/driver/named-lock-server.ts",
        text: "this.#afterCheck(confirm);",
        replacement: "confirm();",
      },
    ],
  },
  {
    rule: "names-wait-for-reports",
    omission: "a new server grants named locks without waiting for recorded leases",
    edits: [
      {
        file: "packages/lock-server/src/driver/named-lock-server.ts",
        text: "this.#awaited.size > 0 ||",
        replacement: "",
      },
    ],
  },
  {
    rule: "name-expiry-checks",
    omission: "a superseded server frees the named locks of a client that has moved to its successor",
    edits: [
      {
        file: "packages/lock-server/src/driver/named-lock-server.ts",
        text: "else this.#afterCheck(expire);",
        replacement: "else expire();",
      },
    ],
  },
  {
    rule: "name-lease-outlives-eviction",
    omission: "an eviction frees named locks before their lease is over",
    edits: [
      {
        file: "packages/server/src/named-locks/named-lock-service.ts",
        text: 'if (how === "left")',
        replacement: "if (true)",
      },
    ],
  },
  {
    rule: "relayed-routes",
    omission: "a server obeys a request that comes late through a client's former member",
    edits: [
      {
        file: "packages/lock-server/src/driver/named-lock-server.ts",
        text: "(sender.route ?? 0) < (lessee?.route ?? 0)",
        replacement: "false",
      },
    ],
  },
  {
    rule: "name-deadlocks",
    omission: "an acquisition that closes a cycle waits",
    edits: [
      {
        file: "packages/lock-server/src/named/name-table.ts",
        text: "this.#deadlocks.closedBy(acquisition)",
        replacement: "undefined",
      },
    ],
  },
];
