/* The public types of backups. */
import { HoldfastError } from "@holdfast/environment";
import type { LostItems } from "@holdfast/item-store";
import type { ObjectProgress } from "@holdfast/object-store";

/** The metadata of a backup. */
export interface BackupInfo {
  /** The point in time that the backup captures, in milliseconds since 1970. */
  readonly createdMs: number;
  /** `fsid`, `label`, `sizeBytes` and `votes` describe the source volume. */
  readonly fsid: bigint;
  readonly label: string;
  readonly sizeBytes: number;
  readonly votes: number;
  /** The size for a restored volume: the size of the source volume, or more if the source was nearly full. */
  readonly restoreBytes: number;
  readonly datasetsCount: number;
  readonly storesCount: number;
  readonly objectsCount: number;
}

/** Damaged data that a backup skipped: keys of a dataset, or a whole object. */
export type SkippedDamage =
  | { readonly dataset: string; readonly items: LostItems }
  | { readonly store: string; readonly name: string };

/** Options of a backup. */
export interface BackupOptions {
  /** Called once, when the backup's point in time has been fixed. */
  readonly onBegin?: ((info: BackupInfo) => void) | undefined;
  /** Called for each chunk. The total is an estimate. */
  readonly onProgress?: ((progress: ObjectProgress) => void) | undefined;
  /** If set, the backup skips damaged data and reports it to this callback instead of failing. Objects are then read twice. */
  readonly onDamage?: ((skipped: SkippedDamage) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

const CATEGORIES = {
  /** The bytes are not a complete, intact backup. */
  ERR_HOLDFAST_BACKUP_DAMAGED: "corruption",
  /** Data that a running backup needed was removed from the volume. */
  ERR_HOLDFAST_BACKUP_DISTURBED: "conflict",
  /** The address of a continuous backup has no such moment. */
  ERR_HOLDFAST_BACKUP_MISSING: "usage",
  /** The address cannot be reached at present. */
  ERR_HOLDFAST_BACKUP_UNAVAILABLE: "io",
  /** The address, the credentials or the rights are wrong, or the SDK is missing. */
  ERR_HOLDFAST_BACKUP_REFUSED: "usage",
  /** Another database, or a copy of this one, uses the address. */
  ERR_HOLDFAST_BACKUP_CONFLICT: "conflict",
} as const;

/** The codes of {@link BackupError}. */
export type BackupErrorCode = keyof typeof CATEGORIES;

/** A backup could not be read, or not be completed. */
export class BackupError extends HoldfastError<BackupErrorCode> {
  static override readonly name: string = "BackupError";

  constructor(code: BackupErrorCode, message: string, options?: ErrorOptions) {
    super(code, CATEGORIES[code], message, {}, options);
  }
}
