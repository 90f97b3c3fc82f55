/* The report of how a volume's space is used (docs/reference/open-volume.md), and the messages that carry it. */
import { DATASET_NAME_LENGTH_MAX } from "@holdfast/item-store/internal";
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
} from "@holdfast/wire-format/internal";

/** The space of the item versions that one snapshot reads. */
export interface SnapshotSpace {
  readonly name: string;
  readonly guid: string;
  /** The bytes of the item versions that only this snapshot reads. Destroying it frees them. */
  readonly aloneBytes: number;
  /** The bytes of this snapshot's item versions that the dataset or another snapshot reads too. */
  readonly sharedBytes: number;
}

/** The space of one dataset, without its descendants. */
export interface DatasetSpace {
  readonly name: string;
  /** True if a sample divided `usedBytes` among the dataset and its snapshots, or if writes in a journal may be missing. */
  readonly isEstimate: boolean;
  /** The sum of `aloneBytes`, `sharedBytes` and `snapshotBytes`. */
  readonly usedBytes: number;
  /** The bytes of the item versions that no snapshot reads, including replaced ones that compaction has yet to drop. */
  readonly aloneBytes: number;
  /**
   * The part of `aloneBytes` that belongs to deleted and replaced versions. It is approximate unless an exact report
   * was requested. It is absent if a segment is damaged.
   */
  readonly replacedBytes?: number | undefined;
  /** The bytes of the dataset's current item versions that a snapshot reads too. */
  readonly sharedBytes: number;
  /** The bytes of the item versions that only snapshots read. Destroying all snapshots frees them. */
  readonly snapshotBytes: number;
  /** This dataset's part of {@link VolumeSpace.stagedBytes}. */
  readonly stagedBytes: number;
  /** Oldest first. */
  readonly snapshots: readonly SnapshotSpace[];
}

/** The space of the named objects of one store. */
export interface StoreSpace {
  readonly name: string;
  readonly usedBytes: number;
}

/** The space of a volume. The fields from `freeBytes` to `quarantinedBytes` describe one moment, and their sum is exactly `totalBytes`. */
export interface VolumeSpace {
  readonly totalBytes: number;
  /** The part of `freeBytes` that is kept for deletions and compaction. */
  readonly reservedBytes: number;
  readonly freeBytes: number;
  /** The sum of `usedBytes` of all datasets. */
  readonly datasetBytes: number;
  /** All stores, unfinished objects, and deleted ones that are still open. */
  readonly objectBytes: number;
  /** The bytes held by unfinished receives, rollbacks and clones. */
  readonly stagedBytes: number;
  /** The space that destroyed datasets and snapshots still occupy. A part of it may pass to older snapshots. */
  readonly freeingBytes: number;
  /** Items outside of datasets: those written through `Member.store`, and the catalog of format 1. */
  readonly otherBytes: number;
  /** The journals of members, empty or not. */
  readonly journalBytes: number;
  /** The space granted to members for their next writes. */
  readonly grantedBytes: number;
  readonly metadataBytes: number;
  readonly quarantinedBytes: number;
  /** In the order of their names. */
  readonly datasets: readonly DatasetSpace[];
  readonly stores: readonly StoreSpace[];
}

const name = string(DATASET_NAME_LENGTH_MAX);

/**
 * The limit on the length of the lists in a report of space usage. No volume has that many datasets, snapshots or
 * stores.
 */
const ROWS_MAX = 1 << 24;

export const VolumeSpace: MessageCodec<VolumeSpace> = openMessage("VolumeSpace", {
  totalBytes: uint53,
  reservedBytes: uint53,
  freeBytes: uint53,
  datasetBytes: uint53,
  objectBytes: uint53,
  stagedBytes: uint53,
  freeingBytes: uint53,
  otherBytes: uint53,
  journalBytes: uint53,
  grantedBytes: uint53,
  metadataBytes: uint53,
  quarantinedBytes: uint53,
  datasets: array(
    openMessage<DatasetSpace>("DatasetSpace", {
      name,
      isEstimate: bool,
      usedBytes: uint53,
      aloneBytes: uint53,
      sharedBytes: uint53,
      snapshotBytes: uint53,
      stagedBytes: uint53,
      snapshots: array(
        openMessage<SnapshotSpace>("SnapshotSpace", {
          name,
          guid: string(32),
          aloneBytes: uint53,
          sharedBytes: uint53,
        }),
        ROWS_MAX,
      ),
      replacedBytes: optional(uint53),
    }),
    ROWS_MAX,
  ),
  stores: array(openMessage<StoreSpace>("StoreSpace", { name, usedBytes: uint53 }), ROWS_MAX),
});

/** An encoded report of space usage travels in parts of this size, since it may exceed a frame. */
export const SPACE_PART_BYTES: number = 256 * 1024;

/** Asks for the part of the encoded report of space usage that begins at `offset`. Offset 0 makes a new report. */
export interface SpaceRequest {
  readonly offset: number;
  readonly isExact: boolean;
}

export const SpaceRequest: MessageCodec<SpaceRequest> = openMessage("SpaceRequest", {
  offset: uint,
  isExact: bool,
});

/** A part of the encoded report of space usage that this server made last for the asking member. */
export interface SpacePart {
  /**
   * The length of the whole encoded report of space usage, of which `bytes` is one part; 0 if this server has no such
   * report.
   */
  readonly lengthBytes: number;
  readonly bytes: Uint8Array;
}

export const SpacePart: MessageCodec<SpacePart> = openMessage("SpacePart", {
  lengthBytes: uint,
  bytes: binary(SPACE_PART_BYTES),
});
