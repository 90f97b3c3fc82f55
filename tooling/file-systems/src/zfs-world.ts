/*
 * ZFS by zfs-fuse, with pools in files.
 *
 * The daemon has a mount namespace of its own, with an own /run: its socket, its lock and its mounts are there, so several worlds can
 * stand side by side. Commands join the namespace. The daemon dies with the thread that started it, and its namespace with it.
 */
import {
  type ChildProcess,
  type ChildProcessWithoutNullStreams,
  execFile,
  spawn,
  spawnSync,
} from "node:child_process";
import { once } from "node:events";
import { existsSync, readlinkSync } from "node:fs";
import { mkdir, mkdtemp, open, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { promisify } from "node:util";

/** Least size of a pool, in MiB. */
const POOL_MEBIBYTES_MIN = 64;

/** Time for the daemon to answer, in milliseconds, on a machine that has other things to do. */
const START_MS = 120_000;

/** Time for a dataset to become free after its last file was closed, in milliseconds. */
const BUSY_MS = 60_000;

/** What keeps ZFS from running here, for the name of a skipped test; undefined if nothing does. */
export function obstacleToZfs(): string | undefined {
  if (process.getuid?.() !== 0) return "needs root";
  if (!existsSync("/dev/fuse")) return "/dev/fuse is missing";
  if (spawnSync("zfs-fuse", ["--version"]).error !== undefined) return "zfs-fuse is not installed";
  const { status } = spawnSync("unshare", ["-m", "--propagation", "private", "true"]);
  return status === 0 ? undefined : "mount namespaces are not permitted";
}

/** Pools that nobody else sees. */
export class ZfsWorld {
  readonly #daemon: ChildProcess;
  readonly #folder: string;
  #readingsCount = 0;
  #last: Promise<unknown> = Promise.resolve();

  /** Only {@link startZfsWorld} makes one. */
  constructor(daemon: ChildProcess, folder: string) {
    this.#daemon = daemon;
    this.#folder = folder;
  }

  /** Starts a command inside; made for endpoints. */
  readonly run = (name: string, args: readonly string[]): ChildProcessWithoutNullStreams =>
    spawn("nsenter", [...this.#namespace(), name, ...args], { stdio: "pipe" });

  /** Runs `zfs` and gives what it says. */
  zfs(...args: readonly string[]): Promise<string> {
    return this.#command("zfs", args);
  }

  /** Makes a pool in a file. Its datasets are mounted inside this world only. */
  async createPool(name: string, mebibytes: number = POOL_MEBIBYTES_MIN): Promise<void> {
    // In memory, on the /run of this world: ZFS waits for its disks at each change.
    const image = `/run/${name}.image`;
    const file = await open(`/proc/${this.#daemon.pid}/root${image}`, "w");
    await file.truncate(mebibytes * 1024 * 1024);
    await file.close();
    const mountpoint = join(this.#folder, name);
    await this.#command("zpool", [
      "create",
      "-O",
      `mountpoint=${mountpoint}`,
      "-o",
      "cachefile=none",
      name,
      image,
    ]);
  }

  /** Writes a file of a mounted dataset. */
  async writeFile(dataset: string, name: string, data: string | Uint8Array): Promise<void> {
    const folder = this.#inside(dataset);
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, name), data);
  }

  /** Reads a file as it is in a snapshot, "tank/home@monday", whether or not its dataset is mounted. */
  async readFile(snapshot: string, name: string): Promise<Buffer> {
    const [pool = ""] = snapshot.split("/", 1);
    this.#readingsCount += 1;
    const clone = `${pool.replace(/@.*$/, "")}/reading-${this.#readingsCount}`;
    await this.zfs(
      "clone",
      "-o",
      "readonly=on",
      "-o",
      `mountpoint=${join(this.#folder, clone)}`,
      snapshot,
      clone,
    );
    try {
      return await readFile(join(this.#inside(clone), name));
    } finally {
      await this.#destroy(clone);
    }
  }

  /** FUSE lets go of a file some time after it was closed. */
  async #destroy(dataset: string): Promise<void> {
    const deadline = Date.now() + BUSY_MS;
    for (;;) {
      try {
        await this.zfs("destroy", dataset);
        return;
      } catch (error) {
        if (Date.now() > deadline || !String(error).includes("busy")) throw error;
        await wait(20);
      }
    }
  }

  /** Ends this world with all that is in it. */
  async close(): Promise<void> {
    if (this.#daemon.exitCode === null && this.#daemon.signalCode === null) {
      const exit = once(this.#daemon, "exit");
      // Asked to end it would take seconds, for pools that nobody wants any more.
      this.#daemon.kill("SIGKILL");
      await exit;
    }
    await rm(this.#folder, { recursive: true, force: true });
  }

  /** Where a dataset is mounted, seen from outside. */
  #inside(dataset: string): string {
    return join(`/proc/${this.#daemon.pid}/root`, this.#folder, dataset);
  }

  #namespace(): readonly string[] {
    return [`--mount=/proc/${this.#daemon.pid}/ns/mnt`, "--"];
  }

  /** One after the other: of two file systems that are mounted at the same moment, zfs-fuse sometimes forgets one, and its users hang. */
  #command(name: string, args: readonly string[]): Promise<string> {
    const result = this.#last.then(() => this.#runCommand(name, args));
    this.#last = result.catch(() => undefined);
    return result;
  }

  async #runCommand(name: string, args: readonly string[]): Promise<string> {
    const { stdout } = await promisify(execFile)("nsenter", [...this.#namespace(), name, ...args], {
      maxBuffer: Infinity,
    });
    return stdout;
  }
}

/**
 * Starts ZFS, without pools.
 *
 * @throws Error when the daemon ends or does not answer: {@link obstacleToZfs} tells why it can't run.
 */
export async function startZfsWorld(): Promise<ZfsWorld> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-zfs-"));
  const script =
    "mount -t tmpfs none /run && mkdir -p /run/lock && exec zfs-fuse --no-daemon --no-kstat-mount -m 32";
  const words = ["--pdeathsig", "KILL", "unshare", "-m", "--propagation", "private", "sh", "-c", script];
  const daemon = spawn("setpriv", words, { stdio: "ignore" });
  const world = new ZfsWorld(daemon, folder);
  let failure: unknown;
  daemon.once("error", (error) => {
    failure = error;
  });
  for (
    const deadline = Date.now() + START_MS;
    Date.now() < deadline && daemon.exitCode === null;
    await wait(20)
  ) {
    if (failure !== undefined) break;
    try {
      // Before it has its own namespace, a command would reach the machine's ZFS.
      if (readlinkSync(`/proc/${daemon.pid}/ns/mnt`) === readlinkSync("/proc/self/ns/mnt")) continue;
      await world.zfs("list");
      return world;
    } catch (error) {
      failure = daemon.exitCode === null ? undefined : error;
    }
  }
  await world.close();
  throw new Error("zfs-fuse did not start", { cause: failure });
}
