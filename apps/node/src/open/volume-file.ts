/* A volume's file may be deleted or replaced while it is open. A handle must not silently continue with other data, even with a copy. */
import { statSync } from "node:fs";
import { isAbsolute } from "node:path";
import { hasCode } from "@holdfast/environment/internal";
import { LocationError } from "./errors.ts";

/** The file that a path led to when the volume was found. */
export class VolumeFile {
  readonly #url: string;
  readonly #inode: bigint | undefined;
  #isOverwritten = false;

  constructor(url: string) {
    this.#url = url;
    this.#inode = isAbsolute(url) ? inodeOf(url) : undefined;
  }

  /** True if the path still leads to it, or the volume is not a regular file. */
  isInPlace(): boolean {
    return !this.#isOverwritten && (this.#inode === undefined || inodeOf(this.#url) === this.#inode);
  }

  /** Notes that the same inode holds another volume, and gives the error for that. */
  overwritten(): LocationError {
    this.#isOverwritten = true;
    return new LocationError(this.#url, "replaced");
  }

  /** @throws {@link LocationError} unless it is in place. */
  check(): void {
    if (!this.isInPlace()) throw new LocationError(this.#url, "replaced");
  }
}

function inodeOf(path: string): bigint | undefined {
  try {
    const facts = statSync(path, { bigint: true });
    return facts.isFile() ? facts.ino : undefined;
  } catch (error) {
    if (hasCode(error, "ENOENT", "ENOTDIR")) return undefined;
    throw error;
  }
}
