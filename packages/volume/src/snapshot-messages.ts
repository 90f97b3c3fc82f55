/*
 * The messages about snapshots, bookmarks and holds (docs/internals/protocols/snapshots.md).
 */
import { NUMBERED } from "@holdfast/object-store/internal";
import {
  BOOKMARKS_MAX,
  DATASET_NAME_LENGTH_MAX,
  HOLDS_MAX,
  SNAPSHOT_DATASETS_MAX,
  SNAPSHOTS_MAX,
} from "@holdfast/item-store/internal";
import {
  array,
  bool,
  type MessageCodec,
  openMessage,
  optional,
  string,
  uint,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import { BASE_NAME_LENGTH_MAX } from "./datasets/dataset-records.ts";
import type { Operation } from "./protocol.ts";

/** Numbers of the requests. The server sends `enterCut` and `flushCut`; it answers those before them with a {@link SnapshotReply}. */
export const SnapshotCommand = {
  take: 80,
  list: 81,
  open: 82,
  destroy: 83,
  bookmark: 84,
  hold: 85,
  release: 86,
  enterCut: 87,
  flushCut: 88,
  takeForDeletions: 89,
} as const;

/** The reasons of a {@link SnapshotProblem}. */
export const SnapshotRefusal = {
  noDataset: 0x1a0,
  unknown: 0x1a1,
  exists: 0x1a2,
  held: 0x1a3,
  limit: 0x1a4,
  receiving: 0x1a5,
} as const;
const NAME = string(BASE_NAME_LENGTH_MAX);
const DATASET_NAME = string(DATASET_NAME_LENGTH_MAX);
const GUID = string(32);

/** Takes one snapshot of several datasets. */
export interface TakeSnapshotRequest extends Operation {
  readonly datasets: readonly bigint[];
  readonly name: string;
  readonly isRecursive: boolean;
  /** True: it ends with the member that asks. */
  readonly isEphemeral?: boolean | undefined;
}

export const TakeSnapshotRequest: MessageCodec<TakeSnapshotRequest> = openMessage("TakeSnapshotRequest", {
  ...NUMBERED,
  datasets: array(uint64, SNAPSHOT_DATASETS_MAX),
  name: NAME,
  isRecursive: bool,
  isEphemeral: optional(bool),
});

/** What the snapshots of one request share. It is stored as the result of the operation. */
export interface SnapshotMoment {
  readonly cut: number;
  readonly creation: number;
  readonly createdMs: number;
}

const MOMENT = { cut: uint, creation: uint53, createdMs: uint53 };

export const SnapshotMoment: MessageCodec<SnapshotMoment> = openMessage("SnapshotMoment", MOMENT);

/** Lists the snapshots and bookmarks of a dataset. */
export interface ListBasesRequest {
  readonly dataset: bigint;
}

export const ListBasesRequest: MessageCodec<ListBasesRequest> = openMessage("ListBasesRequest", {
  dataset: uint64,
});

/** Names a snapshot or a bookmark; also the request `open`. */
export interface BaseAddress {
  readonly dataset: bigint;
  readonly isBookmark: boolean;
  readonly name: string;
  /** If given, a base with another GUID counts as unknown. */
  readonly guid: string | undefined;
}

export const BaseAddress: MessageCodec<BaseAddress> = openMessage("BaseAddress", {
  dataset: uint64,
  isBookmark: bool,
  name: NAME,
  guid: optional(GUID),
});

/** Destroys a base. */
export interface DestroyBaseRequest extends Operation {
  readonly base: BaseAddress;
  /** True: also the bases of that name in the datasets below. */
  readonly isRecursive: boolean;
}

export const DestroyBaseRequest: MessageCodec<DestroyBaseRequest> = openMessage("DestroyBaseRequest", {
  ...NUMBERED,
  base: BaseAddress,
  isRecursive: bool,
});

/** The requests `bookmark`, `hold` and `release`. */
export interface LabelBaseRequest extends Operation {
  readonly base: BaseAddress;
  /** The name of the new bookmark, or the tag of the hold. */
  readonly label: string;
}

export const LabelBaseRequest: MessageCodec<LabelBaseRequest> = openMessage("LabelBaseRequest", {
  ...NUMBERED,
  base: BaseAddress,
  label: NAME,
});

/** A snapshot or a bookmark in an answer. */
export interface BaseEntry extends SnapshotMoment {
  readonly isBookmark: boolean;
  readonly name: string;
  readonly guid: string;
  readonly holds: readonly string[];
  readonly isEphemeral?: boolean | undefined;
}

export const BaseEntry: MessageCodec<BaseEntry> = openMessage("BaseEntry", {
  ...MOMENT,
  isBookmark: bool,
  name: NAME,
  guid: GUID,
  holds: array(NAME, HOLDS_MAX),
  isEphemeral: optional(bool),
});

/** Bases of one dataset, oldest first. */
export interface DatasetBases {
  /** The dataset's present name. */
  readonly name: string;
  readonly bases: readonly BaseEntry[];
}

/** Why a request had no effect. It is part of the answer, because a refusal could not name the dataset. */
export interface SnapshotProblem {
  /** One of {@link SnapshotRefusal}. */
  readonly refusal: number;
  /** Empty for `noDataset`. */
  readonly dataset: string;
  /** For people: the limit, or the tags of the holds. May be empty. */
  readonly detail: string;
}

/** The server's answer. */
export interface SnapshotReply {
  readonly problem: SnapshotProblem | undefined;
  /** Empty with a problem, and for `destroy`, `hold` and `release`. */
  readonly datasets: readonly DatasetBases[];
  /** For `open`: this manifest has all items of the snapshot. So have later ones, until it is destroyed. */
  readonly manifestVersion: bigint;
}

export const SnapshotReply: MessageCodec<SnapshotReply> = openMessage("SnapshotReply", {
  problem: optional(
    openMessage<SnapshotProblem>("SnapshotProblem", {
      refusal: uint,
      dataset: DATASET_NAME,
      detail: string(4096),
    }),
  ),
  datasets: array(
    openMessage<DatasetBases>("DatasetBases", {
      name: DATASET_NAME,
      bases: array(BaseEntry, SNAPSHOTS_MAX + BOOKMARKS_MAX),
    }),
    SNAPSHOT_DATASETS_MAX,
  ),
  manifestVersion: uint64,
});

/** The requests `enterCut` and `flushCut`. */
export interface CutRequest {
  readonly cut: number;
}

export const CutRequest: MessageCodec<CutRequest> = openMessage("CutRequest", { cut: uint });

/** Asks for blocks for deletions (U11). The answer is an extent, or empty if deletions in these datasets need reserve none. */
export interface TakeForDeletionsRequest extends Operation {
  readonly datasets: readonly bigint[];
  /** Blocks wanted, and how many of them are missing now. */
  readonly blocks: number;
  readonly leastBlocks: number;
}

export const TakeForDeletionsRequest: MessageCodec<TakeForDeletionsRequest> = openMessage(
  "TakeForDeletionsRequest",
  {
    ...NUMBERED,
    datasets: array(uint64, SNAPSHOT_DATASETS_MAX),
    blocks: uint,
    leastBlocks: uint,
  },
);
