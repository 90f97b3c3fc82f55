/* The port for an operating system. Code that would ask which system it runs on asks this for the fact that it needs. */
import type { ProcessIdentity } from "@holdfast/environment";

/** One operating system. */
export interface Host {
  /** The name of the system for messages, such as "macOS". */
  readonly name: string;
  /** True if the system has `/bin/sh`, process groups and POSIX signals. */
  readonly isPosix: boolean;
  readonly processes: HostProcesses;
  readonly sockets: HostSockets;
  readonly files: HostFiles;
}

/** Identifies processes, and detects that they have exited. */
export interface HostProcesses {
  /** Returns the identity of this process, or of this thread if the system can detect the exit of a thread. */
  own(): ProcessIdentity;
  /** True if the system's process table proves that `other` can never write again. False in any case of doubt. */
  isGone(other: ProcessIdentity, own: ProcessIdentity): boolean;
}

/** Sockets between the processes of one host. */
export interface HostSockets {
  /** The maximum length of a socket path, in bytes. */
  readonly pathBytesMax: number;
  /**
   * Returns where a member must put its socket. "folder": next to the volume, because this process may be in a container. "apart": under a
   * system-wide name. "either": under a system-wide name, until a container needs the socket in the folder.
   */
  place(): "folder" | "apart" | "either";
  /** Returns the `node:net` path of the socket with this system-wide name. */
  pathOfName(name: string): string;
  /** True if a socket with a system-wide name is a file, which remains after its process is killed. */
  readonly areNamesFiles: boolean;
  /** Returns a string that is equal for two processes that see the same socket names. */
  realm(): string;
  /** False if a socket also refuses a connection while its queue is full, as that of a paused process may be. */
  readonly refusesOnlyWhenClosed: boolean;
  /** True if connecting waits while the queue of a socket is full. Such a socket can be opened like a file, which then fails with EBUSY. */
  readonly waitsWhileFull: boolean;
}

/** File system types and durable file access. Each flag is an open(2) flag, or 0 if the system does not support it. */
export interface HostFiles {
  /** Makes reads and writes bypass the page cache. Without this flag, the system cannot share a device with other hosts. */
  readonly directFlag: number;
  /** Makes each write durable before it returns. Without this flag, `fdatasync` must follow the write. */
  readonly durableFlag: number;
  /** An open with this flag fails while the file is kept by {@link keepFlags}, or by this flag. */
  readonly lockFlag: number;
  /** The access mode and flags that keep a file for as long as its descriptor is open. Other programs can still read it. */
  readonly keepFlags: number;
  /** Opening a folder with this flag creates an unnamed file, which can later be given a name through `/proc/self/fd`. */
  unnamedFlag(): number;
  /** Makes a new file vanish with its last descriptor. Without this flag, the file is unlinked while it is open. */
  readonly temporaryFlag: number;
  readonly holdCodes: HoldCodes;
  /** True if the owner and the mode of a file determine which users may open it. */
  readonly hasModes: boolean;
  /** Returns the mount that contains `path`, or undefined if the system does not report it. The path must not contain symbolic links. */
  mountOf(path: string): Promise<Mount | undefined>;
  /** Makes the names in a folder durable. */
  syncFolder(path: string | Buffer): Promise<void>;
}

/** The codes with which calls fail while another program has the file open. */
export interface HoldCodes {
  /** Of opening and linking. */
  readonly opening: readonly string[];
  /** Of renaming, replacing and deleting. */
  readonly removing: readonly string[];
}

/** One mounted file system. */
export interface Mount {
  /** The mount point. */
  readonly point: string;
  /** The file system type, such as `ext4` or `fuse.sshfs`. */
  readonly type: string;
  /** The source of the mount: a disk, a server, or the folder underneath a stacked file system. */
  readonly source: string;
  readonly options: readonly string[];
}
