/* The frames of a backup (docs/internals/formats/replication-stream.md). Its data frames carry streams of replication, so one chain of checksums covers all. */
import type { TransferStep } from "@holdfast/environment";
import { DATASET_NAME_LENGTH_MAX } from "@holdfast/item-store/internal";
import { STORE_NAME_BYTES_MAX, StoreSettings } from "@holdfast/object-store/internal";
import {
  bool,
  message,
  type MessageCodec,
  string,
  uint,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import type { BackupInfo } from "./backup-types.ts";

/** The frame types that backups use in addition to those of replication. */
export const BackupFrame = { begin: 7, store: 8, dataset: 9 } as const;

/** The body of the first frame. */
export const BackupBegin: MessageCodec<BackupInfo> = message<BackupInfo>("BackupBegin", {
  createdMs: uint53,
  fsid: uint64,
  label: string(64),
  sizeBytes: uint53,
  votes: uint,
  restoreBytes: uint53,
  datasetsCount: uint,
  storesCount: uint,
  objectsCount: uint53,
});

/** An object store or a cache. */
export interface SavedStore {
  readonly name: string;
  readonly settings: StoreSettings;
}

export const SavedStore: MessageCodec<SavedStore> = message<SavedStore>("SavedStore", {
  name: string(STORE_NAME_BYTES_MAX),
  settings: StoreSettings,
});

/** The metadata of a dataset that its item stream does not carry. */
export interface SavedDataset {
  readonly name: string;
  /** The GUID of the snapshot in the item stream. */
  readonly guid: string;
  readonly isReadOnly: boolean;
  readonly isPlaceholder: boolean;
  readonly isReceiving: boolean;
}

export const SavedDataset: MessageCodec<SavedDataset> = message<SavedDataset>("SavedDataset", {
  name: string(DATASET_NAME_LENGTH_MAX),
  guid: string(32),
  isReadOnly: bool,
  isPlaceholder: bool,
  isReceiving: bool,
});

/** The step that brings all items of a snapshot. */
export function wholeStep({ name, guid }: { readonly name: string; readonly guid: string }): TransferStep {
  return { to: { kind: "snapshot", name, guid, order: 0n, createdMs: 0 }, through: [] };
}
