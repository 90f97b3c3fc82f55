/*
 * Whether an open file still is what its path stands for, and whole.
 *
 * `mv new.hf volume.hf` and `rm volume.hf` leave an open file whole, but nobody will find what is written to it from then on. A file that
 * was only renamed is found under its next name. `truncate` and `> volume.hf` leave a file that no one can open as a volume.
 *
 * Each write asks this before it is acknowledged, so it must be cheap, and `stat` is not: it asks for the times of the file, and
 * from Linux 6.13 on the next write has to give such a file a time of its own, which takes longer than all else here. The
 * kernel also knows an open file's own path, and marks it when the file is deleted or another one is moved over it.
 *
 * A client of NFS answers from its caches, so the folder is asked anew each time. And there a renamed file counts as deleted: a host that
 * deletes a file which it has open only renames it, to `.nfs…`, and removes that when it closes the file.
 */
import { type BigIntStats, readlinkSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { DeviceError, type Logger } from "@holdfast/environment";
import { codeOf, DONE } from "@holdfast/environment/stable";
import { monotonicMs } from "@holdfast/environment/real-time";
import { isSameFile } from "@holdfast/host/stable";
import { isStale, measureError } from "./device-request.ts";
import { closeDescriptor, openDescriptor, realPath, statDescriptor, statPath } from "./file-calls.ts";

/**
 * How long an open file's own path is enough. It does not tell that something was mounted over the file, which hides what is
 * written to it and loses nothing, nor that its end was cut off, which took more than what is written in so short a time.
 */
const OWN_PATH_MS = 100;

/** A file that was opened by a path. */
export interface NamedFileOptions {
  readonly url: string;
  readonly path: string;
  readonly descriptor: number;
  /** True if its file system is one of this host, which answers for an open file from memory. */
  readonly isLocal: boolean;
  readonly isOnNfs: boolean;
  /** Told when the file was renamed. */
  readonly log: Logger;
}

/** An open file and its path. */
export class NamedFile {
  readonly #options: NamedFileOptions;
  /** The program may change its working directory. */
  readonly #path: string;
  readonly #opened: BigIntStats;
  /** The folder that holds the file, if that is on NFS. */
  readonly #nfsFolder: string | undefined;
  #sizeBytes: bigint;
  #isRenameTold = false;
  /** When the path was followed last, and led to the file. */
  #followedMs: number = Number.NEGATIVE_INFINITY;

  private constructor(options: NamedFileOptions, opened: BigIntStats, nfsFolder: string | undefined) {
    this.#options = options;
    this.#path = resolve(options.path);
    this.#opened = opened;
    this.#nfsFolder = nfsFolder;
    this.#sizeBytes = opened.size;
  }

  /** Takes note of an open file. */
  static async of(options: NamedFileOptions): Promise<NamedFile> {
    const nfsFolder = options.isOnNfs ? dirname(await realPath(options.path)) : undefined;
    return new NamedFile(options, await statDescriptor(options.descriptor), nfsFolder);
  }

  /** @throws {@link DeviceError} `ERR_HOLDFAST_DEVICE_REPLACED` when the file was deleted or cut off, or another one has its name. */
  check(): Promise<void> {
    const { isLocal, descriptor } = this.#options;
    const now = monotonicMs();
    // A path with a symbolic link in it is never the file's own, and is followed each time: the link may lead elsewhere.
    const isInPlace = isLocal && now - this.#followedMs < OWN_PATH_MS && ownPathOf(descriptor) === this.#path;
    if (isInPlace) return DONE;
    // A rare read counts only if its check needs no wait.
    const found = isLocal ? factsNow(this.#path) : undefined;
    if (found === undefined || !isSameFile(found, this.#opened) || found.size < this.#sizeBytes)
      return this.#follow(found);
    this.#followedMs = now;
    return DONE;
  }

  async #follow(foundLocally: BigIntStats | undefined): Promise<void> {
    if (this.#nfsFolder !== undefined) await refreshNames(this.#nfsFolder);
    const found = this.#options.isLocal ? foundLocally : await factsAt(this.#path);
    if (found !== undefined && isSameFile(found, this.#opened)) return this.#checkSize(found);
    const facts = await this.#factsUnlessStale();
    const nlink = facts?.nlink ?? 0n;
    if (nlink > 0n && this.#nfsFolder !== undefined && (found !== undefined || (await isMissing(this.#path))))
      throw this.#error(
        "was replaced while it was open: the file was deleted or renamed, which NFS does not tell apart; open the volume again",
      );
    if (found !== undefined) throw this.#replaced(`${this.#path} is another file now`, nlink);
    if (facts === undefined || nlink === 0n) throw this.#replaced("the file was deleted", nlink);
    this.#checkSize(facts);
    this.#tellOfRename();
  }

  /** The greatest size that the file was measured with. From now on a shorter one counts as cut off. */
  async measure(): Promise<bigint> {
    const { isLocal, descriptor } = this.#options;
    if (!isLocal) await refreshFacts(descriptor);
    const { size } = await statDescriptor(descriptor);
    if (size > this.#sizeBytes) this.#sizeBytes = size;
    return this.#sizeBytes;
  }

  /** Undefined if another host has deleted the file: NFS then forgets it although it is open. */
  async #factsUnlessStale(): Promise<BigIntStats | undefined> {
    try {
      return await statDescriptor(this.#options.descriptor);
    } catch (cause) {
      if (isStale(cause)) return undefined;
      throw measureError(this.#options.url, cause);
    }
  }

  /** Writes behind the end would make the file longer again, and the hole in it would be found much later. */
  #checkSize({ size }: BigIntStats): void {
    if (size >= this.#sizeBytes) return;
    throw this.#error(
      `was cut off while it was open: it has ${size} bytes, and had ${this.#sizeBytes}; stop every process on it and restore the file from a copy`,
    );
  }

  #replaced(what: string, nlink: bigint): DeviceError {
    const rest =
      nlink === 0n
        ? "what was written since is lost with this process"
        : "the file that was open now has another name, and holds all acknowledged writes";
    return this.#error(`was replaced while it was open: ${what}, and ${rest}; open the volume again`);
  }

  #error(what: string): DeviceError {
    const { url } = this.#options;
    const facts = { device: url, offsetBytes: 0n, lengthBytes: 0 };
    return new DeviceError("ERR_HOLDFAST_DEVICE_REPLACED", `device ${url} ${what}`, facts);
  }

  #tellOfRename(): void {
    if (this.#isRenameTold) return;
    this.#isRenameTold = true;
    const { url, descriptor, log } = this.#options;
    const path = ownPathOf(descriptor) ?? "unknown";
    log.warn({ event: "device.renamed", device: url, path }, "the volume's file was renamed; it stays open");
  }
}

/** Where an open file stands now, with " (deleted)" behind it if it has lost that name; undefined where /proc is not mounted. */
function ownPathOf(descriptor: number): string | undefined {
  try {
    return readlinkSync(`/proc/self/fd/${descriptor}`);
  } catch {
    return undefined;
  }
}

/** A client of NFS keeps the size of a file for up to a minute, but asks its server whenever the file is opened. */
async function refreshFacts(descriptor: number): Promise<void> {
  if (ownPathOf(descriptor) !== undefined)
    await closeDescriptor(await openDescriptor(`/proc/self/fd/${descriptor}`, "r"));
}

/**
 * A client of NFS keeps the names of a folder as long, also that of a file which it opens. Opening the folder makes it ask whether they have
 * changed. If that fails, the look at the file tells what can be told.
 */
async function refreshNames(folder: string): Promise<void> {
  const opened = await openDescriptor(folder, "r").catch(() => undefined);
  if (opened !== undefined) await closeDescriptor(opened);
}

/** False also if the path cannot be seen. */
function isMissing(path: string): Promise<boolean> {
  return statPath(path).then(
    () => false,
    (error: unknown) => codeOf(error) === "ENOENT",
  );
}

/** The same as {@link factsAt} in a few microseconds; a thread of the pool takes ten times as long to be told. */
function factsNow(path: string): BigIntStats | undefined {
  try {
    return statSync(path, { bigint: true, throwIfNoEntry: false });
  } catch {
    // As below.
    return undefined;
  }
}

/** What stands at a path; undefined if that is nothing, or cannot be seen by this process any more: then the link count tells. */
function factsAt(path: string): Promise<BigIntStats | undefined> {
  return statPath(path).catch(() => undefined);
}
