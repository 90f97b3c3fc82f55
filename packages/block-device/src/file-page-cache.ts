/*
 * Reads of a local file through the kernel's page cache.
 *
 * The way to a thread and back costs ten times as much as copying a page. So pages that are known to be in memory are read on the calling
 * thread, for a limited time in each turn of the event loop.
 */
import { readSync } from "node:fs";
import { isError, type PageCache } from "@holdfast/environment";
import { monotonicMs, nextTurn } from "@holdfast/environment/real-time";
import { ResidentPages } from "./resident-pages.ts";
import { usableMemoryBytes } from "./system-facts.ts";

/** From its first read on the calling thread, a turn of the event loop may make others for so long. */
const TURN_MS = 4;

/** Longer reads are worth a thread. */
const COPY_BYTES_MAX = 65_536;

/** The part of memory that the kernel is trusted to spend on one file. */
const MEMORY_SHARE = 1 / 2;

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
  readonly #pages: ResidentPages = new ResidentPages(usableMemoryBytes() * MEMORY_SHARE);
  #turnEndMs: number | undefined;
  #nextTurn: Promise<void> = Promise.resolve();

  constructor(file: CachedFile) {
    this.#file = file;
  }

  async read(offsetBytes: bigint, into: Uint8Array): Promise<void> {
    const range = { position: Number(offsetBytes), lengthBytes: into.length };
    if (this.#turnEndMs !== undefined && this.#pages.has(range, monotonicMs())) {
      // Only this turn's time is used up, and the next turn is nearer than a thread.
      await this.#nextTurn;
      if (this.tryRead(offsetBytes, into)) return;
    }
    await this.#file.read(offsetBytes, into);
    this.#pages.add(range, monotonicMs());
  }

  tryRead(offsetBytes: bigint, into: Uint8Array): boolean {
    if (into.length > COPY_BYTES_MAX || this.#file.isClosed()) return false;
    const range = { position: Number(offsetBytes), lengthBytes: into.length };
    const nowMs = monotonicMs();
    if (!this.#pages.has(range, nowMs) || nowMs > (this.#turnEndMs ?? this.#beginTurn(nowMs))) return false;
    if (!this.#copy(range.position, into)) {
      this.#pages.delete(range);
      return false;
    }
    this.#pages.add(range, nowMs);
    this.#pages.judge(monotonicMs() - nowMs);
    return true;
  }

  forget(offsetBytes: bigint, lengthBytes: number): void {
    this.#pages.delete({ position: Number(offsetBytes), lengthBytes });
  }

  #copy(position: number, into: Uint8Array): boolean {
    try {
      return readSync(this.#file.descriptor(), into, 0, into.length, position) === into.length;
    } catch (error) {
      // The caller goes on with `read`, which reports a failure of the system.
      if (isError(error) && "syscall" in error) return false;
      throw error;
    }
  }

  #beginTurn(nowMs: number): number {
    this.#nextTurn = nextTurn().then(() => {
      this.#turnEndMs = undefined;
    });
    this.#turnEndMs = nowMs + TURN_MS;
    return this.#turnEndMs;
  }
}
