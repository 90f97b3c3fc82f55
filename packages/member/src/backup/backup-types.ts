/* The public types of backups. */
import { HoldfastError } from "@holdfast/environment";
import type { LostItems } from "@holdfast/item-store";
import type { ObjectProgress } from "@holdfast/object-store";

/** What a backup says of itself. */
export interface BackupInfo {
  /** Its moment, in milliseconds since 1970. */
  readonly createdMs: number;
  /** These four describe the volume that it was taken of. */
  readonly fsid: bigint;
  readonly label: string;
  readonly sizeBytes: number;
  readonly votes: number;
  /** The size for a restored volume: that of the original, or more if that was nearly full. */
  readonly restoreBytes: number;
  readonly datasetsCount: number;
  readonly storesCount: number;
  readonly objectsCount: number;
}

/** What a backup has left out: keys of a dataset, or a whole object. */
export type SkippedDamage =
  | { readonly dataset: string; readonly items: LostItems }
  | { readonly store: string; readonly name: string };

/** Options of a backup. */
export interface BackupOptions {
  /** Called once, when its moment is fixed. */
  readonly onBegin?: ((info: BackupInfo) => void) | undefined;
  /** Called for each chunk. The total is an estimate. */
  readonly onProgress?: ((progress: ObjectProgress) => void) | undefined;
  /** With it, the backup leaves out what damage concerns, and does not fail. Objects are then read twice. */
  readonly onDamage?: ((skipped: SkippedDamage) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** "DAMAGED": the bytes are no whole backup. "DISTURBED": the volume has lost something that a running backup needed. */
export type BackupErrorCode = "ERR_HOLDFAST_BACKUP_DAMAGED" | "ERR_HOLDFAST_BACKUP_DISTURBED";

/** A backup could not be read, or not be completed. */
export class BackupError extends HoldfastError<BackupErrorCode> {
  static override readonly name: string = "BackupError";

  constructor(code: BackupErrorCode, message: string, options?: ErrorOptions) {
    super(code, code === "ERR_HOLDFAST_BACKUP_DAMAGED" ? "corruption" : "conflict", message, {}, options);
  }
}
