/* The settings, ports and callbacks that a member gives to its server. */
import type {
  BlockDevice,
  Clock,
  FenceAgent,
  MemberSockets,
  Processes,
} from "@holdfast/environment/internal";
import type { SessionPorts } from "@holdfast/net-reliable/internal";
import type { Patience } from "@holdfast/quorum/internal";
import type {
  RecentError,
  MemberTiming,
  VolumeLayout,
  ProcessRecord,
  SuperBlock,
} from "@holdfast/volume/internal";
import type { CompactorLimits } from "../manifest/compactor-options.ts";
import type { OperationHost } from "../operations/operation-host.ts";
import type { Enlarge } from "../space/enlarge.ts";
import type { Rescue } from "./borrowing.ts";
import type { ProbeEnd } from "../membership/end-watch.ts";
import type { RestingConnectionsOptions } from "./resting-connections.ts";
import type { DevicePace } from "./watchdog.ts";
import type { EvictionsOptions } from "../membership/evictions.ts";

/** Options of {@link ServerRole}. */
export interface ServerRoleOptions extends Required<SessionPorts> {
  readonly device: BlockDevice;
  readonly superBlock: SuperBlock;
  readonly layout: VolumeLayout;
  /** The member that serves. */
  readonly rid: bigint;
  /** Where to listen; port 0 picks one. */
  readonly listenAddress: string;
  /** Resolves if the address leads to this server. */
  readonly checkAddress: (signal: AbortSignal) => Promise<void>;
  readonly timing: MemberTiming;
  readonly compactorLimits: CompactorLimits;
  /** Display name of the server's own member. */
  readonly name: string;
  readonly process: ProcessRecord;
  readonly processes: Processes | undefined;
  readonly fenceAgent: FenceAgent | undefined;
  readonly sockets: MemberSockets | undefined;
  /** The own member, which executes operations on served ranges. */
  readonly operationHost?: OperationHost | undefined;
  /** Lets the server start without a spare. */
  readonly rescue?: Rescue | undefined;
  /** True if the device was unreachable just before the election. */
  readonly isBehindOutage: boolean;
  /** How much a slow device lengthens the waits of this server; not at all unless given. */
  readonly devicePace?: DevicePace | undefined;
  /** How much longer this server waits for silent members; not at all unless given. */
  readonly patience?: Patience | undefined;
  /** Sets the timers of upkeep that is needed only after a write. Default: the clock. */
  readonly stillness?: Pick<Clock, "at"> | undefined;
  /** Given if the server may rest. */
  readonly onWake?: RestingConnectionsOptions["onWake"] | undefined;
  /** Told whether any lease of named locks is recorded, after each change. */
  readonly onLeases?: ((hasLeases: boolean) => void) | undefined;
  /** The limit of this thread's JavaScript heap, which bounds the locks that it serves. */
  readonly heapBytes?: number | undefined;
  /** Connects to a member's socket. True if its process has the connection. */
  readonly knock?: ((rid: bigint) => Promise<boolean>) | undefined;
  /** Knocks at a member's socket, and stays pending while its event loop has not taken the knock and `signal` has not aborted. */
  readonly awaitTurn?: ((rid: bigint, signal: AbortSignal) => Promise<void>) | undefined;
  /** Asks whether a member of a living process has ended. */
  readonly probeEnd?: ProbeEnd | undefined;
  /** The latest warnings and errors of this process, for the status. */
  readonly recentErrors?: () => readonly RecentError[];
  /** See {@link EvictionsOptions.inTurn}. */
  readonly inTurn?: EvictionsOptions["inTurn"];
  /** Called when the replay of a journal has to wait for space. */
  readonly onShortage?: (() => void) | undefined;
  /** Set this if the server may grow the volume, instead of reusing the blocks of a running scan. */
  readonly enlarge?: Enlarge | undefined;
  /** Called when the connection of a member has ended. */
  readonly onPeerDown?: () => void;
  /** True in a local folder: the server serves whole datasets while several processes are present (D48). */
  readonly servesDatasets?: boolean | undefined;
  /** Told whether members of other threads or processes are present, at the opening and after each change. */
  readonly onCompany?: ((hasCompany: boolean) => void) | undefined;
  /** The server's host as the hints name it, if the server listens on that host only. */
  readonly onlyHost?: string | undefined;
  /** Resolves when earlier reigns of this process have no write in flight. */
  readonly formerQuiet: () => Promise<void>;
  /** Called once, when the reign ended by itself: deposed, or a commit failed. Also after a hand-over. */
  readonly onEnded: (error: unknown) => void;
}
