/*
 * Btrfs file systems in files, on loop devices.
 *
 * They are mounted in a mount namespace of their own. A process that does nothing keeps it; when that dies, with the thread that started it
 * at the latest, the mounts go and the loop devices are free again.
 */
import {
  type ChildProcess,
  type ChildProcessWithoutNullStreams,
  execFile,
  spawn,
  spawnSync,
} from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, readlinkSync } from "node:fs";
import { mkdir, mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { promisify } from "node:util";

/** Least size of a file system, in MiB, with the settings that people have. */
const MEBIBYTES_MIN = 128;

/** Time for the namespace to be there, in milliseconds, on a machine that has other things to do. */
const START_MS = 120_000;

/** What keeps btrfs from running here, for the name of a skipped test; undefined if nothing does. */
export function obstacleToBtrfs(): string | undefined {
  if (process.getuid?.() !== 0) return "needs root";
  if (!readFileSync("/proc/filesystems", "utf8").includes("\tbtrfs\n")) return "the kernel has no btrfs";
  if (!existsSync("/dev/loop-control")) return "the kernel has no loop devices";
  if (spawnSync("btrfs", ["--version"]).error !== undefined) return "btrfs-progs is not installed";
  const { status } = spawnSync("unshare", ["-m", "--propagation", "private", "true"]);
  return status === 0 ? undefined : "mount namespaces are not permitted";
}

/** File systems that nobody else sees. */
export class BtrfsWorld {
  readonly #keeper: ChildProcess;
  readonly #folder: string;

  /** Only {@link startBtrfsWorld} makes one. */
  constructor(keeper: ChildProcess, folder: string) {
    this.#keeper = keeper;
    this.#folder = folder;
  }

  /** Starts a command inside; made for endpoints. */
  readonly run = (name: string, args: readonly string[]): ChildProcessWithoutNullStreams =>
    spawn("nsenter", [...this.#namespace(), name, ...args], {
      env: { ...process.env, LC_ALL: "C" },
      stdio: "pipe",
    });

  /** Runs a command inside and gives what it says. */
  async command(name: string, ...args: readonly string[]): Promise<string> {
    const { stdout } = await promisify(execFile)("nsenter", [...this.#namespace(), name, ...args], {
      maxBuffer: Infinity,
    });
    return stdout;
  }

  /** Makes a file system and mounts it; gives the folder, as commands inside know it. */
  async mount(name: string, mebibytes: number = MEBIBYTES_MIN): Promise<string> {
    const image = join(this.#folder, `${name}.image`);
    const folder = join(this.#folder, name);
    const file = await open(image, "w");
    await file.truncate(mebibytes * 1024 * 1024);
    await file.close();
    await mkdir(folder);
    await this.command("mkfs.btrfs", "-q", image);
    await this.command("mount", "-o", "loop", image, folder);
    return folder;
  }

  /** Where files of this world can be read and written by who is outside. */
  outside(path: string): string {
    return `/proc/${this.#keeper.pid}/root${path}`;
  }

  /** Ends this world with all that is in it. */
  async close(): Promise<void> {
    if (this.#keeper.exitCode === null && this.#keeper.signalCode === null) {
      const exit = once(this.#keeper, "exit");
      this.#keeper.kill("SIGKILL");
      await exit;
    }
    await rm(this.#folder, { recursive: true, force: true });
  }

  #namespace(): readonly string[] {
    return [`--mount=/proc/${this.#keeper.pid}/ns/mnt`, "--"];
  }
}

/**
 * Starts a world without file systems.
 *
 * @throws Error when there is no namespace: {@link obstacleToBtrfs} tells why.
 */
export async function startBtrfsWorld(): Promise<BtrfsWorld> {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-btrfs-"));
  const words = ["--pdeathsig", "KILL", "unshare", "-m", "--propagation", "private", "sleep", "infinity"];
  const keeper = spawn("setpriv", words, { stdio: "ignore" });
  const world = new BtrfsWorld(keeper, folder);
  await once(keeper, "spawn");
  for (
    const deadline = Date.now() + START_MS;
    Date.now() < deadline && keeper.exitCode === null;
    await wait(5)
  ) {
    const isReady =
      readlinkSync(`/proc/${keeper.pid}/ns/mnt`) !== readlinkSync("/proc/self/ns/mnt") &&
      readFileSync(`/proc/${keeper.pid}/comm`, "utf8") === "sleep\n";
    // Before it has its own namespace, a mount would be the machine's. Before it sleeps, mounts still pass on to others.
    if (isReady) return world;
  }
  await world.close();
  throw new Error("no mount namespace was made");
}
