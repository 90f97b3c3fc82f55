/*
 * Makes the writes to a file in the page cache stable.
 *
 * If Linux fails to write a page back, it keeps that page readable and calls it clean. It reports the failure once to each open file, at the
 * next sync, and does not say whose page it was (filesystems/vfs.rst, "Handling errors during writeback"). So a descriptor has one sync at a
 * time, and a write counts as stable only if no sync has failed since it began.
 */
import { DONE } from "@holdfast/environment/stable";
import { syncDescriptor, syncNow } from "./file-calls.ts";

interface Failure {
  readonly cause: unknown;
}

/** The syncs of one descriptor. */
export class FileSyncs {
  readonly #descriptor: number;
  readonly #syncElsewhere: (descriptor: number) => Promise<void>;
  /** Durable writes that have not reached the page cache yet. */
  readonly #writing: Set<Promise<void>> = new Set();
  #running: Promise<void> | undefined;
  #next: Promise<void> | undefined;
  /** The latest one. Each failure is another object. */
  #failure: Failure | undefined;
  /** The first failure that may have hit a write which relied on a flush. */
  #loss: Failure | undefined;
  /** Counts of the writes that rely on a flush: those that have begun, have ended, and are known to be stable. */
  #begunCount = 0;
  #endedCount = 0;
  #stableCount = 0;

  constructor(descriptor: number, syncElsewhere: (descriptor: number) => Promise<void> = syncDescriptor) {
    this.#syncElsewhere = syncElsewhere;
    this.#descriptor = descriptor;
  }

  /** True if no sync is under way or due. */
  get isIdle(): boolean {
    return this.#running === undefined && this.#next === undefined;
  }

  /** Syncs on the calling thread, while {@link isIdle}. After false, the caller goes on with {@link durably}. */
  trySync(): boolean {
    try {
      syncNow(this.#descriptor);
      this.#stableCount = this.#endedCount;
      return true;
    } catch (cause) {
      this.#fail(cause);
      return false;
    }
  }

  /**
   * Resolves when the bytes of `write` are stable. A failure may be hours old, and of another process. Writing makes a page dirty again, so
   * a second attempt tells the truth about these bytes.
   */
  async durably(write: () => Promise<void>): Promise<void> {
    if (!(await this.#attempt(write)) && !(await this.#attempt(write))) throw this.#failure?.cause;
  }

  /** Notes a write that has just begun, and that relies on a later flush. */
  cover(written: Promise<void>): void {
    this.#begunCount += 1;
    const end = (): void => void (this.#endedCount += 1);
    if (written === DONE) end();
    else written.then(end, end);
  }

  /** Resolves when all earlier writes are stable. After a failure that may have hit a covered write, that is never certain again. */
  async flush(): Promise<void> {
    const before = this.#failure;
    await this.#sync();
    this.#checkSince(before);
  }

  /** The same on the calling thread, while {@link isIdle}. */
  flushNow(): void {
    const before = this.#failure;
    this.trySync();
    this.#checkSince(before);
  }

  #checkSince(before: Failure | undefined): void {
    if (this.#loss !== undefined) throw this.#loss.cause;
    if (this.#failure !== before) throw this.#failure?.cause;
  }

  async #attempt(write: () => Promise<void>): Promise<boolean> {
    const before = this.#failure;
    const written = write();
    this.#writing.add(written);
    try {
      await written;
    } finally {
      this.#writing.delete(written);
    }
    await this.#sync();
    return this.#failure === before;
  }

  /** A sync takes up to 18 ms on a Mac. It begins when the writes under way have ended, and serves them all. */
  #sync(): Promise<void> {
    if (this.isIdle && this.#writing.size === 0) return (this.#running = this.#run());
    return (this.#next ??= Promise.allSettled([this.#running, ...this.#writing]).then(() => {
      this.#next = undefined;
      return (this.#running = this.#run());
    }));
  }

  async #run(): Promise<void> {
    const endedCount = this.#endedCount;
    try {
      await this.#syncElsewhere(this.#descriptor);
      this.#stableCount = endedCount;
    } catch (cause) {
      this.#fail(cause);
    }
    this.#running = undefined;
  }

  #fail(cause: unknown): void {
    this.#failure = { cause };
    if (this.#stableCount < this.#begunCount) this.#loss ??= this.#failure;
  }
}
