/* The messages about damaged segments, objects and journals (docs/internals/protocols/damage.md). Each request may be repeated at any server. */
import {
  DATASET_NAME_LENGTH_MAX,
  type LostItems,
  SNAPSHOTS_MAX,
  USER_KEY_BYTES_MAX,
} from "@holdfast/item-store/internal";
import { OBJECT_NAME_BYTES_MAX, STORE_NAME_BYTES_MAX } from "@holdfast/object-store/internal";
import {
  array,
  binary,
  bool,
  type MessageCodec,
  openMessage,
  optional,
  string,
  uint,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";

/** Their numbers. */
export const DamageCommand = {
  report: 190,
  examine: 191,
  repair: 192,
  reportObject: 193,
  giveUpJournal: 194,
  checkEvictions: 195,
} as const;

/** Names a segment. */
export interface DamageRequest {
  readonly segment: bigint;
  /** For `examine`: the first byte that is wanted of the encoded {@link SegmentLoss}; 0 examines anew. The answer is a `SpacePart`. */
  readonly offset?: number | undefined;
  /** For `repair`: {@link SegmentLoss.rowCount} as it was listed. No other loss is accepted. */
  readonly rowCount?: number | undefined;
  /** For `repair`: {@link SegmentLoss.mark} as it was listed. */
  readonly mark?: number | undefined;
}

export const DamageRequest: MessageCodec<DamageRequest> = openMessage("DamageRequest", {
  segment: uint64,
  offset: optional(uint),
  rowCount: optional(uint),
  mark: optional(uint),
});

/** Identifies the version of an object that is damaged. */
export interface DamagedObjectReport {
  readonly store: string;
  readonly name: string;
  /** The id in the object's head. */
  readonly object: number;
}

export const DamagedObjectReport: MessageCodec<DamagedObjectReport> = openMessage("DamagedObjectReport", {
  store: string(STORE_NAME_BYTES_MAX),
  name: string(OBJECT_NAME_BYTES_MAX),
  object: uint53,
});

/** The items that a dataset and its snapshots have lost in one damaged place. */
export interface DatasetLoss extends Omit<LostItems, "isWholeRange"> {
  /** The name of the dataset. */
  readonly dataset: string;
  /** False if the dataset itself has newer values of these keys. */
  readonly isLive: boolean;
  /** The snapshots that may lack these items. */
  readonly snapshots: readonly string[];
}

/** The rows and items that were lost through the damage of one segment. */
export interface SegmentLoss {
  /** Rows that cannot be read, replaced ones included. */
  readonly rowCount: number;
  /** Identifies the blocks of those rows. */
  readonly mark?: number | undefined;
  /** The maximum number of unreadable rows that a dataset or a snapshot needs. */
  readonly itemCount: number;
  /** Empty if nothing is lost. */
  readonly losses: readonly DatasetLoss[];
  /** Why no repair is possible. The losses are then incomplete. */
  readonly problem?: string | undefined;
}

/** Above the keys that one repair gives up. */
const LISTED_MAX = 1 << 20;

const key = binary(USER_KEY_BYTES_MAX);
const name = string(DATASET_NAME_LENGTH_MAX);
const problemText = string(512);

export const SegmentLoss: MessageCodec<SegmentLoss> = openMessage("SegmentLoss", {
  rowCount: uint,
  mark: optional(uint),
  itemCount: uint,
  losses: array(
    openMessage<DatasetLoss>("DatasetLoss", {
      dataset: name,
      isLive: bool,
      snapshots: array(name, SNAPSHOTS_MAX),
      keys: array(key, LISTED_MAX),
      unknownCount: uint,
      from: optional(key),
      to: optional(key),
    }),
    LISTED_MAX,
  ),
  problem: optional(problemText),
});

/** The answer to `repair`. */
export interface RepairReply {
  /** Why the segment is still damaged; undefined if it is not. */
  readonly problem?: string | undefined;
}

export const RepairReply: MessageCodec<RepairReply> = openMessage("RepairReply", {
  problem: optional(problemText),
});

/** Asks the server to replay the readable part of a damaged journal. The sender need not be a member. */
export interface JournalRequest {
  readonly rid: bigint;
  /** The mark of the loss that was listed. No other loss is accepted. */
  readonly mark: number;
}

export const JournalRequest: MessageCodec<JournalRequest> = openMessage("JournalRequest", {
  rid: uint64,
  mark: uint53,
});

/** The state of the journal's member. */
export interface JournalReply {
  /** False once the member's journal has been replayed. */
  readonly isRecorded: boolean;
  /** True if the member is connected and not barred. No part of its journal is given up then. */
  readonly isConnected: boolean;
}

export const JournalReply: MessageCodec<JournalReply> = openMessage("JournalReply", {
  isRecorded: bool,
  isConnected: bool,
});

/** Sentences of a status. */
export const DAMAGE_MESSAGES_MAX = 16;

/** The damage that a server knows of. */
export interface DamageStatus {
  readonly segmentsCount: number;
  readonly objectsCount: number;
  /** The maximum number of items that datasets or snapshots have lost. */
  readonly lostItemsCount: number;
  /** One sentence for each of the first cases of damage, without keys and object names. */
  readonly summaries: readonly string[];
  /** The same sentences with keys and object names. A client without the disk gets the summaries here too. */
  readonly messages: readonly string[];
}

export const DamageStatus: MessageCodec<DamageStatus> = openMessage("DamageStatus", {
  segmentsCount: uint,
  objectsCount: uint,
  lostItemsCount: uint,
  summaries: array(string(16_384), DAMAGE_MESSAGES_MAX),
  messages: array(string(16_384), DAMAGE_MESSAGES_MAX),
});
