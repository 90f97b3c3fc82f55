/*
 * Two independent sets of formats: data stored on a volume, and messages between members.
 *
 * Stored data has one version number, in the super block. Messages have another, in each greeting.
 */
import { FREE_SPACE_FORMAT, QuarantineValue } from "@holdfast/alloc-extent/internal";
import { TREE_NODE_FORMAT } from "@holdfast/btree/internal";
import { Acceptance, CompactionJob, CompactionResult } from "@holdfast/compaction";
import { LOCK_FORMATS, NAMED_LOCK_FORMATS } from "@holdfast/lock-protocol/internal";
import {
  FollowReply,
  FollowRequest,
  JournalEntryHeader,
  JournalRegion,
  LogRow,
  LookReply,
  LookRequest,
  OperateReply,
  OperateRequest,
  CatalogEntry,
  LANE_FORMAT,
  WakeReply,
  WakeRequest,
} from "@holdfast/item-store/internal";
import { BeaconCall, Challenge, Greeting, Sighting, Welcome } from "@holdfast/net-reliable/internal";
import { OBJECT_MESSAGE_FORMATS, OBJECT_TREE_FORMATS } from "@holdfast/object-store/internal";
import { CacheNote, FETCH_CLAIM_MESSAGES, ObjectNote } from "@holdfast/on-demand/internal";
import { QUORUM_FORMATS } from "@holdfast/quorum/internal";
import { LIFETIME_FORMAT, SEGMENT_FORMAT, SegmentFooter, SegmentRef } from "@holdfast/segment/internal";
import { BlockHeader, BlockRef, type Format, formatHash } from "@holdfast/wire-format";
import { DrainNotice } from "./drain-notice.ts";
import {
  CompactedRequest,
  FenceReply,
  FenceRequest,
  FarewellRequest,
  GiveExtentsRequest,
  JoinReply,
  JoinRequest,
  LongWait,
  ManifestReply,
  Membership,
  RecordSegmentsRequest,
  ServerLeaves,
  StatusReply,
  TakeExtentRequest,
  TuneOperation,
} from "./protocol.ts";
import { DAMAGE_MESSAGE_FORMATS } from "./damage-messages.ts";
import { MONITORING_MESSAGE_FORMATS } from "./monitoring-messages.ts";
import { RECEIVE_MESSAGE_FORMATS } from "./receives/receive-messages.ts";
import { ReceiveRecord } from "./receives/receive-table.ts";
import { LeaseRecord } from "./records/lease-record.ts";
import { ReceiptReply, ReceiptRequest } from "./receipt-messages.ts";
import { ReceiptRecord } from "./records/receipt-record.ts";
import { OwnerRecord } from "./records/owner-record.ts";
import { MemberRecord } from "./records/member-records.ts";
import { MemberTimes } from "./records/member-times.ts";
import { ConfirmReignRequest, DropSegmentsReply, DropSegmentsRequest } from "./datasets/sweep-messages.ts";
import { ITEM_OWNER_FORMATS } from "./item-owner-messages.ts";
import { DATASET_MESSAGE_FORMATS } from "./datasets/dataset-messages.ts";
import { DATASET_TREE_FORMATS } from "./datasets/dataset-records.ts";
import { PROTOCOL_VERSION } from "./format-version.ts";
import { GrowReply, Growth } from "./growth-messages.ts";
import { RenewalTicketMark } from "./renewal-ticket.ts";
import { SNAPSHOT_MESSAGE_FORMATS } from "./snapshot-messages.ts";
import { SPARED_BLOCKS_FORMATS } from "./spared-blocks-messages.ts";
import { STALL_MESSAGE_FORMATS } from "./stall-messages.ts";
import { BACKUP_MESSAGE_FORMATS } from "./backup-messages.ts";
import { BackupRecord } from "./datasets/backup-table.ts";
import { SuperBlock } from "./super-block.ts";
import { VolumeState } from "./volume-state.ts";
import { SpacePart, SpaceRequest, VolumeSpace } from "./volume-space.ts";
import { LogRecord, LogReply, LogRequest } from "./datasets/watch-messages.ts";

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

/** The formats of messages between members, and between commands and members. */
export const MESSAGE_FORMATS: readonly Format[] = [
  SegmentRef,
  Challenge,
  Greeting,
  BeaconCall,
  Sighting,
  Welcome,
  ...LOCK_FORMATS,
  ...NAMED_LOCK_FORMATS,
  ...OBJECT_MESSAGE_FORMATS,
  ...FETCH_CLAIM_MESSAGES,
  ...RECEIVE_MESSAGE_FORMATS,
  ...SNAPSHOT_MESSAGE_FORMATS,
  ...BACKUP_MESSAGE_FORMATS,
  OperateRequest,
  OperateReply,
  WakeRequest,
  WakeReply,
  LANE_FORMAT,
  FollowRequest,
  FollowReply,
  LookRequest,
  LookReply,
  LogRequest,
  LogReply,
  CompactionJob,
  CompactionResult,
  FenceRequest,
  FenceReply,
  LongWait,
  JoinRequest,
  JoinReply,
  Membership,
  TakeExtentRequest,
  GiveExtentsRequest,
  RecordSegmentsRequest,
  ManifestReply,
  ConfirmReignRequest,
  DropSegmentsRequest,
  DropSegmentsReply,
  ...ITEM_OWNER_FORMATS,
  ...SPARED_BLOCKS_FORMATS,
  LIFETIME_FORMAT,
  ...DATASET_MESSAGE_FORMATS,
  CompactedRequest,
  FarewellRequest,
  DrainNotice,
  ReceiptRequest,
  ReceiptReply,
  ServerLeaves,
  Growth,
  GrowReply,
  TuneOperation,
  StatusReply,
  ...MONITORING_MESSAGE_FORMATS,
  ...DAMAGE_MESSAGE_FORMATS,
  ...STALL_MESSAGE_FORMATS,
  SpaceRequest,
  SpacePart,
  VolumeSpace,
];

/** Hash of {@link VOLUME_FORMATS}, stored in the super block of each volume of the present format version. */
export const VOLUME_FORMAT_HASH: bigint = formatHash(VOLUME_FORMATS);

/** Sent in each greeting. It names the version of the protocol, and does not change with a compatible change of a message. */
export const MESSAGE_FORMAT_HASH: bigint = formatHash([{ signature: `members ${PROTOCOL_VERSION}` }]);
