import type { Mutation } from "./mutation.ts";

/** The rules of calls under way at an eviction, broken. */
export const OUTCOME_MUTATIONS: readonly Mutation[] = [
  {
    rule: "receipt-finds-entry",
    omission: "a write that the replay has found is made again",
    edits: [
      {
        file: "packages/item-store/src/writing/group-commit.ts",
        text: "wasReplayed(found, end)",
        replacement: "false",
      },
    ],
  },
  {
    rule: "receipt-counts-entries",
    omission: "a write that landed after the replay counts as done",
    edits: [
      {
        file: "packages/item-store/src/ports/receipt.ts",
        text: "replayed.entryCount >= end.entryCount",
        replacement: "true",
      },
    ],
  },
  {
    rule: "receipt-after-removal",
    omission: "the server answers before the replay has ended",
    edits: [
      {
        file: "packages/server/src/membership/receipt-service.ts",
        text: "await removal?.promise;",
        replacement: "",
      },
    ],
  },
  {
    rule: "results-stay-with-receipt",
    omission: "the next member cannot tell that an object was published",
    edits: [
      {
        file: "packages/volume/src/records/member-records.ts",
        text: "? RESULT : GRANT",
        replacement: "? RESULT : RESULT",
      },
    ],
  },
  {
    rule: "drafts-stay-with-receipt",
    omission: "the draft of a paused writer is freed at its eviction",
    edits: [
      {
        file: "packages/server/src/objects/paused-writers.ts",
        text: "return !writer.isGivenUp;",
        replacement: "return false;",
      },
    ],
  },
  {
    rule: "receipt-has-slots",
    omission: "a shipped write that the server has executed is made again",
    edits: [
      {
        file: "packages/sharing/src/routing/shipping.ts",
        text: "slots.get(request.slot)",
        replacement: "undefined",
      },
    ],
  },
  {
    rule: "slots-outlast-member",
    omission: "the slots of an evicted member are swept before its process has read them",
    edits: [
      {
        file: "packages/server/src/operations/operation-service.ts",
        text: "for (const rid of receipts.keys()) spared.add(rid);",
        replacement: "",
      },
    ],
  },
  {
    rule: "next-member-takes-moment",
    omission: "a scan goes on in a new moment under the next member",
    edits: [
      {
        file: "packages/sharing/src/scans/paged-scan.ts",
        text: "scan.readView === undefined",
        replacement: "true",
      },
    ],
  },
];
