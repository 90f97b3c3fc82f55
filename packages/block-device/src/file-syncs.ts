/*
 * Makes the writes to a file in the page cache stable.
 *
 * If Linux fails to write a page back, it keeps that page readable and calls it clean. It reports the failure once to each open file, at the
 * next sync, and does not say whose page it was (filesystems/vfs.rst, "Handling errors during writeback"). So a descriptor has one sync at a
 * time, and a write counts as stable only if no sync has failed since it began.
 */
import { syncDescriptor, syncNow } from "./file-calls.ts";

/** The syncs of one descriptor. */
export class FileSyncs {
  readonly #descriptor: number;
  readonly #syncElsewhere: (descriptor: number) => Promise<void>;
  /** Durable writes that have not reached the page cache yet. */
  readonly #writing: Set<Promise<void>> = new Set();
  #running: Promise<void> | undefined;
  #next: Promise<void> | undefined;
  /** The latest one. Each failure is another object. */
  #failure: { readonly cause: unknown } | undefined;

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
      return true;
    } catch (cause) {
      this.#failure = { cause };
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

  /** Resolves when all earlier writes are stable. After any failure, that is never certain again. */
  async flush(): Promise<void> {
    await this.#sync();
    if (this.#failure !== undefined) throw this.#failure.cause;
  }

  /** The same on the calling thread, while {@link isIdle}. */
  flushNow(): void {
    this.trySync();
    if (this.#failure !== undefined) throw this.#failure.cause;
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
    await this.#syncElsewhere(this.#descriptor).catch((cause: unknown) => (this.#failure = { cause }));
    this.#running = undefined;
  }
}
