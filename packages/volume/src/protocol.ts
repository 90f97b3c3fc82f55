/*
 * The messages between members and the server, on top of sessions (docs/internals/protocols/members.md).
 *
 * A mutating request carries a rising operation number, and the number up to which the member has seen all results. The result is committed
 * with the effect. If one server applies a request and its reply is lost, the next server answers the repeated request with the same
 * result.
 */
import { COMPACTION_RESULT_BYTES_MAX } from "@holdfast/compaction/internal";
import { NUMBERED } from "@holdfast/object-store/internal";
import { SEGMENT_REF_BYTES_MAX } from "@holdfast/segment";
import type { BlockExtent } from "@holdfast/environment";
import {
  array,
  binary,
  bool,
  type Kind,
  type MessageCodec,
  openMessage,
  optional,
  string,
  uint,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import { RELEASE_BYTES_MAX } from "./format-version.ts";
import { FENCE_TAG_BYTES_MAX, ProcessMessage, type ProcessRecord } from "./process-record.ts";
import { MemberTimes } from "./records/member-times.ts";
import { SERVED_RANGES_MAX, ServedRangeStatus } from "./served-status.ts";
import { ContinuousBackupStatus } from "./backup-messages.ts";
import { DamageStatus } from "./damage-messages.ts";
import { RECENT_ERRORS_MAX, RecentError } from "./recent-error.ts";
import { WATCHED_DATASETS_MAX } from "@holdfast/item-store/internal";

/** Numbers of the requests; a number is never given twice. Named locks have 23 to 28 (`NAMED_LOCK_COMMANDS`), objects 40 to 59. */
export const Command = {
  join: 1,
  reclaim: 2,
  lock: 3,
  invalidate: 4,
  takeExtent: 5,
  giveExtents: 6,
  recordSegments: 7,
  manifest: 8,
  confirm: 9,
  compact: 10,
  compacted: 11,
  renew: 12,
  status: 13,
  serverLeaves: 14,
  tune: 15,
  fence: 16,
  makeRoom: 17,
  moveJournal: 18,
  operate: 19,
  lockUnlessServed: 20,
  dropSegments: 35,
  confirmReign: 36,
  space: 110,
  dropSpace: 111,
  writeOut: 112,
  activity: 134,
  reportActivity: 135,
  lastActivity: 136,
  inventory: 137,
  relaxed: 138,
  backedUp: 233,
  grow: 142,
  measureDevice: 143,
  grown: 144,
  drained: 160,
  hurryFlushes: 161,
  prepareToServe: 162,
  checkShortage: 171,
  awaited: 175,
  standBy: 176,
  callUp: 177,
  rollCall: 178,
  deviceStalls: 179,
  pace: 180,
  readReceipt: 210,
  dropReceipt: 211,
  follow: 240,
  look: 241,
  unfollow: 242,
  awaitWake: 243,
  openLane: 248,
  laneRequest: 249,
} as const;

/**
 * Why a request was refused. The code travels in the frame's error field. Lower numbers belong to the lock protocol.
 */
export const Refusal = {
  malformed: 0x101,
  evicted: 0x102,
  noSpace: 0x103,
  unknownJob: 0x104,
  notYours: 0x105,
  internal: 0x106,
  unknownCommand: 0x107,
  resultRefused: 0x108,
  busy: 0x109,
  tooManyMembers: 0x10a,
  tooFewVoters: 0x10b,
  quarantined: 0x10c,
  living: 0x10d,
  unknownMember: 0x10e,
  serves: 0x10f,
  superseded: 0x110,
  otherReign: 0x150,
  upgraded: 0x151,
  deviceTooShort: 0x1c0,
} as const;

/** Longest name of a member in bytes of UTF-8. */
export const NAME_BYTES_MAX = 128;

/** A machine id has 32 hexadecimal digits. */
export const MACHINE_ID_BYTES_MAX = 32;

/** Members that a volume has at a time: all of them fit one status. */
export const MEMBERS_MAX = 1024;

/** Extents that one message may carry: each may touch several leaves of the trees, and all go into one commit. */
export const EXTENTS_PER_MESSAGE = 32;

/** Segments that one message may carry. */
export const SEGMENTS_PER_MESSAGE = 64;

/** A run of blocks in a message. */
export interface ExtentMessage extends BlockExtent {}

export const ExtentMessage: MessageCodec<ExtentMessage> = openMessage("Extent", {
  start: uint64,
  lengthBlocks: uint,
});

/** Asks to become a member. */
export interface JoinRequest {
  /** True if the joining member listens and takes part in elections. */
  readonly isVoter: boolean;
  /** The address at which the joining member listens; empty if it has none. */
  readonly address: string;
  /** Display name: host and process. */
  readonly name: string;
  /** The process in which the joining member runs. */
  readonly process: ProcessRecord;
  /** The timeouts that servers must apply to this member. Without them each server applies its own. */
  readonly times?: MemberTimes | undefined;
  /**
   * True if the member asks for a short journal: its device is not local, so its death may leave the journal in
   * quarantine, or the volume must stay small.
   */
  readonly wantsShortJournal?: boolean | undefined;
  /** The machine id of the joining member's host, for fence agents. */
  readonly machineId?: string | undefined;
  /** True if its process will ask what became of its last writes, should it be evicted. */
  readonly wantsReceipt?: boolean | undefined;
  /** Identifies what a fence must cut off to stop the joining member's writes. */
  readonly fenceTag?: string | undefined;
  /** The volume must not be upgraded beyond this format version while the member may run. */
  readonly formatVersion?: number | undefined;
}

export const JoinRequest: MessageCodec<JoinRequest> = openMessage("JoinRequest", {
  isVoter: bool,
  address: string(255),
  name: string(NAME_BYTES_MAX),
  process: ProcessMessage,
  times: optional(MemberTimes),
  wantsShortJournal: optional(bool),
  machineId: optional(string(MACHINE_ID_BYTES_MAX)),
  wantsReceipt: optional(bool),
  fenceTag: optional(string(FENCE_TAG_BYTES_MAX)),
  formatVersion: optional(uint),
});

/** The format of the volume. A server of release 0.7 sends neither field. */
export interface FormatReport {
  readonly formatVersion?: number | undefined;
  /** The names of the processes for which the volume keeps an earlier format. Empty if the upgrade is about to happen. */
  readonly olderProcesses?: string | undefined;
}

/** A longer list of names is cut. */
export const OLDER_PROCESSES_LENGTH_MAX = 1000;

/** The last fields of a message that reports the format. */
export const FORMAT_REPORT: {
  readonly formatVersion: Kind<number | undefined>;
  readonly olderProcesses: Kind<string | undefined>;
} = {
  formatVersion: optional(uint),
  olderProcesses: optional(string(OLDER_PROCESSES_LENGTH_MAX)),
};

/** The answer to a join. */
export interface JoinReply extends FormatReport {
  /**
   * The new member's number, which is never given twice on this volume. It is the upper part of the ids of that
   * member's segments.
   */
  readonly number: number;
  /** The two halves of its journal. */
  readonly journal: readonly ExtentMessage[];
  /** Blocks that the volume has gained since mkfs. */
  readonly addedBlocks?: bigint | undefined;
  /** Evictions so far. */
  readonly evictGeneration: bigint;
  /** Voters that must agree before one campaigns. */
  readonly votes: number;
}

export const JoinReply: MessageCodec<JoinReply> = openMessage<JoinReply>("JoinReply", {
  number: uint,
  journal: array(ExtentMessage, 2),
  addedBlocks: optional(uint64),
  evictGeneration: uint64,
  votes: uint,
  ...FORMAT_REPORT,
});

/** A server's confirmation that the requester is still a member. */
export interface Membership extends FormatReport {
  /** The volume's current cut (snapshot epoch). */
  readonly cut: number;
  /** The number of evictions on this volume so far. None of them has evicted the requesting member. */
  readonly evictGeneration: bigint;
  /** Voters that must agree before one campaigns. */
  readonly votes: number;
}

export const Membership: MessageCodec<Membership> = openMessage("Membership", {
  cut: uint,
  evictGeneration: uint64,
  votes: uint,
  ...FORMAT_REPORT,
});

/** The last request of a member, sent when it has drained. */
export interface FarewellRequest {
  /** True if one of its writes failed or is unfinished, and may still land. The member's blocks then go into quarantine. */
  readonly mayBeWritten: boolean;
  /** True if the member is the server, as far as it knows. It then still has commit records to write. */
  readonly isServing: boolean;
  /** The newest term in which the member was present when it made this request. The request does not cover a later reign of that member. */
  readonly saidTerm: bigint;
  /**
   * How long a leaving voter waits until the others no longer need it for an election, before it leaves anyway. 0: it
   * does not wait.
   */
  readonly patienceMs: number;
}

export const FarewellRequest: MessageCodec<FarewellRequest> = openMessage("FarewellRequest", {
  mayBeWritten: bool,
  isServing: bool,
  saidTerm: uint64,
  patienceMs: uint,
});

/** A server tells its members that its reign is over. */
export interface ServerLeaves {
  readonly term: bigint;
  /**
   * True if the leaving server knows of no later term, so that a voter may start an election at once. False if it was
   * deposed.
   */
  readonly isVacant: boolean;
  /** The voter that is to campaign first. */
  readonly successor?: bigint | undefined;
}

export const ServerLeaves: MessageCodec<ServerLeaves> = openMessage("ServerLeaves", {
  term: uint64,
  isVacant: bool,
  successor: optional(uint64),
});

/** How the volume is to be run. */
export interface TuneRequest {
  /** Voters that must agree before one campaigns, 1 … 64. */
  readonly votes: number;
  /** If true, the number of votes is changed even if the volume has fewer voters than that. */
  readonly isForced: boolean;
}

export const TuneRequest: MessageCodec<TuneRequest> = openMessage("TuneRequest", {
  votes: uint,
  isForced: bool,
});

/** Identifies an operation of a member. */
export interface Operation {
  /** Rises with each operation of the member, from 1. */
  readonly operation: bigint;
  /** The member has received the results of all operations up to this number. */
  readonly seen: bigint;
}

/** Changes how the volume is run. */
export const TuneOperation: MessageCodec<Operation & TuneRequest> = openMessage("TuneOperation", {
  ...NUMBERED,
  votes: uint,
  isForced: bool,
});

/** Asks for blocks. */
export interface TakeExtentRequest extends Operation {
  /** The number of blocks that the member asks for; fewer may be granted. */
  readonly blocks: number;
  /** How many of the requested blocks are needed to flush acknowledged writes; 0 if all are for future writes. */
  readonly leastBlocks: number;
  /** True if the member can do without: it is refused at once where free blocks are scarce. */
  readonly isOptional: boolean;
  /** True if the member needs all requested blocks in one contiguous extent. */
  readonly isWhole: boolean;
  /**
   * The member accepts an extent of only this many blocks, if a longer one would take blocks that a scan still reads.
   * By default it equals `blocks`.
   */
  readonly runBlocks?: number | undefined;
}

export const TakeExtentRequest: MessageCodec<TakeExtentRequest> = openMessage("TakeExtentRequest", {
  ...NUMBERED,
  blocks: uint,
  leastBlocks: uint,
  isOptional: bool,
  isWhole: bool,
  runBlocks: optional(uint),
});

/** Gives blocks back. */
export interface GiveExtentsRequest extends Operation {
  readonly extents: readonly ExtentMessage[];
  /** True if a failed write may still land there. The blocks then stay in quarantine until the member is confirmed dead. */
  readonly mayBeWritten: boolean;
}

export const GiveExtentsRequest: MessageCodec<GiveExtentsRequest> = openMessage("GiveExtentsRequest", {
  ...NUMBERED,
  extents: array(ExtentMessage, EXTENTS_PER_MESSAGE),
  mayBeWritten: bool,
});

/**
 * Asks to move one half of a member's journal, whose items are already recorded in segments. The member holds the old
 * blocks as a grant from then on.
 */
export interface MoveJournalRequest extends Operation {
  /** First block of the half that moves. */
  readonly from: bigint;
  /** The new place of the journal half, in blocks that the member holds as a grant. */
  readonly to: ExtentMessage;
}

export const MoveJournalRequest: MessageCodec<MoveJournalRequest> = openMessage("MoveJournalRequest", {
  ...NUMBERED,
  from: uint64,
  to: ExtentMessage,
});

/** Records new level-0 segments that hold everything of a journal epoch. */
export interface RecordSegmentsRequest extends Operation {
  /** Encoded segment references. */
  readonly segments: readonly Uint8Array[];
  /** Epochs up to this one need no replay any more. */
  readonly journalEpoch: bigint;
}

export const RecordSegmentsRequest: MessageCodec<RecordSegmentsRequest> = openMessage(
  "RecordSegmentsRequest",
  {
    ...NUMBERED,
    segments: array(binary(SEGMENT_REF_BYTES_MAX), SEGMENTS_PER_MESSAGE),
    journalEpoch: uint64,
  },
);

/** The committed manifest. */
export interface ManifestReply {
  /** The volume's current cut (snapshot epoch). No item of this manifest has a greater one. */
  readonly cut: number;
  readonly version: bigint;
  /** Encoded reference to the root of the manifest tree. */
  readonly root: Uint8Array;
  /** The datasets whose writes are logged; none by default. */
  readonly watched?: readonly bigint[] | undefined;
}

export const ManifestReply: MessageCodec<ManifestReply> = openMessage("ManifestReply", {
  cut: uint,
  version: uint64,
  root: binary(64),
  watched: optional(array(uint64, WATCHED_DATASETS_MAX)),
});

/** A finished, or failed, compaction. Unless its result is taken, the blocks granted for it stay with the member. */
export interface CompactedRequest extends Operation {
  readonly job: bigint;
  /** Encoded result; empty when the job failed. */
  readonly result: Uint8Array;
}

export const CompactedRequest: MessageCodec<CompactedRequest> = openMessage("CompactedRequest", {
  ...NUMBERED,
  job: uint64,
  result: binary(COMPACTION_RESULT_BYTES_MAX),
});

/** An operator's assertion that a member can never write again. */
export interface FenceRequest {
  readonly rid: bigint;
  /** If true, the member is fenced even if it is connected; it is evicted then. */
  readonly isForced: boolean;
  /** Display name of the operator. */
  readonly operator: string;
  /**
   * True if the fenced member's process has ended. It then cannot read either, so the server need not wait for its
   * lease to expire.
   */
  readonly hasEnded?: boolean | undefined;
}

export const FenceRequest: MessageCodec<FenceRequest> = openMessage("FenceRequest", {
  rid: uint64,
  isForced: bool,
  operator: string(NAME_BYTES_MAX),
  hasEnded: optional(bool),
});

/** The result of fencing a member. */
export interface FenceReply {
  /** The number of blocks that are released from quarantine. */
  readonly blocks: number;
  /** True if the fenced process was still a member. It is then evicted first. */
  readonly wasMember: boolean;
}

export const FenceReply: MessageCodec<FenceReply> = openMessage("FenceReply", {
  blocks: uint,
  wasMember: bool,
});

/** One owner of blocks in quarantine, as the server sees it. */
export interface QuarantineStatus {
  readonly rid: bigint;
  readonly blocks: number;
  readonly extentCount: number;
  /** True if the owner is still a member, so its death cannot be confirmed yet. */
  readonly isMember: boolean;
  /** Display name; empty if unknown. */
  readonly name: string;
  readonly hostName: string;
  /** 0 when unknown. */
  readonly pid: number;
  /** When the server gave up on the owner, in milliseconds since 1970; 0 while the owner is a member. */
  readonly sinceMs: bigint;
  /** How the owner's end was confirmed: `farewell`, `process`, `agent` or `operator`; `none` if it is not confirmed. */
  readonly evidence: string;
  /** The fence agent's latest message; empty if it was not asked. */
  readonly problem: string;
  /** True if the owner's process is alive on the server's host. The blocks then need no action by an operator. */
  readonly livesHere?: boolean | undefined;
}

export const QuarantineStatus: MessageCodec<QuarantineStatus> = openMessage("QuarantineStatus", {
  rid: uint64,
  blocks: uint,
  extentCount: uint,
  isMember: bool,
  name: string(NAME_BYTES_MAX),
  hostName: string(64),
  pid: uint,
  sinceMs: uint64,
  evidence: string(16),
  problem: string(255),
  livesHere: optional(bool),
});

/** Owners that one status tells of, those with the most blocks first. */
export const QUARANTINE_OWNERS_MAX = 256;

/** One member as the server sees it. */
export interface MemberStatus {
  readonly rid: bigint;
  readonly number: number;
  readonly isVoter: boolean;
  readonly isConnected: boolean;
  /** True if the member is silent, but keeps its membership until something that it holds is needed. */
  readonly isAway: boolean;
  /** True if the member was evicted, and its locks wait for the replay of its journal. */
  readonly isEvicted: boolean;
  readonly address: string;
  readonly name: string;
  /** The rid of the member in the server's thread of the same process. That deputy is not listed separately. */
  readonly deputy?: bigint | undefined;
  /** True if the member is not connected, but its process is alive on the server's host: the process is paused or slow. */
  readonly livesHere?: boolean | undefined;
  /** Present if the member has chosen relaxed durability for some of its writes. */
  readonly relaxed?: RelaxedNotice | undefined;
}

/** A member's notice that it has chosen relaxed durability. */
export interface RelaxedNotice {
  /** False if the member's writes stay durable although it has asked for relaxed durability. */
  readonly isHonoured: boolean;
}

export const RelaxedNotice: MessageCodec<RelaxedNotice> = openMessage("RelaxedNotice", { isHonoured: bool });

export const MemberStatus: MessageCodec<MemberStatus> = openMessage("MemberStatus", {
  rid: uint64,
  number: uint,
  isVoter: bool,
  isConnected: bool,
  isAway: bool,
  isEvicted: bool,
  address: string(255),
  name: string(NAME_BYTES_MAX),
  deputy: optional(uint64),
  livesHere: optional(bool),
  relaxed: optional(RelaxedNotice),
});

/** A silent member with long timeouts. Other members wait for its lease to end. */
export interface LongWait {
  /** The member with the longest remaining wait. */
  readonly rid: bigint;
  readonly name: string;
  /** The longest time that locks may still wait for a silent member's lease to end, in milliseconds. */
  readonly remainingMs: number;
  /** The number of further silent members whose leases are waited for. */
  readonly othersCount: number;
  /** True if the process of any silent member whose lease is waited for is alive on the server's host. */
  readonly livesHere?: boolean | undefined;
}

export const LongWait: MessageCodec<LongWait> = openMessage("LongWait", {
  rid: uint64,
  name: string(NAME_BYTES_MAX),
  remainingMs: uint53,
  othersCount: uint,
  livesHere: optional(bool),
});

/** The volume as the server sees it. */
export interface StatusReply {
  /** True if no more blocks are granted for new data, and the volume cannot grow by itself. A member may still have a few of its own. */
  readonly isFull?: boolean | undefined;
  /**
   * About this many of `itemBlocks` belong to deleted and replaced values. Only the server of a small volume that is
   * short of space reports it.
   */
  readonly replacedBlocks?: number | undefined;
  /** How much the volume of a folder can still grow by itself; absent if it cannot. */
  readonly growthBytes?: number | undefined;
  /** The size to which the file of a folder can grow; absent for other volumes. */
  readonly limitBytes?: number | undefined;
  /** The free blocks that new data can get: those beyond the reserve that lie in whole chunks. Absent while a large volume has plenty. */
  readonly usableBlocks?: number | undefined;
  /** Absent unless locks wait for a silent member with long timeouts. */
  readonly longWait?: LongWait | undefined;
  /** The duration of the server's requests to the device, in milliseconds; absent unless the device is slow. */
  readonly slowDeviceMs?: number | undefined;
  /** The members whose device does not answer, although the server's device does; absent if there are none. */
  readonly hungMembers?: readonly bigint[] | undefined;
  /** Why the latest attempt to fence a dead member failed; absent if the fence works, is waiting, or spares a running host. */
  readonly fenceFailure?: string | undefined;
  /** When the last backup was completed, in milliseconds since 1970; absent if none is recorded. */
  readonly lastBackupMs?: number | undefined;
  /** The recent errors of the server's process, newest first; absent if there are none. */
  readonly recentErrors?: readonly RecentError[] | undefined;
  /** The damaged segments that members have found; absent if there are none. */
  readonly damage?: DamageStatus | undefined;
  readonly term: bigint;
  readonly server: bigint;
  /** The number of terms between two renewals of the slots. */
  readonly termsMax: number;
  /** How many of the `termsMax` terms are used up. */
  readonly termsUsed: number;
  /** Free, used and quarantined blocks add up to {@link StatusReply.totalBlocks}. */
  readonly freeBlocks: bigint;
  /** Free blocks that are reserved for deletions and compaction, and unavailable for new data. */
  readonly reservedBlocks: bigint;
  /** Blocks of segments: items, their older versions, and deleted items that have not been dropped yet. */
  readonly itemBlocks: bigint;
  /** The part of `itemBlocks` that merges have set aside for snapshots. */
  readonly snapshotBlocks: bigint;
  /** The part of `itemBlocks` that belongs to unfinished receives, rollbacks and clones. */
  readonly stagedBlocks: bigint;
  /** Objects, including unfinished ones and deleted ones that are still open. */
  readonly objectBlocks: bigint;
  readonly journalBlocks: bigint;
  /** Blocks granted to members for their next writes. */
  readonly grantedBlocks: bigint;
  /** Blocks of the server's trees, and blocks reserved for these trees. */
  readonly metadataBlocks: bigint;
  readonly quarantinedBlocks: bigint;
  /** True if the quarantine is large enough to need an operator's attention. Blocks of owners that live on the server's host do not count. */
  readonly isQuarantineAlarming: boolean;
  /** The owners of quarantined blocks. */
  readonly quarantine: readonly QuarantineStatus[];
  readonly totalBlocks: bigint;
  readonly manifestVersion: bigint;
  /** The number of voters that must agree before one of them campaigns. */
  readonly votes: number;
  /** The number of segments on each level. */
  readonly levels: readonly number[];
  /** Segments that only snapshots read. They are on no level. */
  readonly snapshotSegments: number;
  readonly commits: number;
  /** The lock ranges in which several members write. */
  readonly served: readonly ServedRangeStatus[];
  /** Absent if the volume has no continuous backup. */
  readonly backup?: ContinuousBackupStatus | undefined;
  /** Format version of the volume. */
  readonly formatVersion: number;
  /** Release of the server. */
  readonly release: string;
  readonly members: readonly MemberStatus[];
}

export const StatusReply: MessageCodec<StatusReply> = openMessage("StatusReply", {
  term: uint64,
  server: uint64,
  termsMax: uint,
  termsUsed: uint,
  freeBlocks: uint64,
  reservedBlocks: uint64,
  itemBlocks: uint64,
  snapshotBlocks: uint64,
  snapshotSegments: uint,
  stagedBlocks: uint64,
  objectBlocks: uint64,
  journalBlocks: uint64,
  grantedBlocks: uint64,
  metadataBlocks: uint64,
  quarantinedBlocks: uint64,
  isQuarantineAlarming: bool,
  quarantine: array(QuarantineStatus, QUARANTINE_OWNERS_MAX),
  totalBlocks: uint64,
  manifestVersion: uint64,
  votes: uint,
  levels: array(uint, 16),
  damage: optional(DamageStatus),
  isFull: optional(bool),
  growthBytes: optional(uint53),
  longWait: optional(LongWait),
  slowDeviceMs: optional(uint53),
  hungMembers: optional(array(uint64, MEMBERS_MAX)),
  fenceFailure: optional(string(255)),
  lastBackupMs: optional(uint53),
  backup: optional(ContinuousBackupStatus),
  recentErrors: optional(array(RecentError, RECENT_ERRORS_MAX)),
  commits: uint,
  served: array(ServedRangeStatus, SERVED_RANGES_MAX),
  formatVersion: uint,
  release: string(RELEASE_BYTES_MAX),
  members: array(MemberStatus, MEMBERS_MAX),
  replacedBlocks: optional(uint53),
  usableBlocks: optional(uint53),
  limitBytes: optional(uint53),
});

/** The body of an answer that only reports success. */
export const EMPTY_BODY: Uint8Array = new Uint8Array(0);
