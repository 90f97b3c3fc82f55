import { statFileSystem } from "@holdfast/block-device/internal";

/** The free space of a file system. */
export interface FreeSpace {
  readonly freeBytes: number;
  /** False if the file system reports no size at all. */
  readonly hasSize: boolean;
}

/** The space that this user may still take in the file system of `path`. */
export async function freeSpaceOf(path: string): Promise<FreeSpace> {
  // Blocks have `frsize` bytes. `bsize` is the best size of a transfer, which in a shared folder of Docker Desktop is 256 times as much.
  const { bavail, blocks, bsize, frsize } = await statFileSystem(path);
  return { freeBytes: bavail * (frsize || bsize), hasSize: blocks > 0 };
}
