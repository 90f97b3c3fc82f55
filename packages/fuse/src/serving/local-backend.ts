import { type Check, type Logger, objectWith, unlessAborted } from "@holdfast/environment/internal";
import type { Backend, Call, CallOf, Results } from "../backend.ts";
import { errnoOf, ErrnoRefusal } from "../errno.ts";
import type { FileSystem, FolderEntry } from "../file-system.ts";
import type { Device } from "../kernel/device.ts";
import { checkedAttributes, checkedEntry, checkedUsage } from "./checked-results.ts";
import { ServedFile } from "./served-file.ts";

/** Buffers kept for later reads. New memory costs a page fault for each 4 KiB. */
const SPARE_BUFFERS_MAX = 16;

/** Accepts a {@link FileSystem}. */
export const checkFileSystem: Check = objectWith("stat", "list", "open");

/** Runs calls on a file system of this process. */
export class LocalBackend implements Backend {
  readonly started: Promise<void> = Promise.resolve();
  readonly servingPid: number = process.pid;
  readonly #fileSystem: FileSystem;
  readonly #device: Device;
  readonly #log: Logger;
  readonly #files: Map<number, ServedFile> = new Map();
  readonly #spareBuffers: Buffer[] = [];

  constructor(fileSystem: FileSystem, device: Device, log: Logger) {
    this.#fileSystem = fileSystem;
    this.#device = device;
    this.#log = log;
  }

  async call<C extends Call>(call: C, signal: AbortSignal): Promise<Results[C["type"]]> {
    const path = this.#pathOf(call);
    try {
      // Each case of #run returns the result of its type.
      return (await unlessAborted(
        this.#run(call, signal),
        signal,
        () => signal.reason,
      )) as Results[C["type"]];
    } catch (error) {
      signal.throwIfAborted();
      if (error instanceof ErrnoRefusal) throw error;
      // After one ENOSYS the kernel would never send that kind of request again.
      const errno = errnoOf(error) === "ENOSYS" ? "ENOTSUP" : errnoOf(error);
      if (errno !== "ENOENT")
        this.#log.warn(
          { event: "mount.call-failed", call: call.type, path, errno, err: error },
          "a program gets an error",
        );
      throw new ErrnoRefusal(errno);
    }
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#files.keys()].map((file) => this.#close(file)));
  }

  async #run(call: Call, signal: AbortSignal): Promise<Results[Call["type"]]> {
    switch (call.type) {
      case "stat": {
        const attributes = await this.#fileSystem.stat(call.path, { signal });
        return attributes === undefined ? undefined : checkedAttributes(attributes);
      }
      case "list":
        return this.#list(call, signal);
      case "open":
        return this.#open(call);
      case "read":
        return this.#read(call, signal);
      case "close":
        return this.#close(call.file);
      case "usage":
        return checkedUsage((await this.#fileSystem.usage?.({ signal })) ?? { usedBytes: 0, freeBytes: 0 });
    }
  }

  async #list({ path, after, limit }: CallOf<"list">, signal: AbortSignal): Promise<readonly FolderEntry[]> {
    const entries: FolderEntry[] = [];
    for await (const given of this.#fileSystem.list(path, { after, signal })) {
      signal.throwIfAborted();
      const entry = checkedEntry(given);
      if (entry === undefined)
        this.#log.warn(
          { event: "mount.name-skipped", path, entry: given.name },
          "no file can have this name",
        );
      else if (entry.cursor === after)
        throw new TypeError("list must continue after the entry that options.after names");
      else if (entries.push(entry) === limit) break;
    }
    return entries;
  }

  async #open(call: CallOf<"open">): Promise<void> {
    const served = this.#files.getOrInsertComputed(call.file, () => new ServedFile(this.#fileSystem, call));
    await served.open();
  }

  async #read({ file, offset, size, unique }: CallOf<"read">, signal: AbortSignal): Promise<void> {
    const served = this.#files.get(file);
    if (served === undefined) throw new ErrnoRefusal("EBADF");
    const spare = this.#spareBuffers.pop();
    const buffer = spare !== undefined && spare.length >= size ? spare : Buffer.alloc(size);
    const bytes = buffer.subarray(0, size);
    await served.read(offset, bytes, signal);
    this.#device.reply(BigInt(unique), bytes);
    // The buffer of a failed read is not used again: the file system may still write to it.
    if (this.#spareBuffers.length < SPARE_BUFFERS_MAX) this.#spareBuffers.push(buffer);
  }

  async #close(file: number): Promise<void> {
    const served = this.#files.get(file);
    this.#files.delete(file);
    await served?.close();
  }

  #pathOf(call: Call): string | undefined {
    if ("path" in call) return call.path;
    return "file" in call ? this.#files.get(call.file)?.path : undefined;
  }
}
