/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export * from "./datasets/dataset-messages.ts";
export * from "./datasets/dataset-pages.ts";
export * from "./datasets/dataset-problems.ts";
export * from "./datasets/sweep-messages.ts";
export * from "./datasets/base-table.ts";
export * from "./datasets/dataset-records.ts";
export * from "./datasets/dataset-tree.ts";
export * from "./datasets/tree-entry.ts";
export * from "./datasets/tree-section.ts";
export * from "./datasets/dataset-marks.ts";
export * from "./datasets/watch-messages.ts";
export * from "./current-commit.ts";
export * from "./decode-if-valid.ts";
export * from "./device-comparison.ts";
export * from "./errors.ts";
export * from "./fenced-host.ts";
export * from "./format-version.ts";
export * from "./format-volume.ts";
export * from "./formats.ts";
export * from "./item-owner-messages.ts";
export * from "./geometry.ts";
export * from "./growth-messages.ts";
export * from "./layout.ts";
export * from "./living-voters.ts";
export * from "./recent-error.ts";
export * from "./loans.ts";
export * from "./node-store.ts";
export * from "./recorded-writers.ts";
export * from "./remedies.ts";
export * from "./unused-runs.ts";
export * from "./process-record.ts";
export { DRAIN_DOUBTS_MAX, DrainNotice } from "./drain-notice.ts";
export * from "./protocol.ts";
export * from "./quorum-region.ts";
export * from "./records/lease-record.ts";
export * from "./records/member-times.ts";
export * from "./records/member-records.ts";
export * from "./records/owner-record.ts";
export { ReceiptRecord, RECEIPTS_MAX } from "./records/receipt-record.ts";
export { ReceiptReply, ReceiptRequest } from "./receipt-messages.ts";
export * from "./renew-volume.ts";
export * from "./renewal-ticket.ts";
export * from "./segment-ids.ts";
export * from "./monitoring-messages.ts";
export * from "./served-status.ts";
export * from "./session-identity.ts";
export * from "./sizes.ts";
export * from "./spares.ts";
export * from "./stall-messages.ts";
export * from "./super-block.ts";
export * from "./timing.ts";
export * from "./token-epochs.ts";
export * from "./volume-space.ts";
export * from "./volume-state.ts";
export * from "./respond.ts";
export * from "./snapshot-messages.ts";
export * from "./spared-blocks-messages.ts";
export * from "./receives/receive-messages.ts";
export * from "./receives/receive-table.ts";
export {
  DAMAGE_MESSAGES_MAX,
  DamageCommand,
  DamagedObjectReport,
  DamageRequest,
  type DamageStatus,
  type DatasetLoss,
  JournalReply,
  JournalRequest,
  RepairReply,
  SegmentLoss,
} from "./damage-messages.ts";
