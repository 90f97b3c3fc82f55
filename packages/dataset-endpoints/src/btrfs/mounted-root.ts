/*
 * An endpoint's root on a mounted btrfs: translates between paths of the file system, which btrfs speaks of, and paths that can be opened.
 */
import { realpath } from "node:fs/promises";
import { posix } from "node:path";

import { hasCode } from "@holdfast/environment/stable";

import { foreignOutput } from "../commands/foreign-output.ts";
import { runCommand } from "../commands/run-command.ts";
import { CommandFailedError, type CommandOptions } from "../commands/running-command.ts";
import { EndpointError } from "../endpoint-error.ts";

/** A folder on a mounted btrfs. */
export interface MountedRoot {
  /** The folder, without symbolic links. */
  readonly folder: string;
  /** Where its file system is mounted. */
  readonly point: string;
  /** Where it stands below the top of the file system; "" is the top itself. */
  readonly path: string;
  /** The kernel's number of the mount that it is on. */
  readonly mountId: string;
  /** True if nothing can be changed through this mount. */
  readonly isReadOnly: boolean;
  /** Where a path of the file system can be opened; undefined for one that this mount does not show. */
  openPath(path: string): string | undefined;
}

interface Mounts {
  readonly filesystems: readonly {
    readonly id: number | string;
    readonly target: string;
    readonly fstype: string;
    readonly fsroot: string;
    readonly "vfs-options": string;
    readonly "fs-options": string;
  }[];
}

const COLUMNS = "ID,TARGET,FSTYPE,FSROOT,VFS-OPTIONS,FS-OPTIONS";

/** Command of a shell that prints what {@link readMountedRoot} reads, for the folder `$1`. */
export const MOUNT_COMMAND: string = `findmnt -J -T "$1" -o ${COLUMNS}`;

/** The folder without symbolic links; undefined if there is none. */
export async function realFolder(root: string, options: CommandOptions): Promise<string | undefined> {
  try {
    if (options.start === undefined) return await realpath(root);
    const { stdout } = await runCommand(["realpath", "-e", "-z", "--", root], options);
    if (!stdout.startsWith("/")) throw foreignOutput("realpath", stdout);
    return stdout.slice(0, -1);
  } catch (error) {
    if (error instanceof CommandFailedError && error.result.stderr.includes("No such file")) return undefined;
    if (hasCode(error, "ENOENT")) return undefined;
    throw error;
  }
}

/**
 * Finds out what is mounted where a folder stands.
 *
 * @throws {@link EndpointError} `ERR_HOLDFAST_ENDPOINT_NAME` when that is no btrfs.
 */
export async function findMountedRoot(folder: string, options: CommandOptions): Promise<MountedRoot> {
  const { stdout } = await runCommand(["findmnt", "-J", "-T", folder, "-o", COLUMNS], options);
  return readMountedRoot(folder, stdout);
}

/** What `findmnt` says of a folder. Throws as {@link findMountedRoot} does. */
export function readMountedRoot(folder: string, stdout: string): MountedRoot {
  // Of several at one place, the last one covers the others.
  const mount = (JSON.parse(stdout) as Mounts).filesystems.at(-1);
  if (mount?.fstype !== "btrfs") {
    throw new EndpointError(
      "ERR_HOLDFAST_ENDPOINT_NAME",
      `${folder} is on ${mount?.fstype ?? "an unknown file system"}, not on btrfs; is the disk mounted?`,
      { folder },
    );
  }
  const shown = mount.fsroot.slice(1);
  return {
    folder,
    point: mount.target,
    path: posix.join("/", shown, pathBelow(mount.target, folder) ?? "").slice(1),
    mountId: String(mount.id),
    isReadOnly: [mount["vfs-options"], mount["fs-options"]].some((list) => list.split(",").includes("ro")),
    openPath: (path) => {
      const below = pathBelow(shown, path);
      return below === undefined ? undefined : posix.join(mount.target, below);
    },
  };
}

/** What leads from `parent` to `path`: "" if they are the same, undefined if `path` is elsewhere. */
export function pathBelow(parent: string, path: string): string | undefined {
  if (parent === "" || parent === "/") return path.replace(/^\//, "");
  if (path === parent) return "";
  return path.startsWith(`${parent}/`) ? path.slice(parent.length + 1) : undefined;
}
