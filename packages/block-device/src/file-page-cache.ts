/*
 * Reads of a local file through the kernel's page cache.
 *
 * The way to a thread and back costs ten times as much as copying a page. So short reads are made on the calling thread, as far as
 * read-guard.ts allows.
 */
import { readSync } from "node:fs";
import { isError, type PageCache } from "@holdfast/environment";
import { monotonicMs } from "@holdfast/environment/real-time";
import { ReadGuard } from "./read-guard.ts";

/** Longer reads are worth a thread. */
const COPY_BYTES_MAX = 65_536;

/** What the page cache needs of its device. */
export interface CachedFile {
  /** Opened without O_DIRECT. */
  descriptor(): number;
  isClosed(): boolean;
  /** Reads from that descriptor on another thread. */
  read(offsetBytes: bigint, into: Uint8Array): Promise<void>;
}

/** The port over a file. */
export class FilePageCache implements PageCache {
  readonly #file: CachedFile;
  readonly #guard: ReadGuard = new ReadGuard();

  constructor(file: CachedFile) {
    this.#file = file;
  }

  async read(offsetBytes: bigint, into: Uint8Array): Promise<void> {
    const { renewal } = this.#guard;
    if (renewal !== undefined && into.length <= COPY_BYTES_MAX) {
      // The next turn is nearer than a thread.
      await renewal;
      if (this.tryRead(offsetBytes, into)) return;
    }
    await this.#file.read(offsetBytes, into);
  }

  tryRead(offsetBytes: bigint, into: Uint8Array): boolean {
    // To Node.js, -1 means the present position.
    if (offsetBytes < 0n || into.length > COPY_BYTES_MAX || this.#file.isClosed()) return false;
    const beganMs = monotonicMs();
    if (!this.#guard.allows(beganMs)) return false;
    try {
      return readSync(this.#file.descriptor(), into, 0, into.length, Number(offsetBytes)) === into.length;
    } catch (error) {
      // The caller goes on with `read`, which reports a failure of the system.
      if (isError(error) && "syscall" in error) return false;
      throw error;
    } finally {
      this.#guard.note(beganMs, monotonicMs());
    }
  }

  forget(): void {
    // Only the kernel knows which pages it has.
  }
}
