/* The port for an operating system. Code that would ask which system it runs on asks this for the fact that it needs. */
import type { ProcessIdentity } from "@holdfast/environment";

/** One operating system. */
export interface Host {
  /** For messages, such as "macOS". */
  readonly name: string;
  /** True if it has `/bin/sh`, process groups and the signals of POSIX. */
  readonly isPosix: boolean;
  readonly processes: HostProcesses;
  readonly sockets: HostSockets;
  readonly files: HostFiles;
}

/** The identity and the end of a process. */
export interface HostProcesses {
  /** This process, or this thread where the system can tell its end. */
  own(): ProcessIdentity;
  /** True if the system's table of processes proves that `other` can never write again. Each doubt is a no. */
  isGone(other: ProcessIdentity, own: ProcessIdentity): boolean;
}

/** Sockets between the processes of one host. */
export interface HostSockets {
  /** The longest path of a socket. */
  readonly pathBytesMax: number;
  /**
   * Where the socket of a member must be. "folder": beside the volume, because this process may be in a container. "apart": under a name
   * of the system. "either": apart, until a container needs it in the folder.
   */
  place(): "folder" | "apart" | "either";
  /** The path for `node:net` of the socket with this name of the system. */
  pathOfName(name: string): string;
  /** True if such a socket is a file, which stays after a kill. */
  readonly areNamesFiles: boolean;
  /** Equal for two processes that see the same names. */
  realm(): string;
  /** False if a socket also refuses a connection while its queue is full, as that of a paused process may be. */
  readonly refusesOnlyWhenClosed: boolean;
}

/** The kind of a file system, and durable files. Each flag is one of open(2), and 0 where the system lacks it. */
export interface HostFiles {
  /** Reads and writes go past the page cache. Without it the system cannot share a device with other hosts. */
  readonly directFlag: number;
  /** A write is durable when it returns. Without it `fdatasync` must follow. */
  readonly durableFlag: number;
  /** No other opening with this flag succeeds while the descriptor is open. */
  readonly lockFlag: number;
  /** Opening a folder with it gives a new file without a name, which `/proc/self/fd` can name later. */
  unnamedFlag(): number;
  /** True if the owner and the mode of a file tell who may open it. */
  readonly hasModes: boolean;
  /** The mount of a path without symbolic links; undefined if the system does not tell. */
  mountOf(path: string): Promise<Mount | undefined>;
  /** Makes the names in a folder durable. */
  syncFolder(path: string | Buffer): Promise<void>;
}

/** One mounted file system. */
export interface Mount {
  /** Where it is mounted. */
  readonly point: string;
  /** Such as `ext4` or `fuse.sshfs`. */
  readonly type: string;
  /** A disk, a server, or the folder below a stacked file system. */
  readonly source: string;
  readonly options: readonly string[];
}
