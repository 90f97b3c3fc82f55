/* The parts of a server that its services and its object stores share. */
import type { BlockDevice, Clock, Logger, Processes, Random } from "@holdfast/environment/internal";
import type { ServerSessions } from "@holdfast/net-reliable";
import type { Leadership, Patience } from "@holdfast/quorum/internal";
import type {
  MemberTiming,
  ProcessRecord,
  SuperBlock,
  VolumeGeometry,
  VolumeSizes,
} from "@holdfast/volume/internal";
import type { Committer } from "./commits/committer.ts";
import type { Operations } from "./commits/operations.ts";
import type { Datasets } from "./datasets/datasets.ts";
import type { LockServerDriver } from "./locks/lock-server-driver.ts";
import type { Compactor } from "./manifest/compactor.ts";
import type { Roster } from "./membership/roster.ts";
import type { Enlarge } from "./space/enlarge.ts";
import type { RollCall } from "./stalls/roll-call.ts";
import type { OperationHost } from "./operations/operation-host.ts";

/** The context of a service, without the parts that are built on it. */
export interface CoreContext {
  /** The device, watched for stalled writes. */
  readonly device: BlockDevice;
  readonly fsid: bigint;
  readonly superBlock: SuperBlock;
  readonly geometry: VolumeGeometry;
  /** The sizes of the volume. They increase when the volume grows. */
  readonly sizes: VolumeSizes;
  readonly leadership: Leadership;
  readonly committer: Committer;
  readonly operations: Operations;
  readonly compactor: Compactor;
  readonly datasets: Datasets;
  readonly roster: Roster;
  readonly rollCall: RollCall;
  readonly patience?: Patience | undefined;
  /** The table of locks on ranges of keys. */
  readonly locks: LockServerDriver;
  readonly timing: MemberTiming;
  /** The server's own member. Without it, no range is served. */
  readonly operationHost?: OperationHost | undefined;
  /** True in a local folder: the server serves whole datasets while several processes are present (D48). */
  readonly servesDatasets?: boolean | undefined;
  /** Called at the opening and after each change, with true if members of other threads or processes are present. */
  readonly onCompany?: ((hasCompany: boolean) => void) | undefined;
  /** Called after each change, with true if any lease of named locks is recorded. */
  readonly onLeases?: ((hasLeases: boolean) => void) | undefined;
  /** The limit of this thread's JavaScript heap, which bounds the named locks that it serves. */
  readonly heapBytes?: number | undefined;
  /** Connects to a member's socket. Resolves with true if the member's process has received the connection. */
  readonly knock?: ((rid: bigint) => Promise<boolean>) | undefined;
  /** Set this if the server may grow the volume, instead of reusing the blocks of a running scan. */
  readonly enlarge?: Enlarge | undefined;
  readonly sessions: ServerSessions;
  /** The server's process, and its view of the others on its host. */
  readonly process: ProcessRecord;
  readonly processes: Processes | undefined;
  readonly clock: Clock;
  /** Sets the timers of upkeep that is needed only after a write. */
  readonly stillness?: Pick<Clock, "at"> | undefined;
  readonly random: Random;
  readonly log: Logger;
  /** Ends the reign. Call it when background work fails. */
  readonly onFatal: (error: unknown) => void;
}
