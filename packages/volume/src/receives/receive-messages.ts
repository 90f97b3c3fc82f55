/*
 * The messages of receives, rollbacks and clones (docs/internals/protocols/snapshots.md).
 */
import { NUMBERED } from "@holdfast/object-store/internal";
import { DATASET_NAME_LENGTH_MAX } from "@holdfast/item-store/internal";
import { SEGMENT_REF_BYTES_MAX } from "@holdfast/segment";
import {
  array,
  binary,
  bool,
  type Key,
  keyKind,
  type MessageCodec,
  openMessage,
  optional,
  string,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import { BASE_NAME_LENGTH_MAX } from "../datasets/dataset-records.ts";
import type { Operation } from "../protocol.ts";

/** Numbers of the requests. */
export const ReceiveCommand = {
  beginStream: 95,
  beginRestore: 96,
  stage: 97,
  awaitRoom: 98,
  accept: 99,
  discard: 100,
  partials: 101,
  tokenEpoch: 102,
} as const;

/** Why such a request was refused. */
export const ReceiveRefusal = {
  superseded: 0x1c0,
  restoring: 0x1c1,
  notReceiving: 0x1c2,
  otherBase: 0x1c3,
  occupied: 0x1c4,
  noDataset: 0x1c5,
  noSnapshot: 0x1c6,
  snapshotExists: 0x1c7,
  tooManySnapshots: 0x1c8,
  readOnly: 0x1c9,
  datasetExists: 0x1ca,
  noParent: 0x1cb,
  receiving: 0x1cc,
} as const;

/** Segments of one stage: with the longest keys each fills a node, and the smallest volume must commit them at once. */
export const STAGED_PER_MESSAGE = 16;

/** Unfinished streams in one answer. */
export const PARTIALS_PER_MESSAGE = 128;
const SESSION = { dataset: uint64, session: uint53 };
const guid = string(32);

/** The right to stage and accept a dataset's run. */
export interface ReceiveSession {
  readonly dataset: bigint;
  /** Never given twice on a volume. */
  readonly session: number;
}

export const ReceiveSession: MessageCodec<ReceiveSession> = openMessage("ReceiveSession", SESSION);

/** Begins or resumes a stream from another volume. */
export interface BeginStreamRequest extends Operation {
  readonly name: string;
  readonly fromGuid: string | undefined;
  /** Name, identity and time of the snapshot that the stream leads to. */
  readonly snapshot: string;
  readonly guid: string;
  readonly createdMs: number;
}

export const BeginStreamRequest: MessageCodec<BeginStreamRequest> = openMessage("BeginStreamRequest", {
  ...NUMBERED,
  name: string(DATASET_NAME_LENGTH_MAX),
  fromGuid: optional(guid),
  snapshot: string(BASE_NAME_LENGTH_MAX),
  guid,
  createdMs: uint53,
});

/** Begins a rollback or a clone. */
export interface BeginRestoreRequest extends Operation {
  /** Dataset, name and identity of the snapshot. */
  readonly source: bigint;
  readonly snapshot: string;
  readonly guid: string;
  /** Undefined for a rollback. */
  readonly cloneName: string | undefined;
  /** True if the rollback makes its dataset a receiving one. */
  readonly isDemotion: boolean;
}

export const BeginRestoreRequest: MessageCodec<BeginRestoreRequest> = openMessage("BeginRestoreRequest", {
  ...NUMBERED,
  source: uint64,
  snapshot: string(BASE_NAME_LENGTH_MAX),
  guid,
  cloneName: optional(string(DATASET_NAME_LENGTH_MAX)),
  isDemotion: bool,
});

/** How far a receive has come; the answer to its beginning. */
export interface ReceiveState extends ReceiveSession {
  readonly fromGuid: string | undefined;
  readonly guid: string;
  /** The last key that is staged. */
  readonly after: Key | undefined;
  readonly stagedBlocks: number;
}

export const ReceiveState: MessageCodec<ReceiveState> = openMessage("ReceiveState", {
  ...SESSION,
  fromGuid: optional(guid),
  guid,
  after: optional(keyKind),
  stagedBlocks: uint53,
});

/** Hands durable segments over to a receive. Their keys rise, and lie behind all that is staged. */
export interface StageRequest extends Operation, ReceiveSession {
  readonly segments: readonly Uint8Array[];
}

export const StageRequest: MessageCodec<StageRequest> = openMessage("StageRequest", {
  ...NUMBERED,
  ...SESSION,
  segments: array(binary(SEGMENT_REF_BYTES_MAX), STAGED_PER_MESSAGE),
});

/** Lets all that is staged take effect. */
export interface AcceptRequest extends Operation, ReceiveSession {
  /** The dataset's ids go on from this one at least. */
  readonly nextId: bigint;
  /** The volume's epoch of tokens is raised to this one (K11). */
  readonly tokenEpoch?: bigint | undefined;
}

export const AcceptRequest: MessageCodec<AcceptRequest> = openMessage("AcceptRequest", {
  ...NUMBERED,
  ...SESSION,
  nextId: uint64,
  tokenEpoch: optional(uint64),
});

/** Ends a receive without effect: that of a session, or else the stream into the named dataset. */
export interface DiscardRequest extends Operation {
  readonly session: ReceiveSession | undefined;
  readonly name: string;
}

export const DiscardRequest: MessageCodec<DiscardRequest> = openMessage("DiscardRequest", {
  ...NUMBERED,
  session: optional(ReceiveSession),
  name: string(DATASET_NAME_LENGTH_MAX),
});

/** Asks for the unfinished streams of the datasets from this number on. */
export const PartialsRequest: MessageCodec<{ readonly from: bigint }> = openMessage("PartialsRequest", {
  from: uint64,
});

/** Unfinished streams, by dataset. More may follow a full answer. */
export const PartialsReply: MessageCodec<{ readonly partials: readonly ReceiveState[] }> = openMessage(
  "PartialsReply",
  { partials: array(ReceiveState, PARTIALS_PER_MESSAGE) },
);

/** The recorded epoch of tokens, which a sender passes on. */
export const TokenEpochReply: MessageCodec<{ readonly tokenEpoch: bigint }> = openMessage("TokenEpochReply", {
  tokenEpoch: uint64,
});
