/* The options for opening a member. */
import type {
  BlockDevice,
  DeviceError,
  FenceAgent,
  MemberSockets,
  Processes,
  SharedFiles,
} from "@holdfast/environment";
import type { ItemStoreOptions } from "@holdfast/sharing";
import type { JournalDamagedError } from "@holdfast/item-store";
import type { SessionPorts } from "@holdfast/net-reliable";
import type { ObjectLimits } from "@holdfast/object-store";
import type { CompactorLimits, Enlarge } from "@holdfast/server/internal";
import type { JournalRequest, MemberTiming, ProcessRecord, StatusReply } from "@holdfast/volume";
import type { Awaited } from "../status/awaited-server.ts";
import type { MergeRunner } from "../manifest/compaction-worker.ts";
import type { EndedMembers } from "../leaving/ended-members.ts";
import type { FillingOptions } from "@holdfast/caches/internal";
import type { WithRoom } from "../link/with-room.ts";
import type { WaitObserver } from "../status/member-waits.ts";
import type { Receipts } from "../receipts/receipts.ts";
import type { ReceiveLimits } from "@holdfast/volume-endpoint/internal";
import type { GrowthRoom } from "../space/with-growth.ts";
import type { WatchWrites } from "../voter/write-timers.ts";

/** The part of a program that grows its volume. */
export interface Grower {
  /** Called when a request for blocks by this member or by its server was refused, including requests for background work. */
  readonly onShortage: () => void;
  /**
   * True if the volume may grow large enough to have enough spares (extents reserved for the first commits of later
   * servers).
   */
  readonly mayGainSpares: () => boolean;
  /** True if the volume must stay so small that each member should take as few blocks as it can. */
  readonly isTight?: boolean | undefined;
  /** Grows the volume for objects, received streams and records. */
  readonly withRoom?: WithRoom;
}

/**
 * How much others depend on this member. "member": it is not the server. "alone": it serves only its own thread, and
 * the member whose deputy it is. "needed": it also serves members on other event loops.
 */
export type Standing = "member" | "alone" | "needed";

/** The ports and settings of a member. */
export interface OpenMemberOptions extends Required<SessionPorts>, FillingOptions {
  /** The device that holds the volume. The member does not close it. */
  readonly device: BlockDevice;
  /** Detects that a process on this host has exited, and therefore can no longer write. */
  readonly processes?: Processes;
  /** Shared by all openings in a process, so that a later member can return the blocks of an earlier member that could not reach a server. */
  readonly endedMembers?: EndedMembers;
  /**
   * Shared by successive openings of one volume. After an eviction, writes that may have taken effect wait until the next opening has determined
   * their outcome, or until `receipts.giveUp` is called. `ERR_HOLDFAST_EVICTED` then means that nothing was written.
   */
  readonly receipts?: Receipts | undefined;
  /** Cuts dead members off from the volume while this member is the server. */
  readonly fenceAgent?: FenceAgent;
  /** The machine id of this host, which is passed to fence agents; at most 32 bytes. */
  readonly machineId?: string;
  /**
   * Runs each replay of a journal, which holds that journal in memory. A process with many volumes uses this callback to queue their
   * replays.
   */
  readonly replayInTurn?: (<T>(replay: () => Promise<T>) => Promise<T>) | undefined;
  /** Does merges outside the event loop. */
  readonly merges?: MergeRunner;
  /** Adds the facts that only this process knows to each status that it gets from the server. */
  readonly completeStatus?: (status: StatusReply) => StatusReply;
  /** Sockets next to the volume. Members try these sockets first, and fall back to their listening addresses. */
  readonly sockets?: MemberSockets;
  /** Items that expire because the wall clock jumps are deleted within this time, in milliseconds. Default 10,000. */
  readonly clockCheckMs?: number | undefined;
  /** Shared files for the server's feed. Without them, a follower sends a request for each read of the feed; see docs/internals/protocols/served-ranges.md. */
  readonly sharedFiles?: SharedFiles | undefined;
  /**
   * If true, the member has a timer only while it waits for something; see docs/internals/protocols/election.md. With `sockets`, it rests only while both
   * its own socket and the server's are visible. Without `sockets`, the caller must ensure that no other process opens the device.
   */
  readonly rests?: boolean;
  /** Resolves with true only if no other member has begun to open the volume. This one then runs for server without a random wait. */
  readonly isAlone?: ((rid: bigint) => Promise<boolean>) | undefined;
  /** True if all members are on one host. As the server, this member then serves whole datasets; see docs/internals/protocols/served-ranges.md. */
  readonly servesDatasets?: boolean;
  /**
   * Notifies of writes to the device. With it, an idle server reads the voters' heartbeats (hints) only after a write,
   * and does not poll them.
   */
  readonly watchWrites?: WatchWrites | undefined;
  /** The address on which this member listens, so that it can become the server. A member without an address never votes. */
  readonly listenAddress?: string;
  /** For a deputy: the random, odd rid that its principal has appointed. If it is set, the opening is not retried after an eviction. */
  readonly rid?: bigint | undefined;
  /** Appoints this deputy as `Member.appoint` does, with effect from the time of joining. */
  readonly deputy?: bigint | undefined;
  /** Called when this member starts or stops serving during its membership, and when the set of members that it serves may have changed. */
  readonly onStanding?: ((standing: Standing) => void) | undefined;
  /**
   * Called when a closing server has chosen this process as its successor. It resolves when a deputy has joined, or
   * cannot, and never rejects.
   */
  readonly onHeir?: (() => Promise<void>) | undefined;
  /** While this member serves, reports whether any named lock has a lease. Lease renewals must not be delayed by a blocking device request. */
  readonly onLeases?: ((hasLeases: boolean) => void) | undefined;
  /** The limit of this thread's JavaScript heap, which bounds the locks that it serves. */
  readonly heapBytes?: number | undefined;
  /**
   * If true, the volume keeps its format on disk while this member is in it. It is for a reader that joins members of
   * an earlier release, which could not restart after an upgrade of the format.
   */
  readonly keepsFormat?: boolean | undefined;
  /** Refuses a volume with another fsid. */
  readonly expectedFsid?: bigint;
  /** A name for display, such as host and process; at most 128 bytes of UTF-8. */
  readonly name?: string;
  readonly timing?: MemberTiming;
  /** How long other members wait for this member's named locks after it stops responding; 5,000 ms by default. */
  readonly lockLeaseMs?: number | undefined;
  /** Overrides the volume's number of votes for this member's campaigns; for tools that replace the only voter. */
  readonly votes?: number;
  /**
   * Returns true if this member's device is certainly a copy of the volume that `server` uses. It is asked when that
   * server is alive but its writes do not appear on the device. The member then uses a copy as a separate volume, and
   * otherwise leaves. By default the device counts as a copy if both are local.
   */
  readonly isCopyOf?: (server: ProcessRecord) => boolean;
  /** Grows the volume to this many blocks before joining, because a full volume may have no room for another member. */
  readonly growsToBlocks?: bigint | undefined;
  /** Set this if this process grows the volume when the volume runs out of blocks or spares. */
  readonly grower?: Grower | undefined;
  /** Set this if the volume grows automatically, in this process or in another. The status then includes the room for growth. */
  readonly growthRoom?: GrowthRoom | undefined;
  /** Set this if the server may grow the volume, instead of reusing the blocks of a running scan. */
  readonly enlarge?: Enlarge | undefined;
  /** Called with a function that reports what the opening is currently waiting for. */
  readonly onAwaiting?: ((awaited: () => Awaited) => void) | undefined;
  /** Gets each member that the opening creates, to observe what its calls wait for. */
  readonly waitObserver?: WaitObserver | undefined;
  /** Fences members before joining, because a full volume may have no room for another member; see `confirmEnds`. */
  readonly fencesFirst?: FirstFences | undefined;
  /** Accepts the loss of these damaged journals before joining. Otherwise a server stops when it replays one of them. */
  readonly givesUpJournals?: readonly JournalRequest[] | undefined;
  /** If set, the opening performs the growth and the fencing, and then fails with this error instead of joining. */
  readonly knownDamage?: JournalDamagedError | DeviceError | undefined;
  /** If true, this member can write values of up to 16 MiB, or an eighth of the volume. Every member can read such values. */
  readonly longValues?: boolean | undefined;
  readonly storeLimits?: Omit<ItemStoreOptions, "journal">;
  readonly objectLimits?: Partial<ObjectLimits>;
  readonly receiveLimits?: Partial<ReceiveLimits>;
  readonly compactorLimits?: CompactorLimits;
  /** Cancels the wait for a server. */
  readonly signal?: AbortSignal;
  /** Limits the wait for a server, in milliseconds; no limit by default. */
  readonly openTimeoutMs?: number;
  /** Called once if the membership ends without a call to close it, for example by eviction. */
  readonly onLost?: (error: Error) => void;
}

/** Requests that a process sends before it joins. */
export interface FirstFences {
  /** The rids of the fenced processes, whose blocks may be used before a server has answered. */
  readonly fenced: ReadonlySet<bigint>;
  /**
   * Sends the requests that fence those processes. It is called for each server that this process contacts before it
   * becomes a member.
   */
  readonly ask: (request: (command: number, body: Uint8Array) => Promise<Uint8Array>) => Promise<void>;
}
