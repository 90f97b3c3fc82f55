/* The options of `openVolume`, and their checks. */
import {
  bigintIn,
  checkBoolean,
  checkFunction,
  checkSignal,
  checkText,
  type FenceScope,
  integerIn,
  type Logger,
  numberIn,
  objectWith,
  oneOf,
  type OptionChecks,
  U64_MAX,
} from "@holdfast/environment/internal";
import { CACHE_BYTES_MIN } from "@holdfast/item-store";
import { checkLockLease } from "@holdfast/lock-client/internal";
import { checkVotes, completeTiming, type SomeTiming } from "@holdfast/volume/internal";
import type { HostOptions } from "../fencing/host-evidence.ts";

/** How to open a volume. */
export interface OpenVolumeOptions extends HostOptions {
  /**
   * Where this process listens when it serves; default `tcp://127.0.0.1:0`, any free port, this host only. On several
   * hosts, "auto" finds an address that the others reach, and "auto:7000" also fixes the port; or write one, such as
   * `tls://192.0.2.7:7000`. TLS takes its key from the volume.
   * With `false`, this process never serves and never votes.
   */
  readonly listen?: string | false;
  /**
   * If true, nothing is written and only read permission is needed. The process does not become a member, and can read a volume whose
   * members have left or were killed; see docs/reference/damage.md. Default false.
   */
  readonly readOnly?: boolean;
  /** If true, this process writes also on an NFS mount that can lose data. The default is false, unless `HOLDFAST_UNSAFE_MOUNT` is 1. */
  readonly unsafeMount?: boolean;
  /**
   * A pino logger, or a compatible object. By default nothing is logged, but a format upgrade, a lasting quarantine and a long wait in
   * opening are emitted as process warnings.
   */
  readonly log?: Logger;
  /** Opening fails unless the volume has this id. */
  readonly fsid?: bigint;
  /** Opening fails unless the file or disk has this `identity`, as an opened block device reports it. The content does not matter. */
  readonly device?: string;
  /**
   * Declares that this disk or export is a copy of a volume that may be in use. Without it, opening fails while the original's server
   * answers. A copy in a local file does not need it. See docs/reference/backup.md.
   */
  readonly isCopy?: boolean;
  /** Name of this process in `holdfast status`, 1 to 128 bytes; default host and process id. */
  readonly name?: string;
  /** Time limits that differ from the defaults; see docs/hosts/timing.md. */
  readonly timing?: SomeTiming;
  /** How long others wait for this process's named locks when it falls silent: 100 to 600,000 ms, 5,000 by default. */
  readonly lockLeaseMs?: number;
  /** The number of votes that this process needs for an election, instead of the volume's setting. For tools that replace absent voters. */
  readonly votes?: number;
  /**
   * The fence that cuts dead members off from the volume, such as `ceph:POOL/IMAGE`, or `none`. Every member needs the same kind. Default
   * `HOLDFAST_FENCE`. See docs/hosts/fencing.md.
   */
  readonly fence?: string;
  /**
   * An executable that cuts dead members off from the volume. Exit code 0 confirms that they can never write again.
   * It is run only while this process serves. See docs/hosts/fencing.md.
   */
  readonly fenceAgent?: string;
  /**
   * The scope of the fence agent. With "host", the default, the agent is not run while a member is alive on the same host.
   * "process" declares that the agent affects no other process.
   */
  readonly fenceScope?: FenceScope;
  /**
   * Longest busy wait for a peer's bytes, in microseconds. It is used only if recent waits were often this short; 0 always sleeps. By
   * default 200, and 0 for `open`.
   */
  readonly pollMaxUs?: number;
  /**
   * The most memory for reading, in bytes: items, blocks, indexes and filters together; at least 1 MiB. By default a sixteenth of the memory
   * of the machine or container, from 4 MiB to 1 GiB, and less while memory is short. A small database takes less. See docs/reference/space.md.
   */
  readonly cacheBytes?: number;
  /**
   * If true, this process may write values of up to 16 MiB, or an eighth of the volume, as with `open`. By default the limit is 1 MiB.
   * Every process can read long values.
   */
  readonly longValues?: boolean;
  /** If false, reads of a volume in a local file bypass the kernel's page cache, as reads of disks do. Default true. */
  readonly usesPageCache?: boolean;
  /**
   * If false, the volume's timers and connections do not keep the process alive, even while a call waits. The caller must then keep it alive,
   * as `holdfast/level` does. Default true.
   */
  readonly keepsAlive?: boolean;
  /**
   * If true, this process serves other members from a separate thread, so that its own work does not delay them. It needs `listen` with port 0.
   * Default false, and true for `open`.
   */
  readonly usesServerThread?: boolean;
  /** If false, nothing is reported to OpenTelemetry, even if the program has set it up. Default true. */
  readonly usesTelemetry?: boolean;
  /** Cancels the opening. */
  readonly signal?: AbortSignal;
  /**
   * Cancels the opening after this time, in milliseconds. The error names the server or the votes that it waited for. By default an
   * opening waits until there is a server.
   */
  readonly openTimeoutMs?: number;
  /** Called once if the membership is lost, such as by an eviction while this process was silent. */
  readonly onLost?: (error: Error) => void;
}

/** The longest delay that Node.js timers support. */
const TIMER_MS_MAX = 0x7fff_ffff;

/** Checks of {@link OpenVolumeOptions}. */
export const VOLUME_OPTIONS: OptionChecks<OpenVolumeOptions> = {
  listen: (name, value) => {
    if (value !== false) checkText(name, value);
  },
  readOnly: checkBoolean,
  unsafeMount: checkBoolean,
  log: objectWith("debug", "info", "warn", "error"),
  fsid: bigintIn(0n, U64_MAX),
  device: checkText,
  isCopy: checkBoolean,
  name: checkText,
  timing: (_name, value) => void completeTiming(value as SomeTiming),
  lockLeaseMs: checkLockLease,
  votes: (_name, value) => checkVotes(value as number),
  fence: checkText,
  fenceAgent: checkText,
  fenceScope: oneOf("host", "process"),
  cacheBytes: integerIn(CACHE_BYTES_MIN, Number.MAX_SAFE_INTEGER),
  longValues: checkBoolean,
  usesPageCache: checkBoolean,
  oneHost: checkBoolean,
  oneContainer: checkBoolean,
  socketFolder: checkText,
  keepsAlive: checkBoolean,
  usesServerThread: checkBoolean,
  usesTelemetry: checkBoolean,
  pollMaxUs: numberIn(0, Infinity),
  signal: checkSignal,
  openTimeoutMs: numberIn(0, TIMER_MS_MAX),
  onLost: checkFunction,
};
