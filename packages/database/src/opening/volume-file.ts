/* A volume's file may be deleted or replaced while it is open. A handle must not silently continue with other data, even with a copy. */
import { type BigIntStats, closeSync, openSync, statSync } from "node:fs";
import { isAbsolute } from "node:path";
import { syncNow } from "@holdfast/block-device/internal";
import { hasCode } from "@holdfast/environment/internal";
import { LocationError } from "./errors.ts";

/** The file that a path led to when the volume was found. */
export class VolumeFile {
  readonly #url: string;
  readonly #found: BigIntStats | undefined;
  #wasAway = false;
  #isOverwritten = false;

  constructor(url: string) {
    this.#url = url;
    this.#found = isAbsolute(url) ? fileAt(url) : undefined;
  }

  /**
   * True if the path still leads to the same file, or the volume is not a regular file.
   *
   * Inode numbers are reused, so a file that was missing once must also have the same birth time. Otherwise the birth time is not
   * compared, because some file systems change it.
   */
  isInPlace(): boolean {
    if (this.#isOverwritten) return false;
    if (this.#found === undefined) return true;
    const now = fileAt(this.#url);
    this.#wasAway ||= now?.ino !== this.#found.ino;
    return now?.ino === this.#found.ino && (!this.#wasAway || now.birthtimeNs === this.#found.birthtimeNs);
  }

  /** Notes that the same inode holds another volume, and gives the error for that. */
  overwritten(): LocationError {
    this.#isOverwritten = true;
    return new LocationError(this.#url, "replaced");
  }

  /** Notes that a member has found the file deleted or replaced. */
  lost(): void {
    this.#wasAway = true;
  }

  /** Synchronously flushes the file's dirty pages to the disk. */
  flushSync(): void {
    if (this.#found === undefined || !this.isInPlace()) return;
    const descriptor = openSync(this.#url, "r+");
    try {
      syncNow(descriptor);
    } finally {
      closeSync(descriptor);
    }
  }

  /** @throws {@link LocationError} if the file was deleted or replaced. */
  check(): void {
    if (!this.isInPlace()) throw new LocationError(this.#url, "replaced");
  }
}

function fileAt(path: string): BigIntStats | undefined {
  try {
    const facts = statSync(path, { bigint: true });
    return facts.isFile() ? facts : undefined;
  } catch (error) {
    if (hasCode(error, "ENOENT", "ENOTDIR")) return undefined;
    throw error;
  }
}
