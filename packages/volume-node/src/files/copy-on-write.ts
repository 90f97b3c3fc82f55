/*
 * Volumes on file systems that copy each block which changes, instead of writing it in place.
 *
 * The store rewrites small blocks all over its file. If each is copied, the file becomes fragmented and takes more space than its size,
 * and a full disk refuses even overwrites. btrfs writes a file in place if it has the attribute C, which can be set only while the file
 * is empty. That also turns off the checksums of btrfs, but the blocks of a volume have their own.
 */
import { execFile } from "node:child_process";
import { open, statfs } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { promisify } from "node:util";
import { VOLUME_MODE } from "@holdfast/environment/internal";

/** File system types of statfs(2). XFS is not listed, because it copies only the blocks that `cp --reflink` has shared. */
const BTRFS = 0x9123683e;
const OTHERS: ReadonlyMap<number, { readonly name: string; readonly remedy: string }> = new Map([
  [0x2fc12fc1, { name: "ZFS", remedy: 'set "recordsize=16K" on its dataset and make the volume again' }],
  [0xca451a4e, { name: "bcachefs", remedy: "use another file system, or a block device" }],
  [0x3434, { name: "NILFS", remedy: "use another file system, or a block device" }],
]);

const BTRFS_REMEDY =
  'remove it and let "holdfast mkfs --size" make it again, or run "chattr +C" on its folder first: new files there are written in place';

/**
 * Makes an empty file that is written in place, on file systems that need an attribute for this. Ignores errors: creating the volume
 * reports a bad path, and {@link copyOnWriteOf} reports the rest.
 */
export async function makeWrittenInPlace(path: string): Promise<void> {
  try {
    if ((await statfs(dirname(path))).type !== BTRFS) return;
    await (await open(path, "a", VOLUME_MODE)).close();
    await promisify(execFile)("chattr", ["+C", resolve(path)]);
  } catch {
    // The volume is correct without the attribute.
  }
}

/** How a file system writes a volume's file. */
export interface CopyOnWrite {
  /** False where the file is written in place although the file system copies others. */
  readonly isCopied: boolean;
  /** The effect and the remedy, for display. */
  readonly text: string;
}

/** Describes a volume's file on a copy-on-write file system. Undefined on any other. */
export async function copyOnWriteOf(path: string): Promise<CopyOnWrite | undefined> {
  const type = await typeAt(path);
  const isBtrfs = type === BTRFS;
  if (isBtrfs && (await isWrittenInPlace(path)))
    return {
      isCopied: false,
      text: "btrfs writes it in place (attribute C), without checksums of its own: blocks of a volume have theirs",
    };
  const found = isBtrfs ? { name: "btrfs", remedy: BTRFS_REMEDY } : OTHERS.get(type ?? 0);
  if (found === undefined) return undefined;
  return {
    isCopied: true,
    text: `${path} is on ${found.name}, which copies each block that is written: the file becomes fragmented and slow, and takes more space than its size; ${found.remedy}`,
  };
}

async function typeAt(path: string): Promise<number | undefined> {
  try {
    return (await statfs(path)).type;
  } catch {
    // The volume already exists, and this check is only advisory.
    return undefined;
  }
}

async function isWrittenInPlace(path: string): Promise<boolean> {
  try {
    const { stdout } = await promisify(execFile)("lsattr", ["-d", resolve(path)]);
    return stdout.split(" ")[0]?.includes("C") === true;
  } catch {
    // Without lsattr the attribute is unknown, and the advice does no harm.
    return false;
  }
}
