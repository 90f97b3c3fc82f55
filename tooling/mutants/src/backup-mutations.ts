import type { Mutation } from "./mutation.ts";

/** The rules of backups (docs/internals/formats/replication-stream.md). */
export const BACKUP_MUTATIONS: readonly Mutation[] = [
  {
    rule: "backup-keeps-objects",
    omission: "an object is freed while a backup needs it",
    edits: [
      {
        file: "packages/server/src/objects/object-commits.ts",
        text: "this.keeps.has(object)",
        replacement: "false",
      },
    ],
  },
  {
    rule: "backup-logs-objects",
    omission: "a backup lacks the objects that were deleted between its snapshot and its listing",
    edits: [
      {
        file: "packages/member/src/objects/object-keep.ts",
        text: "[...log.entries()].reverse()",
        replacement: "[]",
      },
    ],
  },
  {
    rule: "backup-lists-again",
    omission: "a backup lacks a dataset that was made between its list and its snapshot",
    edits: [
      {
        file: "packages/member/src/backup/volume-moment.ts",
        text: "member.datasetInfos({ signal })])",
        replacement: "before])",
      },
    ],
  },
  {
    rule: "restore-withholds-supers",
    omission: "a device is a volume before its restore is complete",
    edits: [
      {
        file: "packages/member/src/restoring/format-filled.ts",
        text: "withholding(ports.device, supers)",
        replacement: "ports.device",
      },
    ],
  },
];
