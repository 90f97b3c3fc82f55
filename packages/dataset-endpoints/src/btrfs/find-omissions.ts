/*
 * Data below a root that no snapshot of its datasets has: mounts, subvolumes that are neither a dataset nor a snapshot of one, and files
 * outside of all subvolumes.
 */
import { posix } from "node:path";

import type { DatasetOmission } from "@holdfast/environment";

import { readCommand } from "../commands/run-command.ts";
import { advised, type BtrfsCommands } from "./btrfs-commands.ts";
import type { BtrfsView } from "./btrfs-view.ts";
import { byteWords, decodeNames, shownName } from "./byte-names.ts";
import { isSnapshotPlace } from "./find-datasets.ts";
import { isHidden } from "./inner-mounts.ts";
import { pathBelow } from "./mounted-root.ts";

/** File systems that keep nothing of their own: their files are the kernel's, in memory, or made of files that lie elsewhere. */
const WITHOUT_DATA: ReadonlySet<string> = new Set(
  `autofs binfmt_misc bpf cgroup cgroup2 configfs debugfs devpts devtmpfs efivarfs fuse.gvfsd-fuse fuse.lxcfs fuse.portal fusectl hugetlbfs
  mqueue nfsd nsfs overlay proc pstore ramfs rpc_pipefs securityfs selinuxfs squashfs sysfs tmpfs tracefs`.split(
    /\s+/,
  ),
);

/** Folders that one command reads: their paths have to fit into its arguments. */
const FOLDERS_AT_ONCE = 100;

/** Entries of one folder that are named; the others are counted. */
const NAMED_MAX = 10;

/** The mounts and subvolumes that are left out. */
export function omittedSubvolumes(view: BtrfsView): readonly DatasetOmission[] {
  const mounts = view.mounts
    .filter(({ path, type, isAlias }) => !isAlias && !WITHOUT_DATA.has(type) && !isSnapshotPlace(path))
    .map(({ path, type }) => ({
      path: shownName(path),
      reason:
        type === "btrfs"
          ? "a subvolume from elsewhere is mounted here; give it a job of its own"
          : `a file system of the type ${type} is mounted here; copy it in another way`,
    }));
  const known = new Set(
    [...view.datasets.values()].flatMap(({ subvolume, snapshots, underWay }) =>
      [subvolume, ...snapshots, ...underWay].map((each) => each?.id),
    ),
  );
  const subvolumes = view.subvolumes.flatMap(({ id, path: whole, isReadOnly }) => {
    const path = pathBelow(view.root.path, whole);
    if (path === undefined || known.has(id) || isSnapshotPlace(path)) return [];
    const reason = isHidden(view.mounts, path)
      ? "a mount hides this subvolume"
      : isReadOnly
        ? "this read-only snapshot does not belong to a subvolume below the source; a writable snapshot of it would be sent"
        : "its name is not valid UTF-8, and the name that is shown for it belongs to another subvolume; rename one of them";
    return [{ path: shownName(path), reason }];
  });
  return [...mounts, ...subvolumes];
}

/** The folders with files that are left out. For a root that is no subvolume, or one that gets no snapshots. */
export async function omittedFiles(
  commands: BtrfsCommands,
  view: BtrfsView,
  signal: AbortSignal | undefined,
): Promise<readonly DatasetOmission[]> {
  const folders = plainFolders(view);
  const mounted = new Set(view.mounts.map(({ path }) => path));
  const found = new Map<string, { readonly names: string[]; count: number }>();
  for await (const path of entriesOf(commands, view, [...folders], signal)) {
    if (folders.has(path) || view.isTaken(path) || mounted.has(path) || isSnapshotPlace(path)) continue;
    const entries = found.getOrInsertComputed(parentOf(path), () => ({ names: [], count: 0 }));
    entries.count += 1;
    if (entries.count <= NAMED_MAX) entries.names.push(shownName(posix.join(view.root.folder, path)));
  }
  return [...found].map(([path, { names, count }]) => {
    const further = count > names.length ? ` and ${count - names.length} more` : "";
    return {
      path: shownName(path),
      reason: `this folder has files outside of its subvolumes, which btrfs can't send: ${names.toSorted().join(", ")}${further}; move them into a subvolume`,
    };
  });
}

/** The root, and the folders that lead from it to its outermost subvolumes. */
function plainFolders(view: BtrfsView): ReadonlySet<string> {
  const folders = new Set([""]);
  for (const subvolume of view.subvolumes) {
    const parts = pathBelow(view.root.path, subvolume.path)?.split("/") ?? [];
    for (let count = 1; count < parts.length; count += 1) {
      const path = parts.slice(0, count).join("/");
      if (view.isTaken(path) || isSnapshotPlace(path) || isHidden(view.mounts, path)) break;
      folders.add(path);
    }
  }
  return folders;
}

/** What stands directly in these folders, but for empty folders. All paths are below the root. */
async function* entriesOf(
  commands: BtrfsCommands,
  { root }: BtrfsView,
  folders: readonly string[],
  signal: AbortSignal | undefined,
): AsyncGenerator<string, void, undefined> {
  const tests = ["-mindepth", "1", "-maxdepth", "1", "!", "(", "-type", "d", "-empty", ")", "-print0"];
  for (let start = 0; start < folders.length; start += FOLDERS_AT_ONCE) {
    const some = folders.slice(start, start + FOLDERS_AT_ONCE).map((path) => posix.join(root.folder, path));
    const words = byteWords(["find", ...some, "-ignore_readdir_race", ...tests]);
    let rest = Buffer.alloc(0);
    try {
      for await (const piece of readCommand(words, commands.optionsOf(signal))) {
        const bytes = Buffer.concat([rest, piece]);
        const end = bytes.lastIndexOf(0) + 1;
        rest = bytes.subarray(end);
        for (const full of decodeNames(bytes.subarray(0, end)).split("\0").slice(0, -1))
          yield pathBelow(root.folder, full) ?? full;
      }
    } catch (error) {
      throw advised(error);
    }
  }
}

function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf("/")));
}
