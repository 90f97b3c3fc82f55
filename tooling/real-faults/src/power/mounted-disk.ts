/*
 * A real ext4 with its page cache, on a disk that has a volatile cache and fails when it is told to.
 * The kernel reaches nbdkit through a loop device over the file of nbdfuse, so it needs no NBD module.
 */
import { execFile, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, open, readFile, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { BLOCK_BYTES } from "@holdfast/environment";
import { start } from "@holdfast/processes";
import { canMakeLoopDevices, LoopDevice } from "../loop-devices.ts";
import { FaultyDisk, hasNbdkit } from "../nbdkit.ts";
import { until } from "../until.ts";

const run = promisify(execFile);

const DISK_BYTES = 512 << 20;
const JOURNAL_BYTES = 64 << 20;

/** Otherwise the kernel would write the tables in the background. */
const MKFS_WORDS = ["-q", "-b", "4096", "-N", "1024", "-E", "lazy_itable_init=0"];

/** Requests that have reached a disk. */
export type Requests = Readonly<Record<"reads" | "writes" | "flushes", number>>;

/** True if this process has the programs and the rights for a {@link MountedDisk}. */
export function canMountDisks(): boolean {
  const hasPrograms = ["nbdfuse", "mkfs.ext4"].every((name) => spawnSync(name, ["-V"]).status === 0);
  return hasPrograms && hasNbdkit() && existsSync("/dev/fuse") && canMakeLoopDevices();
}

/** A file system on a {@link FaultyDisk}. */
export class MountedDisk implements AsyncDisposable {
  /** Where it is mounted. */
  readonly path: string;
  readonly device: FaultyDisk;
  readonly #directory: string;
  /** Undoes each step of the mount, last first. */
  readonly #undo: (() => Promise<unknown>)[] = [];
  #journal: LoopDevice | undefined;

  private constructor(directory: string, device: FaultyDisk) {
    this.#directory = directory;
    this.path = join(directory, "mount");
    this.device = device;
  }

  /**
   * Makes and mounts one, with its files in `directory`.
   *
   * ext4 turns read-only when it cannot write its own journal. `hasJournalApart` puts that on a disk which never fails.
   */
  static async make(
    directory: string,
    options: { readonly hasJournalApart?: boolean; readonly hasBadSectors?: boolean } = {},
  ): Promise<MountedDisk> {
    const image = await sparseFile(join(directory, "image"), DISK_BYTES);
    const device = await FaultyDisk.start(image, {
      hasVolatileCache: true,
      hasBadSectors: options.hasBadSectors ?? false,
      logPath: join(directory, "requests"),
    });
    const disk = new MountedDisk(directory, device);
    try {
      if (options.hasJournalApart === true) {
        disk.#journal = await LoopDevice.attach(await sparseFile(join(directory, "journal"), JOURNAL_BYTES));
        await run("mkfs.ext4", ["-q", "-b", "4096", "-O", "journal_dev", disk.#journal.path]);
      }
      const journal = disk.#journal === undefined ? [] : ["-J", `device=${disk.#journal.path}`];
      await run("mkfs.ext4", [...MKFS_WORDS, ...journal, image]);
      await disk.#mount();
      return disk;
    } catch (error) {
      await disk[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** The requests since the disk last got power. */
  async requests(): Promise<Requests> {
    const log = await this.#log();
    const count = (name: string): number => log.split(` ${name} id=`).length - 1;
    return { reads: count("Read"), writes: count("Write"), flushes: count("Flush") };
  }

  /** True if one of those requests has failed. */
  async hasFailed(): Promise<boolean> {
    return (await this.#log()).includes(" return=-1");
  }

  /** Overwrites each flushed copy of `text` on the disk, behind the kernel's back. */
  async damage(text: string): Promise<void> {
    const image = await readFile(join(this.#directory, "image"));
    await using file = await open(join(this.#directory, "fuse", "nbd"), "r+");
    for (let at = image.indexOf(text); at >= 0; at = image.indexOf(text, at + 1))
      await file.write("?".repeat(text.length), at);
  }

  /** Makes a block of a file unreadable on the disk. The page cache keeps its copy. Needs `hasBadSectors`. */
  async spoil(path: string, block: number): Promise<void> {
    // A hole has no sector.
    await using file = await open(path, "r+");
    const { buffer } = await file.read(Buffer.alloc(BLOCK_BYTES), 0, BLOCK_BYTES, block * BLOCK_BYTES);
    await file.write(buffer, 0, BLOCK_BYTES, block * BLOCK_BYTES);
    await file.sync();
    const { stdout } = await run("filefrag", ["-e", `-b${BLOCK_BYTES}`, path]);
    for (const [, first, last, physical] of stdout.matchAll(/^ *\d+: +(\d+)\.\. *(\d+): +(\d+)/gm))
      if (Number(first) <= block && block <= Number(last))
        return void this.device.badSectors.add((Number(physical) + block - Number(first)) * BLOCK_BYTES);
    throw new Error(`${path} has no block ${block}`);
  }

  /** Until the next reboot no flush reaches the disk, so that a judge has something to find. */
  async ignoreFlushes(): Promise<void> {
    await run("mount", ["-o", "remount,nobarrier", this.path]);
  }

  /** Drops the caches of the disk and of the kernel without writing them, and mounts again. No file may be open. */
  async reboot(): Promise<void> {
    await this.device.losePower();
    await this.#unmount();
    await this.device.restart();
    await this.#mount();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.device.stop();
    await this.#unmount();
    await this.#journal?.detach();
  }

  #log(): Promise<string> {
    return readFile(join(this.#directory, "requests"), "latin1");
  }

  async #mount(): Promise<void> {
    const folder = join(this.#directory, "fuse");
    const file = join(folder, "nbd");
    for (const path of [folder, this.path]) await mkdir(path, { recursive: true });
    const fuse = start(["nbdfuse", "--connections", "1", folder, this.device.url], { stdio: "ignore" });
    this.#undo.push(() => fuse.stop("SIGKILL"));
    await until("nbdfuse shows the disk", () => existsSync(file));
    // The kernel lets go of a loop device's file some time after the device is detached.
    this.#undo.push(() => run("umount", ["--lazy", folder]));
    const loop = await LoopDevice.attach(file);
    this.#undo.push(() => loop.detach());
    await run("mount", ["-t", "ext4", loop.path, this.path]);
    this.#undo.push(() => run("umount", [this.path]));
  }

  async #unmount(): Promise<void> {
    for (const undo of this.#undo.splice(0).toReversed()) await undo();
  }
}

async function sparseFile(path: string, sizeBytes: number): Promise<string> {
  await writeFile(path, "");
  await truncate(path, sizeBytes);
  return path;
}
