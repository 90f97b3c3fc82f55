/*
 * Temporary copies of objects that come without a size or a validator. Only the whole body tells the version of such an object, and the
 * copy saves the read that follows a look-up from fetching it again.
 *
 * The files are unlinked before they are written, so a killed process leaves no data behind.
 */
import { createHash, randomUUID } from "node:crypto";
import { type FileHandle, open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { OriginError } from "@holdfast/environment";
import { clearTimeout, setTimeout, type Timer } from "@holdfast/environment/real-time";
import { unlink } from "@holdfast/host/internal";
import { type Call, PROGRESS } from "../body.ts";
import { codeOf } from "../failures.ts";

/** Each copy holds a file descriptor. */
const KEPT_COPIES_MAX = 64;

/** A read follows its look-up within moments, or not at all. */
const KEEP_MS = 30_000;

/** A whole object in a file. It has one user at a time, who hands it to {@link Spool.keep} afterwards. */
export interface Copy {
  readonly file: FileHandle;
  readonly size: number;
  readonly sha256: string;
}

/** The copies of one origin. */
export class Spool {
  readonly #limitBytes: number;
  /** Copies that are not in use, the oldest first. */
  readonly #kept: Map<Copy, Timer> = new Map();
  #usedBytes = 0;
  #isClosed = false;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  /** Copies a body, and yields an empty chunk for each step. */
  async *write(chunks: AsyncIterable<Uint8Array>, call: Call): AsyncGenerator<Uint8Array, Copy> {
    const path = join(tmpdir(), `holdfast-spool-${randomUUID()}`);
    const hash = createHash("sha256");
    let unfinished: FileHandle | undefined;
    let size = 0;
    try {
      const file = await open(path, "wx+", 0o600);
      unfinished = file;
      await unlink(path);
      for await (const chunk of chunks) {
        size += chunk.length;
        this.#usedBytes += chunk.length;
        this.checkSize(size, call);
        await this.#dropWhile(() => this.#usedBytes > this.#limitBytes);
        if (this.#usedBytes > this.#limitBytes)
          throw call.failures.unavailable("other objects fill spoolBytes");
        hash.update(chunk);
        await file.appendFile(chunk);
        yield PROGRESS;
      }
      unfinished = undefined;
      return { file, size, sha256: hash.digest("hex") };
    } catch (error) {
      if (error instanceof OriginError) throw error;
      throw call.failures.denied(
        `it needs a temporary copy, and ${tmpdir()} cannot take it (${codeOf(error)})`,
      );
    } finally {
      if (unfinished !== undefined) this.#usedBytes -= size;
      await unfinished?.close();
    }
  }

  /** Refuses an object that can never fit. */
  checkSize(size: number, { failures }: Call): void {
    if (size > this.#limitBytes)
      throw failures.invalid(
        `it comes without a size or a validator, and is larger than spoolBytes (${this.#limitBytes})`,
      );
  }

  /** Takes the kept copy with this digest, if there is one. */
  take(sha256: string): Copy | undefined {
    const copy = [...this.#kept.keys()].find((kept) => kept.sha256 === sha256);
    if (copy !== undefined) this.#forget(copy);
    return copy;
  }

  /** Keeps a copy for a while. */
  async keep(copy: Copy): Promise<void> {
    // No caller waits for the expiry, and a failure to close an unlinked file loses nothing.
    const expire = (): void => void this.#drop(copy).catch(() => {});
    this.#kept.set(copy, setTimeout(expire, KEEP_MS).unref());
    await this.#dropWhile(() => this.#isClosed || this.#kept.size > KEPT_COPIES_MAX);
  }

  /** Drops all copies; those in use go when they come back. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#dropWhile(() => true);
  }

  async #dropWhile(isTooFull: () => boolean): Promise<void> {
    for (const copy of this.#kept.keys()) {
      if (!isTooFull()) return;
      await this.#drop(copy);
    }
  }

  #drop(copy: Copy): Promise<void> {
    this.#forget(copy);
    this.#usedBytes -= copy.size;
    return copy.file.close();
  }

  #forget(copy: Copy): void {
    clearTimeout(this.#kept.get(copy));
    this.#kept.delete(copy);
  }
}
