/*
 * Files beside the sockets of a volume, through whose page cache the server passes its feed to followers.
 *
 * Only processes of one kernel share that cache. So a file's name has the boot id of its writer, and a reader looks for it under its own.
 * Only the writer's user may open it: whoever runs the server can read the volume.
 */
import { createHash, randomBytes } from "node:crypto";
import { closeSync, constants, ftruncateSync, openSync, readSync, unlinkSync, writeSync } from "node:fs";
import { join } from "node:path";
import type { Logger, SharedFile, SharedFileReader, SharedFiles } from "@holdfast/environment";
import { codeOf } from "@holdfast/environment/stable";

const { O_CREAT, O_EXCL, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_WRONLY } = constants;

/** Linux only. Without it, the first read after each write would write the file's inode. */
const NO_ACCESS_TIME: number = (constants as { O_NOATIME?: number }).O_NOATIME ?? 0;

const FILE_MODE = 0o600;
const NAME = /^[0-9a-f]{16}$/;

/** The end of the name of each such file. */
export const SHARED_FILE_SUFFIX = ".feed";

/** Where the files of one volume are. */
export interface SharedFilePlace {
  /** On a file system of one kernel. */
  readonly folder: string;
  /** The start of their names. */
  readonly prefix: string;
  readonly bootId: string;
}

/** The shared files of one volume. */
export class NodeSharedFiles implements SharedFiles {
  readonly #start: string;
  readonly #log: Logger;

  constructor({ folder, prefix, bootId }: SharedFilePlace, log: Logger) {
    this.#start = join(folder, prefix + createHash("sha256").update(bootId).digest("hex").slice(0, 16));
    this.#log = log;
  }

  create(sizeBytes: number): SharedFile {
    const name = randomBytes(8).toString("hex");
    const path = this.#pathOf(name);
    const fd = openSync(path, O_WRONLY | O_CREAT | O_EXCL, FILE_MODE);
    const file: SharedFile = {
      name,
      write: (offsetBytes, bytes) => {
        for (let done = 0; done < bytes.length;)
          done += writeSync(fd, bytes, done, bytes.length - done, offsetBytes + done);
      },
      hide: () => this.#remove(path),
      discard: () => {
        ftruncateSync(fd, 0);
        closeSync(fd);
        this.#remove(path);
      },
    };
    try {
      ftruncateSync(fd, sizeBytes);
    } catch (error) {
      file.discard();
      throw error;
    }
    return file;
  }

  open(name: string): SharedFileReader | undefined {
    if (!NAME.test(name)) return undefined;
    const flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | NO_ACCESS_TIME;
    const fd = this.#attempt(name, () => openSync(this.#pathOf(name), flags));
    if (fd === undefined) return undefined;
    return {
      read: (offsetBytes, into, lengthBytes) => {
        try {
          return readSync(fd, into, 0, lengthBytes, offsetBytes) === lengthBytes;
        } catch (error) {
          this.#tell(name, error);
          return false;
        }
      },
      close: () => this.#attempt(name, () => closeSync(fd)),
    };
  }

  #pathOf(name: string): string {
    return `${this.#start}-${name}${SHARED_FILE_SUFFIX}`;
  }

  #attempt<T>(name: string, step: () => T): T | undefined {
    try {
      return step();
    } catch (error) {
      this.#tell(name, error);
      return undefined;
    }
  }

  #tell(name: string, error: unknown): void {
    const facts = { event: "feed.unreadable", path: this.#pathOf(name), err: error };
    this.#log.debug(facts, "the feed's file cannot be read: this member asks the server for each look");
  }

  #remove(path: string): void {
    try {
      unlinkSync(path);
    } catch (error) {
      if (codeOf(error) === "ENOENT") return;
      this.#log.warn({ event: "feed.file-stays", path, err: error }, "a file of the feed cannot be removed");
    }
  }
}
