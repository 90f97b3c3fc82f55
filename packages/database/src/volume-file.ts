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
   * True if the path still leads to it, or the volume is not a regular file.
   *
   * A deleted file's inode goes to a new file once it is closed, so a file that comes back must have its time of birth too. That time is
   * not compared before, because some file systems change it.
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

  /** Notes that a member has found it deleted or replaced. */
  lost(): void {
    this.#wasAway = true;
  }

  /** Writes its pages in the kernel's cache to the disk, and blocks meanwhile. */
  flushSync(): void {
    if (this.#found === undefined || !this.isInPlace()) return;
    const descriptor = openSync(this.#url, "r+");
    try {
      syncNow(descriptor);
    } finally {
      closeSync(descriptor);
    }
  }

  /** @throws {@link LocationError} unless it is in place. */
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
