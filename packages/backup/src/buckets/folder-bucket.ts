/* A folder in the place of a bucket. A missing folder is an outage, because its disk may not be mounted. */
import { randomUUID } from "node:crypto";
import type { Dirent } from "node:fs";
import { mkdir, open, readdir, rmdir, stat } from "node:fs/promises";
import { dirname, join, resolve, sep } from "node:path";
import { checkLive, hasCode, HoldfastError, messageOf, OWNER_MODE } from "@holdfast/environment/internal";
import { rename, rm, syncFile } from "@holdfast/host/internal";
import { BackupError } from "@holdfast/member";
import { unlessCode } from "@holdfast/platform-node/internal";
import { makeFolder, syncFolder } from "@holdfast/volume-node/light";
import type { Bucket, BucketEntry } from "./bucket.ts";

/** The files below one folder. */
export class FolderBucket implements Bucket {
  readonly address: string;

  constructor(path: string) {
    this.address = join(resolve(path), sep);
  }

  prepare(): Promise<void> {
    return this.#attempt(async () => {
      await unlessCode(
        mkdir(this.address).then(() => syncFolder(dirname(this.address))),
        "EEXIST",
      );
    });
  }

  put(key: string, bytes: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<number> {
    const [path, part] = [join(this.address, key), join(this.address, `.${randomUUID()}.part`)];
    return this.#attempt(async () => {
      let sizeBytes = 0;
      const file = await open(part, "wx", OWNER_MODE);
      try {
        for await (const chunk of bytes) {
          checkLive(signal, "the backup");
          await file.writeFile(chunk);
          sizeBytes += chunk.length;
        }
        await syncFile(file);
        await file.close();
        await makeFolder(dirname(path));
        await rename(part, path);
      } catch (error) {
        await Promise.allSettled([file.close().then(() => rm(part, { force: true }))]);
        throw error;
      }
      await syncFolder(dirname(path));
      return sizeBytes;
    });
  }

  read(
    key: string,
    { start, length }: Parameters<Bucket["read"]>[1],
    signal: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    return this.#attempt(async () => {
      checkLive(signal, "reading the backup");
      const file = await this.#unlessMissing(open(join(this.address, key)));
      if (file === undefined) return undefined;
      const { buffer, bytesRead } = await file
        .read(Buffer.allocUnsafe(length), 0, length, start)
        .finally(() => file.close());
      return buffer.subarray(0, bytesRead);
    });
  }

  async *list(
    folder: string,
    { after = "", signal }: Parameters<Bucket["list"]>[1],
  ): AsyncGenerator<BucketEntry> {
    const keys = (await this.#entriesOf(folder)).map(
      (entry) => folder + entry.name + (entry.isDirectory() ? "/" : ""),
    );
    for (const key of keys.sort()) {
      checkLive(signal, "listing the backup");
      if (key.endsWith("/")) {
        if (key > after || after.startsWith(key)) yield* this.list(key, { after, signal });
      } else if (key > after) {
        const facts = await this.#attempt(() => this.#unlessMissing(stat(join(this.address, key))));
        if (facts !== undefined) yield { key, sizeBytes: facts.size };
      }
    }
  }

  async folders(folder: string, signal: AbortSignal): Promise<readonly string[]> {
    const names: string[] = [];
    for (const entry of await this.#entriesOf(folder))
      if (
        entry.isDirectory() &&
        (await this.list(`${folder}${entry.name}/`, { signal }).next()).done !== true
      )
        names.push(entry.name);
    return names.sort();
  }

  delete(key: string, signal: AbortSignal): Promise<void> {
    return this.#attempt(async () => {
      checkLive(signal, "pruning the backup");
      await rm(join(this.address, key), { force: true });
      await unlessCode(this.#removeFoldersAbove(key), "ENOTEMPTY", "EEXIST", "ENOENT");
    });
  }

  close(): void {}

  async #removeFoldersAbove(key: string): Promise<void> {
    for (let folder = dirname(key); folder !== "."; folder = dirname(folder))
      await rmdir(join(this.address, folder));
  }

  async #entriesOf(folder: string): Promise<readonly Dirent[]> {
    const entries = await this.#attempt(() =>
      this.#unlessMissing(readdir(join(this.address, folder), { withFileTypes: true })),
    );
    return entries?.filter(({ name }) => !name.startsWith(".")) ?? [];
  }

  /** Undefined if a file is missing although the folder of the backup is there. */
  async #unlessMissing<T>(work: Promise<T>): Promise<T | undefined> {
    return (await unlessCode(work, "ENOENT")) ?? void (await stat(this.address));
  }

  async #attempt<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (cause) {
      if (cause instanceof HoldfastError || !Reflect.has(Object(cause), "syscall")) throw cause;
      const code = hasCode(cause, "EACCES", "EPERM", "ENOTDIR")
        ? "ERR_HOLDFAST_BACKUP_REFUSED"
        : "ERR_HOLDFAST_BACKUP_UNAVAILABLE";
      const reason = hasCode(cause, "ENOENT") ? "it does not exist; is its disk mounted?" : messageOf(cause);
      throw new BackupError(code, `cannot use the backup folder ${this.address}: ${reason}`, { cause });
    }
  }
}
