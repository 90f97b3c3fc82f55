/*
 * What members ask of the datasets tree (docs/internals/protocols/datasets.md).
 */
import { NUMBERED } from "@holdfast/object-store/internal";
import {
  DATASET_NAME_LENGTH_MAX,
  DATASET_PART_LENGTH_MAX,
  type OpenedDataset,
  PROPERTY_NAME_LENGTH_MAX,
  PROPERTY_VALUE_BYTES_MAX,
  USER_PROPERTIES_MAX,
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
import type { Operation } from "../protocol.ts";
import { DATASET_PROBLEMS, type DatasetProblem } from "./dataset-problems.ts";
import { DatasetRecord } from "./dataset-records.ts";
import { oneOf } from "./one-of.ts";

/** Command numbers. Those from `listDestroyed` on are steps of the sweep. */
export const DatasetCommand = {
  find: 70,
  list: 71,
  create: 72,
  rename: 73,
  destroy: 74,
  setProperties: 75,
  promote: 76,
  allocateIds: 77,
  carryOver: 78,
  statfs: 79,
  deletedBlocks: 244,
  listDestroyed: 120,
  strip: 121,
  recall: 122,
  findRemains: 123,
  forget: 124,
} as const;

/** The refusal of a volume whose catalog of format 1 is not carried over yet. */
export const CATALOG_PENDING = 0x190;

/** Datasets in one page of a list. */
export const DATASETS_PER_PAGE = 1024;

/** Datasets that one commit carries over: each may change a leaf of its own. */
export const CARRIED_PER_MESSAGE = 16;

const name = string(DATASET_NAME_LENGTH_MAX);
const ON_DATASET = { ...NUMBERED, id: uint64, name };

/** One of the user's properties. In a change, no value removes it. */
export interface UserProperty {
  readonly name: string;
  readonly value: string | undefined;
}

const user = array(
  openMessage<UserProperty>("UserProperty", {
    name: string(PROPERTY_NAME_LENGTH_MAX),
    value: optional(string(PROPERTY_VALUE_BYTES_MAX)),
  }),
  USER_PROPERTIES_MAX,
);

/** Changes of properties. */
export interface PropertyChanges {
  readonly isReadOnly: boolean | undefined;
  readonly isPlaceholder: boolean | undefined;
  readonly user: readonly UserProperty[];
}

const PROPERTIES = { isReadOnly: optional(bool), isPlaceholder: optional(bool), user };

/** Asks for the dataset of a name or, without one, of a number. */
export interface FindDatasetRequest {
  readonly name: string | undefined;
  readonly id: bigint;
}

export const FindDatasetRequest: MessageCodec<FindDatasetRequest> = openMessage("FindDatasetRequest", {
  name: optional(name),
  id: uint64,
});

/** Asks for the datasets with numbers above `after`: of the subtree `under`, or of all. */
export interface ListDatasetsRequest {
  readonly under: string | undefined;
  readonly after: bigint;
}

export const ListDatasetsRequest: MessageCodec<ListDatasetsRequest> = openMessage("ListDatasetsRequest", {
  under: optional(name),
  after: uint64,
});

/** One dataset in an answer. */
export interface ListedDataset {
  readonly name: string;
  readonly record: DatasetRecord;
  readonly user: readonly UserProperty[];
}

/** The answer to both questions, in the order of the datasets' numbers. */
export interface DatasetPage {
  readonly datasets: readonly ListedDataset[];
  readonly isLast: boolean;
  /** Differs between two pages if a dataset was renamed or destroyed in between. */
  readonly namesVersion: number;
}

export const DatasetPage: MessageCodec<DatasetPage> = openMessage("DatasetPage", {
  datasets: array(
    openMessage<ListedDataset>("ListedDataset", { name, record: DatasetRecord, user }),
    DATASETS_PER_PAGE,
  ),
  isLast: bool,
  namesVersion: uint53,
});

/** Creates a dataset. */
export interface CreateDatasetRequest extends Operation, PropertyChanges {
  readonly name: string;
  readonly parents: boolean;
}

export const CreateDatasetRequest: MessageCodec<CreateDatasetRequest> = openMessage("CreateDatasetRequest", {
  ...NUMBERED,
  name,
  parents: bool,
  ...PROPERTIES,
});

/** Renames a dataset. */
export interface RenameDatasetRequest extends Operation {
  readonly name: string;
  readonly newName: string;
  readonly parents: boolean;
}

export const RenameDatasetRequest: MessageCodec<RenameDatasetRequest> = openMessage("RenameDatasetRequest", {
  ...NUMBERED,
  name,
  newName: name,
  parents: bool,
});

/** A change for which the server first takes locks away from members. */
export interface RecallingOperation extends Operation {
  /** Only waits for those locks. A caller can give up this wait without a change that follows much later. */
  readonly isRehearsal: boolean;
}

/** Destroys a dataset. */
export interface DestroyDatasetRequest extends RecallingOperation, OpenedDataset {
  readonly recursive: boolean;
}

export const DestroyDatasetRequest: MessageCodec<DestroyDatasetRequest> = openMessage(
  "DestroyDatasetRequest",
  {
    ...ON_DATASET,
    isRehearsal: bool,
    recursive: bool,
  },
);

/** Changes properties. */
export interface SetPropertiesRequest extends RecallingOperation, OpenedDataset, PropertyChanges {
  /** True: a user property that exists keeps its value. */
  readonly keepsPresent?: boolean | undefined;
}

export const SetPropertiesRequest: MessageCodec<SetPropertiesRequest> = openMessage<SetPropertiesRequest>(
  "SetPropertiesRequest",
  {
    ...ON_DATASET,
    isRehearsal: bool,
    ...PROPERTIES,
    keepsPresent: optional(bool),
  },
);

/** Promotes a dataset. */
export interface PromoteRequest extends Operation, OpenedDataset {
  /** True: no ids are skipped, because this volume replaces the source. */
  readonly keepsIds?: boolean | undefined;
}

export const PromoteRequest: MessageCodec<PromoteRequest> = openMessage<PromoteRequest>("PromoteRequest", {
  ...ON_DATASET,
  keepsIds: optional(bool),
});

/** Takes ids from a dataset's pool. */
export interface AllocateIdsRequest extends Operation, OpenedDataset {
  readonly count: number;
}

export const AllocateIdsRequest: MessageCodec<AllocateIdsRequest> = openMessage("AllocateIdsRequest", {
  ...ON_DATASET,
  count: uint53,
});

/** The answer to each change. */
export interface DatasetOutcome {
  /** The number of a new dataset, or the first allocated id; otherwise 0. */
  readonly value: bigint;
  /** Why nothing was changed. */
  readonly problem: DatasetProblem | undefined;
  /** The dataset that has the problem. */
  readonly name: string;
}

export const DatasetOutcome: MessageCodec<DatasetOutcome> = openMessage("DatasetOutcome", {
  value: uint64,
  problem: optional(oneOf(DATASET_PROBLEMS)),
  name,
});

/** A part of the catalog of format 1. */
export interface CarryOverRequest {
  readonly datasets: readonly OpenedDataset[];
  /** The catalog's next number. It comes last, after all datasets. */
  readonly nextDataset: bigint | undefined;
}

export const CarryOverRequest: MessageCodec<CarryOverRequest> = openMessage("CarryOverRequest", {
  datasets: array(
    openMessage<OpenedDataset>("CarriedDataset", { id: uint64, name: string(DATASET_PART_LENGTH_MAX) }),
    CARRIED_PER_MESSAGE,
  ),
  nextDataset: optional(uint64),
});

/** The size and the free space of a volume, as statfs(2) gives them for a file system. */
export interface VolumeStatfs {
  readonly blockBytes: number;
  /** The whole data area. */
  readonly totalBlocks: bigint;
  /** Blocks that nothing uses and no member holds. */
  readonly freeBlocks: bigint;
  /** Free blocks that new items may take. The other free blocks are reserved, or lie in runs that are too short. */
  readonly availableBlocks: bigint;
}

export const VolumeStatfs: MessageCodec<VolumeStatfs> = openMessage("VolumeStatfs", {
  blockBytes: uint,
  totalBlocks: uint64,
  freeBlocks: uint64,
  availableBlocks: uint64,
});
