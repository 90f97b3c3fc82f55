/*
 * New snapshots of subvolumes.
 *
 * They lie in a folder of the root, one folder for each subvolume: "/home/.holdfast/ada/daily". That folder is a subvolume of its own, so
 * that no snapshot of the root has the others in it.
 */
import { posix } from "node:path";

import { EndpointError } from "../endpoint-error.ts";
import type { BtrfsCommands } from "./btrfs-commands.ts";
import type { BtrfsDataset, BtrfsView } from "./btrfs-view.ts";
import { OWN_FOLDER } from "./find-datasets.ts";
import type { Subvolume } from "./list-subvolumes.ts";
import { pathBelow } from "./mounted-root.ts";
import { versionOf } from "./snapshot-names.ts";

/** Commands that run at one time. They wait for the same commit of the file system, so many take hardly longer than one. */
const AT_ONCE = 16;

/** Longest name of a folder, in bytes; a file name has 255. */
const FOLDER_BYTES_MAX = 200;

interface NewSnapshot {
  readonly source: string;
  /** Below the root. */
  readonly target: string;
}

/** Makes a read-only snapshot of each of these datasets, or none. */
export async function makeSnapshots(
  commands: BtrfsCommands,
  view: BtrfsView,
  { datasets, name }: { readonly datasets: readonly BtrfsDataset[]; readonly name: string },
  signal: AbortSignal | undefined,
): Promise<void> {
  const wanted = datasets.map((dataset) => planSnapshot(view, dataset, name));
  await makeOwnFolders(
    commands,
    view,
    wanted.map(({ target }) => posix.dirname(target)),
    signal,
  );
  const made: string[] = [];
  const failures: unknown[] = [];
  const queue = wanted.values();
  await Promise.all(Array.from({ length: AT_ONCE }, makeRest));
  if (failures.length === 0) return;
  // The next try has to find the name free.
  if (made.length > 0) await commands.run(["btrfs", "subvolume", "delete", ...made]);
  throw failures[0];

  async function makeRest(): Promise<void> {
    for (const { source, target } of queue) {
      if (failures.length > 0) return;
      const path = posix.join(view.root.folder, target);
      try {
        await commands.run(["btrfs", "subvolume", "snapshot", "-r", source, path], signal);
        made.push(path);
      } catch (error) {
        failures.push(error);
      }
    }
  }
}

/** Makes the folders for snapshots, those that are there too. */
export async function makeOwnFolders(
  commands: BtrfsCommands,
  view: BtrfsView,
  folders: readonly string[],
  signal: AbortSignal | undefined,
): Promise<void> {
  const missing = [...new Set(folders)].filter((folder) => !view.isFolder(folder));
  if (missing.length === 0) return;
  if (!view.isTaken(OWN_FOLDER))
    await commands.makeSubvolume(posix.join(view.root.folder, OWN_FOLDER), signal);
  const paths = missing.map((folder) => posix.join(view.root.folder, folder));
  await commands.run(["mkdir", "-p", "--", ...paths], signal);
}

/** The folder for the snapshots of a subvolume, below the root. */
export function ownFolder(view: BtrfsView, path: string): string {
  const name =
    path === ""
      ? posix.basename(view.root.folder) || "root"
      : path.replaceAll("%", "%25").replaceAll("/", "%2F");
  return posix.join(OWN_FOLDER, name);
}

function planSnapshot(
  view: BtrfsView,
  { path, subvolume, snapshots }: BtrfsDataset,
  name: string,
): NewSnapshot {
  const full = posix.join(view.root.folder, path);
  if (subvolume === undefined) {
    throw new EndpointError(
      "ERR_HOLDFAST_ENDPOINT_REFUSED",
      `${full} is a folder, and only subvolumes have snapshots`,
      {
        path,
      },
    );
  }
  if (snapshots.some((snapshot) => versionOf(snapshot).name === name)) {
    throw new EndpointError("ERR_HOLDFAST_ENDPOINT_REFUSED", `${full} already has a snapshot "${name}"`, {
      path,
      name,
    });
  }
  // The dataset's path is another one if the name is no UTF-8.
  const source = posix.join(view.root.folder, pathBelow(view.root.path, subvolume.path) ?? path);
  return { source, target: posix.join(freeFolder(view, path, subvolume, name), name) };
}

/** A subvolume that had this path before may have left a snapshot of this name. */
function freeFolder(view: BtrfsView, path: string, { id }: Subvolume, name: string): string {
  const folder = ownFolder(view, path);
  if (Buffer.byteLength(folder) > FOLDER_BYTES_MAX) return posix.join(OWN_FOLDER, `subvolume-${id}`);
  return view.isTaken(posix.join(folder, name)) ? `${folder}~${id}` : folder;
}
