import { realpath } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { devicePath, mountOf } from "@holdfast/block-device/internal";
import type { SideAddress } from "./side-address.ts";

/** Where a target lies on this host, or would be made. */
export interface TargetMount {
  /** Without links. */
  readonly path: string;
  /** The mount point of its file system. */
  readonly point: string;
}

/** Undefined for a side that is not a path on this host, and if the system does not report mounts. */
export async function targetMount(address: SideAddress): Promise<TargetMount | undefined> {
  if (address.type === "btrfs") return await mountAbove(resolve(address.root));
  const path = address.type === "volume" ? devicePath(address.url) : undefined;
  return path === undefined ? undefined : await mountAbove(resolve(path));
}

async function mountAbove(path: string): Promise<TargetMount | undefined> {
  // Opening the target explains why a path cannot be followed.
  const real = await realpath(path).catch(() => undefined);
  if (real === undefined) {
    const above = path === dirname(path) ? undefined : await mountAbove(dirname(path));
    return above && { ...above, path: join(above.path, basename(path)) };
  }
  const mount = await mountOf(real);
  return mount && { path: real, point: mount.point };
}
