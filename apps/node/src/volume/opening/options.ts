/* The options of `openVolume`, and their checks. */
import {
  bigintIn,
  checkBoolean,
  checkFunction,
  checkNoBrokenRules,
  checkSignal,
  checkText,
  type FenceScope,
  integerIn,
  type Logger,
  numberIn,
  objectWith,
  oneOf,
  type OptionChecks,
  type RetiredOptions,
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
   * `false`: never serve, never vote.
   */
  readonly listen?: string | false;
  /**
   * True: writes nothing, and needs only the right to read. The process is not a member, and reads a volume whose members have left or
   * were killed; see docs/programs/damage.md. Default false.
   */
  readonly readOnly?: boolean;
  /** Another spelling of `readOnly`. */
  readonly isReadOnly?: boolean;
  /** A pino logger, or anything shaped like one; silent by default, except that an upgrade of the format, a lasting quarantine and an opening that waits become warnings of the process. */
  readonly log?: Logger;
  /** Refuse any other volume than the one with this identity. */
  readonly fsid?: bigint;
  /** Refuse any other file or disk than this one, whatever is on it: `identity` of an opened block device. */
  readonly device?: string;
  /**
   * True: this disk or export is a copy of a volume that may be in use. Without it the opening is refused while the original's server
   * answers. A copy in a local file does not need it. See docs/copies/backup.md.
   */
  readonly isCopy?: boolean;
  /** Name of this process in `holdfast status`, 1 to 128 bytes; default host and process id. */
  readonly name?: string;
  /** Time limits that differ from the defaults; see docs/hosts/timing.md. */
  readonly timing?: SomeTiming;
  /** How long others wait for this process's named locks when it falls silent: 100 to 600,000 ms, 5,000 by default. */
  readonly lockLeaseMs?: number;
  /** Campaigns with this many votes, whatever the volume requires. For tools that take the place of absent voters. */
  readonly votes?: number;
  /**
   * The fence that cuts dead members off from the volume, such as `ceph:POOL/IMAGE`, or `none`. Every member needs the same kind. Default
   * `HOLDFAST_FENCE`. See docs/hosts/fencing.md.
   */
  readonly fence?: string;
  /**
   * Executable that cuts dead members off from the volume, and says by exit code 0 that they can never write again; run while
   * this process serves. See docs/hosts/fencing.md.
   */
  readonly fenceAgent?: string;
  /**
   * The scope of that agent. "host", the default: it is not run while a member lives on that host. "process": it harms no other
   * process.
   */
  readonly fenceScope?: FenceScope;
  /**
   * Longest busy wait for a peer's bytes, in microseconds. It is used only if recent waits were often this short; 0 always sleeps. By
   * default 200, and 0 for `open`.
   */
  readonly pollMaxUs?: number;
  /**
   * Memory for reading, in bytes: items, blocks, indexes and filters together; at least 1 MiB. By default a sixteenth of what the machine or
   * its container has, from 8 MiB to 1 GiB. See docs/programs/space.md.
   */
  readonly cacheBytes?: number;
  /** True: this process writes values of up to 16 MiB, or an eighth of the volume, as `open` does. Default false: up to 1 MiB. Every process reads them. */
  readonly longValues?: boolean;
  /** False: a volume in a local file is read past the kernel's page cache, as disks are. Default true. */
  readonly usesPageCache?: boolean;
  /**
   * False: the volume's timers and connections do not keep the process alive, not even while a call waits. The caller then does that itself,
   * as `holdfast/level` does. Default true.
   */
  readonly keepsAlive?: boolean;
  /**
   * True: while this process serves others, it does so in a thread, so that its own work does not delay them. It needs `listen` with port 0.
   * Default false, and true for `open`.
   */
  readonly usesServerThread?: boolean;
  /** False: reports nothing to OpenTelemetry, even if the program has set it up. Default true. */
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

/** Timers of Node.js do not run longer. */
const TIMER_MS_MAX = 0x7fff_ffff;

/** Checks of {@link OpenVolumeOptions}. */
export const VOLUME_OPTIONS: OptionChecks<OpenVolumeOptions & RetiredOptions> = {
  listen: (name, value) => {
    if (value !== false) checkText(name, value);
  },
  readOnly: checkBoolean,
  isReadOnly: checkBoolean,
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
  brokenRules: checkNoBrokenRules,
};
