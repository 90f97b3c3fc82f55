/* A bucket that is a folder. A missing folder counts as an outage, because its disk may not be mounted. */
import { type FileHandle, open, readdir, realpath, rmdir, stat } from "node:fs/promises";
import { basename, dirname, join, resolve, sep } from "node:path";
import { unlessError } from "@holdfast/environment/internal";
import { devicePath } from "@holdfast/block-device/internal";
import { monotonicMs } from "@holdfast/environment/real-time";
import { absentMount, rm } from "@holdfast/host/internal";
import { BackupError } from "@holdfast/member";
import { locationOf } from "@holdfast/monitoring";
import { makeFolder } from "@holdfast/volume-node";
import type { Bucket, BucketEntry, ListOptions, Range } from "./bucket.ts";
import { type FolderCall, onDisk } from "./folder-calls.ts";
import { DATA_FOLDERS, ignoreForGit } from "./folder-ignoring.ts";
import { ABANDONED_MS, removeAbandonedParts, writeThroughPart } from "./folder-parts.ts";

/** The time-out of a call. A sleeping disk must have time to spin up. */
const SILENCE_MS = 30_000;

/** The time-out for resolving symbolic links. A hanging mount delays each `open` by this time. */
const LINKS_MS = 2000;

/** The storage of a continuous backup in the files below one folder of a file system. */
export class FolderBucket implements Bucket {
  readonly address: string;
  readonly remembersMissing: boolean = true;
  readonly #silenceMs: number;
  #sweepAtMs = -Infinity;
  /** The data folders that were not written to since the last sweep. A person may have emptied the address. */
  #unignored: Set<string> = new Set();

  constructor(path: string, silenceMs: number = SILENCE_MS) {
    this.address = join(resolve(path), sep);
    this.#silenceMs = silenceMs;
  }

  /** True if this is the folder of a database or lies below it, also by way of links. Neither needs to exist. */
  async liesWithin(database: string): Promise<boolean> {
    const path = devicePath(locationOf(database));
    if (path === undefined) return false;
    const folder = join(resolve(path), sep);
    const compare = async (): Promise<boolean> =>
      (await withoutLinks(this.address)).startsWith(await withoutLinks(folder));
    // If the symbolic links cannot be resolved, as on a hanging mount, the backup folder counts as outside the
    // database. Such an outage must not fail `open`; the first use of the folder reports it.
    return (
      this.address.startsWith(folder) ||
      (await onDisk({ ...this.#call(undefined), silenceMs: LINKS_MS }, compare).catch(() => false))
    );
  }

  prepare(): Promise<void> {
    return onDisk(this.#call(undefined), async () => {
      await stat(dirname(this.address));
      await this.#checkMount();
      await makeFolder(resolve(this.address));
    });
  }

  async put(key: string, bytes: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<number> {
    await onDisk(this.#call(signal), () => this.#checkMount());
    if (monotonicMs() >= this.#sweepAtMs) {
      await onDisk(this.#call(signal), () => removeAbandonedParts(this.address));
      [this.#sweepAtMs, this.#unignored] = [monotonicMs() + ABANDONED_MS, new Set(DATA_FOLDERS)];
    }
    const [folder = ""] = key.split("/");
    if (this.#unignored.has(folder)) await ignoreForGit(this.#call(signal), folder);
    this.#unignored.delete(folder);
    return await writeThroughPart(this.#call(signal), key, bytes);
  }

  read(key: string, range: Range, signal: AbortSignal): Promise<Uint8Array | undefined> {
    return this.#unlessMissing(signal, async () => {
      const file = await open(join(this.address, key));
      return await readRange(file, range).finally(() => file.close());
    });
  }

  async *list(folder: string, { after = "", signal }: ListOptions): AsyncGenerator<BucketEntry> {
    for (const key of await this.#keysIn(folder, signal)) {
      if (key.endsWith("/")) {
        if (key > after || after.startsWith(key)) yield* this.list(key, { after, signal });
      } else if (key > after) {
        const facts = await this.#unlessMissing(signal, () => stat(join(this.address, key)));
        if (facts !== undefined) yield { key, sizeBytes: facts.size };
      }
    }
  }

  async folders(folder: string, signal: AbortSignal): Promise<readonly string[]> {
    await onDisk(this.#call(signal), () => this.#checkMount());
    const names: string[] = [];
    for (const key of await this.#keysIn(folder, signal))
      if (key.endsWith("/") && (await this.list(key, { signal }).next()).done !== true)
        names.push(key.slice(folder.length, -1));
    return names.sort();
  }

  delete(key: string, signal: AbortSignal): Promise<void> {
    return this.#unlessMissing(signal, async () => {
      await rm(join(this.address, key), { force: true });
      await unlessError(this.#removeFoldersAbove(key), "ENOTEMPTY", "EEXIST", "ENOTDIR", "EBUSY");
    });
  }

  close(): void {}

  /**
   * Fails if the folder's disk is not mounted. The bare mount point would look like an emptied bucket, and the backup
   * would go to the database's own disk.
   */
  async #checkMount(): Promise<void> {
    const point = absentMount(await withoutLinks(this.address));
    if (point !== undefined)
      throw new BackupError(
        "ERR_HOLDFAST_BACKUP_UNAVAILABLE",
        `cannot use the backup folder ${this.address}: /etc/fstab lists a disk for ${point}, which is not mounted`,
      );
  }

  async #removeFoldersAbove(key: string): Promise<void> {
    for (let folder = dirname(key); folder !== "."; folder = dirname(folder))
      await rmdir(join(this.address, folder));
  }

  /** The sorted keys directly in a folder. The key of a subfolder, or of a link to one, ends with a slash. */
  async #keysIn(folder: string, signal: AbortSignal): Promise<readonly string[]> {
    const path = join(this.address, folder);
    const keys: string[] = [];
    for (const entry of (await this.#unlessMissing(signal, () => readdir(path, { withFileTypes: true }))) ??
      []) {
      if (entry.name.startsWith(".")) continue;
      const facts = entry.isSymbolicLink()
        ? await onDisk(this.#call(signal), () => stat(join(path, entry.name)))
        : entry;
      keys.push(folder + entry.name + (facts.isDirectory() ? "/" : ""));
    }
    return keys.sort();
  }

  /**
   * Runs file system work, and resolves with undefined if its file is missing. It fails if the backup's whole folder is
   * missing.
   */
  #unlessMissing<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T | undefined> {
    return onDisk(
      this.#call(signal),
      async () => (await unlessError(work(), "ENOENT")) ?? void (await stat(this.address)),
    );
  }

  #call(signal: AbortSignal | undefined): FolderCall {
    return { address: this.address, silenceMs: this.#silenceMs, signal };
  }
}

/**
 * Reads a range of a file in as many calls as it takes, because a network file system may return fewer bytes than were
 * asked for.
 */
async function readRange(file: FileHandle, { start, length }: Range): Promise<Uint8Array> {
  const bytes = Buffer.allocUnsafe(length);
  for (let offset = 0; ;) {
    const { bytesRead } = await file.read(bytes, offset, length - offset, start + offset);
    offset += bytesRead;
    if (bytesRead === 0 || offset === length) return bytes.subarray(0, offset);
  }
}

/** The real path of a folder that may not exist yet. It ends with a separator. */
async function withoutLinks(path: string): Promise<string> {
  const real = dirname(path) === path ? path : await unlessError(realpath(path), "ENOENT");
  return join(real ?? join(await withoutLinks(dirname(path)), basename(path)), sep);
}
