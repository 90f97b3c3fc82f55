/*
 * Two independent sets of formats: data stored on a volume, and messages between members.
 *
 * Stored data has one version number, in the super block. Messages have another, in each greeting.
 */
import { FREE_SPACE_FORMAT, QuarantineValue } from "@holdfast/alloc-extent/internal";
import { TREE_NODE_FORMAT } from "@holdfast/btree/internal";
import { Acceptance } from "@holdfast/compaction";
import { JournalEntryHeader, JournalRegion, LogRow } from "@holdfast/item-store/internal";
import { CatalogEntry } from "@holdfast/datasets/internal";
import { OBJECT_TREE_FORMATS } from "@holdfast/object-store/internal";
import { CacheNote, ObjectNote } from "@holdfast/on-demand/internal";
import { QUORUM_FORMATS } from "@holdfast/quorum/internal";
import { SEGMENT_FORMAT, SegmentFooter, SegmentRef } from "@holdfast/segment/internal";
import { BlockHeader, BlockRef, type Format, formatHash } from "@holdfast/wire-format";
import { ReceiveRecord } from "./receives/receive-table.ts";
import { LeaseRecord } from "./records/lease-record.ts";
import { ReceiptRecord } from "./records/receipt-record.ts";
import { OwnerRecord } from "./records/owner-record.ts";
import { MemberRecord } from "./records/member-records.ts";
import { MemberTimes } from "./records/member-times.ts";
import { DATASET_TREE_FORMATS } from "./datasets/dataset-records.ts";
import { PROTOCOL_VERSION } from "./format-version.ts";
import { RenewalTicketMark } from "./renewal-ticket.ts";
import { BackupRecord } from "./datasets/backup-table.ts";
import { SuperBlock } from "./super-block.ts";
import { VolumeState } from "./volume-state.ts";
import { LogRecord } from "./datasets/watch-messages.ts";

/** The formats stored on a volume. A change here needs a new format version and an upgrade from the previous one. */
export const VOLUME_FORMATS: readonly Format[] = [
  BlockHeader,
  BlockRef,
  SuperBlock,
  VolumeState,
  MemberRecord,
  MemberTimes,
  OwnerRecord,
  LeaseRecord,
  ReceiptRecord,
  RenewalTicketMark,
  CatalogEntry,
  FREE_SPACE_FORMAT,
  QuarantineValue,
  TREE_NODE_FORMAT,
  ...OBJECT_TREE_FORMATS,
  ...DATASET_TREE_FORMATS,
  CacheNote,
  ObjectNote,
  ...QUORUM_FORMATS,
  SEGMENT_FORMAT,
  SegmentRef,
  SegmentFooter,
  Acceptance,
  ReceiveRecord,
  LogRecord,
  LogRow,
  JournalEntryHeader,
  JournalRegion,
  BackupRecord,
];

/** Hash of {@link VOLUME_FORMATS}, stored in the super block of each volume of the present format version. */
export const VOLUME_FORMAT_HASH: bigint = formatHash(VOLUME_FORMATS);

/** Sent in each greeting. It names the version of the protocol, and does not change with a compatible change of a message. */
export const MESSAGE_FORMAT_HASH: bigint = formatHash([{ signature: `members ${PROTOCOL_VERSION}` }]);
