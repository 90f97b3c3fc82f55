/*
 * What the end of a process, or of a kernel, proves about its writes to a file system (decision 7).
 *
 * A killed thread stays in the kernel until its write has ended on file systems with a disk, on FUSE (`request_wait_answer`), and on 9P,
 * which waits for the answer to a flush. Clients of NFS and SMB let it go while the request is on its way. A FUSE program may answer before
 * it has written to a server, so only those count that keep their data on the host.
 */
import { statFileSystem } from "./file-calls.ts";
import { type Mount, mountOf } from "./mounts.ts";

/**
 *   exclusive  one kernel has it mounted at a time, and writes end with their process
 *   local      writes end with their process, but other kernels, such as other guests of the host, may have it mounted
 *   network    a write may land after its process has ended
 *   unknown    none of that is known
 */
export type FileSystemKind = "exclusive" | "local" | "network" | "unknown";

/** Magic numbers, by statFileSystem(2), of ext, XFS, Btrfs, F2FS, ZFS, tmpfs and overlay. They spare a look at the mounts. */
const EXCLUSIVE_MAGICS: ReadonlySet<number> = new Set([
  0xef53, 0x58465342, 0x9123683e, 0xf2f52010, 0x2fc12fc1, 0x01021994, 0x794c7630,
]);

const NFS_MAGIC = 0x6969;

/** NFS, SMB in three forms, Ceph, AFS in two forms, Lustre, GPFS, GFS2 and OCFS2. */
const NETWORK_MAGICS: ReadonlySet<number> = new Set([
  NFS_MAGIC,
  0x517b,
  0xff534d42,
  0xfe534d42,
  0x00c36400,
  0x5346414f,
  0x6b414653,
  0x0bd00bd0,
  0x47504653,
  0x01161970,
  0x7461636f,
]);

const TYPES: Readonly<Record<Exclude<FileSystemKind, "unknown">, string>> = {
  exclusive:
    "ext2 ext3 ext4 xfs btrfs f2fs zfs tmpfs ramfs overlay bcachefs jfs reiserfs nilfs2 ubifs vfat exfat ntfs3 hfsplus " +
    "fuseblk fuse.zfs fuse.fuse-overlayfs apfs hfs msdos windows-drive",
  // The last two are Docker Desktop's shared folders.
  local: "ecryptfs virtiofs fakeowner fuse.grpcfuse",
  network: "nfs nfs4 cifs smb3 smbfs afpfs webdav ceph fuse.ceph-fuse fuse.glusterfs fuse.sshfs",
};

/** Transports of 9P between a guest and its host; WSL uses both. */
const HOST_TRANSPORTS: ReadonlySet<string> = new Set(["trans=virtio", "trans=fd"]);

/** The kind of the file system that holds `path`. */
export async function fileSystemKind(path: string): Promise<FileSystemKind> {
  const known = await kindByMagic(path);
  if (known !== "unknown") return known;
  const mount = await mountOf(path);
  if (mount === undefined) return "unknown";
  if (mount.type !== "ecryptfs") return kindOfMount(mount);
  // It passes each write to the folder below, which another mount namespace may hide.
  const below = await kindByMagic(mount.source).catch(() => "unknown" as const);
  return below === "unknown" ? kindOfMount(mount) : below;
}

/** True if `path` is on NFS. */
export async function isOnNfs(path: string): Promise<boolean> {
  return (await statFileSystem(path)).type === NFS_MAGIC;
}

/** The kind of a file system, by its line in the list of mounts. */
export function kindOfMount({ type, options }: Pick<Mount, "type" | "options">): FileSystemKind {
  if (type === "9p") return options.some((option) => HOST_TRANSPORTS.has(option)) ? "local" : "network";
  const kinds = ["exclusive", "local", "network"] as const;
  return kinds.find((kind) => TYPES[kind].split(" ").includes(type)) ?? "unknown";
}

async function kindByMagic(path: string): Promise<FileSystemKind> {
  const magic = (await statFileSystem(path)).type >>> 0;
  if (EXCLUSIVE_MAGICS.has(magic)) return "exclusive";
  return NETWORK_MAGICS.has(magic) ? "network" : "unknown";
}
