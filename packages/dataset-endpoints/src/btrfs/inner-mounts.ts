/*
 * What is mounted below an endpoint's root. No snapshot has it, and it hides what the root's file system has at that place.
 */
import { posix } from "node:path";

import { type MountedRoot, pathBelow } from "./mounted-root.ts";

/** A mount that shows something else than the root's file system has there. */
export interface InnerMount {
  /** Where it is, below the root. */
  readonly path: string;
  /** The kind of its file system: "btrfs", "ext4". */
  readonly type: string;
  /** True if it only shows a second time what stands elsewhere below the root. */
  readonly isAlias: boolean;
}

/** A line of mountinfo; proc(5) has its fields. */
interface Mount {
  readonly id: string;
  readonly parentId: string;
  /** Equal for all subvolumes of one btrfs. */
  readonly device: string;
  /** What it shows, below the top of its file system. */
  readonly shown: string;
  readonly target: string;
  readonly type: string;
}

/** Command of a shell that prints what {@link readInnerMounts} reads. */
export const MOUNTS_COMMAND = "cat /proc/self/mountinfo";

/** The outermost of such mounts. */
export function readInnerMounts(root: MountedRoot, mountinfo: string): readonly InnerMount[] {
  const mounts = mountinfo.split("\n").filter(Boolean).map(readMount);
  const device = mounts.find(({ id }) => id === root.mountId)?.device;
  const children = new Map<string, Mount[]>();
  for (const mount of mounts) {
    const siblings = children.getOrInsert(mount.parentId, []);
    if (mount.id !== mount.parentId) siblings.push(mount);
  }
  return within(root.mountId);

  function within(id: string): readonly InnerMount[] {
    return (children.get(id) ?? []).map(uppermost).flatMap((mount) => {
      const path = pathBelow(root.folder, mount.target);
      if (path === undefined || path === "") return [];
      const isOwn = mount.device === device;
      if (isOwn && mount.shown === posix.join(root.path, path)) return within(mount.id);
      return [{ path, type: mount.type, isAlias: isOwn && pathBelow(root.path, mount.shown) !== undefined }];
    });
  }

  /** Of several at one place, each is mounted on the one before. */
  function uppermost(mount: Mount): Mount {
    const above = children.get(mount.id)?.find(({ target }) => target === mount.target);
    return above === undefined ? mount : uppermost(above);
  }
}

/** True if one of the mounts hides this path below the root. */
export function isHidden(mounts: readonly InnerMount[], path: string): boolean {
  return mounts.some((mount) => pathBelow(mount.path, path) !== undefined);
}

function readMount(line: string): Mount {
  const fields = line
    .split(" ")
    .map((field) =>
      field.replaceAll(/\\([0-7]{3})/g, (_, code: string) => String.fromCodePoint(Number.parseInt(code, 8))),
    );
  const [id = "", parentId = "", device = "", shown = "", target = ""] = fields;
  return { id, parentId, device, shown: shown.slice(1), target, type: fields[fields.indexOf("-") + 1] ?? "" };
}
