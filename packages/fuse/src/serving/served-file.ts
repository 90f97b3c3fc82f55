import { ErrnoRefusal } from "../errno.ts";
import type { FileSystem, OpenFile } from "../file-system.ts";

/** One version of a file in the process that runs the file system. */
export class ServedFile {
  readonly path: string;
  readonly #version: string;
  readonly #fileSystem: FileSystem;
  readonly #closing: AbortController = new AbortController();
  #opened: Promise<OpenFile> | undefined;

  constructor(
    fileSystem: FileSystem,
    { path, version }: { readonly path: string; readonly version: string },
  ) {
    this.#fileSystem = fileSystem;
    this.path = path;
    this.#version = version;
  }

  /** A failure is not kept: after a take-over a program has the file open already, and its next read tries again. */
  open(): Promise<OpenFile> {
    this.#opened ??= this.#open().catch((error: unknown) => {
      this.#opened = undefined;
      throw this.#closing.signal.aborted ? new ErrnoRefusal("EINTR") : error;
    });
    return this.#opened;
  }

  /** Fills all of `into`. The kernel would take a short reply for the end of the file. */
  async read(offset: number, into: Uint8Array, signal: AbortSignal): Promise<void> {
    const file = await this.open();
    for (let filled = 0; filled < into.length;) {
      const count = await file.read(offset + filled, into.subarray(filled), { signal });
      if (!Number.isInteger(count) || count < 1 || count > into.length - filled)
        throw new RangeError(
          `read returned ${count} of ${into.length - filled} bytes at offset ${offset + filled}`,
        );
      filled += count;
    }
  }

  async close(): Promise<void> {
    this.#closing.abort();
    // The caller of `open` has been told of a failure.
    const [outcome] = await Promise.allSettled([this.#opened]);
    if (outcome.status === "fulfilled") await outcome.value?.close?.();
  }

  async #open(): Promise<OpenFile> {
    const file = await this.#fileSystem.open(this.path, {
      version: this.#version,
      signal: this.#closing.signal,
    });
    if (file === undefined) throw new ErrnoRefusal("ESTALE");
    return file;
  }
}
