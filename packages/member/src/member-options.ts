/* What a member is opened with. */
import type {
  BlockDevice,
  FenceAgent,
  MemberSockets,
  SharedFiles,
  Processes,
  RetiredOptions,
} from "@holdfast/environment";
import type { JournalDamagedError, ItemStoreOptions } from "@holdfast/item-store";
import type { SessionPorts } from "@holdfast/net-reliable";
import type { ObjectLimits } from "@holdfast/object-store";
import { EndedMembers } from "./draining/ended-members.ts";
import type { FillingOptions } from "./filling/filling.ts";
import type { JournalRequest, MemberTiming, ProcessRecord } from "@holdfast/volume";
import type { MergeRunner } from "./client/compaction-worker.ts";
import type { Receipts } from "./receipts/receipts.ts";
import type { ReceiveLimits } from "./receiving/types.ts";
import type { CompactorLimits } from "@holdfast/server";
import type { Awaited } from "./awaited-server.ts";
import type { GrowthRoom } from "./with-growth.ts";

/** The part of a program that grows its volume. */
export interface Grower {
  /** Called when blocks were refused to this member or to its server, also for work that no call waits for. */
  readonly onShortage: () => void;
  /** True if the volume may grow to a size that has all spares. */
  readonly mayGainSpares: () => boolean;
}

/** Whether a member serves: not at all, only its own thread and its principal, or members on other event loops too. */
export type Standing = "member" | "alone" | "needed";

/** The ports and settings of a member. */
export interface OpenMemberOptions extends Required<SessionPorts>, RetiredOptions, FillingOptions {
  /** The volume; the member does not close it. */
  readonly device: BlockDevice;
  /** Detects that a process of this host has ended, and so can write no more. */
  readonly processes?: Processes;
  /** Shared by all openings of a process, so that a later member gives back the blocks of a former one that found no server. */
  readonly endedMembers?: EndedMembers;
  /**
   * Shared by the openings of one volume that follow each other. After an eviction, the writes that may have taken effect wait until the
   * next opening has found their outcome, or until `receipts.giveUp`. `ERR_HOLDFAST_EVICTED` then means that nothing was written.
   */
  readonly receipts?: Receipts | undefined;
  /** Cuts dead members off from the volume, when this member serves. */
  readonly fenceAgent?: FenceAgent;
  /** The machine id of this host, which fence agents are told; at most 32 bytes. */
  readonly machineId?: string;
  /** Does merges outside the event loop. */
  readonly merges?: MergeRunner;
  /** Sockets beside the volume: members reach each other there first, and by their addresses otherwise. */
  readonly sockets?: MemberSockets;
  /** For the server's feed. Without them, a follower sends a request for each look; see docs/protocols/served-ranges.md. */
  readonly sharedFiles?: SharedFiles | undefined;
  /**
   * True: writes hints, and renews its lease, only while they are needed; see docs/protocols/election.md. With `sockets`, it rests only while
   * it has one and sees the server's. Without them, the caller knows that no other process opens the device.
   */
  readonly rests?: boolean;
  /** Where this member listens, so that it can serve; a member without one never votes. */
  readonly listenAddress?: string;
  /** For a deputy: the random, odd number that its principal has named. No second opening is tried. */
  readonly rid?: bigint | undefined;
  /** As `Member.appoint`, from the join on. */
  readonly deputy?: bigint | undefined;
  /** Called when a reign begins or ends while the membership lasts, and when the server's company may have changed. */
  readonly onStanding?: ((standing: Standing) => void) | undefined;
  /** Told, while this member serves, whether named locks have leases. Their renewals must not wait behind a blocking request to the device. */
  readonly onLeases?: ((hasLeases: boolean) => void) | undefined;
  /** Refuses a volume with another fsid. */
  readonly expectedFsid?: bigint;
  /** A name for display, such as host and process; at most 128 bytes of UTF-8. */
  readonly name?: string;
  readonly timing?: MemberTiming;
  /** How long others wait for this member's named locks when it falls silent; 5,000 ms by default. */
  readonly lockLeaseMs?: number | undefined;
  /** Overrides the volume's number of votes for this member's campaigns; for tools that replace the only voter. */
  readonly votes?: number;
  /**
   * True if `device` is certainly not the device of this server, which is alive and whose writes it does not show. The member then goes on
   * with a volume of its own, and otherwise leaves. By default both devices must be local.
   */
  readonly isCopyOf?: (server: ProcessRecord) => boolean;
  /** Grows the volume to so many blocks before joining it, which a full volume may have no room for. */
  readonly growsToBlocks?: bigint | undefined;
  /** Given if this process grows the volume when it lacks blocks or spares. */
  readonly grower?: Grower | undefined;
  /** Given if the volume grows by itself, in this process or in others. A status counts the room. */
  readonly growthRoom?: GrowthRoom | undefined;
  /** Called with a function that tells what the opening waits for. */
  readonly onAwaiting?: ((awaited: () => Awaited) => void) | undefined;
  /** Fences members before joining, for the same reason; see `confirmEnds`. */
  readonly fencesFirst?: FirstFences | undefined;
  /** Accepts the loss of these journals before joining, since a server that replays one without that ends. */
  readonly givesUpJournals?: readonly JournalRequest[] | undefined;
  /** Ends the opening with this error after the growth and the fences, instead of joining. */
  readonly knownDamage?: JournalDamagedError | undefined;
  /** True: this member writes values of up to 16 MiB, or an eighth of the volume. Every member reads them. */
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
  /** Processes whose blocks it may borrow. */
  readonly fenced: ReadonlySet<bigint>;
  /** Runs at each server that it meets before it is a member. */
  readonly ask: (request: (command: number, body: Uint8Array) => Promise<Uint8Array>) => Promise<void>;
}
