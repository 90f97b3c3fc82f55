/* A volume's file may be deleted or replaced while it is open. The kernel then goes on taking writes that no other process will read. */
import { statSync } from "node:fs";
import { isAbsolute } from "node:path";
import { hasCode } from "./errors.ts";

/** The file that a path led to when the volume was found. */
export class VolumeFile {
  readonly #url: string;
  readonly #inode: bigint | undefined;

  constructor(url: string) {
    this.#url = url;
    this.#inode = isAbsolute(url) ? inodeOf(url) : undefined;
  }

  /** True if the path still leads to it, or the volume is no plain file. */
  isInPlace(): boolean {
    return this.#inode === undefined || inodeOf(this.#url) === this.#inode;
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
