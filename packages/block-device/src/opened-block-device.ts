import type { BlockDevice, Logger } from "@holdfast/environment";
import type { NbdLimits } from "./nbd/nbd-limits.ts";

/** How to open a device. */
export interface OpenOptions {
  /** If true, writes are refused, and the device is opened without write permission. Default false. */
  readonly readOnly?: boolean;
  /**
   * If true, a block device that is mounted, or opened exclusively by another process of this host, is refused, and is
   * protected from both while it is open. Files and memory have no such guard and ignore it. Default false.
   */
  readonly exclusive?: boolean;
  /** If true, a file on ext4, XFS or tmpfs gets a `pageCache`. Other devices ignore it. Default false. */
  readonly usesPageCache?: boolean;
  /** If true, a file on a file system that is not known counts as local, because only this host has it. Default false. */
  readonly oneHost?: boolean;
  /**
   * True: while a local file or disk is quick, short reads and the writes that ask for `visible` block the calling thread. For a thread
   * without other work. A function is asked before each such request. Default false: short requests block only while the turns of the event
   * loop are slow.
   */
  readonly mayBlock?: boolean | (() => boolean);
  /** Time limits of an NBD device; other devices have none. */
  readonly nbd?: NbdLimits;
  /** Receives a line when an NBD device loses its server or finds it again, and when a file was renamed; silent by default. */
  readonly log?: Logger;
  /** Cancels connecting to an NBD server. */
  readonly signal?: AbortSignal;
}

/** A block device of this package: the `BlockDevice` port, and details for operators. */
export interface OpenedBlockDevice extends BlockDevice {
  /**
   * True if requests bypass the page cache of this host. False without O_DIRECT, and after {@link useCache}: then all members must
   * be on this host, and a read may be torn.
   */
  readonly isDirect: boolean;
  readonly isReadOnly: boolean;
  /**
   * The file, disk or export itself, such as `file:8:1:4711`: the same for every process of this host that has it open, by
   * whatever path or link; that of a copy differs. Holds until the host restarts. Devices with different ones may still share their data.
   */
  readonly identity: string;
  /**
   * Lets all further requests use the page cache, if the device is a writable file on a file system of one kernel. `isCached` tells the
   * outcome. All processes that write to the file must make this call.
   */
  useCache?(): Promise<void>;
  /** Like `read`, but bypasses the page cache even after {@link useCache}, where the system has O_DIRECT. */
  readUncached?(offsetBytes: bigint, into: Uint8Array): Promise<void>;
}
