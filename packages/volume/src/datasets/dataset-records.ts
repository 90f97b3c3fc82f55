/*
 * The values of the datasets tree (docs/internals/formats/datasets.md).
 */
import { DATASET_PART_LENGTH_MAX } from "@holdfast/item-store/internal";
import {
  bool,
  type Format,
  type MessageCodec,
  message,
  string,
  uint,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import { oneOf } from "./one-of.ts";

/** Characters in the name of a snapshot or a bookmark, and in the tag of a hold. They are ASCII, and part of a key of the tree. */
export const BASE_NAME_LENGTH_MAX = 160;

/** The parent of datasets at the top. */
export const NO_PARENT = 0n;

/** The counters of the tree. */
export interface DatasetLedger {
  readonly nextDataset: bigint;
  readonly nextCreation: number;
  /** Increases when a name no longer refers to its dataset. */
  readonly namesVersion: number;
}

export const DatasetLedger: MessageCodec<DatasetLedger> = message("DatasetLedger", {
  nextDataset: uint64,
  nextCreation: uint53,
  namesVersion: uint53,
});

/** One dataset. */
export interface DatasetRecord {
  /** The number of the dataset. It is never reused. */
  readonly id: bigint;
  readonly parent: bigint;
  /** The last component of the dataset's name. */
  readonly part: string;
  /** Milliseconds since 1970; 0 for `main` and for datasets of format 1. */
  readonly createdMs: number;
  readonly isReadOnly: boolean;
  /** True if the dataset exists only as a parent. A first receive may fill it. */
  readonly isPlaceholder: boolean;
  /** True if only receives may change the dataset, until it is promoted. */
  readonly isReceiving: boolean;
  /** True while a rollback is in progress. */
  readonly isRestoring: boolean;
  /** The first id that `allocateIds` has not returned. It never decreases. */
  readonly nextId: bigint;
}

export const DatasetRecord: MessageCodec<DatasetRecord> = message("DatasetRecord", {
  id: uint64,
  parent: uint64,
  part: string(DATASET_PART_LENGTH_MAX),
  createdMs: uint53,
  isReadOnly: bool,
  isPlaceholder: bool,
  isReceiving: bool,
  isRestoring: bool,
  nextId: uint64,
});

/** The fields of a new dataset, unless its creator chooses others. */
export const PLAIN_DATASET: Omit<DatasetRecord, "id" | "parent" | "part"> = {
  createdMs: 0,
  isReadOnly: false,
  isPlaceholder: false,
  isReceiving: false,
  isRestoring: false,
  nextId: 1n,
};

/** A snapshot or a bookmark. A bookmark copies `guid`, `cut`, `creation` and `createdMs` from its snapshot. */
export interface BaseRecord {
  readonly dataset: bigint;
  readonly kind: "snapshot" | "bookmark";
  readonly name: string;
  /** 32 hexadecimal digits. */
  readonly guid: string;
  /** The base contains the items whose cut is lower than this number. Several bases of a dataset may have the same cut. */
  readonly cut: number;
  /** Rises from older to newer snapshots of a dataset. */
  readonly creation: number;
  readonly createdMs: number;
  /** "cutting": members are entering the cut. "taken": all members have entered it. "whole": all items of the base are in segments. */
  readonly state: "cutting" | "taken" | "whole";
}

export const BaseRecord: MessageCodec<BaseRecord> = message("BaseRecord", {
  dataset: uint64,
  kind: oneOf(["snapshot", "bookmark"]),
  name: string(BASE_NAME_LENGTH_MAX),
  guid: string(32),
  cut: uint,
  creation: uint53,
  createdMs: uint53,
  state: oneOf(["cutting", "taken", "whole"]),
});

/** The formats of the datasets tree. */
export const DATASET_TREE_FORMATS: readonly Format[] = [DatasetLedger, DatasetRecord, BaseRecord];
