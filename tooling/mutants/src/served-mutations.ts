/* The safety rules of served ranges (docs/internals/protocols/served-ranges.md), and the change that breaks each. */
import type { Mutation } from "./mutation.ts";

const SERVED = "packages/sharing/src/served";

/** The mutations of served ranges. */
export const SERVED_MUTATIONS: readonly Mutation[] = [
  {
    rule: "slot-in-entry",
    omission: "a shipped write is not recorded in its slot, so it is done twice after a fail-over",
    edits: [
      {
        file: `${SERVED}/executor.ts`,
        text: "if (slot !== undefined) work.writes.push(",
        replacement: "if (false) work.writes.push(",
      },
    ],
  },
  {
    rule: "one-term-per-operation",
    omission: "a server executes a write that was sent to its predecessor",
    edits: [
      {
        file: "packages/server/src/operations/operation-service.ts",
        text: "request.term !== this.#context.leadership.term",
        replacement: "false",
      },
    ],
  },
  {
    rule: "operations-end-with-term",
    omission: "a former server goes on executing operations, under locks of its successor",
    edits: [
      {
        file: `${SERVED}/executor.ts`,
        text: " && !signal.aborted && this.#sources.ports.term() === term",
        replacement: "",
      },
      {
        file: `${SERVED}/executor.ts`,
        text: "return acquireAll(ports.locks, wanted, signal)",
        replacement: "return acquireAll(ports.locks, wanted, undefined)",
      },
    ],
  },
  {
    rule: "slots-outlive-callers",
    omission: "slots are deleted although their member may still look at them",
    edits: [{ file: `${SERVED}/executor.ts`, text: "!members.has(ownerOfSlot(key))", replacement: "true" }],
  },
  {
    rule: "served-under-lock",
    omission: "a range is delegated to a member while the server still executes writes in it",
    edits: [
      {
        file: `${SERVED}/executor.ts`,
        text: '.of(key), "write")',
        replacement: '.of(key), "read")',
      },
    ],
  },
  {
    rule: "served-until-committed",
    omission: "the server hands a range on before the writes that it has accepted are committed",
    edits: [{ file: `${SERVED}/executor.ts`, text: "locks = held;", replacement: "releaseAll(held);" }],
  },
  {
    rule: "shipped-reads-validated",
    omission: "the server trusts its tentative values instead of validating a transaction under its locks",
    edits: [{ file: `${SERVED}/rounds.ts`, text: "changed === undefined", replacement: "true" }],
  },
  {
    rule: "shipped-reads-need-lease",
    omission: "a server answers reads after its own lease has ended",
    edits: [
      { file: `${SERVED}/executor.ts`, text: "!this.#sources.ports.lease.isValid", replacement: "false" },
    ],
  },
  {
    rule: "parts-exclude-whole",
    omission: "a range is granted while members hold parts of it",
    edits: [
      {
        file: "packages/lock-server/src/lock-server.ts",
        text: "excluded.every(({ holders }) => holders.size === 0)",
        replacement: "true",
      },
    ],
  },
  {
    rule: "part-bounds",
    omission: "a member uses its part for keys outside it",
    edits: [
      {
        file: "packages/sharing/src/routing/parts.ts",
        text: "!partHas(own.part, key)",
        replacement: "false",
      },
    ],
  },
  {
    rule: "part-is-flushed",
    omission: "a part is given up without recording and dropping its items",
    edits: [
      {
        file: "packages/sharing/src/routing/parts.ts",
        text: "return whole;",
        replacement: "return lock;",
      },
    ],
  },
  {
    rule: "shared-commits-apart",
    omission: "transactions share an operation although one writes what another has read",
    edits: [
      {
        file: "packages/sharing/src/routing/shared-commits.ts",
        text: "!this.#mayJoin(share)",
        replacement: "false",
      },
    ],
  },
  {
    rule: "writes-keep-order",
    omission: "a write does not wait for earlier writes of its member to the same range",
    edits: [
      {
        file: "packages/sharing/src/routing/write-order.ts",
        text: "this.#queues.enter(names, new Set([write]))",
        replacement: "this.#queues.enter([], new Set([write]))",
      },
    ],
  },
];
