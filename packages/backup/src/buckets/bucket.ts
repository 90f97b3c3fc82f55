/* The storage of a continuous backup. */
import { BackupError } from "@holdfast/member";

/** A stored file. Its key has ASCII letters, digits and `/._-`. */
export interface BucketEntry {
  readonly key: string;
  readonly sizeBytes: number;
}

export type Range = Readonly<Record<"start" | "length", number>>;

/** The part of a folder that is listed. */
export interface ListOptions {
  readonly after?: string | undefined;
  /**
   * True if the caller needs only the first files. A server that is known to list in order is then not read to the end,
   * so no deletion may depend on the result.
   */
  readonly isPeek?: boolean | undefined;
  readonly signal: AbortSignal;
}

/**
 * A store of files by key, below one address. It needs no conditional write, because a key never gets other content.
 *
 * Each call fails if it makes no progress for a bounded time. It throws a `BackupError` that names the address and the
 * cause: `ERR_HOLDFAST_BACKUP_REFUSED` if a person must change the address or the rights, and otherwise
 * `ERR_HOLDFAST_BACKUP_UNAVAILABLE`. An unreachable bucket never looks empty.
 *
 * Calls with the same signal count as one task. Once a task has moved much data, its calls to S3 are retried through a
 * brief outage.
 */
export interface Bucket {
  /** The normalised address, without credentials. */
  readonly address: string;
  /** True if `read` may miss a new file that `list` shows. A mounted folder may remember for a minute that a name was missing. */
  readonly remembersMissing: boolean;
  /** Creates the folder of a new backup, if the bucket is a folder whose parent exists. No other call creates it. */
  prepare(): Promise<void>;
  /** Stores a file, whole and durably or not at all, with bounded memory. Resolves with its size. An error of `bytes` passes unchanged. */
  put(key: string, bytes: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<number>;
  /** Reads a range that begins within a file. The result is shorter at the end of the file, and undefined if there is no such file. */
  read(key: string, range: Range, signal: AbortSignal): Promise<Uint8Array | undefined>;
  /** The files below `folder`, which ends with a slash, in the order of their keys. With `after`, only greater keys. */
  list(folder: string, options: ListOptions): AsyncIterable<BucketEntry>;
  /** The names of the folders directly below `folder` that have a file at any depth, in order. */
  folders(folder: string, signal: AbortSignal): Promise<readonly string[]>;
  /** Deletes a file, if it exists. */
  delete(key: string, signal: AbortSignal): Promise<void>;
  close(): void;
}

/**
 * A failure whose cause is known to be a lack of space. Only that justifies an early deletion of a superseded database's
 * moments (a branch); other refusals, such as expired credentials, do not.
 */
export class NoRoomError extends BackupError {
  static override readonly name: string = "NoRoomError";
}
